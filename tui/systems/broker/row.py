"""One partition's row: its leader, its followers, and the wire to its reader. News takes the place of the wire."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import inf
from typing import NamedTuple

from playground.systems.broker import BrokerLog, BrokerState
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.broker.hand_overs import former_leader, former_reader
from tui.systems.broker.partitions import Partition
from tui.systems.broker.readers import Group
from tui.systems.broker.replica_signs import draw_follower, draw_leader
from tui.tiles.member import draw_dim_chip

SOME_LAG = 5
"""Fewer unread records come and go in a healthy group."""

FLIGHT = 0.7
"""Seconds for which a record is shown on a wire. In truth it crosses too fast to be seen."""

UNSEEN_FLIGHT = 175_000
"""The virtual time that this takes at the usual pace (us), for what a jump has passed."""

LEAST_BAR = 3
LONGEST_BAR = 16
"""Columns of the bar that shows how far a new replica has come."""

LEAST_KEY = 7
LONGEST_KEY = 16
"""Columns for the user's key on the wire."""

DOWN = "an unavailable partition: writes get no response"
UNREAD = "consumer lag: records that the group still needs to read or reread"
HANDED_OVER = "a change of leader or consumer, from old (left) to new (right)"
OWN_KEY = "the partition of your key"
PROMISED = "the partition will be reassigned once its current consumer releases it"


class Columns(NamedTuple):
    """Where the parts of a row begin. A part that is left out begins where the next one does."""

    leader: int
    followers: int
    wire: int
    wire_end: int
    figures: Mapping[str, int]
    """By the heading of each figure: the column after it."""
    reader: int
    has_chips: bool


class News(NamedTuple):
    """A fact that stands in place of the wire, in ever fewer words."""

    wordings: tuple[str, ...]
    color: str
    """The name of a colour of the palette."""
    sign: str = ""
    meaning: str = ""
    """That of the `sign` in the words, for the legend."""
    progress: float | None = None
    """The full share of a bar that follows the words."""


