"""Breakpoints: conditions at which the screen pauses. Looking at them changes nothing, so they are not recorded.

A breakpoint is hit when its condition becomes true, not while it stays true, so a run can always continue from one.
"""

from __future__ import annotations

from contextlib import suppress

from msgspec import Struct

from playground.cluster import Session
from playground.io import BadInput
from playground.language import names_of, parse_condition, write_condition
from playground.model import Call, Condition
from playground.scripts.conditions import (
    Nodes,
    condition_on,
    evaluate,
    explain,
    explain_impossible,
    format_answer,
    look_up,
)


class Breakpoint(Struct):
    """Waits for `condition` to become true, or for any change of it; without a condition, for a violation."""

    condition: Condition | None
    on_change: bool = False
    last: str = ""
    """Its value at the last look."""

    def __str__(self) -> str:
        if self.condition is None:
            return "on violation"
        return f"when {write_condition(self.condition)}{' changes' if self.on_change else ''}"

    def look(self, session: Session, violations: int) -> str:
        """Why it is hit now; empty if it is not. Raises BadInput if the condition names what does not exist."""
        before = self.last
        self.last = self._value(session, violations)
        if before == self.last:
            return ""
        if self.condition is None:
            return "an invariant is violated"
        if self.on_change:
            return f"{write_condition(self.condition)} changes from {before or 'nothing'} to {self.last}"
        return explain(self.condition, session) if self.last == format_answer(True) else ""

    def _value(self, session: Session, violations: int) -> str:
        """As in a scenario's `when ... changes`, nothing changes while there is no answer, such as no leader."""
        if self.condition is None:
            return str(violations)
        if not (self.on_change and isinstance(self.condition, Call)):
            return format_answer(evaluate(self.condition, session))
        value = look_up(self.condition, session)
        if isinstance(value, Nodes) and value.single:
            value = next(iter(value.names), None)
        return self.last if value is None else format_answer(value)


class Breakpoints:
    """The breakpoints of a screen. They outlast travels in time and keep their numbers."""

    def __init__(self) -> None:
        self.all: dict[int, Breakpoint] = {}
        self.looked_at = -1
        """The instant of the last look (us)."""
        self._count = 0

    def add(self, text: str, session: Session, violations: int) -> int:
        """Set the breakpoint that `text` describes, without the word `break`. Returns its number; raises BadInput."""
        point = _parsed(text, session)
        point.look(session, violations)
        self.look(session, violations)
        self._count += 1
        self.all[self._count] = point
        return self._count

    def delete(self, which: str) -> None:
        """Delete the breakpoint of this number, or `all`. Raises BadInput."""
        numbers = [str(number) for number in self.all]
        if which not in (*numbers, "all"):
            raise BadInput(f'unknown breakpoint "{which}"; valid breakpoints: {", ".join(numbers) or "none"}')
        self.all = {number: point for number, point in self.all.items() if which not in (str(number), "all")}

    def start_over(self, session: Session, violations: int) -> None:
        """Forget what was seen. After a jump in time, only what changes from here on is a hit."""
        for point in self.all.values():
            point.last = ""
        self.look(session, violations)

    def look(self, session: Session, violations: int) -> str:
        """Which breakpoints are hit since the last look, and why; empty if none is."""
        self.looked_at = session.world.now
        hits = []
        for number, point in self.all.items():
            with suppress(BadInput):  # A node that it names may not exist yet at this moment.
                if why := point.look(session, violations):
                    hits.append(f"breakpoint {number}: {why}")
        return "; ".join(hits)


def _parsed(text: str, session: Session) -> Breakpoint:
    if text.split() == ["on", "violation"]:
        return Breakpoint(None)
    first, _, rest = text.partition(" ")
    if first != "when" or not rest:
        raise BadInput('expected "break when CONDITION", "break when QUESTION changes" or "break on violation"')
    asked = " " * len("break when ") + rest.removesuffix(" changes")  # Mistakes are reported with their column.
    names = names_of(session.spec).and_nodes(session.world.names)
    condition = parse_condition(asked, names=names)
    on_change = rest.endswith(" changes")
    examined = condition_on(condition) if on_change and isinstance(condition, Call) else condition
    if error := explain_impossible(examined, session):
        raise BadInput(error)
    return Breakpoint(condition, on_change)
