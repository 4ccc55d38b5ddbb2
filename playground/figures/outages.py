"""Finds the outages of a service, shard by shard, so that healthy shards cannot hide a dead one.

The reads and the writes of each shard are followed apart. Their *stretch* lasts from the first request after a success
until the next success. It covers only time that was observed: while no request is open, it ends with the last failure.

A shard gets few requests, so a stretch alone proves little. One request may be slow by chance, and one client may be
cut off. A stretch is therefore an outage only if it lasts as long as a slow request, and has a second witness:

- the state of the servers has shown that the shard could not serve, or
- several requests have failed or waited very long, and these came from all clients.

`full_outages` adds the times in which nothing at all was served. In three cases a few slow requests in a row are
common, so such a time must be longer to count. Where a request is slow from 100 ms on, the least lengths are these:

- Behind slow or lossy links, a second. A service whose answers come late is slow, and not down.
- In a sharded service whose servers show nothing down, 300 ms, or a second if there was only one request.
- If clients ask all servers in turn, as those of etcd and Cassandra do, a missing server fails only its share. The time
  must then last a second, and either cover ten requests or last as long as the clients' timeout.

An outage ends with its last request if no client asks for more than a second, unless the servers' state shows that the
shard stays down. If the shard is asked rarely, `downtimes` give the beginning and the end.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.figures.diagnosis import NEARLY_ALL, Diagnosis, Symptom, Symptoms
from playground.figures.downtimes import Downtimes, Part
from playground.figures.full_outages import FullOutages
from playground.figures.record import Outage
from playground.figures.requests import End, OpenRequest
from playground.status.patience import LONG, SILENCE, VERY_LONG
from playground.status.state import WHOLE

SEVERAL = 3
"""So many bad requests in a row are no accident of a lossy link."""
MANY = 10
"""So many requests in a row do not go to a minority of the servers by chance."""
MOST_FURTHER = 2
MOST_OUTAGES = 2_000
"""Beyond that, the shorter half is forgotten."""


class Found(NamedTuple):
    """An outage, the shard whose requests have shown it, and what the servers' state showed."""

    outage: Outage
    shard: str
    symptom: Symptom
    waited: Outage | None
    """The outage as far as requests have lived through it; None if they alone would not have shown one."""


class Stretch:
    """The requests to one part since its last success."""

    def __init__(self, since: int, down_since: int) -> None:
        self.since = self.last_end = since
        self.down_since = down_since
        """When the servers' state first showed the part to be down, if that was before the first request."""
        self.down_until = since
        """The last look that has shown it so."""
        self.open: dict[tuple[str, int], int] = {}
        """By client and request: when it began."""
        self.bad: dict[str, int] = {}
        """By client: how many of its requests have failed, or were given up after a very long wait."""
        self._symptoms: Symptoms | None = None
        self.is_down_now = False
        self.had_witness = False
        """Whether it has counted as an outage at some look, although it may no longer."""
        self.others_served: list[int] = []
        """The first and the last instant at which a newer request of the other kind was served."""

    @property
    def symptoms(self) -> Symptoms:
        """Made when they are needed, since nearly all stretches end before anybody looks."""
        if self._symptoms is None:
            self._symptoms = Symptoms()
        return self._symptoms

    def until(self, now: int) -> int:
        return now if self.open else self.last_end

    @property
    def clients(self) -> list[str]:
        return sorted({client for client, _ in self.open}.union(self.bad))


