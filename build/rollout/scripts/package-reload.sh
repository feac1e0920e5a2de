#!/bin/sh
# Makes systemd and sshd read the files of the package.

systemctl daemon-reload
# sshd reads its settings again only then, and keeps its connections.
if sshd -t 2>/dev/null; then
  # Started by its socket, Debian's sshd exits at a reload: it cannot bind the port.
  if systemctl is-active --quiet ssh.socket; then verb=try-restart; else verb=try-reload-or-restart; fi
  systemctl $verb ssh.service
fi
