"""Formats the phases of a run as a table."""

from collections.abc import Collection, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from algorithms.machine import counted
from playground.io import visible
from playground.record import AT_LEAST, Overview, RequestStats, instant, percent_text
from playground.report.phases import Phase, PhaseOutage, PhaseRow
from playground.text import Table, at_least, fitted, in_blocks, in_tenths, lasting

MIN_REQUESTS_FOR_P99 = 100
"""With fewer requests, the 99th percentile is just the maximum."""
MAX_CLIENT_ROWS = 4
"""The number of clients that a brief table shows for one service in one phase. It shows those that fared worst."""
NUMERIC = ("from", "sent", "failed", "pending", "slow", "p50", "p99", "max")
"""The headings of the columns that are aligned to the right."""
LATENCY_NOTE = "Latencies cover only successful requests."
MAX_GROUP_WIDTH = 18


class PhaseLine(NamedTuple):
    """The cells of one line of the table, without those that name the phase."""

    group: str
    sent: str
    failed: str
    pending: str
    slow: str
    p50: str
    p99: str
    max: str
    unavailable: str


class PhaseBlock(NamedTuple):
    """The lines of one phase."""

    since: str
    label: str
    lines: Sequence[PhaseLine]


def latency_text(stats: RequestStats, field: str) -> str:
    """Format one of the latencies. A lower bound is marked, and rounded down so that it stays true."""
    latency = getattr(stats, field)
    if latency is None:
        return "-"
    return f"{AT_LEAST}{at_least(latency)}" if field in stats.at_least else lasting(latency)


# ---------------------------------------------------------------- cells


def phase_blocks(
    phases: Sequence[Phase], overview: Overview, *, verbose: bool, is_compact: bool, services: Collection[str] = ()
) -> list[PhaseBlock]:
    """Format the phases, of all services unless some are given. With `verbose`, every group has a line.

    A table that `is_compact` gives the unaffected services one line together, and does not count unavailable shards.
    """
    blocks = []
    for phase in phases:
        pooled = phase.unaffected if is_compact and not verbose else ()
        lines: list[PhaseLine] = []
        for service in overview.experiences:
            if service not in pooled and (not services or service in services):
                lines += _service_lines(phase, service, overview, verbose=verbose, is_compact=is_compact)
        if pooled and phase.unaffected_requests:
            lines.append(_line("others" if lines else "all", phase.unaffected_requests, unavailable=""))
        blocks.append(PhaseBlock(instant(phase.since), phase.label, lines))
    return blocks


def _service_lines(
    phase: Phase, service: str, overview: Overview, *, verbose: bool, is_compact: bool
) -> Iterator[PhaseLine]:
    total, *parts = (row for row in phase.rows if row.service == service)
    if not verbose:
        parts = _worst_clients([row for row in parts if row.differs])

    has_several_services = len(overview.experiences) > 1
    label = overview.label_of(service)
    for row in (total, *parts):
        if row.is_total:
            group = label if has_several_services else "all" if parts else ""
        else:
            group = _part_label(" ".join(filter(None, (row.client, row.kind))), label, overview, is_compact=is_compact)
        unavailable = _unavailable_text(row, phase, overview, is_compact=is_compact)
        yield _line(visible(group), row.requests, unavailable)

    for steady in phase.steady_states:
        if steady.service == service and (verbose or not is_compact):
            group = f"after {instant(steady.since)}"
            yield _line(visible(_part_label(group, label, overview, is_compact=is_compact)), steady.requests, "")


def _part_label(group: str, service_label: str, overview: Overview, *, is_compact: bool) -> str:
    """Label some of a service's requests so that it is clear to which service they belong."""
    if len(overview.experiences) == 1:
        return group
    return f" {group}" if is_compact else f"{service_label}, {group}"


def _worst_clients(rows: Sequence[PhaseRow]) -> list[PhaseRow]:
    """Drop the rows of the clients that fared best, if there are too many."""

    def severity(row: PhaseRow) -> tuple[float, int]:
        return row.requests.unserved / max(1, row.requests.sent), row.requests.latency_p50 or 0

    clients = sorted((row for row in rows if row.client and not row.kind), key=severity, reverse=True)
    hidden = {row.client for row in clients[MAX_CLIENT_ROWS:]}
    return [row for row in rows if row.client not in hidden]


