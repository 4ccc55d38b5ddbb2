"""Divides a run into steps, one for each fault, and sums up what each service did until the next. `timeline` words it.

Standing under a step is no claim that its fault was the cause. Times are microseconds of true time.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from playground.figures.experience import Experience
from playground.figures.record import ServiceFigures
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.playing.overview import Overview
from playground.status.backlog import Unread
from playground.status.patience import PATIENCE
from playground.status.stoppage import Stoppage
from playground.status.timeline import Leadership


class Reaction(NamedTuple):
    """What began in one service during one step."""

    figures: ServiceFigures
    unexplained: int
    """How many of its slow or unserved requests lie outside of all outages."""
    elected: Sequence[Leadership]
    stoppages: Sequence[Stoppage]
    behind: Sequence[Unread]
    held_back: Sequence[Unread]
    has_requests: bool = True
    """False if the screen has forgotten some, so that they cannot be counted."""


class Step(NamedTuple):
    """The `faults` that came together at the beginning of its `time`; there are none at the start of the run."""

    time: range
    faults: Sequence[FaultSpan]
    earlier: Sequence[FaultSpan]
    """The faults that were still in force then."""
    events: Sequence[FaultSpan]
    """What the cluster did to its own nodes."""
    reactions: dict[str, Reaction]

    @property
    def harm(self) -> tuple[bool, int, int]:
        """A key by which the worst step is the greatest."""
        reactions = self.reactions.values()
        periods = [each for own in reactions for each in own.figures.periods if not each.is_earlier]
        lengths = [each.longest for each in periods]
        lengths += (each.length for own in reactions for each in own.stoppages)
        lengths += (each.length for own in reactions for each in (*own.behind, *own.held_back))
        requests = sum(own.unexplained + (own.figures.stale_reads or 0) for own in reactions)
        return any(each.lasts for each in periods), max(lengths, default=0), requests


def steps_of(overview: Overview) -> list[Step]:
    """In order. They cover the whole run."""
    commands = [span for span in overview.faults if span.is_command]
    groups = list(_simultaneous(commands))
    if not groups or groups[0][0].since > 0:
        groups.insert(0, [])
    starts = [group[0].since if group else 0 for group in groups]
    times = list(map(range, starts, [*starts[1:], overview.until + 1]))
    reactions = {name: list(_reactions(own, times)) for name, own in overview.experiences.items()}
    return [
        Step(
            time=time,
            faults=faults,
            earlier=[span for span in commands if span.since < time.start < span.until],
            events=[span for span in overview.faults if not span.is_command and span.since in time],
            reactions={name: own[number] for name, own in reactions.items()},
        )
        for number, (time, faults) in enumerate(zip(times, groups, strict=True))
    ]


def _simultaneous(faults: Sequence[FaultSpan]) -> Iterator[list[FaultSpan]]:
    """No request can tell faults apart that follow each other faster than it becomes slow."""
    group: list[FaultSpan] = []
    for fault in faults:
        if group and fault.since - group[0].since >= PATIENCE:
            yield group
            group = []
        group.append(fault)
    if group:
        yield group


def _reactions(experience: Experience, times: Sequence[range]) -> Iterator[Reaction]:
    figures = experience.figures
    patience = experience.patience
    stoppages = figures.further_stoppages
    behind = experience.times_behind()
    held_back = [group.held_back for group in figures.groups.values() if group.held_back]
    for time in times:
        yield Reaction(
            figures=experience.summary(time.start, time.stop),
            unexplained=experience.troubled_outside_outages(time.start, time.stop),
            elected=[each for each in experience.elected if each.since in time],
            stoppages=[each for each in stoppages if each.since in time],
            behind=[each for each in behind if each.since + patience in time],
            held_back=[each for each in held_back if each.since in time],
            has_requests=time.start >= experience.forgotten_until,
        )
