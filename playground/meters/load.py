"""Measures the load of a service: what its clients request, what they get, and when its servers are overloaded.

Ten times a second, `LoadMeter` takes a sample of running totals, from which `OverloadWatch` decides.

Random arrivals fill any queue now and then, and a server that drops requests never has a long one. So this follows the
*excess*: the queue that the server would have if it dropped nothing. That is a CUSUM test of "asked more than it can
do". An overload is certain once the excess is the work of `CERTAIN` requests. It ends when the real queue is worked off
after the excess has peaked.

A backlog that clients have built up during an outage counts as excess once the server starts to work it off. A slow CPU
has no gauge, so `processor_overloads` finds its overloads. Times are microseconds.
"""

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.config import is_screen_load
from playground.health import Gauge, Gauges
from playground.model import LoadSpec
from playground.record import (
    FULL,
    TICK,
    Congestion,
    LoadLog,
    OutageLog,
    Overload,
    PresentLoad,
    Sample,
    ServiceFigures,
    Spans,
    joined,
)

CERTAIN = 25
"""At a utilization of 80%, about one request in 25,000 finds so long a queue by chance (Kingman's approximation)."""
USUAL = 0.2
"""Up to this share of the excess that is certain, a queue is nothing special, and no overload has begun yet."""
STANDING = 3 * SECOND
"""A queue that stays above the usual for so long is an overload too. Flow control may keep it from growing."""
WORKED_OFF = 2
"""A queue with the work of at most so many requests counts as empty."""
QUIET = SECOND
"""An overload counts as over if its queue was worked off so long ago, even if the excess has hardly fallen."""
MOST_SAMPLES = 4_000
"""Beyond that, every second one of the older half is forgotten."""
NEVER = 1 << 62
SUSTAINED = SECOND
"""A queue for a CPU that lasts this long is an overload."""


class OverloadWatch:
    """Follows one server. Give `add` each of its gauges in turn."""

    def __init__(self, name: str, now: int) -> None:
        self._name = name
        self._asked = 0.0
        self._read_at = now
        self._ended: list[Overload] = []
        self._start_afresh(now)

    def _start_afresh(self, now: int) -> None:
        self._excess = 0.0
        self._peak = 0.0
        self._since = now
        self._is_certain = False
        self._is_backlog = False
        self._worked_off_at: int | None = None

    @property
    def has_backlog(self) -> bool:
        """Whether an overload is certain, and its queue is not worked off yet."""
        return self._is_certain and self._worked_off_at is None

    def add(self, gauge: Gauge, now: int) -> None:
        self._excess = max(0.0, self._excess + gauge.asked - self._asked - (now - self._read_at))
        self._asked = gauge.asked
        last_read_at = self._read_at
        self._read_at = now
        if not gauge.runs or not gauge.copy_time:
            self._end(last_read_at, now)
            return

        request_time = gauge.copy_time
        if gauge.copies > 0:
            request_time *= gauge.asked / gauge.copies
        certain = CERTAIN * request_time
        if not self._is_certain:
            if self._excess <= USUAL * certain:
                self._since = now
            is_standing = now - self._since >= max(STANDING, 2 * certain)
            self._is_backlog = gauge.held_back >= certain
            self._is_certain = self._excess >= certain or is_standing or self._is_backlog
            self._peak = self._excess
        elif gauge.held_back > WORKED_OFF * request_time or self._excess > self._peak:
            self._peak = self._excess
            self._worked_off_at = None
        elif self._worked_off_at is None:
            if min(gauge.wait, self._excess) <= WORKED_OFF * request_time:
                self._worked_off_at = now
        elif self._excess <= max(0.0, self._peak - certain):
            self._end(now, now)

    def _end(self, latest: int, now: int) -> None:
        if self._is_certain:
            until = latest if self._worked_off_at is None else self._worked_off_at
            self._ended.append(self._overload(until))
        self._start_afresh(now)

    def overloads(self, now: int) -> list[Overload]:
        """Return the server's overloads so far."""
        if not self._is_certain:
            return list(self._ended)
        if self._worked_off_at is not None and now - self._worked_off_at >= QUIET:
            return [*self._ended, self._overload(self._worked_off_at)]
        return [*self._ended, self._overload(now, is_open=True)]

    def _overload(self, until: int, is_open: bool = False) -> Overload:
        return Overload(self._since, until, (self._name,), is_open, self._is_backlog)


