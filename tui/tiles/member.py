"""Describes how one machine appears in a service's picture, and draws its elements.

A system's tile builds a `Member` for each server, often with `leaders` and `candidate`. `as_shown` then removes what a
lesson hides. The `draw_` functions paint a member's *chip* (its name on a coloured background), its election timer and
its votes. `draw_rows` and `draw_state` list the servers one to a row, with a *wall* wherever the network is
partitioned.

To *follow* a request, or a service's reaction to a fault, is to watch it step by step. A *calm* picture omits details
that its outcome does not need, and a *staged* one belongs to a lesson.

`Canvas.explain` adds a symbol to the legend in the help, and `Canvas.sign` both draws and explains one. In the palette,
`vermilion` marks a problem, `gold` waiting and `mint` success.
"""

from __future__ import annotations

from collections.abc import Callable
from math import ceil
from typing import NamedTuple

from rich.cells import cell_len

from algorithms.machine import counted
from playground.health import ServiceState
from playground.system_api import Tone
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene

WALL = "a network partition, which blocks messages between servers"
"""The legend's text for a wall."""

NEARLY_OUT = 0.2
"""The remaining fraction below which a timer is drawn in the warning colour."""

SHORTER = (
    ("votes for", "for"),
    ("promised", "for"),
    ("writing to disk", "writing"),
    ("not on disk", "unsaved"),
    (" partitions", ""),
    (" partition", ""),
    ("wants to lead", "wants votes"),
)
"""The abbreviations that `abbreviate` tries, as pairs of a phrase and its replacement."""

_MAX_SPACED_TALLY = 7
"""The most symbols that a tally draws with gaps between them."""

_ROW_TIMER_WIDTH = 8
"""The maximum width of a timer's bar in a list of servers."""

_MIN_LABELLED_WALL = 15
"""The width from which a horizontal wall has a label."""

_COUNTDOWN_IN_SECONDS = 999_000
"""The microseconds from which a countdown is written in seconds, so that it never rounds up to `1000 ms`."""

_WALL_ROW = ""
"""Stands for a wall among the names that `rows_of` returns."""

# The fraction of a colour that is mixed into the canvas's background.
_DIM_CHIP_TINT = 0.14
_FILLED_TINT = 0.4
_DRAINED_TINT = 0.1
_WALL_TINT = 0.8


class Tally(NamedTuple):
    """The votes that a candidate has received so far."""

    granted: tuple[str, ...]
    """The servers that have voted for the candidate."""
    refused: tuple[str, ...]
    """The servers that have rejected the candidate."""
    voters: int
    needed: int
    """The number of granted votes that wins the election."""
    is_joint: bool = False
    """Whether both the old and the new voters of a membership change must agree."""
    is_pre_vote: bool = False

    def words(self, noun: str) -> str:
        """Format the tally, for example as `2 of 5 votes` if `noun` is "votes"."""
        return f"{len(self.granted)} of {self.voters} {noun}"


class Member(NamedTuple):
    """The appearance of one server or client in a picture.

    A member is drawn as its name, above its `caption` or its `timer`. If there is room, the `badge` is drawn beside the
    name, and the `remark` or the `tally` below the caption. Otherwise a remark replaces the caption.
    """

    name: str
    caption: str = ""
    sign: str = ""
    """A symbol for the machine's role, such as the leader's crown."""
    meaning: str = ""
    """The legend's explanation of `sign`."""
    timer: float | None = None
    """The remaining fraction of the election timer, which is drawn as a bar in place of the caption."""
    loud: bool = False
    """Whether the caption is emphasized, in bold and in the machine's colour."""
    ill: bool = False
    """Whether the caption reports a problem, and is drawn in the warning colour."""
    badge: str = ""
    """A label beside the name, such as `term 2`."""
    remark: str = ""
    """What the machine is doing or has just done, such as `votes for n2`."""
    tone: Tone = "plain"
    """Determines the colour of the remark."""
    tally: Tally | None = None
    short_badge: str = ""
    """Replaces `badge` in a small picture. The legend explains its first letter as `badge_noun`."""
    badge_noun: str = ""
    has_answered: bool = False
    """Whether the remark is this machine's response to a candidate."""
    acts: bool = False
    """Whether the machine is involved in the latest step that the user is following."""
    countdown: int | None = None
    """The microseconds left on the `timer`, if they are to be written on its bar."""
    is_dim: bool = False
    """Whether the chip is muted, so that a client does not outshine the servers."""
    notes: tuple[str, ...] = ()
    """Further rows below the caption, for a graph that has `note_rows`."""
    role: str = ""
    """The machine's role, if the caption is a vote count instead. Only a card has rows for both."""

    @property
    def has_bare_timer(self) -> bool:
        """Whether the timer is a bar without text, which a heading or a legend must therefore explain."""
        return self.timer is not None and self.countdown is None

    def numbered(self, noun: str, number: int | str) -> Member:
        """Return a copy with a badge such as `term 2`, and a short badge such as `t2`."""
        return self._replace(badge=f"{noun} {number}", short_badge=f"{noun[0]}{number}", badge_noun=noun)

    def color(self, canvas: Canvas) -> str:
        """Return the colour of the caption."""
        if self.ill or not canvas.is_up(self.name):
            return canvas.colors.vermilion
        return canvas.color_of(self.name) if self.loud else canvas.colors.dim

    def remark_color(self, canvas: Canvas) -> str:
        """Return the colour of the remark."""
        colors = canvas.colors
        return {"plain": colors.text, "waiting": colors.gold, "good": colors.mint, "bad": colors.vermilion}[self.tone]


