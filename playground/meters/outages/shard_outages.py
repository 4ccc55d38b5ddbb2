"""Finds the outages of single shards from their requests, so that healthy shards cannot hide a dead one.

The reads and the writes of each shard are followed apart, from the first request after a success until the next
success. While no request is open, that time ends with the last failure.

A shard gets few requests, so they alone prove little. One may be slow by chance, and one client may be cut off. Their
time is therefore an outage only if it lasts as long as a slow request, and has further evidence:

- the servers could not serve the shard, or no client reached its quorum, or
- several requests have failed or waited very long, and these came from all clients, or
- all clients have waited for it, and it was down in a gap without any success. `outages` checks that.

An outage ends with its last request if no client asks for more than a second, unless the shard stays down.
"""

from collections import deque
from collections.abc import Callable, Collection, Iterator

from playground.health import CLIENT_IDLE_TIME, LONG, VERY_LONG, WHOLE
from playground.meters.outages.down_shards import DownShards
from playground.record import MANY, SEVERAL, End, Interval, OpenRequest, Part, ServiceContext

MOST_UNCONFIRMED = 500


class _Unserved:
    """The requests to one part since its last success."""

    __slots__ = ("bad", "down_since", "down_until", "last_end", "open", "others_served", "since")

    def __init__(self, since: int, down_since: int) -> None:
        self.since = since
        self.last_end = since
        self.down_since = down_since
        """Since when the servers could not serve the part, if that was before the first request."""
        self.down_until = since
        """When they have last become able to."""
        self.open: dict[tuple[str, int], int] = {}
        """By client and request: when it began."""
        self.bad: dict[str, int] = {}
        """By client: how many of its requests have failed, or were given up after a very long wait."""
        self.others_served: range | None = None
        """From the first to the last instant at which a newer request of the other kind was served."""

    def until(self, now: int) -> int:
        return now if self.open else self.last_end

    def clients(self) -> list[str]:
        return sorted({client for client, _ in self.open}.union(self.bad))


