"""The keeper's picture: the ensemble with its clients, the tree, the sessions, the locks, and the last transactions."""

from __future__ import annotations

import re
from collections.abc import Mapping

from algorithms.keeper.commands import Create, Delete, SetData
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.view import KeeperView
from algorithms.machine import Record, counted
from playground.io import visible
from playground.systems.keeper import zxid_words
from playground.text import they
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Flight, Scene
from tui.systems.keeper.ensemble import ABANDONED, UNAWARE, Ensemble, Queue, Session, take_ensemble
from tui.systems.keeper.transactions import logs_of
from tui.systems.keeper.znodes import draw_tree, tell_stat
from tui.tiles.election import voting
from tui.tiles.graph import Graph, Spoke, draw_strip, rows_of_strip
from tui.tiles.log_table import LogTable
from tui.tiles.member import Member, Tally, candidate, leaders
from tui.tiles.replicas import draw_alone, draw_with_graph
from tui.tiles.traffic import LONGEST_LABEL

PANEL = 7
"""The least rows for the tree and the sessions."""

MOST_QUEUES = 3
MOST_SESSIONS = 8

CAPTIONS = {"following": "follower", "observing": "observer"}
WITH_DETAIL = ("proposal", "inform", "up to date", "channel", "rejected")
LEAST_FOR_LOGS = 24
"""Columns."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one keeper. Where the graph would leave no room for the tree, the servers stand in one row."""
    graph = scene.lately(canvas, lambda: _graph(canvas, scene))

    def draw_panel(panel: Canvas) -> None:
        _panel(panel, scene, take_ensemble(scene))

    rows = max(PANEL, canvas.height * 9 // 20)
    has_only_logs = not (scene.shows("tree") or scene.shows("sessions"))
    if has_only_logs:
        rows = len(scene.moment.servers) + 1 + scene.shows("table") if scene.shows("logs") else 0
    if not rows:
        draw_alone(canvas, scene, graph)
    elif not draw_with_graph(canvas, scene, graph, draw_panel, rows, is_long=has_only_logs):
        strip = rows_of_strip(scene)
        draw_strip(canvas.part(0, 0, canvas.width, strip), scene, graph)
        scene.steady(canvas.part(0, strip, canvas.width, canvas.height), "panel", draw_panel)


def _graph(canvas: Canvas, scene: Scene) -> Graph:
    ensemble = take_ensemble(scene)
    leading = leaders(canvas, scene.state, quorum="quorum" if scene.shows("table") else "majority")
    views = ensemble.views.values()
    spokes = [Spoke(view.name, view.leader) for view in views if view.leader and view.leader in leading]
    spokes += [Spoke(view.name, view.vote, True) for view in views if view.role == "looking" and view.vote]
    connected = (
        session for session in ensemble.sessions if session.state == "connected" and session.server in ensemble.views
    )
    spokes += [Spoke(session.client, session.server) for session in connected]
    members = [_member(canvas, scene, ensemble, leading, name) for name in scene.moment.servers]
    return Graph(members, spokes, _words, clients=_clients(canvas, ensemble), written=_written)


def _written(request: Record) -> str:
    return request.path if isinstance(request, Create | SetData | Delete) else ""


def _words(flight: Flight) -> str:
    """A message without the zxid, the round or the transaction that the event log adds."""
    words = re.split(" at | of |[,;]", flight.words.replace("has the history", "has history"))[0]
    return clip(visible(words.partition(": ")[0] if words.startswith(WITH_DETAIL) else words), LONGEST_LABEL)


def _member(canvas: Canvas, scene: Scene, ensemble: Ensemble, leading: Mapping[str, Member], name: str) -> Member:
    view = ensemble.views.get(name)
    if view is None:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    if name in leading:
        member = leading[name]
    elif view.role == "leading":
        member = candidate(canvas, name, "elected")
    elif view.role == "looking":
        member = Member(name, "observer") if name in view.observers else _looking(canvas, scene, view)
    elif view.role == "read_only":
        member = Member(name, "read-only", ill=True)
    else:
        member = _following(ensemble, view) if scene.shows("table") else Member(name, CAPTIONS[view.role])
    return member.numbered("epoch", view.current_epoch)


def _clients(canvas: Canvas, ensemble: Ensemble) -> list[Member]:
    """The clients that have a session, with its state."""
    states = {session.client: session.state for session in ensemble.sessions if session.state != ABANDONED}
    shown = sorted((name for name in states if name in canvas.machines), key=lambda name: (len(name), name))
    return [Member(name, states[name].replace("_", "-"), ill=states[name] != "connected") for name in shown]


def _looking(canvas: Canvas, scene: Scene, view: KeeperView) -> Member:
    """Every server votes for the best candidate that it has heard of, at first for itself."""
    machine = scene.world.machine(view.vote, scene.spec.name) if view.vote else None
    received = machine.state.zab.state.electing.received if isinstance(machine, KeeperMachine) else {}
    backers = tuple(name for name, vote in received.items() if vote.leader == view.vote)
    tally = Tally(backers, (), len(view.voters), len(view.voters) // 2 + 1)
    if view.vote == view.name:
        return candidate(canvas, view.name, tally.words("votes"), tally)
    return voting(Member(view.name, "looking"), f"votes for {view.vote}", tally)


def _following(ensemble: Ensemble, view: KeeperView) -> Member:
    if view.phase != "broadcast":
        return Member(view.name, "syncing")
    head = view.leader or ""
    own = view.last_committed
    newest = ensemble.views[head].last_committed if head in ensemble.views else None
    if newest is None or newest <= own:
        return Member(view.name, CAPTIONS[view.role])
    behind = f"{newest.counter - own.counter} behind" if newest.epoch == own.epoch else "behind"
    return Member(view.name, CAPTIONS[view.role], remark=behind, tone="waiting")


def _panel(canvas: Canvas, scene: Scene, ensemble: Ensemble) -> None:
    """From the top: the tree, the locks, the sessions, the chosen znode and the transactions, as far as they fit."""
    chosen = (scene.followed and scene.followed.key) or scene.chosen
    sessions = ensemble.sessions if scene.shows("sessions") else ()
    queues = ensemble.queues[:MOST_QUEUES]
    width = canvas.width
    height = canvas.height
    y = 0
    wanted = len(sessions) + len(queues) + (len(scene.moment.servers) + 3 if height > 14 and scene.shows("logs") else 0)
    if ensemble.shown:
        zxid = zxid_words(ensemble.views[ensemble.shown].last_committed)
        canvas.explain(zxid, canvas.colors.dim, "a zxid: a transaction's epoch and counter, in hexadecimal")
    if scene.shows("tree"):
        room = canvas.part(0, 0, width, max(height - wanted, height * 3 // 5))
        y = draw_tree(room, ensemble, chosen, is_plain=not scene.shows("table"))
        y += height - y > wanted or height > 14
    for queue in queues[: max(0, height - y - 1)]:
        _queue(canvas.part(0, y, width, 1), queue)
        y += 1
    y += _sessions(canvas.part(0, y, width, MOST_SESSIONS), sessions)
    y += y > 0
    flow = Flow(canvas.part(0, y, width, height))
    if scene.followed is None and scene.shows("stat") and scene.shows("tree"):
        tell_stat(flow, scene, ensemble, chosen)
    if scene.shows("logs") and width >= LEAST_FOR_LOGS and flow.gap().rows_left > len(scene.moment.servers):
        room = canvas.part(0, y + flow.y, width, height)
        table = LogTable(room, scene, logs_of(scene), is_detailed=True)
        table.grid.draw_key(Flow(room.part(0, table.draw(notes=1), width, height)))


def _sessions(canvas: Canvas, sessions: tuple[Session, ...]) -> int:
    shown = sessions if len(sessions) <= canvas.height else sessions[: max(0, canvas.height - 1)]
    names = min(12, max((len(session.client) for session in shown), default=0))
    for y, session in enumerate(shown):
        x = canvas.text(0, y, "session ")
        canvas.name(x, y, clip(visible(session.client), names))
        _session(canvas.part(x + names + 1, y, canvas.width, 1), session)
    if len(shown) < len(sessions):
        canvas.fitted(0, len(shown), f"and {len(sessions) - len(shown)} more" if shown else f"{len(sessions)} sessions")
    return min(len(sessions), canvas.height)


def _session(row: Canvas, session: Session) -> None:
    colors = row.colors
    left = 1.0 if session.left is None else session.left
    if session.state == "expired":
        row.text(0, 0, "expired", colors.vermilion, bold=True)
        return
    if session.state == UNAWARE:
        Flow(row).say("has ended", colors.vermilion, bold=True).say("(its client does not know)", colors.gold)
        return
    color = colors.dim if session.left is None else colors.mint if left > 0.3 else colors.vermilion
    x = row.bar(0, 0, max(3, min(10, row.width - 7)), left, color)
    row.explain(row.look.glyphs.bar_full, color, "the time until a session expires unless its client renews it")
    flow = Flow(row.part(x + 1, 0, row.width, 1))
    if session.state in ("", "connected") and session.server:
        flow.say(f"at {session.server}")
    else:
        flow.say(
            session.state.replace("_", "-") or first_fit(("no connection", "silent"), flow.canvas.width), colors.gold
        )
    if session.ephemerals:
        flow.facts([(f" owns {counted(session.ephemerals, 'znode')}", "")])


def _queue(row: Canvas, queue: Queue) -> None:
    x = row.text(0, 0, f"{queue.recipe} {clip(visible(queue.path), row.width // 3)} ")
    names = (*queue.has, *queue.waiting)
    for place, name in enumerate(names):
        if x + len(name) + (2 if name == names[-1] else 7) > row.width:
            row.text(x, 0, f"+{len(names) - place}")
            return
        if name in queue.has:
            x = row.chip(x, 0, name) + 1
        else:
            x = row.name(row.sign(x, 0, "← ", row.colors.dim, "a waiting client"), 0, name) + 1
    if queue.mistaken:
        row.fitted(x, 0, f"({they(queue.mistaken, 'only believes', 'only believe')} so)", row.colors.gold)
