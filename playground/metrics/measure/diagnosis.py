"""What the servers can and cannot do, over time. Times are microseconds of true time.

A diagnosis reads who runs, who can talk to whom, who leads, and whose queue is long. It does not read which faults are
configured, so a fault that changes none of that changes no diagnosis, nor the time at which one is made.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product
from typing import NamedTuple

from nodes.world import World
from playground.checks.calls import client_of
from playground.health.bottlenecks import queue_time
from playground.health.causes import OVERLOADED, Cause, Missing, Reason, missing_among
from playground.health.servers import CUT_OFF
from playground.health.state import WHOLE, ServiceState
from playground.health.timeline import Timeline
from playground.health.unavailability import Unavailability

MOST_DIAGNOSES = 4_000
"""Beyond that, the older half is forgotten, and the outages of that time have no cause."""


class ClientTimeout(NamedTuple):
    """How long a client waits for a silent server, and that setting in words."""

    length: int
    words: str


class Diagnosis(NamedTuple):
    """The servers of one service at one instant. The defaults are those of servers that lack nothing."""

    shards: tuple[str, ...] = ()
    down_for_writes: Mapping[str, Cause] = {}
    down_for_reads: Mapping[str, Cause] = {}
    overloaded: Mapping[str, Cause] = {}
    contacts: Mapping[str, str] = {}
    """By shard: the server to which its requests must go."""
    unavailabilities: tuple[Unavailability, ...] = ()
    present: tuple[str, ...] = ()
    """The servers that run, and can talk to the one with the best connections."""
    missing: tuple[Missing, ...] = ()
    refusing: tuple[str, ...] = ()
    """The missing servers whose machines refuse connections, so that no client waits for them."""
    unreached: Mapping[str, tuple[str, ...]] = {}
    """By client: the servers that run, and that it cannot talk to."""
    isolated: tuple[str, ...] = ()
    """The clients that reach none of the servers that run."""
    disconnected: tuple[str, ...] = ()
    """The clients that have given up their connections to all the `present` servers."""
    is_backing_off: bool = False
    """Whether a TCP connection waits for its timer, although its links work."""
    out_of_reach: Mapping[tuple[str, bool], Mapping[str, Cause]] = {}
    """By client, for reads (True) and writes: the shards whose quorum is on another side of a partition."""
    held_up: Mapping[str, Cause] = {}
    """The shards that work, and whose writes wait in the clients. This explains outages, and confirms none."""
    stranded: Mapping[str, Cause] = {}
    """By client: why it has no server that works. This too only explains."""

    def down(self, is_read: bool) -> Mapping[str, Cause]:
        """The shards whose reads, or whose writes, no client can get served. `WHOLE` stands for all."""
        return self.down_for_reads if is_read else self.down_for_writes

    def of_servers(self, shard: str, is_read: bool) -> Cause | None:
        """Why the reads or the writes of a shard are down for every client; None if they are not."""
        down = self.down(is_read)
        return down.get(WHOLE) or down.get(shard)

    def beyond(self, clients: Collection[str], is_read: bool) -> dict[str, Cause]:
        """The shards that are `out_of_reach` for all of these clients."""
        if not clients:
            return {}
        first, *others = (self.out_of_reach.get((client, is_read), {}) for client in clients)
        return {shard: cause for shard, cause in first.items() if all(shard in own for own in others)}

    def of_clients(self, clients: Collection[str], shard: str, is_read: bool = False) -> Cause | None:
        """Why none of these clients reaches the servers that the shard needs; None if one does."""
        if not clients or not all(client in self.unreached for client in clients):
            return None
        if all(client in self.isolated for client in clients):
            # If few servers run, one broken link isolates a client, and the sentence must say which.
            peers = self.present if len(self.present) < len(self.missing) else ()
            return Cause(Reason.CLIENT_CUT_OFF, tuple(Missing(client, CUT_OFF, peers) for client in clients))
        if all((client, is_read) in self.out_of_reach for client in clients):  # Even a small side serves some shards.
            causes = [self.out_of_reach[client, is_read].get(shard) for client in clients]
            return causes[0] if all(causes) else None
        needs = ((Reason.CLIENT_CUT_OFF, self.present), (Reason.LEADER_OUT_OF_REACH, (self.contacts.get(shard, ""),)))
        for reason, needed in needs:
            if all({*needed} <= {*self.unreached[client]} for client in clients):
                return Cause(reason, tuple(Missing(client, CUT_OFF, needed) for client in clients))
        return None


def diagnose(state: ServiceState) -> Diagnosis:
    """Read the servers now."""
    servers = state.servers
    names = servers.names
    running = list(filter(servers.runs, names))
    missing = servers.missing(names)
    present = [name for name in running if name not in missing]
    unreached = {}
    disconnected = []
    for client in filter(servers.runs, servers.clients):
        reached = {*servers.reached(client, running)}
        if beyond := tuple(name for name in running if name not in reached):
            unreached[client] = beyond
        if present and {*present} <= {*_disconnected(state.world, client, servers.service)}:
            disconnected.append(client)
    transport = state.world.transport
    contacts = state.contacts
    out_of_reach = {key: state.out_of_reach(*key) for key in product(unreached, (False, True))}
    isolated = tuple(client for client, beyond in unreached.items() if len(beyond) == len(running))
    stranded = {client: cause for client in servers.clients if (cause := state.why_stranded(client))}
    return Diagnosis(
        shards=tuple(state.shards),
        down_for_writes=state.causes[False],
        down_for_reads=state.causes[True],
        overloaded=_overloaded_shards(state, running),
        contacts=contacts,
        unavailabilities=tuple(state.unavailabilities()),
        present=tuple(present),
        missing=missing_among(servers, missing),
        refusing=tuple(filter(servers.refuses, missing)),
        unreached=unreached,
        isolated=isolated,
        disconnected=tuple(disconnected),
        is_backing_off=transport is not None and transport.is_backing_off(servers.service),
        out_of_reach={key: shards for key, shards in out_of_reach.items() if shards},
        held_up=state.held_up(state.timeline, contacts, state.causes[False]),
        stranded=stranded,
    )


def _disconnected(world: World, client: str, service: str) -> tuple[str, ...]:
    """The servers to which a client has yet to reconnect, if it keeps a connection to each."""
    return getattr(client_of(world, client, service), "disconnected", ()) if world.transport is not None else ()


def _overloaded_shards(state: ServiceState, running: Sequence[str]) -> dict[str, Cause]:
    """The shards whose requests cannot avoid a queue that alone makes them slow."""
    if cause := state.why_overloaded():
        return {WHOLE: cause}
    queues = {name: queue_time(state.world.node(name)) for name in running}
    busy = [name for name in running if queues[name] >= state.timeline.slow_threshold]
    if not busy:
        return {}
    if state.has_shards:
        awaited = {shard: [name for name in state.servers_of(shard) if name in busy] for shard in state.shards}
    elif 2 * len(busy) > len(running):
        awaited = {WHOLE: busy}
    else:
        awaited = {WHOLE: [name for name in busy if state.has_leaders and name == state.leader]}
    retry_time = state.retry_time if state.retry_time is not None and state.retried_requests() else None
    return {shard: _overload(state, names, queues, retry_time) for shard, names in awaited.items() if names}


def _overload(state: ServiceState, names: Sequence[str], queues: Mapping[str, int], retry_time: int | None) -> Cause:
    """Once a queue is longer than the clients wait, each request in it comes again, and the queue feeds itself.

    `retry_time` is that wait, or None if no client has sent an open request again.
    """
    missing = tuple(Missing(name, OVERLOADED) for name in names)
    if retry_time is None or max(queues[name] for name in names) < retry_time:
        return Cause(Reason.OVERLOAD, missing)
    return Cause(Reason.RETRY_OVERLOAD, missing, timeout=state.timeline.timeout(state.client_timeout))


@dataclass
class Diagnoses:
    """Each diagnosis so far, from the instant at which it was made. Before the first, nothing was lacking."""

    latest: Diagnosis = field(default_factory=Diagnosis)
    _all: list[Diagnosis] = field(default_factory=list)
    _times: list[int] = field(default_factory=list)

    def add(self, diagnosis: Diagnosis, now: int) -> bool:
        """Returns whether it differs from the latest."""
        if diagnosis is self.latest:
            return False
        if not diagnosis.shards:  # While no server runs, none can say what the shards are.
            diagnosis = diagnosis._replace(shards=self.latest.shards)
        is_new = diagnosis != self.latest
        self.latest = diagnosis
        if is_new:
            self._all.append(diagnosis)
            self._times.append(now)
        if len(self._all) > MOST_DIAGNOSES:
            del self._all[: MOST_DIAGNOSES // 2]
            del self._times[: MOST_DIAGNOSES // 2]
        return is_new

    def shards_at(self, at: int) -> tuple[str, ...]:
        """The shards at this instant, or else the first that were known after it."""
        places = range(max(0, bisect_right(self._times, at) - 1), len(self._all))
        return next((self._all[place].shards for place in places if self._all[place].shards), ())

    def between(self, since: int, until: int) -> Iterator[tuple[range, Diagnosis]]:
        """Each part of this time with its diagnosis, in order."""
        place = bisect_right(self._times, since)
        while since < until:
            end = min(until, self._times[place]) if place < len(self._times) else until
            if end > since:
                yield range(since, end), self._all[place - 1] if place else Diagnosis()
            since = end
            place += 1


class DiagnosisCache:
    """Keeps a service's diagnosis until its inputs change. Call `forget` for each fault, crash and boot."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self._kept = Diagnosis()
        self._inputs: list[object] | None = None

    def forget(self) -> None:
        self._inputs = None

    def diagnosis(self) -> Diagnosis:
        inputs = self._read_inputs()
        if inputs is None or inputs != self._inputs:
            self._kept = diagnose(self._timeline.state())
            self._inputs = inputs
            return self._kept
        held_up = self._timeline.kind.held_up(self._timeline, self._kept.contacts, self._kept.down_for_writes)
        if held_up != self._kept.held_up:
            self._kept = self._kept._replace(held_up=held_up)
        return self._kept

    def _read_inputs(self) -> list[object] | None:
        """None if a diagnosis cannot be kept: a plug-in's clauses may depend on anything, and queues keep changing."""
        timeline = self._timeline
        if timeline.kind.states_causes():
            return None
        world = timeline.servers.world
        service = timeline.servers.service
        inputs: list[object] = []
        if world.transport is not None:
            inputs.append(world.transport.is_backing_off(service))
            inputs += (_disconnected(world, client, service) for client in timeline.servers.clients)
        for node in world.nodes.values():
            if service not in node.machines:
                continue
            if node.inbox and queue_time(node) >= timeline.slow_threshold:
                return None
            inputs.append(timeline.kind.inputs(node.machines[service]))
            if node.disk.full:
                inputs.append(bool(node.disk.peek(service).blocked))
        return inputs
