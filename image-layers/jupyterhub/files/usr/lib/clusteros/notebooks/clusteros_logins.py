"""Logins by the accounts of the cluster: with a password, or once with a link."""

import asyncio
import hashlib
import json
import os
import re
import time
from contextlib import closing
from pathlib import Path

from clusteros_attempts import Attempts
from jupyterhub.auth import Authenticator
from jupyterhub.handlers import BaseHandler
from jupyterhub.utils import new_token
from tornado import web
from traitlets import Bool, Unicode

HELPER = '/run/clusteros-notebooks.sock'
ACCOUNT_SERVICE = '/run/clusteros-account.sock'
# agent/cluster/accounts/login-link.ts
LINK = 'clusteros-link-'
TOO_MANY = 'Too many wrong passwords: wait five minutes, or ask your administrator for a new password or a login link'
NO_ADMINISTRATORS = 'Accounts with sudo have no notebooks: use another account, or set workloads.jupyterhub.administrators'
attempts = Attempts()


async def ask_helper(**request):
    """What needs root: see notebook_helper.py."""
    reader, writer = await asyncio.open_unix_connection(HELPER)
    try:
        writer.write(json.dumps(request).encode() + b'\n')
        return json.loads(await asyncio.wait_for(reader.read(), 90))
    finally:
        writer.close()


def read(file):
    try:
        return json.loads(Path(file).read_text())
    except FileNotFoundError:
        return {}


def record_of(name):
    """Empty for an account that is disabled or removed."""
    record = read(f'/etc/userdb/{name}.user') if re.fullmatch(r'[a-z][a-z0-9._-]{0,31}', name) else {}
    return {} if record.get('locked') else record


def id_of(name):
    return record_of(name).get('uid')


def attempt_of(handler, record):
    """A new password starts a new count. The gateway passes on the client's address."""
    return (record.get('uid'), record.get('clusterosLogouts')), handler.request.remote_ip


class Accounts(Authenticator):
    folder = Unicode(config=True, help='Has the id, the logouts and the last used link of each account; it follows the hub')
    administrators = Bool(config=True, help='Whether accounts with sudo may log in')

    def admits(self, name):
        return self.administrators or not os.path.exists(f'/etc/userdb/{name}:sudo.membership')

    def get_handlers(self, app):
        return [*super().get_handlers(app), ('/password', PasswordPage)]

    async def authenticate(self, handler, data):
        name, secret = data['username'].strip().lower(), data['password']
        # Before the check: a password that is replaced meanwhile must not count as the new one.
        record = record_of(name)
        if not record:
            return None
        link = hashlib.sha256(secret.encode()).hexdigest() if secret.startswith(LINK) else None
        request = {'do': 'link', 'digest': link} if link else {'do': 'login', 'password': secret}
        account, address = attempt_of(handler, record)
        # Nobody guesses a link.
        if not link and not attempts.begin(account, address, time.monotonic()):
            self.log.warning('Too many login attempts for %s from %s', name, address)
            raise web.HTTPError(429, TOO_MANY)
        if not (await ask_helper(user=name, **request)).get('done') or record != record_of(name):
            self.log.warning('Wrong password or link for %s from %s', name, address)
            return None
        attempts.succeeded(account, address)
        if not self.admits(name):
            raise web.HTTPError(403, NO_ADMINISTRATORS)
        # Nothing is awaited from here on: of two requests with one link, one fails.
        file = f'{self.folder}/{name}.json'
        known = read(file)
        if link and link == known.get('link'):
            return None
        if known and not is_current(known, record):
            end_sessions(handler, name, keep_notebook=known['id'] == record['uid'])
        os.makedirs(self.folder, exist_ok=True)
        now = {'id': record['uid'], 'logouts': record.get('clusterosLogouts', 0), 'link': link or known.get('link')}
        Path(f'{file}.new').write_text(json.dumps(now))
        os.replace(f'{file}.new', file)
        return name

    async def refresh_user(self, user, handler=None):
        record = record_of(user.name)
        return bool(record) and self.admits(user.name) and is_current(read(f'{self.folder}/{user.name}.json'), record)


def is_current(known, record):
    """Whether the last login was to this account, and came after its last new password and its last disabling."""
    return (known.get('id'), known.get('logouts', 0)) == (record['uid'], record.get('clusterosLogouts', 0))


def end_sessions(handler, name, keep_notebook):
    """The hub knows people by name: with a new login, their earlier cookies and tokens would be valid again."""
    if user := handler.find_user(name):
        user.orm_user.cookie_id = new_token()
        is_running = keep_notebook and any(spawner.active for spawner in user.spawners.values())
        for token in list(user.orm_user.api_tokens):
            if not (is_running and token.note == f'Server at {user.url}'):
                handler.db.delete(token)
        handler.db.commit()


class PasswordPage(BaseHandler):
    """/hub/password"""

    @web.authenticated
    async def get(self):
        await self.show()

    @web.authenticated
    async def post(self):
        current, password, repeated = (self.get_argument(name, '', strip=False) for name in ('current', 'password', 'repeated'))
        name = self.current_user.name
        if password != repeated:
            error = 'the passwords do not match'
        elif attempts.begin(*attempt_of(self, record_of(name)), time.monotonic()):
            error = await set_password(name, current, password)
        else:
            error = TOO_MANY
        self.set_status(400 if error else 200)
        await self.show(error=error, changed=not error)

    async def show(self, **result):
        await self.finish(await self.render_template('password.html', **result))


async def set_password(name, current, password):
    """By agent/interface/cli/account-service.ts. Returns what is wrong, or None."""
    body = json.dumps({'act': 'set-password', 'name': name, 'current': current, 'password': password}).encode()
    try:
        reader, writer = await asyncio.open_unix_connection(ACCOUNT_SERVICE)
        with closing(writer):
            writer.write(b'POST /v1/account HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))
            answer = json.loads((await asyncio.wait_for(reader.read(), 90)).partition(b'\r\n\r\n')[2])
    except (OSError, ValueError, asyncio.TimeoutError):
        return 'the cluster does not answer: try again in a minute'
    return answer.get('error', {}).get('message')
