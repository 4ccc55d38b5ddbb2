"""From when to when each fault of a run was in force."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.machine import Record
from playground.figures.recovery import Removal
from playground.runs.commands.standing_faults import Standing, StandingFaults
from playground.session.events.faults import fault_line
from playground.session.events.happening import Sort
from playground.session.language import Ask, faults_of, parse, write
from playground.session.language.requests import request_of, verb_of
from playground.session.language.sockets import is_socket_line
from playground.session.language.validity import ADD_NODE, REMOVE_NODE
from playground.session.language.values import Choice, OnLinks, Partition, Some
from playground.session.recording import Intervention


class FaultSpan(Record, frozen=True):
    """A command that was in force from `since` to `until` (us). For one that takes no time, the two are equal."""

    command: str
    since: int
    until: int
    setting: str = ""
    """If no command but a service has acted: the setting that made it, as in `ring.remove_dead_after`."""
    node: str = ""
    """The node that the service has then removed."""


def removal_spans(service: str, removals: Sequence[Removal], end: int) -> Iterator[FaultSpan]:
    """A span for each time in which the service had removed a node by itself, up to the instant `end`."""
    for node, setting, since, until in removals:
        if since < end:
            yield FaultSpan(f"{service} removes {node}", since, min(until or end, end), f"{service}.{setting}", node)


def fault_spans(commands: Sequence[Intervention], end: int, nodes: Sequence[str] = ()) -> tuple[FaultSpan, ...]:
    """A span for each fault and each change of members among these nodes. A command that only ends others has none."""
    in_force = StandingFaults()
    added = [(each, in_force.add(parse(each.text), nodes, each.at)) for each in _faults_and_resizings(commands)]
    spans = []
    for command, standing in added:
        if standing.size:
            until = end if standing.ended_at is None else standing.ended_at
            spans.append(FaultSpan(_label(command, nodes), command.at, until))
        elif not _is_repair(standing):
            spans.append(FaultSpan(_label(command, nodes), command.at, command.at))
    return tuple(spans)


def _faults_and_resizings(commands: Sequence[Intervention]) -> Iterator[Intervention]:
    """`add node` and `remove node` are several requests at one instant, of which the first stands for all."""
    first: Intervention | None = None
    for command in commands:
        if not command.is_request:
            yield command
        elif resized_service(command) and not (first and _is_part_of(command, first)):
            first = command
            yield command


def _is_part_of(command: Intervention, first: Intervention) -> bool:
    if command.at != first.at:
        return False
    if resized_service(command) != resized_service(first):
        return True
    return _adds_or_removes(first) and not _adds_or_removes(command)


def _adds_or_removes(command: Intervention) -> bool:
    ask = parse(command.text)
    return isinstance(ask, Ask) and verb_of(ask.request) in (ADD_NODE, REMOVE_NODE)


def _is_repair(standing: Standing) -> bool:
    heals = any(fault_line(fault)[0] is Sort.HEALED for fault in faults_of(standing.command))
    return heals or standing.has_ended_others


def _label(command: Intervention, nodes: Sequence[str]) -> str:
    """The command as a script would have it: without its client or `--whole`, and with `*` for all nodes."""
    if command.is_request:
        return command.text.rsplit(" on ", 1)[0]
    if "*" in command.typed and isinstance(done := parse(command.text), Partition):
        typed = parse(command.typed)
        if isinstance(typed, Partition) and len(typed.groups) == len(done.groups):
            sides = zip(typed.groups, done.groups, strict=True)
            return write(Partition(tuple(said if said == (Some(Choice.EVERYONE),) else side for said, side in sides)))
    text = command.text.removesuffix(" --whole")
    return text.replace(" ".join(nodes), "*") if nodes and isinstance(parse(command.text), OnLinks) else text


def resized_service(command: Intervention) -> str:
    """The service whose members the command changes; empty if there is none."""
    if not command.is_request or is_socket_line(command.text):  # Those can be very long, and change no members.
        return ""
    ask = parse(command.text)
    if not isinstance(ask, Ask):
        return ""
    row = request_of(type(ask.request))
    return (ask.service or "") if row is not None and row.nodes else ""
