"""Derives the labelled metrics of a service from its record. Times are microseconds."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from playground.health import Held, Move, Shares
from playground.io import write_duration
from playground.model import DECLARED, OF_LOAD, Topic
from playground.record.fault_spans import FaultSpan
from playground.record.figures import Outage, Period, ServiceFigures
from playground.record.incidents.ranking import Impact, total_impact
from playground.record.incidents.record import Incident
from playground.record.measured.moves import expired_sessions
from playground.record.overview import Overview
from playground.record.service_record import CLIENT, FAULT, OCCURRENCE, SERVICE, Labels, Metric
from playground.record.words.impact import ServiceImpact
from playground.record.words.labels import MEASURES, adds_nothing, measure_of, numbers_of, written

OUTAGE = "longest_outage"
SHARDS_DOWN = "shards_down"
STILL_DOWN = "shards_still_down"
FAILED = "failed"
SLOW = "slow"
ELECTIONS = "elections"
EXPIRED = "expired_sessions"
RANGES = "range_imbalance"
STARTED_AT = "started_at"
REQUESTS = {"served": "requests served", FAILED: "failed requests", "unknown": "outcomes unknown"}
"""The titles of the counts behind the availability, by their field of `ServiceFigures`."""
_OF_BALANCE = tuple(figure.field for figure in DECLARED if figure.topic is Topic.BALANCE)
_IMPACT = "impact."
"""Starts the name of each field of an `Impact`. These metrics rank runs and faults, and are not displayed."""


def count_metric(name: str, labels: Labels, count: int, title: str, *, hides_zero: bool = True) -> Metric:
    """Create a metric that is a plain count."""
    return Metric(name, labels, count, f"{count:,}", title, hides_zero=hides_zero)


def range_metric(name: str, labels: Labels, counts: Sequence[int], title: str) -> Metric:
    """Create a metric that is displayed as the range of these counts. Its value is the highest."""
    ends = dict.fromkeys(f"{count:,}" for count in (min(counts), max(counts)))
    return Metric(name, labels, max(counts), "-".join(ends), title, hides_zero=True)


def declared_metric(name: str, labels: Labels, value: float, *, is_lower_bound: bool = False) -> Metric:
    """Create a metric with the format and the title that are declared for its name."""
    return Metric(name, labels, value, written(name, value, is_lower_bound), measure_of(name).label, is_lower_bound)


def impact_in(metrics: Iterable[Metric]) -> Impact:
    """Add up the impacts that these metrics have."""
    totals: Counter[str] = Counter()
    for metric in metrics:
        if metric.name.startswith(_IMPACT):
            totals[metric.name.removeprefix(_IMPACT)] += int(metric.value)
    return Impact(**totals)


def longest_outage(outages: Iterable[Period]) -> Period | None:
    """Return the longest of the outages that affected all clients; None if there is none."""
    of_service = (outage for outage in outages if not outage.client)
    return max(of_service, key=lambda outage: outage.longest, default=None)


def metrics_of(service: str, figures: ServiceFigures, overview: Overview | None) -> Iterator[Metric]:
    """Yield all metrics of a service. Without an `overview`, these are only the totals in its `figures`."""
    labels = {SERVICE: service}
    yield from _totals(labels, figures, is_starting=overview is not None and overview.is_down_at_start(service))
    yield from _balance(labels, figures)
    for name, title in REQUESTS.items():
        yield count_metric(name, labels, getattr(figures, name), title, hides_zero=False)

    outages = [outage.period for outage in overview.incidents[service].outages] if overview else figures.periods
    yield from _shards(labels, figures, outages)
    for client in sorted({*figures.client_outages, *figures.cut_off}):
        own = figures.cut_off.get(client)
        is_open = own is not None and own.is_open
        metric = declared_metric(OUTAGE, labels | {CLIENT: client}, own.length if own else 0, is_lower_bound=is_open)
        yield replace(metric, title=f"outage for {client} only", hides_zero=True)

    if overview is not None:
        record = overview.service(service)
        yield from record.reporting.metrics(record)
        yield from _impact(labels, ServiceImpact(overview, service, rises=()).impact)


def _totals(labels: Labels, figures: ServiceFigures, *, is_starting: bool) -> Iterator[Metric]:
    """Yield the declared metrics that tables show, and the work of recovery."""
    shown = numbers_of(figures)
    for name, value in numbers_of(replace(figures, shows_load=True)).items():
        metric = declared_metric(name, labels, value, is_lower_bound=figures.is_lower_bound(name))
        yield replace(
            metric,
            text=f"{metric.text} at start" if name == OUTAGE and is_starting else metric.text,
            is_notable=name in shown and not adds_nothing(shown, name),
            hides_zero=name not in (*MEASURES, *OF_LOAD, ELECTIONS),
        )


def _shards(labels: Labels, figures: ServiceFigures, outages: Sequence[Period]) -> Iterator[Metric]:
    """Yield how many shards were down at any time, and at the last step."""
    of_service = [period for period in outages if not period.client]
    # The record omits an outage that is only presumed, which can be the only one.
    affected: Sequence[Period | Outage] = (of_service or [figures.outage]) if figures.outage else []
    # Without a running node, nobody knows the ring's ranges.
    is_countable = not affected or any(outage.shard_count for outage in affected)
    if not figures.shard_noun or figures.longest_outage is None or not is_countable:
        return
    lasting = [period for period in of_service if period.lasts]
    yield _shards_in(affected, SHARDS_DOWN, labels, f"{figures.shard_noun}s affected")
    yield _shards_in(lasting, STILL_DOWN, labels, f"{figures.shard_noun}s left unavailable")


def _shards_in(outages: Sequence[Period | Outage], name: str, labels: Labels, title: str) -> Metric:
    if not outages:
        return Metric(name, labels, 0, "none", title, hides_zero=True)
    whole = max(outage.shard_count for outage in outages)
    down = whole
    if all(outage.shards for outage in outages):  # An outage of all shards names none.
        down = min(whole, len({shard for outage in outages for shard in outage.shards}))  # A ring's ranges change.
    return Metric(name, labels, down, f"{down} of {whole}", title, whole=whole, hides_zero=True)


def _impact(labels: Labels, impact: Impact) -> Iterator[Metric]:
    for name, value in impact._asdict().items():
        if value:
            yield Metric(_IMPACT + name, labels, value, text="", title="", is_notable=False)


# ---------------------------------------------------------------- the distribution of data and work


def _balance(labels: Labels, figures: ServiceFigures) -> Iterator[Metric]:
    for name in _OF_BALANCE:
        if (value := getattr(figures, name)) is not None:
            metric = declared_metric(name, labels, value, is_lower_bound=figures.is_lower_bound(name))
            yield replace(metric, hides_zero=True)
    if figures.moved_share is not None:
        yield from _moves(labels, [move for move in figures.moves if move.kind.is_data])
    for shares in figures.holdings:
        yield from _shares(labels, shares)
        if shares.kind is Held.SESSIONS:
            yield count_metric(EXPIRED, labels, len(expired_sessions(figures.moves)), "expired sessions")


def _moves(labels: Labels, moves: Sequence[Move]) -> Iterator[Metric]:
    receivers = {name for move in moves for name in move.gained}
    if receivers:
        ideal = 0.0
        for move in moves:  # In an even spread over n nodes, each one that joins or leaves moves 1/n of the data.
            nodes = max(len(move.before.counts), len(move.after.counts))
            ideal += 100 * max(len(move.joined), len(move.left)) / nodes
        yield Metric("even_share", labels, ideal, written("moved_share", ideal), "ideal share to move", hides_zero=True)
    yield count_metric("receivers", labels, len(receivers), "nodes that receive data")


def _shares(labels: Labels, shares: Shares) -> Iterator[Metric]:
    if not shares.total:
        return
    if shares.range_imbalance:
        yield Metric(RANGES, labels, shares.range_imbalance, f"{shares.range_imbalance:,}%", "imbalance with many keys")
    if shares.kind.has_imbalance:
        yield range_metric("most_held", labels, list(shares.counts.values()), f"{shares.kind.noun} per node")


# ---------------------------------------------------------------- the impact of each fault


def fault_metrics(overview: Overview) -> Iterator[Metric]:
    """Yield what each fault has triggered in each service, by its start or by its end."""
    for fault, fault_labels in _labelled_faults(overview):
        for service, record in overview.incidents.items():
            if fault.touches(service):
                triggered = [
                    incident for incident in record.all if incident.trigger and incident.trigger.fault == fault
                ]
                yield from _of_fault({SERVICE: service, **fault_labels}, fault, triggered)


def _labelled_faults(overview: Overview) -> Iterator[tuple[FaultSpan, Labels]]:
    """Yield each fault with labels that identify it in all runs of the script, whichever node it hits in each."""
    seen: Counter[str] = Counter()
    for fault in overview.faults:
        if not fault.is_command:
            continue
        recorded = overview.commands[fault.place]
        text = recorded.typed or fault.command
        # The node of `add node` has a name only in the recording, and that depends on the size of the cluster.
        if recorded.is_request and fault.verb == "add node":
            text = fault.verb
        if recorded.lasts:
            text += f" for {write_duration(recorded.lasts)}"
        seen[text] += 1
        yield fault, {FAULT: text} if seen[text] == 1 else {FAULT: text, OCCURRENCE: str(seen[text])}


def _of_fault(labels: Labels, fault: FaultSpan, incidents: Sequence[Incident]) -> Iterator[Metric]:
    outage = longest_outage(incident.period for incident in incidents if incident.is_outage)
    is_open = outage is not None and outage.is_open
    failed = sum(len(incident.failed) for incident in incidents)
    slow = sum(len(incident.slow) for incident in incidents)

    metric = declared_metric(OUTAGE, labels, outage.longest if outage else 0, is_lower_bound=is_open)
    yield replace(metric, title="outage")
    yield count_metric(FAILED, labels, failed, REQUESTS[FAILED], hides_zero=False)
    yield count_metric(SLOW, labels, slow, "slow requests", hides_zero=False)
    yield Metric(STARTED_AT, labels, fault.since, text="", title="", is_notable=False)
    yield from _impact(labels, total_impact(incident.impact for incident in incidents))
