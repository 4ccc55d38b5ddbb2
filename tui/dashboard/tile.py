"""Draws a *tile*, the pane of the dashboard that shows one service.

This module draws what all tiles have in common: a border with the title at the top and a strip of recent requests at
the bottom, a caption with the service's status, and any real clients that are connected. The system's own display, from
`tui.systems`, draws the diagram in the remaining space.

The `Picture` holds the run and the user's `view` of it. A `Scene` is the portion that one service's display needs. A
*real client* is an outside program that is connected to the simulated cluster.

A lesson, which sets `Viewpoint.staging`, can omit the border or replace the whole tile with an illustration.
"""

from __future__ import annotations

from dataclasses import replace
from functools import cache

from algorithms.machine import counted
from tui.dashboard.layout import DETAILED_TILE_SIZE
from tui.dashboard.load_gauges import draw_gauges, getting_full
from tui.dashboard.modulo import draw_modulo
from tui.dashboard.picture import Picture, draw_box, draw_hint, gateways_of, outcome_badge
from tui.dashboard.request_strip import draw_tile_strip
from tui.dashboard.tile_line import draw_line, rows_of_line
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.tiles.case_table import draw_case

LARGEST_SCENE = 140, 34
"""The most columns and rows of a diagram without a border. A larger one would be too far from its caption."""
MIN_ROWS_FOR_TOP_GAP = 16
"""The fewest rows at which a diagram without a border leaves an empty row below the header."""

_NARROW_TILE = 34
"""A tile with fewer columns than this has no padding inside its border."""
_MIN_DIAGRAM_WIDTH = 16
_MIN_DIAGRAM_HEIGHT = 3
"""The smallest area in which a diagram is drawn at all."""

_CLIENT_SIGN_WIDTH = len("⇄ ")
_CLIENT_GAP = 2
"""The columns between two real clients."""


def draw_tile(canvas: Canvas, picture: Picture, service: str) -> None:
    """Draw the tile of one service on the whole canvas."""
    view = picture.view
    staging = view.staging
    if service == view.service and _try_draw_illustration(canvas, picture):
        return

    look = canvas.look
    if _is_one_of_several(picture):  # Only the caption, which has the most important fact, is highlighted.
        canvas = canvas.with_look(_quiet(look))
    inner = _draw_outline(canvas, picture, service)

    # The caption and the real clients take rows from the bottom, and the diagram gets the rest.
    free_rows = inner.height
    if "captions" not in view.hidden:
        free_rows -= draw_line(inner.with_look(look), picture, service)
    elif staging is not None and staging.has_outcome:  # Keep the hidden caption's rows, so that the diagram stays put.
        free_rows -= rows_of_line(inner.width, inner.height, has_sentences=True)

    if free_rows > _MIN_DIAGRAM_HEIGHT:
        clients = _real_clients(picture, service)
        if clients:
            free_rows -= 1
            _draw_real_clients(inner.part(0, free_rows, inner.width, 1), clients)

    if free_rows >= _MIN_DIAGRAM_HEIGHT and inner.width >= _MIN_DIAGRAM_WIDTH:
        scene = _scene_for_tile(canvas, picture, service)
        _draw_service(inner.part(0, 0, inner.width, free_rows), picture, scene)


@cache
def _quiet(look: Look) -> Look:
    return replace(look, is_quiet=True)


def _is_one_of_several(picture: Picture) -> bool:
    """Return whether the tile shares the dashboard with others."""
    view = picture.view
    return not (view.zoom or view.is_lesson) and len(view.tiles) > 1


