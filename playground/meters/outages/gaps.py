"""Decides which times without any success are outages. `full_outages` finds these gaps.

A gap in which the servers could serve nobody is an outage. Any other can be chance, or the first delay behind a slow
link, so it must be longer to count. Where a request is slow from 100 ms on, the least lengths are these:

- If answers were late in the second before or after it too, or the servers' queues were long, a second. Such a service
  is slow, and not down.
- If no server or leader has just changed, 500 ms, unless several requests waited and the next few were served promptly.
- In a sharded service, 300 ms, or a second if there was only one request.
- If clients ask all servers in turn, as those of etcd and Cassandra do, a bad server fails only its share. The gap must
  then last a second. If a server is missing, it must also cover ten requests or last as long as the clients' timeout.

While the servers are up and only clients that are cut off are waiting, a gap is the outage of those clients alone.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from playground.health import CLIENT_IDLE_TIME, LONG, LONG_WAIT_FACTOR, VERY_LONG, WHOLE
from playground.record import MANY, SEVERAL, Interval, OpenRequest, Part, ServiceContext, gaps_in


@dataclass
class Gap:
    """A time without any success, in which so many requests were `asked`."""

    time: range
    asked: int
    parts: Collection[Part]
    """What it shows to be down."""
    shortest: int
    """How long it must be to count, as far as the servers decide that (us)."""
    is_certain: bool
    """Whether the servers were down or the clients cut off, so that other answers do not matter."""
    follows_change: bool
    drained_at: int
    """When the last of its own requests has ended. Later ones may queue behind those."""
    witnessed: tuple[str, ...] = ()
    """As in `Interval`."""
    stray_times: Sequence[range] = ()
    """Its parts that say nothing about the service, because only clients that were cut off were waiting."""
    is_among_late: bool = False
    lateness: int = 0
    """Of the requests between its end and `drained_at`: how many more were late than prompt."""
    prompt_answers: int = 0
    """How many requests after it were served at once."""


class Gaps:
    """The gaps that later answers can still decide. Those that are decided go to `ended`."""

    def __init__(self, context: ServiceContext) -> None:
        self._context = context
        self._slow_threshold = context.slow_threshold
        self._recent: list[Gap] = []
        self._late_at: int | None = None
        """When the latest answer came that was late although the servers were up."""
        self.ended: list[Interval] = []

    def gap(
        self, time: range, asked: int, clients: Collection[str], waits: dict[Part, int], served: Collection[Part] = ()
    ) -> Gap:
        """`waits` has the parts that were asked in this time, each with the beginning of its own wait.

        The success that has ended the gap came from the parts `served`.
        """
        context = self._context
        everything = [(WHOLE, False), (WHOLE, True)]
        is_down = context.time_down(everything, time, lambda: clients) > 0
        is_certain = is_down or context.were_cut_off(clients, time) or context.were_disconnected(clients, time)
        # While some shards are down, all requests may happen to need those. That says nothing about the others.
        others = [part for part, since in waits.items() if not context.was_down(part, time.stop, since)]
        others = [
            part for part in others if not any(context.was_out_of_reach(part, client, time) for client in clients)
        ]
        waited = [part for part in others if time.stop - waits[part] >= self._slow_threshold]
        witnessed: tuple[str, ...] = ()
        if is_certain:
            parts = everything
        elif not context.is_sharded:
            # While only writes are down, the time between two reads is a gap too. That says nothing about reads.
            down = [part for part in everything if context.was_down(part, time.stop, time.start)]
            parts = [part for part in everything if not down or part in down or part in waited]
        elif len(others) < min(SEVERAL, len(waits)):
            parts = []
        elif any(part in others and part not in waited for part in served):  # It has answered as soon as it was asked.
            parts = waited
        elif asked >= MANY:
            parts = everything
            witnessed = self._witnessed(time, waits)
        else:
            parts = others
        was_slow = self._late_at is not None and time.start - self._late_at < CLIENT_IDLE_TIME
        return Gap(
            time=time,
            asked=asked,
            parts=parts,
            shortest=self._slow_threshold if is_down else self._shortest(time, asked, clients),
            is_certain=is_certain,
            follows_change=context.have_changed(time),
            drained_at=time.stop,
            witnessed=witnessed,
            is_among_late=was_slow or context.were_overloaded(time),
        )

    def _witnessed(self, time: range, asked: Collection[Part]) -> tuple[str, ...]:
        """The shards that were asked in this time, or that the servers could not serve; none if that may be all."""
        if self._context.congested(time):
            return ()
        shards = {shard for shard, _ in asked}
        for _, diagnosis in self._context.diagnoses.between(time.start, time.stop):
            shards.update(diagnosis.down_for_writes, diagnosis.down_for_reads)
        return () if WHOLE in shards else tuple(sorted(shards))

    def _shortest(self, time: range, asked: int, clients: Collection[str]) -> int:
        very_long = VERY_LONG * self._slow_threshold
        if self._context.fails_a_share(time, clients) and not self._context.were_disconnected(clients, time):
            # A few requests prove an outage only if their clients were stuck until they timed out.
            return very_long if asked >= MANY else max(very_long, self._context.timeout_of(clients).length)
        if not self._context.is_sharded:
            return self._slow_threshold
        return LONG * self._slow_threshold if asked > 1 else very_long

    def add(self, gap: Gap) -> None:
        self._recent.append(gap)

    def serve(self, request: OpenRequest, at: int) -> None:
        """Take an answer, after the gap that it has ended."""
        is_late = at - request.began >= self._slow_threshold
        shows_slowness = is_late and not self._has_met_outage(request, at)
        if shows_slowness:
            self._late_at = at
        for gap in self._recent:
            if request.began < gap.time.stop:
                gap.drained_at = at
            elif request.began < gap.drained_at:
                gap.lateness += 1 if is_late else -1
            else:
                gap.is_among_late |= shows_slowness
                gap.prompt_answers += not is_late
        while self._recent and request.began - self._recent[0].drained_at > CLIENT_IDLE_TIME:
            self.ended += self.outages_in(self._recent.pop(0), is_open=False)

    def _has_met_outage(self, request: OpenRequest, at: int) -> bool:
        if any(self._context.was_down(part, at, request.began) for part in request.parts):
            return True
        plain = (gap for gap in self._recent if gap.is_certain or gap.asked >= MANY)
        return any(request.began < gap.drained_at for gap in plain)

    def undecided(self) -> Iterator[Interval]:
        """The recent gaps that count by what is known so far."""
        for gap in self._recent:
            yield from self.outages_in(gap, is_open=False)

    def ended_at(self, at: int) -> Gap | None:
        """Return the gap that has ended at this instant, if there is one."""
        return next((gap for gap in reversed(self._recent) if gap.time.stop == at), None)

    def is_provisional(self, gap: Gap) -> bool:
        """Return whether later answers can still show that the service was only slow in this gap."""
        return not gap.is_certain and len(gap.time) < VERY_LONG * self._slow_threshold

    def outages_in(self, gap: Gap, is_open: bool) -> Iterator[Interval]:
        shortest = max(gap.shortest, self._least_by_answers(gap) * self._slow_threshold)
        for time in gaps_in(gap.time, gap.stray_times):
            is_time_open = is_open and time.stop == gap.time.stop
            for part in gap.parts if len(time) >= shortest else ():
                yield Interval(*part, time.start, time.stop, is_time_open, witnessed=gap.witnessed)

    def _least_by_answers(self, gap: Gap) -> int:
        """In units of the slow threshold."""
        if gap.is_certain:
            return 1
        if gap.is_among_late or self._context.clients_take_turns:
            return VERY_LONG
        is_over_at_once = gap.lateness <= 0 and gap.prompt_answers >= SEVERAL
        return 1 if gap.follows_change or (gap.asked >= SEVERAL and is_over_at_once) else LONG_WAIT_FACTOR
