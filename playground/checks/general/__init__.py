"""The parts of the invariants that any system can declare: see `playground.checks.invariants`, and read that first.

`disks` follows what a server has written and synced, and `audits` decides when the costly comparisons are made. Neither
knows a system.
"""