def _draw_outline(canvas: Canvas, picture: Picture, service: str) -> Canvas:
    """Draw the tile's frame if it needs one, and return the area for its content."""
    margin = 1 if canvas.width < _NARROW_TILE else 2
    is_only_tile_of_lesson = picture.view.staging is not None and len(picture.run.log.services) == 1
    if not is_only_tile_of_lesson:
        _draw_frame(canvas, picture, service)
        return canvas.part(margin, 1, canvas.width - 2 * margin, canvas.height - 2)

    # The lesson's text introduces its only service, so the tile needs no border or title. Centre its content.
    max_width, max_height = LARGEST_SCENE
    width = min(max_width, canvas.width - 2 * margin)
    min_top = 1 if canvas.height >= MIN_ROWS_FOR_TOP_GAP else 0
    top = max(min_top, (canvas.height - max_height) // 2)
    return canvas.part((canvas.width - width) // 2, top, width, max_height)


def _scene_for_tile(canvas: Canvas, picture: Picture, service: str) -> Scene:
    """Return the service's scene for a tile of this size, with the system's reaction added to its status sentence."""
    scene = picture.scene(service)
    wordings = picture.outcome(service).response.wordings
    sentence = f"{scene.sentence} {wordings[0]}" if wordings else scene.sentence
    return replace(scene, sentence=sentence, is_calm=_hides_details(canvas, picture))


def _try_draw_illustration(canvas: Canvas, picture: Picture) -> bool:
    """Draw the table, sketch or sequence diagram with which a lesson replaces a tile. Return whether there is one."""
    view = picture.view
    staging = view.staging
    if staging is not None and staging.case:
        draw_case(canvas, staging.case)
        return True
    if view.modulo:  # The lesson sketches how `hash mod n` assigns keys to nodes.
        draw_modulo(canvas, view.modulo)
        return True
    if staging is None or staging.conversation is None:
        return False
    from tui.dashboard.sequence import draw_newest  # Causal analysis is slow to import.

    max_width, _ = LARGEST_SCENE
    width = min(max_width, canvas.width - 2)
    top = 1 if canvas.height >= MIN_ROWS_FOR_TOP_GAP else 0
    inner = canvas.part((canvas.width - width) // 2, top, width, canvas.height)
    draw_newest(inner, staging.conversation.layout(picture.run.session.recording(), width))
    return True


def _draw_service(canvas: Canvas, picture: Picture, scene: Scene) -> None:
    """Draw the system's own diagram or, if a lesson requests it and it fits, the replicas of a single key."""
    if picture.view.replicas is not None:
        from tui.tiles.one_key.picture import draw_key, has_room  # Only lessons need it.

        state = picture.view.replicas.state(scene.session, scene.spec.name)
        if state is not None and has_room(canvas, scene):
            draw_key(canvas, scene, state)
            return

    display = picture.run.log.displays[scene.spec.name]
    display.picture(canvas, scene)


def _draw_frame(canvas: Canvas, picture: Picture, service: str) -> None:
    """Draw the border with its title, hints and request strip. It is coloured if the service is unhealthy or harmed."""
    view = picture.view
    shows_status = "status" not in view.hidden

    color = ""
    utilization: dict[str, int] = {}
    if shows_status:
        outcome = picture.outcome(service)
        utilization = getting_full(outcome.load)
        if outcome.is_unwell or outcome.harm:  # Harm is data that was lost or returned incorrectly.
            _, color = outcome_badge(canvas, picture, service)

    title, model = picture.heading(service)
    x = draw_box(canvas, title, color, is_selected=service == view.service and view.shows_several)
    top_border = canvas.part(0, 0, canvas.width, 1)
    if shows_status and view.staging is None:
        top_border = top_border.part(0, 0, _draw_harm(top_border, x, picture, service) + 1, 1)

    # While a request is being followed, the same key ends that instead of zooming out.
    hints = []
    can_zoom_out = view.zoom and view.focus != "node" and picture.followed is None and not view.is_lecture
    if can_zoom_out and view.keys and len(picture.run.log.services) > 1:
        hints.append(f"{view.keys['out']}: zoom out")

    # Between the title and the hints go the gauges of busy servers, or else the real system that this one models.
    # `hints_width` includes the spaces around each hint, and the border after it.
    if utilization:
        hints_width = sum(len(hint) + 4 for hint in hints)
        x = draw_gauges(top_border.part(0, 0, top_border.width - 1 - hints_width, 1), x, utilization)
    elif model:
        hints_width = sum(len(hint) + 3 for hint in hints)
        if x + len(model) + hints_width + 2 < top_border.width:
            x = canvas.text(x, 0, f"{model} ")
    draw_hint(top_border, 0, *hints, after=x)

    if shows_status:
        bottom_border = canvas.part(1, canvas.height - 1, canvas.width - 2, 1)
        draw_tile_strip(bottom_border, picture, service)


def _draw_harm(row: Canvas, left: int, picture: Picture, service: str) -> int:
    """Draw the run's lost writes and stale reads at the right end of the top border. Return their first column."""
    colors = row.colors
    totals = picture.totals(service)
    x = row.width - 1
    if totals is None:
        return x
    if totals.lost:
        lost = (f"{counted(totals.lost, noun)} lost" for noun in ("acknowledged write", "acked write"))
        wordings = [padded for text in lost for padded in (f" {text} ", text)]
        badge = first_fit((*wordings, "acked write lost", f"{totals.lost:,} lost"), x - left)
        x -= len(badge)
        row.put(x, 0, badge, ink(colors.ink, colors.vermilion, bold=True))
    if totals.stale:
        stale = counted(totals.stale, "stale read")
        text = first_fit((f" {stale} so far ", f" {stale} ", f" {totals.stale:,} stale "), x - left)
        x -= len(text)
        row.text(x, 0, text, colors.gold)
    return x


def _hides_details(canvas: Canvas, picture: Picture) -> bool:
    """Return whether the tile omits details until the user zooms in or has a larger screen."""
    min_columns, min_rows = DETAILED_TILE_SIZE
    return _is_one_of_several(picture) and (canvas.width < min_columns or canvas.height < min_rows)


def _real_clients(picture: Picture, service: str) -> dict[str, list[str]]:
    """Map the id of each real client that is connected to the service to the servers that it is connected to."""
    clients: dict[str, list[str]] = {}
    for gateway in gateways_of(picture.run.session, service):
        clients.update(gateway.clients())
    return clients


def _draw_real_clients(canvas: Canvas, clients: dict[str, list[str]]) -> None:
    """List as many clients as fit in one row, and count the rest. Their servers are shown only if all of them fit."""
    colors = canvas.colors
    overhead = _CLIENT_SIGN_WIDTH + _CLIENT_GAP
    full_width = sum(len(" ".join((name, *servers))) + overhead for name, servers in clients.items())
    shows_servers = full_width <= canvas.width

    x = 0
    for index, (name, servers) in enumerate(clients.items()):
        remaining = len(clients) - index
        name_width = canvas.width - x - _CLIENT_SIGN_WIDTH
        if remaining > 1:
            name_width -= len(f"  +{remaining - 1}")  # Leave room to count the clients after this one.
        if index > 0 and len(name) > name_width:
            canvas.text(x, 0, f"+{remaining}")
            return

        x = canvas.sign(x, 0, "⇄", colors.bright, "a real client, and the nodes that it is connected to")
        x = canvas.text(x + 1, 0, clip(name, name_width), colors.bright)
        if shows_servers:
            for server in servers:
                x = canvas.name(x + 1, 0, server)
        x += _CLIENT_GAP
