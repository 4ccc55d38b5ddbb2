"""Gives a user's class the same order of sets in every process.

A class runs in the playground's own process, and learners often loop over a set of their peers' names. Python chooses
that order when it starts, so the only way to fix it is to start again.
"""

import os
import sys

VARIABLE = "PYTHONHASHSEED"
COMMANDS = ("test", "explore", "run", "sweep", "shrink", "play", "why", "blame")
"""These can run a class outside the sandbox, which has a fixed seed of its own."""


def restart_with_fixed_hashes(arguments: list[str]) -> None:
    """Replace this process if the command names a Python file. Windows cannot do that."""
    names_a_file = any(argument.lower().endswith(".py") for argument in arguments)
    if VARIABLE in os.environ or os.name != "posix" or not names_a_file or arguments[0] not in COMMANDS:
        return
    # Another program that calls `main` must not be run twice.
    is_ours = os.path.basename(sys.argv[0]) in ("playground", "__main__.py")
    if is_ours and sys.orig_argv[-len(arguments) :] == arguments:
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], os.environ | {VARIABLE: "0"})
