"""Puts the ring into words for people. It only reads the run, and the checks must not read it.

`what_happened` has the dashboard's lines, `event_log` the sorts of events, and `messages` what each message says.
`request_walkthrough` follows a request step by step, and `fault_walkthrough` the reaction to a fault.

`report` is its section of a report. `tile_line` says in one line how the store is now, and `one_key` feeds a
lesson's picture of replicas. `member_change`, `blocked_move` and `eviction` word a change of members for several of
these.
"""
