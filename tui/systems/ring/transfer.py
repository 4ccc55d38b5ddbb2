"""Who receives the copies of a rebalance, from whom, and how many have arrived. Each receiver has a progress bar."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.table import placement
from playground.systems.ring.state import RingState
from playground.systems.ring.story import Rebalance, RingLog
from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread

AFTERWARDS = 5_000_000
"""For so long the picture still shows a rebalance that has ended (us)."""

SHORTEST_BAR, LONGEST_BAR = 4, 12

WIDEST = 44
"""Columns of a receiver's row."""


class Route(NamedTuple):
    """`source` has sent copies to `receiver`. The first was of a key at `place`, in turns."""

    source: str
    receiver: str
    place: float


class Receiver(NamedTuple):
    """A node that gets copies. `total` is 0 if the change has ended otherwise than it was planned."""

    name: str
    sources: tuple[str, ...]
    arrived: int
    total: int


class Transfer(NamedTuple):
    """The rebalance that is under way, or has just ended. Without one, there are no receivers."""

    receivers: tuple[Receiver, ...] = ()
    routes: tuple[Route, ...] = ()


def log_of(scene: Scene) -> RingLog:
    log = scene.log
    assert isinstance(log, RingLog), f"{scene.spec.name} is a ring store with the log of another kind."
    return log


def transfer_of(scene: Scene, spread: Spread) -> Transfer:
    """The sources are the nodes whose copies the receiver has really stored, whichever else it has asked."""
    rebalance = log_of(scene).rebalance
    if rebalance is None or not (spread.is_moving or _is_recent(scene, rebalance)):
        return Transfer()
    routes = _routes(spread, rebalance)
    planned = [(key, node) for key, nodes in spread.moves.items() for node in nodes]
    totals = Counter(node for _, node in planned)
    arrived = totals
    if spread.is_moving:
        state = scene.state
        assert isinstance(state, RingState), f"{scene.spec.name} is a ring store with the state of another kind."
        arrived = Counter(node for key, node in planned if node in state.stores and key in state.stores[node].keys)
    receivers = []
    for name in scene.moment.servers:
        sources = tuple(each for each in scene.moment.servers if (each, name) in routes)
        if totals[name] or sources:
            receivers.append(Receiver(name, sources, arrived[name], totals[name]))
    return Transfer(tuple(receivers), tuple(routes.values()))


def _is_recent(scene: Scene, rebalance: Rebalance) -> bool:
    """After the user's next action, it would pass for the answer to that."""
    if rebalance.ended is None or scene.world.now > rebalance.ended + AFTERWARDS:
        return False
    return all(each.at < rebalance.ended for each in scene.session.interventions[-1:])


def _routes(spread: Spread, rebalance: Rebalance) -> dict[tuple[str, str], Route]:
    """By source and receiver. Repairs fetch keys too, but only for nodes that were their replicas before."""
    old = placement(rebalance.before, spread.settings)
    n = spread.settings.n
    routes = {}
    for (key, receiver), source in rebalance.sources.items():
        if (source, receiver) not in routes and receiver in {*spread.new.homes(key, n)} - {*old.homes(key, n)}:
            routes[source, receiver] = Route(source, receiver, old.position(key) / TOP)
    return routes


def rows_of_bars(receivers: Sequence[Receiver], most: int) -> int:
    """The height of `draw_bars`, if it may have so many rows."""
    if len(receivers) == 1:
        return min(2, most)
    if len(receivers) <= most:
        return len(receivers)
    pairs = (len(receivers) + 1) // 2
    return pairs if pairs <= most else min(1, most)


