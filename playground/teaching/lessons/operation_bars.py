"""Draws client operations as bars on a common time axis, to show a lesson's reader which of them overlap.

`sheet` uses the drawing for a page's history, and for the operations behind a failed check. Each operation gets one
line. Its bar starts with `├`, and ends with `┤`, or with `┄` if the operation may still take effect.
"""

from collections.abc import Sequence
from typing import NamedTuple

from playground.checks import Operation, describe_operation
from playground.io import brief

MOST_OPERATIONS = 8
"""The maximum number of operations in one drawing."""

_MOST_INSTANTS = 2 * MOST_OPERATIONS
"""The maximum number of starts and ends in one drawing. Each needs a column; fewer are spread over the same width."""


class _Span(NamedTuple):
    """The time during which an operation was in progress (us). `end` is None if it has no known end."""

    start: int
    end: int | None
    operation: Operation


def _span_of(operation: Operation) -> _Span:
    """Return the interval in which the operation may have taken effect."""
    # The outcome "info" means unknown, so the operation may still take effect at any later time.
    end = None if operation.outcome == "info" else operation.ended_at
    return _Span(operation.invoked_at or 0, end, operation)


def draw_bars(operations: Sequence[Operation]) -> str:
    """Draw the latest operations as horizontal bars, narrow enough for the lesson's column.

    The starts and ends are evenly spaced, so the drawing shows their order, but not the durations.
    `operations` must not be empty.
    """
    spans = sorted(map(_span_of, operations), key=lambda span: span.start)[-MOST_OPERATIONS:]
    starts = {span.start for span in spans}
    ends = {span.end for span in spans if span.end is not None}
    instants = sorted(starts | ends)
    columns_per_instant = max(1, _MOST_INSTANTS // len(instants))
    last_instant_column = columns_per_instant * (len(instants) - 1)
    open_end_column = last_instant_column + 1
    width = open_end_column + 1

    lines = []
    for span in spans:
        left = columns_per_instant * instants.index(span.start)
        if span.end is None:
            right = open_end_column
            tip = "┄"
        else:
            right = columns_per_instant * instants.index(span.end)
            tip = "┤"
        bar = " " * left + "├" + "─" * (right - left - 1) + tip
        lines.append(f"{bar:{width}} {_label_operation(span.operation)}")
    return "\n".join(lines)


def _label_operation(operation: Operation) -> str:
    """Return the text beside an operation's bar: its client, verb and key, and the remaining details."""
    client = str(operation.process).partition("/")[0]  # The node's name, without any suffix.
    verb, _, details = describe_operation(operation).partition(" ")
    description = brief(f"{verb} {operation.key} {details}")
    return f"{client} {description}"
