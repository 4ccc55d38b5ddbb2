"""Compares ways to place the same keys on nodes: what moves when nodes join and leave, how even the load is, what it
costs.

Everything except the lookups per second depends only on the question. The caller passes the clock that measures those.
"""

import tracemalloc
from collections import Counter
from collections.abc import Callable, Sequence
from statistics import pstdev

import msgspec

from algorithms.placement import Placement
from algorithms.placement.buckets import Jump, Modulo
from algorithms.placement.ketama import KetamaRing
from algorithms.placement.maglev import Maglev
from algorithms.placement.members import Member
from algorithms.placement.rendezvous import Rendezvous
from algorithms.placement.ring import HashRing
from playground.io import BadInput, nearest

Clock = Callable[[], float]
"""Seconds since any fixed moment."""


class Question(msgspec.Struct, frozen=True):
    """A change of members, on which the ways to place keys are compared.

    `nodes` nodes n1, n2 ... hold `keys` keys. Then the first `remove` nodes leave, and `add` new ones join.
    """

    nodes: int = 10
    add: int = 1
    remove: int = 0
    keys: int = 100_000
    virtual_nodes: int = 64
    hash: str = "blake2b"
    load_bound: float = 1.25

    @property
    def before(self) -> tuple[str, ...]:
        """The nodes before the change."""
        return tuple(f"n{number}" for number in range(1, self.nodes + 1))

    @property
    def gone(self) -> tuple[str, ...]:
        return self.before[: self.remove]

    @property
    def new(self) -> tuple[str, ...]:
        return tuple(f"n{number}" for number in range(self.nodes + 1, self.nodes + self.add + 1))

    @property
    def least(self) -> int:
        """The fewest keys that can move if loads are even before and after: the sum by which shares grow."""
        left = self.nodes - self.remove
        after = self.nodes - self.remove + self.add
        old = self.keys / self.nodes
        new = self.keys / after
        return round(self.add * new + left * max(0.0, new - old))


class Answer(msgspec.Struct, frozen=True):
    """The result of one strategy. `loads` has the keys of each node after the change, 0 included."""

    strategy: str
    moved: int
    moved_share: float
    max_over_mean: float
    standard_deviation: float
    lookups_per_second: float
    memory_bytes: int
    loads: dict[str, int]


Make = Callable[[Question, tuple[str, ...]], Placement]


def _members(nodes: tuple[str, ...]) -> tuple[Member, ...]:
    return tuple(map(Member, nodes))


STRATEGIES: dict[str, Make] = {
    "modulo": lambda asked, nodes: Modulo(nodes, asked.hash),
    "ring": lambda asked, nodes: HashRing(_members(nodes), asked.virtual_nodes, asked.hash),
    "bounded-ring": lambda asked, nodes: HashRing(_members(nodes), asked.virtual_nodes, asked.hash, asked.load_bound),
    "ketama": lambda asked, nodes: KetamaRing(_members(nodes)),
    "rendezvous": lambda asked, nodes: Rendezvous(_members(nodes), asked.hash),
    "jump": lambda asked, nodes: Jump(nodes, asked.hash),
    "maglev": lambda asked, nodes: Maglev(nodes, hash=asked.hash),
}
"""Every strategy by its name."""


def chosen(names: Sequence[str]) -> tuple[str, ...]:
    """The strategies with these names, in the order of `STRATEGIES`; all of them if there are no names."""
    for name in names:
        if name not in STRATEGIES:
            hint = nearest(name, STRATEGIES) or f"; valid strategies: {', '.join(STRATEGIES)}"
            raise BadInput(f'unknown strategy "{name}"{hint}')
    return tuple(name for name in STRATEGIES if name in names or not names)


def answer(strategy: str, asked: Question, clock: Clock) -> Answer:
    """Place every key before and after the change. Raises BadInput if the change is impossible."""
    if asked.remove >= asked.nodes:
        raise BadInput(f"cannot remove {asked.remove} of {asked.nodes} nodes; at least one must remain")
    try:
        return _answer(strategy, asked, clock)
    except ValueError as error:
        raise BadInput(str(error)) from None


def _answer(strategy: str, asked: Question, clock: Clock) -> Answer:
    make = STRATEGIES[strategy]
    keys = [f"key-{number}" for number in range(asked.keys)]
    before = make(asked, asked.before)
    after = _changed(before, asked)
    began = clock()
    old = owners(before, keys)
    new = owners(after, keys)
    took = clock() - began
    counted = Counter(new)
    loads = {node: counted[node] for node in (*asked.before[asked.remove :], *asked.new)}
    moved = sum(here != there for here, there in zip(old, new, strict=True))
    return Answer(
        strategy,
        moved,
        moved / asked.keys,
        max(loads.values()) * len(loads) / asked.keys,
        pstdev(loads.values()),
        2 * asked.keys / took if took > 0 else 0.0,
        memory(lambda: make(asked, asked.before)),
        loads,
    )


def _changed(placement: Placement, asked: Question) -> Placement:
    for node in asked.gone:
        placement = placement.without_node(node)
    for node in asked.new:
        placement = placement.with_node(node)
    return placement


def owners(placement: Placement, keys: Sequence[str]) -> Sequence[str]:
    """The owner of each key. A ring with bounded loads must place all keys together."""
    if isinstance(placement, HashRing) and placement.load_bound is not None:
        return placement.assign(keys)
    find = placement.owner
    return [find(key) for key in keys]


def memory(make: Callable[[], object]) -> int:
    """Bytes that the value holds once it is made, as counted by tracemalloc."""
    running = tracemalloc.is_tracing()
    if not running:
        tracemalloc.start()
    held = tracemalloc.get_traced_memory()[0]
    value = make()
    held = tracemalloc.get_traced_memory()[0] - held
    del value
    if not running:
        tracemalloc.stop()
    return held
