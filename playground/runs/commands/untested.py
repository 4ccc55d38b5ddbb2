"""Says when a run of `production` is on untested ground, so that nobody takes its figures for measured ones."""

from __future__ import annotations

from collections.abc import Iterable

from playground.runs.commands.shortfalls import Shortfall
from playground.session.events.faults import fault_line
from playground.session.events.happening import Sort
from playground.session.language import Command, faults_of, parse
from playground.session.language.requests import nodes_of, verb_of
from playground.session.language.values import Ask, OnLinks, OnMessage, OnNodes, OnPoint, Partition
from playground.session.language.wire import is_wire_line
from playground.session.production import parts_of
from playground.session.recording import Intervention
from playground.session.spec import Spec
from playground.status.words import listed

LOSING = ("cut", "isolate", "partition", "mute", "deafen", "lose")
COMPARED = ("kill", "pause", "shut down", "restart", "add consumer", "remove consumer", *LOSING)
"""The kinds of fault that `tests/bench/beside_real.py` has applied to the real systems."""
MOST_NAMED = 3


def untested(spec: Spec, commands: Iterable[Intervention]) -> tuple[Shortfall, ...]:
    """One remark on the kinds of fault that are known to differ or were never compared, if there are any."""
    parts = [part for _, part in parts_of(spec)] if spec.production else []
    if not parts:
        return ()
    kinds = dict.fromkeys(_kind_of(parse(each.text)) for each in commands if not is_wire_line(each.text))
    clauses = [part.differences[kind] for part in parts for kind in kinds if kind in part.differences]
    if not spec.has_tcp and any(kind in LOSING for kind in kinds):
        clauses.append("production_edition=1 has no TCP, so a lost packet costs more than in the real systems")
    if unknown := [f'"{kind}"' for kind in kinds if kind and kind not in COMPARED]:
        verb = "were" if unknown[1:] else "was"
        clauses.append(f"{listed(unknown, MOST_NAMED)} {verb} never compared with the real systems")
    text = "; ".join(dict.fromkeys(clauses))
    return (Shortfall(line=0, at=0, kind="untested", text=text),) if text else ()


def _kind_of(command: Command) -> str:
    """What scripts call the command's fault or change of members; empty for a repair, and for a plain request."""
    match command:
        case OnPoint():
            return _kind_of(command.fault)
        case Partition():
            return "partition"
        case Ask():
            return verb_of(command.request) if nodes_of(command.request) else ""
        case OnNodes() | OnLinks() | OnMessage() if command.fault == "restart" or not _is_repair(command):
            is_of_kind = isinstance(command, OnLinks) and command.message
            return f"{command.fault} one type of message" if is_of_kind else command.fault
    return ""


def _is_repair(command: Command) -> bool:
    return all(fault_line(fault)[0] in (Sort.HEALED, Sort.UP) for fault in faults_of(command))
