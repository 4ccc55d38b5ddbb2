"""Describes the servers' code for the question of consent."""

from __future__ import annotations

import os
from pathlib import Path

from playground.io import interpreters_for, own_sources, visible
from playground.io.consent import Access


def files_of(command: str) -> list[Path]:
    """Return the files named in a node's command, and the modules that they import from their directories."""
    candidates = dict.fromkeys((command, *command.split()))  # The whole command may be a path with spaces.
    named_files = [Path(candidate) for candidate in candidates if os.path.isfile(candidate)]
    imported_files = [source.path for source in own_sources(named_files)]
    return list(dict.fromkeys(named_files + imported_files))


def access_to(command: str) -> Access:
    """Return the access that running this file or command outside the sandbox amounts to."""
    from playground.usercode.hosts.maelstrom.guests.python_program import PythonProgram, invocation_of

    interpreters: tuple[Path, ...] = ()
    if invocation := invocation_of(command):
        interpreters = interpreters_for(Path(PythonProgram(command, invocation).script), invocation.interpreter)
    return Access("start", command, tuple(files_of(command)), aliases=(visible(command),), interpreters=interpreters)
