"""The common part of Raft and Multi-Paxos: both keep the same key-value store on a replicated log.

Start with `system`, whose parts each of the two extends. `following` and `quorum_write` tell the way of one request.
Other systems borrow from here too, so nothing here may import Raft, Paxos or any other system.
"""
