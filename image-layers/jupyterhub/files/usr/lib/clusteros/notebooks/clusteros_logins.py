"""Logins by the accounts of the cluster: with a password, or once with a link."""

import asyncio
import hashlib
import json
import os
import re
from contextlib import closing
from pathlib import Path

from jupyterhub.auth import Authenticator
from jupyterhub.handlers import BaseHandler
from jupyterhub.utils import new_token
from tornado import web
from traitlets import Unicode

HELPER = '/run/clusteros-notebooks.sock'
ACCOUNT_SERVICE = '/run/clusteros-account.sock'
# agent/cluster/accounts/login-link.ts
LINK = 'clusteros-link-'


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


class Accounts(Authenticator):
    folder = Unicode(config=True, help='Has the id, the logouts and the last used link of each account; it follows the hub')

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
        if not (await ask_helper(user=name, **request)).get('done') or record != record_of(name):
            return None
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
        return bool(record) and is_current(read(f'{self.folder}/{user.name}.json'), record)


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
        error = await set_password(self.current_user.name, current, password) if password == repeated else 'the passwords do not match'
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
