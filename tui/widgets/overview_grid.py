"""The grid of the overview: a line for each server and client, a column for each service.

A role is shown by its glyph and word. The common roles have numbers instead of the word. Texts are never cut; a shorter
one is chosen. A role that has just changed is underlined.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache

from msgspec import Struct

from tui.drawing.glyphs import Glyphs, Kind, Role
from tui.drawing.paper import clip
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import OLD, Asking, ClientLine, Frame, OverviewFrame, ServerLine, ServiceFace, Square
from tui.widgets.lines import Line, Piece

MIN_NAME = 7
MIN_COLUMN = 7
MAX_COLUMN = 26

USUAL = (Role.FOLLOWER, Role.FOLLOWING, Role.MEMBER, Role.SERVING, Role.ACCEPTOR, Role.WORKER, Role.OTHER)
"""Common roles, whose numbers say more than their word."""


class Columns(Struct, frozen=True):
    """The layout of a line: the width of the name and of a column, and the number of visible services."""

    name: int
    each: int
    count: int

    @property
    def room(self) -> int:
        """The columns for text in a cell."""
        return self.each - 1


def columns_of(frame: Frame, overview: OverviewFrame, width: int) -> Columns:
    """The layout for this width."""
    names = [*(line.node for line in overview.servers), *(line.node for line in overview.clients)]
    longest = max(map(len, names), default=0)
    name = max(MIN_NAME, min(longest + 5, width // 4))
    room, count = width - name, len(frame.services)
    if count * MIN_COLUMN > room:
        room -= 2
        count = room // MIN_COLUMN
    count = max(1, count)
    return Columns(name, max(1, min(MAX_COLUMN, room // count)), count)


def heading_lines(frame: Frame, columns: Columns, words: bool, look: Look) -> list[Line]:
    """The name of each service, with the sign for its health, and if `words`, its health and its heading."""
    colors, glyphs = look.palette, look.glyphs
    names = [Piece(" " * columns.name, look.on_panel(colors.faint))]
    health, figures = list(names), list(names)
    for service in frame.services[: columns.count]:
        chosen = service.name == frame.service
        sign, color = look.health(service)
        signed = len(service.name) + 2 <= columns.room
        title = clip(service.name, columns.room - 2 * signed, glyphs.ellipsis)
        style = ink(colors.gold if chosen else colors.text, colors.panel, bold=True, underline=chosen)
        names += [
            Piece(f"{sign} " if signed else "", look.on_panel(color, bold=True), key=service.name),
            Piece(title, style, key=service.name),
            Piece(" " * max(0, columns.each - 2 * signed - len(title)), look.on_panel(colors.faint)),
        ]
        text = first_that_fits(health_words(service), columns.room)
        hue = colors.dim if service.well else color
        health.append(Piece(f"{text:<{columns.each}}", look.on_panel(hue, bold=not service.well), key=service.name))
        whole = service.figures
        heading = first_that_fits((whole, whole.replace(",", ""), re.split("[ ,=]", whole)[0]), columns.room)
        figures.append(Piece(heading.ljust(columns.each), look.on_panel(colors.dim)))
    hidden = len(frame.services) - columns.count
    if hidden:
        names.append(Piece(f"+{hidden}", look.on_panel(colors.faint)))
    return [Line(tuple(names)), *([Line(tuple(health)), Line(tuple(figures))] if words else [])]


def health_words(service: ServiceFace) -> tuple[str, ...]:
    """The health in words, from the longest text to the shortest."""
    first = service.words.split(",")[0]
    short = first.replace(" under-replicated", " URP").replace(" values chosen", " chosen")
    shortest = first.replace(" controls", "").replace(" leads", "").replace(" yet", "")
    return service.words, first, short, shortest, ""


def first_that_fits(texts: Iterable[str], room: int) -> str:
    """The first text that fits."""
    return next((text for text in texts if len(text) <= room), "")


# ---------------------------------------------------------------- servers


def server_line(frame: Frame, line: ServerLine, columns: Columns, look: Look) -> Line:
    """The line of a server."""
    colors, glyphs = look.palette, look.glyphs
    selected = line.node == frame.selected
    ground = look.tint(colors.panel, colors.sky if line.up else colors.grey, 0.14) if selected else colors.panel
    marks = (glyphs.frozen if line.frozen else "") + (glyphs.isolated if line.isolated else "")
    marks = glyphs.roles[Role.DOWN] if not line.up else marks
    name = clip(line.node, columns.name - 4, glyphs.ellipsis)
    bright = colors.bright if line.up else colors.grey
    pieces = [
        Piece(glyphs.pointer if selected else " ", ink(colors.gold, ground, bold=True)),
        Piece(f"{name} ", ink(bright, ground, bold=True), node=line.node),
        Piece(f"{marks:<{columns.name - 2 - len(name)}}", ink(colors.vermilion, ground, bold=True), node=line.node),
    ]
    pieces += [_square(each, line, columns, ground, look) for each in line.squares[: columns.count]]
    return Line(tuple(pieces), ground if selected else "")


def _square(square: Square, line: ServerLine, columns: Columns, ground: str, look: Look) -> Piece:
    color = look.palette.vermilion if square.trouble and line.up else look.role(square.role)
    news = square.age < OLD
    under = look.tint(ground, color, 0.35 * (1 - square.age)) if news else ground
    loud = square.role not in USUAL and line.up
    text = _fitted(square.role, square.numbers, look.glyphs, columns.room)
    style = ink(color, under, bold=loud or news, underline=news)
    return Piece(f"{text:<{columns.each}}", style, node=line.node)


@lru_cache(maxsize=4096)
def _fitted(role: Role, numbers: tuple[str, ...], glyphs: Glyphs, room: int) -> str:
    return first_that_fits(square_words(role, numbers, glyphs), room)


def square_words(role: Role, numbers: tuple[str, ...], glyphs: Glyphs) -> tuple[str, ...]:
    """The state of a server, from the longest text to the shortest."""
    glyph, word = glyphs.roles[role], role.value
    if role is Role.DOWN:
        return f"{glyph} {word}", glyph
    whole, first = " ".join(numbers), numbers[0] if numbers else ""
    long = (f"{glyph} {word} {whole}".strip(), f"{glyph} {word} {first}".strip())
    bare = re.sub("^leads | keys?$| in sync$", "", first)
    counts = (f"{glyph} {whole}", f"{glyph} {first}", f"{glyph} {bare}")
    short = (*counts, f"{glyph} {word}") if role in USUAL and whole else (f"{glyph} {word}", *counts)
    return (*long, *short, glyph)


# ---------------------------------------------------------------- clients


def clients_heading(columns: Columns, look: Look) -> Line:
    """What the signs in the lines of the clients mean."""
    glyphs = look.glyphs
    words = f"{glyphs.good} answered  {glyphs.ellipsis} running  {glyphs.kinds[Kind.REFUSAL]} failed  ? unknown"
    return Line((Piece(" " * columns.name + words, look.on_panel(look.palette.dim)),))


def client_line(line: ClientLine, columns: Columns, look: Look) -> Line:
    """The line of a client."""
    colors, glyphs = look.palette, look.glyphs
    name = clip(line.node, columns.name - 4, glyphs.ellipsis)
    pieces = [
        Piece(glyphs.roles[Role.CLIENT], look.on_panel(colors.gold)),
        Piece(
            f"{name:<{columns.name - 1}}",
            look.on_panel(colors.bright if line.up else colors.grey, True),
            node=line.node,
        ),
    ]
    for asking in line.askings[: columns.count]:
        text = first_that_fits(asking_words(asking, line.up, look), columns.room)
        color = colors.grey if asking is None or not line.up else colors.vermilion if asking.state else colors.dim
        color = colors.gold if asking is not None and line.up and asking.unknown and not asking.state else color
        pieces.append(Piece(f"{text:<{columns.each}}", look.on_panel(color), node=line.node))
    return Line(tuple(pieces))


def asking_words(asking: Asking | None, up: bool, look: Look) -> tuple[str, ...]:
    """How requests ended, from the longest text to the shortest."""
    if not up or asking is None:
        return ("down" if not up else "", "")
    glyphs = look.glyphs
    waits = f" {glyphs.ellipsis}{asking.waiting}" if asking.waiting else ""
    otherwise, unknown = glyphs.otherwise(asking.refused, asking.unknown), glyphs.otherwise(0, asking.unknown)
    done = f"{glyphs.good}{asking.done:,}"
    state = (f"{asking.state} {done}{otherwise}", f"{asking.state} {done}{unknown}", asking.state)
    return (
        *(state if asking.state else ()),
        f"{done}{waits}{otherwise}",
        f"{done}{otherwise}",
        f"{done}{unknown}",
        done,
        f"{glyphs.good}{asking.done // 1000}k",
        "",
    )
