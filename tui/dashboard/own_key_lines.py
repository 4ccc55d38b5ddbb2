"""Draws the client panel's lines about the user's own key: where it belongs, and its latest move."""

from __future__ import annotations

from rich.cells import cell_len

from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.wrapping import lengthened
from tui.live.key_text import moves_text, placement_wordings

BETWEEN = " · "
_SHORT_KEY = 12
"""The columns to which a long key is cut, so that it leaves room for its placement."""


def draw_own_key(canvas: Canvas, picture: Picture) -> None:
    """Draw the key's placement in the first row, and its latest move in the second if the canvas has one."""
    panel = picture.view.client_panel
    colors = canvas.colors
    key, *placements = _placement_texts(picture, canvas.width - 2)
    x = canvas.sign(0, 0, canvas.look.glyphs.chosen, colors.bright, "your key, or the selected one") + 1
    x = canvas.text(x, 0, key, colors.bright, bold=True)
    canvas.target(0, 0, x, "key", picture.view.keys.get("client_key", ""))
    canvas.fitted(x, 0, "".join(placements), colors.text)
    if panel.moves.latest:
        moves = moves_text(panel.responses(picture.run), panel.moves.latest)
        canvas.fitted(2, 1, f"Last change: {moves}.", colors.sky)


def _placement_texts(picture: Picture, width: int) -> list[str]:
    """Return the key and a text for each visible service, in the longest wordings that fit."""
    responses = picture.view.client_panel.responses(picture.run)
    services = responses.with_columns(picture.view.cost_table_services)
    required = []
    optional = []
    for service in services:
        title = picture.display_name(service)
        wordings = tuple(f"{BETWEEN}{title}: {wording}" for wording in placement_wordings(responses, service))
        column = responses.columns[service]
        if column.why_unusable() or column.placement() is not None:
            required.append(wordings)
        elif wordings:
            optional.append(wordings)

    names = (responses.key, clip(responses.key, _SHORT_KEY))
    texts = lengthened([names, *required], lambda texts: cell_len("".join(texts)) <= width)
    for wordings in optional:
        room = width - cell_len("".join(texts))
        texts.append(next((wording for wording in wordings if cell_len(wording) <= room), ""))
    return texts
