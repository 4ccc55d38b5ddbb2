"""The faults that are active in a run, cheaply enough for every frame."""

from __future__ import annotations

from weakref import WeakKeyDictionary

from playground.cluster import StandingFaults
from playground.language import parse
from tui.live.live import LiveRun

_KNOWN: WeakKeyDictionary[LiveRun, tuple[int, StandingFaults]] = WeakKeyDictionary()
"""For each run: a number of its commands, and the faults that are active after those."""


def active_faults(run: LiveRun) -> StandingFaults:
    """Return the active faults. Only the commands since the last call are read."""
    commands = run.session.interventions
    seen, faults = _KNOWN.get(run) or (0, StandingFaults())
    for command in commands[seen:]:
        if not command.is_request:
            faults.add(parse(command.text), run.session.world.names, command.at)
    _KNOWN[run] = len(commands), faults
    return faults
