"""The picture of Redis: who takes writes, and the last writes that each server has."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.redis_server.settings import RedisSettings
from playground.model import ServiceSpec
from playground.protocols.redis_server import RedisServer, RedisView, described
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.graph import Graph, Spoke
from tui.tiles.member import Member, draw_rows, leaders, rows_of
from tui.tiles.replicas import draw_list, draw_with_graph

MOST_WRITES = 8
LONGEST_WRITE = 22


class Write(NamedTuple):
    """`is_doomed` says that the newest primary lacks it."""

    text: str
    is_synced: bool
    is_doomed: bool


class Server(NamedTuple):
    view: RedisView
    writes: list[Write]
    """The newest first."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    servers = scene.recent(_servers)
    believers = scene.lately(canvas, lambda: leaders(canvas, scene.state, "primary"))
    primaries = {name: member for name, member in believers.items() if name in servers}
    spokes = [Spoke(name, server.view.primary) for name, server in servers.items() if server.view.primary in primaries]
    graph = Graph([_member(canvas, servers, primaries, name) for name in scene.moment.servers], spokes)

    def draw_writes(row: Canvas, name: str) -> None:
        if name in servers:
            _writes(row, servers[name].writes)
        elif row.width > 24:
            row.text(0, 0, "its data is unavailable")

    def draw_panel(panel: Canvas) -> None:
        panel.fitted(0, 0, "writes, newest first")
        table = panel.part(0, 1, panel.width, panel.height)
        draw_rows(table, scene, draw_writes)
        flow = Flow(table.part(0, len(rows_of(scene, table.height)) + 1, table.width, table.height))
        _tell(flow, scene.spec, {name: servers[name].view for name in primaries})

    rows = len(scene.moment.servers) + 1
    if not draw_with_graph(canvas, scene, graph, draw_panel, rows, rows + 4):
        draw_list(canvas, scene, graph, "writes", draw_writes)


def _servers(moment: Moment, spec: ServiceSpec) -> Mapping[str, Server]:
    machines = {name: moment.world.machine(name, spec.name) for name in moment.servers}
    running = {name: machine for name, machine in machines.items() if isinstance(machine, RedisServer)}
    states = {name: server.replication for name, server in running.items() if server.replication is not None}
    # While the newest primary is down, nobody can say what it lacks.
    known = ((state.configuration.epoch, state.configuration.primary, state.is_primary) for state in states.values())
    _, primary, is_up = max(known, default=(0, "", False))
    newest = states[primary] if is_up else None
    found = {}
    for name, state in states.items():
        log = state.log
        writes = []
        for offset in range(len(log), max(0, len(log) - MOST_WRITES), -1):
            entry = log.entries[offset - 1]
            is_doomed = newest is not None and newest.log.history_at(offset) != entry.history
            writes.append(Write(clip(described(entry, 3), LONGEST_WRITE), offset <= log.synced, is_doomed))
        found[name] = Server(running[name].view(), writes)
    return found


def _member(canvas: Canvas, servers: Mapping[str, Server], primaries: Mapping[str, Member], name: str) -> Member:
    if name not in servers:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    view = servers[name].view
    member = Member(name, "replica")
    if name in primaries:
        member = primaries[name]
    elif view.primary in primaries and (behind := servers[view.primary].view.offset - view.offset) > 0:
        member = member._replace(remark=f"{behind} behind", tone="waiting")
    return member._replace(badge=counted(view.offset, "write"))


def _writes(row: Canvas, writes: list[Write]) -> None:
    x = 0
    colors = row.colors
    for write in writes:
        text = write.text
        color = colors.text
        if write.is_doomed:
            text = f"{text} (not on new primary)"
            color = colors.vermilion
        elif not write.is_synced:
            text = f"{text} (not on disk)"
            color = colors.gold
        if x and x + len(text) > row.width:
            return
        row.fitted(x, 0, text, color)
        x += len(text) + 3


def _tell(flow: Flow, spec: ServiceSpec, primaries: Mapping[str, RedisView]) -> None:
    settings = spec.settings
    assert isinstance(settings, RedisSettings), "These are the system's settings."
    for name, view in primaries.items():
        blocked = f", {view.blocked} of them waiting" if view.blocked else ""
        flow.line(2).say(f"{name} has {counted(view.connections, 'connection')}{blocked}.")
    flow.line(2).say(f"appendfsync {settings.appendfsync}, failover {'on' if settings.failover else 'off'}.")
