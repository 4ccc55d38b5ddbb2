"""Draws the client panel: a row for each request, a column for each system, the replicas, and explanations.

Its first row has the headings, and its last row the keys if there is room for them.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from rich.cells import cell_len
from rich.text import Text

from algorithms.machine import counted
from playground.io import visible
from playground.system_api import PanelColumn, Replica
from playground.text import in_tenths
from tui.capture.sent_requests import reach_of
from tui.dashboard.cell_report import BORDER_COLUMNS
from tui.dashboard.client_rows import (
    explained_responses,
    failures_of_request,
    next_value,
    selected_response,
    visible_rows,
)
from tui.dashboard.client_state import ClientPanel
from tui.dashboard.layout import STORY
from tui.dashboard.own_key_lines import draw_own_key
from tui.dashboard.picture import Picture, Viewpoint, draw_hint, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit, wrap, wrapped
from tui.live.response_text import TONES, cell_wordings, client_label, explanation
from tui.live.responses import Response, Responses, Row

_FEWEST_REQUESTS = 4
"""Rows for a write and a read of two clients."""
_GAP = 2
"""Columns before each cell. One of them is for the mark of the selected cell."""
_USUAL_CELL = len("apple: n1 n2 n3")
"""Columns for a value with three replicas."""
_LONGEST_NAME = 14
"""The columns to which a label or a hint cuts a key or a value that the user has typed."""
_WIDE = 98
"""From this width on, the panel has margins and longer labels."""
_MIN_HEIGHT_FOR_KEYS = 8
"""A lower panel lists its keys only while it has few requests."""

_MEANINGS = {
    "✓": "in the client panel: the write was acknowledged (acked), or the read succeeded",
    "!": "in the client panel: the read missed a write, found conflicting values, or found nothing",
    "?": "in the client panel: the write was not acknowledged, but may still take effect",
    "✕": "in the client panel: the request failed, or the acknowledged write was lost",
}


class _Heights(NamedTuple):
    """The rows of the panel's three sections."""

    requests: int
    replicas: int
    sentences: int


def own_key_rows(panel: ClientPanel, panel_height: int) -> int:
    """Return the rows above the headings: one for the placement of the user's own key, and one for its latest move."""
    if not panel.own_key:
        return 0
    return 2 if panel.moves.latest and panel_height >= _MIN_HEIGHT_FOR_KEYS else 1


