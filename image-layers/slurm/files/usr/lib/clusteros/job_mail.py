"""MailProg of slurm.conf(5): job-mail -s SUBJECT RECIPIENTS. Users choose both; slurmctld logs the output of a failure."""

import json
import os
import re
import smtplib
import sys
from email.message import EmailMessage
from email.utils import formatdate, make_msgid

# agent/workloads/slurm/settings/mail.ts
with open('/run/clusteros/slurm/mail.json') as file:
    settings = json.load(file)
relay, port, sender = settings['relay'], settings['port'], settings['from']
domain = sender.partition('@')[2]
subject, names = (os.fsencode(text).decode(errors='replace') for text in sys.argv[2:4])
recipients = [name if '@' in name else f'{name}@{domain}' for name in names.replace(',', ' ').split()]
if not recipients or not all(re.fullmatch(r"[\w.+'-]+@[\w.-]+", name, re.ASCII) for name in recipients):
    sys.exit(f'invalid address in --mail-user: {names!r}')

message = EmailMessage()
message['From'], message['To'] = sender, ', '.join(recipients)
# The library would decode an encoded word (RFC 2047) in a job's name, line breaks too.
message['Subject'] = ' '.join(subject.replace('=?', '= ?').split())
message['Date'], message['Message-ID'] = formatdate(), make_msgid(domain=domain)
message['Auto-Submitted'] = 'auto-generated'
facts = {'Cluster': 'CLUSTER_NAME', 'User': 'JOB_USER', 'Nodes': 'JOB_NODELIST'}
lines = [f"{title}: {os.environ.get(f'SLURM_{name}', '')}" for title, name in facts.items()]
message.set_content('\n'.join([subject, '', *lines]), cte='quoted-printable')
try:
    # As between mail servers: encrypted where offered, without a check of the certificate. No secret is sent.
    with (smtplib.SMTP_SSL if port == 465 else smtplib.SMTP)(relay, port, timeout=20) as server:
        server.ehlo_or_helo_if_needed()
        if server.has_extn('starttls'):
            server.starttls()
        if refused := server.send_message(message):
            sys.exit(f'{relay} refused recipients: {refused}')
except OSError as error:
    sys.exit(f'cannot send mail through {relay}, port {port}: {error}; check the setting mail.relay')
