"""Divides the requests of a run into phases: the baseline, each step and each repair.

A request counts in the phase in which it was sent, with one exception: if a fault starts while the request is in flight
and not yet slow, it counts under that fault. Otherwise its timeout would distort the phase before. An outage counts in
the phase in which it started, with its whole length.

`phase_table` formats the result. Times are microseconds.
"""

from bisect import bisect_right
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record, counted
from algorithms.units import SECOND
from playground.health import SLOW_THRESHOLD
from playground.record import (
    MIN_LATENCY_GAP,
    Experience,
    Incidents,
    Interval,
    Overview,
    Period,
    Request,
    RequestStats,
    ServiceFigures,
    differ,
    instant,
    is_slower,
    joined,
    kind_of,
    shards_by_client,
    stats_of,
)
from playground.report.incident import Step
from playground.report.step_labels import phase_label
from playground.text import join_with_and

MIN_STEADY_REQUESTS = 20
MIN_STEADY_FRACTION = 0.25
"""A steady state needs this number of requests, and this fraction of those in its phase."""
MAX_LISTED_PERIODS = 3


class PhaseOutage(Record, frozen=True):
    """The longest outage that started in a phase."""

    length: int
    is_open: bool
    """Whether the `length` is a lower bound, because no request succeeded afterwards."""
    shards: tuple[str, ...] = ()
    """The shards that were unavailable; empty if all were."""
    only: str = ""
    """`reads` or `writes`, if the other kind of request stayed available."""
    shortest: int = 0
    """The downtime of the shard that recovered soonest. `length` is that of the slowest."""


class PhaseRow(Record, frozen=True):
    """The requests of one phase to one service: all of them, or those of one `client`, of one `kind`, or both."""

    service: str
    client: str
    kind: str
    """`reads` or `writes`; empty for both."""
    requests: RequestStats
    outage: PhaseOutage | None = None
    earlier_outage_until: int | None = None
    """When the outages end that earlier phases have started; None if none reaches into this phase."""
    is_slower: bool = False
    """Whether the median latency is clearly higher than that of the same group of requests in the baseline."""
    differs: bool = False
    """Whether the clients, or the kinds of request, clearly differ in this phase. Only then does a table show them."""

    @property
    def is_total(self) -> bool:
        """Whether the row has all requests to its service."""
        return not self.client and not self.kind

    @property
    def is_unaffected(self) -> bool:
        """Whether there was no outage, and all requests succeeded as quickly as in the baseline."""
        has_outage = self.outage is not None or self.earlier_outage_until is not None
        return self.requests.is_clean and not has_outage and not self.is_slower


class SteadyState(Record, frozen=True):
    """The requests to one service that a phase has after its last outage, overload and failure."""

    service: str
    since: int
    requests: RequestStats


class Phase(Record, frozen=True):
    """The time from one step to the next, with a row for each group of requests."""

    since: int
    until: int
    label: str
    rows: tuple[PhaseRow, ...]
    is_baseline: bool = False
    """Whether it is the time before the first step."""
    is_folded: bool = False
    """Whether it sums up several steps of a long run."""
    unaffected: tuple[str, ...] = ()
    """The services that can share one row, because they are unaffected and have similar latencies."""
    unaffected_requests: RequestStats | None = None
    """The requests of those services together."""
    steady_states: tuple[SteadyState, ...] = ()
    """For each service whose trouble ended well before the phase did."""

    def row(self, service: str, client: str = "", kind: str = "") -> PhaseRow | None:
        """Return the row of one group of requests; None if the phase has none."""
        wanted = (service, client, kind)
        return next((row for row in self.rows if (row.service, row.client, row.kind) == wanted), None)


