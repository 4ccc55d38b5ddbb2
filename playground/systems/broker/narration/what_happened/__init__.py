"""What a broker service goes through: the sentences and sorts of its events, and its story.

Start with `narrator`, which tells of fail-overs and replicas; `groups` tells of rebalances. `events` sorts the notes
for the list of events, and `copies` tells of a followed record. A story only reads the run, and the
checks must not read the story.
"""
