"""Mutation testing: one rule of an algorithm is broken on purpose, to learn whether a check notices."""
