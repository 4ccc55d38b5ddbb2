"""Replication of partitions: the leader, its followers, and the producers and consumers that they serve.

Start with `roles`, which makes this broker a leader or a follower. A record arrives in `produce` and is appended in
`leader`; a `follower` asks for it, and `fetch` answers. Nothing here elects a leader or changes the in-sync replicas: a
leader asks the controller for that.
"""
