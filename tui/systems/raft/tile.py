"""Raft's tile: the nodes with their election timers, votes in flight and the tally, above their logs."""

from __future__ import annotations

from algorithms.raft.view import RaftView
from playground.session.spec import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.frame.moment import Moment, timer_of
from tui.frame.scene import Scene
from tui.systems.raft.frame import LogRow, quorum_of, raft_frame
from tui.tiles.graph import Spoke
from tui.tiles.member import Member
from tui.tiles.replicas import Entry, candidate, draw_entries, draw_replicas, leader

OPEN = "uncommitted"

IN_TRANSIT = 2
"""So many entries are uncommitted for a moment in any healthy log. Only a longer tail is pointed out."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one Raft service."""
    views, logs = scene.recent(_take)
    newest = max((view.current_term for view in views.values() if view.role == "leader"), default=0)
    members = [_member(canvas, scene, name, views.get(name), newest) for name in scene.moment.servers]
    authors = {reign.term: reign.node for reign in scene.log.reigns if reign.node}
    last = max((row.last_index for row in logs.values()), default=0)
    committed = max(logs.values(), key=lambda row: row.commit_index, default=None)

    def draw_log(row: Canvas, name: str) -> None:
        if name in views and name not in (*views[name].voters, *views[name].learners) and not views[name].last_index:
            row.fitted(0, 0, "not a member" if row.width > 11 else "")
        elif name in logs and committed is not None:
            columns = row.width - (len(OPEN) + 1 if row.width > 30 else 0)
            entries = _entries(logs[name], committed, last, columns, authors)
            draw_entries(row, entries, OPEN, sum(not each.is_final for each in entries if each) > IN_TRANSIT)

    draw_replicas(canvas, scene, members, _spokes(views), draw_log, "logs: each entry shows its term")


def _take(moment: Moment, spec: ServiceSpec) -> tuple[dict[str, RaftView], dict[str, LogRow]]:
    views = {name: view for name in moment.servers if isinstance(view := moment.view(name, spec.name), RaftView)}
    return views, {row.name: row for row in raft_frame(moment, spec).logs}


def _member(canvas: Canvas, scene: Scene, name: str, view: RaftView | None, newest: int) -> Member:
    node = scene.world.node(name)
    if view is None or not node.up:
        return Member(name, "not in Raft" if node.up else "down")
    if view.role == "leader":
        return leader(canvas, name, view.current_term == newest)
    if view.role != "follower":
        tally = f"{1 + sum(bool(peer.vote) for peer in view.peers)}/{quorum_of(view)}"
        return candidate(canvas, name, f"votes {tally}" if view.role == "candidate" else f"prevote {tally}")
    if name in view.learners:
        return Member(name, "learner")
    timer = timer_of(scene.world.now, node, scene.spec.name, "election")
    if timer is None or name not in view.voters:
        return Member(name, "follower" if name in view.voters else "no vote")
    return Member(name, timer=timer.fraction)


def _spokes(views: dict[str, RaftView]) -> list[Spoke]:
    """Followers are tied to their leader while it leads, and voters to their candidate."""
    leading = {name for name, view in views.items() if view.role == "leader"}
    follows = [Spoke(name, view.leader) for name, view in views.items() if view.leader and view.leader in leading]
    votes = [Spoke(peer.name, name, True) for name, view in views.items() for peer in view.peers if peer.vote]
    return [*follows, *votes]


def _entries(log: LogRow, committed: LogRow, last: int, columns: int, authors: dict[int, str]) -> list[Entry | None]:
    """The same indexes in every row, ending at `last`. A log that ends before them shows its own last entries."""
    first = max(1, last - columns + 1)
    if log.last_index < first + 2 < last:
        behind = last - log.last_index
        return [*_entries(log, committed, log.last_index, 4, authors), Entry(f" {behind} behind", "", None)]
    return [_entry(log, committed, index, authors) for index in range(first, last + 1)]


def _entry(log: LogRow, committed: LogRow, index: int, authors: dict[int, str]) -> Entry | None:
    term = _term(log, index)
    if term is None:
        return Entry("░", "", True) if index <= log.snapshot_index else None
    is_final = index <= committed.commit_index and _term(committed, index) in (term, None)
    return Entry(str(term % 10), authors.get(term, ""), is_final)


def _term(log: LogRow, index: int) -> int | None:
    return log.terms[index - log.first] if 0 <= index - log.first < len(log.terms) else None
