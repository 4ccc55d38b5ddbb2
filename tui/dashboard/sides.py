"""Choosing a partition: the user moves machines across one wall or two, or takes one of the classic partitions."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate, combinations, product

from algorithms.zoning import zone_in
from playground.cluster import Session, Side, Topology, voting
from playground.config import zoning_with_clients
from playground.health import ServiceState
from playground.text import listed
from tui.dashboard.picture import draw_box
from tui.drawing.canvas import Canvas
from tui.input.key_commands import DIGITS, ONE_LINK, Choice, isolate_zone, partition_choices

THIRD_SIDE = "t"

ABOVE = 9
"""Rows above the choices."""


@dataclass(slots=True)
class Sides:
    """The machines, of which those in `across` stand behind the wall. Each of the first ten has a digit."""

    servers: tuple[str, ...]
    clients: tuple[str, ...]
    choices: tuple[Choice, ...]
    label: Callable[[tuple[str, ...]], str]
    """What a side with these servers would be."""
    across: set[str] = field(default_factory=set)
    beyond: set[str] | None = None
    """The machines of `across` that stand behind a second wall; None if there is no such wall."""
    marked: int = 0
    """The choice that Enter takes unless the sides are changed."""
    warning: str = ""
    """About links that are blocked already, which the window does not draw."""
    apart: set[str] = field(default_factory=set)
    """The clients that are on no side, and reach all."""
    present: Topology | None = None
    """The partition that exists already, if there is one that the window can draw."""

    def move(self, name: str) -> None:
        """Put the machine on the next side, or from the last one on the first."""
        if name in self.apart:
            self.apart.remove(name)
        elif self.beyond is None or name not in self.across:
            self.across ^= {name}
        elif name not in self.beyond:
            self.beyond.add(name)
        else:
            self.across.remove(name)
            self.beyond.remove(name)

    def toggle_third_side(self) -> None:
        """Add an empty side, or merge the last two."""
        self.beyond = set() if self.beyond is None else None

    def clear(self) -> None:
        """Undo the user's moves."""
        self.across, beyond, self.apart = self._unmoved
        self.beyond = beyond or None

    @property
    def _unmoved(self) -> tuple[set[str], set[str], set[str]]:
        """`across`, `beyond` and `apart` in the network as it is."""
        if self.present is None:
            return set(), set(), set()
        groups = groups_of(self.present)
        return set().union(*groups[1:]), set().union(*groups[2:]), set(self.present.shared)

    @property
    def is_changed(self) -> bool:
        """Whether the sides differ from those of the network, so that Enter applies them."""
        if self.present is None:
            return self.is_partition
        return (self.across, self.beyond or set(), self.apart) != self._unmoved

    @property
    def parts(self) -> list[Side]:
        """From left to right, also those that are empty."""
        before = {*self.servers, *self.clients} - self.across - self.apart
        groups = [before, self.across]
        if self.beyond is not None:
            groups = [before, self.across - self.beyond, self.beyond]

        parts = []
        for group in groups:
            servers = tuple(name for name in self.servers if name in group)
            clients = tuple(name for name in self.clients if name in group)
            parts.append(Side(servers, clients))
        return parts

    @property
    def digits(self) -> dict[str, str]:
        """By machine."""
        return dict(zip((*self.servers, *self.clients), DIGITS, strict=False))

    def with_digit(self, digit: str) -> str:
        """The machine that has this digit; empty if there is none."""
        return dict(zip(DIGITS, (*self.servers, *self.clients), strict=False)).get(digit, "")

    @property
    def is_partition(self) -> bool:
        """Whether there are machines on two sides or more."""
        return sum(bool(side.servers or side.clients) for side in self.parts) > 1

    def command(self, session: Session) -> str:
        """The commands that give the network these sides, one on each line."""
        if not self.is_partition:
            return "heal"
        beyond = self.beyond or set()
        cut = partition_command(session, self.across - beyond, beyond, apart=self.apart)
        return "\n".join((cut, *self._reunions(session)))

    def _reunions(self, session: Session) -> Iterator[str]:
        """A new partition replaces the last one, but a wall that `isolate` or `cut` has made must be healed."""
        groups = groups_of(self.present) if self.present else []
        link = session.world.network.link
        for side, pair in product(self.parts, combinations(groups, 2)):
            left, right = ([name for name in (*side.servers, *side.clients) if name in group] for group in pair)
            if any(link(one, other).cut or link(other, one).cut for one, other in product(left, right)):
                yield f"heal {' '.join(left)} -- {' '.join(right)}"


def groups_of(topology: Topology) -> list[set[str]]:
    """The machines of each side. Clients that reach no server are a side too."""
    groups = [*({*side.servers, *side.clients} for side in topology.sides), set(topology.stranded)]
    return [group for group in groups if group]


def partition_command(session: Session, *sides: set[str], apart: Collection[str] = ()) -> str:
    """The command that puts every other machine on a side of its own. Only the clients `apart` still reach all."""
    names = sorted(session.world.names, key=lambda name: name in session.spec.clients)
    groups = [[name for name in names if name in side] for side in (*sides, set(names).difference(apart, *sides))]
    if groups[-1] and not apart:
        groups[-1] = ["*"]  # A report would otherwise name the idle clients, which the screen does not show.
    return "partition " + " | ".join(" ".join(group) for group in groups if group)


