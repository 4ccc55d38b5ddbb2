"""Describes a ring store at one moment, for the dashboard and for reports.

`RingState` first collects the facts: which members run, what they believe about each other, and which hints they keep.
Its `status` then condenses these into a health, a headline and a sentence.

The *ring table* lists the members in one epoch; its `coming` members are those after a membership change in progress,
and `everyone` includes both. A *hint* is a write that a *holder* keeps for an unreachable *target*. A *side* is a group
of running members that can communicate. A *watcher* first suspects an unresponsive node, and then declares it dead. A
node is *evicted* when it is removed automatically for being dead.

A `Status` may name an *episode*, a process that the ring is going through, and the time at which its next timer is
`due` (0 for none). Times are microseconds.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cached_property, lru_cache
from itertools import chain, permutations, product
from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record, counted
from algorithms.placement.ring import HashRing
from algorithms.ring.commands import FILES, Read
from algorithms.ring.epochs import Change as ChangeCommand
from algorithms.ring.machine import RingMachine
from algorithms.ring.membership import DEAD, SUSPECTED
from algorithms.ring.state import State
from algorithms.ring.table import Ring, placement
from algorithms.ring.view import RingClientView
from playground.health import (
    DETECTING,
    SENTENCE,
    SPLIT,
    WHOLE,
    Cause,
    ChangeStatus,
    Heading,
    Health,
    Member,
    MissingResource,
    Obstacle,
    Offer,
    Past,
    Reason,
    Route,
    ServiceState,
    Status,
    Unavailability,
    Work,
    missing_among,
)
from playground.systems.ring import change_status
from playground.systems.ring.lookup import Store, alive, live_keys, servers, store_of, table
from playground.systems.ring.movement import NAMED, Change, copies_of, movement
from playground.systems.ring.narration.blocked_move import BlockedMove, blocked_move, unfinished_gainers
from playground.systems.ring.narration.eviction import Countdown, HeldBack, eviction_of
from playground.systems.ring.recovery import why_not_calm
from playground.systems.ring.shards import (
    down_for_coordinators,
    down_ranges,
    pending_routes,
    range_names,
    range_of,
    unreached_ranges,
)
from playground.systems.ring.speculation import why_reads_miss_quorum
from playground.text import lasting, listed, they

MOST_COPIES = 10_000
"""The most stored copies for which each key's replicas are counted. More would make every status update too slow."""
REBALANCE_BLOCKED = "rebalance is blocked"
"""The headline for a membership change that cannot make progress."""

_MOST_HINT_TARGETS = 3
"""The number of hint targets that a sentence names before it abbreviates the list."""


class _Suspicion(NamedTuple):
    """A running suspicion timer. At `due`, the `watcher` declares the `suspect` dead."""

    due: int
    watcher: str
    suspect: str
    since: int


