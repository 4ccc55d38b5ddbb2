"""The tile of programs: each one with its latest lines of output."""

from __future__ import annotations

from playground.io.escaping import visible
from playground.systems.program.settings import ClientSettings, ServerSettings
from playground.systems.program.views import ProgramView
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems import usual


def tile(canvas: Canvas, scene: Scene) -> None:
    """Programs on servers talk to each other, so their picture is the usual graph of messages."""
    spec, servers = scene.spec, scene.spec.settings
    assert isinstance(servers, ServerSettings), "These are the system's settings."
    clients = ((each, spec.client_settings(each)) for each in scene.moment.aim.clients)
    nodes = [name for name, own in clients if isinstance(own, ClientSettings) and own.program]
    if not nodes or servers.program or servers.on:
        usual.tile(canvas, scene)
        return
    shown = nodes if len(nodes) <= canvas.height else nodes[: max(0, canvas.height - 1)]
    height = max(1, canvas.height // len(nodes))
    for place, node in enumerate(shown):
        gap = height > 3 and place < len(shown) - 1
        _draw_program(canvas.part(0, place * height, canvas.width, height - gap), scene, node)
    if len(shown) < len(nodes):
        canvas.text(0, len(shown), f"and {len(nodes) - len(shown)} more")


def _draw_program(canvas: Canvas, scene: Scene, node: str) -> None:
    colors, world = canvas.colors, scene.world
    machine, view = world.machine(node, scene.spec.name), world.view(node, scene.spec.name)
    x = canvas.chip(0, 0, node) + 1
    if not isinstance(view, ProgramView):
        canvas.fitted(x, 0, "down", colors.vermilion, bold=True)
        return
    state = "paused" if world.node(node).paused else view.role
    is_ill = state in ("paused", "failed")
    x = canvas.fitted(x, 0, visible(view.program)) + 2
    canvas.fitted(x, 0, state, colors.vermilion if is_ill else colors.text, bold=is_ill)
    lines = [*getattr(machine, "printed", ())][-canvas.height + 1 :] if canvas.height > 1 else []
    for y, line in enumerate(lines, 1):
        canvas.fitted(1, y, visible(line), colors.text if y == len(lines) else "")