class _Group(NamedTuple):
    """Selects the requests of one client, of one kind, or both. An empty field selects all."""

    client: str = ""
    kind: str = ""

    def select(self, requests: Sequence[Request]) -> Sequence[Request]:
        """Return the requests that belong to the group."""
        if self.client:
            requests = [request for request in requests if request.client == self.client]
        if self.kind:
            requests = [request for request in requests if kind_of(request.is_read) == self.kind]
        return requests

    def met(self, outages: Sequence[Period], topics: _TopicUse) -> list[Period]:
        """Return the outages that affect the group. The outage of a single client is not one of its service."""
        of_client = (outage for outage in outages if outage.client in ("", self.client))
        of_kind = (outage for outage in of_client if not self.kind or outage.only in ("", self.kind))
        return [part for outage in of_kind if (part := topics.part_for(self.client, outage))]


class _TopicUse(NamedTuple):
    """Which topics of a service each client uses, and when their shards were down."""

    shards_by_client: Mapping[str, Collection[str]] = {}
    """Empty unless the service has several topics."""
    intervals: Sequence[Interval] = ()

    @classmethod
    def of(cls, experience: Experience) -> _TopicUse:
        return cls(shards_by_client(experience.log, experience.requests), experience.outages)

    def part_for(self, client: str, outage: Period) -> Period | None:
        """Return the part of an outage that is in the client's topics; None if there is none."""
        used = self.shards_by_client.get(client)
        if used is None or outage.client or all(shard in used for shard in outage.shards):
            return outage
        shards = tuple(shard for shard in outage.shards if shard in used)
        own = [it for it in self.intervals if it.shard in shards and outage.since <= it.since < outage.until]
        if not own:
            return None
        lengths = [interval.length for interval in own]
        return replace(
            outage,
            until=max(interval.until for interval in own),
            shortest=min(lengths),
            longest=max(lengths),
            shards=shards,
            is_open=any(interval.is_open for interval in own),
        )


class _Slice(NamedTuple):
    """The requests and outages of one service in one phase."""

    requests: Sequence[Request]
    outages: Sequence[Period]
    earlier_outages: Sequence[Period]
    baseline: Sequence[Request]
    slow_threshold: int
    load_ends: Sequence[int] = ()
    topics: _TopicUse = _TopicUse()


class PhaseDraft(NamedTuple):
    """The requests and outages of a phase. Its rows cost far more, and a brief report shows few of hundreds."""

    time: range
    label: str
    slices: Mapping[str, _Slice]
    is_baseline: bool = False
    is_folded: bool = False


def requests_by_step(service: str, experience: Experience, steps: Sequence[Step]) -> list[list[Request]]:
    """Return the requests to a service that count under each of the steps."""
    starts = [step.time.start for step in steps]
    has_fault = [bool(step.faults) and step.reactions[service].is_touched for step in steps]

    by_step: list[list[Request]] = [[] for _ in steps]
    for request in experience.requests:
        number = max(0, bisect_right(starts, request.began) - 1)
        ended_or_slow_at = min(request.ended, request.began + experience.slow_threshold)
        later = number + 1
        while later < len(steps) and starts[later] < ended_or_slow_at:
            if has_fault[later]:
                number = later
            later += 1
        by_step[number].append(request)
    return by_step


