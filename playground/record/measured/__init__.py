"""The values that the meters produce, and the arithmetic on them. Nothing here gives an outage a cause.

One list of `intervals` has all outages of a service. Its evidence is the clients' `requests`, and the `diagnosis` of
the servers in the `service_context`. `summary` counts any window of time, `history` has its strip, and `latencies` the
percentiles. `load` has the servers' utilization, and `moves` adds up the data that has moved. Start with `intervals`.
"""
