"""What every tile has around its system's picture: a title above, and below it one line and a strip of requests."""

from __future__ import annotations

from dataclasses import replace

from tui.dashboard.layout import ROOMY
from tui.dashboard.load_gauges import draw_gauges, getting_full
from tui.dashboard.modulo import draw_modulo
from tui.dashboard.picture import Picture, draw_box, draw_hint, gateways_of, outcome_badge
from tui.dashboard.request_strip import draw_tile_strip
from tui.dashboard.tile_line import draw_line, rows_of_line
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Scene
from tui.tiles.case_table import draw_case

LARGEST_SCENE = 140, 34
"""Columns and rows. A larger picture would stand far from its caption."""
AIRY = 16
"""A picture without a frame keeps a row's distance from the header if it has so many rows."""


def draw_tile(canvas: Canvas, picture: Picture, service: str) -> None:
    """Draw the tile of one service on the whole canvas."""
    view = picture.view
    staging = view.staging
    if staging is not None and staging.case and service == view.service:
        draw_case(canvas, staging.case)
        return
    if view.modulo and service == view.service:
        draw_modulo(canvas, view.modulo)
        return
    if staging is not None and staging.conversation is not None and service == view.service:
        from tui.dashboard.sequence import draw_newest  # The causes of a run are slow to import.

        width = min(LARGEST_SCENE[0], canvas.width - 2)
        inner = canvas.part((canvas.width - width) // 2, int(canvas.height >= AIRY), width, canvas.height)
        draw_newest(inner, staging.conversation.layout(picture.run.session.recording(), width))
        return
    margin = 1 if canvas.width < 34 else 2
    if staging is not None and len(picture.run.log.services) == 1:  # The lesson says what this is.
        width = min(LARGEST_SCENE[0], canvas.width - 2 * margin)
        top = max(int(canvas.height >= AIRY), (canvas.height - LARGEST_SCENE[1]) // 2)
        inner = canvas.part((canvas.width - width) // 2, top, width, LARGEST_SCENE[1])
    else:
        _frame(canvas, picture, service)
        inner = canvas.part(margin, 1, canvas.width - 2 * margin, canvas.height - 2)
    rows = 0
    if "captions" not in view.hidden:
        rows = draw_line(inner, picture, service)
    elif staging is not None and staging.has_outcome:
        rows = rows_of_line(inner.width, inner.height, has_sentences=True)
    if inner.height - rows >= 4 and (connected := _real_clients(picture, service)):
        rows += 1
        _connected(inner.part(0, inner.height - rows, inner.width, 1), connected)
    if inner.height - rows >= 3 and inner.width >= 16:
        scene = picture.scene(service)
        said = " ".join((scene.sentence, *picture.outcome(service).response.wordings[:1]))
        scene = replace(scene, sentence=said, is_calm=_is_calm(canvas, picture))
        _draw_service(inner.part(0, 0, inner.width, inner.height - rows), picture, scene)


def _draw_service(canvas: Canvas, picture: Picture, scene: Scene) -> None:
    """The system's own picture, unless a lesson shows one key of it."""
    if picture.view.replicas is not None:
        from tui.tiles.one_key.picture import draw_key, has_room  # Only lessons need it.

        state = picture.view.replicas.state(scene.session, scene.spec.name)
        if state is not None and has_room(canvas, scene):
            draw_key(canvas, scene, state)
            return
    picture.run.log.displays[scene.spec.name].picture(canvas, scene)


def _frame(canvas: Canvas, picture: Picture, service: str) -> None:
    """The border has the outcome's colour while the service is unwell."""
    view = picture.view
    has_status = "status" not in view.hidden
    is_unwell = has_status and (picture.outcome(service).is_unwell or picture.outcome(service).harm)
    color = outcome_badge(canvas, picture, service)[1] if is_unwell else ""
    title, model = picture.heading(service)
    end = draw_box(canvas, title, color, is_selected=service == view.service and view.shows_several)
    hints = []
    zooms_out = view.zoom and view.focus != "node" and picture.followed is None  # The key ends a walk first.
    if zooms_out and view.keys and len(picture.run.log.services) > 1:
        hints.append(f"{view.keys['out']}: zoom out")
    if has_status and (shares := getting_full(picture.outcome(service).load)):
        kept_for_hints = sum(len(hint) + 4 for hint in hints)
        end = draw_gauges(canvas.part(0, 0, canvas.width - 1 - kept_for_hints, 1), end, shares)
    elif model and end + len(model) + sum(len(hint) + 3 for hint in hints) + 2 < canvas.width:
        end = canvas.text(end, 0, f"{model} ")
    draw_hint(canvas, 0, *hints, after=end)
    if has_status:
        draw_tile_strip(canvas.part(1, canvas.height - 1, canvas.width - 2, 1), picture, service)


def _is_calm(canvas: Canvas, picture: Picture) -> bool:
    """Whether details wait for a zoom or a larger screen."""
    view = picture.view
    if view.zoom or view.is_lesson or len(view.tiles) == 1:
        return False
    columns, rows = ROOMY
    return canvas.width < columns or canvas.height < rows


def _real_clients(picture: Picture, service: str) -> dict[str, list[str]]:
    """By the id of each real client that is connected to the service: its servers."""
    gateways = gateways_of(picture.run.session, service)
    return {name: servers for gateway in gateways for name, servers in gateway.clients().items()}


def _connected(canvas: Canvas, clients: dict[str, list[str]]) -> None:
    """As many clients as fit, with their servers if there is room for all of those."""
    colors = canvas.colors
    x = 0
    with_servers = sum(len(" ".join((name, *servers))) + 4 for name, servers in clients.items()) <= canvas.width
    for place, (name, servers) in enumerate(clients.items()):
        left = len(clients) - place
        room = canvas.width - x - 2 - (len(f"  +{left - 1}") if left > 1 else 0)
        if place and len(name) > room:
            canvas.text(x, 0, f"+{left}")
            return
        x = canvas.sign(x, 0, "⇄", colors.bright, "a real client, and the nodes that it is connected to")
        x = canvas.text(x + 1, 0, clip(name, room), colors.bright)
        for server in servers if with_servers else ():
            x = canvas.name(x + 1, 0, server)
        x += 2
