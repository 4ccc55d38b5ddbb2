"""A replicated log and its clients, whichever consensus orders the log: Raft and Multi-Paxos both do.

Start with `server`, which has what their servers share. `requests` has the rules for clients, `state_machine` what the
log's entries change, and `client` the client. Nothing here imports Raft or Paxos: each extends `Server` and
`LogMachine`.
"""
