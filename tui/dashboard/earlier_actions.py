"""Lists the earlier actions that still matter: those whose faults are active, and those that caused an outage."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple
from weakref import WeakKeyDictionary

from playground.cluster import StandingFaults
from playground.language import parse
from tui.dashboard.cost_rows import CostRow
from tui.dashboard.last_action import ARROW, BETWEEN_SERVICES, is_last_row_latest
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import lengthened, packed
from tui.live.live import LiveRun

LABEL = "Earlier: "
ACTIVE = " (still active)"
_MOST_ITEMS = 8
"""More actions than this never fit."""

_STANDING: WeakKeyDictionary[LiveRun, tuple[int, StandingFaults]] = WeakKeyDictionary()
"""The faults in force in each run, after so many of its commands."""


class _Item(NamedTuple):
    """One action."""

    wordings: tuple[str, ...]
    """From long to short."""
    is_active: bool


def draw_earlier_actions(canvas: Canvas, picture: Picture) -> int:
    """Draw the active faults and then the past outages, the latest first. Return the number of rows used."""
    rows = picture.costs()
    if rows and is_last_row_latest(picture):
        rows = rows[:-1]
    if not rows:
        return 0
    starts = _active_since(picture.run)
    found = (_item_of(picture, row, starts) for row in reversed(rows))
    items = sorted(filter(None, found), key=lambda item: not item.is_active)
    if not items:
        return 0

    width = canvas.width - len(LABEL)
    lines = packed(_fit(items, width, canvas.height), width, BETWEEN_SERVICES)[: canvas.height]
    canvas.text(0, 0, LABEL)
    for y, line in enumerate(lines):
        canvas.fitted(len(LABEL), y, BETWEEN_SERVICES.join(text for _, text in line), canvas.colors.text)
    return len(lines)


def _active_since(run: LiveRun) -> list[int]:
    """Return the instant at which each active fault was injected."""
    commands = run.session.interventions
    seen, faults = _STANDING.get(run) or (0, StandingFaults())
    for command in commands[seen:]:
        if not command.is_request:
            faults.add(parse(command.text), run.session.world.names, command.at)
    _STANDING[run] = len(commands), faults
    return [fault.at for fault in faults]


def _item_of(picture: Picture, row: CostRow, active_since: Sequence[int]) -> _Item | None:
    from playground.report import Quantity  # The first screen needs nothing of the reports.

    is_active = any(at in row.time or at == row.time.start for at in active_since)
    facts = [(service, fact) for service, cell in row.cells.items() for fact in cell]
    downtimes = [(service, fact) for service, fact in facts if fact.quantity is Quantity.DOWNTIME]
    downtimes.sort(key=lambda pair: -pair[1].size)
    outages = [f"{picture.display_name(service)}: {fact.wordings[-1]}" for service, fact in downtimes]
    if not (is_active or outages):
        return None

    names = [name + (ACTIVE if is_active else "") for name in row.names]
    effects = dict.fromkeys(("; ".join(outages), *outages[:1]) if outages else ())
    wordings = [f"{name}{ARROW}{effect}" for effect in effects for name in names]
    return _Item((*wordings, *names) if is_active else tuple(wordings), is_active)


def _fit(items: Sequence[_Item], width: int, rows: int) -> list[str]:
    """Return the texts of as many of the first items as fit, and a count of the others."""

    def fits(texts: Sequence[str]) -> bool:
        return len(packed(texts, width, BETWEEN_SERVICES)) <= rows and max(map(len, texts)) <= width

    for count in range(min(len(items), _MOST_ITEMS), 0, -1):
        choices = [item.wordings for item in items[:count]]
        if omitted := len(items) - count:
            choices.append((f"+{omitted} more",))
        if fits([min(wordings, key=len) for wordings in choices]):
            break
    return lengthened(choices, fits)