class LoadMeter:
    """Tell it of each request, and call `sample` from `next_sample` on. A wait of `slow_threshold` makes a request
    slow."""

    def __init__(self, gauges: Gauges, slow_threshold: int) -> None:
        self._gauges = gauges
        self._slow_threshold = slow_threshold
        self.next_sample = NEVER
        self._congestion: dict[str, Spans] = {}
        self._asked = 0
        self._served = 0
        self._waited = 0
        self._changed_at: int | None = None
        self._samples: list[Sample] = []
        self._watches: dict[str, OverloadWatch] = {}

    def begin(self, now: int) -> None:
        """Count a new request. The first starts the measurement."""
        if not self._samples:
            self.sample(now)
        self._asked += 1

    def serve(self, took: int) -> None:
        self._served += 1
        self._waited += took

    def note_change(self, now: int) -> None:
        """The cluster changes, so that the work may be spread in another way from now on."""
        if self._samples:
            self._changed_at = now

    def sample(self, now: int) -> None:
        self.next_sample = now - now % TICK + TICK
        sample = Sample(now, self._asked, self._served, self._waited, self._gauges.retries(), self._gauges.read())
        previous = self._samples[-1] if self._samples else sample
        for name, gauge in sample.gauges.items():
            if name not in self._watches:
                self._watches[name] = OverloadWatch(name, previous.at)
            self._watches[name].add(gauge, now)

            has_dropped = gauge.dropped > previous.gauges.get(name, Gauge()).dropped
            if gauge.runs and (has_dropped or 2 * gauge.wait >= self._slow_threshold):
                self._congestion.setdefault(name, Spans(SECOND)).add(previous.at, now + TICK)

        self._samples.append(sample)
        if len(self._samples) > MOST_SAMPLES:
            del self._samples[1 : MOST_SAMPLES // 2 : 2]

    @property
    def congestion(self) -> Congestion:
        """A view that stays up to date. A result holds it instead of the meter, whose gauges refer to the world."""
        return Congestion(self._congestion)

    def congested(self, time: range) -> list[str]:
        """List the servers whose queues made requests slow, or dropped any, for a good part of this time."""
        return self.congestion.congested(time)

    def present(self) -> PresentLoad | None:
        """Return how full the servers are; None at first, when a few requests would seem a high rate."""
        if len(self._samples) < SECOND // TICK // 2:
            return None
        window = LoadLog(self._samples, (), None).last_second()
        gauges = self._samples[-1].gauges
        running = tuple(name for name in gauges if self._gauges.runs(name) and name in window.utilization)
        filling = []
        full = []
        draining = []
        for name in running:
            has_backlog = self._watches[name].has_backlog
            is_asked_too_much = window.utilization[name] >= FULL
            if has_backlog and is_asked_too_much:
                full.append(name)
            elif has_backlog:
                draining.append(name)
            elif is_asked_too_much and gauges[name].wait >= self._slow_threshold:
                filling.append(name)
        return PresentLoad(window, running, tuple(filling), tuple(full), tuple(draining))

    def log(self, now: int) -> LoadLog | None:
        """Return what was measured; None until there is a window of time to sum up."""
        if len(self._samples) < 2:
            return None
        of_servers = [overload for watch in self._watches.values() for overload in watch.overloads(now)]
        return LoadLog(tuple(self._samples), of_servers, self._changed_at)


def with_throughput(figures: ServiceFigures, first_asked_at: int | None, now: int) -> ServiceFigures:
    """Add the requests served in a second, from the first request on."""
    if first_asked_at is None or now <= first_asked_at:
        return figures
    return replace(figures, throughput=figures.served * SECOND / (now - first_asked_at))


def is_worth_showing(load: LoadLog | None, limits: LoadSpec) -> bool:
    """Whoever sets a capacity asks about load. The dashboard always has one, and its user mostly asks about faults."""
    if load is None or not limits.capacity:
        return False
    return not is_screen_load(limits) or bool(load.of_servers)


def with_load(
    figures: ServiceFigures, load: LoadLog | None, limits: LoadSpec, log: OutageLog | None = None
) -> ServiceFigures:
    """Add the utilization, if measured, and the overloads: of the servers' capacity, or else of the CPUs in `log`."""
    overloads = load.overloads if load else ()
    if not overloads and log is not None:
        overloads = processor_overloads(log)
    overloaded_for = sum(overload.length for overload in overloads)
    if load is None:
        return replace(figures, overloads=overloads, overloaded_for=overloaded_for or None)
    return replace(
        figures,
        utilization=load.last_second().peak,
        overloaded_for=overloaded_for,
        ceiling=load.ceiling(),
        shed_requests=load.shed,
        overloads=overloads,
        latest_load=load.latest(),
        shows_load=is_worth_showing(load, limits),
    )


def processor_overloads(log: OutageLog) -> tuple[Overload, ...]:
    """Return the sustained periods in which requests could not avoid a long queue for a server's CPU."""
    queues = []
    for time, diagnosis in log.context.diagnoses.between(log.ready_at, log.until):
        queues += [(time, missing.node) for cause in diagnosis.overloaded.values() for missing in cause.missing]

    overloads = []
    for period in joined([time for time, _ in queues], pause=QUIET):  # Such a queue comes and goes between samples.
        servers = sorted({name for time, name in queues if time.start in period})
        is_open = log.until - period.stop < QUIET
        overloads.append(Overload(period.start, log.until if is_open else period.stop, tuple(servers), is_open))
    return tuple(overload for overload in overloads if overload.length >= SUSTAINED)
