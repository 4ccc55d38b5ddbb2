"""What a ring store looks like now, and when it counts as settled."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from functools import cached_property, lru_cache
from itertools import chain, permutations, product
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from algorithms.machine import Ok, Record, counted
from algorithms.placement.ring import HashRing
from algorithms.ring.commands import FILES, Found, Read
from algorithms.ring.epochs import Change as ChangeCommand
from algorithms.ring.machine import RingMachine
from algorithms.ring.membership import DEAD, SUSPECTED
from algorithms.ring.state import State
from algorithms.ring.table import Ring, placement
from algorithms.ring.versions import Versions
from algorithms.ring.view import RingClientView
from nodes.world import World
from playground.session.probe import Probe
from playground.status.causes import Cause, Reason, missing_among
from playground.status.servers import SPLIT
from playground.status.state import WHOLE, Heading, Member, Past, ServiceState
from playground.status.unavailability import MissingResource, Unavailability, Work
from playground.status.values import DETECTING, SENTENCE, Health, Offer, Status
from playground.status.words import lasting, listed, they
from playground.systems.ring.checks.reads import PROBE_KEY
from playground.systems.ring.checks.replicas import JUST_NOW, is_same, waits_for_an_operator
from playground.systems.ring.lookup import Store, alive, live_keys, newest, servers, store_of, table
from playground.systems.ring.movement import Change, copies_of, movement
from playground.systems.ring.narration.blocked_move import BlockedMove, blocked_move, unfinished_gainers
from playground.systems.ring.narration.eviction import Countdown, HeldBack, eviction_of
from playground.systems.ring.shards import down_for_coordinators, down_ranges, range_names, range_of, unreached_ranges

if TYPE_CHECKING:
    from playground.session.plugin.running import Running
    from playground.session.spec import ServiceSpec

MOST_COPIES = 10_000
"""In a larger store, it takes too long to count each key's copies at each look."""
HELD_UP = "rebalance is blocked"


