"""One server as a card: its name and its term, and below them its election timer, its role and its vote."""

from __future__ import annotations

from collections.abc import Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from rich.cells import cell_len

from playground.model import ServiceSpec
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.wrapping import wrap
from tui.frame.moment import Moment
from tui.frame.scene import Scene
from tui.tiles.cards.layout import LARGE
from tui.tiles.election import election_timer
from tui.tiles.member import Member, Tally, abbreviate, as_shown, draw_tally, draw_timer

QUIET_TINT = 0.09
LOUD_TINT = 0.24
"""The share of its server's colour that a card has. Those of a leader and a candidate stand out."""

SLOW = 10_000
"""In a frame that covers less virtual time than this (us), a timer can be watched as it runs down."""


class Rank(IntEnum):
    """What a card's rows say. A low card keeps the first of these."""

    LEADER = auto()
    NEWS = auto()
    CAPTION = auto()
    TIMER = auto()
    NOTE = auto()
    CANDIDATE = auto()
    """The word for the role, which the sign and the count of votes imply."""
    BOXES = auto()


class Row(NamedTuple):
    """A row below the name: words, the timer's bar, or a box for each vote."""

    rank: Rank
    words: str = ""
    color: str = ""
    is_bold: bool = False
    is_timer: bool = False
    tally: Tally | None = None

    def fitted(self, width: int) -> str:
        """The words in their longest form that fits."""
        if cell_len(self.words) > width:
            return abbreviate(self.words.replace("votes for", "voted"), width)
        return self.words


def cards_of(scene: Scene, members: Sequence[Member]) -> list[Member]:
    """The servers as their cards show them now, without what a lesson hides.

    At full speed, heartbeats refill the timers in most frames. Bars that followed each would only flicker, and cost the
    terminal bytes, so they are then read as seldom as the rest of the card.
    """
    is_slow = scene.time.stride < SLOW
    shares = _timers(scene.moment, scene.spec) if is_slow else scene.recent(_timers)
    cards = []
    for member in members:
        if member.timer is not None:
            member = member._replace(timer=shares.get(member.name, member.timer))
        cards.append(as_shown(scene, member))
    return cards


def _timers(moment: Moment, spec: ServiceSpec) -> dict[str, float]:
    """The share of its bar that each election timer has left.

    All bars have one scale, the longest timeout, so the shortest bar is that of the next server to time out.
    """
    longest = getattr(spec.settings, "election_timeout_longest", 0)
    shares = {}
    for name in moment.servers:
        if timer := election_timer(moment, spec.name, name):
            shares[name] = max(0, timer.left) / max(timer.whole, longest)
    return shares


def rows_of_card(canvas: Canvas, member: Member, height: int) -> list[Row]:
    """The most important rows that fit below the name, from top to bottom."""
    rows = _all_rows(canvas, member)
    by_rank = sorted(range(len(rows)), key=lambda place: rows[place].rank)
    return [rows[place] for place in sorted(by_rank[: height - 1])]


def _all_rows(canvas: Canvas, member: Member) -> list[Row]:
    colors = canvas.colors
    color = member.color(canvas)
    tally = member.tally
    is_paused = canvas.is_paused(member.name)
    rows = []
    if member.timer is not None and not is_paused:
        rows.append(Row(Rank.TIMER, is_timer=True))
    if member.role:
        rank = Rank.LEADER if member.sign == canvas.look.glyphs.roles[Role.LEADER] else Rank.CANDIDATE
        rows.append(Row(rank, member.role, color, member.loud))
    if member.caption:
        rows.append(Row(Rank.CAPTION, member.caption, color, member.loud))
    if tally is not None:
        rows.append(Row(Rank.BOXES, tally=tally))
    if is_paused and member.caption != "paused":
        rows.append(Row(Rank.NEWS, "paused", colors.vermilion))
    rows += [Row(Rank.NOTE, line, colors.text) for note in member.notes for line in wrap(note, canvas.width)]
    if member.remark:
        is_refusal = member.has_answered and member.tone == "bad"  # No fault, and red would look like one.
        tone = colors.gold if is_refusal else member.remark_color(canvas)
        rank = Rank.NEWS if tally is None else Rank.NOTE
        rows.append(Row(rank, member.remark, tone, member.tone != "plain"))
    return rows


def draw_card(box: Canvas, scene: Scene, member: Member, badge: str) -> int:
    """Draw the card from the top of its box, and return the rows that it fills.

    Most frames change no card, so each is painted again only once its words change or its bar loses half a cell.
    """
    if member.timer is not None:
        halves = 2 * (box.width - 2 * _margin(box))
        member = member._replace(timer=(int(member.timer * halves) + 0.1) / halves)  # Clear of rounding errors.
    key = (member, badge, box.width, box.height, box.look, box.ground, box.machines.get(member.name))
    card = scene.cached(("card", member.name), key, lambda: _painted(box, member, badge))
    box.paste(card)
    return card.height


def _painted(box: Canvas, member: Member, badge: str) -> Canvas:
    rows = rows_of_card(box, member, box.height)
    card = Canvas.blank(box.width, 1 + len(rows), box.look, box.machines, ground_of(box, member))
    _draw_heading(card, member, badge)
    margin = _margin(card)
    for y, row in enumerate(rows, 1):
        if row.is_timer:
            draw_timer(card, margin, y, card.width - 2 * margin, member)
        elif row.tally is not None:
            draw_tally(card, card.width // 2, y, row.tally)
        else:
            card.centred(card.width // 2, y, row.fitted(card.width), row.color, row.is_bold)
    return card


def _margin(card: Canvas) -> int:
    return int(card.width >= LARGE)


def ground_of(canvas: Canvas, member: Member) -> str:
    """The card's background."""
    is_up = canvas.is_up(member.name)
    color = canvas.color_of(member.name) if is_up else canvas.colors.grey
    is_loud = is_up and member.loud and not member.ill
    return canvas.look.tint(canvas.ground, color, LOUD_TINT if is_loud else QUIET_TINT)


def _draw_heading(card: Canvas, member: Member, badge: str) -> None:
    """The name in the left corner, and the term in the right one. A long name gives way to the term.

    The name stands at the edge even without a term, so that a lesson's arrow can point at it from outside.
    """
    end = draw_name(card.part(0, 0, card.width - cell_len(badge), 1), member)
    margin = int(card.width - end - cell_len(badge) >= 3)
    color = card.colors.bright if member.loud else card.colors.text
    card.text(card.width - margin - cell_len(badge), 0, badge, color, member.loud)


def draw_name(canvas: Canvas, member: Member) -> int:
    """The server's chip with the sign of its role. Returns the column after it."""
    if not member.sign or not canvas.is_up(member.name):
        return canvas.chip(0, 0, member.name)
    canvas.explain(member.sign, canvas.colors.text, member.meaning)
    return canvas.chip(0, 0, member.name, member.sign)


def badges_of(members: Sequence[Member], width: int) -> tuple[dict[str, str], str]:
    """Each server's `term 2`, or `t2` for all if one card is too narrow; and then a key to that, such as `t: term`."""
    numbered = [member for member in members if member.badge]
    if all(len(member.name) + 2 + len(member.badge) <= width for member in numbered):
        return {member.name: member.badge for member in numbered}, ""
    noun = numbered[0].badge_noun
    return {member.name: member.short_badge for member in numbered}, f"{noun[0]}: {noun}"