def draft_phases(
    overview: Overview,
    steps: Sequence[Step],
    requests: Mapping[str, Sequence[Sequence[Request]]],
    kept: Collection[int] | None = None,
) -> list[PhaseDraft]:
    """Draft the phases of a run from its steps, and from each service's `requests_by_step`.

    If `kept` is given, only the baseline and the steps with these indices get their own phase. Each series of other
    steps is folded into one.
    """
    forgotten_until = max(experience.forgotten_until for experience in overview.experiences.values())
    baselines: dict[str, Sequence[Request]] = dict.fromkeys(overview.experiences, ())
    earlier_outages: dict[str, list[Period]] = {service: [] for service in overview.experiences}

    used = {service: _TopicUse.of(own) for service, own in overview.experiences.items()}
    started = {service: _outages_by_step(overview.incidents[service], steps) for service in overview.experiences}

    phases = []
    for numbers, is_folded in _step_groups(steps, kept):
        own_steps = [steps[number] for number in numbers]
        since = max(own_steps[0].time.start, forgotten_until)
        until = min(own_steps[-1].time.stop, overview.until)
        is_baseline = all(step.is_start for step in own_steps)

        slices = {}
        for service, experience in overview.experiences.items():
            own_requests = [request for number in numbers for request in requests[service][number]]
            outages = [outage for number in numbers for outage in started[service][number]]
            threshold = experience.slow_threshold
            continuing = [outage for outage in earlier_outages[service] if outage.until >= since + threshold]
            overloads = overview.figures[service].overloads
            load_ends = [overload.until for overload in overloads if overload.within(range(since, until))]
            load_ends += _transfer_ends(overview.figures[service], range(since, until))
            baseline = baselines[service]
            slices[service] = _Slice(own_requests, outages, continuing, baseline, threshold, load_ends, used[service])
            earlier_outages[service] = [*continuing, *outages]
            if is_baseline:
                baselines[service] = own_requests

        has_content = any(part.requests or part.outages for part in slices.values())
        if until - since >= SLOW_THRESHOLD or (has_content and since <= until):
            label = counted(len(own_steps), "more step") if is_folded else phase_label(own_steps)
            phases.append(PhaseDraft(range(since, until), label, slices, is_baseline, is_folded))
    return phases


def fault_phase(overview: Overview, steps: Sequence[Step]) -> Phase | None:
    """Build one phase from the `fault_windows`; None without faults."""
    own_steps = [step for step in steps if step.faults or step.earlier]
    if not own_steps:
        return None
    windows = fault_windows(overview, steps)

    slices = {}
    for service, experience in overview.experiences.items():
        requests = _sent_during(windows[service], experience.requests, experience.slow_threshold)
        baseline = requests_by_step(service, experience, steps)[0] if steps[0].is_start else []
        outages = list(chain.from_iterable(_outages_by_step(overview.incidents[service], own_steps)))
        topics = _TopicUse.of(experience)
        slices[service] = _Slice(requests, outages, (), baseline, experience.slow_threshold, topics=topics)

    times = [range(step.time.start, min(step.time.stop, overview.until)) for step in own_steps]
    periods = joined([*times, *_start_ups(overview)], pause=1)
    label = f"{len(periods):,} periods with faults"
    if len(periods) <= MAX_LISTED_PERIODS:
        label = join_with_and([f"{instant(period.start)} to {instant(period.stop)}" for period in periods])
    time = range(periods[0].start, periods[-1].stop)
    phase = phase_of(PhaseDraft(time, f"total of {label}", slices, is_folded=len(own_steps) > 1))
    return replace(phase, steady_states=())  # They describe a single step.


def fault_windows(overview: Overview, steps: Sequence[Step]) -> dict[str, list[range]]:
    """Return, for each service, the times at which a fault is active.

    A change such as `add node` counts until the next step, or at servers with a capacity, until its data has moved. A
    stopped node counts until it has started again.
    """
    windows = {}
    for service, figures in overview.figures.items():
        times = _start_ups(overview)
        for step in steps:
            if step.faults or step.earlier:
                times.append(_rebalance_in(step, figures) or step.time)
        windows[service] = joined(times, pause=1)
    return windows


def rebalance_windows(steps: Sequence[Step], figures: ServiceFigures) -> list[range]:
    """Return the times in which a change was moving data, and no fault was active."""
    return [time for step in steps if step.faults and (time := _rebalance_in(step, figures))]


def _rebalance_in(step: Step, figures: ServiceFigures) -> range:
    end = _end_of_change(step, figures)
    return range(0) if end is None else range(step.time.start, min(step.time.stop, end + 1))