class RingState(ServiceState):
    """It is degraded while a node is missing, lacks writes, or takes over keys.

    In a partition no side is the ring, so what is said then holds for each of the `sides`. The sentences do not speak
    of a ring or of ranges, since they also serve for hash mod n.
    """

    title = "the ring"
    shard_noun = "range"
    blocking = ("file-put", "file-get")  # A large file takes long in a healthy ring; `_transfer` looks at its chunks.

    def __init__(self, timeline: Past) -> None:
        super().__init__(timeline)
        self.states = servers(self.world, self.service)
        self.ring = table(self.world, self.service) or Ring(0, ())
        everyone = self.ring.everyone
        self.missing = self.servers.missing(everyone)
        self.present = [name for name in everyone if name not in self.missing]
        self.sides = self.servers.sides(everyone)
        """The members that run, grouped by who can talk."""
        self.is_split = len(self.sides) > 1
        self.suspected: dict[str, str] = {}
        self.dead: dict[str, str] = {}
        """By node: the first of the running members that thinks so."""
        self.hints: Counter[tuple[str, str]] = Counter()
        """By the running member that keeps them, and the one that they are for."""
        for side in self.sides:
            for name in side:
                self._add(self.states[name], everyone)

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        return Heading("Hash ring", "Dynamo") if settings.placement == "ring" else None

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        return Member() if isinstance(machine, RingMachine) else None

    def _add(self, state: State, everyone: tuple[str, ...]) -> None:
        for name, known in state.membership.standing.items():
            if known.status in (SUSPECTED, DEAD) and name in everyone:
                (self.dead if known.status == DEAD else self.suspected).setdefault(name, state.name)
        self.hints.update({(state.name, target): count for target, count in state.hints.counts()})

    @property
    def is_estranged(self) -> bool:
        """Whether each node takes every node of the other sides for dead."""
        pairs = (pair for sides in permutations(self.sides, 2) for pair in product(*sides))
        return self.is_split and all(self.states[watcher].membership.status(name) == DEAD for watcher, name in pairs)

    @cached_property
    def owed(self) -> Counter[tuple[str, str]]:
        """The `hints` that can be handed over now."""
        return Counter({pair: count for pair, count in self.hints.items() if self.servers.talk(*pair)})

    @cached_property
    def eviction(self) -> Countdown | HeldBack | None:
        """What the operator does about dead nodes, on the largest side."""
        if not self.settings.remove_dead_after or not self.sides:
            return None
        side = [self.states[name] for name in max(self.sides, key=len)]
        return eviction_of(self.world, self.service, self.ring, side)

    @property
    def evicted(self) -> list[str]:
        """The nodes that the operator has removed, or is removing."""
        return [member.name for member in self.ring.evicted]

    @property
    def copies(self) -> tuple[int, int]:
        """How many of the copies that the latest change moves have arrived, and how many those are."""
        change = self.timeline.memory
        if not isinstance(change, Change) or change.after != self.ring.goal:
            return 0, 0
        moves = change.movement.moves
        return sum(name in self.stores and key in self.stores[name].keys for key, name in moves), len(moves)

    @cached_property
    def stores(self) -> dict[str, Store]:
        """By name: the members, also if they are down, and the other servers that are up."""
        names = (name for name in self.world.names if name in self.states or name in self.ring.everyone)
        return {name: store_of(self.world, self.service, name) for name in names}

    def change(self) -> Change:
        """What the coming members lack of the present keys. It hashes every key."""
        keys = live_keys(self.stores.values(), self.settings)
        before = self.ring.members
        after = self.ring.coming
        return Change(before, after, movement(keys, before, after, self.settings))

    @property
    def unsettled(self) -> str:
        return unrest(self.world, self.service)

    @property
    def has_stuck_shards(self) -> bool:
        return self.missing_quorum is not None

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        return range_of(timeline.servers.world, timeline.spec, command)

    @property
    def shards(self) -> Collection[str]:
        return range_names(placement(self.ring.members, self.settings)) if self.ring.members else ()

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        if not self.sides:
            return {WHOLE: Cause(Reason.NO_SERVER, missing_among(self.servers, self.ring.everyone), subject="node")}
        if self.world.transport is not None:
            return down_for_coordinators(self.servers, self.ring, self.states, self.settings, is_read)
        return down_ranges(self.servers, self.ring, self.sides, self.settings, is_read)

    def out_of_reach(self, client: str, is_read: bool) -> Mapping[str, Cause]:
        return unreached_ranges(self.servers, self.ring, self.sides, self.settings, client, is_read)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        if not isinstance(machine, RingMachine):
            return None
        state = machine.state
        return state.ring, state.serves_clients, tuple(state.membership.dead)

    def unavailability_of(self, work: Work, cause: str) -> Unavailability:
        needed = self.settings.r if work is Work.READS else self.settings.w
        return Unavailability(work, MissingResource.REPLICAS, cause, replicas=self.settings.n, needed=needed)

    @property
    def clients_take_turns(self) -> bool:
        return bool(self.timeline.spec.client.retry_policy == "driver")

    @property
    def client_timeout(self) -> str:
        return "client.request_timeout" if self.clients_take_turns else super().client_timeout

    @property
    def retry_time(self) -> int | None:
        """The driver gives up a request that has timed out."""
        return None if self.timeline.spec.client.retry_policy == "driver" else super().retry_time

    @cached_property
    def missing_quorum(self) -> Status | None:
        """Why writes fail, if they must. Reads may still succeed, so the clients' answers need not show it."""
        settings = self.settings
        full = self.servers.full(self.ring.everyone)
        able = [{*side} - {*full} for side in self.sides]
        w = settings.w
        if (most := max(map(len, able), default=0)) < w:
            sentence = (
                f"A write needs {w} nodes, but only {most} {'member is' if most == 1 else 'members are'} running."
            )
            if full:
                sentence = f"A write needs {counted(w, 'node')}; {self.servers.full_disks(full)}."
            elif self.is_split:
                sentence = f"No side has the {w} nodes that a write needs."
            return Status(Health.DOWN if most < settings.r else Health.DEGRADED, "no write quorum", sentence)
        if (settings.sloppy_quorum and settings.hinted_handoff) or not (full or self.missing):
            return None
        if any(all(len(side & group) < w for side in able) for group in self._groups):
            sentence = f"Some key ranges do not have the {counted(w, 'working replica')} a write needs."
            return Status(Health.DEGRADED, "some writes fail", sentence)
        return None

    @property
    def _groups(self) -> frozenset[frozenset[str]]:
        return _replica_sets(placement(self.ring.members, self.settings), min(self.settings.n, len(self.ring.members)))

    @property
    def needs_stand_ins(self) -> bool:
        """Whether some side takes writes for keys of which it has fewer than W replicas."""
        w = self.settings.w
        return any(len(group & {*side}) < w for side in self.sides if len(side) >= w for group in self._groups)

    @property
    def has_offline_keys(self) -> bool:
        """Whether some keys have no replica that runs."""
        return not all(any(map(self.servers.runs, group)) for group in self._groups)

    def _clients(self) -> Iterator[RingClientView]:
        views = (self.world.view(client, self.service) for client in self.servers.clients)
        return (view for view in views if isinstance(view, RingClientView))

    @property
    def status(self) -> Status:
        if not self.present:
            noun = "member" if any(map(self.servers.runs, self.states)) else "node"
            return Status(Health.DOWN, f"no {noun}s running", f"No {noun} is running.")
        status = self._with_eviction(self._activity())
        voters = self.ring.names
        able = {*voters} - {*self.servers.full(voters)}
        needed = len(voters) // 2 + 1
        is_blocked = self.settings.membership == "agreed" and all(len(able & {*side}) < needed for side in self.sides)
        if is_blocked and any(isinstance(it.command, ChangeCommand) for c in self._clients() for it in c.outstanding):
            status = replace(status, sentence=f"A membership change is pending: {needed} of {len(voters)} must agree.")
        if self.missing_quorum is not None and status.episode == DETECTING:
            return replace(status, health=self.missing_quorum.health, headline=self.missing_quorum.headline)
        return self.missing_quorum or status

    def _with_eviction(self, status: Status) -> Status:
        """What the operator does replaces the sentence. The picture still counts the hints."""
        if isinstance(self.eviction, Countdown):
            due = self.world.now + self.eviction.left if self.eviction.left else 0
            return Status(status.health, status.headline, self.eviction.sentence, "countdown", due=due)
        if self.eviction is not None and not status.episode and not self.ring.coming:
            if self.has_offline_keys:
                return replace(status, sentence=f"Some keys are offline. No node is removed: {self.eviction.why}.")
            return replace(status, sentence=self.eviction.sentence)
        return status

    def _activity(self) -> Status:
        if self.is_split and self.ring.coming and {*self.ring.everyone} - {*self.evicted} in map(set, self.sides):
            return self._rebalance()  # Only the node that is being evicted is cut off, and the move does not need it.
        if self.is_split:
            return self._split()
        if undecided := [name for name in self.missing if name not in self.dead]:
            return self._detection(undecided)
        if not self.missing and (cut := self.servers.broken_link(self.present)):
            return Status(Health.DEGRADED, self.servers.short_cuts(self.present), f"{cut}.")
        if self.ring.coming:
            return self._rebalance()
        if full := self.servers.full_disks(self.present):
            return Status(Health.DEGRADED, "disk full", f"{full}, and cannot confirm writes.")
        if closed := [name for name in self.present if not self.states[name].serves_clients]:
            sentence = f"{they(closed, 'rejects', 'reject')} clients while starting or stopping."
            return Status(Health.DEGRADED, "closed to clients", sentence)
        if self.owed:
            return self._hand_off()
        return self._absence() if self.missing else self._whole()

    def _whole(self) -> Status:
        """All members run, can talk, and owe each other no hints."""
        if doubted := [name for name in self.present if name in self.suspected or name in self.dead]:
            sentence = f"{they(doubted, 'is', 'are')} up, but not all nodes have detected it yet."
            return Status(Health.DEGRADED, "catching up", sentence, "hand-off")
        if any(state.proposal is not None for state in self.states.values()):
            return Status(Health.OK, "changing members", "The nodes are agreeing on a membership change.", "rebalance")
        if back := [name for name in self.evicted if self.servers.talk(name, self.present[0])]:
            sentence = f"{they(back, 'is', 'are')} back and about to rejoin."
            return Status(Health.OK, "healthy", sentence, "rebalance")
        if transfer := self._transfer():
            return transfer
        copies = min(self.settings.n, len(self.present))
        nodes = counted(len(self.present), "node")
        if short := self.keys_short_of_copies:
            sentence = f"{counted(short, 'key')} {'has' if short == 1 else 'have'} fewer than {copies} copies."
            return Status(Health.DEGRADED, "copies are missing", sentence)
        if self.evicted:
            sentence = f"{they(self.evicted, 'was', 'were')} removed as dead, but can rejoin later."
            return Status(Health.OK, "healthy", sentence, offer=self._way_back())
        return Status(Health.OK, "healthy", f"Each key belongs on {copies} of the {nodes}.", offer=self._way_back())

    def _way_back(self) -> Offer | None:
        """The key that brings a former member into the ring again."""
        for name in self.ring.departed:
            if name not in self.evicted and self.servers.runs(name):
                hint = f"select {name}, {{key}}: add it"
                return Offer("shrink", f"{name} has left. To add it, {{press}}.", (hint,))
        for name in self.evicted:
            if not self.world.node(name).up:
                hint = f"select {name}, {{key}}: bring it back"
                return Offer("kill", f"To bring {name} back, {{press}}.", (hint,))
        return None

    @cached_property
    def keys_short_of_copies(self) -> int:
        """The live keys with too few copies, as after a wiped disk. It is 0 if writes under way explain them all."""
        copies = min(self.settings.n, len(self.present))
        stores = [state.storage.keys for state in self.states.values()]
        counts = Counter(chain(*stores) if sum(map(len, stores)) <= MOST_COPIES else ())
        if min(counts.values(), default=copies) >= copies:
            return 0
        busy = {
            operation.key
            for state in self.states.values()
            for operation in state.operations.values()
            if operation.is_write
        }
        short = {key for store in stores for key in store if counts[key] < copies and alive(store[key])}
        return len(short) if short - busy else 0

    def _transfer(self) -> Status | None:
        """A client is writing or reading a file. It is stuck if it has had to ask for a chunk again."""
        for view in self._clients():
            if chunks := [
                request for request in view.outstanding if getattr(request.command, "key", "").startswith(FILES)
            ]:
                if any(chunk.tries > 1 for chunk in chunks):
                    sentence = f"{view.name} is waiting for a file chunk."
                    return Status(Health.DEGRADED, f"{view.name} is stuck", sentence)
                verb = "reads" if isinstance(chunks[0].command, Read) else "writes"
                return Status(Health.OK, "healthy", f"{view.name} {verb} a file, chunk by chunk.")
        return None

    def _verdicts(self, names: list[str]) -> list[tuple[int, str, str]]:
        """When each suspicion of one of these nodes ends, who has it, and of whom; the earliest first."""
        pairs = ((watcher, name) for side in self.sides for watcher in side for name in names)
        timers = ((self.world.timer(observer, self.service, f"suspicion {it}"), observer, it) for observer, it in pairs)
        return sorted((timer.due, watcher, name) for timer, watcher, name in timers if timer is not None)

    def _split(self) -> Status:
        running = [name for side in self.sides for name in side]
        due = max((due for due, _, _ in self._verdicts(running)), default=0)
        if any(self.servers.hears(speaker, listener) for listener, speaker in self.servers.cuts(running)):
            sentence = f"{self.servers.broken_link(running)}."
            episode = DETECTING if due else ""  # Gossip crosses one way, so a verdict may never come.
            return Status(Health.DEGRADED, self.servers.short_cuts(running), sentence, episode, due=due)
        if any({*running} - {*self.states[name].everyone} for name in running):  # Nobody probes a stranger.
            return Status(Health.DEGRADED, SPLIT, "The nodes disagree about the ring's membership.")
        if not self.is_estranged:
            other_sides = "other sides" if len(self.sides) > 2 else "other side"
            sentence = f"Some nodes have not yet declared the {other_sides} dead."
            return Status(Health.DEGRADED, SPLIT, sentence, DETECTING, due=due)
        kept = [sum(count for (holder, _), count in self.hints.items() if holder in side) for side in self.sides]
        shares = ", ".join(f"{count} on {'+'.join(side)}" for count, side in zip(kept, self.sides, strict=True))
        sentence = f"Hints kept on each side: {shares}."
        is_shown = self.hints and len(sentence) <= SENTENCE
        return Status(Health.DEGRADED, SPLIT, sentence if is_shown else "The sides consider each other dead.")

    def _detection(self, undecided: list[str]) -> Status:
        """Each node has its own view, and one that restarts begins anew. So the sentence says whose view it is."""
        idle = [name for name in undecided if not self.servers.runs(name)]
        due, watcher, name = next(iter(self._verdicts(idle)), (0, "", ""))
        if due > self.world.now and (timer := self.world.timer(watcher, self.service, f"suspicion {name}")):
            spent = lasting(self.world.now - timer.set_at)
            limit = lasting(due - timer.set_at)
            sentence = f"{watcher} has suspected {name} for {spent}; the suspicion timeout is {limit}."
        elif idle != undecided:
            return self._absence()  # Other nodes vouch for it, so it may never count as dead.
        else:
            is_noticed = any(name in self.suspected for name in undecided)
            sentence = f"{self.servers.absence(undecided)}{'' if is_noticed else ' but not yet suspected'}."
        return Status(Health.DEGRADED, self.servers.short_absence(self.missing), sentence, DETECTING, due=due)

    def _absence(self) -> Status:
        kept = Counter({pair: count for pair, count in self.hints.items() if pair[1] in self.missing})
        sentence = f"{self.servers.absence(self.missing)}."
        if self.has_offline_keys:
            sentence = "Some key ranges have no running replicas."
        elif hints := kept.total():
            what = "a write" if hints == 1 else "writes"
            who = "nodes" if any(holder in self.missing for holder, _ in self.hints) else "others"
            sentence = f"The {who} hold {counted(hints, 'hint')} ({what} saved for {listed(self.targets(kept), 3)})."
            if hints < (total := self.hints.total()):
                sentence = f"The {who} hold {total:,} hints, {hints:,} of them for {listed(self.targets(kept), 3)}."
        return Status(Health.DEGRADED, self.servers.short_absence(self.missing), sentence)

    def holders(self, hints: Iterable[tuple[str, str]]) -> list[str]:
        """The nodes that keep these hints."""
        names = {holder for holder, _ in hints}
        return [name for name in self.world.nodes if name in names]

    def targets(self, hints: Iterable[tuple[str, str]]) -> list[str]:
        """The nodes that these hints are for."""
        return self.holders((target, holder) for holder, target in hints)

    def writes_in(self, hints: Iterable[tuple[str, str]]) -> int:
        """How many different writes these hints hold. Several nodes keep one write, each for several others."""
        held = (hint for holder, target in hints for hint in self.states[holder].hints.of(target))
        return len({(hint.key, version.dot) for hint in held for version in hint.versions.siblings})

    def _hand_off(self) -> Status:
        timers = (self.world.timer(name, self.service, "hints") for name in self.holders(self.owed))
        due = max((timer.due for timer in timers if timer is not None), default=0)
        hints = counted(self.owed.total(), "hint")
        targets = listed(self.targets(self.owed))
        rest = f"; {self.servers.absence(self.missing)}" if self.missing else ""
        sentence = f"{hints} must still be replayed to {targets}{rest}."
        return Status(Health.DEGRADED, "hints to replay", sentence, "hand-off", due=due)

    def _rebalance(self) -> Status:
        (arrived, total) = self.copies
        servers = self.servers
        ring = self.ring
        count = f"{arrived:,} of {copies_of(total)} {'has' if 1 in (arrived, total) else 'have'} arrived"
        full = servers.full(ring.everyone)
        idle = [name for name in self.missing if not servers.runs(name)]
        if blocked := blocked_move(ring, self.states, idle, self.settings):
            return Status(Health.DEGRADED, HELD_UP, blocked.sentence(servers))
        if full or idle:
            awaits_full_disk = any(name in full for name in unfinished_gainers(ring, self.states, self.settings))
            voters = {*ring.names} - {*full, *idle}
            lacks_majority = self.settings.membership == "agreed" and 2 * len(voters) <= len(ring.names)
            why = servers.full_disks(full) if awaits_full_disk or not idle else servers.absence(idle)
            sentence = f"{count}; {why}." if arrived < total else f"{why}."
            if lacks_majority or awaits_full_disk:
                return Status(Health.DEGRADED, HELD_UP, sentence)
        elif arrived == total:
            done = f"All {total:,} copies have arrived; the" if total > 1 else "The"
            sentence = f"{done} change has not taken effect yet."
        else:
            sentence = f"{count}."
        progress = arrived / total if arrived < total else None
        return Status(Health.DEGRADED, "rebalancing", sentence, "rebalance", progress=progress)

    @property
    def blocked_move(self) -> BlockedMove | None:
        """The move that the largest side cannot finish alone."""
        largest_side = self.sides[0] if self.sides else []
        missing = [name for name in self.ring.everyone if name not in largest_side]
        return blocked_move(self.ring, self.states, missing, self.settings)

    def blocked_moves(self) -> tuple[str, ...]:
        blocked = self.blocked_move
        return (blocked.clause(self.servers),) if blocked else ()


