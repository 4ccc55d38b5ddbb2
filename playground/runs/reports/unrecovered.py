"""What a report says with its verdict. Checks pass once the faults are healed, so they hide what stayed down."""

from __future__ import annotations

from collections.abc import Mapping

from playground.figures.record import ServiceFigures
from playground.figures.wording import extent_of, is_told_as_outage, what_stopped
from playground.io.escaping import visible
from playground.status.backlog import LONG_UNREAD
from playground.status.phases import SHORTEST
from playground.status.words import lasting, listed

MOST_NAMED = 3


def unrecovered_line(services: Mapping[str, ServiceFigures]) -> str:
    """What was down at the last step, or else the groups that were behind; empty if all had recovered."""
    if not any(_down(figures) or _behind(figures) for figures in services.values()):
        return ""
    if len(services) > 1:  # Each has its sentence below the table.
        return _names_only(services)
    (figures,) = services.values()
    if down := _down(figures):
        return f"Still down at the last step: {listed(down, MOST_NAMED)}."
    return f"Still behind at the last step: {listed(_behind(figures), MOST_NAMED)}."


def _names_only(services: Mapping[str, ServiceFigures]) -> str:
    if down := [name for name, figures in services.items() if _down(figures)]:
        return f"Down at the end: {listed(down)}."
    behind = [name for name, figures in services.items() if _behind(figures)]
    return f"Behind at the end: {listed(behind)}."


def _down(figures: ServiceFigures) -> list[str]:
    found = []
    for stoppage in figures.stayed_down:
        if stoppage.length >= SHORTEST:
            text = f"{what_stopped(stoppage, figures.shard_noun)} for {lasting(stoppage.length)}"
            # An outage's sentence lacks the numbers that one would change.
            has_news = stoppage.design and is_told_as_outage(stoppage, figures)
            found.append(f"{text} ({stoppage.design})" if has_news else text)
    # The servers' state does not show an overload, nor clients that wait for a server that has been replaced.
    outages = (outage for outage in figures.told_outages if outage.is_open and outage.length >= SHORTEST)
    if not found and (outage := next(outages, None)) and figures.waiting:
        return [f"{extent_of(outage, figures.shard_noun) or 'all requests'} for {lasting(outage.length)}"]
    return found


def _behind(figures: ServiceFigures) -> list[str]:
    found = []
    for name, group in figures.groups.items():
        waits = (wait.length for wait in (group.longest, group.held_back) if wait and wait.is_open)
        if (longest := max(waits, default=0)) >= LONG_UNREAD:
            found.append(f'the group "{visible(name)}" by {lasting(longest)}')
    return found
