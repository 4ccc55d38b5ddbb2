"""Partitions as Jepsen's nemesis makes them, and so Maelstrom's: one at a time, and as long as the quiet between them.

They outlast election timeouts of several seconds, which the short faults of the profile `uniform` do not.
"""

from collections.abc import Iterator, Sequence

from algorithms.machine import Record
from nodes.random_streams import RandomStream
from playground.model import At, Command, Group, HealAll, Line, Named, OnLinks, Partition, StepAction, StepActions


class Nemesis(Record, frozen=True):
    """A partition and a healed network take turns, each for a random time of up to twice `interval` (us)."""

    interval: int
    after_healing: StepActions = ()
    """Healing also resets the latencies of links. These commands set them again."""

    def lines(self, seed: int | str, servers: tuple[str, ...], start: int, end: int) -> Iterator[Line]:
        """The commands from `start` to `end` (us). The first is a partition, and clients always reach every server."""
        rng = RandomStream(seed, "nemesis")
        at = start
        while at < end and len(servers) > 1:
            order = [name for _, name in sorted((rng.random(), name) for name in servers)]
            shapes = _partitions(order)
            yield Line(0, At(at, tuple(map(StepAction, shapes[rng.below(len(shapes))]))))
            at = min(end, at + self._pause(rng))
            yield Line(0, At(at, (StepAction(HealAll()), *self.after_healing)))
            at += self._pause(rng)

    def _pause(self, rng: RandomStream) -> int:
        return 1 + int(rng.random() * 2 * self.interval)


def _partitions(order: list[str]) -> list[list[Command]]:
    """Cut off one server, less than a third or a minority, or form a ring. Shapes that cut no link are left out."""
    sizes = (1, (len(order) - 1) // 3, len(order) // 2)
    splits: list[list[Command]] = [[Partition((_group(order[:size]), _group(order[size:])))] for size in sizes if size]
    return [*splits, _circle(order)] if len(order) > 2 else splits


def _circle(order: list[str]) -> list[Command]:
    """Every server hears a majority, and no two hear the same one. With three servers that takes one-way links."""
    twice = order * 2
    if len(order) == 3:
        return [OnLinks("cut", _group([twice[place + 1]]), _group([name])) for place, name in enumerate(order)]
    reach = (len(order) // 2 + 1) // 2
    return [Partition(tuple(_group(twice[place : place + reach + 1]) for place in range(len(order))))]


def _group(names: Sequence[str]) -> Group:
    return tuple(map(Named, sorted(names)))
