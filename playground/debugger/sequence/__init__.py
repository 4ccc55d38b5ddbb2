"""Sequence diagrams: who said what to whom, with time going down and a column for each node.

A diagram is made from the graph of a run in three steps:

1. Choose its messages and marks. `reaction` does so for an action, `reasons` for the answer to "why?", and
   `conversation` for a lesson, by its `selection`.
2. `arranging` puts them into `rows`, and counts the rest.
3. `layout` turns rows into lines for a terminal, and `formats` into files. Both take their sentences from `wording`.
   Lessons also have the layouts `spread` and `events`.

Earlier faults that are still active are listed above the rows, and timeouts that were repeating already are folded.
If a timer has waited for a majority, only the fault that took it away is named. A rebalance from the second before the
action is listed above the rows too. A closing remark holds at the end of the diagram.

Copies and equal answers within 20 ms share a row, with the time of the first, if that changes no column's order.
"""

# mypy: implicit-reexport
lazy from .arranging import arranged, everything
lazy from .conversation import Conversation
lazy from .events import CLOCKS
lazy from .formats import as_mermaid, as_text
lazy from .layout import Ink, Layout, Line, Span, joined
lazy from .reaction import RECENT, before_settling, first_fault, last_action, latest_reaction, reaction_in
lazy from .reasons import of_answer
lazy from .rows import Choice, Excerpt, Fold, Messages, Row, SequenceDiagram, Stretch, services_in
lazy from .selection import ColumnValue, Selection
lazy from .spread import SpreadLayout
lazy from .wording import details_of, seconds, words_of
