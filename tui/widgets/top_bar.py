"""The line at the top: what is running, its health, and what is wrong. A broken invariant is highlighted."""

from __future__ import annotations

from collections.abc import Iterator

from textual.geometry import Size

from tui.drawing.glyphs import Glyphs, Role
from tui.drawing.paper import Paper, clip
from tui.drawing.signs import Sign
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import Frame
from tui.widgets.cells import CellWidget, Span, draw_spans

NAME = "cluster playground"

MANY = 3
"""With this many services, only the selected one and unhealthy ones have words."""

MIN_LEFT = 16
"""The least columns for the left part."""


def paint_top(frame: Frame, size: Size, look: Look) -> Paper:
    """Paint the line. The left part gets what the right part leaves."""
    bar = look.palette.bar
    page = Paper(size.width, size.height, ink(look.palette.dim, bar))
    right = _right(frame, look, short=bool(frame.verdict.violation))
    if sum(len(text) for text, _ in right) + MIN_LEFT > size.width:
        right = _right(frame, look, short=True)
    room = size.width - sum(len(text) for text, _ in right)
    draw_spans(page, 1, 0, _left(frame, room - 2, look), max(0, room - 1))
    draw_spans(page, max(0, room), 0, right)
    return page


def _left(frame: Frame, room: int, look: Look) -> list[Span]:
    colors, glyphs = look.palette, look.glyphs
    spans = [(f"{glyphs.logo} ", ink(colors.gold, colors.bar, bold=True)),
             (NAME if room > 24 else "playground", ink(colors.bright, colors.bar, bold=True))]  # fmt: skip
    verdict = frame.verdict
    used = sum(len(text) for text, _ in spans) + 2
    if verdict.violation:
        words = clip(f" {verdict.violation} ", room - used, glyphs.ellipsis)
        return [*spans, ("  ", ink(colors.dim, colors.bar)), (words, ink(colors.ink, colors.vermilion, bold=True))]
    services = f" {glyphs.separator} ".join(each.name for each in frame.services) if len(frame.services) < MANY else ""
    about = [each for each in (services, frame.title, f"seed {frame.seed}" if frame.seed else "") if each]
    if verdict.watched:
        about.append(f"{glyphs.good} {verdict.watched} checks pass")
    for words in about:
        used += len(words) + 3
        if used <= room:
            spans += [(f" {glyphs.separator} ", ink(colors.faint, colors.bar)), (words, ink(colors.dim, colors.bar))]
    return spans


def _right(frame: Frame, look: Look, short: bool) -> list[Span]:
    """Trouble, the services' health, and the speed. If there is little room, words are left out."""
    colors = look.palette
    spans: list[Span] = []
    for glyph, count, word, color in _troubles(frame, look):
        words = f"{glyph}{count}" if short else f"{glyph} {count} {word} "
        spans.append((f"{words} ", ink(color, colors.bar, bold=True)))
    if len(frame.services) >= MANY:
        return [*spans, *_many(frame, look, short), *_pace(frame, look)]
    for service in frame.services:
        words = _shortened(service.words) if short and len(frame.services) > 1 else service.words
        spans.append((f"{words}  ", ink(colors.vermilion if service.ails else colors.gold, colors.bar, bold=True)))
    return [*spans, *_pace(frame, look)]


def _pace(frame: Frame, look: Look) -> list[Span]:
    colors, glyphs = look.palette, look.glyphs
    icon, color = (glyphs.paused, colors.gold) if frame.paused else (glyphs.playing, colors.mint)
    return [(f"{icon.strip()} {frame.pace} ", ink(color, colors.bar, bold=True))]


def _many(frame: Frame, look: Look, short: bool) -> list[Span]:
    """Many services: all by name, or if there is little room, the unhealthy ones and the number of the others."""
    colors = look.palette
    ails = [each for each in frame.services if each.ails]
    spans: list[Span] = []
    selected = [each for each in frame.services if each.name == frame.service and each.well]
    for service in (ails or selected) if short else frame.services:
        glyph, color = look.health(service)
        words = glyph if service.well else _shortened(service.words).split(",")[0]
        if service.name == frame.service:
            words = service.words.split(",")[0]
        named = f"{service.name} {words}"
        spans.append((f"{service.name if short and len(ails) > 1 else named}  ", ink(color, colors.bar, bold=True)))
    if short:
        starting = sum(each.starting for each in frame.services)
        well = len(frame.services) - len(ails) - starting
        spans += [(f"{starting} starting  ", ink(colors.gold, colors.bar, bold=True))] if starting else []
        spans.append((f"{well} well  ", ink(colors.mint, colors.bar, bold=True)))
    return spans


def _shortened(words: str) -> str:
    """Shorter words, for several services."""
    for long, short in ((" leads", ""), (" controls", ""), (" under-replicated", " URP")):
        words = words.replace(long, short)
    return words


def _troubles(frame: Frame, look: Look) -> list[tuple[str, int, str, str]]:
    """For each kind of trouble: glyph, number, word and colour."""
    colors, glyphs = look.palette, look.glyphs
    down = sum(1 for node in frame.nodes if not node.up)
    frozen = sum(1 for node in frame.nodes if node.frozen)
    cut = sum(1 for link in frame.links if link.there_blocked or link.back_blocked)
    bad = sum(1 for link in frame.links if link.badge)
    found = (
        (down, "down", glyphs.roles[Role.DOWN], colors.vermilion),
        (frozen, "frozen", glyphs.frozen, colors.vermilion),
        (cut, "cut", glyphs.slash, colors.vermilion),
        (bad, "disturbed", glyphs.disturbed, colors.gold),
    )
    return [(glyph, count, word, color) for count, word, glyph, color in found if count]


class TopPane(CellWidget):
    """It takes no focus."""

    can_focus = False

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        yield Sign(rf"{glyphs.slash} ?\d+", "the number of links that are cut")
        yield Sign(rf"{glyphs.disturbed} ?\d+", "the number of links that are slow or lose messages")
        yield Sign(r"\d+ URP", "under-replicated partitions")

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return paint_top(frame, size, look)
