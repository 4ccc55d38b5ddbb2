"""The server-side evidence for an outage: what they could do while requests went unserved."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, Protocol

from playground.health import LONG, LONG_WAIT_FACTOR, WHOLE
from playground.record.measured.diagnosis import ClientTimeout, Diagnoses, Diagnosis, ObstacleLog
from playground.record.measured.intervals import Part

SEVERAL = 3
"""So many bad requests in a row are no accident of a lossy link."""
MANY = 10
"""So many requests in a row do not go to a minority of the servers by chance."""
STEADY_REQUESTS = 50
"""The number of requests from steps or programs from which a topic counts as having traffic, as under a workload."""


@dataclass
class TopicTraffic:
    """The topics of one service, and the requests that clients have sent to them.

    A topic without traffic has no requests that could show its downtime, so that is taken from the servers' state.
    """

    topics: dict[str, str] = field(default_factory=dict)
    """The topic of each shard. A system without topics maps its shards to the empty string."""
    _of_workload: dict[str, None] = field(default_factory=dict)
    _submitted: Counter[str] = field(default_factory=Counter)

    def add(self, shards: Iterable[str], *, is_from_workload: bool) -> None:
        """Record a request that needs these shards."""
        for shard in shards:
            topic = self.topics.get(shard, "")
            if is_from_workload:
                self._of_workload[topic] = None
            else:
                self._submitted[topic] += 1

    def is_idle(self, shard: str) -> bool:
        """Return whether the shard belongs to a topic without traffic."""
        topic = self.topics.get(shard, "")
        return bool(topic) and topic not in self._of_workload and self._submitted[topic] < STEADY_REQUESTS


class Queues(Protocol):
    """The part of a `LoadMeter` that a `ServiceContext` reads."""

    def congested(self, time: range) -> list[str]: ...


class ServiceContext(NamedTuple):
    """What is known of a service besides its requests. A request that takes `slow_threshold` (us) is slow."""

    slow_threshold: int
    is_sharded: bool
    diagnoses: Diagnoses
    clients_take_turns: bool = False
    timeouts: Mapping[str, ClientTimeout] = {}
    """By client."""
    load: Queues | None = None
    """The meter of the queues, if the servers have a capacity."""
    obstacles: ObstacleLog = ObstacleLog()
    """What the clients' requests were waiting for. The default stays empty."""
    traffic: TopicTraffic = TopicTraffic()
    """Which topics have traffic. The default has no topics."""
    split_votes: Sequence[int] = ()
    """When the votes of an election were split."""
    has_routes: bool = False
    """Whether the `obstacles` have those of each shard, beside those of the whole service."""
    struck_at: Sequence[int] = ()
    """When faults were injected and nodes crashed, in order. Many of those have no effect on this service."""

    def is_down(self, part: Part) -> bool:
        """Whether the servers cannot serve the part now."""
        return self.diagnoses.latest.of_servers(*part) is not None

    def was_down(self, part: Part, until: int, since: int | None = None) -> bool:
        """Whether they could not at some time from `since` on, or else just before the instant `until`."""
        seen = self.diagnoses.between(until - 1 if since is None else since, until)
        return any(diagnosis.of_servers(*part) for _, diagnosis in seen)

    def onset(self, part: Part, clients: Collection[str], time: range) -> int:
        """Return when the outage started in which these clients went unserved for this time.

        Its first request may have been in flight when a fault struck. The outage then starts with that fault.
        """
        first = bisect_right(self.struck_at, time.start)
        last = bisect_left(self.struck_at, min(time.stop, time.start + LONG * self.slow_threshold))
        onset = time.start
        for at in self.struck_at[first:last]:
            if self._was_blocked(part, clients, range(time.start, at)):
                break
            if self._was_blocked(part, clients, range(at, at + 1)):
                return at
            was_in_flight = at - time.start < self.slow_threshold
            if was_in_flight and onset == time.start and self._has_had_effect(at):
                onset = at
        return onset

    def last_fault(self, at: int) -> int:
        """Return when the last fault up to this instant struck that had an effect; -1 if there was none."""
        earlier = self.struck_at[: bisect_right(self.struck_at, at)]
        return next(filter(self._has_had_effect, reversed(earlier)), -1)

    def _was_blocked(self, part: Part, clients: Collection[str], time: range) -> bool:
        return any(seen.of_servers(*part) or seen.of_clients(clients, *part) for seen in self._during(time))

    def _has_had_effect(self, at: int) -> bool:
        """Return whether the servers' state changed with a fault, or requests met a new obstacle soon after it."""
        if self.diagnoses.at(at - 1) is not self.diagnoses.at(at):
            return True
        _, *changes = self.obstacles.between(at - 1, at + LONG * self.slow_threshold)
        return any(any(obstacles.values()) for _, obstacles in changes)

    def time_down(self, parts: Sequence[Part], time: range, clients: Callable[[], Collection[str]]) -> int:
        """How long they could serve none of these parts, less the time for which the waiting `clients` were cut off.

        A brief fault of the servers does not confirm a client's long isolation. In a long outage the open requests pile
        up, so their clients are listed only if they matter.
        """
        balance = 0
        for own, diagnosis in self.diagnoses.between(time.start, time.stop):
            if all(diagnosis.of_servers(*part) for part in parts):
                balance += len(own)
            elif diagnosis.unreached and diagnosis.of_clients(clients(), *parts[0]):
                balance -= len(own)
        return balance

    def were_cut_off(self, clients: Collection[str], time: range, shard: str = WHOLE) -> bool:
        """Whether none of these clients reached the service, or this shard, for a good part of the time."""
        seen = self.diagnoses.between(time.start, time.stop)
        return SEVERAL * sum(len(own) for own, diagnosis in seen if diagnosis.of_clients(clients, shard)) > len(time)

    def stray_times(self, waiting: Mapping[str, int], others: Collection[str], time: range) -> list[range]:
        """Return the parts of this time in which only clients that were cut off waited for a service that was up.

        `waiting` has the instant from which each client has waited. One of the `others` must have been in reach. A
        client that was cut off needs a while to find its way back, so it stays a stray until the end of the `time`.
        """
        strays: set[str] = set()
        found = []
        for own, diagnosis in self.diagnoses.between(time.start, time.stop):
            if not strays and not diagnosis.unreached:
                continue
            cut_off = {client for client in diagnosis.unreached if diagnosis.of_clients([client], WHOLE)}
            if not cut_off.issuperset(others):
                strays |= {client for client in cut_off if waiting.get(client, own.stop) < own.stop}
            if not strays or diagnosis.of_servers(WHOLE, False) or diagnosis.of_servers(WHOLE, True):
                continue
            until = min((since for client, since in waiting.items() if client not in strays), default=own.stop)
            if own.start < until:
                found.append(range(own.start, min(until, own.stop)))
        return found

    def was_out_of_reach(self, part: Part, client: str, time: range) -> bool:
        """Whether the part's quorum was on another side than the client for most of this time."""
        shard, is_read = part
        seen = self.diagnoses.between(time.start, time.stop)
        beyond = (own for own, diagnosis in seen if shard in diagnosis.out_of_reach.get((client, is_read), ()))
        return 2 * sum(map(len, beyond)) > len(time)

    def were_disconnected(self, clients: Collection[str], time: range) -> bool:
        """Whether at some time none of these clients had a connection to a server that could serve it."""
        return any({*clients} <= {*diagnosis.isolated, *diagnosis.disconnected} for diagnosis in self._during(time))

    def were_overloaded(self, time: range) -> bool:
        return any(diagnosis.overloaded for diagnosis in self._during(time))

    def congested(self, time: range) -> list[str]:
        return self.load.congested(time) if self.load else []

    def was_only_congested(self, part: Part, time: range) -> bool:
        """Whether queues were long for a good part of this time, while the part was up and within reach."""
        if not self.congested(time):
            return False
        return not any(seen.of_servers(*part) or seen.unreached or seen.disconnected for seen in self._during(time))

    def have_changed(self, time: range) -> bool:
        """Whether a server went missing, came back or took the lead, in this time or just before it."""
        first, *later = self._during(range(time.start - LONG_WAIT_FACTOR * self.slow_threshold, time.stop))
        return any((it.present, it.contacts) != (first.present, first.contacts) for it in later)

    def fails_a_share(self, time: range, clients: Collection[str]) -> bool:
        """Whether the clients ask all servers in turn, and only some of those were of no use to them."""
        seen = self._during(time) if self.clients_take_turns else []
        if any({*clients} <= {*diagnosis.isolated} for diagnosis in seen):
            return False
        return any(diagnosis.missing or not diagnosis.unreached.keys().isdisjoint(clients) for diagnosis in seen)

    def _during(self, time: range) -> list[Diagnosis]:
        return [diagnosis for _, diagnosis in self.diagnoses.between(time.start, time.stop)]

    def timeout_of(self, clients: Collection[str]) -> ClientTimeout:
        """The wait of several clients ends at the shortest of their timeouts."""
        return min((self.timeouts[name] for name in clients if name in self.timeouts), default=ClientTimeout(0, ""))
