"""Random choices by name, so that a run can do without its seed.

A name counts only things of its own kind: the third `RequestVote` from n1 to n2, the second random length of n1's timer
`election`. So it keeps its meaning when something unrelated is left out of the run.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping

from algorithms.machine import Record, SetTimer, type_name
from nodes.agenda import Arrival
from nodes.faults import Constant, Latency, Uniform
from nodes.losses import BY_CHANCE
from nodes.network import Link

POWER_LOSS = "power-loss"


class Occasion(Record, frozen=True):
    """The `number`-th message, timer or power loss (from 1) called `name`. Only a message has a `target`."""

    service: str
    node: str
    target: str
    name: str
    number: int


class Draw(Record, frozen=True):
    """What happens on one occasion. Times are microseconds.

    A message is lost (`drop`), takes `amount` longer than the typical latency (`delay`, which may be negative), or has
    a copy that takes `amount` (`double`). A timer runs out after `amount` (`fire`). A power loss spares `amount`
    unsynced writes (`keep`), and `amount` records of the next one (`tear`).
    """

    verb: str
    occasion: Occasion
    amount: int = 0


def typical(latency: Latency) -> int:
    """The mean (us)."""
    if isinstance(latency, Constant):
        return latency.latency
    return (latency.shortest + latency.longest) // 2 if isinstance(latency, Uniform) else latency.floor + latency.mean


def quiet_duration(node: str, timer: SetTimer) -> int:
    """A fixed place in the timer's range. The golden ratio keeps nodes apart, or their elections would never end."""
    place = int.from_bytes(node.encode(), "big") * 618 % 1_000
    return timer.shortest + (timer.longest - timer.shortest) * place // 1_000


class Draws:
    """The `named` draws of a world. If it is `quiet`, other timers are fixed and other power losses spare nothing.

    `contents` returns, by service, what a message carries inside its envelopes.
    """

    def __init__(
        self, named: Iterable[Draw], quiet: bool, contents: Mapping[str, Callable[[Record], Record | None]]
    ) -> None:
        self._named: dict[Occasion, dict[str, int]] = {}
        for draw in named:
            self._named.setdefault(draw.occasion, {})[draw.verb] = draw.amount
        self._quiet = quiet
        self._contents = contents
        self._counts: dict[tuple[str, str, str, str], int] = {}
        self.made: list[Draw] | None = None
        """If this is set to a list, it receives the draws with which a quiet world would repeat the run."""

    def _next(self, service: str, node: str, target: str, name: str) -> tuple[Occasion, Mapping[str, int]]:
        key = (service, node, target, name)
        self._counts[key] = number = self._counts.get(key, 0) + 1
        occasion = Occasion(service, node, target, name, number)
        return occasion, self._named.get(occasion, {})

    def _note(self, verb: str, occasion: Occasion, amount: int = 0) -> None:
        if self.made is not None:
            self.made.append(Draw(verb, occasion, amount))

    def carry(self, link: Link, leaves: int, packet: Arrival) -> tuple[int, ...] | str:
        """As `Link.carry`. A named message still needs an open link, but waits for no other, and none waits for it."""
        name = type_name(self._contents[packet.service](packet.message) or packet.message)
        occasion, named = self._next(packet.service, packet.source, packet.target, name)
        carried = BY_CHANCE if "drop" in named else link.carry(packet.service, leaves, packet.message, packet.number)
        if carried == BY_CHANCE:
            self._note("drop", occasion)
        if isinstance(carried, str) or not carried:
            return carried
        usual = leaves + typical(link.usual)
        first = max(leaves, usual + named["delay"]) if "delay" in named else carried[0]
        copies = (leaves + named["double"],) if "double" in named else carried[1:]
        self._note("delay", occasion, first - usual)
        if copies:
            self._note("double", occasion, copies[0] - leaves)
        return (first, *copies)

    def duration(self, node: str, service: str, timer: SetTimer, drawn: int) -> int:
        """The length of a random timer, always within its range. Timers are named by their first word."""
        occasion, named = self._next(service, node, "", timer.name.partition(" ")[0])
        wanted = named.get("fire", quiet_duration(node, timer) if self._quiet else drawn)
        duration = min(max(wanted, timer.shortest), timer.longest)
        self._note("fire", occasion, duration)
        return duration

    def spared(self, node: str, service: str, writes: int, records: int | None) -> tuple[int, int | None]:
        """What survives a power loss, given what was drawn: whole writes, and the records of a torn one."""
        occasion, named = self._next(service, node, "", POWER_LOSS)
        if named or self._quiet:
            writes = named.get("keep", 0)
            records = named.get("tear")
        self._note("keep", occasion, writes)
        if records is not None:
            self._note("tear", occasion, records)
        return writes, records
