"""Limits on wrong passwords. Pure: time is an argument."""

import ipaddress

WINDOW_SECONDS = 300
PER_ACCOUNT = 10
# A whole class may come from one address.
PER_ADDRESS = 100


class Attempts:
    """An attempt counts from its start, so that many at once gain nothing."""

    def __init__(self):
        self.recent = []

    def begin(self, account, address, now):
        """Whether the password may be checked. A refusal does not count, so a limit ends even if somebody keeps trying."""
        source = source_of(address)
        self.recent = [attempt for attempt in self.recent if now - attempt[0] < WINDOW_SECONDS]
        accounts, sources = ([attempt[at] for attempt in self.recent] for at in (1, 2))
        if accounts.count(account) >= PER_ACCOUNT or sources.count(source) >= PER_ADDRESS:
            return False
        self.recent.append((now, account, source))
        return True

    def succeeded(self, account, address):
        own = (account, source_of(address))
        self.recent = [attempt for attempt in self.recent if attempt[1:] != own]


def source_of(address):
    """A machine can take any address of its IPv6 network."""
    return str(ipaddress.ip_network(f'{address}/64', strict=False)) if ':' in address and '.' not in address else address
