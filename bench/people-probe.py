"""people-probe.py accounts|notebook: runs on a node, and prints {what: [our times, plain times]} in ms."""
import json
import os
import pwd
import socket
import subprocess
import sys
import time
from pathlib import Path

import requests

ACCOUNTS = 1000
# In the middle of /etc/passwd.
NAME = f'student{ACCOUNTS // 2}'


def run(*argv):
    return subprocess.run(argv, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True).stdout


def timed(work):
    start = time.monotonic()
    work()
    return (time.monotonic() - start) * 1000


def in_turns(rounds, ours, plain):
    """The first round fills the caches, and does not count."""
    return list(zip(*[(ours(), plain()) for _ in range(rounds + 1)][1:]))


def until(holds):
    end = time.monotonic() + 120
    while not holds():
        if time.monotonic() > end:
            raise TimeoutError
        time.sleep(0.05)


def accounts():
    run('ssh-keygen', '-A')
    key = Path('/root/key.pub').read_text().strip()
    until(lambda: f'\nstudent{ACCOUNTS - 1}:' in run('getent', 'passwd'))
    os.makedirs('/run/sshd', exist_ok=True)
    run('/usr/sbin/sshd', '-p', '2201')

    # The plain machine is a mount namespace of this one, with the same accounts in the usual files, and the
    # name services of Debian.
    ours = os.open('/proc/self/ns/mnt', os.O_RDONLY)
    names = [f'student{number}' for number in range(ACCOUNTS)]
    tables = {
        'passwd': run('getent', 'passwd', *names),
        'shadow': run('getent', 'shadow', *names),
        'group': ''.join(f'{name}:x:{pwd.getpwnam(name).pw_gid}:\n' for name in names) + run('getent', 'group', 'students'),
    }
    expected = run('id', NAME)
    assert run('getent', 'passwd').count(f'\n{NAME}:') == 1, 'it is listed once'
    os.unshare(os.CLONE_NEWNS)
    plain = os.open('/proc/self/ns/mnt', os.O_RDONLY)
    run('mount', '--make-rslave', '/')
    for name, text in tables.items():
        Path(f'/root/{name}').write_text(Path(f'/etc/{name}').read_text() + text)
        run('mount', '--bind', f'/root/{name}', f'/etc/{name}')
    Path('/root/nsswitch.conf').write_text(Path('/etc/nsswitch.conf').read_text().replace('[SUCCESS=merge] cache', 'systemd').replace(' cache', ''))
    run('mount', '--bind', '/root/nsswitch.conf', '/etc/nsswitch.conf')
    run('mount', '-t', 'tmpfs', 'none', '/etc/userdb')
    Path('/etc/plain_keys').write_text(key)
    run('/usr/sbin/sshd', '-p', '2202', '-oAuthorizedKeysCommand=none', '-oAuthorizedKeysFile=/etc/plain_keys')
    assert run('id', NAME) == expected, (run('id', NAME), expected)

    def within(namespace, *argv):
        os.setns(namespace, os.CLONE_NEWNS)
        return timed(lambda: run(*argv))

    def login(port):
        return within(ours, 'ssh', '-i/root/key', '-oStrictHostKeyChecking=accept-new', f'-p{port}', f'{NAME}@127.0.0.1', 'true')

    return {
        'SSH login with 1,000 accounts, of local ones': in_turns(15, lambda: login(2201), lambda: login(2202)),
        'id with 1,000 accounts, of local ones': in_turns(100, lambda: within(ours, 'id', NAME), lambda: within(plain, 'id', NAME)),
    }


def notebook():
    """Both times end with the first answer of the notebook's server; ours comes through gateway and proxy."""
    site, fragment = input().split('/hub/login#')
    name, secret = fragment.split(':')
    session = requests.Session()
    session.verify = '/tmp/ca.crt'

    def ask(method, path, **fields):
        headers = {'X-XSRFToken': session.cookies.get('_xsrf', '', path='/hub/')}
        session.request(method, site + path, data=fields, headers=headers, allow_redirects=False).raise_for_status()

    def answers(origin):
        try:
            return session.get(f'{origin}/user/{name}/api', allow_redirects=False).status_code == 200
        except requests.ConnectionError:
            return False

    def rest():
        until(lambda: run('squeue', '--noheader') == '')
        # SLURM schedules once a second: each round begins at another point of that second.
        time.sleep(1 + os.urandom(1)[0] / 256)

    def ours():
        def start():
            ask('POST', '/hub/spawn', cores=1, memory=1, hours=1)
            # As the page that waits does it.
            ask('GET', f'/hub/api/users/{name}/server/progress')
            until(lambda: answers(site))

        took = timed(start)
        ask('DELETE', f'/hub/api/users/{name}/server')
        rest()
        return took

    def plain():
        environment = {
            'PATH': '/usr/bin', 'HOME': f'/home/{name}', 'JUPYTERHUB_USER': name, 'JUPYTERHUB_API_TOKEN': 'none',
            'JUPYTERHUB_CLIENT_ID': name, 'JUPYTERHUB_API_URL': 'http://10.42.255.5:8081/hub/api',
            'JUPYTERHUB_SERVICE_PREFIX': f'/user/{name}/', 'JUPYTERHUB_SERVICE_URL': 'http://127.0.0.1:18888',
        }
        argv = ['srun', '-w', socket.gethostname(), '-c1', '--mem=1G', f'{sys.prefix}/bin/jupyterhub-singleuser']
        job = subprocess.Popen(argv, user=name, group=name, env=environment, cwd='/tmp', stdout=sys.stderr)
        took = timed(lambda: until(lambda: answers('http://127.0.0.1:18888')))
        job.terminate()
        job.wait()
        rest()
        return took

    run('mkhomedir_helper', name)
    ask('GET', '/hub/login')
    ask('POST', '/hub/login', username=name, password=secret)
    ask('GET', '/hub/spawn')
    return {'start of a notebook, of srun by hand': in_turns(5, ours, plain)}


print(json.dumps({'accounts': accounts, 'notebook': notebook}[sys.argv[1]]()))