class Row:
    """What is to be said of one partition. `own_key` is the user's key, if it belongs to this partition."""

    def __init__(self, scene: Scene, state: BrokerState, partition: Partition, group: Group, own_key: str = "") -> None:
        self.partition = partition
        self._own_key = own_key
        self._scene = scene
        self._state = state
        self._group = group
        found = group.reader_of(partition.key)
        self.reader = found.name if found else ""
        # A group that has neither offsets nor a coordinator does not tell which topics it reads.
        self._is_subscribed = found is not None or partition.key in group.positions or not group.positions
        self._lag = group.lags.get(partition.key, 0)
        self._is_read = bool(self.reader) and self._reaches_leader(self.reader)
        self._has_backlog = self._lag >= (SOME_LAG if self._is_read else 1)
        self._news = list(self._find_news())

    @property
    def urgency(self) -> int:
        """Where not all rows fit, those with the highest are shown."""
        if self._own_key:
            return 3
        if self.partition.is_down:
            return 2
        return 1 if self._news else 0

    def _reaches_leader(self, reader: str) -> bool:
        """A real client is no node of the world, so nothing is known to be in its way."""
        return reader not in self._state.world.nodes or self._state.servers.talk(reader, self.partition.record.leader)

    # ------------------------------------------------------------ news

    def _find_news(self) -> Iterator[News]:
        """The most important first."""
        partition = self.partition
        if partition.trouble:
            yield News(partition.trouble, "vermilion" if partition.is_down else "gold")
        if former := former_leader(self._scene, partition):
            yield _hand_over("leader", former, partition.record.leader)
        if heir := self._group.heir_of(partition.key):
            owner = self._group.owner_of(partition.key)
            name = owner.name if owner else "free"
            pair = f"{name} → {heir.name}"
            wordings = f"{pair} pending", f"{pair}…", f"{name}→{heir.name}…", f"→{heir.name}…"
            yield News(wordings, "gold", "→", PROMISED)
        elif self.reader and (former := former_reader(self._scene, self._group, partition.key, self.reader)):
            yield _hand_over("owner", former, self.reader)
        if takers := [name for name in partition.record.adding if name not in partition.record.in_sync_replicas]:
            yield self._copying(takers)

    def _copying(self, takers: Sequence[str]) -> News:
        """How far the slowest of the new replicas has come."""
        partition = self.partition
        key = partition.key
        if away := [name for name in takers if name in partition.away]:
            return News((f"cannot copy to {' '.join(away)}", "cannot copy", "stuck"), "gold")
        if not partition.is_led:
            return News(("cannot copy", "stuck"), "gold")
        start = self._state.start_of(key, partition.record.leader)
        records = self._state.end_of(key, partition.record.leader) - start
        copied = max(0, min(self._state.end_of(key, name) for name in takers) - start)
        return News(("copying", "copy"), "sky", progress=copied / records if copied < records else 1.0)

    # ------------------------------------------------------------ drawing

    def draw(self, canvas: Canvas, columns: Columns, label: str, is_chosen: bool) -> None:
        """Draw the row. If the canvas has a second line, further news stands there."""
        partition = self.partition
        line = canvas.part(0, 0, canvas.width, 1)
        line.target(0, 0, line.width, "item", partition.name)
        self._draw_label(line, label, is_chosen)
        draw_leader(line, columns.leader, 0, partition)
        self._draw_figures(line, columns)
        end = min(columns.wire_end, self._draw_reader(line, columns))
        followers = partition.followers if columns.followers < columns.wire else []
        # A partition that is being moved has more followers than the others, and its wire begins later.
        start = max(columns.wire, columns.followers + sum(len(name) + 2 for name in followers))
        wire = line.part(start, 0, end - start, 1)
        below = canvas.part(0, 1, canvas.width, 1)
        lacks_room = bool(partition.trouble) and not first_fit(partition.trouble, wire.width)
        if lacks_room and not below.height:
            _draw_over_followers(line, columns, end, self._news[0])
            return
        x = columns.followers
        for name in followers:
            x = draw_follower(line.part(0, 0, end, 1), x, 0, partition, name) + 1
        if lacks_room:
            self._draw_wire(wire, columns)
            _draw_news(_continuation(below, columns), self._news[0])
        elif self._news:
            _draw_news(wire, self._news[0])
            self._draw_second_line(below, columns)
        else:
            self._draw_wire(wire, columns)
            self._name_own_key(wire)

    def _name_own_key(self, wire: Canvas) -> None:
        """Write the user's key on an idle wire that has room for a part of it."""
        if self._own_key and not self._has_backlog and wire.width >= LEAST_KEY:
            name = clip(self._own_key, min(wire.width - 1, LONGEST_KEY))
            wire.text(0, 0, f"{wire.look.glyphs.chosen}{name}", wire.colors.bright, bold=True)

    def _draw_second_line(self, line: Canvas, columns: Columns) -> None:
        """What the first piece of news has displaced."""
        if not line.height:
            return
        if len(self._news) > 1:
            _draw_news(_continuation(line, columns), self._news[1])
        elif self._has_backlog and "lag" not in columns.figures:
            self._draw_wire(_continuation(line, columns), columns)

    def _draw_label(self, line: Canvas, label: str, is_chosen: bool) -> None:
        partition = self.partition
        is_chosen = is_chosen or bool(self._own_key)
        ground = mix(line.ground, line.colors.bright, 0.22) if is_chosen else line.ground
        style = ink(partition.color(line), ground, bold=partition.is_down, underline=is_chosen and line.look.monochrome)
        end = line.put(0, 0, label, style)
        if self._own_key:  # The sign of an outage can give way, because the row also has its reason in words.
            line.sign(end, 0, line.look.glyphs.chosen, line.colors.bright, OWN_KEY)
        elif partition.is_down and line.look.monochrome:
            line.sign(end, 0, "✕", line.colors.vermilion, DOWN)
        if partition.is_down and not line.look.monochrome:
            line.explain(label, style, DOWN)

    def _draw_figures(self, line: Canvas, columns: Columns) -> None:
        partition = self.partition
        figures = {"epoch": partition.record.leader_epoch}
        if partition.log is not None:
            figures["end"] = partition.log.log.end_offset
        if partition.log is not None and partition.is_led:  # Followers learn of the watermark late.
            figures["watermark"] = partition.log.high_watermark
        if self._is_subscribed:
            figures["lag"] = self._lag
        for name, right in columns.figures.items():
            if name in figures:
                text = _figure(figures[name])
                color = line.colors.gold if name == "lag" and self._lag >= SOME_LAG else ""
                line.text(right - len(text), 0, text, color)

    def _draw_reader(self, line: Canvas, columns: Columns) -> int:
        """Returns the column at which the wire must end."""
        if not self._is_subscribed or columns.reader == line.width:
            return columns.wire_end
        if self.reader and columns.has_chips:
            draw_dim_chip(line, columns.reader, 0, self.reader)
        elif self.reader:
            line.ailment(columns.reader - 1, 0, self.reader)
            line.name(columns.reader, 0, self.reader)
        else:
            return self._draw_no_reader(line, columns)
        return columns.wire_end

    def _draw_no_reader(self, line: Canvas, columns: Columns) -> int:
        """The word for a rebalance reaches into the wire. Returns the column at which that must end."""
        gold = line.colors.gold
        room = line.part(columns.reader, 0, line.width, 1)
        if not self._group.is_rebalancing or self._group.state is None:
            room.right(0, first_fit(("none", "-"), room.width), gold)
            return columns.wire_end
        if columns.figures or self._news:
            room.right(0, f"{line.look.glyphs.ellipsis} ", gold)
        if self._news:
            return columns.wire_end
        end = columns.wire_end if columns.figures else line.width
        words = first_fit(("rebalancing", "waits"), end - columns.wire)
        line.text(end - len(words), 0, words, gold)
        return end - len(words) - 1

    def _draw_wire(self, wire: Canvas, columns: Columns) -> None:
        """Unread records pile up on it. Otherwise the latest record travels along it."""
        colors = wire.colors
        if self._has_backlog:
            wordings = (f" {self._lag:,} unread", f" {_figure(self._lag)}")
            words = "" if "lag" in columns.figures else first_fit(wordings, wire.width - 1)
            pile = "▮" * min(self._lag, wire.width - len(words))
            wire.explain("▮", colors.gold, UNREAD)
            wire.text(0, 0, pile + words, colors.gold)
        elif self.reader and self.partition.trouble:
            wire.text(0, 0, "╌" * wire.width, colors.faint)
        elif self.reader and not self._is_read:
            wire.text(0, 0, "╌" * wire.width, colors.vermilion)
        elif self.reader and wire.width > 1:
            wire.text(0, 0, "─" * wire.width, colors.faint)
            if (share := self._flight()) < 1:
                wire.sign(int(share * wire.width), 0, "▮", colors.text, "records that a consumer has just fetched")

    def _flight(self) -> float:
        """How much of the wire the latest fetched records have covered; 1 or more if they have arrived."""
        scene = self._scene
        at = scene.log.read.get((self.reader, self.partition.key)) if isinstance(scene.log, BrokerLog) else None
        if at is None:
            return inf
        age = scene.time.age(at)
        return age / FLIGHT if age < inf else (scene.world.now - at) / UNSEEN_FLIGHT


