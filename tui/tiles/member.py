"""A machine as a picture shows it, and the rows that list the servers."""

from __future__ import annotations

from collections.abc import Callable
from math import ceil
from typing import NamedTuple

from rich.cells import cell_len

from playground.session.plugin.followed import Tone
from playground.status.state import ServiceState
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene

WALL = "a network partition, which blocks messages between servers"

NEARLY_OUT = 0.2
"""Below this share, a timer is drawn as a warning."""

SHORTER = (
    ("votes for", "for"), ("promised", "for"), ("writing to disk", "writing"), ("not on disk", "unsaved"),
    (" partitions", ""), (" partition", ""), ("wants to lead", "wants votes"),
)  # fmt: skip


class Tally(NamedTuple):
    """The votes of an election so far. `needed` of the `voters` decide it."""

    granted: tuple[str, ...]
    refused: tuple[str, ...]
    voters: int
    needed: int
    is_joint: bool = False
    is_pre_vote: bool = False

    def words(self, noun: str) -> str:
        """`2 of 5 votes`."""
        return f"{len(self.granted)} of {self.voters} {noun}"


class Member(NamedTuple):
    """A machine in a picture.

    `sign` marks a role, and `meaning` explains it in the legend. A `loud` caption is news; an `ill` one is trouble.

    `timer` is the share of its timer's bar that is left. It is drawn in place of the caption. With room to spare,
    the `badge` stands beside the name, and the `remark` or the `tally` below the caption. Otherwise a remark replaces
    the caption.
    """

    name: str
    caption: str = ""
    sign: str = ""
    meaning: str = ""
    timer: float | None = None
    loud: bool = False
    ill: bool = False
    badge: str = ""
    remark: str = ""
    tone: Tone = "plain"
    tally: Tally | None = None
    short_badge: str = ""
    """For a picture without room for the `badge`. The legend explains its first letter as `badge_noun`."""
    badge_noun: str = ""
    has_answered: bool = False
    """Whether the remark is its answer to a candidate."""
    acts: bool = False
    """Whether the newest step of what is followed is about it."""
    countdown: int | None = None
    """The time that its `timer` has left (us), if that is to be written on the bar."""
    is_dim: bool = False
    notes: tuple[str, ...] = ()
    """Rows below the caption, in a graph that has `note_rows`."""
    role: str = ""
    """What it is, if its caption counts votes. Only a card has a row for both."""

    @property
    def has_bare_timer(self) -> bool:
        """Whether its timer is a bar without words, which a heading or a legend must name."""
        return self.timer is not None and self.countdown is None

    def numbered(self, noun: str, number: int | str) -> Member:
        """With a badge such as `term 2`, or `t2` for short."""
        return self._replace(badge=f"{noun} {number}", short_badge=f"{noun[0]}{number}", badge_noun=noun)

    def color(self, canvas: Canvas) -> str:
        """The colour of the caption."""
        if self.ill or not canvas.is_up(self.name):
            return canvas.colors.vermilion
        return canvas.color_of(self.name) if self.loud else canvas.colors.dim

    def remark_color(self, canvas: Canvas) -> str:
        colors = canvas.colors
        return {"plain": colors.text, "waiting": colors.gold, "good": colors.mint, "bad": colors.vermilion}[self.tone]


def leaders(canvas: Canvas, state: ServiceState, word: str = "leader", quorum: str = "quorum") -> dict[str, Member]:
    """The servers that believe that they lead. One is wrong if another was elected later."""
    crown = canvas.look.glyphs.roles[Role.LEADER]
    found = {}
    latest = state.timeline.elected[-1:]  # It may be down by now.
    for leader in state.leaders:
        member = Member(leader.node, word, crown, f"a {word}", loud=True)
        if leader.term < state.leaders[0].term or (not leader.works and any(it.term > leader.term for it in latest)):
            member = member._replace(caption=f"old {word}", ill=True)
        elif not leader.works and state.servers.runs(leader.node):
            member = member._replace(remark=f"no {quorum}", tone="bad")
        found[leader.node] = member
    return found


def candidate(canvas: Canvas, name: str, caption: str, tally: Tally | None = None) -> Member:
    """A server that is trying to become the leader. One that is paused counts nothing."""
    if canvas.machines[name].paused:
        return Member(name, "paused", ill=True)
    meaning = "a candidate in an election"
    if tally is not None and tally.is_pre_vote:
        meaning = "a pre-candidate, which starts an election only if enough other nodes have also lost the leader"
    return Member(name, caption, canvas.look.glyphs.roles[Role.CANDIDATE], meaning, loud=True, tally=tally)