class Outages:
    """The outages that some clients see. Tell it of each request's beginning and end, in the order of time (us).

    `regulars` are the clients that ask all the time, as in `FullOutages`. Without `downtimes`, an outage lasts only as
    long as these clients' requests show.
    """

    def __init__(
        self, patience: int, is_sharded: bool, regulars: Collection[str] = (), downtimes: Downtimes | None = None
    ) -> None:
        self._patience = patience
        self._downtimes = downtimes
        self._is_sharded = is_sharded
        self.full = FullOutages(patience, regulars)
        self._full_symptoms = Symptoms()
        self._has_full_symptoms = False
        self._share_timeout = 0
        """That of the latest symptom. It stands in until a look has seen the present time without a success."""
        self._stretches: dict[Part, Stretch] = {}
        """Oldest first."""
        self._ended: list[Found] = []
        self._forgotten: list[range] = []
        """The times of the outages for which `_ended` had no room."""
        self._revoked: deque[Outage] = deque(maxlen=MOST_OUTAGES)
        """The stretches that counted as outages for a time, and no longer did at their end."""
        self._looked_at = 0
        self._shard_count = 0
        self._down: tuple[str, ...] = ()
        """The shards that were down at the last look."""
        self._last_down: dict[str, int] = {}
        """By shard: the last look at which it was down."""
        self._spread_at = 0
        """When an outage has last spread to further shards."""

    # ------------------------------------------------------------ observing

    def begin(self, request: OpenRequest) -> None:
        at = request.began
        asked = self.full.asked  # Of the time without a success that may end here; `begin` starts the count anew.
        if ended := self.full.begin(request.client, at):
            self._keep(self._full_outage(ended, asked))
        # The first request since a success, so earlier symptoms do not concern it.
        if self.full.asked == 1 and self._has_full_symptoms:
            self._full_symptoms = Symptoms()
            self._has_full_symptoms = False
        for part in _parts_of(request):
            stretch = self._stretches.get(part)
            if stretch is not None and self._is_forgotten(stretch, at):
                self._close(part, at)
                stretch = None
            if stretch is None:
                stretch = self._stretches[part] = Stretch(at, self._down_since(part, at))
            stretch.open[request.client, request.number] = at

    def _down_since(self, part: Part, now: int) -> int:
        """Without shards, the first request of either kind has met the outage, so only that one looks back."""
        if not self._downtimes or (self._stretches and not self._is_sharded):
            return now
        return self._downtimes.since(part, now)

    def end(self, request: OpenRequest, at: int, end: End) -> int:
        """Returns the length of the full outage that ends with this request, which is usually 0."""
        is_served = end is End.OK or end is End.REFUSED
        asked = self.full.asked
        if full := self.full.end(request.client, request.began, at, is_served):
            self._keep(self._full_outage(full, asked))
        for part in _parts_of(request):
            if is_served:
                self._serve(part, request, at)
            elif (stretch := self._stretches.get(part)) and (request.client, request.number) in stretch.open:
                del stretch.open[request.client, request.number]
                stretch.last_end = at
                # A client that was killed after a short wait says nothing about the service.
                if end is not End.WAITING or at - request.began >= VERY_LONG * self._patience:
                    stretch.bad[request.client] = stretch.bad.get(request.client, 0) + 1
        return len(full)

    def _serve(self, part: Part, request: OpenRequest, at: int) -> None:
        shard, is_read = part
        if self._downtimes:
            self._downtimes.serve(part)
        other = self._stretches.get((shard, not is_read))
        if other is not None and request.began > other.since:
            first = other.others_served[0] if other.others_served else at
            other.others_served = [first, at]
        if (stretch := self._stretches.get(part)) is None:
            return
        if at - request.began < self._patience:  # A prompt answer does not say when the shard came back.
            stretch.open.pop((request.client, request.number), None)
        self._close(part, at)

    def wants_look(self, now: int) -> bool:
        """Whether requests have been unserved for long enough to look for the reason, before it is gone."""
        for oldest in self._stretches.values():
            return now - oldest.since >= self._patience // 4
        return False

    def look(self, diagnosis: Diagnosis, now: int) -> None:
        """Note what the state of the servers shows."""
        if self._down and now - self._looked_at <= SILENCE and not {*diagnosis.down} <= {*self._down}:
            self._spread_at = now
        self._looked_at = now
        self._shard_count = diagnosis.shard_count
        self._down = diagnosis.down
        self._last_down |= dict.fromkeys(self._down, now)
        if self.full.unserved_for(now):
            symptom = diagnosis.of_service(self.full.unserved)
            self._full_symptoms.add(symptom, diagnosis, now)
            self._has_full_symptoms = True
            self._share_timeout = symptom.share_timeout
            if symptom.is_down:
                self.full.confirm()
        for part, stretch in list(self._stretches.items()):
            shard, is_read = part
            # In a long outage the open requests pile up, so their clients are listed only if they matter.
            symptom = diagnosis.of_servers(shard, is_read) or diagnosis.of_clients(stretch.clients, shard)
            has_recovered = stretch.is_down_now and not symptom.is_down
            stretch.is_down_now = symptom.is_down
            if symptom.is_down:
                stretch.down_until = now
            if (has_recovered and not stretch.open) or self._is_forgotten(stretch, now):
                self._close(part, now)
            else:
                if now - stretch.since >= self._patience and not stretch.had_witness:
                    stretch.had_witness = self._has_second_witness(stretch, stretch.until(now))
                stretch.symptoms.add(symptom, diagnosis, now)

    def _is_forgotten(self, stretch: Stretch, now: int) -> bool:
        """Whether nobody has asked for a while. Two failures are one outage if the shard was down between them."""
        is_still_down = stretch.is_down_now and now - self._looked_at <= SILENCE
        return not stretch.open and not is_still_down and now - stretch.last_end > SILENCE

    def _close(self, part: Part, now: int) -> None:
        stretch = self._stretches.pop(part)
        if now - stretch.down_since < self._patience:  # Nearly all are too short for an outage.
            return
        if found := self._outage_of(part, stretch, now):
            self._keep(found)
        elif stretch.had_witness:
            self._revoked += _waits_in([self._outage_of(part, stretch, now, is_witnessed=True)])

    def _keep(self, found: Found | None) -> None:
        if found is not None:
            self._ended.append(found)
        if len(self._ended) > MOST_OUTAGES:
            self._ended.sort(key=lambda one: -one.outage.length)
            shorter = (one.outage for one in self._ended[MOST_OUTAGES // 2 :])
            self._forgotten = self._joined(shorter)
            del self._ended[MOST_OUTAGES // 2 :]

    # ------------------------------------------------------------ what counts as an outage

    def _outage_of(self, part: Part, stretch: Stretch, now: int, is_witnessed: bool = False) -> Found | None:
        shard, is_read = part
        since, until = self._time_of(stretch, now)
        if until - since < self._patience:
            return None
        if not (is_witnessed or self._has_second_witness(stretch, stretch.until(now))):
            return None
        is_unseen = since < stretch.since or until > stretch.until(now)
        only = ""
        # Requests of the other kind must be served in both halves. At one end only, they just came back sooner.
        others = stretch.others_served
        if others and others[0] < (since + until) // 2 < others[1]:
            only = "reads" if is_read else "writes"
        elif not self._is_sharded and not is_unseen:  # Neither kind was served, so it is among the full outages.
            return None
        symptom = stretch.symptoms.main
        if symptom.is_down:  # The servers' state knows all shards that are down, also those that nobody has asked.
            shards = symptom.shards
        elif shard == WHOLE:
            shards = ()
        else:
            shards = (shard,)
        outage = self._outage(since, until, shards, symptom, only)
        waited = replace(outage, since=stretch.since, until=stretch.until(now))
        is_shown_by_requests = waited.length >= self._patience and (self._is_sharded or bool(only))
        return Found(outage, shard, symptom, waited if is_shown_by_requests else None)

    def _time_of(self, stretch: Stretch, now: int) -> tuple[int, int]:
        """The requests give the time, unless the state has shown the part down for longer than a slow one takes."""
        since = stretch.since
        until = stretch.until(now)
        if self._downtimes is None or stretch.down_until == since or not stretch.symptoms.is_down:
            return since, until
        if since - stretch.down_since >= self._patience:
            since = stretch.down_since
        if stretch.down_until - until >= self._patience:
            until = stretch.down_until
        return since, until

    def _outage(self, since: int, until: int, shards: Collection[str], symptom: Symptom, only: str = "") -> Outage:
        return Outage(
            since=since,
            until=until,
            shards=self._extent(shards),
            shard_count=self._shard_count,
            only=only,
            cause=symptom.cause,
            first_cause=symptom.earlier_cause,
            phases=symptom.phases,
        )

    def _has_second_witness(self, stretch: Stretch, until: int) -> bool:
        return stretch.symptoms.is_down or self._fails_all_clients(stretch, until)

    def _fails_all_clients(self, stretch: Stretch, until: int) -> bool:
        overdue = [client for (client, _), began in stretch.open.items() if until - began >= VERY_LONG * self._patience]
        unserved = sum(stretch.bad.values()) + len(overdue)
        if unserved < SEVERAL or not {*self.full.users(until)} <= {*stretch.bad, *overdue}:
            return False
        return unserved >= MANY or not stretch.symptoms.main.share_timeout

    def _full_outage(self, time: range, asked: int) -> Found | None:
        """The outage for a time without any success, in which so many requests were `asked`."""
        if not time or len(time) < self._shortest_full(asked) * self._patience:
            return None
        symptom = self._full_symptoms.main
        outage = self._outage(time.start, time.stop, symptom.shards, symptom)
        return Found(outage, WHOLE, symptom, waited=outage)

    def _shortest_full(self, asked: int) -> int:
        """In units of the patience. Among the requests to many shards, two slow ones in a row are common."""
        symptom = self._full_symptoms.main
        timeout = symptom.share_timeout if self._has_full_symptoms else self._share_timeout
        if timeout:
            # A few requests prove an outage only if their clients were stuck until they timed out.
            return VERY_LONG if asked >= MANY else max(VERY_LONG, timeout // self._patience)
        if symptom.is_down or not (symptom.is_hindered or self._is_sharded):
            return 1
        if symptom.is_hindered or asked < 2:
            return VERY_LONG
        return LONG

    def _extent(self, shards: Collection[str]) -> tuple[str, ...]:
        """An outage names no shards if all are down."""
        return tuple(shards) if len(shards) < self._shard_count else ()

    # ------------------------------------------------------------ reading

    def all(self, now: int, since: int = 0) -> list[Outage]:
        """All outages so far, as far as they lie after `since`. Those of different shards overlap."""
        return [found.outage for found in self._found(now, since)]

    def times(self, now: int, since: int = 0) -> list[range]:
        """The times in which anything was down. Outages of several shards at once are one, as people count them."""
        joined = self._joined(self.all(now, since))
        return [range(max(time.start, since), time.stop) for time in joined if time.stop > since]

    def whole(self, now: int, since: int = 0) -> list[Outage]:
        """The outages of the whole service. A single shard's outage is left out, since it may last longer."""
        return [one.outage for one in self._found(now, since) if one.shard == WHOLE and not one.outage.is_partial]

    def wholly_down(self, now: int, since: int) -> int:
        """How long everything was down."""
        return _covered(since, now, self.whole(now, since))

    def as_one(self, now: int, since: int) -> Outage | None:
        """An outage with every shard, and every kind of request, that has been down at some time."""
        found = self._found(now, since)
        if not found:
            return None
        shards = {shard for one in found for shard in (one.shard, *one.outage.shards)}
        shards |= {shard for shard, at in self._last_down.items() if at > since}
        kinds = {one.outage.only for one in found}
        # After a change of the shards, such as a ring's new ranges, their names cannot be counted together.
        is_countable = all(one.outage.shards and one.outage.shard_count == self._shard_count for one in found)
        return Outage(
            since=min(one.outage.since for one in found),
            until=max(one.outage.until for one in found),
            shards=self._extent(sorted(shards - {WHOLE})) if is_countable else (),
            shard_count=self._shard_count,
            only=kinds.pop() if len(kinds) == 1 else "",
        )

    def _joined(self, outages: Iterable[Outage]) -> list[range]:
        """Their times and the forgotten ones. A pause that is shorter than a slow request ends no outage."""
        times = (*self._forgotten, *(range(outage.since, outage.until) for outage in outages))
        found: list[range] = []
        for time in sorted(times, key=lambda time: time.start):
            if found and time.start - found[-1].stop < self._patience:
                found[-1] = range(found[-1].start, max(found[-1].stop, time.stop))
            else:
                found.append(time)
        return found

    def certain(self, now: int) -> list[Outage]:
        """The outages as clients have waited through them. An open one ends where it is known to have lasted, so its
        length never falls.

        A request that has only just begun may get a prompt answer, and the outage then ends with the last failure.
        One that loses its second witness stays, as when its client is then cut off: that client did wait so long.
        """
        unfinished = [self._full_outage(self.full.unfinished(now), self.full.asked)]
        for part, stretch in self._stretches.items():
            has_overdue = any(now - began >= self._patience for began in stretch.open.values())
            until = now if has_overdue else stretch.last_end
            unfinished.append(self._outage_of(part, stretch, until, is_witnessed=stretch.had_witness))
        still_open = [replace(outage, is_open=True) for outage in _waits_in(unfinished)]
        return [*_waits_in(self._ended), *self._revoked, *still_open]

    def longest(self, now: int, since: int = 0) -> Outage | None:
        """The longest outage so far, with all shards that were down with it."""
        return _longest_of(self._found(now, since))

    def present(self, now: int) -> Outage | None:
        """What is down now, and since when all of that has been. None if nothing is, or if nobody asks any more."""
        outage = _longest_of([found for found in self._unfinished(now) if now - found.outage.until <= SILENCE])
        if outage is None or not self._down or not self._is_sharded:
            return outage
        shards = () if WHOLE in self._down else self._extent(self._down)
        # The shards that went down last have not been down since the outage began.
        since = min(outage.until, max(outage.since, self._spread_at))
        return replace(outage, since=since, shards=shards)

    def widest(self, now: int) -> Outage | None:
        """The very long outage that took down most shards, if they are more than those of the longest.

        One that begins with the longest is left out. It is the fail-over of the shards that could be saved.
        """
        found = self._found(now)
        long = VERY_LONG * self._patience
        if (longest := _longest_of(found)) is None or not longest.shards:
            return None
        apart = (one for one in found if one.outage.length >= long and abs(one.outage.since - longest.since) >= long)
        wider = [one for one in apart if _width(one.outage) > len(longest.shards)]
        most = max((_width(one.outage) for one in wider), default=0)
        return _longest_of([one for one in wider if _width(one.outage) == most])

    def further(self, now: int, ready_at: int, beside: Iterable[Outage | None]) -> tuple[Outage, ...]:
        """The longest few of the long outages that overlap neither each other nor those `beside`, in order of time."""
        after_start = (one for one in self._found(now) if one.outage.since >= max(ready_at, self._patience))
        found = [one for one in after_start if one.outage.length >= LONG * self._patience]
        for outage in filter(None, beside):
            found = _outside(outage, found)
        further: list[Outage] = []
        while len(further) < MOST_FURTHER and (longest := _longest_of(found)):
            further.append(longest)
            found = _outside(longest, found)
        return tuple(sorted(further, key=lambda outage: outage.since))

    def not_shared_with(self, service: Outages, now: int, since: int = 0) -> Outage | None:
        """The longest of these outages of one client, among those that the service's own do not explain."""
        explained = service.all(now)
        return _longest_of([found for found in self._found(now, since) if self._is_apart(found, explained)])

    def _found(self, now: int, since: int = 0) -> list[Found]:
        return [_from(since, found) for found in (*self._ended, *self._unfinished(now)) if found.outage.until > since]

    def _unfinished(self, now: int) -> Iterator[Found]:
        of_parts = (self._outage_of(part, stretch, now) for part, stretch in self._stretches.items())
        for found in (self._full_outage(self.full.unfinished(now), self.full.asked), *of_parts):
            if found is not None:
                yield found._replace(outage=replace(found.outage, is_open=True))

    def _is_apart(self, found: Found, explained: Sequence[Outage]) -> bool:
        """After an outage, each client needs its own time to find the way again. That is no outage of its own."""
        outage, shard, symptom, _ = found
        if outage.length < LONG * self._patience or (symptom.is_hindered and outage.is_partial):
            return False
        # For a while, all requests of a client may happen to need the shards that are down.
        is_coincidence = shard == WHOLE and not (symptom.is_cut_off and outage.length >= VERY_LONG * self._patience)
        alike = (other for other in explained if not other.shards or is_coincidence or shard in other.shards)
        covered = _covered(outage.since, outage.until, alike)
        alone = outage.length - covered
        # A client's retries may outlast the service's outage, but hardly by more than the outage itself.
        return alone >= VERY_LONG * self._patience or (alone >= LONG * self._patience and alone > covered)


def _covered(since: int, until: int, outages: Iterable[Outage]) -> int:
    """How much of this time lies in any of the outages, which may overlap."""
    covered = 0
    reached = since
    for outage in sorted(outages, key=lambda outage: outage.since):
        covered += outage.overlap(reached, until)
        reached = max(reached, outage.until)
    return covered


def _outside(outage: Outage, found: Iterable[Found]) -> list[Found]:
    return [one for one in found if not one.outage.overlap(outage.since, outage.until)]


def _from(since: int, found: Found) -> Found:
    if found.outage.since >= since:
        return found
    return found._replace(outage=replace(found.outage, since=since))


def _waits_in(found: Iterable[Found | None]) -> list[Outage]:
    return [one.waited for one in found if one is not None and one.waited is not None]


def _width(outage: Outage) -> int:
    return len(outage.shards) or outage.shard_count


def _longest_of(found: Sequence[Found]) -> Outage | None:
    """The longest of these. Its extent includes the shards of those that share nearly all of its time."""
    worst = max((one.outage for one in found), key=lambda outage: outage.length, default=None)
    if worst is None or not worst.shards:
        return worst
    alike = [one for one in found if one.outage.overlap(worst.since, worst.until) >= NEARLY_ALL * worst.length]
    shards = dict.fromkeys((*worst.shards, *(one.shard for one in alike if one.shard != WHOLE)))
    is_whole = len(shards) >= worst.shard_count or any(not one.outage.shards for one in alike)
    return replace(worst, shards=() if is_whole else tuple(shards))


def _parts_of(request: OpenRequest) -> list[Part]:
    return [(shard, request.is_read) for shard in request.shards or (WHOLE,)]