def _hand_over(role: str, former: str, present: str) -> News:
    pair = f"{former} → {present}"
    compact = f"{former}→{present}"
    wordings = f"{role} {pair}", f"{role} {compact}", pair, compact, f"{former}→"
    return News(wordings, "sky", "→", HANDED_OVER)


def _draw_news(room: Canvas, news: News) -> None:
    color: str = getattr(room.colors, news.color)
    words = first_fit(news.wordings, room.width if news.progress is None else room.width - LEAST_BAR - 1)
    x = room.text(0, 0, words, color, bold=True)
    if news.progress is not None:
        x += bool(words)
        room.bar(x, 0, min(room.width - x, LONGEST_BAR), news.progress, color)
    if news.sign and news.sign in words:
        room.explain(news.sign, color, news.meaning)


def _continuation(line: Canvas, columns: Columns) -> Canvas:
    """Connect a row's second line to the partition's name above it, and return the room for its content."""
    line.text(0, 0, "└".ljust(columns.leader - 1, "─"))
    return line.part(columns.leader, 0, line.width, 1)


def _draw_over_followers(line: Canvas, columns: Columns, end: int, news: News) -> None:
    """In a narrow row, why a partition is stuck matters more than its followers, and even than its reader."""
    room = line.part(columns.followers, 0, end - columns.followers, 1)
    if not first_fit(news.wordings, room.width):
        room = line.part(columns.followers, 0, line.width, 1)
    room.text(0, 0, " " * room.width)
    words = first_fit(news.wordings, room.width) or news.wordings[-1]
    room.fitted(0, 0, words, getattr(room.colors, news.color), bold=True)


def _figure(number: int) -> str:
    """At most five characters."""
    return str(number) if number < 100_000 else f"{number // 1_000}k"
