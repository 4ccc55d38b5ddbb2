"""Lists the earlier actions that still matter: those whose faults are active, and those that caused an outage."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from tui.dashboard.active_faults import active_faults
from tui.dashboard.cost_rows import CostRow
from tui.dashboard.last_action import ARROW, BETWEEN_SERVICES, is_last_row_latest
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import lengthened, packed

if TYPE_CHECKING:
    from playground.report import Fact

LABEL = "Earlier: "
ACTIVE = " (still active)"
_MOST_ITEMS = 8
"""More actions than this never fit."""


def draw_earlier_actions(canvas: Canvas, picture: Picture) -> int:
    """Draw the active faults and then the past outages, the latest first. Return the number of rows used."""
    rows = picture.costs()
    if rows and is_last_row_latest(picture):
        rows = rows[:-1]

    starts = [fault.at for fault in active_faults(picture.run)]
    active = []
    ended = []
    for row in reversed(rows):
        if any(at in row.time or at == row.time.start for at in starts):
            active.append(row)
        elif _outages_of(row):
            ended.append(row)
    listed = [*active, *ended]
    if not listed:
        return 0

    items = [_wordings(picture, row, is_active=place < len(active)) for place, row in enumerate(listed[:_MOST_ITEMS])]
    width = canvas.width - len(LABEL)
    texts = _fit(items, len(listed), width, canvas.height)
    lines = packed(texts, width, BETWEEN_SERVICES)[: canvas.height]
    canvas.text(0, 0, LABEL)
    for y, line in enumerate(lines):
        canvas.fitted(len(LABEL), y, BETWEEN_SERVICES.join(text for _, text in line), canvas.colors.text)
    return len(lines)


def _outages_of(row: CostRow) -> list[tuple[str, Fact]]:
    """Return the outages that an action has caused, each with its service, the longest first."""
    from playground.report import Quantity  # The first screen needs nothing of the reports.

    outages = []
    for service, cell in row.cells.items():
        outages += [(service, fact) for fact in cell if fact.quantity is Quantity.DOWNTIME]
    return sorted(outages, key=lambda outage: -outage[1].size)


def _wordings(picture: Picture, row: CostRow, is_active: bool) -> list[str]:
    """Return the texts for an action, from long to short. Only an active fault is listed without its outage."""
    suffix = ACTIVE if is_active else ""
    names = [name + suffix for name in row.names]
    outages = [f"{picture.display_name(service)}: {fact.wordings[-1]}" for service, fact in _outages_of(row)]
    if not outages:
        return names

    wordings = []
    for effect in dict.fromkeys(("; ".join(outages), outages[0])):
        wordings += [f"{name}{ARROW}{effect}" for name in names]
    return [*wordings, *names] if is_active else wordings


def _fit(items: Sequence[Sequence[str]], total: int, width: int, rows: int) -> list[str]:
    """Return the texts of as many of the first items as fit, and a count of the rest of the `total`."""

    def fits(texts: Sequence[str]) -> bool:
        return len(packed(texts, width, BETWEEN_SERVICES)) <= rows and max(map(len, texts)) <= width

    for count in range(len(items), 0, -1):
        choices = [*items[:count]]
        if omitted := total - count:
            choices.append((f"+{omitted} more",))
        if fits([min(wordings, key=len) for wordings in choices]):
            break
    return lengthened(choices, fits)
