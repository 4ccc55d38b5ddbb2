"""Puts the brokers into words for people. It only reads the run, and the checks must not read it.

`what_happened` has the dashboard's lines, `event_log` the sorts of events, and `messages` what each message says.
`request_walkthrough` follows a request step by step, and `fault_walkthrough` the reaction to a fault.

`report` is its section of a report, and `ledger` records the history for that. `tile_line` says in a line what is
broken now, `lag` says why consumers are behind, `record_copies` which brokers have a record, and `record_readers` which
consumers have read it.
"""
