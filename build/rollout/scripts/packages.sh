#!/bin/sh
# Prints the distribution of a machine, its image and its packages. Needs no root.

. ./fact.sh
fact release cat /etc/os-release
fact image cat /etc/clusteros/image.json
fact packages dpkg-query --show --showformat "\${db:Status-Status} \${Package} \${Version} \${Architecture}\\n"