def phase_during(
    windows: Mapping[str, Sequence[range]],
    requests: Mapping[str, Sequence[Request]],
    slow_thresholds: Mapping[str, int],
) -> Phase | None:
    """Build a phase that has only the requests in each service's windows, and no outages; None without windows."""
    slices = {}
    for service, own in requests.items():
        if windows.get(service):
            threshold = slow_thresholds[service]
            slices[service] = _Slice(_sent_during(windows[service], own, threshold), (), (), (), threshold)
    if not slices:
        return None
    since = min(windows[service][0].start for service in slices)
    until = max(windows[service][-1].stop for service in slices)
    return phase_of(PhaseDraft(range(since, until), "during the faults", slices, is_folded=True))


def _start_ups(overview: Overview) -> list[range]:
    return [range(fault.until, fault.starting_until) for fault in overview.faults if fault.starting_until]


def _sent_during(times: Sequence[range], requests: Sequence[Request], slow_threshold: int) -> list[Request]:
    """Return the requests that were sent in these ordered times, or were in flight and not yet slow when one began."""
    found = []
    for request in requests:
        place = bisect_right(times, request.began, key=lambda time: time.stop)
        if place == len(times):
            continue
        ended_or_slow_at = min(request.ended, request.began + slow_threshold)
        if request.began in times[place] or times[place].start < ended_or_slow_at:
            found.append(request)
    return found


def _end_of_change(step: Step, figures: ServiceFigures) -> int | None:
    """Return when the data had moved after a step without lasting faults; None if that does not end its impact."""
    if step.earlier or any(fault.until > fault.since for fault in step.faults):
        return None
    ends = _transfer_ends(figures, step.time)
    if not ends:
        return None
    return max(*ends, *(overload.until for overload in figures.overloads if overload.within(step.time)), 0)


def _transfer_ends(figures: ServiceFigures, time: range) -> list[int]:
    """List the ends of the long moves of data in this time, if they compete with requests for a capacity."""
    moves = figures.moves if figures.shows_load else ()
    return [
        move.until
        for move in moves
        if move.transfer_time >= SECOND and move.since < time.stop and move.until > time.start
    ]


def _step_groups(steps: Sequence[Step], kept: Collection[int] | None) -> list[tuple[list[int], bool]]:
    """Return the indices of the steps in each phase, and whether the phase is folded."""
    # No request can distinguish a very short step from the next one, so the two share a phase.
    groups: list[list[int]] = []
    for number in range(len(steps)):
        if number and len(steps[number - 1].time) < SLOW_THRESHOLD:
            groups[-1].append(number)
        else:
            groups.append([number])

    merged: list[tuple[list[int], bool]] = []
    follows_minor = False
    for group in groups:
        is_minor = kept is not None and not any(number in kept or steps[number].is_start for number in group)
        if is_minor and follows_minor:
            earlier_numbers, _ = merged.pop()
            merged.append(([*earlier_numbers, *group], True))
        else:
            merged.append((group, False))
        follows_minor = is_minor
    return merged


def _outages_by_step(incidents: Incidents, steps: Sequence[Step]) -> list[list[Period]]:
    """Return the outages that started during each step, without those that no request encountered."""
    by_step: list[list[Period]] = [[] for _ in steps]
    for outage in incidents.outages:
        place = bisect_right(steps, outage.onset, key=lambda step: step.time.start) - 1
        if outage.period.is_asked and outage.onset in steps[place].time:
            by_step[place].append(outage.period)
    return by_step


def phase_of(draft: PhaseDraft) -> Phase:
    """Compute the rows of a phase."""
    time, label, slices, is_baseline, is_folded = draft
    rows_by_service = {service: list(_rows(service, part)) for service, part in slices.items()}
    rows = tuple(row for own_rows in rows_by_service.values() for row in own_rows)

    unaffected = _similar_and_unaffected(rows_by_service)
    pooled = None
    if unaffected:
        pooled_requests = [request for service in unaffected for request in slices[service].requests]
        pooled = stats_of(pooled_requests, slices[unaffected[0]].slow_threshold)
    steady_states = () if is_baseline or is_folded else tuple(_steady_states(slices))
    return Phase(time.start, time.stop, label, rows, is_baseline, is_folded, unaffected, pooled, steady_states)


