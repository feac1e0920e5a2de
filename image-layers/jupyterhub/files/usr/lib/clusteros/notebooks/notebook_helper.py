"""
What notebooks need root for, one request for each connection. The hub may have a password or link checked, and start, see
and end the notebook of an account: nothing else, and for no user of the system. An account may have its own home directory made.
"""
import hmac
import json
import os
import pwd
import re
import socket
import struct
import subprocess
import time

import pamela

HUB = 'clusteros-jupyterhub'
JOB = 'jupyter-notebook'
PAM = 'clusteros-notebooks'
SERVICE = 'org.clusteros.node-agent'
SCRIPT = '#!/bin/sh\nexec /usr/lib/clusteros/notebooks/notebook /usr/lib/clusteros/jupyterhub/bin/python\n'


def account(name):
    found = pwd.getpwnam(name)
    try:
        with open(f'/etc/userdb/{found.pw_name}.user') as file:
            record = json.load(file)
    except FileNotFoundError:
        raise KeyError(name) from None
    if (record['service'], record['uid']) != (SERVICE, found.pw_uid):
        raise KeyError(name)
    return found


def as_user(user, argv, environment=None, text=''):
    home = {'HOME': user.pw_dir, 'USER': user.pw_name, 'LOGNAME': user.pw_name, 'SHELL': user.pw_shell}
    return subprocess.run(
        argv, input=text, capture_output=True, text=True, timeout=60, cwd='/', user=user.pw_uid, group=user.pw_gid,
        extra_groups=os.getgrouplist(user.pw_name, user.pw_gid), umask=0o077,
        env={'PATH': '/usr/local/bin:/usr/bin:/bin', 'LANG': 'C.UTF-8', **home, **(environment or {})},
    )


def login(user, password):
    try:
        pamela.authenticate(user.pw_name, password, service=PAM)
        pamela.check_account(user.pw_name, service=PAM)
    except pamela.PAMError:
        return {}
    return {'done': True}


def link(user, digest):
    try:
        with open(f'/etc/userdb/{user.pw_name}.login-link') as file:
            issued = json.load(file)
    except FileNotFoundError:
        return {}
    return {'done': hmac.compare_digest(issued['digest'], digest) and time.time() < issued['until']}


def look(user):
    shown = as_user(user, ['squeue', '--noheader', '--states=all', f'--user={user.pw_name}', f'--name={JOB}', '--format=%A|%t|%N|%r'])
    return {'shown': shown.stdout} if shown.returncode == 0 else {}


def stop(user):
    ended = as_user(user, ['scancel', f'--user={user.pw_name}', f'--name={JOB}'])
    return {'done': True} if ended.returncode == 0 else {'error': ended.stderr[-300:]}


def start(user, environment, cores, memory, hours, partition, gpus, node):
    # It may have been disabled since its login.
    try:
        pamela.check_account(user.pw_name, service=PAM)
    except pamela.PAMError as error:
        return {'error': str(error)}
    # A hub that was lost while it started one may have left it.
    stop(user)
    environment = {name: str(value) for name, value in environment.items() if re.match('(JUPYTERHUB|JPY|MEM|CPU)_', name)}
    options = [f'--cpus-per-task={int(cores)}', f'--mem={int(memory)}G', f'--time={int(hours)}:00:00', f'--partition={partition}']
    options += [f'--gpus={int(gpus)}'] if gpus else []
    options += [f'--nodelist={node}'] if node else []
    submitted = as_user(
        user, ['sbatch', f'--job-name={JOB}', '--nodes=1', '--ntasks=1', '--chdir=/', '--output=/dev/null', '--no-requeue', *options],
        environment, SCRIPT,
    )
    return {'done': True} if submitted.returncode == 0 else {'error': submitted.stderr[-300:]}


def answer(asker, line):
    if asker != pwd.getpwnam(HUB).pw_uid:
        subprocess.run(['mkhomedir_helper', account(pwd.getpwuid(asker).pw_name).pw_name, '0077'], check=True)
        return {'done': True}
    request = json.loads(line)
    do = {'login': login, 'link': link, 'look': look, 'start': start, 'stop': stop}[request.pop('do')]
    return do(account(request.pop('user')), **request)


def main():
    connection = socket.socket(fileno=0)
    _, asker, _ = struct.unpack('3i', connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    line = connection.makefile('rb').readline(65536)
    try:
        result = answer(asker, line)
    except KeyError:
        result = {'error': 'no account of the cluster'}
    except subprocess.TimeoutExpired:
        result = {'error': 'SLURM does not answer'}
    connection.sendall(json.dumps(result).encode())


main()
