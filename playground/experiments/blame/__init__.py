"""Finds the faults that a result needs, by repeating the run without some of them.

`blame` does that for a violation, and `harm` for the outages of a run without one. `harm_table` formats the latter.
"""