def draw_bars(canvas: Canvas, receivers: Sequence[Receiver]) -> None:
    """A row for each receiver. With too few rows, two share one, and with fewer still, all share one bar."""
    canvas = canvas.part((canvas.width - WIDEST) // 2, 0, WIDEST, canvas.height)
    if len(receivers) == 1 and canvas.height >= 2:
        _draw_only(canvas, receivers[0])
    elif len(receivers) <= canvas.height:
        _draw_rows(canvas, receivers)
    elif len(receivers) <= 2 * canvas.height:
        _draw_pairs(canvas, receivers)
    else:
        _draw_sum(canvas, receivers)


def _draw_only(canvas: Canvas, receiver: Receiver) -> None:
    """A node that joins has many sources, so they get a row of their own, above the bar."""
    width = sum(len(each) + 1 for each in receiver.sources)
    x = min((canvas.width + width - len(f"▸ {receiver.name}")) // 2, canvas.width - len(f"▸ {receiver.name}"))
    _draw_sources(canvas.part(0, 0, x, 1), receiver.sources)
    canvas.name(_draw_pointer(canvas, x, 0, receiver), 0, receiver.name)
    row = canvas.part(0, 1, canvas.width, 1)
    count = f" {_count(receiver, len(f'{receiver.total:,}'))} copies" if receiver.total else ""
    bar = min(LONGEST_BAR, row.width - len(count))
    x = (row.width - bar - len(count)) // 2
    _draw_bar(row.part(x, 0, bar, 1), receiver)
    row.text(x + bar, 0, count, row.colors.text)


def _draw_rows(canvas: Canvas, receivers: Sequence[Receiver]) -> None:
    """`n1 n5 ▸ n2 ███░ 31 of 47 copies`. The columns do not depend on the sources, which turn up one by one."""
    names = max(len(each.name) for each in receivers)
    digits = max(len(f"{each.total:,}") for each in receivers)
    sources = 2 * (names + 1)
    spare = canvas.width - sources - len("▸ ") - names - len("  ") - digits - len(" of ") - digits
    unit = " copies" if spare >= len(" copies") + SHORTEST_BAR else ""
    spare -= len(unit)
    bar = max(SHORTEST_BAR, min(LONGEST_BAR, spare))
    sources = max(0, sources + min(spare - bar, names + 1))
    for y, each in enumerate(receivers):
        _draw_sources(canvas.part(0, y, sources, 1), each.sources)
        x = _draw_pointer(canvas, sources, y, each)
        canvas.name(x, y, each.name)
        x += names + 1
        _draw_bar(canvas.part(x, y, bar, 1), each)
        if each.total:
            canvas.text(canvas.text(x + bar + 1, y, _count(each, digits), canvas.colors.text), y, unit)


def _count(receiver: Receiver, digits: int) -> str:
    return f"{receiver.arrived:>{digits},} of {receiver.total:>{digits},}"


def _draw_pointer(canvas: Canvas, x: int, y: int, receiver: Receiver) -> int:
    """Returns the column of the receiver's name."""
    if not receiver.sources:  # None has sent anything yet, or the node still has its copies from earlier.
        return canvas.text(x - 1, y, "to ")
    return canvas.sign(x, y, canvas.look.glyphs.pointer, canvas.colors.text, "sends copies of keys to") + 1


def _draw_sources(row: Canvas, sources: Sequence[str]) -> None:
    width = sum(len(each) + 1 for each in sources)
    if width <= row.width:
        row.names(row.width - width, 0, sources)
    elif len(count := counted(len(sources), "node")) < row.width:
        row.right(0, f"{count} ")


def _draw_pairs(canvas: Canvas, receivers: Sequence[Receiver]) -> None:
    """`to n2 ███░`. The sources are left to the lines in the ring."""
    names = max(len(each.name) for each in receivers)
    width = (canvas.width - 2) // 2
    for number, each in enumerate(receivers):
        cell = canvas.part(number % 2 * (width + 2), number // 2, width, 1)
        x = cell.text(0, 0, "to ")
        cell.name(x, 0, each.name)
        _draw_bar(cell.part(x + names + 1, 0, width, 1), each)


def _draw_sum(canvas: Canvas, receivers: Sequence[Receiver]) -> None:
    """`to 7 nodes ███░ 85 of 147`."""
    arrived = sum(each.arrived for each in receivers)
    total = sum(each.total for each in receivers)
    together = Receiver(name="", sources=(), arrived=arrived, total=total)
    x = canvas.text(0, 0, f"to {len(receivers)} nodes ", canvas.colors.text)
    end = canvas.width
    if total:
        end = canvas.right(0, " " + _count(together, len(f"{total:,}")), canvas.colors.text)
    _draw_bar(canvas.part(x, 0, end - x, 1), together)


def _draw_bar(row: Canvas, receiver: Receiver) -> None:
    """Fill the row. The bar is full only when the last copy has arrived."""
    color = row.color_of(receiver.name)
    full = row.width * receiver.arrived // receiver.total if receiver.total else row.width
    row.text(0, 0, "▆" * full, color)
    if row.look.glyphs.braille and not row.look.monochrome:
        row.text(full, 0, "▆" * (row.width - full), mix(row.ground, color, 0.25))
    else:
        row.text(full, 0, "." * (row.width - full))
    row.explain("▆", color, "the copies that have arrived at a node, of those that it must get")
