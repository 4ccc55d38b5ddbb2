"""Multi-Paxos: a log whose every slot is decided by Paxos (Lamport, "Paxos Made Simple", 2001, section 3).

Start with `algorithms.synod`, which decides a single value. Here, `proposer.py`, `acceptor.py` and `learner.py` do the
same for a whole log, `leader.py` is a proposer that has completed phase 1, and `reconfiguration.py` changes the
acceptors.

Clients, sessions and the store come from `algorithms.replicated`. Nothing here knows Raft.
"""

from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Configuration
from algorithms.paxos.settings import PaxosSettings

__all__ = ["Configuration", "PaxosMachine", "PaxosSettings"]