def _led_by(session: Session, leader: str) -> ServiceState:
    return voting(session, sorted(session.timelines, key=lambda name: session.timelines[name].leader != leader))


def leader_minority(session: Session, leader: str, preferred: Sequence[str] = ()) -> set[str]:
    """The leader with as many servers as still leave a working majority without it, and with one client of several.

    Servers that are down go with the leader first, since the majority has no use for them. The `preferred` ones are
    next, and then the voters.
    """
    state = _led_by(session, leader)
    servers = state.servers.names
    across = {leader}
    candidates = dict.fromkeys((*preferred, *reversed(state.voters), *reversed(servers)))
    for name in sorted(candidates, key=state.servers.runs):
        rest = [server for server in servers if server not in across and server != name]
        if 2 * (len(across) + 1) < len(servers) and (not state.voters or state.has_quorum(rest)):
            across.add(name)
    work = session.spec.workload
    busy = (work.clients or session.spec.clients) if work is not None else ()
    return {*across, *busy[1:][-1:]}


def classic_choices(session: Session, selected: str, leader: str) -> tuple[Choice, ...]:
    """The ready-made partitions. Those about a leader are left out while there is none."""
    servers = [name for name in session.world.names if name not in session.spec.clients]
    found = list(partition_choices(selected))  # These come first, so that arrow keys reach what they always have.
    if leader and len(servers) > 2:
        found.append(Choice("l", f"Isolate the leader, {leader}", f"isolate {leader}"))
        across = leader_minority(session, leader)
        names = listed([name for name in session.world.names if name in across])
        where = "in the minority" if len(_led_by(session, leader).voters or servers) > 2 else "on the smaller side"
        found.append(Choice("s", f"Put the leader {where}: {names}", partition_command(session, across)))
    if len(servers) > 2:
        bridge = next(name for name in (*servers[len(servers) // 2 :], *servers) if name != leader)
        rest = [name for name in servers if name != bridge]
        left, right = (" ".join(half) for half in (rest[: len(rest) // 2], rest[len(rest) // 2 :]))
        found.append(Choice("b", f"Bridge: cut {left} from {right}, but not from {bridge}", f"cut {left} -- {right}"))
    found.append(Choice(ONE_LINK, f"Cut one of {selected}'s links", ""))
    if zone := zone_in(zoning_with_clients(session.spec), selected):
        found.append(isolate_zone(zone))
    return tuple(found)


def draw_sides(canvas: Canvas, sides: Sides) -> None:
    """Draw the sides above the list of choices."""
    colors = canvas.colors
    parts = sides.parts
    edges = _edges(parts, canvas.width)
    draw_box(canvas, "partition the network", colors.sky, is_selected=True)
    for place, side in enumerate(parts):
        left, right = edges[place : place + 2]
        _side(canvas.part(left + 2, 1, right - left - 3, 5), sides, side, sides.label(side.servers))
        for y in range(1, 5 if sides.apart else 6) if place else ():
            canvas.text(left - 1, y, "╳╳", colors.vermilion if sides.is_partition else colors.faint, True)
    count = "three" if sides.beyond is None else "two"
    hints = "Click a node or type its number to switch sides.", "1-9: move a node."
    x = canvas.fitted(2, 6, hints[canvas.width < len(hints[0]) + len("t: three sides") + 5], colors.text) + 1
    end = canvas.text(canvas.text(x, 6, THIRD_SIDE, colors.gold, bold=True), 6, f": {count} sides", colors.text)
    canvas.target(x, 6, end - x, "key", THIRD_SIDE)
    if sides.is_changed:
        words = "Enter: apply this partition." if sides.is_partition else "Enter: heal the network."
        canvas.text(2, 7, words, colors.gold, bold=True)
        canvas.target(2, 7, len(words), "key", "enter")
    canvas.fitted(2, 8, sides.warning, colors.vermilion)
    _apart(canvas.part(2, 5, canvas.width - 4, 1), sides)


def _edges(parts: list[Side], width: int) -> list[int]:
    """The columns between the sides. They are equally wide, unless the names of one need more."""
    needs = [max(8, *(sum(len(name) + 1 for name in names) + 3 for names in side)) for side in parts]
    weights = needs if max(needs) > width // len(parts) else [1] * len(parts)
    return [width * offset // sum(weights) for offset in accumulate(weights, initial=0)]


def _apart(row: Canvas, sides: Sides) -> None:
    x = row.text(0, 0, "Can reach all sides: " if sides.apart else "", row.colors.text)
    for name in (name for name in sides.clients if name in sides.apart):
        x = row.text(row.chip(x, 0, name) + 1, 0, sides.digits.get(name, ""), row.colors.gold, bold=True) + 2


def _side(canvas: Canvas, sides: Sides, side: Side, label: str) -> None:
    if side.servers and sides.is_partition:
        canvas.fitted(0, 0, label, canvas.colors.bright, bold=True)
    for y, names in ((1, side.servers), (3, side.clients)):
        x = 0
        pad = " " if sum(len(name) + 3 for name in names) <= canvas.width else ""
        for name in names:
            end = canvas.chip(x, y, name, pad, pad)
            canvas.centred((x + end) // 2, y + 1, sides.digits.get(name, ""), canvas.colors.gold, bold=True)
            x = end + 1
