"""Measures what the clients of a service get. Reports, conditions, sweeps, comparisons and the screen read only this.

A `meter.ServiceMeter` observes the clients of one service, live or in a run without a screen. It turns their turns into
`requests.Request`s, and sums these up in one `record.ServiceFigures`, in which None means "not measured".

Outages take three steps, and no step feeds back into an earlier one:

1. Measure. `outages` makes one list of `intervals` from `shard_outages`, from the `gaps` that `full_outages` finds, and
   from `down_shards`. Their second `witness` is the `diagnosis` of the servers, which `server_watch` keeps up to date.
   `stoppages` follows the work that no request shows, such as commits. `summary` counts any window of time.
2. Explain. `explanation` gives each interval the causes that the diagnoses of its time have.
3. Word. `outage_words` and `wording` have the sentences, `measures` the labels, and `cost` the words on a tile.

`latencies` has the percentiles. `experience` keeps the requests and adds what only the checkers know, `history` has
their strip, and `recovery` counts the servers' work. For the screen, `recent` and `trend` count slices of time.

Start with `record`, then read `meter`.
"""
