"""Reads chaos scripts and scenarios, and executes their steps. Each package imports only those below it.

    files        reads scripts and scenarios, and varies their settings
    hints        suggests what to type instead of a rejected line
    steps        executes the steps of a script on a session
    conditions   answers questions, and evaluates the conditions of "expect" and "wait until"

Start with `files`. `playground.runner` adds the checks and the verdict. Nothing here imports a system.
"""

# mypy: implicit-reexport
lazy from . import conditions, files, hints, steps
