"""Derives the findings of a service from its record: the impacts that a headline and a comparison must both state.

The checks run after all faults are cleared, so they alone would hide what stayed down.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

from algorithms.machine import counted
from playground.checks import CheckResult
from playground.health import LONG_UNREAD, Unread, together
from playground.io import visible
from playground.record.figures import ServiceFigures
from playground.record.incidents.latency import LatencyRise, latency_rises
from playground.record.overview import Overview
from playground.record.service_record import ServiceFinding, ServiceRecord
from playground.record.weaknesses import HANGING, harm_of_check
from playground.record.words.groups import group_title
from playground.record.words.impact import ServiceImpact
from playground.record.words.load import load_headline, overload_sentence
from playground.record.words.sentences import what_stopped
from playground.text import at_least, join_with_and, lasting, they

OVERLOAD = "overload"
OUTAGES = "outages"
"""A system's findings of this kind directly follow the sentences on outages and failed requests."""
_RISK = "risk in "
"""Starts the kind of a finding that a system's own row of the summary has raised."""


def all_findings(overview: Overview, checks: Sequence[CheckResult]) -> Iterator[ServiceFinding]:
    """Yield the findings of all services, including those that only the `checks` reveal."""
    for service, experience in overview.experiences.items():
        for clause in stuck_consumers(check for check in checks if check.service == service):
            yield ServiceFinding(service, "stuck consumers", as_statement(clause))
        yield from findings_of(overview, service, latency_rises(experience, overview.incidents[service]))


def findings_of(overview: Overview, service: str, rises: Sequence[LatencyRise]) -> list[ServiceFinding]:
    """Return the findings of a service in the order of a paragraph: lost data first, then its worst outage."""
    record = overview.service(service)
    figures = record.figures
    impact = ServiceImpact(overview, service, rises)
    has_incidents = impact.is_affected and overview.has_requests(service)
    own = list(record.reporting.findings(record))
    found: list[ServiceFinding] = []

    def add(kind: str, text: str, *metrics: str) -> None:
        if text:
            found.append(ServiceFinding(service, kind, text, metrics))

    if losses := list(loss_clauses([figures])):
        if figures.lost_writes and (where := record.reporting.divide_loss(record)):
            losses[0] += f", {where}"
        counts = [name for name in ("lost_writes", "never_read") if getattr(figures, name)]
        add("lost data", as_statement("; ".join(losses)), *counts)
    is_overload_first = impact.is_due_to_overload or not has_incidents
    if figures.overloads and is_overload_first:
        add(OVERLOAD, overload_sentence(figures), "overloaded_for")
    if has_incidents:
        add(*_impact_finding(record, impact))
    if has_incidents or service in overview.idle:  # Idle shards have outages even without any requests.
        found += (finding for finding in own if finding.kind == OUTAGES)
    if figures.overloads and not is_overload_first:
        add(OVERLOAD, overload_sentence(figures, with_requests=False), "overloaded_for")

    add(*_end_finding(figures, is_down_stated=has_incidents and impact.states_what_lasts))
    add("stale reads", stale_reads_sentence([figures]), "stale_reads")
    found += (finding for finding in own if finding.kind != OUTAGES)
    add("consumer lag", _lag(figures), "unread_for")
    add("duplicates", _duplicates(figures), "read_twice")
    for row in record.end.own_rows:
        add(_RISK + row.label, visible(row.headline))
    return found


def is_risk(finding: ServiceFinding) -> bool:
    """Return whether a finding is a warning of the system's own, which a headline sets apart."""
    return finding.kind.startswith(_RISK)


def _impact_finding(record: ServiceRecord, impact: ServiceImpact) -> tuple[str, ...]:
    """Return the kind, the text and the metrics of the finding on outages, failed requests and latency."""
    if record.incidents.total_outages:  # No metric shows that partial outages have left nothing available.
        return "total outage", impact.text()
    if record.incidents.outages:
        return OUTAGES, impact.text(), "longest_outage"
    if any(incident.work for incident in record.incidents.all):  # No metric covers work without requests.
        return "blocked work", impact.text()
    return "degraded requests", impact.text(), "availability"


def _end_finding(figures: ServiceFigures, *, is_down_stated: bool) -> tuple[str, ...]:
    """Return the kind and the text of the finding on what had not recovered at the last step."""
    clauses = list(_behind([figures]))
    if not is_down_stated:
        clauses = [*_down([figures]), *_unserved([figures]), *clauses]
    return "not recovered", f"At the end, {together(clauses)}." if clauses else ""


def consumer_sentences(services: Sequence[ServiceFigures]) -> str:
    """Report the records that were consumed twice, and any consumer lag that no outage of its length explains."""
    sentences = (sentence for figures in services for sentence in (_lag(figures), _duplicates(figures)))
    return " ".join(filter(None, sentences))


def _lag(figures: ServiceFigures) -> str:
    lag = figures.unread_for or 0
    if lag - (figures.longest_outage or 0) < LONG_UNREAD:
        return ""
    records = counted(figures.peak_lag or 0, "record")
    place = figures.title
    if len(figures.groups) > 1:
        group = max(figures.groups, key=lambda name: figures.groups[name].unread_for)
        place = group_title(group)
        records = counted(figures.groups[group].peak_lag, "record")
    time = f"at least {at_least(lag)}" if figures.is_lower_bound("unread_for") else lasting(lag)
    return f"Consumer lag in {place} reached {time} ({records}). {_hot_partition(figures.unread)}".rstrip()


