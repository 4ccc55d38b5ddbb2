"""The command line. No other package imports it.

The modules here declare commands and options, and import little, so that `--help` and completion are quick. The body
of a command is a function in `handlers`, which is imported when the command runs. A command that only prints a text of
a lower layer needs none.

Start with `main`.
"""

# mypy: implicit-reexport
lazy from . import main