def leaders(canvas: Canvas, state: ServiceState, word: str = "leader", quorum: str = "quorum") -> dict[str, Member]:
    """Return a member for each server that considers itself the leader, by name.

    A leader is marked as old if another server leads in a later term, or if it cannot lead (`works` is false) and a
    later term has had a leader. `word` and `quorum` are the system's own terms for a leader and a quorum.
    """
    crown = canvas.look.glyphs.roles[Role.LEADER]
    elections = state.timeline.elected
    last_elected = elections[-1] if elections else None  # This server may be down by now.

    members = {}
    for leader in state.leaders:
        member = Member(leader.node, caption=word, sign=crown, meaning=f"a {word}", loud=True)
        has_newer_rival = leader.term < state.leaders[0].term
        was_replaced = not leader.works and last_elected is not None and last_elected.term > leader.term
        if has_newer_rival or was_replaced:
            member = member._replace(caption=f"old {word}", ill=True)
        elif not leader.works and state.servers.runs(leader.node):
            member = member._replace(remark=f"no {quorum}", tone="bad")
        members[leader.node] = member
    return members


def candidate(canvas: Canvas, name: str, caption: str, tally: Tally | None = None) -> Member:
    """Return the member for a server that is trying to become the leader. A paused server gets no tally."""
    if canvas.machines[name].paused:
        return Member(name, "paused", ill=True)
    meaning = "a candidate in an election"
    if tally is not None and tally.is_pre_vote:
        meaning = "a pre-candidate, which starts an election only if enough other nodes have also lost the leader"
    sign = canvas.look.glyphs.roles[Role.CANDIDATE]
    return Member(name, caption, sign=sign, meaning=meaning, loud=True, tally=tally)


def as_shown(scene: Scene, member: Member) -> Member:
    """Return the member as it should be drawn: without hidden details, and with its part in what the user follows."""
    member = _without_hidden_details(scene, member)
    if scene.followed is None:
        dims_clients = scene.is_calm or scene.moment.aim.is_staged
        return member._replace(is_dim=dims_clients and member.name not in scene.moment.servers)

    member = member._replace(acts=member.name in scene.followed.acting)
    remark = scene.followed.remark(member.name)
    return member if remark is None else member._replace(remark=remark.text, tone=remark.tone)


def _without_hidden_details(scene: Scene, member: Member) -> Member:
    """Remove the term, the timer and the votes from a member, as far as the lesson's page hides them."""
    if member.badge_noun and not scene.shows("terms"):
        member = member._replace(badge="", short_badge="", badge_noun="")
    if member.timer is not None and not scene.shows("timers"):
        member = member._replace(timer=None, countdown=None, caption=member.caption or "follower")
    if member.tally and not scene.shows("votes"):
        has_won = len(member.tally.granted) >= member.tally.needed
        member = member._replace(tally=None, role="", timer=None, caption="elected" if has_won else "candidate")
    if member.has_answered and not scene.shows("votes"):
        member = member._replace(remark="")
    return member


def abbreviate(text: str, width: int) -> str:
    """Abbreviate a caption or a remark to at most `width` columns. It is truncated only if no abbreviation fits.

    The candidates are tried in the order in which they are listed. They depend on the exact wording of the systems'
    captions, so rewording a caption may silently disable its abbreviation.
    """
    first_clause = text.partition(", ")[0]
    compact = first_clause.replace(" of ", "/")
    wordings = [text, first_clause, compact]
    wordings += [compact.replace(phrase, abbreviation) for phrase, abbreviation in SHORTER]

    if compact.endswith("pre-votes"):
        wordings.append("pre-vote")  # A bare count would be mistaken for real votes.
    if compact[:1].isdigit() and "/" in compact:
        wordings.append(compact.split()[0])  # The bare count, such as "2/5".
    if text.startswith("no: voted"):
        wordings.append(text.removeprefix("no: "))
    if text.startswith("no: "):
        wordings += ["rejects vote", "votes no"]
    if "=" in text and text.endswith(" on disk"):
        wordings.append("on disk")
    wordings.append(text.rpartition(": ")[2])  # A client's state without its request.

    for wording in wordings:
        if cell_len(wording) <= width:
            return wording
    return clip(text, width)


