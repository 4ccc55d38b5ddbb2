"""Measures what the clients of a service get. Reports, conditions, sweeps, comparisons and the screen read only this.

A `meter.ServiceMeter` observes the clients of one service, live or in a run without a screen. It turns their turns into
`requests.Request`s, and sums these up in one `record.ServiceFigures`, in which None means "not measured". Its
`tally` has the running totals, `startup` decides when the boot is over, and `consumer_lag` adds the consumer groups.
`server_load` adds the figures on load.

The meter uses three layers. Each imports only the earlier ones, so no cause and no sentence can change a figure:

1. `measure` finds what was down, and when.
2. `explain` gives those times their causes, as records.
3. `words` makes sentences and labels of both.

`released_fields` fills the fields that only users' programs read. `experience` keeps the requests and adds what only
the checkers know, `recovery` counts the servers' work, and `balance` follows who holds what. `end_state` has the
servers' state at the last step, and `request_stats` summarizes any group of requests. For the screen, `recent` counts
slices of time.

`fault_spans` and `fault_parts` record when each fault was active. `incidents` relates the outages to those faults, and
`recorder` connects all these meters to a session. No other package creates one.

Start with `record`, then read `meter`.
"""
