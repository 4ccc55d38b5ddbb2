"""The command line. No other package imports it.

The modules here declare commands and options, and import little, so that `--help` and completion are quick. The body
of a command is the module of the same name in `handlers`, which is imported when the command runs.
"""
