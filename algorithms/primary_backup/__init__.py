"""A primary and its backups without a quorum: the approach that lessons about agreement begin with.

One server answers the clients and copies its state to the others (Alsberg and Day 1976). A backup that hears nothing
from it takes over. That is right if silence always means a crash; where a link can fail too, both servers go on as
primaries, and when they meet again, one of them drops what it has acknowledged. Clients are those of
`algorithms.replicated`.

Start with `machine`, which has all the rules. Nothing here knows Raft or Paxos.
"""

from algorithms.primary_backup.machine import PrimaryBackupMachine
from algorithms.primary_backup.settings import PrimaryBackupSettings

__all__ = ["PrimaryBackupMachine", "PrimaryBackupSettings"]
