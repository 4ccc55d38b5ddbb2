"""Decides when a ring store has recovered from its faults.

`RingSettling` drives the *settle phase* that ends a run: all faults are healed, and the ring must become *calm*, with
nothing left to repair or move. `why_not_calm` explains why a ring is not calm yet, and `backlog` measures how much data
must still move. All of them read the servers' internal state: `servers` returns it for those that are up, and `table`
returns their newest *ring table*, which lists the members in one epoch.

A key's *home nodes* are its N replicas. A *hint* is a write that a node keeps for an unreachable replica, and a
*tombstone* is the version that a delete writes. A node is *evicted* when it is removed automatically for being dead.
The *coming* members are those of a membership change in progress. Times are microseconds.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterator
from itertools import chain, product
from typing import TYPE_CHECKING, Any

from algorithms.machine import Ok
from algorithms.ring.commands import Found
from algorithms.ring.state import State
from algorithms.ring.versions import Versions
from nodes.world import World
from playground.cluster import Probe
from playground.systems.ring.checks.reads import PROBE_KEY
from playground.systems.ring.checks.replicas import JUST_NOW, is_same, waits_for_an_operator
from playground.systems.ring.lookup import newest, servers, table

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running

PROBE_RETRY_INTERVAL = 250_000
"""The minimum virtual time between two probe requests (us)."""
COMPARISON_INTERVAL = 100_000
"""The minimum virtual time between two comparisons of all keys (us)."""


def why_not_calm(world: World, service: str, may_differ: bool = False, hint_age: int = 0) -> str:
    """Return the first reason why the ring is not calm, or an empty string if it is calm.

    With `may_differ`, replicas with different content are ignored. So are hints younger than `hint_age`, unless their
    holder has read them from its disk.
    """
    return next(_reasons_not_calm(world, service, may_differ, hint_age), "")


def _reasons_not_calm(world: World, service: str, may_differ: bool, hint_age: int) -> Iterator[str]:
    """Yield the reasons for `why_not_calm`, with the most basic first.

    Consume only the first one: the later checks assume that all members are up, and may raise KeyError otherwise.
    """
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
        has_left = name not in ring.everyone and name not in state.everyone
        if state.ring != ring and not has_left:  # A node that knows that it is not a member may have an old table.
            yield f"{name} is at epoch {state.ring.epoch}, but the latest is {ring.epoch}"
    for name, other in product(ring.names, repeat=2):
        if not states[name].is_alive(other):
            yield f"{name} believes that {other} is {states[name].membership.status(other)}"

    yield from _outstanding_transfers(states, hint_age)
    if not may_differ:
        yield from differences(states)


def _outstanding_transfers(states: dict[str, State], hint_age: int) -> Iterator[str]:
    """Yield the data movement that is outstanding: hints, contacts with previous owners, and misplaced keys."""
    for name, state in states.items():
        for target, count in state.hints.counts():
            # `state.now` counts from the node's boot, so the `min` admits the hints that it has read from its disk.
            if not hint_age or state.hints.age_for(target, state.now) >= min(hint_age, state.now):
                noun = "hint" if count == 1 else "hints"
                yield f"{name} keeps {count} {noun} for {target}"

    for name, state in states.items():
        for source in state.unheard:
            yield f"{name} has not yet heard from {source.owner}, a previous owner of its ranges"

    for name, state in states.items():
        misplaced = sum(name not in state.homes(key) for key in state.storage.keys)
        if misplaced == 1:
            yield f"{name} holds 1 key that belongs to others"
        elif misplaced:
            yield f"{name} holds {misplaced} keys that belong to others"


def differences(states: dict[str, State]) -> Iterator[str]:
    """Yield a description of each key whose home nodes have different content, or that some of them are missing.

    The server with the newest ring table decides which nodes are a key's home. `states` must not be empty.
    """
    reference = max(states.values(), key=lambda state: (state.ring.epoch, state.ring.proposer))
    first_copies: dict[str, Versions] = {}
    copy_counts: Counter[str] = Counter()
    for name, state in states.items():
        for key in state.storage.keys:
            if name not in reference.homes(key):
                continue
            copy_counts[key] += 1
            versions = state.storage.get(key)
            first_copy = first_copies.setdefault(key, versions)
            if not is_same(first_copy, versions, state.settings):
                yield f"replicas of {key} differ"

    for key, count in copy_counts.items():
        homes = reference.homes(key)
        # Nodes collect a tombstone at different times, so one that has already done so still counts as a replica.
        running_homes = (states[name] for name in homes if name in states)
        count += sum(home.tombstones.has_forgotten(key, first_copies[key]) for home in running_homes)
        if count < len(homes):
            yield f"{key} has {count} of {len(homes)} replicas"


def backlog(world: World, service: str) -> dict[Hashable, int]:
    """Count the missing replicas, the misplaced replicas and the hints.

    The counts are keyed by epoch, because each epoch has its own home nodes. A replica that is merely stale is not
    counted: under load, some always are.
    """
    reference = newest(world, service)
    if reference is None:
        return {}
    states = servers(world, service)

    keys = dict.fromkeys(chain.from_iterable(state.storage.keys for state in states.values()))
    missing = 0
    misplaced = 0
    for key in keys:
        homes = set(reference.homes(key))
        holders = {name for name, state in states.items() if key in state.storage.keys}
        missing += len(homes - holders)
        misplaced += len(holders - homes)

    hints = 0
    for state in states.values():
        hints += sum(count for _, count in state.hints.counts())

    epoch = reference.ring.epoch
    return {(epoch, "missing"): missing, (epoch, "misplaced"): misplaced, (epoch, "hints"): hints}


class RingSettling:
    """The settle phase of a ring store.

    The caller lets time pass and calls `look` until it returns a summary. `look` goes through three stages:

    1. Repeat a *probe* write until it succeeds (`_has_written`).
    2. Repeat a read until it returns that write (`_has_read`).
    3. Wait until the ring is calm: no node is suspected, no data is moving, and all replicas are equal.

    If the usual timeout expires first, the caller calls `begin_overtime` and continues. If it gives up, `why_not`
    explains why.
    """

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._started_at = session.world.now
        self._overtime_since: int | None = None
        """When `begin_overtime` was called; None before that."""

        self._probe = Probe(session, service, PROBE_RETRY_INTERVAL)
        self._has_written = False
        self._written_at = 0
        """When the successful probe write was sent. This is also the value that it wrote."""
        self._has_read = False

        self._compared_at = -COMPARISON_INTERVAL  # So that the first comparison is due immediately.
        self._why_not_calm = ""
        """Why the ring was not calm at the last comparison; empty if it was calm, or before the first."""

    def look(self) -> str | None:
        """Advance the settle phase. Return None while the ring is not calm, and then a summary of what was verified."""
        if not (self._has_written and self._has_read):
            self._correct_clocks()
            self._send_probe()
            return None

        world = self._session.world
        now = world.now
        if now < self._compared_at + COMPARISON_INTERVAL:
            return None
        self._compared_at = now

        settings = self._session.state(self._service).settings
        # Healthy writes leave hints too if `replica_timeout` is short, so in overtime only the earlier ones count.
        hint_age = 0 if self._overtime_since is None else now - self._overtime_since
        self._why_not_calm = why_not_calm(world, self._service, hint_age=hint_age)
        if not self._why_not_calm:
            return "a fresh write could be read, all replicas matched and no data was moving"

        # If only a manual repair can make the replicas equal, it is enough that all hints have been replayed. By this
        # time, each write that missed a replica during the faults has left its hint.
        all_hints_exist = now > self._written_at + max(JUST_NOW, settings.operation_timeout)
        if all_hints_exist and waits_for_an_operator(settings):
            self._why_not_calm = why_not_calm(world, self._service, may_differ=True, hint_age=hint_age)
            if not self._why_not_calm:
                return "a fresh write could be read, no hints remained and no data was moving"
        return None

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """Start *overtime*, when the usual time to settle is up, and return how much longer the settings may require.

        A node must first be seen alive again, and then receive its data. That time counts from the healing. Only the
        hints that the workload has created until now get their full time from now on.
        """
        self._overtime_since = self._session.world.now
        settings: Any = spec.settings
        client: Any = spec.client
        node_count = len(servers(self._session.world, self._service))

        # Probes and anti-entropy reach one peer per round. A lost batch of hints is sent again in the third round.
        detection_time = 2 * node_count * settings.probe_interval
        replay_time = settings.operation_timeout + 3 * settings.hint_interval
        repair_time = node_count * settings.anti_entropy_interval if settings.anti_entropy else 0
        transfer_time = max(replay_time, repair_time) + 2 * settings.exchange_timeout
        recovered_at = self._started_at + client.try_timeout + detection_time + transfer_time

        has_workload = self._session.spec.work(self._service) is not None
        least_time = replay_time if has_workload else 0
        return int(max(recovered_at - self._overtime_since, least_time))

    def _correct_clocks(self) -> None:
        """Correct clocks that are so far off that servers would keep dropping each other's writes as expired."""
        if not self._session.spec.production:
            return
        world = self._session.world
        for name, state in servers(world, self._service).items():
            # Two clocks can err in opposite directions, and the write needs time to travel.
            tolerance = state.settings.operation_timeout // 4
            if abs(world.node(name).clock.offset(world.now)) > tolerance:
                self._session.do(f"skew {name} +0s", "the settle phase")
                self._session.do("calm", "the settle phase")  # The checks treat any clock jump as a fault.

    def _send_probe(self) -> None:
        """Send the probe write until it succeeds, and then a read until it returns that write.

        `Probe.ask` does not block. It returns the outcome of an earlier call's request, once that has ended.
        """
        if self._has_written:
            outcome = self._probe.ask(f"get {PROBE_KEY}")
            self._has_read = isinstance(outcome, Found) and str(self._written_at) in outcome.values
            return

        outcome = self._probe.ask(f'put {PROBE_KEY} "{self._session.world.now}"')
        if isinstance(outcome, Ok):
            self._has_written = True
            self._written_at = self._probe.asked_at
            self._probe.hurry()  # The read need not wait for the retry interval.

    def why_not(self) -> str:
        """Return what the settle phase is still waiting for."""
        if not self._has_written:
            return "no client write has succeeded"
        if not self._has_read:
            return "no client has read the new write"
        return self._why_not_calm or "no check has run"