def _steady_states(slices: Mapping[str, _Slice]) -> Iterator[SteadyState]:
    for service, part in slices.items():
        ends = [outage.until for outage in (*part.outages, *part.earlier_outages)]
        ends += part.load_ends
        ends += [request.began for request in part.requests if not request.is_served]
        if not ends:
            continue
        since = max(ends)
        later = [request for request in part.requests if request.began > since]
        if max(MIN_STEADY_REQUESTS, MIN_STEADY_FRACTION * len(part.requests)) <= len(later) < len(part.requests):
            yield SteadyState(service, since, stats_of(later, part.slow_threshold))


def _similar_and_unaffected(rows_by_service: Mapping[str, Sequence[PhaseRow]]) -> tuple[str, ...]:
    """Return the unaffected services, if there are several and one median latency describes them all."""
    medians = {}
    for service, (total, *parts) in rows_by_service.items():
        is_uniform = not any(row.differs for row in parts)
        if total.is_unaffected and is_uniform and total.requests.latency_p50 is not None:
            medians[service] = total.requests.latency_p50
    if len(medians) < 2 or max(medians.values()) - min(medians.values()) >= MIN_LATENCY_GAP:
        return ()
    return tuple(medians)


def _rows(service: str, part: _Slice) -> Iterator[PhaseRow]:
    """Yield the row of all requests to a service, and then those of each client and of each kind of request."""
    yield _row(service, _Group(), part, differs=False)

    cut_off = {outage.client for outage in (*part.outages, *part.earlier_outages) if outage.client}
    clients = sorted({request.client for request in part.requests} | cut_off)
    candidates = clients[:1] if len(clients) == 2 else clients  # Each of two clients is the other's reference.
    clients_differ = bool(cut_off) or any(_stands_out(client, part) for client in candidates)
    if len(clients) > 1 or cut_off:
        for client in clients:
            yield _row(service, _Group(client), part, differs=clients_differ)
            kinds = {request.is_read for request in part.requests if request.client == client}
            if clients_differ and len(kinds) > 1:
                yield from _kind_rows(service, client, part, differs=_kinds_differ(client, part))

    if len({request.is_read for request in part.requests}) > 1:
        yield from _kind_rows(service, "", part, differs=not clients_differ and _kinds_differ("", part))


def _stands_out(client: str, part: _Slice) -> bool:
    """Return whether one client's requests clearly differ from those of all other clients."""
    others = [request for request in part.requests if request.client != client]
    return differ(_Group(client).select(part.requests), others, part.slow_threshold)


def _kinds_differ(client: str, part: _Slice) -> bool:
    reads = _Group(client, kind_of(is_read=True)).select(part.requests)
    writes = _Group(client, kind_of(is_read=False)).select(part.requests)
    return differ(reads, writes, part.slow_threshold)


def _kind_rows(service: str, client: str, part: _Slice, *, differs: bool) -> Iterator[PhaseRow]:
    for is_read in (True, False):
        yield _row(service, _Group(client, kind_of(is_read)), part, differs=differs)


def _row(service: str, group: _Group, part: _Slice, *, differs: bool) -> PhaseRow:
    requests = group.select(part.requests)
    outages = group.met(part.outages, part.topics)
    earlier_ends = [outage.until for outage in group.met(part.earlier_outages, part.topics)]
    return PhaseRow(
        service=service,
        client=group.client,
        kind=group.kind,
        requests=stats_of(requests, part.slow_threshold),
        outage=combined_outage(outages) if outages else None,
        earlier_outage_until=max(earlier_ends, default=None),
        is_slower=is_slower(requests, group.select(part.baseline), part.slow_threshold),
        differs=differs,
    )


def combined_outage(outages: Sequence[Period]) -> PhaseOutage:
    """Return the length and the extent of the longest of these outages."""
    longest = max(outages, key=lambda outage: outage.longest)
    return PhaseOutage(longest.longest, longest.is_open, longest.shards, longest.only, longest.shortest)
