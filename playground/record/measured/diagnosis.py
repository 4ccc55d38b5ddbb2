"""What the servers could do, and what each client's requests were waiting for, over time. Times are microseconds."""

from bisect import bisect_right
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from playground.health import CUT_OFF, WHOLE, Cause, Missing, Obstacles, Reason, Unavailability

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

    def at(self, at: int) -> Diagnosis:
        """Return the diagnosis that held after all events of this instant."""
        place = bisect_right(self._times, at)
        return self._all[place - 1] if place else Diagnosis()

    def between(self, since: int, until: int) -> Iterator[tuple[range, Diagnosis]]:
        """Each part of this time with its diagnosis, in order."""
        place = bisect_right(self._times, since)
        while since < until:
            end = min(until, self._times[place]) if place < len(self._times) else until
            if end > since:
                yield range(since, end), self._all[place - 1] if place else Diagnosis()
            since = end
            place += 1


@dataclass
class ObstacleLog:
    """The obstacles of one service, each from the time at which it was sampled. Equal runs have equal logs."""

    _samples: list[Obstacles] = field(default_factory=lambda: [{}])
    _times: list[int] = field(default_factory=lambda: [0])

    def add(self, obstacles: Obstacles, now: int) -> None:
        """Record a sample if it differs from the latest. A long run forgets the oldest samples."""
        if obstacles == self._samples[-1]:
            return
        self._samples.append(obstacles)
        self._times.append(now)
        if len(self._samples) > MOST_DIAGNOSES:
            del self._samples[1 : MOST_DIAGNOSES // 2]
            del self._times[1 : MOST_DIAGNOSES // 2]

    def between(self, since: int, until: int) -> Iterator[tuple[range, Obstacles]]:
        """Yield each part of this time with its obstacles, in order."""
        index = bisect_right(self._times, since)
        while since < until:
            end = min(until, self._times[index]) if index < len(self._times) else until
            if end > since:
                yield range(since, end), self._samples[index - 1]
            since = end
            index += 1