def as_shown(scene: Scene, member: Member) -> Member:
    """The member without the details that a lesson hides, and with its part in what is followed."""
    if member.badge_noun and not scene.shows("terms"):
        member = member._replace(badge="", short_badge="", badge_noun="")
    if member.timer is not None and not scene.shows("timers"):
        member = member._replace(timer=None, countdown=None, caption=member.caption or "follower")
    if member.tally and not scene.shows("votes"):
        has_won = len(member.tally.granted) >= member.tally.needed
        member = member._replace(tally=None, role="", timer=None, caption="elected" if has_won else "candidate")
    if member.has_answered and not scene.shows("votes"):
        member = member._replace(remark="")
    if scene.followed is None:
        is_quiet = scene.is_calm or scene.moment.aim.is_staged
        return member._replace(is_dim=is_quiet and member.name not in scene.moment.servers)
    member = member._replace(acts=member.name in scene.followed.acting)
    remark = scene.followed.remark(member.name)
    return member if remark is None else member._replace(remark=remark.text, tone=remark.tone)


def fitting(text: str, width: int) -> str:
    """A caption or a remark in its longest wording that fits. Only one that has no shorter wording loses letters."""
    tight = text.partition(", ")[0].replace(" of ", "/")
    wordings = (text, text.partition(", ")[0], tight, *(tight.replace(*substitution) for substitution in SHORTER))
    wordings += ("pre-vote",) if tight.endswith("pre-votes") else ()  # A bare count would be taken for votes.
    wordings += (tight.split()[0],) if tight[:1].isdigit() and "/" in tight else ()
    wordings += (text.removeprefix("no: "),) if text.startswith("no: voted") else ()
    wordings += ("says no",) if text.startswith("no: ") else ()
    wordings += ("on disk",) if "=" in text and text.endswith(" on disk") else ()
    wordings += (text.rpartition(": ")[2],)  # A client's state without its request.
    return next((wording for wording in wordings if cell_len(wording) <= width), clip(text, width))


def draw_chip(canvas: Canvas, middle: int, y: int, member: Member, badge: str) -> tuple[int, int]:
    """Draw the member's name around the column `middle`. Returns its first column, and the one after it."""
    sign = member.sign if canvas.is_up(member.name) else ""
    x = canvas.start_of(middle, len(member.name) + 2 + len(sign) + (len(badge) + 1 if badge else 0))
    end = draw_dim_chip(canvas, x, y, member.name) if member.is_dim else canvas.chip(x, y, member.name, f" {sign}")
    if sign:
        canvas.explain(sign, canvas.colors.text, member.meaning)
    if member.acts and x:
        x = mark_acting(canvas, x - 1, y) - 1
    return x, canvas.text(end, y, f" {badge}") if badge else end


def draw_dim_chip(canvas: Canvas, x: int, y: int, name: str) -> int:
    """A client in a calm picture, where bright chips would outshine the servers. Returns the column after it."""
    machine = canvas.machines.get(name)
    if machine is not None and (machine.paused or not machine.up):
        return canvas.chip(x, y, name)
    canvas.target(x, y, len(name) + 2, "node", name)
    return canvas.put(x, y, f" {name} ", ink(canvas.colors.text, mix(canvas.ground, canvas.colors.text, 0.14)))


def mark_acting(canvas: Canvas, x: int, y: int) -> int:
    """Point at the name that follows, and return its column."""
    return canvas.sign(x, y, "»", canvas.colors.gold, "a node involved in the latest step or caption")


def draw_timer(canvas: Canvas, x: int, y: int, width: int, member: Member) -> int:
    """Draw what is left of the member's election timer, and return the column after it."""
    left = member.timer or 0.0
    glyphs = canvas.look.glyphs
    meaning = "an election timer: heartbeats reset it, and the node starts an election when it expires"
    canvas.explain(glyphs.bar_full, canvas.color_of(member.name), meaning)
    return canvas.bar(x, y, width, left, canvas.colors.vermilion if left < NEARLY_OUT else canvas.color_of(member.name))


def countdown_words(left: int, width: int) -> str:
    """When a server will call a vote, in the longest wording that fits."""
    time = f"{ceil(left / 1_000)} ms" if left < 999_000 else f"{left / 1e6:.1f} s"
    wordings = (f"vote in {time}", f"vote: {time}", f"vote: {time.replace(' ', '')}")
    return next((wording for wording in wordings if len(wording) <= width), time)


def draw_countdown(canvas: Canvas, x: int, y: int, words: str, member: Member) -> int:
    """Write the words on a bar that drains with the member's election timer, and return the column after them."""
    colors = canvas.colors
    full = ceil((member.timer or 0.0) * len(words))
    x = canvas.put(x, y, words[:full], ink(colors.bright, mix(canvas.ground, canvas.color_of(member.name), 0.4)))
    return canvas.put(x, y, words[full:], ink(colors.text, mix(canvas.ground, canvas.color_of(member.name), 0.1)))


