"""Measures what was down, and from when to when. It gives no outage a cause.

`outages` makes one list of `intervals` from `shard_outages`, from the `gaps` that `full_outages` finds, and from
`down_shards`. Their first source of evidence is the clients' `requests`. The second, `service_context`, has the
`diagnosis` of the servers, which `server_watch` keeps up to date. `unavailability` follows the work that no request
shows, such as commits.

`summary` counts any window of time, `history` has its strip, and `latencies` the percentiles. `waits` adds those and
the longest outages to the figures of a run. Start with `intervals`.
"""