def _line(group: str, stats: RequestStats, unavailable: str) -> PhaseLine:
    failed = f"{stats.failed:,} ({percent_text(stats.failed, stats.sent)})" if stats.failed else "0"
    return PhaseLine(
        group=group,
        sent=f"{stats.sent:,}",
        failed=failed,
        pending=f"{stats.pending:,}",
        slow=f"{stats.slow:,}",
        p50=latency_text(stats, "success_p50"),
        p99=latency_text(stats, "success_p99") if stats.sent - stats.unserved >= MIN_REQUESTS_FOR_P99 else "-",
        max=latency_text(stats, "slowest_success"),
        unavailable=unavailable,
    )


def _unavailable_text(row: PhaseRow, phase: Phase, overview: Overview, *, is_compact: bool) -> str:
    # An outage of the service ends with the first success of any client, so one client's can be longer.
    total = phase.row(row.service)
    outage = row.outage
    if outage is None:
        until = row.earlier_outage_until
        if until is None:
            return ""
        is_shared = bool(row.client) and total is not None and total.earlier_outage_until == until
        return "continues" if until >= phase.until else f"until {AT_LEAST if is_shared else ''}{instant(until)}"

    is_shared = bool(row.client) and total is not None and total.outage == outage
    length = f"{AT_LEAST}{at_least(outage.length)}" if outage.is_open or is_shared else _length_text(outage)
    extent = [outage.only] if outage.only and not row.kind else []
    if outage.shards and is_compact:
        extent = ["partial"]
    elif outage.shards:
        extent.append(counted(len(outage.shards), overview.figures[row.service].shard_noun))
    return f"{length} ({', '.join(extent)})" if extent else length


def _length_text(outage: PhaseOutage) -> str:
    is_uniform = in_tenths(outage.shortest) == in_tenths(outage.length)
    return lasting(outage.length) if is_uniform else f"≤ {lasting(outage.length)}"


def used_columns(blocks: Sequence[PhaseBlock]) -> list[str]:
    """Return the fields of `PhaseLine` that a table shows. It omits those that would be empty in every line."""
    lines = [line for block in blocks for line in block.lines]
    empty = {"group": "", "pending": "0", "slow": "0", "p99": "-"}
    return [name for name in PhaseLine._fields if any(getattr(line, name) != empty.get(name) for line in lines)]


def phase_table(blocks: Sequence[PhaseBlock], *, is_compact: bool = False, with_outages: bool = True) -> Table:
    """Return the table of these phases. One that `is_compact` leaves a cell empty if there is nothing to report."""
    if is_compact:  # The headline states that there was no outage.
        with_outages = any(line.unavailable for block in blocks for line in block.lines)
    columns = [name for name in used_columns(blocks) if with_outages or name != "unavailable"]
    group_heading = "" if is_compact else "scope"
    rows = [("from", "phase", *(group_heading if name == "group" else name for name in columns))]
    for block in blocks:
        since, label = block.since, block.label
        for line in block.lines:
            if is_compact:
                line = line._replace(group=fitted(line.group, MAX_GROUP_WIDTH))
            else:
                line = PhaseLine._make("n/a" if cell == "-" else cell for cell in line)
                line = line._replace(group=line.group or "all", unavailable=line.unavailable or "none")
            rows.append((since, label, *(getattr(line, name) for name in columns)))
            since = label = ""
    numeric = [column for column, heading in enumerate(rows[0]) if heading in NUMERIC]
    return Table(rows, partial(in_blocks, optional=("p99", "unavailable", "slow")), numeric)


def phase_legend(blocks: Sequence[PhaseBlock], overview: Overview) -> str:
    """Explain the table to a reader who does not know the playground."""
    columns = used_columns(blocks)
    sentences = ["A request counts in the phase in which it was sent, or under a fault that started just after that."]
    if "slow" in columns:
        threshold = max(experience.slow_threshold for experience in overview.experiences.values())
        sentences.append(f"A slow request succeeded, but took at least {lasting(threshold)}.")
    if "pending" in columns:
        sentences.append("A pending request had no response when the run ended.")
    sentences.append(LATENCY_NOTE)
    if "p99" in columns and any(line.p99 == "-" for block in blocks for line in block.lines):
        sentences.append(f"p99 needs at least {MIN_REQUESTS_FOR_P99} of them.")
    if any(line.unavailable for block in blocks for line in block.lines):
        sentences.append("The last column has the longest outage that started in the phase.")
    return " ".join(sentences)
