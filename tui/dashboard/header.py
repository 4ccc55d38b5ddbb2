"""The dashboard's first line: what is running, the worst news, what the figures count, the time and the pace."""

from __future__ import annotations

from rich.cells import cell_len

from tui.dashboard.followed import SIGNS
from tui.dashboard.layout import RESULT, ROOMY, TILE, UPRIGHT
from tui.dashboard.narrative import action_at, actor_of, given_at, is_action
from tui.dashboard.picture import Picture, Staging, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.live.what_if import WHAT_IF

ROOM_FOR_BOTH = 90
"""In fewer columns, a failed check leaves no room for the time that the figures count."""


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
    spans = _spans(picture)
    if verdict.violation and conclusion is None:
        if spans and left.width >= ROOM_FOR_BOTH:
            left = left.part(0, 0, left.right(0, spans[-1]) - 1, 1)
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
    reserved = len(spans[-2]) if spans and not picture.view.title else 0
    for name in (title, WHAT_IF if title.startswith(f"{WHAT_IF} ") else "playground"):
        if x + len(name) + len(words) + reserved + 4 <= left.width:
            x = left.text(x, 0, name, colors.bright, bold=True) + 2
            break
    if words:
        x = left.fitted(x, 0, f"{sign} {words}", color, bold=True) + 2
    facts = [fact for fact in (checks, "" if is_calm else f"seed {run.session.seed}") if fact]
    room = left.width - x - sum(len(fact) + 2 for fact in facts)
    span = [each for each in spans if len(each) <= room][:1] or spans[-1:]
    for fact in (*span, *facts):
        if x + len(fact) <= left.width:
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


def _spans(picture: Picture) -> list[str]:
    """The time that the tiles' figures count, in wordings from long to short. There is none before the first action."""
    run = picture.run
    episode = run.monitor.episode
    if episode.since is None or picture.view.hidden & {"status", "captions"}:
        return []
    if run.is_at_the_end or picture.view.zoom not in ("", TILE):  # These count the whole run.
        return []
    if all(picture.outcome(service).cost is None for service in picture.view.tiles):
        return []
    since = f"{episode.since / 1e6:.1f} s"
    until = "" if episode.until is None else f", until {episode.until / 1e6:.1f} s"
    spans = [f"figures since {since}{until}", f"figures since {since}", f"since {since}"]
    line = action_at(run, given_at(run, episode.since))
    if line is not None and is_action(line) and actor_of(run, line) == "you":
        did = line.text[0].lower() + line.text[1:].removesuffix(".")
        spans.insert(0, f"figures since you {did} at {since}{until}")
    return spans


def _is_calm(canvas: Canvas, picture: Picture) -> bool:
    """Whether the seed and the checks that pass wait for a zoom or a larger screen. A scenario is known by its seed."""
    view = picture.view
    return not (view.zoom or view.title) and canvas.width < 3 * ROOMY[0]


def _passing(count: int) -> str:
    return {0: "", 1: "1 safety check passes"}.get(count, f"{count} safety checks pass")


def _harm(picture: Picture) -> str:
    """The worst that a service has lost or wrongly served stale, also if it has no tile."""
    services = picture.run.monitor.services
    name = max(services, key=lambda each: (services[each].harm.lost, services[each].harm.alarms))
    words = services[name].harm.alarm
    where = "" if name in picture.shown else " (tile hidden)"
    return f"{words} in {picture.run.monitor.title(name)}{where}" if words and len(services) > 1 else words


def _shortened(pace: str, room: int) -> str:
    """A sentence that is too long loses its last clause before it loses letters."""
    return pace if cell_len(pace) <= room else clip(pace.rpartition(", ")[0] or pace, room)


def _failure(picture: Picture) -> str:
    how = f" ({picture.view.keys['help']} explains it)" if picture.view.keys else ""
    return f"{'As expected, a' if picture.run.expects_failure else 'A'} check failed{how}"
