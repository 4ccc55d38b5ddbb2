"""The picture of a user's servers: their graph, the grid of their logs, and a table of their timers and attributes."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from playground.io import visible
from playground.usercode.hosts.maelstrom import LogTail, Portrait, election_timer
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Kind, Role
from tui.drawing.paper import clip
from tui.frame.scene import Flight, Scene
from tui.tiles.attributes import Attribute, draw_attributes
from tui.tiles.graph import Graph, Spoke
from tui.tiles.log_table import LogTable, draw_log_list
from tui.tiles.logs import Entry, Log, Logs, Terms
from tui.tiles.member import Member, Tally, candidate, rows_of
from tui.tiles.replicas import draw_list, draw_with_graph

STANDS_OUT = 1.0
"""Seconds for which a value that has changed is marked."""
MOST_TIMERS = 3
"""Columns. Some code has a timer for each request."""


class ShownServer(NamedTuple):
    """A server that runs, as it is drawn."""

    role: str
    term: int | None
    portrait: Portrait
    timers: dict[str, tuple[int, int]]
    """By name: when each was set, and when it is due."""
    replaced: Mapping[str, str]
    """The attributes that have just changed, with their values before."""
    remark: str = ""


class ShownCluster(NamedTuple):
    """The servers at the instant `now`. `new_log` is that of a server which has just been born."""

    servers: Mapping[str, ShownServer]
    now: int
    new_log: LogTail
    authors: Mapping[int, str]
    """By term: its leader."""
    clients: Sequence[Member]


class Changes:
    """Remembers when the screen first saw each value."""

    def __init__(self) -> None:
        self._seen: dict[tuple[str, str], tuple[str, str, int]] = {}
        """By server and attribute: the value, the one before it, and since when."""

    def recent(self, scene: Scene, server: str, portrait: Portrait) -> dict[str, str]:
        replaced = {}
        for name, value in portrait.values.items():
            known, before, since = self._seen.setdefault((server, name), (value, value, 0))
            if known != value:
                before = known
                since = scene.world.now
                self._seen[server, name] = (value, before, since)
            if before != value and scene.is_news(since, STANDS_OUT):
                replaced[name] = before
        return replaced


def draw_cluster(canvas: Canvas, scene: Scene, cluster: ShownCluster) -> None:
    """Draw as much as fits. A film calls this too, so the scene's world is not asked about the servers."""
    members = [_member(canvas, cluster, name, len(scene.moment.servers)) for name in scene.moment.servers]
    spokes = _spokes(cluster, members)
    graph = Graph(
        members, spokes, _words, cluster.clients, has_mesh=not any(own.role for own in cluster.servers.values())
    )
    has_logs = any(own.portrait.log is not None for own in cluster.servers.values())
    rows = len(rows_of(scene, canvas.height)) + 1

    def draw_panel(panel: Canvas) -> None:
        # Code that has crashed has nothing to show, although its machine is up.
        panel.machines = {name: own._replace(up=name in cluster.servers) for name, own in panel.machines.items()}
        top = _draw_logs(panel, scene, _logs(cluster), rows) if has_logs else 0
        if panel.height - top >= min(rows, panel.height):
            draw_attributes(panel.part(0, top, panel.width, panel.height), scene, _attributes(scene, cluster))

    def draw_row(row: Canvas, name: str) -> None:
        if name in cluster.servers:
            Flow(row).facts(cluster.servers[name].portrait.values.items())

    wanted = (rows + 1) * (1 + has_logs + (canvas.height > 5 * rows + 4)) - 1
    if draw_with_graph(canvas, scene, graph, draw_panel, rows, wanted, is_long=has_logs):
        return
    if has_logs:
        draw_log_list(canvas, scene, graph, _logs(cluster))
    else:
        draw_list(canvas, scene, graph, "attributes", draw_row)


# ---------------------------------------------------------------- the graph


def _member(canvas: Canvas, cluster: ShownCluster, name: str, servers: int) -> Member:
    own = cluster.servers.get(name)
    if own is None:
        return Member(name, "crashed" if canvas.is_up(name) else "down", ill=True)
    if own.role == "leader":
        is_old = own.term is not None and any(term > own.term for term in cluster.authors)
        crown = canvas.look.glyphs.roles[Role.LEADER]
        member = Member(name, "old leader" if is_old else "leader", crown, "a leader", loud=True, ill=is_old)
    elif own.role == "candidate":
        member = _candidate(canvas, name, own.portrait.votes, servers)
    elif own.role == "follower" and own.timers:
        member = Member(name, timer=_share(own.timers[election_timer(own.timers)], cluster.now))
        chosen = cluster.servers.get(own.portrait.voted_for)
        if chosen is not None and (chosen.role, chosen.term) == ("candidate", own.term):
            member = member._replace(remark=f"votes for {own.portrait.voted_for}", tone="good")
    else:
        member = Member(name, own.role or own.portrait.phase)
    member = member._replace(remark=own.remark, tone="waiting") if own.remark else member
    return member if own.term is None else member.numbered("term", own.term)