@lru_cache(maxsize=4)
def _replica_sets(ring: HashRing, n: int) -> frozenset[frozenset[str]]:
    return frozenset(frozenset(ring.preference_list_at(number, n)) for number in range(len(ring.bounds)))


# ---------------------------------------------------------------- calm


def unrest(world: World, service: str, may_differ: bool = False, hint_age: int = 0) -> str:
    """The first sign that the ring is not calm yet; empty if it is. With `may_differ`, unequal replicas are none.

    Nor are hints that are younger than `hint_age` (us), unless their node has read them from its disk.
    """
    return next(_unrest(world, service, may_differ, hint_age), "")


def _unrest(world: World, service: str, may_differ: bool, hint_age: int) -> Iterator[str]:
    states = servers(world, service)
    ring = table(world, service)
    if ring is None:
        yield f"no server of {service} is up"
        return
    yield from (f"{name} is a member and is down" for name in ring.everyone if name not in states)
    yield from (f"{name} is not accepting clients" for name, state in states.items() if not state.serves_clients)
    yield from (f"{member.name} has not yet rejoined" for member in ring.evicted if member.name in states)
    if ring.coming:
        yield f"ranges are still moving in epoch {ring.epoch}"
    for name, state in states.items():
        is_out = name not in ring.everyone and name not in state.everyone
        if state.ring != ring and not is_out:  # A node that knows that it is not a member may have an old table.
            yield f"{name} is at epoch {state.ring.epoch}, but the latest is {ring.epoch}"
    for name, other in product(ring.names, repeat=2):
        if not states[name].is_alive(other):
            yield f"{name} believes that {other} is {states[name].membership.status(other)}"
    yield from _leftovers(states, hint_age)
    if not may_differ:
        yield from differences(states)


