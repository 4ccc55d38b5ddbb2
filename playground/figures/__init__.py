"""Measures what the clients of a service get. Reports, conditions, sweeps, comparisons and the screen read only this.

A `meter.ServiceMeter` observes the clients of one service, live or in a run without a screen. It turns their turns into
`requests.Request`s, and sums these up in one `record.ServiceFigures`, in which None means "not measured".

`outages` finds the times in which the service, or a shard of it, served nobody. It builds on `full_outages`, and on
what `diagnosis` reads from the servers' state. `stoppages` follows what is down although nobody asks for it, and
`setbacks` why requests were slow or failed. `latencies` has the percentiles. For a report, `experience` keeps the
requests and adds what only the checkers know, and `recovery` counts the servers' work. For the screen, `recent` and
`trend` keep the same requests in slices of time, and `history` the times of trouble. `wording` puts the figures into
words, and `cost` those that a tile and a walk give for one episode.

Start with `record`, then read `meter`.
"""
