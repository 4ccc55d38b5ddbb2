"""Mutation testing: one rule of an algorithm is broken on purpose, to learn whether a check notices.

Start with `mutation`, which plants a bug by replacing a piece of a function's source text. `catalogue` finds the bugs
by name. Each system lists its own, and the algorithms have no switches for them.
"""
