"""Redis on the screen.

`tile` draws who takes writes, and the last writes on each server. Start with `display`, which is all that the rest of
the screen knows.
"""
