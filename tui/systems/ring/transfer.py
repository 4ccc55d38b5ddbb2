"""Who receives the copies of a rebalance, from whom, and how many have arrived. Each receiver has a progress bar."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from math import ceil
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.table import placement
from playground.systems.ring.narration.event_log import Rebalance, RingLog
from playground.systems.ring.state import RingState
from tui.drawing.canvas import Canvas
from tui.drawing.theme import mix
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread

AFTERWARDS = 5_000_000
"""For so long the picture still shows a rebalance that has ended (us)."""

SHORTEST_BAR = 4
LONGEST_BAR = 12

UNIT = " copies"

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
    name = len(receiver.name)
    x = min((canvas.width + _width_of(receiver.sources) - name) // 2, canvas.width - name)
    _draw_sources(canvas.part(0, 0, x, 1), receiver.sources)
    canvas.name(x, 0, receiver.name)
    count = ""
    if receiver.total:
        count = f" {_count(receiver, receiver.total)}{UNIT}"
    bar = min(LONGEST_BAR, canvas.width - len(count))
    x = (canvas.width - bar - len(count)) // 2
    _draw_bar(canvas.part(x, 1, bar, 1), receiver)
    canvas.text(x + bar, 1, count, canvas.colors.text)


def _draw_rows(canvas: Canvas, receivers: Sequence[Receiver]) -> None:
    """`n1 n5 ▸ n2 ███░ 31 of 47 copies`. The sources get their room first, then the unit, and the bar the rest."""
    longest = max((each.name for each in receivers), key=len)
    largest = max(receivers, key=lambda each: each.total)
    spare = canvas.width - len(f"{longest}  {_count(largest, largest.total)}") - SHORTEST_BAR
    # Sources turn up one by one. With room for two from the start, the bars seldom shift.
    wanted = max(_width_of((longest, longest)), *(_width_of(each.sources) for each in receivers))
    left = max(len("to "), min(wanted, spare))
    unit = UNIT if spare - left >= len(UNIT) else ""
    bar = min(LONGEST_BAR, SHORTEST_BAR + spare - left - len(unit))
    x = left + len(longest) + 1
    for y, each in enumerate(receivers):
        _draw_sources(canvas.part(0, y, left, 1), each.sources)
        canvas.name(left, y, each.name)
        _draw_bar(canvas.part(x, y, bar, 1), each)
        if each.total:
            end = canvas.text(x + bar + 1, y, _count(each, largest.total), canvas.colors.text)
            canvas.text(end, y, unit)


def _count(receiver: Receiver, largest: int) -> str:
    digits = len(f"{largest:,}")
    return f"{receiver.arrived:>{digits},} of {receiver.total:>{digits},}"


def _width_of(sources: Sequence[str]) -> int:
    return sum(len(each) + 1 for each in sources) + len("▸ ")


def _draw_sources(row: Canvas, sources: Sequence[str]) -> None:
    """What stands before a receiver's name. It has no sources if none has sent a key yet, or it had them all."""
    count = f"{counted(len(sources), 'node')} "
    pointer = row.width - len("▸ ")
    if sources and _width_of(sources) <= row.width:
        row.names(row.width - _width_of(sources), 0, sources)
    elif sources and len(count) <= pointer:
        row.text(pointer - len(count), 0, count)
    else:
        row.right(0, "to ")
        return
    row.sign(pointer, 0, row.look.glyphs.pointer, row.colors.text, "sends copies of keys to")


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
        end = canvas.right(0, " " + _count(together, total), canvas.colors.text)
    _draw_bar(canvas.part(x, 0, end - x, 1), together)


def _draw_bar(row: Canvas, receiver: Receiver) -> None:
    """Fill the row. The bar is empty only before the first copy, and full only after the last."""
    color = row.color_of(receiver.name)
    full = row.width
    if receiver.arrived < receiver.total:
        full = ceil((row.width - 1) * receiver.arrived / receiver.total)
    row.text(0, 0, "▆" * full, color)
    if row.look.glyphs.braille and not row.look.monochrome:
        row.text(full, 0, "▆" * (row.width - full), mix(row.ground, color, 0.25))
    else:
        row.text(full, 0, "." * (row.width - full))
    row.explain("▆", color, "the copies that have arrived at a node, of those that it must get")
