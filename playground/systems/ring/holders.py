"""Who holds the copies of a ring's keys: its table says who should, and the disks say who does."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial, reduce
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Received, Send
from algorithms.placement.ring import HashRing, Member
from algorithms.ring import messages
from algorithms.ring.machine import RingMachine
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, first_ring, initial_tokens, names_of, placement
from algorithms.ring.versions import NOTHING, Versions, is_deleted, join
from nodes.observation import Turn
from playground.config import settings_in_zones
from playground.health import Held, Holders, Holding, MemberChange, Shares, counts_of, gains, imbalance
from playground.systems.ring.checks.replicas import is_same
from playground.systems.ring.lookup import Store, live_keys, servers, store_of, table
from playground.systems.ring.movement import gains_by_modulo, homes_of, shares_of

if TYPE_CHECKING:
    from playground.cluster import Session

REQUESTS = (messages.ReadRequest, messages.WriteRequest)
TO_REPLICAS = (messages.Store, messages.Fetch)
RECENT_WRITES = 32


def _members_around(before: Ring, after: Ring) -> tuple[tuple[Member, ...], tuple[Member, ...]]:
    """Return the members before and after the move that has ended between two tables, or that is still in progress."""
    has_ended = after.members != before.members
    return before.members, after.members if has_ended else after.goal


def _changed_nodes(old: Sequence[Member], new: Sequence[Member]) -> list[str]:
    """Return the nodes that join, leave or change their weight."""
    return sorted({member.name for member in set(old).symmetric_difference(new)})


class RingHolders(Holders):
    """Hints do not count as copies, and neither do keys that a former owner has yet to delete."""

    data = Held.COPIES
    changes_with_faults = False

    def __init__(self, session: Session, service: str) -> None:
        timeline = session.timelines[service]
        self._world = session.world
        self._service = service
        self._servers = timeline.servers
        self._settings: RingSettings = timeline.spec.settings
        self.replaced_after = self._settings.remove_dead_after
        self._written: deque[str] = deque(maxlen=0 if self._settings.hinted_handoff else RECENT_WRITES)
        first_members = timeline.spec.members or session.spec.nodes
        first_settings = settings_in_zones(session.spec, timeline.spec)
        self._ring = table(self._world, service) or first_ring(first_members, first_settings)
        """The newest table, which stays in force while the servers that know it are down."""
        self._changes: dict[str, MemberChange] = {}
        """The latest change of each node, without the replicas that it moves."""

    def notices(self, turn: Turn) -> bool:
        machine = self._world.nodes[turn.node].machines.get(self._service)
        if not isinstance(machine, RingMachine) or (ring := machine.state.ring) is self._ring:
            return False
        is_newer = (ring.epoch, ring.proposer) > (self._ring.epoch, self._ring.proposer)
        if is_newer:
            evicted = names_of(self._ring.evicted + ring.evicted)
            for node in _changed_nodes(self._ring.goal, ring.goal):
                self._changes[node] = MemberChange(node, turn.at, is_automatic=node in evicted, gained={}, pending=0)
            self._ring = ring
        return is_newer

    def holdings(self) -> Iterator[Holding]:
        stores = self._stores()
        yield self._holding(self._ring, live_keys(stores.values(), self._settings), stores)

    def with_new_items(self, earlier: Holding, now: Holding) -> Holding:
        return now if earlier.layout is now.layout else self._holding(earlier.layout, now.holders, self._stores())

    def by_modulo(self, before: Holding, after: Holding) -> int | None:
        old, new = _members_around(before.layout, after.layout)
        if self._settings.placement != "ring" or {member.name for member in old} == {member.name for member in new}:
            return None
        return len(gains_by_modulo(before.holders, old, new, self._settings))

    def changes(self, before: Holding, after: Holding, gained: Sequence[tuple[str, str]]) -> tuple[MemberChange, ...]:
        """Divide the new replicas among the changes of one move.

        A replica of a departing node must be replaced whatever else changes, so its replacement counts for the
        departure, even if a new node receives it. The other replicas of a new node count for its join.
        """
        old, new = _members_around(before.layout, after.layout)
        known = [self._changes[node] for node in _changed_nodes(old, new) if node in self._changes]
        if not known:
            return ()
        known.sort(key=lambda change: change.since)
        departing = names_of(old).keys() - names_of(new).keys()

        receivers: dict[str, Counter[str]] = {change.node: Counter() for change in known}
        pending: Counter[str] = Counter()
        replaced: set[tuple[str, str]] = set()
        for key, receiver in gained:
            vacated = [node for node in before.holders[key] if node in departing and (key, node) not in replaced]
            cause = next(node for node in (*vacated, receiver, known[-1].node) if node in receivers)
            replaced.add((key, cause))
            receivers[cause][receiver] += 1
            pending[cause] += (key, receiver) in after.absent
        return tuple(
            replace(change, gained=dict(receivers[change.node]), pending=pending[change.node]) for change in known
        )

    def _stores(self) -> dict[str, Store]:
        return {name: store_of(self._world, self._service, name) for name in self._servers}

    def _holding(self, ring: Ring, keys: Collection[str], stores: Mapping[str, Store]) -> Holding:
        settings = self._settings
        holders = homes_of(keys, ring.members, settings)
        coming = homes_of(keys, ring.coming, settings) if ring.coming else None
        arriving = gains(holders, coming or {})
        absent = {(key, name) for key, names in holders.items() for name in names if key not in stores[name].keys}
        absent.update((key, name) for key, name in arriving if key not in stores[name].keys)
        everyone = ring.everyone
        members = [name for name in stores if name in everyone]
        counts = Counter(counts_of(members, holders))
        counts.update(name for _, name in arriving)
        counts.subtract(name for _, name in absent)
        shares = Shares(
            Held.COPIES,
            dict(counts),
            down=tuple(name for name in members if not self._servers.runs(name)),
            range_imbalance=imbalance(shares_of(placement(ring.members, settings), settings.n).values()),
            placed_by_hand=any(name in members for name, _ in initial_tokens(settings.initial_tokens)),
            is_fully_replicated=len(members) <= settings.n,
        )
        staying = {member.name for member in ring.goal}
        leaving = tuple(name for name in ring.names if name not in staying)
        return Holding(shares, holders, coming, absent, layout=ring, leaving=leaving)

    # ------------------------------------------------------------ missing copies

    def suspects(self, lacked: Sequence[str]) -> Collection[str] | None:
        """A write that misses a replica leaves a hint. Without hints, any recent write may have missed one."""
        return lacked or self._written or self._hinted() or None

    def lacking(self, among: Collection[str] | None = None) -> Iterator[tuple[str, str]]:
        keys = live_keys(self._stores().values(), self._settings) if among is None else among
        ring = placement(self._ring.members, self._settings)
        if self.too_few_copies():
            yield from ((key, "") for key in keys)
        away = self._servers.missing(self._ring.names)
        if away:
            yield from ((key, name) for key in keys for name in ring.homes(key, self._settings.n) if name in away)
        yield from self._behind(keys, ring, [name for name in self._ring.names if name not in away])

    def too_few_copies(self) -> tuple[int, int] | None:
        wanted = self._settings.n
        member_count = len(self._ring.members)
        return (member_count, wanted) if member_count < wanted else None

    def _behind(self, keys: Iterable[str], ring: HashRing, present: Iterable[str]) -> Iterator[tuple[str, str]]:
        """A replica to which a write is on its way is not behind yet."""
        stores = {name: store_of(self._world, self._service, name).keys for name in present}
        states = servers(self._world, self._service).values()
        writes = (operation for state in states for operation in state.operations.values() if operation.is_write)
        awaited = {(write.key, name) for write in writes for name in write.silent}
        hinted = self._hinted()
        joined = partial(join, last_write_wins=self._settings.conflicts == "last_write_wins")
        for key in keys:
            homes = [name for name in ring.homes(key, self._settings.n) if name in stores]
            copies = [stores[name].get(key, NOTHING) for name in homes]
            if not copies or (copies.count(copies[0]) == len(copies) and key not in hinted):
                continue
            newest = reduce(joined, copies, hinted.get(key, NOTHING))
            for name, copy in zip(homes, copies, strict=True):
                if not is_same(copy, newest, self._settings) and (key, name) not in awaited and not is_deleted(newest):
                    yield key, name

    def _hinted(self) -> dict[str, Versions]:
        kept = (state.hints for state in servers(self._world, self._service).values())
        return {hint.key: hint.versions for hints in kept for name in hints.targets() for hint in hints.of(name)}

    # ------------------------------------------------------------ work

    def workers_in(self, turn: Turn) -> Collection[str]:
        """The replicas that a coordinator asks."""
        if type(turn.event) is not Received or not isinstance(turn.event.message, REQUESTS):
            return ()
        if isinstance(turn.event.message, messages.WriteRequest):
            self._written.append(turn.event.message.key)
        return [
            effect.target
            for effect in turn.effects
            if isinstance(effect, Send) and isinstance(effect.message, TO_REPLICAS)
        ]
