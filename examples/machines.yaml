# Machines that answer on SSH, for clusteros-build rollout. All settings are in docs/guides/machines.md.
version: 1

# For all machines, unless a group or a machine says otherwise.
user: admin
key: ~/.ssh/id_ed25519

machines:
  - 192.168.1.10
  - host: 192.168.1.11
    name: big
    labels:
      gpu: a100

groups:
  rack-1:
    # These are behind a gateway.
    jump: admin@gate.lab.example
    labels:
      rack: r1
    machines:
      - node-[01-20].lab.example
