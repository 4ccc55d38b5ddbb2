"""Finds the last action that affected a node, with which the answer to "why?" about that node begins."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from playground.cluster.event_log import mentioned_nodes
from playground.model import LogLine, Sort
from tui.dashboard.cost_rows import CostRow


class Affected(NamedTuple):
    """An action that affected a node."""

    row: CostRow
    lines: list[LogLine]
    """The major events after the action that the node logged, or that mention it."""


def last_affecting(
    rows: Sequence[CostRow], log: Collection[LogLine], node: str, service: str, is_running: bool
) -> Affected | None:
    """Return the last action that names the node or was followed by a major event of it; None if there is none.

    A new leader of `service` is such an event for every node. A node that is not running takes part in no event, so
    an action that names it has priority.
    """
    own = [line for line in log if line.loud and line.service and _concerns(line, node, service)]
    naming = [row for row in rows if node in row.nodes]
    candidates = naming if naming and not is_running else rows
    for row in reversed(candidates):
        lines = [line for line in own if line.at in row.reactions.get(line.service, ())]
        if lines or node in row.nodes:
            return Affected(row, lines)
    return None


def _concerns(line: LogLine, node: str, service: str) -> bool:
    if line.sort is Sort.LEADER and line.service == service:
        return True
    return node in line.node.split() or bool(mentioned_nodes(line, [node]))
