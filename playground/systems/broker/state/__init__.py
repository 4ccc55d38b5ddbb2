"""What a broker service looks like now: its brokers and partitions, its groups, and when it counts as settled.

Start with `partitions`, which says who leads and what is stuck. `service` derives the health from that, and `causes`
the reason of each outage. `groups` adds the consumer groups, and `deliveries` what they have read. `brokers` says who
can work, and `settling` what a run must still wait for. `backlog` and `held_back` measure how long records wait for a
group, and `lag_causes` says why. The checks must not read any of this.
"""