def draw_chip(canvas: Canvas, middle: int, y: int, member: Member, badge: str) -> tuple[int, int]:
    """Draw the member's name, sign and `badge`, centred on the column `middle`.

    Return the first column used, and the column after the last.
    """
    sign = member.sign if canvas.is_up(member.name) else ""
    badge_text = f" {badge}" if badge else ""
    start = canvas.start_of(middle, len(member.name) + 2 + len(sign) + len(badge_text))
    if member.is_dim:
        end = draw_dim_chip(canvas, start, y, member.name)
    else:
        end = canvas.chip(start, y, member.name, f" {sign}")

    if sign:
        canvas.explain(sign, canvas.colors.text, member.meaning)
    if member.acts and start > 0:
        start = mark_acting(canvas, start - 1, y) - 1  # The marker extends the chip by one column to the left.
    if badge_text:
        end = canvas.text(end, y, badge_text)
    return start, end


def draw_dim_chip(canvas: Canvas, x: int, y: int, name: str) -> int:
    """Draw a muted chip, so that a client does not outshine the servers. Return the column after the chip.

    A machine that is down or paused gets its usual chip.
    """
    machine = canvas.machines.get(name)
    if machine is not None and (machine.paused or not machine.up):
        return canvas.chip(x, y, name)

    canvas.target(x, y, len(name) + 2, "node", name)
    background = mix(canvas.ground, canvas.colors.text, _DIM_CHIP_TINT)
    return canvas.put(x, y, f" {name} ", ink(canvas.colors.text, background))


def mark_acting(canvas: Canvas, x: int, y: int) -> int:
    """Draw the marker that precedes the name of a machine in the latest step. Return the column after the marker."""
    return canvas.sign(x, y, "»", canvas.colors.gold, "a node involved in the latest step or caption")


def draw_timer(canvas: Canvas, x: int, y: int, width: int, member: Member) -> int:
    """Draw the member's election timer as a draining bar, and return the column after the bar."""
    remaining = member.timer or 0.0
    member_color = canvas.color_of(member.name)
    meaning = "an election timer: heartbeats reset it, and the node starts an election when it expires"
    canvas.explain(canvas.look.glyphs.bar_full, member_color, meaning)
    bar_color = canvas.colors.vermilion if remaining < NEARLY_OUT else member_color
    return canvas.bar(x, y, width, remaining, bar_color)


def countdown_words(left: int, width: int) -> str:
    """Format the microseconds `left` until a server starts an election, in the longest wording that fits `width`."""
    time = f"{ceil(left / 1_000)} ms" if left < _COUNTDOWN_IN_SECONDS else f"{left / 1e6:.1f} s"
    compact_time = time.replace(" ", "")
    wordings = (f"vote in {time}", f"vote: {time}", f"vote: {compact_time}")
    return next((wording for wording in wordings if len(wording) <= width), time)


def draw_countdown(canvas: Canvas, x: int, y: int, words: str, member: Member) -> int:
    """Write `words` on a bar that drains with the member's election timer, and return the column after the text."""
    member_color = canvas.color_of(member.name)
    filled_style = ink(canvas.colors.bright, mix(canvas.ground, member_color, _FILLED_TINT))
    drained_style = ink(canvas.colors.text, mix(canvas.ground, member_color, _DRAINED_TINT))
    filled_length = ceil((member.timer or 0.0) * len(words))
    x = canvas.put(x, y, words[:filled_length], filled_style)
    return canvas.put(x, y, words[filled_length:], drained_style)


def draw_tally(canvas: Canvas, middle: int, y: int, tally: Tally) -> tuple[int, int]:
    """Draw a symbol for each voter, with a line after the number of votes needed to win, centred on `middle`.

    Return the first column used, and the column after the last.
    """
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    pending_count = max(0, tally.voters - len(tally.granted) - len(tally.refused))
    symbols = [(glyphs.block, canvas.color_of(name)) for name in tally.granted]
    symbols += [(glyphs.open_block, colors.dim)] * pending_count
    symbols += [("✕", colors.vermilion)] * len(tally.refused)
    symbols.insert(tally.needed, (glyphs.separator, colors.bright))

    gap = " " if len(symbols) <= _MAX_SPACED_TALLY else ""
    start = canvas.start_of(middle, len(symbols) * (1 + len(gap)) - len(gap))
    x = start
    for symbol, color in symbols:
        x = canvas.text(x, y, symbol + gap, color)

    sample = gap.join(symbol for symbol, _ in symbols)
    canvas.explain(sample, colors.text, "votes in the voters' colours; a candidate that reaches the line has won")
    return start, x


