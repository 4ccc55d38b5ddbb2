"""The picture of programs: each one with its latest lines of output."""

from __future__ import annotations

from textwrap import wrap

from playground.io import brief, visible
from playground.usercode.hosts.program import ClientSettings, ProgramState, ProgramView, ServerSettings
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Role
from tui.frame.scene import Flight, Scene
from tui.systems import usual
from tui.systems.own_servers import draw_cluster
from tui.systems.program.raft import cluster_of
from tui.tiles.graph import Graph, draw_strip
from tui.tiles.member import Member
from tui.tiles.replicas import draw_with_graph


def tile(canvas: Canvas, scene: Scene) -> None:
    """Draw the programs of one service."""
    spec = scene.spec
    servers = scene.spec.settings
    assert isinstance(servers, ServerSettings), "These are the system's settings."
    clients = ((client, spec.client_settings(client)) for client in scene.moment.aim.clients)
    nodes = [name for name, own in clients if isinstance(own, ClientSettings) and own.program]
    if servers.consensus and isinstance(state := scene.state, ProgramState):
        draw_cluster(canvas, scene, scene.lately(canvas, lambda: cluster_of(scene, state, nodes)))
    elif servers.program or servers.on:
        _with_servers(canvas, scene, nodes)
    elif nodes:
        _draw_programs(canvas, scene, nodes)
    else:
        usual.tile(canvas, scene)


def _with_servers(canvas: Canvas, scene: Scene, clients: list[str]) -> None:
    """Programs on servers talk to each other, so their output stands beside the graph of their messages."""
    views = {name: scene.moment.view(name, scene.spec.name) for name in scene.moment.servers}
    roles = {name: view.role if isinstance(view, ProgramView) else "down" for name, view in views.items()}
    state = scene.state
    claims = state.claims if isinstance(state, ProgramState) else {}
    members = [_member(canvas, name, role, claims) for name, role in roles.items()]
    graph = Graph(members, wording=_words, clients=[Member(name) for name in clients], has_mesh=True)
    nodes = [*(name for name, role in roles.items() if role != "idle"), *clients] or [*roles]
    if not draw_with_graph(canvas, scene, graph, lambda panel: _draw_programs(panel, scene, nodes), len(nodes), 99):
        draw_strip(canvas.part(0, 0, canvas.width, 2), scene, graph)
        _draw_programs(canvas.part(0, 2, canvas.width, canvas.height), scene, nodes)


def _member(canvas: Canvas, name: str, role: str, claims: dict[str, str]) -> Member:
    """The servers that have claimed the newest term wear the crown."""
    if name not in claims:
        return Member(name, role, ill=role == "failed")
    term = brief(claims[name], 12)
    if claims[name] != next(iter(claims.values())):
        return Member(name, f"led term {term}")
    crown = canvas.look.glyphs.roles[Role.LEADER]
    meaning = "a program that reported being leader; no running program has reported a later term"
    return Member(name, "leader", crown, meaning, loud=True).numbered("term", term)


def _words(flight: Flight) -> str:
    return visible(flight.words)


def _draw_programs(canvas: Canvas, scene: Scene, nodes: list[str]) -> None:
    shown = nodes if len(nodes) <= canvas.height else nodes[: max(0, canvas.height - 1)]
    height = max(1, canvas.height // len(nodes))
    for place, node in enumerate(shown):
        gap = height > 3 and place < len(shown) - 1
        _draw_program(canvas.part(0, place * height, canvas.width, height - gap), scene, node)
    if len(shown) < len(nodes):
        canvas.text(0, len(shown), f"and {len(nodes) - len(shown)} more")


def _draw_program(canvas: Canvas, scene: Scene, node: str) -> None:
    colors = canvas.colors
    world = scene.world
    machine = world.machine(node, scene.spec.name)
    view = world.view(node, scene.spec.name)
    x = canvas.chip(0, 0, node) + 1
    if not isinstance(view, ProgramView):
        canvas.fitted(x, 0, "down", colors.vermilion, bold=True)
        return
    state = "paused" if world.node(node).paused else view.role
    is_ill = state in ("paused", "failed")
    x = canvas.fitted(x, 0, visible(view.program)) + 2
    x = canvas.fitted(x, 0, state, colors.vermilion if is_ill else colors.text, bold=is_ill) + 2
    facts = (("ports", " ".join(view.ports)), ("connections", str(view.streams or "")), ("", visible(view.failure)))
    flow = Flow(canvas.part(x, 0, canvas.width, 1))
    for name, value in facts:
        if value and (not name or x + flow.x + len(f"{name} {value}") <= canvas.width):
            flow.facts([(name, value)])
    if canvas.height > 1:
        _output(canvas.part(1, 1, canvas.width, canvas.height), [*getattr(machine, "printed", ())])


def _output(canvas: Canvas, printed: list[str]) -> None:
    """The newest line is wrapped, since a log's line begins with its least interesting part."""
    if not printed or not canvas.width:
        return
    newest = wrap(visible(printed[-1]), canvas.width, max_lines=canvas.height, placeholder="…")
    older = printed[max(0, len(printed) - 1 - canvas.height + len(newest)) : -1]
    for y, line in enumerate(older):
        canvas.fitted(0, y, visible(line))
    for y, line in enumerate(newest, len(older)):
        canvas.fitted(0, y, line, canvas.colors.text)