def _leftovers(states: dict[str, State], hint_age: int) -> Iterator[str]:
    for name, state in states.items():
        for target, count in state.hints.counts():
            if not hint_age or state.hints.age_for(target, state.now) >= min(hint_age, state.now):
                yield f"{name} keeps {count} hint{'' if count == 1 else 's'} for {target}"
    for name, state in states.items():
        for source in state.unheard:
            yield f"{name} has not yet heard from {source.owner}, a previous owner of its ranges"
    for name, state in states.items():
        if strays := sum(1 for key in state.storage.keys if name not in state.homes(key)):
            yield f"{name} holds {'1 key that belongs' if strays == 1 else f'{strays} keys that belong'} to others"


def differences(states: dict[str, State]) -> Iterator[str]:
    """Keys whose home nodes have different content. Deleted keys are not forgotten by all nodes at once."""
    first: dict[str, Versions] = {}
    copies: dict[str, int] = {}
    reference = max(states.values(), key=lambda state: (state.ring.epoch, state.ring.proposer))
    for name, state in states.items():
        for key in state.storage.keys:
            if name in reference.homes(key):
                copies[key] = copies.get(key, 0) + 1
                held = state.storage.get(key)
                if not is_same(first.setdefault(key, held), held, state.settings):
                    yield f"replicas of {key} differ"
    for key, count in copies.items():
        homes = (states[name] for name in reference.homes(key) if name in states)
        count += sum(home.tombstones.has_forgotten(key, first[key]) for home in homes)
        if count < len(reference.homes(key)):
            yield f"{key} has {count} of {len(reference.homes(key))} replicas"