def draw_voters(row: Canvas, member: Member) -> None:
    """Write how many more votes the member needs and, if there is room, which servers have voted for it."""
    assert member.tally is not None, f"{member.name} is in no election."
    granted = member.tally.granted
    noun = "pre-vote" if member.tally.is_pre_vote else "vote"
    missing = member.tally.needed - len(granted)
    if missing > 0 and not member.tally.is_joint:
        wordings = [f"needs {counted(missing, f'more {noun}')}", f"lacks {counted(missing, noun)}"]
    else:
        wordings = [f"has {counted(len(granted), noun)}"]

    x = row.name(0, 0, member.name) + 1
    x = row.text(x, 0, first_fit(wordings, row.width - x) or wordings[-1])
    voters = f" ({' '.join(granted)} voted)"
    if granted and x + len(voters) <= row.width:
        row.text(x, 0, voters)


def wall_column(canvas: Canvas, x: int, top: int, height: int) -> None:
    """Draw a network partition as a vertical wall in the column `x`."""
    for y in range(top, top + height):
        canvas.sign(x, y, "╳", canvas.colors.vermilion, WALL)


def wall_row(canvas: Canvas, y: int) -> None:
    """Draw a network partition as a horizontal wall across the row `y`, with a label if there is room."""
    canvas.explain("╳", canvas.colors.vermilion, WALL)
    canvas.text(0, y, "╳" * canvas.width, mix(canvas.ground, canvas.colors.vermilion, _WALL_TINT))
    if canvas.width >= _MIN_LABELLED_WALL:
        canvas.centred(canvas.width // 2, y, " partition ", canvas.colors.vermilion, bold=True)


def rows_of(scene: Scene, height: int) -> list[str]:
    """Return the servers to list in `height` rows, grouped by side of a partition. An empty name stands for a wall.

    If rows are short, the walls are omitted first. If the servers still do not fit, the leader, the selected server
    and those that are not running or not on the first side have priority. One row is then left free to count the rest.
    """
    rows: list[str] = []
    for side in scene.topology.sides:
        if rows:
            rows.append(_WALL_ROW)
        rows += side.servers
    if len(rows) <= height:
        return rows

    servers = [name for name in rows if name != _WALL_ROW]
    if len(servers) <= height:
        return servers

    healthy = [name for name in scene.topology.sides[0].servers if scene.timeline.servers.runs(name)]

    def priority(name: str) -> tuple[bool, bool, bool]:
        # False sorts before True.
        return name != scene.timeline.leader, name != scene.selected, name in healthy

    ranked = sorted(servers, key=priority)
    listed = ranked[: max(0, height - 1)]
    return [name for name in servers if name in listed]


def draw_rows(canvas: Canvas, scene: Scene, draw: Callable[[Canvas, str], None]) -> None:
    """List the servers, one to a row. `draw` is called with the rest of each row and the server's name."""
    servers = scene.moment.servers
    rows = rows_of(scene, canvas.height)
    name_width = max(map(len, servers), default=0) + 1
    for y, name in enumerate(rows):
        if name != _WALL_ROW:
            canvas.name(0, y, name)
            draw(canvas.part(name_width, y, canvas.width, 1), name)
        else:
            wall_row(canvas, y)

    omitted_count = len(servers) - len(rows)
    if omitted_count > 0:
        summary = f"and {omitted_count} more" if rows else f"{len(servers)} nodes"
        canvas.text(0, len(rows), summary)


def draw_state(row: Canvas, member: Member) -> None:
    """Fill a short row with the member's remark, timer or caption, followed by its short badge if there is room."""
    if row.machines[member.name].paused:
        member = Member(member.name, "paused", sign=member.sign, meaning=member.meaning, ill=True)
    width = row.width - 1
    badge_x = width - len(member.short_badge)

    if member.remark and not member.tally:
        x = row.text(0, 0, abbreviate(member.remark, width), member.remark_color(row))
    elif member.countdown is not None:
        x = draw_countdown(row, 0, 0, countdown_words(member.countdown, width), member)
    elif member.timer is not None:
        badge_gap = 1 if member.short_badge else 0
        x = draw_timer(row, 0, 0, min(_ROW_TIMER_WIDTH, badge_x - badge_gap), member)
    else:
        x = row.sign(0, 0, member.sign, row.color_of(member.name), member.meaning) if member.sign else 0
        x = row.text(x, 0, abbreviate(member.caption, width - x), member.color(row), bold=member.loud)

    if x < badge_x:
        row.text(badge_x, 0, member.short_badge)
