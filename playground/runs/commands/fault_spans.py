"""From when to when each fault of a run was in force."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.machine import Record
from playground.figures.recovery import Removal
from playground.runs.commands.standing_faults import Part, ended_parts, lasting_parts
from playground.session.events.faults import fault_line
from playground.session.events.happening import Sort
from playground.session.language import Ask, faults_of, parse
from playground.session.language.requests import request_of
from playground.session.language.sockets import is_socket_line
from playground.session.language.values import OnLinks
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
    ends: dict[int, int] = {}
    in_force: dict[Part, int] = {}  # Commands are known by their position.
    resized_at, first_resized = -1, ""
    for number, command in enumerate(commands):
        if command.is_request:
            # `add node` is several requests at one instant, and that to the first service stands for all.
            if not (service := resized_service(command)) or (command.at == resized_at and service != first_resized):
                continue
            resized_at, first_resized = command.at, service
        done = faults_of(parse(command.text))
        ended = ended_parts(done, in_force)
        ends |= {in_force.pop(part): command.at for part in ended}
        in_force |= {part: number for fault in done for part in lasting_parts(fault, nodes)}
        is_repair = bool(ended) or any(fault_line(fault)[0] is Sort.HEALED for fault in done)
        if not is_repair:
            ends[number] = command.at
    ends |= dict.fromkeys(in_force.values(), end)
    spans = ((commands[number], ends[number]) for number in sorted(ends))
    return tuple(FaultSpan(_label(command, nodes), command.at, until) for command, until in spans)


def _label(command: Intervention, nodes: Sequence[str]) -> str:
    """The command as a script would have it: without its client or `--whole`, and with `*` for all nodes."""
    if command.is_request:
        return command.text.rsplit(" on ", 1)[0]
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
