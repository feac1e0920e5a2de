"""relay.py PORT FILE: a mock SMTP server on the loopback address. It accepts everything, and appends it to the file."""

import socketserver
import sys


class Relay(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b'220 ready\r\n')
        is_data = False
        with open(sys.argv[2], 'ab') as record:
            for line in self.rfile:
                record.write(line)
                if is_data and line != b'.\r\n':
                    continue
                verb = line[:4].upper()
                is_data = verb == b'DATA'
                self.wfile.write(b'%d ok\r\n' % {b'DATA': 354, b'QUIT': 221}.get(verb, 250))


socketserver.TCPServer(('127.0.0.1', int(sys.argv[1])), Relay).serve_forever()
