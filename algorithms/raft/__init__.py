"""Raft (Ongaro and Ousterhout 2014), with the extensions of Ongaro's dissertation (2014).

To follow the paper, read `election.py` beside section 5.2, `replication.py` and `commitment.py` beside 5.3 and 5.4,
`membership.py` beside 6 and `snapshots.py` beside 7. `state.py` is Figure 2's "State" box.

Clients, sessions and the store come from `algorithms.replicated`. Nothing here knows Paxos or the broker, whose
controllers run this Raft.
"""

from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration
from algorithms.raft.settings import RaftSettings

__all__ = ["Configuration", "RaftMachine", "RaftSettings"]
