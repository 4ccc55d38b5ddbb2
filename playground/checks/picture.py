"""Draws operations over time, and cycles of transactions, as SVG; and puts results on a page.

Time runs to the right by the order of events, not by the clock: the order is what a model checks, and each operation
gets the room that its words need. Pictures carry their own styles, for light and for dark.
"""

import math
import textwrap
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from string import Template

from algorithms.machine import counted
from playground.checks.drawing import Proof, label, span
from playground.checks.histories.history import Operation
from playground.checks.history_result import HistoryResult
from playground.checks.model import NEVER, end_of
from playground.io import brief, visible
from playground.text import Svg, element, picture

MOST = 150
"""The most operations in a picture, apart from those that are marked."""

# Sizes in pixels.
CHARACTER = 7.3
ROW = 38
BAR = 22
GAP = 12
MARGIN = 14

COLOURS = {
    "paper": ("#fff", "#151a21"),
    "ink": ("#1b2430", "#e4e9ef"),
    "dim": ("#5d6875", "#9aa6b4"),
    "rule": ("#e3e7ec", "#2a323d"),
    "ok": ("#d6e9f8", "#173952"),
    "edge": ("#0072b2", "#56b4e9"),
    "maybe": ("#fbf0cf", "#453a15"),
    "bad": ("#b84500", "#ff9552"),
    "wrong": ("#fbdcc8", "#58290c"),
}
"""Light and dark. They are written out in the styles, because only browsers know the variables of CSS."""
RULES = Template("""
.history text{fill:$ink;font-size:12px;font-family:Menlo,Consolas,"DejaVu Sans Mono",monospace}
.history .paper{fill:$paper}.history .dim{fill:$dim}.history .lane{stroke:$rule}.history .aside{opacity:.45}
.history .op rect{fill:$ok;stroke:$edge}.history .op.fail rect{fill:$paper;stroke:$dim}
.history .op.info rect,.history .trail{fill:$maybe;stroke:$dim;stroke-dasharray:4 3}
.history .op.culprit rect{fill:$wrong;stroke:$bad;stroke-width:2}.history .bad{fill:$bad;font-weight:bold}
.history .edge{fill:none;stroke:$bad;stroke-width:1.5}""")
LIGHT, DARK = (RULES.substitute({name: pair[side] for name, pair in COLOURS.items()}) for side in (0, 1))
STYLE = element("style", f"{LIGHT}@media(prefers-color-scheme:dark){{{DARK}}}".replace("\n", ""))

PAGE = "checks/page.html"
SCROLL = """for (const bar of document.querySelectorAll(".context .culprit"))
  bar.closest("figure").scrollLeft = bar.getBBox().x - bar.closest("figure").clientWidth / 2;"""
"""A script that brings the operation that cannot be placed into view."""

Part = tuple[list[Svg], float, float]
"""Elements of SVG, with their width and height."""


