"""From when to when each fault of a run was in force."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import permutations

from algorithms.machine import Record
from nodes import faults
from nodes.faults import Fault
from playground.figures.recovery import Removal
from playground.session.events.faults import fault_line
from playground.session.events.happening import Sort
from playground.session.language import Ask, faults_of, parse
from playground.session.language.requests import request_of
from playground.session.recording import Intervention

_REBOOTS = (faults.Kill, faults.PowerLoss, faults.Restart)
_HEALS = (faults.Heal, faults.HealLink)
_ON_LINKS = (faults.Cut, faults.Delay, faults.Slow, faults.Lose, faults.Duplicate, faults.Reorder, faults.Limit)
_ON_DISKS = (faults.SlowDisk, faults.LyingDisk, faults.UnreadableDisk, faults.FullDisk)
ENDED_BY: dict[type, tuple[type, ...]] = {
    **dict.fromkeys((faults.Kill, faults.PowerLoss), (faults.Restart,)),
    **dict.fromkeys((faults.Partition, *_ON_LINKS), _HEALS),
    **dict.fromkeys(_ON_DISKS, (faults.MendDisk,)),
    **dict.fromkeys((faults.SlowNode, faults.Drift), ()),
    faults.Hold: (faults.Release, *_HEALS),
    faults.Pause: (faults.Resume, *_REBOOTS),
    faults.StopService: (faults.StartService, *_REBOOTS),
}
"""The faults that last, and what ends them in the same place, besides `calm` and a newer fault of their own kind."""

Place = tuple[str, ...]
"""A node or a link, followed by a service or a type of message if only that is concerned. Empty for everywhere."""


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


def fault_spans(commands: Sequence[Intervention], end: int) -> tuple[FaultSpan, ...]:
    """A span for each fault and each change of members. A command that only ends other faults has none."""
    ends: dict[int, int] = {}
    in_force: dict[tuple[type, Place], int] = {}  # Commands are known by their position.
    resized_at = -1
    for number, command in enumerate(commands):
        if command.is_request:
            if command.at == resized_at or not resized_service(command):
                continue
            resized_at = command.at  # `add node` is several requests at one instant, and the first stands for all.
        is_repair = False
        for fault in faults_of(parse(command.text)):
            is_repair |= fault_line(fault)[0] is Sort.HEALED
            for key in [key for key in in_force if _ends(fault, *key)]:
                ends[in_force.pop(key)], is_repair = command.at, True
            in_force |= dict.fromkeys(_lasting(fault), number)
        if not is_repair:
            ends[number] = command.at
    ends |= dict.fromkeys(in_force.values(), end)
    return tuple(FaultSpan(_label(commands[number]), commands[number].at, ends[number]) for number in sorted(ends))


def _label(command: Intervention) -> str:
    """The command without the client that has carried it."""
    return command.text.rsplit(" on ", 1)[0] if command.is_request else command.text


def resized_service(command: Intervention) -> str:
    """The service whose members the command changes; empty if there is none."""
    ask = parse(command.text) if command.is_request else None
    if not isinstance(ask, Ask):
        return ""
    row = request_of(type(ask.request))
    return (ask.service or "") if row is not None and row.nodes else ""


def _kind_and_place(fault: Fault) -> tuple[type, Place]:
    if isinstance(fault, faults.OfKind):
        return type(fault.fault), (fault.source, fault.target, fault.kind)
    fields = ("node", "service", "source", "target")
    return type(fault), tuple(getattr(fault, field) for field in fields if hasattr(fault, field))


def _lasting(fault: Fault) -> Iterator[tuple[type, Place]]:
    """What the fault leaves broken. A partition is taken link by link, because it can be healed that way."""
    kind, place = _kind_and_place(fault)
    if isinstance(fault, faults.Partition):
        links = permutations(dict.fromkeys(node for group in fault.groups for node in group), 2)
        yield from ((kind, link) for link in links if not any({*link} <= {*group} for group in fault.groups))
    elif kind in ENDED_BY and fault_line(fault)[0] is not Sort.HEALED and getattr(fault, "probability", 1) > 0:
        yield kind, place


def _ends(fault: Fault, kind: type, place: Place) -> bool:
    new_kind, new_place = _kind_and_place(fault)
    return new_kind in (faults.Calm, kind, *ENDED_BY[kind]) and place[: len(new_place)] == new_place
