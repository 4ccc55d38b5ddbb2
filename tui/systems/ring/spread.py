"""How the keys of a ring store are spread over its nodes, before and after the latest change of members."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from functools import lru_cache
from itertools import chain, islice

from msgspec import Struct

from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing
from algorithms.ring.load import COUNTERS
from algorithms.ring.machine import RingMachine
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, first_ring, placement, position_of
from playground.health import Timeline
from playground.model import ServiceSpec
from playground.systems.ring import NAMED, Change, MembershipChange, deleted_keys, store_of
from tui.frame.moment import Moment
from tui.systems.ring.key_on_disks import HINT_CELL, Cells
from tui.systems.ring.values import Circle

MOST_KEYS = 3_000
"""Of a larger store the tile shows a sample, and says so."""

STRIPES = 48
"""With more tokens, an arc is too narrow to be pointed at."""


class Spread(Struct, frozen=True, eq=False):
    """One ring store at one moment. `old` and `new` place its keys; without a change so far, they are one object."""

    settings: RingSettings
    ring: Ring
    old: HashRing
    new: HashRing
    keys: Mapping[str, float]
    """The place of each key that is not deleted, as a fraction of a turn."""
    is_sample: bool
    beats: MembershipChange | None
    """The latest change, as the story tells it."""
    change: Change | None
    """The plan of that change."""
    moves: Mapping[str, list[str]]
    """The keys that it moves, each with the nodes that receive it."""
    has_rival: bool
    """Whether to say what hash mod n would move. It knows no weights, and a store that uses it speaks for itself."""
    stored: Mapping[str, Collection[str]]
    """The keys of which each node has a value."""
    idle: Mapping[str, str]
    """The nodes that do not run: `down`, `stopped` or `paused`."""
    hints: Mapping[str, int]
    hinted: Collection[str]
    """Keys of which some node keeps a hint."""
    believers: tuple[tuple[str, ...], ...]
    """The running nodes, grouped by their table of members. The first group has the one that is shown."""
    hottest: tuple[str, ...]
    """The keys with the most requests to their replicas."""

    @property
    def is_moving(self) -> bool:
        """Whether the change is still under way."""
        return bool(self.ring.coming)

    @property
    def has_few_keys(self) -> bool:
        """Whether the keys are few enough to be shown one by one."""
        return len(self.keys) <= NAMED

    @property
    def is_striped(self) -> bool:
        """Whether the tokens are too many to be shown one by one."""
        return max(len(self.old.bounds), len(self.new.bounds)) > STRIPES

    def copies(self) -> tuple[int, int]:
        """The copies of the `keys` that running replicas hold, and those that other running nodes must delete."""
        due = belonging(frozenset(self.keys), self.new, self.settings.n)
        held = extra = 0
        for name, own in self.stored.items():
            if name not in self.idle:
                live = self.keys.keys() & own
                rightful = len(live & due.get(name, set()))
                held += rightful
                extra += len(live) - rightful
        return held, extra


def take_spread(moment: Moment, spec: ServiceSpec) -> Spread:
    """Read the machines, and the disks of those that are down."""
    settings = spec.settings
    assert isinstance(settings, RingSettings), f"{spec.name} is a ring store with the settings of another kind."
    timeline = Timeline.of(moment.world, spec.name)
    stores = {name: store_of(moment.world, spec.name, name) for name in moment.servers}
    stored = {name: store.copies for name, store in stores.items()}
    hints = {}
    rings = {}
    requests = Counter[str]()
    for name in moment.servers:
        machine = moment.world.machine(name, spec.name)
        if isinstance(machine, RingMachine):
            rings[name] = machine.state.ring
            view = machine.view()
            hints[name] = sum(backlog.count for backlog in view.hints)
            error = 5 + (view.reads + view.writes) // COUNTERS  # By chance, retries and shared counters.
            requests.update({hot_key.key: hot_key.requests for hot_key in view.hottest if hot_key.requests > 2 * error})
        else:
            hints[name] = sum(cell.startswith(HINT_CELL) for cell in Cells(moment.world.node(name), spec.name).names())
    saved = (Cells(moment.world.node(name), spec.name).get("ring") for name in moment.servers if not rings)
    ring = newest(
        rings or {f"{saved_ring.epoch}": saved_ring for saved_ring in saved if isinstance(saved_ring, Ring)},
        moment.aim.selected,
    )
    ring = ring or first_ring(spec.members or moment.aim.nodes, settings)
    counted = (keys for name, keys in stored.items() if name in rings or name in ring.everyone)
    deleted = deleted_keys(stores.values(), settings.conflicts == "last_write_wins")
    names = frozenset(key for keys in counted for key in islice(keys, MOST_KEYS // len(stored))) - deleted
    plan = timeline.memory
    change = plan if isinstance(plan, Change) and plan.after == ring.goal else None
    beats = None
    moves = dict[str, list[str]]()
    old = placement(ring.members, settings)
    new = placement(ring.goal, settings)
    if change is not None:
        old = placement(change.before, settings)
        beats = MembershipChange(old, new, settings, change.movement)
        for key, node in change.movement.moves:
            moves.setdefault(key, []).append(node)
    has_modulo = any(getattr(service.settings, "placement", "") == "modulo" for service in moment.aim.services)
    keepers = (Cells(moment.world.node(name), spec.name) for name, count in hints.items() if count)
    cell_names = chain.from_iterable(cells.names() for cells in keepers)
    hinted = dict.fromkeys(name.split("/", 2)[2] for name in cell_names if name.startswith(HINT_CELL))
    tables = dict.fromkeys((ring, *rings.values()))
    return Spread(
        settings=settings,
        ring=ring,
        old=old,
        new=new,
        keys=_places(names, settings),
        is_sample=any(len(keys) > MOST_KEYS // len(stored) for keys in stored.values()),
        beats=beats,
        change=change,
        moves=moves,
        has_rival=not has_modulo and old.nodes != new.nodes,
        stored=stored,
        idle={name: timeline.servers.trouble(name) for name in stored if not timeline.servers.runs(name)},
        hints=hints,
        hinted=hinted,
        believers=tuple(tuple(name for name, own in rings.items() if own == table) for table in tables),
        hottest=tuple(key for key, _ in requests.most_common(3)),
    )


@lru_cache(maxsize=4)
def _places(names: frozenset[str], settings: RingSettings) -> dict[str, float]:
    position = position_of(settings)
    return {name: position(name) / TOP for name in sorted(names, key=lambda name: (len(name), name))}


@lru_cache(maxsize=4)
def belonging(keys: frozenset[str], ring: HashRing, n: int) -> dict[str, set[str]]:
    """The keys of which each node is a replica."""
    due: dict[str, set[str]] = {name: set() for name in ring.nodes}
    for key in keys:
        for name in ring.homes(key, n):
            due[name].add(key)
    return due


def newest(rings: Mapping[str, Ring], selected: str) -> Ring | None:
    """The ring of the newest epoch. If there are several, the selected node's, else the first node's."""
    epoch = max((ring.epoch for ring in rings.values()), default=0)
    of_it = {name: ring for name, ring in rings.items() if ring.epoch == epoch}
    return of_it.get(selected) or next(iter(of_it.values()), None)


@lru_cache(maxsize=16)
def circle_of(table: HashRing) -> Circle:
    """One object for each table, so that painters can cache by identity."""
    owners = tuple(table.owner_of_range(number) for number in range(len(table.bounds)))
    return Circle(tuple(bound / TOP for bound in table.bounds), owners)
