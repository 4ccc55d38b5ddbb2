"""Finds the faults that a result needs, by repeating the run without some of them.

`blame` does that for a violation, and `harm` for the outages of a run without one. `harm_table` formats the latter.
"""

# mypy: implicit-reexport
lazy from .blame import Case, FailureRate, fails, jump, odds, still_fails, without_each_command
lazy from .harm import Group, ended, groups_of, without_each
lazy from .harm_table import HarmTable, fault_list
