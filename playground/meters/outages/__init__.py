"""Finds what was down, and from when to when. It gives no outage a cause.

`outages` makes one list of intervals from `shard_outages`, from the `gaps` that `full_outages` finds, and from
`down_shards`. Their first source of evidence is the clients' requests. The second is the state of the servers, which
`sampling` reads whenever `server_watch` decides to. `unavailability` follows the work that no request shows, such as
commits. `waits` adds the longest outages and the latencies to the metrics. Start with `outages`.
"""
