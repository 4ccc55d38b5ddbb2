"""The common part of Raft and Multi-Paxos: both keep the same key-value store on a replicated log.

Start with `system`, whose parts each of the two extends. `narration` has the wording that they share.
Other systems borrow from here too, so nothing here may import Raft, Paxos or any other system.

A wiped server cannot tell that it has run before, so the playground tells it about the latest membership change, as an
operator would. It does not campaign, or vote for an outdated log, until it has caught up with that change.
"""
