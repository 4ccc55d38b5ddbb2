"""What a broker service looks like now: its brokers and partitions, its groups, and when it counts as settled.

Start with `service`, which derives the health from brokers and partitions; `groups` adds the consumer groups.
`brokers` says who can work, and `settling` what a run must still wait for. The checks must not read any of this.
"""
