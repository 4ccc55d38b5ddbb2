"""The ring store: a Dynamo-style quorum store whose keys are placed by consistent hashing.

The section numbers are those of DeCandia and others, "Dynamo: Amazon's Highly Available Key-value Store" (SOSP 2007).

To follow a request, read `coordinator` and then `writes` or `reads`, where both the coordinator's and the replica's
side are. Four modules repair what a request leaves behind: `handoff` delivers hints, `anti_entropy` compares replicas,
`strays` hands on keys of other nodes, and `tombstones` drops deleted ones.

To follow a change of members, read `epochs`, `agreement` and `range_transfer`. `swim` finds out which nodes are alive,
and `eviction` removes those that stay dead.

In the production cluster, the server is `cassandra` with its `connections`, and the client `driver` with its `pool`.
Where a shared rule differs there, it reads `State.is_cassandra`.

`state` has everything that a server knows, and `versions` what it knows of a key. `commit_log` decides when a write is
synced.

Nothing here computes a key's place: that is `algorithms.placement`.
"""
