"""Sequence diagrams as files: plain text, and the language of Mermaid, which many wikis draw."""

import re
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate

from algorithms.machine import counted
from playground.debugger.sequence.layout import Layout
from playground.debugger.sequence.rows import Arrow, DeliveryStatus, Fold, Messages, Order, Row, SequenceDiagram
from playground.debugger.sequence.wording import remark_on, seconds, words_of
from playground.io import visible

SEQUENCE_HEADING = "Playground sequence diagram of "
MERMAID_HEADING = "sequenceDiagram\n    %% Written by playground trace."
WIDTH = 120
INDENT = "    "
LONGEST_MERMAID = 49_000
"""Characters. Unless a wiki allows more, Mermaid refuses a text of over 50,000."""
WRAPPING = '%%{init:{"sequence":{"wrap":true}}}%%'
"""Without it, the longest sentence sets the distance between columns, and a wiki shrinks the text to fit its page."""
HEADS = {
    DeliveryStatus.ARRIVED: ">>",
    DeliveryStatus.LOST: "x",
    DeliveryStatus.HELD_UP: "x",
    DeliveryStatus.UNDER_WAY: ")",
}
MARKUP = re.compile(r"[^\w .,?!'()/=+-]|(?<![^\W_])_|_(?![^\W_])")
"""What Mermaid, HTML or Markdown might read as more than text. An underscore within a word is harmless."""


def _title(diagram: SequenceDiagram) -> str:
    stretch = diagram.stretch
    return f"{', '.join(stretch.services)}, from {seconds(stretch.since)} s to {seconds(stretch.until)} s"


def as_text(diagrams: Sequence[SequenceDiagram], notice: str = "") -> str:
    """The diagrams one below the other, each with its title and its legend. `notice` is a warning about the run."""
    parts = []
    for diagram in diagrams:
        layout = Layout(diagram, WIDTH)
        parts += [SEQUENCE_HEADING + _title(diagram), visible(notice), "\n".join(diagram.preface)]
        parts += [layout.text(), layout.legend(diagram.rows)]
    return "\n\n".join(filter(None, parts)) + "\n"


def as_mermaid(diagrams: Sequence[SequenceDiagram], notice: str = "") -> str:
    """One diagram of Mermaid, with a section for each of these. A row with several arrows gives a line for each."""
    everyone = diagrams[0].stretch.graph.nodes
    drawn = {node for diagram in diagrams for node in diagram.nodes} or {everyone[0]}
    # A node may be called "end" or "note", which are keywords.
    ids = {node: f"p{number}" for number, node in enumerate(everyone, 1) if node in drawn}
    lines = [WRAPPING, *(f"participant {name} as {_escaped(node)}" for node, name in ids.items())]
    if notice:
        lines.append(_note(list(ids.values()), visible(notice)))
    for diagram in diagrams:
        lines += [_note(list(ids.values()), text) for text in (_title(diagram), *diagram.preface)]
        lines += [line for row in diagram.rows for line in _statements(row, ids)]
    if any(arrow.order is not Order.AS_DRAWN for diagram in diagrams for arrow in diagram.arrows()):
        lines.append(_note(list(ids.values()), "A dashed arrow was sent earlier, and is drawn where it arrives."))
    lines = [f"{INDENT}{line}\n" for line in lines]
    fitting = bisect_right(list(accumulate(map(len, lines))), LONGEST_MERMAID)
    if rest := len(lines) - fitting:
        advice = f"Mermaid has no room for {counted(rest, 'more line')}. Choose less with --since, --until or --only."
        lines[fitting:] = [f"{INDENT}{_note(list(ids.values()), advice)}\n"]
    return f"{MERMAID_HEADING}\n{''.join(lines)}"


def _statements(row: Row, ids: Mapping[str, str]) -> Iterator[str]:
    words = words_of(row)
    if isinstance(row, Messages):
        yield from (_arrow(arrow, words, ids) for arrow in row.arrows)
    else:
        over = [name for node, name in ids.items() if node in row.nodes or not row.nodes]
        yield _note(over, words if isinstance(row, Fold) else f"{seconds(row.at)} s - {words}")


def _arrow(arrow: Arrow, words: str, ids: Mapping[str, str]) -> str:
    line = "-" if arrow.order is Order.AS_DRAWN else "--"
    text = f"{words} {remark_on([arrow])}".strip()
    return f"{ids[arrow.source]}{line}{HEADS[arrow.fate]}{ids[arrow.target]}: {_escaped(text)}"


def _note(over: list[str], text: str) -> str:
    return f"Note over {','.join(dict.fromkeys((over[0], over[-1])))}: {_escaped(text)}"


def _escaped(text: str) -> str:
    """With Mermaid's entity codes, such as `#60;` for `<`."""
    return MARKUP.sub(lambda found: f"#{ord(found[0])};", text)
