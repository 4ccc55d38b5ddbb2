"""The dashboard's first line: what is running, the worst news, the key that mends it, the time and the pace."""

from __future__ import annotations

from rich.cells import cell_len

from playground.session.load import load_of
from tui.dashboard.followed import SIGNS
from tui.dashboard.layout import RESULT, ROOMY, UPRIGHT
from tui.dashboard.picture import Picture, Staging, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.drawing.wrapping import first_fit
from tui.input.remedies import Remedy, remedy_for
from tui.live.what_if import WHAT_IF


def draw_header(canvas: Canvas, picture: Picture) -> None:
    """The health of the services is left to their tiles and tabs."""
    run = picture.run
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    end = _draw_clock(canvas, picture)
    left = canvas.part(0, 0, end - 2, 1)
    verdict = run.verdict
    x = left.text(1, 0, f"{glyphs.logo} ", colors.gold, bold=True)
    conclusion = picture.conclusion
    if conclusion is not None and not (run.is_at_the_end or conclusion.harm):
        conclusion = None  # The run has gone on, and may yet do harm.
    left = left.part(0, 0, _draw_remedy(left, picture), 1)
    if verdict.violation and conclusion is None:
        left.put(
            x,
            0,
            clip(f" {_failure(picture)}: {verdict.violation} ", left.width - x),
            ink(colors.ink, colors.vermilion, True),
        )
        return
    sign = ""
    color = ""
    words = ""
    is_calm = _is_calm(canvas, picture)
    # If a check is expected to fail, that may take the whole run.
    checks = "" if is_calm or run.expects_failure else _passing(verdict.watched)
    if conclusion is not None and (run.is_at_the_end or not _harm(picture)):
        words, tone = conclusion.sentence
        checks = ""
        sign = SIGNS[tone]
        color = tone_color(canvas, tone)
        words = "see the result below" if picture.view.telling == RESULT else words  # The result says it once.
    elif run.is_at_the_end:
        sign = "…"
        color = colors.sky
        words = "checking"
        checks = ""
    elif harm := _harm(picture):
        sign = SIGNS["bad"]
        color = colors.vermilion
        words = harm
        checks = ""
    words, checks = ("", "") if "status" in picture.view.hidden else (words, checks)
    title = picture.view.title or "cluster playground"
    for name in (title, WHAT_IF if title.startswith(f"{WHAT_IF} ") else "playground"):
        if x + len(name) + len(words) + 4 <= left.width:
            x = left.text(x, 0, name, colors.bright, bold=True) + 2
            break
    if words:
        x = left.fitted(x, 0, f"{sign} {words}", color, bold=True) + 2
    for fact in (checks, "" if is_calm else f"seed {run.session.seed}"):
        if fact and x + len(fact) <= left.width:
            x = left.text(x, 0, fact) + 2


def _draw_clock(canvas: Canvas, picture: Picture) -> int:
    """The time and the pace, at the right end. Returns the column where they begin."""
    run = picture.run
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    icon, color = (glyphs.paused, colors.gold) if run.standing else (glyphs.playing.strip(), colors.text)
    end = canvas.right(0, f"{icon} {_shortened(picture.view.pace, canvas.width // 2)} ", color, bold=True)
    return canvas.part(0, 0, end, 1).right(0, f"{run.now / 1e6:.2f} s   ", colors.text)


def draw_progress(canvas: Canvas, picture: Picture, staging: Staging) -> None:
    """A lesson's header. While time matters, the clock takes the place of the bar."""
    colors = canvas.colors
    end = canvas.right(0, f" {staging.progress} ".rjust(len(" 10 of 20 ")))
    if staging.has_clock:
        end = _draw_clock(canvas.part(0, 0, end, 1), picture)
    elif canvas.width >= UPRIGHT:
        width = canvas.width // 5
        canvas.bar(end - width, 0, width, staging.share, colors.mint)
        end -= width
    left = canvas.part(0, 0, end - 1, 1)
    x = left.text(1, 0, f"{canvas.look.glyphs.logo} ", colors.gold, bold=True)
    left.fitted(x, 0, staging.title, colors.bright, bold=True)


def _draw_remedy(row: Canvas, picture: Picture) -> int:
    """Name the key that a system waits for, if there is one. Returns the columns left of that."""
    view = picture.view
    if "status" in view.hidden or not view.keys:  # An exported page has no keys.
        return row.width
    stuck = {service for service in view.watched if picture.outcome(service).cannot_recover}
    world = picture.run.session.world
    nodes = [name for name in picture.machines if not stuck.isdisjoint(world.node(name).factories)]
    remedy = remedy_for(world, nodes, view.node) if nodes else None
    remedy = remedy or _remedy_for_load(picture)
    if remedy is None or remedy.action not in view.keys:
        return _draw_offer(row, picture)

    key = view.keys[remedy.action]
    hints = (f"{press}{key}: {words}" for words in remedy.wordings for press in ("press ", ""))
    hint = first_fit(hints, row.width * 2 // 5)
    x = row.right(0, hint, row.colors.gold, bold=True)
    row.target(x, 0, len(hint), "key", key)
    return x - 1


def _remedy_for_load(picture: Picture) -> Remedy | None:
    """Less load helps any system. Whether more nodes do is for the user to find out."""
    session = picture.run.session
    loads = (picture.outcome(service).load for service in picture.view.watched)
    if any(load and load.full for load in loads) and load_of(session.world, session.spec) > 1:
        return Remedy("less_load", ("lower the load", "less load"))
    return None


def _draw_offer(row: Canvas, picture: Picture) -> int:
    """Name the key that the system of a tile offers, such as the one that gives a new node a vote."""
    view = picture.view
    for service in view.tiles:
        offer = picture.outcome(service).response.offer
        if offer is None or not picture.offered(service, offer):
            continue
        hints = (wording.replace("{key}", view.keys[offer.action]) for wording in offer.shorter)
        if hint := first_fit(hints, row.width * 3 // 5):
            return row.right(0, hint, row.colors.gold, bold=True) - 1
    return row.width


def _is_calm(canvas: Canvas, picture: Picture) -> bool:
    """Whether the seed and the checks that pass wait for a zoom or a larger screen. A scenario is known by its seed."""
    view = picture.view
    return not (view.zoom or view.title) and canvas.width < 3 * ROOMY[0]


def _passing(count: int) -> str:
    return {0: "", 1: "1 safety check passes"}.get(count, f"{count} safety checks pass")


def _harm(picture: Picture) -> str:
    """The worst that a service has lost or wrongly served stale, also if it has no tile."""
    services = picture.run.monitor.services
    name = max(services, key=lambda service: (services[service].harm.lost, services[service].harm.alarms))
    words = services[name].harm.alarm
    where = "" if name in picture.shown else " (tile hidden)"
    return f"{words} in {picture.run.monitor.title(name)}{where}" if words and len(services) > 1 else words


def _shortened(pace: str, room: int) -> str:
    """A sentence that is too long loses its last clause before it loses letters."""
    return pace if cell_len(pace) <= room else clip(pace.rpartition(", ")[0] or pace, room)


def _failure(picture: Picture) -> str:
    how = f" ({picture.view.keys['help']} explains it)" if picture.view.keys else ""
    return f"{'As expected, a' if picture.run.expects_failure else 'A'} check failed{how}"
