"""The faults that users' own servers get.

`survival` finds out which kinds of faults a user's servers are built for, unless the user has listed them. The faults
themselves are the general ones of `playground.runs.chaos`; nothing here injects one.
"""