def section_heights(panel_height: int, rows_above: int = 0) -> _Heights:
    """Divide the rows between the headings and the keys. The requests get theirs first, and then the explanations."""
    room = max(1, panel_height - rows_above - 1 - (panel_height >= _MIN_HEIGHT_FOR_KEYS))
    fewest = _FEWEST_REQUESTS - 1 if rows_above else _FEWEST_REQUESTS
    requests = min(room, max(fewest, room // 2))
    replicas = min((room - requests) // 2, 3)
    return _Heights(requests, replicas, room - requests - replicas)


def draw_client_panel(canvas: Canvas, picture: Picture) -> None:
    """Draw the panel for the services whose tiles are visible."""
    view = picture.view
    panel = view.client_panel
    responses = panel.responses(picture.run)
    services = responses.with_columns(view.cost_table_services)
    inner = canvas.part(1, 0, canvas.width - 2, canvas.height) if canvas.width >= _WIDE else canvas
    if not services:
        inner.fitted(0, 0, "None of the visible systems stores values by key.", canvas.colors.text)
        return
    rows_above = own_key_rows(panel, canvas.height)
    heights = section_heights(canvas.height, rows_above)
    all_rows = responses.rows(services)
    rows = visible_rows(all_rows, heights.requests, panel.selected)
    selected = selected_response(rows, panel.selected)
    if canvas.height >= _MIN_HEIGHT_FOR_KEYS or len(rows) < heights.requests - 1:
        _draw_keys(canvas, picture, responses, services)
        inner = inner.part(0, 0, inner.width, inner.height - 1)
    if rows_above:
        draw_own_key(inner.part(0, 0, inner.width, rows_above), picture)
        inner = inner.part(0, rows_above, inner.width, inner.height)
    if selected is None:
        _draw_introduction(inner, view)
        return

    labels, edges = _lay_out(inner.width, picture, responses, rows, services)
    _draw_headings(inner, picture, services, edges, hidden=len(all_rows) - len(rows))
    for y, (row, label) in enumerate(zip(rows, labels, strict=True), start=1):
        inner.fitted(0, y, label, canvas.colors.text)
        for service, cell in zip(services, _cells(inner, y, 1, edges), strict=True):
            if service in row.responses:
                _draw_response(cell, row.responses[service], selected, picture.run.now)

    # The replicas give up rows until every system that failed the selected request can have its explanation.
    y = 1 + len(rows)
    required = [_sentence(picture, response) for response in failures_of_request(rows, selected)]
    needed = sum(len(wrap(sentence, inner.width - 2)) for sentence in required)
    replica_rows = min(max(heights.replicas, 1), inner.height - y - needed)
    if replica_rows > 0:
        inner.text(0, y, first_fit((f"{_short_key(responses)} on the servers now", "on the servers"), edges[0]))
        for service, cell in zip(services, _cells(inner, y, replica_rows, edges), strict=True):
            _draw_replicas(cell.part(_GAP, 0, cell.width, cell.height), responses.columns[service])
        y += replica_rows
    if not view.cell_report:  # That box has the explanations.
        sentences = inner.part(0, y, inner.width, inner.height)
        clipped = len(required) if view.keys else 0  # Without keys, as in a lesson, the rest could not be opened.
        _draw_explanations(sentences, picture, explained_responses(rows, selected), clipped)


def request_details(picture: Picture, width: int, panel_height: int) -> list[Text]:
    """Explain the selected response, and each other system's failure of the same request, for a box of this width.

    Return no lines if the panel has room for them itself.
    """
    panel = picture.view.client_panel
    responses = panel.responses(picture.run)
    all_rows = responses.rows(responses.with_columns(picture.view.cost_table_services))
    heights = section_heights(panel_height, own_key_rows(panel, panel_height))
    rows = visible_rows(all_rows, heights.requests, panel.selected)
    selected = selected_response(rows, panel.selected)
    lines = []
    for response in failures_of_request(rows, selected) if selected is not None else ():
        style = "bold" if response is selected else ""
        lines += [Text(line, style) for line in wrap(_sentence(picture, response), width - BORDER_COLUMNS)]
    return lines if len(rows) + len(lines) > sum(heights) else []


def _draw_introduction(canvas: Canvas, view: Viewpoint) -> None:
    text = "No requests yet."
    if view.keys:
        write, read = view.keys["client_write"], view.keys["client_read"]
        text += f" {write} writes a value to all visible systems, and {read} reads it back."
        if not view.client_panel.own_key:
            text += f" {view.keys['client_key']} lets you type your own key, and shows which nodes hold it."
    for y, line in enumerate(wrap(text, canvas.width - 1)):
        canvas.text(1, y, line)


def _draw_keys(canvas: Canvas, picture: Picture, responses: Responses, services: Sequence[str]) -> None:
    """Draw the keys into the last row, with what each would do now."""
    view = picture.view
    keys = view.keys
    if not (keys and view.client_panel.client):
        return
    panel = view.client_panel
    session = picture.run.session
    reach = reach_of(session.world, panel.client, session.spec.clients)
    writer = client_label(responses, panel.client, reach, services)
    is_wide = canvas.width >= _WIDE
    write = f"put {clip(panel.value, _LONGEST_NAME) or next_value(responses.all_rows())}"

    hints = [f"{keys['client_write']}: {write} as {writer}", f"{keys['client_read']}: get"]
    hints.append(f"{keys['client_switch']}: {'switch client' if is_wide else 'client'}")
    if any(responses.columns[service].has_acks for service in services):
        setting = f"acks (now {panel.acks})" if is_wide else f"acks={panel.acks}"
        hints.append(f"{keys['client_acks']}: {setting}")
    if view.focus == STORY:
        hints = ["arrows: select", "enter: replay", f"{keys['out']}: back", *hints]
    else:
        hints += [f"{keys['next_pane']}: select", f"{keys['out']}: close", "enter: replay"]
    draw_hint(canvas, canvas.height - 1, *hints, after=0)


def _lay_out(
    width: int, picture: Picture, responses: Responses, rows: Sequence[Row], services: Sequence[str]
) -> tuple[list[str], list[int]]:
    """Return the label of each row, and the edges of the services' columns.

    The labels are the longest that leave the cells enough room. The columns are equal if that is enough for all of
    them, and otherwise each gets the room for its shortest wordings first.
    """
    needs = []
    preferred = []
    for service in services:
        cells = [cell_wordings(row.responses[service], picture.run.now) for row in rows if service in row.responses]
        need = max(map(cell_len, [picture.heading(service)[0], *(wordings[-1] for wordings in cells)]))
        needs.append(_GAP + need)
        preferred.append(_GAP + max(need, _USUAL_CELL, *(cell_len(wordings[0]) for wordings in cells)))

    is_wide = width >= _WIDE
    enough = needs if is_wide else preferred
    for labels in _label_wordings(responses, rows, services):
        first = max(map(cell_len, ("on the servers", *labels)))
        if first + sum(enough) <= width:
            break
    if is_wide:  # Leave room for a side, so that the columns do not move when a partition starts.
        first = max(
            first, min(cell_len(f"10.0 s app1 (majority) put {_short_key(responses)}=apple"), width - sum(needs))
        )

    room = width - first
    can_be_equal = max(enough) * len(needs) <= room
    weights = [1] * len(needs) if can_be_equal else _widened(needs, preferred, room)
    edges = [first + room * sum(weights[:count]) // sum(weights) for count in range(len(weights) + 1)]
    return [clip(label, first) for label in labels], edges


def _widened(needs: Sequence[int], preferred: Sequence[int], room: int) -> list[int]:
    """Return widths from `needs` up to `preferred` that fit into `room`. The narrowest column grows first."""
    widths = list(needs)
    while sum(widths) < room:
        growing = [index for index, width in enumerate(widths) if width < preferred[index]]
        if not growing:
            break
        widths[min(growing, key=widths.__getitem__)] += 1
    return widths


def _label_wordings(responses: Responses, rows: Sequence[Row], services: Sequence[str]) -> list[list[str]]:
    """Return the rows' labels in three lengths, such as `3.6 s app2 (minority) put fruit=apple`."""
    times = [in_tenths(row.sent_at) for row in rows]
    clients = []
    for row in rows:
        reach = next((response.reach for response in row.responses.values() if response.reach), None)
        clients.append(client_label(responses, row.client, reach, services))
    time_width = max(map(cell_len, times), default=0)
    client_width = max(map(cell_len, clients), default=0)

    key = _short_key(responses)
    with_time = []
    with_key = []
    shortest = []
    for row, time, client in zip(rows, times, clients, strict=True):
        padded = client.ljust(client_width)
        value = clip(visible(row.written or ""), _LONGEST_NAME)
        request = f"get {key}" if row.written is None else f"put {key}={value}"
        with_time.append(f"{time.rjust(time_width)} {padded} {request}")
        with_key.append(f"{padded} {request}")
        shortest.append(f"{padded} get" if row.written is None else f"{padded} put {value}")
    return [with_time, with_key, shortest]


def _short_key(responses: Responses) -> str:
    return clip(visible(responses.key), _LONGEST_NAME)


def _cells(inner: Canvas, y: int, height: int, edges: Sequence[int]) -> list[Canvas]:
    """Return the canvas of each service's cell in the given rows."""
    return [inner.part(left, y, right - left, height) for left, right in pairwise(edges)]


def _draw_headings(inner: Canvas, picture: Picture, services: Sequence[str], edges: list[int], hidden: int) -> None:
    colors = inner.colors
    titles = ["requests, oldest first", "requests"]
    if hidden:
        titles = [f"requests ({hidden} more not shown)", f"requests ({hidden} more)", *titles[1:]]
    inner.text(0, 0, first_fit(titles, edges[0] - 1))
    for service, cell in zip(services, _cells(inner, 0, 1, edges), strict=True):
        title, _ = picture.heading(service)
        cell.fitted(_GAP - 1, 0, f" {title} ", colors.bright, bold=True)


def _draw_response(cell: Canvas, response: Response, selected: Response | None, now: int) -> None:
    wordings = cell_wordings(response, now)
    text = first_fit(wordings, cell.width - _GAP) or wordings[-1]
    is_selected = response is selected
    if is_selected:
        pointer = cell.look.glyphs.pointer
        cell.sign(_GAP - 1, 0, pointer, cell.colors.bright, "the selected response, which Enter replays")
    color = tone_color(cell, TONES[response.verdict])
    cell.fitted(_GAP, 0, text, color, bold=is_selected)
    cell.target(0, 0, cell.width, "response", str(response.number))
    if text[0] in _MEANINGS:
        cell.explain(text[0], color, _MEANINGS[text[0]])


def _draw_replicas(cell: Canvas, column: PanelColumn) -> None:
    """Draw a line for each value, with the servers that have it. Without enough rows, the oldest share a line."""
    replicas = column.replicas()
    values = sorted({replica.value for replica in replicas})
    lines = [_replica_line(value, replicas, cell.width) for value in values]
    while len(lines) > cell.height:
        lines[:2] = ["  ".join(lines[:2])]
    for y, line in enumerate(lines or ["no value"]):
        cell.fitted(0, y, line, cell.colors.text if lines else "")


def _replica_line(value: str, replicas: Sequence[Replica], width: int) -> str:
    """Return a line such as `apple: n1 n2, n5 (hint)`, or a shorter form that fits into `width`."""
    # A server that has the value itself can also hold a hint of it, which adds nothing here.
    own = [replica for replica in replicas if replica.value == value]
    holders = {replica.server for replica in own if not replica.state}
    own = [replica for replica in own if not (replica.state and replica.server in holders)]
    groups = {}
    for state in sorted({replica.state for replica in own}):
        groups[state] = " ".join(dict.fromkeys(replica.server for replica in own if replica.state == state))

    long = ", ".join(f"{names} ({state})" if state else names for state, names in groups.items())
    short = ", ".join(f"{names} {state}".rstrip() for state, names in groups.items())
    count = counted(len({replica.server for replica in own}), "node")
    wordings = [visible(f"{value}: {servers}") for servers in (long, short, " ".join(groups.values()))]
    wordings.append(visible(f"{value}: {count}"))
    return first_fit(wordings, width) or wordings[-1]


def _sentence(picture: Picture, response: Response) -> str:
    title, _ = picture.heading(response.service)
    return f"{title}: {explanation(picture.view.client_panel.responses(picture.run), response)}"


def _draw_explanations(canvas: Canvas, picture: Picture, explained: Sequence[Response], required: int) -> None:
    """Explain the responses, of which the first is the selected one.

    The first `required` ones are clipped so that each gets a row. The others are drawn only if they fit whole.
    """
    y = 0
    for place, response in enumerate(explained):
        room = canvas.height - y
        sentence = _sentence(picture, response)
        if place < required:
            lines = wrapped(sentence, canvas.width - 2, max(1, room - (required - 1 - place)))
        else:
            lines = list(wrap(sentence, canvas.width - 2))
        if len(lines) > room:
            continue
        if not place:
            canvas.text(0, y, canvas.look.glyphs.pointer, canvas.colors.bright, bold=True)
        for line in lines:
            canvas.text(2, y, line, canvas.colors.text if place else canvas.colors.bright)
            y += 1
