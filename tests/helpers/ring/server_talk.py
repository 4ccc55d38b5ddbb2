"""Events for one ring server, and what to look for in its effects."""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.machine import (
    CancelTimer,
    Effect,
    Erase,
    Note,
    Received,
    Record,
    Rule,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from algorithms.ring.machine import RingMachine
from algorithms.ring.settings import RingSettings

NODES = ("n1", "n2", "n3", "n4", "n5")
NOTHING = Saved()
USUAL = RingSettings()


def booted(
    name: str = "n1", nodes: tuple[str, ...] = NODES, saved: Saved = NOTHING, settings: RingSettings = USUAL
) -> RingMachine:
    """A server that has had its first turn."""
    machine = RingMachine(name, nodes, settings)
    machine.handle(Started(saved), 0)
    return machine


def live_until(machine: RingMachine, now: int) -> None:
    """Let time pass in small steps, as in a world, where a server's timers run out often."""
    state = machine.state
    for clock in range(state.clock, now, state.settings.probe_interval):
        state.uptime.read(clock)


def told(machine: RingMachine, source: str, message: Record, now: int = 0) -> list[Effect]:
    """The effects of a message from `source`."""
    live_until(machine, now)
    return machine.handle(Received(source, message), now)


def fired(machine: RingMachine, timer: str, now: int = 0) -> list[Effect]:
    """The effects of a timer that runs out."""
    live_until(machine, now)
    return machine.handle(TimerFired(timer), now)


def sent[Kind](effects: list[Effect], kind: type[Kind]) -> list[tuple[str, Kind]]:
    """The messages of this type with their targets."""
    sends = [each for each in effects if isinstance(each, Send)]
    return [(each.target, each.message) for each in sends if isinstance(each.message, kind)]


def saves(effects: list[Effect]) -> dict[str, Record]:
    """The cells that are saved."""
    return {each.cell: each.value for each in effects if isinstance(each, Save)}


def timers(effects: list[Effect]) -> dict[str, tuple[int, int]]:
    """The timers that are set, with their ranges."""
    return {each.name: (each.shortest, each.longest) for each in effects if isinstance(each, SetTimer)}


def notes(effects: list[Effect]) -> list[str]:
    """The texts of the notes."""
    return [each.text for each in effects if isinstance(each, Note)]


def explained(effects: list[Effect], rule: Rule) -> list[dict[str, object]]:
    """The values of each note with this rule's sentence."""
    return [each.words.values for each in effects if isinstance(each, Note) and each.words and each.words.rule == rule]


def cancelled(effects: list[Effect]) -> list[str]:
    """The timers that are cancelled."""
    return [each.name for each in effects if isinstance(each, CancelTimer)]


def erased(effects: list[Effect]) -> list[str]:
    """The cells that are erased."""
    return [each.cell for each in effects if isinstance(each, Erase)]


def told_by_all(machine: RingMachine, sources: Iterable[str], message: Record, now: int = 0) -> list[Effect]:
    """The effects of the same message from each of the sources."""
    return [effect for source in sources for effect in told(machine, source, message, now)]