def operations_svg(
    operations: Sequence[Operation], marked: Iterable[Operation] = (), culprit: Operation | None = None
) -> Svg:
    """An `<svg>` of operations in the order of their invocations, with a row for each process.

    Those that are `marked` stand out, and `culprit` is labelled as the one that cannot be placed. Of a long history,
    only the part around them is drawn.
    """
    chosen = {operation.began: operation for operation in (*marked, *([culprit] if culprit else ()))}
    place = bisect_left(operations, max(chosen, default=0), key=lambda operation: operation.began)
    first = max(0, min(place + MOST // 5, len(operations)) - MOST)
    shown = chosen | {operation.began: operation for operation in operations[first : first + MOST]}
    parts = [_lanes([shown[began] for began in sorted(shown)], set(chosen), culprit)]
    if len(shown) < len(operations):
        parts.append(_paragraphs([f"{len(shown)} of {counted(len(operations), 'operation')}"], "dim"))
    return _svg(parts, "Operations over time")


def results_svg(results: Iterable[tuple[str, HistoryResult]]) -> str:
    """One picture of named results: each proof with its explanation, or else the beginning of the history."""
    parts: list[Part] = []
    for name, result in results:
        parts += _paragraphs([f"{name}: {result.headline}"]), _paragraphs(result.notes, "dim")
        for proof in result.proofs:
            parts += _paragraphs([proof.sentence], "bad"), *_drawn(proof), _paragraphs(proof.reasons)
        if not result.proofs:
            parts.append(_lanes(result.history[:MOST], set(), None))
    return _svg(parts, "The verdict on a history")


def results_html(results: Sequence[tuple[str, HistoryResult]]) -> str:
    """A page that needs no other file: each result, its proofs, and the operations around the first."""
    from playground.text import render  # A picture alone does not need Jinja, which is slow to import.

    title = results[0][1].headline
    drawings = {"proof_svg": _proof_svg, "context_svg": _context_svg}
    return render(PAGE, title=title, scripts=[SCROLL], results=results, **drawings)


def _proof_svg(proof: Proof) -> Svg:
    return _svg(_drawn(proof), proof.sentence)


def _context_svg(result: HistoryResult) -> Svg:
    """The operations around the first proof, on its keys; or else the beginning of the history."""
    if not result.proofs:
        return operations_svg(result.history)
    proof = result.proofs[0]
    keys = {operation.key for operation in proof.operations}
    return operations_svg(
        [operation for operation in result.history if operation.key in keys], proof.operations, proof.culprit
    )


def _text(x: float, y: float, text: str, style: str | None = None, anchor: str | None = None) -> Svg:
    return element("text", text, x=x, y=y, class_=style, text_anchor=anchor)


def _svg(parts: list[Part], title: str) -> Svg:
    """The parts below each other."""
    groups = []
    y = float(MARGIN)
    for elements, _, height in parts:
        groups.append(element("g", *elements, transform=f"translate({MARGIN} {y:.0f})"))
        y += height and height + GAP
    width = round(max(width for _, width, _ in parts) + 2 * MARGIN)
    paper = element("rect", class_="paper", width=width, height=y)
    return picture(title, (width, y), STYLE, paper, *groups, class_="history", width=width, height=y)


def _paragraphs(sentences: Iterable[str], style: str | None = None) -> Part:
    lines = [line for sentence in sentences for line in textwrap.wrap(sentence, 110)]
    elements = [_text(0, 12 + 17 * row, line, style) for row, line in enumerate(lines)]
    return elements, CHARACTER * max(map(len, lines), default=0), 17 * len(lines)


def _drawn(proof: Proof) -> list[Part]:
    return [_lanes(proof.operations, set(), proof.culprit), *([_cycle(proof)] if proof.cycle else ())]


def _lanes(operations: Sequence[Operation], marked: set[int], culprit: Operation | None) -> Part:
    """A bar for each operation. One with an unknown outcome trails off, since it may take effect at any later time."""
    rows = {
        process: ROW * row for row, process in enumerate(dict.fromkeys(operation.process for operation in operations))
    }
    names = {process: brief(f"process {process}", 24) for process in rows}
    several = len({operation.key for operation in operations}) > 1
    labels = {operation.began: label(operation, several) for operation in operations}
    left = CHARACTER * max(map(len, names.values()), default=0) + GAP
    bars = _extents(operations, labels, left)
    width = max((max(end, start + 120) for start, end in bars.values()), default=left) + GAP
    elements = [element("path", class_="lane", d=f"M{left:.0f} {y + BAR / 2}H{width:.0f}") for y in rows.values()]
    elements += [_text(0, y + 15, names[process], "dim") for process, y in rows.items()]
    for operation in operations:
        (start, end) = bars[operation.began]
        y = rows[operation.process]
        is_culprit = culprit is not None and operation.began == culprit.began
        role = "culprit" if is_culprit else "aside" if marked and operation.began not in marked else ""
        when = f", at {operation.invoked_at / 1e6:.6f} s" if operation.invoked_at is not None else ""
        bar = [element("title", f"lines {span(operation)}{when}")]
        if end_of(operation) == NEVER:
            bar.append(element("path", class_="trail", d=f"M{end:.0f} {y + BAR / 2}H{width:.0f}"))
        bar.append(element("rect", x=round(start), y=y, width=round(end - start), height=BAR, rx=4))
        bar.append(_text(start + 6, y + 15, labels[operation.began]))
        if is_culprit:
            bar.append(_text(start, y + BAR + 12, "cannot be placed", "bad"))
        elements.append(element("g", *bar, class_=f"op {operation.outcome} {role}"))
    return elements, width, ROW * len(rows)


def _extents(operations: Sequence[Operation], labels: dict[int, str], x: float) -> dict[int, tuple[float, float]]:
    """Where each bar begins and ends: every event is right of the one before, and every label fits."""
    marks = [(operation.began, False, operation.began) for operation in operations]
    marks += [(operation.ended or operation.began, True, operation.began) for operation in operations]
    bars: dict[int, tuple[float, float]] = {}
    for _, ends, began in sorted(marks):
        x += GAP
        if ends:
            x = max(x, bars[began][0] + CHARACTER * len(visible(labels[began])) + GAP)
        bars[began] = bars[began][0] if ends else x, x
    return bars


def _cycle(proof: Proof) -> Part:
    """The transactions on a circle, with an arrow from each to the one that must come after it."""
    radius = max(64, 24 * len(proof.cycle))
    turn = 2 * math.pi / len(proof.cycle)

    def at(angle: float, wider: float = 0, taller: float = 0) -> tuple[float, float]:
        return radius + 80 - (radius + wider) * math.cos(angle), radius + 22 - (radius + taller) * math.sin(angle)

    def clearance(angle: float) -> float:
        return (18 + 20 * abs(math.sin(angle))) / radius

    elements = []
    for place, (operation, kind) in enumerate(proof.cycle):
        angle = place * turn
        last = angle + turn - clearance(angle + turn)
        (x, y) = at(angle)
        (x1, y1) = at(angle + clearance(angle))
        (x2, y2) = at(last)
        (x3, y3) = at(angle + turn / 2, 38, 13)
        tip = f"translate({x2:.0f} {y2:.0f}) rotate({math.degrees(last):.0f})"
        box = element("rect", x=round(x - 30), y=round(y - BAR / 2), width=60, height=BAR, rx=11)
        elements += [
            element("path", class_="edge", d=f"M{x1:.0f} {y1:.0f}A{radius} {radius} 0 0 1 {x2:.0f} {y2:.0f}"),
            element("path", class_="bad", d="M0 -3l5 10h-10z", transform=tip),
            _text(x3, y3 + 4, kind, "bad", "middle"),
            element("g", box, _text(x, y + 4, f"T{operation.began}", anchor="middle"), class_="op"),
        ]
    return elements, 2 * radius + 160, 2 * radius + 44
