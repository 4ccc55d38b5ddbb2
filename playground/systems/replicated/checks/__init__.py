"""The checks of a replicated log.

Start with `checker`: the servers' stores must agree, and the clients' history must be linearizable. `invariants` checks
reads that bypass the log. Nothing here knows how a log is agreed on; Raft and Paxos check that themselves.
"""