def draw_tally(canvas: Canvas, middle: int, y: int, tally: Tally) -> tuple[int, int]:
    """A dot for each voter, and a line after those that are needed. Returns the first column and the one after it."""
    colors = canvas.colors
    glyphs = canvas.look.glyphs
    silent = max(0, tally.voters - len(tally.granted) - len(tally.refused))
    dots = [
        *((glyphs.block, canvas.color_of(name)) for name in tally.granted),
        *[(glyphs.open_block, colors.dim)] * silent,
        *[("✕", colors.vermilion)] * len(tally.refused),
    ]
    dots.insert(tally.needed, (glyphs.separator, colors.bright))
    gap = " " if len(dots) < 8 else ""
    x = begin = canvas.start_of(middle, len(dots) * (1 + len(gap)) - len(gap))
    for sign, color in dots:
        x = canvas.text(x, y, sign + gap, color)
    sample = gap.join(sign for sign, _ in dots)
    canvas.explain(sample, colors.text, "votes in the voters' colours; a candidate that reaches the line has won")
    return begin, x


def draw_voters(row: Canvas, member: Member) -> None:
    """Who backs a candidate or a new leader, by name, and an open box for each vote that it still needs."""
    assert member.tally is not None, f"{member.name} is in no election."
    granted = member.tally.granted
    box = row.look.glyphs.open_block
    x = row.name(row.text(0, 0, "for "), 0, member.name)
    x = row.text(x, 0, ": ")
    for name in granted:
        x = row.chip(x, 0, name, "", "") + 1
    for _ in range(member.tally.needed - len(granted)):
        x = row.sign(x, 0, box, row.colors.text, "a vote that a candidate still needs") + 1


def wall_column(canvas: Canvas, x: int, top: int, height: int) -> None:
    for y in range(top, top + height):
        canvas.sign(x, y, "╳", canvas.colors.vermilion, WALL)


def wall_row(canvas: Canvas, y: int) -> None:
    canvas.explain("╳", canvas.colors.vermilion, WALL)
    canvas.text(0, y, "╳" * canvas.width, mix(canvas.ground, canvas.colors.vermilion, 0.8))
    if canvas.width > 14:
        canvas.centred(canvas.width // 2, y, " partition ", canvas.colors.vermilion, bold=True)


def rows_of(scene: Scene, height: int) -> list[str]:
    """The servers that fit into so many rows, side by side of a partition. An empty name stands for a wall.

    If not all fit, the leader, the selected one and those with a fault come first, and a row counts the others.
    """
    rows: list[str] = []
    for side in scene.topology.sides:
        rows += [*([""] if rows else []), *side.servers]
    if len(rows) > height:
        rows = [name for name in rows if name]
    if len(rows) <= height:
        return rows
    well = [name for name in scene.topology.sides[0].servers if scene.timeline.servers.runs(name)]
    by_rank = sorted(rows, key=lambda name: (name != scene.timeline.leader, name != scene.selected, name in well))
    kept = by_rank[: max(0, height - 1)]
    return [name for name in rows if name in kept]


def draw_rows(canvas: Canvas, scene: Scene, draw: Callable[[Canvas, str], None]) -> None:
    """List the servers. `draw` fills the row after a server's name."""
    servers = scene.moment.servers
    shown = rows_of(scene, canvas.height)
    names = max(map(len, servers), default=0) + 1
    for y, name in enumerate(shown):
        if name:
            canvas.name(0, y, name)
            draw(canvas.part(names, y, canvas.width, 1), name)
        else:
            wall_row(canvas, y)
    if len(shown) < len(servers):
        canvas.text(0, len(shown), f"and {len(servers) - len(shown)} more" if shown else f"{len(servers)} nodes")


def draw_state(row: Canvas, member: Member) -> None:
    """Fill a short row with the member's remark, role or timer, and its term if that leaves room."""
    if row.machines[member.name].paused:
        member = Member(member.name, "paused", member.sign, member.meaning, ill=True)
    badge_at = row.width - 1 - len(member.short_badge)
    if member.remark and not member.tally:
        x = row.text(0, 0, fitting(member.remark, row.width - 1), member.remark_color(row))
    elif member.countdown is not None:
        x = draw_countdown(row, 0, 0, countdown_words(member.countdown, row.width - 1), member)
    elif member.timer is not None:
        x = draw_timer(row, 0, 0, min(8, badge_at - bool(member.short_badge)), member)
    else:
        x = row.sign(0, 0, member.sign, row.color_of(member.name), member.meaning) if member.sign else 0
        x = row.text(x, 0, fitting(member.caption, row.width - 1 - x), member.color(row), member.loud)
    if x < badge_at:
        row.text(badge_at, 0, member.short_badge)
