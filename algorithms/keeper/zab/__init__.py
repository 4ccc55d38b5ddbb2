"""Zab: the atomic broadcast that replicates the keeper's tree (Junqueira, Reed, Serafini 2011).

To read it beside the paper: `messages`, then `election`, and the three phases `discovery`, `synchronisation` and
`broadcast`, each with the leader's side and the follower's.

Zab knows nothing of znodes or sessions. It delivers transactions through the interface in `application`.
"""