def _hot_partition(longest: Unread | None) -> str:
    if longest is None or not longest.hot_share:
        return ""
    traffic = f"{visible(longest.shard)}, which received {longest.hot_share}% of its topic's records"
    return f"The longest lag was in {traffic}. Only one consumer of a group can read a partition."


def _duplicates(service: ServiceFigures) -> str:
    late = service.read_twice_in_healing
    in_time = (service.read_twice or 0) - late
    if not in_time:
        return f"Consumers received {counted(late, 'record')} twice after the last step." if late else ""
    more = f" (and {late:,} more after the last step)" if late else ""
    return f"Consumers received {counted(in_time, 'record')} twice{more}."


def stale_reads_sentence(services: Sequence[ServiceFigures]) -> str:
    """Count the stale reads of these services; empty if there are none."""
    stale = _total(services, lambda service: service.stale_reads, "stale read")
    return f"Clients got {stale}." if stale else ""


def lasting_harm_in(services: Sequence[ServiceFigures], found_by_checks: Sequence[str] = ()) -> str:
    """Describe the lasting damage to these services, or else the overloads that still delay their clients."""
    overloaded = [service for service in services if service.is_lower_bound("overloaded_for") and service.waiting]
    return harm_sentence(services, found_by_checks) or load_headline(overloaded)


def harm_sentence(services: Sequence[ServiceFigures], found_by_checks: Sequence[str] = ()) -> str:
    """Describe the lost data, and what had not recovered at the last step; empty if there is neither."""
    clauses = [*loss_clauses(services), *found_by_checks]
    if at_the_end := [*_down(services), *_unserved(services), *_behind(services)]:
        clauses.append(f"at the end, {together(at_the_end)}")
    return as_statement("; ".join(clauses)) if clauses else ""


def as_statement(clause: str) -> str:
    """Capitalize a clause, and add a full stop."""
    return f"{clause[0].upper()}{clause[1:]}."


def loss_clauses(services: Sequence[ServiceFigures]) -> Iterator[str]:
    """Yield a clause on the lost writes, and one on the records that consumers skipped, if there are any."""
    if lost := _total(services, lambda service: service.lost_writes, "acknowledged write"):
        yield f"data was lost: {lost}"
    if missed := _total(services, lambda service: service.never_read, "record"):
        yield f"consumers skipped {missed}"


def _total(services: Sequence[ServiceFigures], figure: Callable[[ServiceFigures], int | None], noun: str) -> str:
    """`3 writes in the ring and 4 in the broker`; empty if no service has any."""
    parts: list[str] = []
    for service in services:
        if count := figure(service):
            amount = f"{count:,}" if parts else counted(count, noun)
            parts.append(f"{amount} in {service.title}")
    return join_with_and(parts) if parts else ""


def _down(services: Sequence[ServiceFigures]) -> Iterator[str]:
    subjects = [subject for service in services for subject in _what_is_down(service)]
    subjects.sort(key=lambda subject: subject[1])  # In "reads from A, B and C", B and C would be misread.
    if subjects:
        is_plural = len(subjects) > 1 or subjects[0][1]
        yield f"{join_with_and([words for words, _ in subjects])} {'are' if is_plural else 'is'} still unavailable"


def _what_is_down(figures: ServiceFigures) -> Iterator[tuple[str, bool]]:
    """Each in words, and whether these are a plural."""
    periods = [period for period in figures.periods if period.lasts and not period.client]
    if not periods:
        stayed = (
            unavailability for unavailability in figures.further_stoppages if unavailability in figures.stayed_down
        )
        for unavailability in stayed:
            whose = "new clients' " if unavailability.has_fenced_leader else ""
            yield f"{whose}{what_stopped(unavailability, figures.shard_noun)} in {figures.title}", True
        return
    count = len({shard for period in periods for shard in period.shards})
    total = max(period.shard_count for period in periods)
    is_part = all(period.shards for period in periods) and count < total
    place = f"{count:,} of {figures.title}'s {counted(total, figures.shard_noun)}" if is_part else figures.title
    if is_part and any(period.has_all_asked and not period.only for period in periods):
        # A count would suggest that the others are served.
        yield f"every {figures.shard_noun} that clients ask for in {figures.title}", False
        return
    kinds = {period.only for period in periods if is_part or not period.shards} or {period.only for period in periods}
    if kinds == {"reads"}:
        yield f"reads from {place}", True
    elif kinds == {"writes"}:
        yield f"writes to {place}", True
    else:
        yield place, is_part and count > 1


def _unserved(services: Sequence[ServiceFigures]) -> Iterator[str]:
    stranded = [
        (period, service.title) for service in services for period in service.periods if period.lasts and period.client
    ]
    if stranded:
        clients = sorted({period.client for period, _ in stranded})
        titles = list(dict.fromkeys(title for _, title in stranded))
        verb = "is" if len(titles) == 1 else "are"
        yield f"{join_with_and(titles)} {verb} unavailable to {join_with_and(clients)}"


def _behind(services: Sequence[ServiceFigures]) -> Iterator[str]:
    names = [f'"{visible(name)}"' for service in services for name, group in service.groups.items() if group.is_behind]
    if names:
        yield f"the {'group' if len(names) == 1 else 'groups'} {they(names, 'is', 'are')} behind"


def stuck_consumers(checks: Iterable[CheckResult]) -> Iterator[str]:
    """Yield a clause on the hanging transactions that these checks have found, if there are any."""
    hanging = (check for check in checks if harm_of_check(check.name) == HANGING)
    if count := sum(check.total for check in hanging):
        yield f"consumers of committed records are stuck at {counted(count, HANGING)}"