class RingState(ServiceState):
    """The members, hints and health of a ring store at one moment.

    The ring is degraded while a node is missing, is missing writes, or is taking over keys. During a partition no side
    represents the ring, so statements must hold for each of the `sides`. The sentences avoid the words "ring" and
    "range" where they can, because they also serve for placement by hash mod n.

    A state is read-only, and is valid until the simulation advances. It inherits `world`, `service`, `settings`, and:

    - `servers`, which knows the truth about processes, links and disks, whatever the nodes believe. `talk` means that
      messages pass both ways, `full` lists full disks, and `absence` describes missing nodes, as in "n3 is down".
    - `timeline`, whose `memory` holds the plan of the latest membership change. The narrator stores it there.
    """

    title = "the ring"
    shard_noun = "range"
    has_routes = True
    # A large file takes long even in a healthy ring, so `_file_transfer_status` checks its chunks instead.
    blocking = ("file-put", "file-get")
    moving_verbs = ("add node", "remove node", "weight")

    def __init__(self, timeline: Past) -> None:
        super().__init__(timeline)
        self.states = servers(self.world, self.service)
        """The state of each server that is up, by name."""
        self.ring = table(self.world, self.service) or Ring(0, ())
        """The newest ring table; an empty one if no server is up."""

        everyone = self.ring.everyone
        self.missing = self.servers.missing(everyone)
        """The members that are not running, or are cut off from the best-connected one."""
        self.present = [name for name in everyone if name not in self.missing]
        """The members that are not `missing`."""
        self.sides = self.servers.sides(everyone)
        """The running members in groups that can communicate, largest first."""
        self.is_split = len(self.sides) > 1

        self.suspected: dict[str, str] = {}
        """By suspected node: the first running member that suspects it."""
        self.dead: dict[str, str] = {}
        """By node: the first running member that considers it dead."""
        self.hints: Counter[tuple[str, str]] = Counter()
        """The number of hints on the running members, by holder and target."""
        for name in chain.from_iterable(self.sides):
            self._add_view(self.states[name], everyone)

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        """Return the heading of the dashboard tile; None for a store that does not place keys on a ring."""
        return Heading("Hash ring", "Dynamo") if settings.placement == "ring" else None

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        """Return a `Member` without a role for a ring server, or None for any other machine."""
        return Member() if isinstance(machine, RingMachine) else None

    def _add_view(self, state: State, everyone: tuple[str, ...]) -> None:
        """Add one server's view of the other members, and its hints, to `suspected`, `dead` and `hints`."""
        for name, belief in state.membership.standing.items():
            if belief.status == DEAD and name in everyone:
                self.dead.setdefault(name, state.name)
            elif belief.status == SUSPECTED and name in everyone:
                self.suspected.setdefault(name, state.name)
        for target, count in state.hints.counts():
            self.hints[state.name, target] += count

    @property
    def sides_consider_each_other_dead(self) -> bool:
        """Whether the network is split, and each node considers every node of the other sides dead."""
        for side, other_side in permutations(self.sides, 2):
            for watcher, name in product(side, other_side):
                if self.states[watcher].membership.status(name) != DEAD:
                    return False
        return self.is_split

    @cached_property
    def deliverable_hints(self) -> Counter[tuple[str, str]]:
        """The `hints` that can be replayed now, because their holder can reach their target."""
        return Counter({pair: count for pair, count in self.hints.items() if self.servers.talk(*pair)})

    @cached_property
    def eviction(self) -> Countdown | HeldBack | None:
        """The state of the automatic removal of dead nodes on the largest side; None if none is pending."""
        if not self.settings.remove_dead_after or not self.sides:
            return None
        side = [self.states[name] for name in max(self.sides, key=len)]
        return eviction_of(self.world, self.service, self.ring, side)

    @property
    def evicted(self) -> list[str]:
        """The nodes that have been evicted, or are being evicted."""
        return [member.name for member in self.ring.evicted]

    @property
    def copies(self) -> tuple[int, int]:
        """The progress of the latest membership change: the copies that have arrived, and the total to be moved.

        Both are 0 if the narrator has no plan for the ring's present change.
        """
        change = self.timeline.memory
        if not isinstance(change, Change) or change.after != self.ring.goal:
            return 0, 0
        moves = change.movement.moves
        arrived = sum(name in self.stores and key in self.stores[name].keys for key, name in moves)
        return arrived, len(moves)

    @cached_property
    def stores(self) -> dict[str, Store]:
        """The stored data by node, for all members (even those that are down) and all other running servers."""
        names = (name for name in self.world.names if name in self.states or name in self.ring.everyone)
        return {name: store_of(self.world, self.service, name) for name in names}

    def change(self) -> Change:
        """Compute which copies the membership change in progress must move. This hashes every key, so it is costly."""
        keys = live_keys(self.stores.values(), self.settings)
        before = self.ring.members
        after = self.ring.coming
        named = tuple(keys) if len(keys) <= NAMED else ()
        return Change(before, after, movement(keys, before, after, self.settings), named)

    @property
    def unsettled(self) -> str:
        """The first reason why the ring is not calm; empty if it is."""
        return why_not_calm(self.world, self.service)

    @property
    def has_stuck_shards(self) -> bool:
        """Whether writes to some or all key ranges must fail."""
        return self.missing_quorum is not None

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        """Return the key ranges that a client's request needs."""
        return range_of(timeline.servers.world, timeline.spec, command)

    @classmethod
    def pending_routes(cls, timeline: Past, client: str) -> list[Route]:
        """Return the coordinator and the replicas of each of a client's oldest pending requests."""
        return pending_routes(timeline.servers.world, timeline.spec, client)

    @property
    def shards(self) -> Collection[str]:
        """The names of all key ranges."""
        return range_names(placement(self.ring.members, self.settings)) if self.ring.members else ()

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """Return the key ranges that cannot serve reads (or writes), each with its cause."""
        if not self.sides:
            return {WHOLE: Cause(Reason.NO_SERVER, missing_among(self.servers, self.ring.everyone), subject="node")}
        if self.world.transport is not None:
            return down_for_coordinators(self.servers, self.ring, self.states, self.settings, is_read)
        return down_ranges(self.servers, self.ring, self.sides, self.settings, is_read)

    def out_of_reach(self, client: str, is_read: bool) -> Mapping[str, Cause]:
        """Return the working key ranges whose quorum this client cannot reach, each with its cause."""
        return unreached_ranges(self.servers, self.ring, self.sides, self.settings, client, is_read)

    def why_stranded(self, client: str) -> Cause | None:
        """Return why reads may time out at every coordinator, although their quorum is available."""
        return why_reads_miss_quorum(
            self.servers, self.states, self.settings, self.timeline.spec.client.request_timeout
        )

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Return a cache key that changes whenever this machine's state can change `why_down`."""
        if not isinstance(machine, RingMachine):
            return None
        state = machine.state
        return state.ring, state.serves_clients, tuple(state.membership.dead)

    def unavailability_of(self, work: Work, cause: str) -> Unavailability:
        """Describe an outage of reads or writes, including the number of replicas that they need."""
        needed = self.settings.r if work is Work.READS else self.settings.w
        return Unavailability(work, MissingResource.REPLICAS, cause, replicas=self.settings.n, needed=needed)

    @property
    def spare_replicas(self) -> int:
        """The replicas of a key that neither a read nor a write has to wait for."""
        return int(self.settings.n - max(self.settings.r, self.settings.w))

    @property
    def clients_take_turns(self) -> bool:
        """Whether clients spread their requests over the servers, as the driver does."""
        return bool(self.timeline.spec.client.retry_policy == "driver")

    @property
    def client_timeout(self) -> str:
        """The name of the setting for how long a client waits for an unresponsive server."""
        return "client.request_timeout" if self.clients_take_turns else super().client_timeout

    @property
    def retry_time(self) -> int | None:
        """The time after which a client resends a request; None for the driver, which gives up on a timeout."""
        return None if self.clients_take_turns else super().retry_time

    # ------------------------------------------------------------ quorums

    @cached_property
    def missing_quorum(self) -> Status | None:
        """The status that explains why some or all writes must fail; None if they can succeed.

        Reads may still succeed, so the responses that clients get need not reveal this.
        """
        settings = self.settings
        full = self.servers.full(self.ring.everyone)
        writable_sides = [set(side) - set(full) for side in self.sides]
        most_writable = max(map(len, writable_sides), default=0)
        if most_writable < settings.w:
            health = Health.DOWN if most_writable < settings.r else Health.DEGRADED
            return Status(health, "no write quorum", self._explain_missing_quorum(most_writable, full))

        has_fallback_nodes = settings.sloppy_quorum and settings.hinted_handoff
        if has_fallback_nodes or not (full or self.missing):
            return None
        for replicas in self._replica_groups:
            if all(len(side & replicas) < settings.w for side in writable_sides):
                sentence = f"Some key ranges do not have the {counted(settings.w, 'working replica')} a write needs."
                return Status(Health.DEGRADED, "some writes fail", sentence)
        return None

    def _explain_missing_quorum(self, most_writable: int, full: list[str]) -> str:
        """Explain why no side has W nodes that can write. `full` lists the members with a full disk."""
        w = self.settings.w
        if full:
            return f"A write needs {counted(w, 'node')}; {self.servers.full_disks(full)}."
        if self.is_split:
            return f"No side has the {w} nodes that a write needs."
        members_are = "member is" if most_writable == 1 else "members are"
        return f"A write needs {w} nodes, but only {most_writable} {members_are} running."

    @property
    def _replica_groups(self) -> frozenset[frozenset[str]]:
        """The distinct sets of replicas among all key ranges."""
        members = self.ring.members
        return _replica_sets(placement(members, self.settings), min(self.settings.n, len(members)))

    @property
    def needs_stand_ins(self) -> bool:
        """Whether some side has enough nodes to accept writes, but fewer than W replicas of some keys."""
        w = self.settings.w
        for side in self.sides:
            if len(side) >= w and any(len(replicas.intersection(side)) < w for replicas in self._replica_groups):
                return True
        return False

    @property
    def has_offline_keys(self) -> bool:
        """Whether some keys have no running replica."""
        return any(not any(map(self.servers.runs, replicas)) for replicas in self._replica_groups)

    def _client_views(self) -> Iterator[RingClientView]:
        """Return the view of each running client, which lists its outstanding requests."""
        views = (self.world.view(client, self.service) for client in self.servers.clients)
        return (view for view in views if isinstance(view, RingClientView))

    # ------------------------------------------------------------ the status

    @property
    def status(self) -> Status:
        """The ring's health, with a headline and a sentence.

        Each step overrides the previous one: the current activity, a pending eviction, a membership change without a
        majority, and a missing write quorum. During failure detection, the last keeps the sentence about detection.
        """
        if not self.present:
            # A server may be running without being a member.
            noun = "member" if any(map(self.servers.runs, self.states)) else "node"
            return Status(Health.DOWN, f"no {noun}s running", f"No {noun} is running.")

        status = self._with_eviction(self._activity_status())
        status = self._with_pending_change(status)
        quorum_status = self.missing_quorum
        if quorum_status is None:
            return status
        if status.episode == DETECTING:
            return replace(status, health=quorum_status.health, headline=quorum_status.headline)
        return quorum_status

    def _with_pending_change(self, status: Status) -> Status:
        """Replace the sentence if a client has requested a membership change that no side has the majority for."""
        if self.settings.membership != "agreed":
            return status
        voters = self.ring.names
        writable = set(voters) - set(self.servers.full(voters))
        majority = len(voters) // 2 + 1
        if any(len(writable.intersection(side)) >= majority for side in self.sides):
            return status

        requests = chain.from_iterable(view.outstanding for view in self._client_views())
        if any(isinstance(request.command, ChangeCommand) for request in requests):
            return replace(status, sentence=f"A membership change is pending: {majority} of {len(voters)} must agree.")
        return status

    def _with_eviction(self, status: Status) -> Status:
        """Replace the sentence with one about a pending eviction, if any. The diagram still shows the hint counts."""
        eviction = self.eviction
        if isinstance(eviction, Countdown):
            due = self.world.now + eviction.left if eviction.left else 0
            return Status(status.health, status.headline, eviction.sentence, episode="countdown", due=due)

        if eviction is None or status.episode or self.ring.coming:
            return status
        if self.has_offline_keys:
            return replace(status, sentence=f"Some keys are offline. No node is removed: {eviction.why}.")
        return replace(status, sentence=eviction.sentence)

    def _activity_status(self) -> Status:
        """Return the status for the most important thing that is going on. The cases are in order of priority."""
        if self.is_split:
            # A move does not need the node that it evicts, so isolating only that node does not count as a split.
            if self.ring.coming and self._is_only_evicted_cut_off():
                return self._rebalance_status()
            return self._partition_status()

        undetected = [name for name in self.missing if name not in self.dead]
        if undetected:
            return self._detection_status(undetected)
        if not self.missing and (cut := self.servers.broken_link(self.present)):
            return Status(Health.DEGRADED, self.servers.cut_links_headline(self.present), f"{cut}.")
        if self.ring.coming:
            return self._rebalance_status()

        if full := self.servers.full_disks(self.present):
            return Status(Health.DEGRADED, "disk full", f"{full}, and cannot confirm writes.")
        closed = [name for name in self.present if not self.states[name].serves_clients]
        if closed:
            sentence = f"{they(closed, 'rejects', 'reject')} clients while starting or stopping."
            return Status(Health.DEGRADED, "closed to clients", sentence)
        if self.deliverable_hints:
            return self._handoff_status()
        return self._absence_status() if self.missing else self._connected_status()

    def _is_only_evicted_cut_off(self) -> bool:
        """Return whether one side consists of exactly the members that are not being evicted."""
        remaining = set(self.ring.everyone) - set(self.evicted)
        return any(set(side) == remaining for side in self.sides)

    def _connected_status(self) -> Status:
        """Return the status when all members are running and connected, and no hints are waiting to be replayed."""
        doubted = [name for name in self.present if name in self.suspected or name in self.dead]
        if doubted:
            sentence = f"{they(doubted, 'is', 'are')} up, but not all nodes have detected it yet."
            return Status(Health.DEGRADED, "catching up", sentence, episode="hand-off")
        if any(state.proposal is not None for state in self.states.values()):
            sentence = "The nodes are agreeing on a membership change."
            return Status(Health.OK, "changing members", sentence, episode="rebalance")

        returned = [name for name in self.evicted if self.servers.talk(name, self.present[0])]
        if returned:
            sentence = f"{they(returned, 'is', 'are')} back and about to rejoin."
            return Status(Health.OK, "healthy", sentence, episode="rebalance")
        if transfer := self._file_transfer_status():
            return transfer

        copies = min(self.settings.n, len(self.present))
        if under_replicated := self.keys_short_of_copies:
            verb = "has" if under_replicated == 1 else "have"
            sentence = f"{counted(under_replicated, 'key')} {verb} fewer than {copies} replicas."
            return Status(Health.DEGRADED, "under-replicated", sentence)

        if self.evicted:
            sentence = f"{they(self.evicted, 'was', 'were')} removed as dead, but can rejoin later."
        else:
            sentence = f"Each key belongs on {copies} of the {counted(len(self.present), 'node')}."
        return Status(Health.OK, "healthy", sentence, offer=self._offer_to_rejoin())

    def _offer_to_rejoin(self) -> Offer | None:
        """Return the dashboard's offer of a key press that brings a former member back, if there is one.

        The dashboard replaces `{key}` and `{press}` according to the key that is bound to the offer's action.
        """
        for name in self.ring.departed:
            if name not in self.evicted and self.servers.runs(name):
                short_form = f"select {name}, {{key}}: add it"
                return Offer(action="shrink", sentence=f"{name} has left. To add it, {{press}}.", shorter=(short_form,))
        for name in self.evicted:
            if not self.world.node(name).up:
                short_form = f"select {name}, {{key}}: bring it back"
                return Offer(action="kill", sentence=f"To bring {name} back, {{press}}.", shorter=(short_form,))
        return None

    @cached_property
    def keys_short_of_copies(self) -> int:
        """The number of live keys that are under-replicated, as after a disk was wiped.

        It is 0 if writes in progress explain all of them, or if the store has more than `MOST_COPIES` copies.
        """
        stores = [state.storage.keys for state in self.states.values()]
        if sum(map(len, stores)) > MOST_COPIES:
            return 0
        required = min(self.settings.n, len(self.present))
        counts = Counter(chain(*stores))
        if min(counts.values(), default=required) >= required:
            return 0

        being_written: set[str] = set()
        for state in self.states.values():
            being_written.update(operation.key for operation in state.operations.values() if operation.is_write)
        under_replicated: set[str] = set()
        for store in stores:
            under_replicated.update(key for key in store if counts[key] < required and alive(store[key]))
        return 0 if under_replicated <= being_written else len(under_replicated)

    def _file_transfer_status(self) -> Status | None:
        """Return the status while a client is reading or writing a file. A retried chunk means that it is stuck."""
        for view in self._client_views():
            chunks = [request for request in view.outstanding if getattr(request.command, "key", "").startswith(FILES)]
            if not chunks:
                continue
            if any(chunk.tries > 1 for chunk in chunks):
                sentence = f"{view.name} is waiting for a file chunk."
                return Status(Health.DEGRADED, f"{view.name} is stuck", sentence)
            verb = "reads" if isinstance(chunks[0].command, Read) else "writes"
            return Status(Health.OK, "healthy", f"{view.name} {verb} a file, chunk by chunk.")
        return None

    # ------------------------------------------------------------ missing members

    def _suspicions_of(self, suspects: list[str]) -> list[_Suspicion]:
        """Return the running members' suspicions of these nodes, with the first to expire first."""
        suspicions = []
        for watcher, suspect in product(chain.from_iterable(self.sides), suspects):
            timer = self.world.timer(watcher, self.service, f"suspicion {suspect}")
            if timer is not None:
                suspicions.append(_Suspicion(timer.due, watcher, suspect, since=timer.set_at))
        return sorted(suspicions)

    def _partition_status(self) -> Status:
        """Return the status during a network partition."""
        running = list(chain.from_iterable(self.sides))
        due = max((suspicion.due for suspicion in self._suspicions_of(running)), default=0)

        cuts = self.servers.cuts(running)
        has_one_way_link = any(self.servers.hears(speaker, listener) for listener, speaker in cuts)
        if has_one_way_link:
            sentence = f"{self.servers.broken_link(running)}."
            episode = DETECTING if due else ""  # Gossip crosses one way, so a node may never be declared dead.
            return Status(Health.DEGRADED, self.servers.cut_links_headline(running), sentence, episode, due=due)

        # A node does not probe those that are missing from its ring table, so it would never declare them dead.
        if any(not set(running).issubset(self.states[name].everyone) for name in running):
            return Status(Health.DEGRADED, SPLIT, "The nodes disagree about the ring's membership.")
        if not self.sides_consider_each_other_dead:
            other_sides = "other sides" if len(self.sides) > 2 else "other side"
            sentence = f"Some nodes have not yet declared the {other_sides} dead."
            return Status(Health.DEGRADED, SPLIT, sentence, episode=DETECTING, due=due)

        sentence = self._describe_hints_by_side()
        is_too_long = len(sentence) > SENTENCE
        if not self.hints or is_too_long:
            sentence = "The sides consider each other dead."
        return Status(Health.DEGRADED, SPLIT, sentence)

    def _describe_hints_by_side(self) -> str:
        """Return a sentence with the number of hints on each side, in the form `4 on n1+n2, 0 on n3`."""
        parts = []
        for side in self.sides:
            total = sum(count for (holder, _), count in self.hints.items() if holder in side)
            parts.append(f"{total} on {'+'.join(side)}")
        return f"Hints kept on each side: {', '.join(parts)}."

    def _detection_status(self, undetected: list[str]) -> Status:
        """Return the status while some missing nodes have not yet been declared dead.

        Each node has its own view, which a restart resets, so the sentence names the node whose suspicion it shows.
        """
        stopped = [name for name in undetected if not self.servers.runs(name)]
        suspicions = self._suspicions_of(stopped)
        due = suspicions[0].due if suspicions else 0

        if due > self.world.now:
            first = suspicions[0]
            elapsed = lasting(self.world.now - first.since)
            timeout = lasting(due - first.since)
            sentence = (
                f"{first.watcher} has suspected {first.suspect} for {elapsed}; the suspicion timeout is {timeout}."
            )
        elif stopped != undetected:
            return self._absence_status()  # Other nodes vouch for a running node, so it may never be declared dead.
        elif any(name in self.suspected for name in undetected):
            sentence = f"{self.servers.absence(undetected)}."
        else:
            sentence = f"{self.servers.absence(undetected)} but not yet suspected."
        return Status(Health.DEGRADED, self.servers.short_absence(self.missing), sentence, episode=DETECTING, due=due)

    def _absence_status(self) -> Status:
        """Return the status while members are missing, and no failure detection is pending."""
        hints: Counter[tuple[str, str]] = Counter()
        for (holder, target), count in self.hints.items():
            if target in self.missing:
                hints[holder, target] = count

        if self.has_offline_keys:
            sentence = "Some key ranges have no running replicas."
        elif hints.total():
            sentence = self._describe_hints_for_missing(hints)
        else:
            sentence = f"{self.servers.absence(self.missing)}."
        return Status(Health.DEGRADED, self.servers.short_absence(self.missing), sentence)

    # ------------------------------------------------------------ hints

    def _describe_hints_for_missing(self, hints: Counter[tuple[str, str]]) -> str:
        """Describe the `hints` that are kept for missing members, and the total if there are others too."""
        count = hints.total()
        total = self.hints.total()
        targets = listed(self.targets(hints), _MOST_HINT_TARGETS)
        is_holder_missing = any(holder in self.missing for holder, _ in self.hints)
        holders = "nodes" if is_holder_missing else "others"
        if count < total:
            return f"The {holders} hold {total:,} hints, {count:,} of them for {targets}."
        writes = "a write" if count == 1 else "writes"
        return f"The {holders} hold {counted(count, 'hint')} ({writes} saved for {targets})."

    def holders(self, hints: Iterable[tuple[str, str]]) -> list[str]:
        """Return the holders of these (holder, target) pairs, in the cluster's order of nodes."""
        return self._in_cluster_order({holder for holder, _ in hints})

    def targets(self, hints: Iterable[tuple[str, str]]) -> list[str]:
        """Return the targets of these (holder, target) pairs, in the cluster's order of nodes."""
        return self._in_cluster_order({target for _, target in hints})

    def _in_cluster_order(self, names: set[str]) -> list[str]:
        return [name for name in self.world.nodes if name in names]

    def _handoff_status(self) -> Status:
        """Return the status while hints are waiting to be replayed to reachable nodes."""
        timers = (self.world.timer(name, self.service, "hints") for name in self.holders(self.deliverable_hints))
        due = max((timer.due for timer in timers if timer is not None), default=0)

        hints = self.deliverable_hints
        sentence = f"{counted(hints.total(), 'hint')} must still be replayed to {listed(self.targets(hints))}"
        if self.missing:
            sentence += f"; {self.servers.absence(self.missing)}"
        return Status(Health.DEGRADED, "hints to replay", f"{sentence}.", episode="hand-off", due=due)

    # ------------------------------------------------------------ membership changes

    def _rebalance_status(self) -> Status:
        """Return the status during a membership change: its progress, or what is blocking it."""
        ring = self.ring
        stopped = [name for name in self.missing if not self.servers.runs(name)]
        if blocked := blocked_move(ring, self.states, stopped, self.settings):
            return Status(Health.DEGRADED, REBALANCE_BLOCKED, blocked.sentence(self.servers))

        arrived, total = self.copies
        verb = "has" if arrived == 1 or total == 1 else "have"
        progress_text = f"{arrived:,} of {copies_of(total)} {verb} arrived"
        full = self.servers.full(ring.everyone)

        if full or stopped:
            receivers = unfinished_gainers(ring, self.states, self.settings)
            awaits_full_disk = any(name in full for name in receivers)
            working_voters = set(ring.names) - {*full, *stopped}
            lacks_majority = self.settings.membership == "agreed" and 2 * len(working_voters) <= len(ring.names)
            blames_disks = awaits_full_disk or not stopped
            obstacle = self.servers.full_disks(full) if blames_disks else self.servers.absence(stopped)
            sentence = f"{progress_text}; {obstacle}." if arrived < total else f"{obstacle}."
            if lacks_majority or awaits_full_disk:
                return Status(Health.DEGRADED, REBALANCE_BLOCKED, sentence)
        elif arrived != total:
            sentence = f"{progress_text}."
        elif total > 1:
            sentence = f"All {total:,} replicas have arrived; the change has not taken effect yet."
        else:
            sentence = "The change has not taken effect yet."

        # The transfer rate also applies to the last keys, so a transfer continues for a while after their arrival.
        is_transferring = any(state.moving and not state.moving.done for state in self.states.values())
        progress = arrived / total if arrived < total or (total and is_transferring) else None
        return Status(Health.DEGRADED, "rebalancing", sentence, episode="rebalance", progress=progress)

    @property
    def blocked_move(self) -> BlockedMove | None:
        """The move of key ranges that the largest side cannot finish alone, if any."""
        largest_side = self.sides[0] if self.sides else []
        missing = [name for name in self.ring.everyone if name not in largest_side]
        return blocked_move(self.ring, self.states, missing, self.settings)

    def blocked_moves(self) -> tuple[str, ...]:
        """Return a clause that describes the `blocked_move`, if there is one."""
        blocked = self.blocked_move
        return (blocked.clause(self.servers),) if blocked else ()

    def obstacle_to(self, request: Record) -> Obstacle | None:
        """Return the move in progress, or a node that is not yet marked up, unless the request need not wait."""
        return change_status.obstacle_to(self, request)

    def change_status(self, request: Record) -> ChangeStatus | None:
        """Return how far a membership change has come, according to the newest ring table."""
        return change_status.status_of(self, request)


@lru_cache(maxsize=4)
def _replica_sets(ring: HashRing, n: int) -> frozenset[frozenset[str]]:
    """Return the distinct sets of `n` replicas among the ring's ranges."""
    return frozenset(frozenset(ring.preference_list_at(number, n)) for number in range(len(ring.bounds)))
