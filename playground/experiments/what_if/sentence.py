"""States in one sentence how the effect of a fault differs between two runs."""

from collections.abc import Callable

from algorithms.machine import counted
from playground.experiments.significance import DOWNTIME, LAG, MEDIAN_LATENCY, UNSERVED
from playground.experiments.what_if.contrast import (
    Contrast,
    Difference,
    count_pending_replicas,
    is_still_down,
    load_of,
    most_paused_group,
    outages_of,
)
from playground.model import IMBALANCE, REPLICAS_MOVED, THROUGHPUT, UNREAD_TIME
from playground.record import GroupRecord, Outage, ServiceRecord, group_title, named, unread_phrases, what_is_down
from playground.report import downtime_text
from playground.text import capitalized, lasting

FEWEST_REQUESTS = 10
"""Fewer cannot show that two runs are alike."""
_AMOUNTS = {"lost_writes": "{} lost", "stale_reads": "{} stale", MEDIAN_LATENCY: "{} each", IMBALANCE: "largest {}"}


def sentence_of(contrast: Contrast) -> str:
    """State the gravest difference, with its price or its reward. Without any, state what the runs have in common."""
    clauses = [_CLAUSES.get(pair.name, _change)(contrast, pair) for pair in contrast.stated]
    return f"{capitalized(', but '.join(clauses))}." if clauses else _alike(contrast)


def amounts_of(difference: Difference) -> list[str]:
    """Format the values of both runs as labels for a chart."""
    pattern = _AMOUNTS.get(difference.name, "{} {title}")
    return [pattern.format(metric.text, title=metric.title) for metric in difference]


def _alike(contrast: Contrast) -> str:
    watched = _time_watched(contrast)
    have_outages = all(map(outages_of, contrast.runs))
    if have_outages and all(map(is_still_down, contrast.runs)):
        return f"No difference in {watched}: the outage is ongoing in both runs."
    if have_outages and any(map(is_still_down, contrast.runs)):
        return f"Too soon to tell: after {watched}, the outage has ended in only one of the runs."
    requests = min(run.figures.requests for run in contrast.runs)
    if requests < FEWEST_REQUESTS:
        return f"Not enough data: clients sent {counted(requests, 'request')} in {watched}."
    if have_outages:
        times = dict.fromkeys(map(_downtime, contrast.runs))
        return f"No clear difference: in both runs, the outage lasts {' or '.join(times)}."
    if any(metric.value for metric in contrast.pairs[UNSERVED]):
        return f"No clear difference in {watched}: in both runs, some requests do not succeed."
    return f"No clear difference in {watched}: both runs serve every request."


def _time_watched(contrast: Contrast) -> str:
    return lasting(contrast.new.experience.history.until - contrast.new.since)


# ---------------------------------------------------------------- the clause of each metric


def _change(_: Contrast, pair: Difference) -> str:
    """Describe any count by its title, as in `stale reads rise from 0 to 3`."""
    return f"{pair.new.title} {'rise' if pair.has_risen else 'drop'} from {pair.old.text} to {pair.new.text}"


def _time(_: Contrast, pair: Difference) -> str:
    subject = "median latency" if pair.name == MEDIAN_LATENCY else "the longest consumer lag"
    return f"{subject} is {pair.new.text} instead of {pair.old.text}"


def _outage(contrast: Contrast, _: Difference) -> str:
    old, new = contrast.runs
    before, after = (f"{_down(run)} for {_downtime(run)}" if outages_of(run) else "no outage" for run in (old, new))
    if outages_of(old) and outages_of(new) and _down(old) == _down(new):
        before = _downtime(old)
    return f"{after} instead of {before}"


def _down(run: ServiceRecord) -> str:
    """Name all that the outages affected, as in `unavailable` or `4 of 6 partitions unavailable`."""
    outages = outages_of(run)
    shard_count = max(outage.period.shard_count for outage in outages)
    shards = {interval.shard for outage in outages for interval in outage.intervals}
    kinds = {outage.period.only for outage in outages}
    only = kinds.pop() if len(kinds) == 1 else ""
    extent = Outage(0, 0, shards=named(sorted(shards), shard_count), shard_count=shard_count, only=only)
    return what_is_down(extent, run.figures.shard_noun)


def _downtime(run: ServiceRecord) -> str:
    return downtime_text([outage.period for outage in outages_of(run)])


def _throughput(contrast: Contrast, pair: Difference) -> str:
    served = "about the same"
    if pair.is_real:
        served = f"{'higher' if pair.has_risen else 'lower'}: {pair.new.value:,.0f} req/s"
        served += f" instead of {pair.old.value:,.0f}"
    before, after = (f"{load.peak:,.0f}%" for load in map(load_of, contrast.runs) if load)
    other = "in both runs" if before == after else f"instead of {before}"
    return f"throughput is {served}. The highest utilization is {after} {other}"


def _moved(contrast: Contrast, pair: Difference) -> str:
    before, after = (int(metric.value) for metric in pair)
    verb = "have to move" if count_pending_replicas(contrast.new) else "move"
    if pair.is_real:
        return f"{after or 'no'} replicas {verb} instead of {before or 'none'}"
    if before or after:
        return f"about as many replicas {verb}: {after} instead of {before}"
    return f"no replicas move within {_time_watched(contrast)} in either run"


def _imbalance(_: Contrast, pair: Difference) -> str:
    other = "in both runs" if pair.old.text == pair.new.text else f"instead of {pair.old.text}"
    return f"the largest node holds {pair.new.text} of the mean {other}"


def _pauses(contrast: Contrast, _: Difference) -> str:
    groups = most_paused_group(contrast.runs)
    if not any(group.longest_unread for group in groups):
        return f"no partition is unread within {_time_watched(contrast)} in either run"
    old, new = groups
    where = f"in {group_title(new.name)}, " if len(contrast.new.incidents.groups) > 1 else ""
    after = _unread(new) or "no partitions unread"
    if _unread(old) == after:
        return f"{where}{after} in both runs"
    return f"{where}{after}, instead of {_unread(old, with_noun=not new.longest_unread) or 'none'}"


def _unread(group: GroupRecord, *, with_noun: bool = True) -> str:
    return " and ".join(unread_phrases(group.pauses, len(group.history.lanes), with_noun=with_noun))


_CLAUSES: dict[str, Callable[[Contrast, Difference], str]] = {
    DOWNTIME: _outage,
    LAG: _time,
    MEDIAN_LATENCY: _time,
    THROUGHPUT: _throughput,
    REPLICAS_MOVED: _moved,
    IMBALANCE: _imbalance,
    UNREAD_TIME: _pauses,
}
"""The metrics that are not plain counts."""
