"""A machine inside another one, as each broker contains a Raft server for the cluster's metadata.

The inner machine does not know that it is inside. Its messages are wrapped, and its timers, cells and journals get a
prefix, so that they cannot collide with those of the outer machine.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

import msgspec

from algorithms.machine import (
    Answer,
    Append,
    Asked,
    CancelTimer,
    Cell,
    Effect,
    Erase,
    Journal,
    Machine,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Trim,
)


class Inner:
    """An inner machine. `wrap` turns its messages into messages of the outer machine."""

    def __init__(self, name: str, machine: Machine, wrap: Callable[[Record], Record]) -> None:
        self.prefix = f"{name} "
        self.machine = machine
        self._wrap = wrap

    def owns(self, timer: str) -> bool:
        """Whether a timer of the outer machine belongs to this one."""
        return timer.startswith(self.prefix)

    def start(self, saved: Saved, now: int) -> list[Effect]:
        """Start the machine with its own part of what the outer machine has saved."""
        return self._out(self.machine.handle(Started(self._part(saved)), now))

    def receive(self, source: str, message: Record, now: int) -> list[Effect]:
        """Pass it a message, already unwrapped."""
        return self._out(self.machine.handle(Received(source, message), now))

    def on_timer(self, timer: str, now: int) -> list[Effect]:
        """One of its timers has run out."""
        return self._out(self.machine.handle(TimerFired(timer.removeprefix(self.prefix)), now))

    def ask(self, command: Record, now: int) -> tuple[list[Effect], Record | None]:
        """Pass it a command. Returns its effects, and the result if it answers at once."""
        effects = self.machine.handle(Asked(0, command), now)
        answer = next((effect.result for effect in effects if isinstance(effect, Answer)), None)
        return self._out(effects), answer

    def _part(self, saved: Saved) -> Saved:
        cells = tuple(Cell(self._own(cell.name), cell.value) for cell in saved.cells if self.owns(cell.name))
        journals = tuple(
            Journal(self._own(journal.name), journal.first, journal.records)
            for journal in saved.journals
            if self.owns(journal.name)
        )
        return Saved(cells, journals)

    def _own(self, name: str) -> str:
        return name.removeprefix(self.prefix)

    def _out(self, effects: Sequence[Effect]) -> list[Effect]:
        outer: list[Effect] = []
        for effect in effects:
            if type(effect) is Send:
                outer.append(Send(effect.target, self._wrap(effect.message), effect.at_once))
            elif type(effect) is not Answer:
                outer.append(self._named(effect))
        return outer

    def _named(self, effect: Effect) -> Effect:
        if type(effect) is SetTimer:
            return SetTimer(self.prefix + effect.name, effect.shortest, effect.longest)
        if type(effect) is CancelTimer:
            return CancelTimer(self.prefix + effect.name)
        if type(effect) is Save or type(effect) is Erase:
            return msgspec.structs.replace(effect, cell=self.prefix + effect.cell)
        if type(effect) is Append or type(effect) is Trim:
            return msgspec.structs.replace(effect, journal=self.prefix + effect.journal)
        return effect
