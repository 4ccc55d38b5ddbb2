"""Below the replicas of a key: brackets around the servers that took part in a request, and the requests in time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import groupby

from rich.cells import cell_len

from playground.debugger import KeyState
from playground.system_api import Fact, Request
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit
from tui.tiles.member import Member

MOST_BARS = 6
STEP = 2
"""The least columns from one beginning or end of a request to the next."""


def color_of(canvas: Canvas, fact: Fact) -> str:
    """The colour that a machine's remark in this tone has."""
    return Member("", tone=fact.tone).remark_color(canvas)


def draw_quorums(canvas: Canvas, state: KeyState, columns: Mapping[str, int]) -> None:
    """A bracket encloses only servers that took part, so those that are no neighbours get one each."""
    half = canvas.width // len(columns) // 2 - 1
    for y, (request, verb, noun) in enumerate(state.quorums()):
        color = canvas.colors.gold if request.written is None else canvas.colors.mint
        for took_part, names in groupby(columns, request.quorum.__contains__):
            if took_part:
                middles = [columns[name] for name in names]
                left = middles[0] - half
                width = middles[-1] + half - left + 1
                words = first_fit((f"{verb} the {noun}", verb, noun), width - 4)
                canvas.text(left, y, _bar("╰╯", words, width), color)


def draw_timeline(canvas: Canvas, state: KeyState, clients: Sequence[str]) -> None:
    """A row for each client, with a bar from each request to its answer. The order is true, and the lengths are not."""
    left = max(map(cell_len, clients)) + 2
    room = canvas.width - left - 1
    requests = [request for request in state.requests if request.client in clients][-MOST_BARS:]
    while len(requests) > 1 and max(end for _, end in spans_of(requests)) > room:
        del requests[0]
    if not requests:
        return
    for y, name in enumerate(clients):
        canvas.text(0, y, name, canvas.colors.text)
    for request, (begin, end) in zip(requests, spans_of(requests), strict=True):
        fact = request.fact()
        bar = _bar("├╌" if request.ended is None else "├┤", fact.text, min(end, room) - begin + 1)
        canvas.text(left + begin, clients.index(request.client), bar, color_of(canvas, fact))
    canvas.text(left, len(clients), f"time {'─' * (room - 5)}►")


def spans_of(requests: Sequence[Request]) -> list[tuple[int, int]]:
    """The first and the last column of each bar. Two bars overlap exactly if their requests did."""
    events = [(float(request.began), place) for place, request in enumerate(requests)]
    events += [
        (float("inf") if request.ended is None else request.ended, place) for place, request in enumerate(requests)
    ]
    begins: dict[int, int] = {}
    ends: dict[int, int] = {}
    x = 0
    for _, place in sorted(events):
        if place in begins:
            x = max(x, begins[place] + cell_len(f"─ {requests[place].fact().text} ─┤"))
            ends[place] = x
        else:
            begins[place] = x
        x += STEP
    return [(begins[place], ends[place]) for place in range(len(requests))]


def _bar(ends: str, words: str, width: int) -> str:
    label = f" {clip(words, max(1, width - 4))} "
    rest = width - 2 - cell_len(label)
    return f"{ends[0]}{'─' * (rest // 2)}{label}{'─' * (rest - rest // 2)}{ends[1]}"
