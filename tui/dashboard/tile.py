"""What every tile has around its system's picture: a strip of what clients get above, and its status below."""

from __future__ import annotations

from dataclasses import replace

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.status.backlog import LONG_UNREAD
from playground.status.patience import LONG
from playground.status.values import Health, RequestCounts, Status
from playground.status.words import lasting
from tui.dashboard.about import wrapped
from tui.dashboard.layout import RESULT, ROOMY
from tui.dashboard.modulo import draw_modulo
from tui.dashboard.picture import Picture, badge, draw_box, draw_hint, gateways_of, is_planned
from tui.dashboard.status_line import draw_status_line
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip

SLICE = 100_000
"""Virtual time in one cell of the clients' strip (us)."""

LONGEST_STRIP = 48
"""Columns for the clients' strip, with its words."""


def draw_tile(canvas: Canvas, picture: Picture, service: str) -> None:
    """Draw the tile of one service on the whole canvas."""
    status, view = picture.status(service), picture.view
    if view.modulo and service == view.service:
        draw_modulo(canvas, view.modulo)
        return
    is_selected = service == view.service and view.shows_several
    has_status = "status" not in view.hidden
    is_well = status.health is Health.OK or status.is_starting or is_planned(status) or not has_status
    end = draw_box(canvas, picture.called(service), "" if is_well else badge(canvas, status)[1], is_selected)
    left = max(end + 1, canvas.width - 1 - LONGEST_STRIP)
    if has_status:
        _clients(canvas.part(left, 0, canvas.width - 1 - left, 1), picture, service)
        draw_status_line(canvas.part(1, canvas.height - 1, canvas.width - 2, 1), picture, service, status)
    zooms_out = view.zoom and view.focus != "node" and picture.followed is None  # The key ends a walk first.
    if zooms_out and view.keys and len(picture.run.log.services) > 1:
        draw_hint(canvas.part(0, 0, left + 1, 1), 0, f"{view.keys['out']}: zoom out", after=end)
    margin = 1 if canvas.width < 34 else 2
    inner = canvas.part(margin, 1, canvas.width - 2 * margin, canvas.height - 2)
    rows = 1 if inner.width >= 72 or inner.height < 9 else 2 if inner.width >= 34 else 3
    is_quiet = status.health is Health.OK and not status.episode
    sentence, ink = status.sentence, canvas.colors.dim if is_quiet else canvas.colors.bright
    if view.telling == RESULT and len(sentence) > inner.width:
        rows = max(rows, 2)  # Time stands still, so the picture does not jump when it gives up a row.
    if "captions" in view.hidden:
        sentence, rows = "", 0
    elif picture.followed is not None and picture.followed.service == service and (step := picture.followed.latest):
        sentence, ink = step.text, canvas.colors.vermilion if step.tone == "bad" else canvas.colors.bright
    elif view.is_aside(service):
        sentence = ""  # It would draw the eye away from the tile that is spoken of.
    lines = wrapped(sentence, inner.width, rows) if sentence else []
    for y, text in enumerate(lines, inner.height - len(lines)):
        inner.text(0, y, text, ink, bold=ink != canvas.colors.dim)
    if inner.height - rows >= 4 and (connected := _real_clients(picture, service)):
        rows += 1
        _connected(inner.part(0, inner.height - rows, inner.width, 1), connected)
    if inner.height - rows >= 3 and inner.width >= 16:
        scene = replace(picture.scene(service), is_calm=_is_calm(canvas, picture))
        picture.run.log.displays[service].picture(inner.part(0, 0, inner.width, inner.height - rows), scene)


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
    return {name: servers for each in gateways for name, servers in each.clients().items()}


def _connected(canvas: Canvas, clients: dict[str, list[str]]) -> None:
    """As many clients as fit, with their servers if there is room for all of those."""
    colors, x = canvas.colors, 0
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


def _clients(canvas: Canvas, picture: Picture, service: str) -> None:
    """The latest requests, from left to right, and what the status line does not say of them."""
    status = picture.run.monitor.services[service].told()
    words, color = _state(canvas, picture, service, status)
    if trouble := [text for text in _troubles(picture, service, status) if len(text) + 3 <= canvas.width]:
        words, color = trouble[0], canvas.colors.vermilion if status.stalled else canvas.colors.gold
    title, words = " clients ", f" {words} " if words else " "
    x = canvas.text(0, 0, title if len(title + words) < canvas.width else " ")
    for each in picture.run.monitor.served(service, max(1, canvas.width - x - len(words)), SLICE):
        sign, own, meaning = _cell(canvas, each)
        canvas.explain(sign, own, meaning)
        x = canvas.text(x, 0, sign, own)
    canvas.text(x, 0, words, color, bold=bool(status.stalled))


def _troubles(picture: Picture, service: str, status: Status) -> tuple[str, ...]:
    """The worst that goes on now, with its duration, from long to short: an outage, a client's, or unread records."""
    meter, now = picture.run.monitor.services[service].meter, picture.run.now
    if status.extent or status.health is Health.DOWN:
        return ()  # The status line has the outage.
    if status.stalled >= SLICE:  # A shorter time would be taken for how long the clients have waited.
        return f"stuck {lasting(status.stalled)}", "stuck"
    stuck = {client: outage.length for client, own in meter.client_outages.items() if (outage := own.present(now))}
    if (client := max(stuck, key=stuck.__getitem__, default="")) and stuck[client] >= LONG * meter.patience:
        return f"{client} stuck {lasting(stuck[client])}", f"{client} stuck"
    waits = [wait for wait in meter.backlog.waits(now) if wait.is_open] if meter.backlog else []
    if behind := [wait for wait in waits if wait.length >= LONG_UNREAD]:
        time = lasting(max(wait.length for wait in behind))
        which = visible(behind[0].shard) if len(behind) == 1 else counted(len(behind), meter.shard_noun)
        return f"{which} unread {time}", f"unread {time}", "unread"
    return ()


def _cell(canvas: Canvas, served: RequestCounts) -> tuple[str, str, str]:
    colors, troubled = canvas.colors, served.slow + served.failed + served.waiting
    if not troubled and served.ok:
        return "▆", colors.faint, "clients got their answers in this tenth of a second"
    if not troubled:
        return "·", colors.faint, "no request ended in this tenth of a second, apart from polls"
    if served.ok or served.slow:
        return "▃", colors.gold, "some requests were slow, failed, timed out or are still waiting"
    return "▁", colors.vermilion, "clients waited or failed, and no request succeeded"


def _state(canvas: Canvas, picture: Picture, service: str, status: Status) -> tuple[str, str]:
    colors, requests = canvas.colors, picture.run.monitor.services[service].requests
    latest = requests.served(picture.run.now, 5, SLICE)
    is_asked = bool(requests.clients) or any(each.ok or each.slow or each.failed for each in latest)
    if status.health is Health.DOWN and not status.is_starting and is_asked:
        return "", colors.dim
    if requests.waiting(picture.run.now):
        return "some wait" if canvas.width > 20 else "wait", colors.gold
    if any(each.failed for each in latest):
        return "not all ok" if canvas.width > 20 else "not ok", colors.gold
    if any(each.slow for each in latest):
        return "slow", colors.gold
    if any(each.ok for each in latest):
        return "", colors.dim
    return "asking" if requests.clients or picture.run.monitor.services[service].meter.lengthy else "idle", colors.dim