def backlog(world: World, service: str) -> dict[Hashable, int]:
    """The copies that are missing or misplaced, and the hints. Each epoch has its own counts, as it has its own homes.

    A copy that is merely out of date does not count: under load, some always are.
    """
    reference = newest(world, service)
    if reference is None:
        return {}
    states = servers(world, service)
    epoch = reference.ring.epoch
    missing = misplaced = 0
    for key in {key: None for state in states.values() for key in state.storage.keys}:
        homes = {*reference.homes(key)}
        holders = {name for name, state in states.items() if key in state.storage.keys}
        missing += len(homes - holders)
        misplaced += len(holders - homes)
    hints = sum(count for state in states.values() for _, count in state.hints.counts())
    return {(epoch, "missing"): missing, (epoch, "misplaced"): misplaced, (epoch, "hints"): hints}


RETRY = 250_000
"""Virtual time after which another request is tried, microseconds."""
LOOK = 100_000
"""Virtual time between two comparisons of all keys, microseconds."""


class RingSettling:
    """Waits until a new write can be read, no node is suspected, nothing moves, and all replicas are equal."""

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._written_at = 0
        self._written = self._read = False
        self._probe = Probe(session, service, RETRY)
        self._looked_at = -LOOK
        self._unrest = ""
        self._began = session.world.now
        self._overtime_since: int | None = None

    def look(self) -> str | None:
        if not (self._written and self._read):
            self._set_clocks()
            self._request()
            return None
        now = self._session.world.now
        if now < self._looked_at + LOOK:
            return None
        self._looked_at = now
        state = self._session.state(self._service)
        # Healthy writes leave hints too if `replica_timeout` is short, so in overtime only the earlier ones count.
        hint_age = 0 if self._overtime_since is None else now - self._overtime_since
        self._unrest = unrest(self._session.world, self._service, hint_age=hint_age)
        # By then, each write that missed a replica during the faults has left its hint.
        is_hinted = now > self._written_at + max(JUST_NOW, state.settings.operation_timeout)
        if self._unrest and is_hinted and waits_for_an_operator(state.settings):
            self._unrest = unrest(self._session.world, self._service, may_differ=True, hint_age=hint_age)
            return None if self._unrest else "a fresh write could be read, no hints remained and no data was moving"
        return None if self._unrest else "a fresh write could be read, all replicas matched and no data was moving"

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """A node is first seen alive again, and then gets its data. Probes and anti-entropy go to one peer in a round,
        and a parcel of hints that was lost is sent again in the third.

        That counts from the healing. Only the hints that the load has made until now get their time anew.
        """
        self._overtime_since = self._session.world.now
        settings: Any = spec.settings
        client: Any = spec.client
        nodes = len(servers(self._session.world, self._service))
        detection = 2 * nodes * settings.probe_interval
        hints = settings.operation_timeout + 3 * settings.hint_interval
        cycle = nodes * settings.anti_entropy_interval if settings.anti_entropy else 0
        recovery = client.try_timeout + detection + max(hints, cycle) + 2 * settings.exchange_timeout
        anew = hints if self._session.spec.work(self._service) is not None else 0
        return int(max(self._began + recovery - self._overtime_since, anew))

    def _set_clocks(self) -> None:
        """Correct clocks that are so wrong that servers would drop each other's writes as expired for ever."""
        world = self._session.world
        for name, state in servers(world, self._service).items() if self._session.spec.has_tcp else ():
            # Two clocks can err in opposite directions, and the write needs time to travel.
            if abs(world.node(name).clock.offset(world.now)) > state.settings.operation_timeout // 4:
                self._session.do(f"skew {name} +0s", "the settle phase")
                self._session.do("calm", "the settle phase")  # The checks take any jump of a clock for a fault.

    def _request(self) -> None:
        """Send a write, and then a read that must find it."""
        if self._written:
            outcome = self._probe.ask(f"get {PROBE_KEY}")
            self._read = isinstance(outcome, Found) and str(self._written_at) in outcome.values
        elif isinstance(self._probe.ask(f'put {PROBE_KEY} "{self._session.world.now}"'), Ok):
            self._written = True
            self._written_at = self._probe.asked_at
            self._probe.hurry()

    def why_not(self) -> str:
        if not self._written:
            return "no client write has succeeded"
        if not self._read:
            return "no client has read the new write"
        return self._unrest or "no check has run"
