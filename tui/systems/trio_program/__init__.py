"""Trio programs on the screen.

They look like any other program, so `display` only gives that of `tui.systems.program` another name. Read that first.
"""