def _candidate(canvas: Canvas, name: str, votes: tuple[str, ...] | int | None, servers: int) -> Member:
    if votes is None or isinstance(votes, int):
        return candidate(canvas, name, "candidate" if votes is None else f"{votes} of {servers} votes")
    tally = Tally(tuple(voter for voter in votes if voter in canvas.machines), (), servers, servers // 2 + 1)
    return candidate(canvas, name, tally.words("votes"), tally)


def _spokes(cluster: ShownCluster, members: Sequence[Member]) -> list[Spoke]:
    """Followers are tied to the leader of their term, and voters to their candidate."""
    leaders = {own.term: name for name, own in cluster.servers.items() if own.role == "leader"}
    followers = ((name, own) for name, own in cluster.servers.items() if own.role == "follower")
    follows = [Spoke(name, leaders[own.term]) for name, own in followers if own.term in leaders]
    votes = [Spoke(voter, member.name, True) for member in members if member.tally for voter in member.tally.granted]
    return [*follows, *votes]


def _words(flight: Flight) -> str:
    return {Kind.VOTE: "yes", Kind.NO_VOTE: "no"}.get(flight.kind, flight.words)


def _share(timer: tuple[int, int], now: int) -> float:
    set_at, due = timer
    return min(1.0, max(0.0, (due - now) / max(1, due - set_at)))


# ---------------------------------------------------------------- the logs


def _logs(cluster: ShownCluster) -> Logs:
    """An entry is committed if some server has the same one at or before its own commit index."""
    logs = ((name, own.portrait.log) for name, own in cluster.servers.items())
    tails = {name: log.counted_from(cluster.new_log) for name, log in logs if log is not None}
    has_commits = any(tail.commit is not None for tail in tails.values())

    def copy_of(name: str, own: LogTail) -> Log:
        def entry(index: int) -> Entry | None:
            if (found := own.at(index)) is None:
                return None
            committed_tails = (tail for tail in tails.values() if index <= (tail.commit or 0))
            is_final = any(tail.at(index) in (found, None) for tail in committed_tails) if has_commits else None
            return Entry(found.term, is_final, found.words)

        return Log(entry, own.length, own.base, own.commit or 0, lambda index: True)

    terms = Terms("index", "term", "committed" if has_commits else "", "uncommitted")
    leading = {name: own.term or 0 for name, own in cluster.servers.items() if own.role == "leader"}
    leader = max(leading, key=leading.__getitem__, default="")
    return Logs({name: copy_of(name, tail) for name, tail in tails.items()}, terms, _entry_words, leader)


def _entry_words(payload: object, room: int) -> str:
    """Writes look as in the built-in logs: `k1=5`, and `try k1=6` for a compare-and-set."""
    words = re.sub(r"^cas (k\S+) \S+→", r"try \1=", re.sub(r"^write (k\S+) ", r"\1=", str(payload)))
    return clip(words, room)


def _draw_logs(panel: Canvas, scene: Scene, logs: Logs, rows: int) -> int:
    """Returns the rows used, with an empty one if the table below can spare it."""
    LogTable(panel.part(0, 0, panel.width, rows), scene, logs).draw()
    return rows + (panel.height > 2 * rows)


# ---------------------------------------------------------------- the table


def _attributes(scene: Scene, cluster: ShownCluster) -> list[Attribute]:
    """Timers, then short values, then long ones. A column never gets narrower, or the table would jitter."""
    servers = cluster.servers
    usual = Counter(name for own in servers.values() for name in own.timers).most_common(MOST_TIMERS)
    columns = [
        Attribute(
            visible(timer),
            {name: _share(own.timers[timer], cluster.now) for name, own in servers.items() if timer in own.timers},
        )
        for timer in sorted(dict(usual))
    ]
    widths: dict[str, int] = scene.cached("widths", None, dict)
    values = []
    for title in dict.fromkeys(title for own in servers.values() for title in own.portrait.values):
        texts = {name: own.portrait.values.get(title, "") for name, own in servers.items()}
        if all(texts[name].lower() == (own.role or own.portrait.phase) for name, own in servers.items()) and any(
            texts.values()
        ):
            continue  # The graph shows the role.
        replaced = {name: own.replaced[title] for name, own in servers.items() if title in own.replaced}
        values.append(Attribute(title, texts, replaced, widths.get(title, 0)))
        widths[title] = values[-1].width
    return [
        *columns,
        *sorted(values, key=lambda column: any(str(text)[:1] in ("[", "{") for text in column.values.values())),
    ]
