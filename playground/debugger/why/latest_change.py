"""Finds what to explain when "why?" is asked about a server that is down, or whose role has not changed."""

from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster.event_log import mentioned_nodes, sentence
from playground.model import LogLine, Sort

RESULTS = (Sort.LEADER, Sort.EPOCH, Sort.TROUBLE)
"""The causes of such a line include the timeouts and suspicions before it."""


class Change(NamedTuple):
    """A line of the event log. It follows the fault or repair of the instant `after` (us), or the start at 0."""

    line: LogLine
    after: int
    follows_last_fault: bool

    def words(self, title: str) -> str:
        """A heading for its causes. `title` is the service's."""
        event = f"at {self.line.at / 1e6:.3f} s: {sentence(self.line)}"
        if self.follows_last_fault:
            return f"What changed in {title}, {event}"
        return f"This is the latest change before it, {event}"


def find_latest_change(lines: Iterable[LogLine], service: str, node: str) -> Change | None:
    """The weightiest change of the service after the last fault that was followed by any; None if the log has none."""
    changes: dict[int, dict[str, LogLine]] = {}
    latest: dict[str, str] = {}
    fault_at = 0
    for line in lines:
        if line.loud and not line.service:
            fault_at = line.at
        elif line.loud and line.service == service:
            nodes = line.node.split()
            if any(latest.get(node_name) != line.text for node_name in nodes):
                # Those who say the same later have often only heard of it.
                changes.setdefault(fault_at, {}).setdefault(line.text, line)
            latest |= dict.fromkeys(nodes, line.text)
    if not changes:
        return None
    after = max(changes)
    # What a leader decides just before it steps down may never take effect.
    stepped_down = {line.node: line.at for line in changes[after].values() if line.sort is Sort.ELECTION}
    lasting = (
        it for it in changes[after].values() if it.sort not in RESULTS or it.at >= stepped_down.get(it.node, it.at)
    )
    best = max(lasting, key=lambda line: _weight(line, node))
    # An answer tells only the first notes of a turn.
    first = next(it for it in changes[after].values() if (it.at, it.node, it.sort) == (best.at, best.node, best.sort))
    # A line gathers the nodes that say the same soon after, but it has the time of the first.
    return Change(replace(first, node=first.node.partition(" ")[0]), after, after == fault_at)


def _weight(line: LogLine, node: str) -> tuple[int, ...]:
    """Results come first, then what is said of the node or by it, and then the newest."""
    is_named = bool(mentioned_nodes(line, [node]))
    return line.sort in RESULTS, is_named, node in line.node.split(), line.at
