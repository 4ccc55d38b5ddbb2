"""Dates and words what the services did after a step, apart from their incidents. Times are microseconds."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.health import Takeover
from playground.io import visible
from playground.record import (
    FEW,
    REASSIGNMENT,
    Dated,
    FaultSpan,
    MoveOptions,
    Overview,
    busiest_sentence,
    dated_moves,
    has_reassignment,
    instant,
    reporting_of,
    step_sentences,
    transfer_sentences,
)
from playground.report.incident import Reaction, Step
from playground.report.member_remarks import MemberRemark
from playground.text import lasting, they

MOST_NODE_EVENTS = 4
"""The most crashes and removals of nodes that are listed for one step. The others are counted."""


class Event(NamedTuple):
    """Something that happened or started at the instant `at`. None stands for a state at the end of the run."""

    at: int | None
    service: str
    """Empty if it concerns a whole node."""
    sentence: str


class EventWriter:
    """Words the steps of one run, in their order. `assumed` are the topics of the report's assumptions."""

    def __init__(self, overview: Overview, steps: Sequence[Step], assumed: Collection[str], *, verbose: bool) -> None:
        self._overview = overview
        self._steps = steps
        self._dated_losses: Counter[str] = Counter()
        """By service: how many of its lost writes belong to some step."""
        for service in overview.experiences:
            self._dated_losses[service] = sum(len(step.reactions[service].lost) for step in steps)
        self._options = MoveOptions(
            verbose=verbose,
            is_reassignment_known=REASSIGNMENT in assumed,
            # A comparison with hash mod n is a distraction unless the run is about rebalancing.
            compares_modulo=verbose or all(map(_changes_members, overview.faults)),
            names_product=bool(overview.products),
        )

    def events(self, step: Step, remarks: Sequence[MemberRemark]) -> list[Event]:
        """Return the events of the next step, by service."""
        of_nodes = (*_node_events(step.events, self._overview.until), *_boots(step))
        events = [Event(at, "", sentence) for at, sentence in of_nodes]
        for service, reaction in step.reactions.items():
            own = list(self._of_reaction(service, reaction, step)) if reaction.is_touched else []
            own_remarks = [remark.sentence for remark in remarks if remark.service == service]
            if own_remarks and not own and not reaction.incidents and not self._moves_from(service, step):
                own_remarks[0] = f"No effect: {own_remarks[0]}"
            own += [Dated(step.time.start, remark) for remark in own_remarks]
            events += [Event(at, service, sentence) for at, sentence in own]
        return events

    def _of_reaction(self, service: str, reaction: Reaction, step: Step) -> Iterator[Dated]:
        figures = self._overview.figures[service]
        if not reaction.has_requests:
            yield Dated(reaction.time.start, "Request counts are no longer available for this period.")
        if reaction.lost:
            are_all_dated = figures.lost_writes is None or self._dated_losses[service] >= figures.lost_writes
            yield _lost_writes(reaction.lost, is_exact=are_all_dated)
        if stale_at := reaction.stale_at:
            yield _stale_reads(stale_at)
        yield from _elections(reaction)
        for group in self._overview.experiences[service].groups:
            own = [takeover for takeover in group.takeovers if self._start_of_step_behind(takeover) in step.time]
            yield from _takeovers(group.group, own)

        yield from reporting_of(self._overview.spec, service).group_events(reaction.group_incidents)
        yield from dated_moves(figures, reaction.moves, reaction.time, self._options)
        if has_reassignment(reaction.moves):
            self._options = self._options._replace(is_reassignment_known=True)
        yield from _load(reaction)

    def _start_of_step_behind(self, takeover: Takeover) -> int:
        """Return the start of the step whose active fault hit the old coordinator, or else the takeover's own time."""
        for step in self._steps:
            for fault in step.faults:
                if takeover.old in fault.targets and fault.since <= takeover.at <= fault.until:
                    return step.time.start
        return takeover.at

    def _moves_from(self, service: str, step: Step) -> bool:
        """Return whether data moves in the service from this step on, if only under a later one."""
        moves = self._overview.figures[service].moves
        return any(move.kind.is_data and move.gained and move.until >= step.time.start for move in moves)


def _changes_members(fault: FaultSpan) -> bool:
    """Return whether a command adds or removes a node."""
    return fault.since == fault.until and bool(fault.services) and bool(fault.targets)


def _node_events(events: Sequence[FaultSpan], run_end: int) -> Iterator[Dated]:
    """Yield what the cluster did to its own nodes, such as removing one."""
    for event in events[:MOST_NODE_EVENTS]:
        sentence = visible(event.command)
        if event.setting:
            sentence += f" ({event.setting})"
        if event.since < event.until < run_end:
            sentence += f"; it comes back at {instant(event.until)}"
        yield Dated(event.since, f"{sentence}.")

    if further := events[MOST_NODE_EVENTS:]:
        count = counted(len(further), "more crash or removal", "more crashes or removals")
        yield Dated(further[0].since, f"{count} of a node, the last at {instant(further[-1].since)}.")


def _boots(step: Step) -> Iterator[Dated]:
    """Yield when the nodes of a step's faults are running again, if they need time to start."""
    for fault in step.faults:
        if fault.back_at is not None:
            nodes = they(fault.targets, "is", "are")
            downtime = lasting(fault.back_at - fault.since)
            yield Dated(fault.back_at, f"{nodes} running again, after {downtime} (including start_time).")


def _lost_writes(acknowledged_at: Sequence[int], *, is_exact: bool) -> Dated:
    first = min(acknowledged_at)
    last = instant(max(acknowledged_at))
    when = f"at {last}" if instant(first) == last else f"from {instant(first)} to {last}"

    writes = counted(len(acknowledged_at), "write")
    if not is_exact:
        writes = f"At least {writes}"
    verb = "is" if len(acknowledged_at) == 1 else "are"
    return Dated(first, f"{writes} acknowledged {when} {verb} later lost.")


def _stale_reads(stale_at: Sequence[int]) -> Dated:
    if len(stale_at) == 1:
        return Dated(stale_at[0], "1 read is stale.")
    return Dated(stale_at[0], f"{len(stale_at):,} reads are stale, the last at {instant(stale_at[-1])}.")


def _elections(reaction: Reaction) -> Iterator[Dated]:
    elected = reaction.elected
    if len(elected) <= FEW:
        yield from (Dated(leadership.since, f"{leadership.node} is elected leader.") for leadership in elected)
    else:
        last = f"the last ({elected[-1].node}) at {instant(elected[-1].since)}"
        yield Dated(elected[0].since, f"{len(elected):,} leaders are elected, {last}.")


def _takeovers(name: str, takeovers: Sequence[Takeover]) -> Iterator[Dated]:
    group = f'the group "{visible(name)}"'
    if len(takeovers) <= FEW:
        yield from (Dated(takeover.at, f"{takeover.new} now coordinates {group}.") for takeover in takeovers)
    else:
        last = f"last (to {takeovers[-1].new}) at {instant(takeovers[-1].at)}"
        yield Dated(takeovers[0].at, f"The coordinator of {group} changes {len(takeovers):,} times, {last}.")


def _load(reaction: Reaction) -> Iterator[Dated]:
    load = reaction.load
    if load.overloads:
        since = max(reaction.time.start, load.overloads[0].overload.since)
        yield Dated(since, " ".join(step_sentences(load)))
    if load.transferring:
        since = max(reaction.time.start, load.transferring.since)
        yield from (Dated(since, sentence) for sentence in transfer_sentences(load))
    if load.calm:
        yield Dated(max(reaction.time.start, load.calm.since), busiest_sentence(load.calm))