class ShardOutages:
    """Tell it of each request's beginning and end, in the order of time (us).

    `users` gives the clients that use the service at an instant. Without `down`, an outage lasts only as long as the
    requests show. The `possible_clients` might use the service, although they may be idle.
    """

    def __init__(
        self,
        context: ServiceContext,
        users: Callable[[int], Collection[str]],
        down: DownShards | None,
        possible_clients: Collection[str],
    ) -> None:
        self._context = context
        self._slow_threshold = context.slow_threshold
        self._users = users
        self._down = down
        self._possible_clients = possible_clients
        self._unserved: dict[Part, _Unserved] = {}
        self.ended: list[Interval] = []
        self._unconfirmed: deque[Interval] = deque(maxlen=MOST_UNCONFIRMED)

    # ------------------------------------------------------------ observing

    def begin(self, request: OpenRequest) -> None:
        at = request.began
        for part in request.parts:
            if part in self._unserved and self._is_over(part, at):
                self._close(part, at)
            if self._is_stray(request.client, part, at):
                continue
            if part not in self._unserved:
                self._unserved[part] = _Unserved(at, self._down_since(part, at))
            self._unserved[part].open[request.client, request.number] = at

    def _is_stray(self, client: str, part: Part, now: int) -> bool:
        """Whether the client is cut off from a part that others can use. Its request says nothing about an outage."""
        latest = self._context.diagnoses.latest
        if client not in latest.unreached or latest.of_servers(*part):
            return False
        everyone = (*self._users(now), *self._possible_clients)
        return bool(latest.of_clients([client], *part)) and not latest.of_clients(everyone, *part)

    def _down_since(self, part: Part, now: int) -> int:
        """Without shards, the first request of either kind has met the outage, so only that one looks back."""
        if self._down is None or (self._unserved and not self._context.is_sharded):
            return now
        return self._down.noticed.get(part, now)

    def serve(self, request: OpenRequest, at: int) -> None:
        # A request whose shard is not known stands for the whole service, so any success ends its outage.
        unknown = [(WHOLE, request.is_read)] if request.shards else []
        for shard, is_read in (*request.parts, *unknown):
            other = self._unserved.get((shard, not is_read))
            if other is not None and request.began > other.since:
                other.others_served = range(at if other.others_served is None else other.others_served.start, at)
            if (own := self._unserved.get((shard, is_read))) is None:
                continue
            if at - request.began < self._slow_threshold:  # A prompt answer does not say when the shard came back.
                own.open.pop((request.client, request.number), None)
            elif request.began == own.since and self._was_on_its_way((shard, is_read), request.began, at):
                del self._unserved[shard, is_read]
                continue
            self._close((shard, is_read), at)

    def _was_on_its_way(self, part: Part, began: int, now: int) -> bool:
        """Whether a slightly late answer has left before the shard went down. That outage has not delayed it."""
        context = self._context
        return (
            now - began < LONG * self._slow_threshold
            and context.is_down(part)
            and not context.was_down(part, began + 1)
        )

    def fail(self, request: OpenRequest, at: int, end: End) -> None:
        for part in request.parts:
            own = self._unserved.get(part)
            if own is None or own.open.pop((request.client, request.number), None) is None:
                continue
            own.last_end = at
            # A client that was killed after a short wait says nothing about the service.
            if end is not End.WAITING or at - request.began >= VERY_LONG * self._slow_threshold:
                own.bad[request.client] = own.bad.get(request.client, 0) + 1

    def recover(self, has_recovered: Callable[[Part], bool], now: int) -> None:
        """The servers can serve some parts again."""
        for part, own in list(self._unserved.items()):
            if has_recovered(part):
                own.down_until = now if self._down is None else self._down.clients_seen_at
                strays = [client for client in own.clients() if self._is_stray(client, part, now)]
                if strays and own.open:  # Their wait is their own from now on.
                    own.open = {key: began for key, began in own.open.items() if key[0] not in strays}
                    own.last_end = now
                if not own.open:
                    self._close(part, now)
            elif not own.open and now - own.last_end > CLIENT_IDLE_TIME and not self._context.was_down(part, now):
                self._close(part, own.last_end)  # A shard that goes down only now begins a new outage.

    def _is_over(self, part: Part, now: int) -> bool:
        """Whether nobody has asked for a while. Two failures are one outage if the shard was down between them."""
        own = self._unserved[part]
        return not own.open and now - own.last_end > CLIENT_IDLE_TIME and not self._context.is_down(part)

    def _close(self, part: Part, now: int) -> None:
        own = self._unserved.pop(part)
        if now - own.down_since >= self._slow_threshold:  # Nearly all are too short for an outage.
            if outage := list(self._outage_of(part, own, now, is_open=False)):
                self.ended += outage
            elif self._holds_up_all_clients(own, now):
                self._unconfirmed.append(Interval(*part, own.since, now))

    # ------------------------------------------------------------ reading

    def waits_since(self, part: Part, now: int) -> int:
        """When the first request began that the part has not served since its last success."""
        return self._unserved[part].since if part in self._unserved else now

    def unfinished(self, now: int) -> Iterator[Interval]:
        for part, own in self._unserved.items():
            yield from self._outage_of(part, own, now, is_open=not self._is_over(part, now))

    def unconfirmed(self, now: int) -> Iterator[Interval]:
        """The times in which all clients have waited for a shard, but which may lack further evidence."""
        yield from self._unconfirmed
        for part, own in self._unserved.items():
            if self._holds_up_all_clients(own, now):
                yield Interval(*part, own.since, now, is_open=True)

    def _holds_up_all_clients(self, own: _Unserved, now: int) -> bool:
        if not self._context.is_sharded:
            return False
        slow = [client for (client, _), began in own.open.items() if now - began >= self._slow_threshold]
        fewest = 1 if self._down is None else SEVERAL  # One client alone sends few requests to a shard.
        return len(slow) >= fewest and {*self._users(now)} <= {*slow}

    def _outage_of(self, part: Part, own: _Unserved, now: int, is_open: bool) -> Iterator[Interval]:
        if not own.open and own.last_end == own.since and not own.bad:  # Its only request was served at once.
            return
        waited = range(own.since, own.until(now))
        time = self._with_unasked_time(part, own, waited, is_open)
        if len(time) < self._slow_threshold:
            return
        if self._context.time_down([part], time, own.clients) < self._slow_threshold // 2:
            time = waited
            if len(time) < self._slow_threshold or not (
                self._fails_all_clients(own, time) or self._is_beyond(part, time)
            ):
                return
        if self._context.is_sharded or len(time) > len(waited) or self._is_one_kind(part, own, time):
            yield Interval(*part, time.start, time.stop, is_open)

    def _with_unasked_time(self, part: Part, own: _Unserved, waited: range, is_open: bool) -> range:
        """The requests give the time, unless the servers were down for longer, by more than a slow request takes."""
        if self._down is None:
            return waited
        down_until = self._down.clients_seen_at if is_open and part in self._down.since else own.down_until
        since = own.down_since if waited.start - own.down_since >= self._slow_threshold else waited.start
        until = down_until if down_until - waited.stop >= self._slow_threshold else waited.stop
        return range(since, until)

    def _is_one_kind(self, part: Part, own: _Unserved, time: range) -> bool:
        """Whether the other kind was served meanwhile. If it only came back a little sooner, this is a full outage."""
        shard, is_read = part
        others = own.others_served
        is_confirmed = others is not None and self._context.was_down(part, others.start)
        if is_confirmed and not self._context.was_down((shard, not is_read), time.stop, time.start):
            return True  # The servers confirm it, so one such answer is enough.
        if others is None or len(others) < min(len(time) // 2, LONG * self._slow_threshold):
            return False
        return (
            others.start < (time.start + time.stop) // 2 < others.stop
            or len(others) >= VERY_LONG * self._slow_threshold
        )

    def _is_beyond(self, part: Part, time: range) -> bool:
        users = self._users(time.stop)
        return bool(users) and all(self._context.was_out_of_reach(part, client, time) for client in users)

    def _fails_all_clients(self, own: _Unserved, time: range) -> bool:
        very_long = VERY_LONG * self._slow_threshold
        overdue = [client for (client, _), began in own.open.items() if time.stop - began >= very_long]
        unserved = sum(own.bad.values()) + len(overdue)
        if unserved < SEVERAL or not {*self._users(time.stop)} <= {*own.bad, *overdue}:
            return False
        return unserved >= MANY or not self._context.fails_a_share(time, own.clients())
