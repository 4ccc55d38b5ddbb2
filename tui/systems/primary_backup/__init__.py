"""A primary and its backups on the screen.

`tile` draws who believes to be the primary, and each server's data. Start with `display`, which is all that the rest of
the screen knows.
"""
