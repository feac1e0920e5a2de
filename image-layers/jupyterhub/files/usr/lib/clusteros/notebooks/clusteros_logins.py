"""Logins by the accounts of the cluster: with a password, or once with a link."""

import asyncio
import hashlib
import json
import os
import re
from pathlib import Path

from jupyterhub.auth import Authenticator
from jupyterhub.utils import new_token
from traitlets import Unicode

HELPER = '/run/clusteros-notebooks.sock'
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


def id_of(name):
    """None for an account that is disabled or removed."""
    record = read(f'/etc/userdb/{name}.user') if re.fullmatch(r'[a-z][a-z0-9_-]{0,31}', name) else {}
    return None if record.get('locked') else record.get('uid')


class Accounts(Authenticator):
    folder = Unicode(config=True, help='Has the id and the last used link of each account; it follows the hub')

    async def authenticate(self, handler, data):
        name, secret = data['username'], data['password']
        uid = id_of(name)
        if uid is None:
            return None
        link = hashlib.sha256(secret.encode()).hexdigest() if secret.startswith(LINK) else None
        request = {'do': 'link', 'digest': link} if link else {'do': 'login', 'password': secret}
        if not (await ask_helper(user=name, **request)).get('done'):
            return None
        # Nothing is awaited from here on: of two requests with one link, one fails.
        file = f'{self.folder}/{name}.json'
        known = read(file)
        if link and link == known.get('link'):
            return None
        if known.get('id', uid) != uid:
            end_sessions(handler, name)
        os.makedirs(self.folder, exist_ok=True)
        Path(f'{file}.new').write_text(json.dumps({'id': uid, 'link': link or known.get('link')}))
        os.replace(f'{file}.new', file)
        return name

    async def refresh_user(self, user, handler=None):
        uid = id_of(user.name)
        return uid is not None and uid == read(f'{self.folder}/{user.name}.json').get('id')


def end_sessions(handler, name):
    """The hub knows people by name: cookies and tokens of a removed account must not open the next one of that name."""
    if user := handler.find_user(name):
        user.orm_user.cookie_id = new_token()
        for token in list(user.orm_user.api_tokens):
            handler.db.delete(token)
        handler.db.commit()
