#!/usr/bin/env bash
# ansible-core 2.19.4 with `retries` (here 2): a command that is killed on the host is run again, twice.
#
# Guess:  a script that the kernel kills (out of memory) is a failed task. `retries` is for connections: "Number of
#         attempts to connect".
# Seen:   the script runs three times, and the host is reported as UNREACHABLE. What it did before it was killed it has
#         done three times.
# Why:    ssh(1) exits with 255 when the command was killed, and also when there was no connection. Ansible takes 255 for
#         the second. Its manual warns of commands that exit with 255 themselves; this one does not.
# Ours:   a shell on the host reports that a command began and how it ended (build/rollout/remote-program.ts).
#
# Needs root, Python 3 with venv, ssh, Debian's archive and PyPI. Fails when the behaviour is another one.
set -euo pipefail
work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; rm -rf "$work"' EXIT
chmod 0755 "$work"
cd "$work"
python3 -m venv ansible
ansible/bin/pip --quiet --disable-pip-version-check install ansible-core==2.19.4
apt-get download openssh-server libwrap0 >/dev/null 2>&1
for package in *.deb; do dpkg-deb --extract "$package" server; done

ssh-keygen -q -t ed25519 -N '' -f host
ssh-keygen -q -t ed25519 -N '' -f user
printf '#!/bin/sh\necho begun >>%s/runs\nkill -9 $$\n' "$work" >migrate
chmod +x migrate
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
cat >config <<END
Port $port
ListenAddress 127.0.0.1
HostKey $work/host
AuthorizedKeysFile $work/user.pub
StrictModes no
UsePAM no
PidFile none
END
# The server wants an account and a folder of its own: here they exist for it alone.
{ grep -v '^sshd:' /etc/passwd; echo 'sshd:x:990:65534::/run/sshd:/usr/sbin/nologin'; } >passwd
LD_LIBRARY_PATH=$(dirname "$(find "$work/server" -name 'libwrap.so.0')") unshare --mount sh -c '
  mount --bind passwd /etc/passwd && mount -t tmpfs -o mode=0755 tmpfs /run && mkdir /run/sshd &&
  exec "$PWD/server/usr/sbin/sshd" -D -f config' &
server=$!
until ssh-keyscan -p "$port" 127.0.0.1 >/dev/null 2>&1; do sleep 0.2; done

# Without ControlMaster no connection stays behind; it makes no difference.
ANSIBLE_HOST_KEY_CHECKING=False ANSIBLE_SSH_RETRIES=2 ANSIBLE_SSH_ARGS='-o ControlMaster=no' ansible/bin/ansible all --inventory 127.0.0.1, --user root \
  --private-key user --extra-vars "ansible_port=$port" --module-name raw --args "$work/migrate" >out 2>err || true
seen="$(grep -c begun runs) runs, $(grep -o 'UNREACHABLE\|FAILED' out | head -n 1)"
echo "ansible-core 2.19.4, $(ssh -V 2>&1): $seen"
if [ "$seen" != '3 runs, UNREACHABLE' ]; then
  echo 'changed: it was "3 runs, UNREACHABLE"'
  exit 1
fi
echo 'as found: a killed command is run again as if there had been no connection'
