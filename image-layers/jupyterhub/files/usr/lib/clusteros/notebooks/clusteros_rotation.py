"""Every node that had a copy of the hub's state could forge logins. A new cluster key ends them."""

import contextlib
import sqlite3
from pathlib import Path

# A running notebook keeps the one token that the hub made at its start.
END_TOKENS = """
DELETE FROM api_tokens WHERE id NOT IN (
  SELECT min(token.id) FROM api_tokens token JOIN spawners USING (user_id)
  WHERE server_id IS NOT NULL AND note LIKE 'Server at %' AND abs(julianday(created) - julianday(started)) * 86400 < 60
  GROUP BY spawners.id
)"""


def follow_cluster_key(state, database, fingerprint, save):
    """Before the hub starts. The mark comes last, so a crash repeats this."""
    mark = Path(state, 'cluster-key')
    known = mark.read_text() if mark.exists() else None
    if not fingerprint or known == fingerprint:
        return
    if known is not None:
        Path(state, 'cookie_secret').unlink(missing_ok=True)
        with contextlib.closing(sqlite3.connect(database)) as connection:
            if connection.execute("SELECT 1 FROM sqlite_master WHERE name = 'api_tokens'").fetchone():
                connection.execute(END_TOKENS)
                connection.execute('DELETE FROM oauth_codes')
                connection.commit()
                save(None)
    mark.write_text(fingerprint)
