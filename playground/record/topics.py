"""Divides the requests and outages of a service among its topics. Times are microseconds.

A topic has no meter of its own. Its metrics come from the service's record, so the two cannot disagree.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence

from msgspec.structs import replace

from playground.checks import CheckResult
from playground.record.figures import ServiceFigures, TopicFigures
from playground.record.measured.intervals import Interval
from playground.record.measured.latencies import Latencies, Percentile
from playground.record.measured.requests import Request
from playground.record.measured.summary import OutageLog, summary

TOPIC = "topic"
"""The label of the metrics of one topic."""
LOST_WRITE = "lost-write"
"""The check that finds the acknowledged writes that were lost."""


def shards_by_topic(log: OutageLog) -> dict[str, list[str]]:
    """Return the shards of each topic, in the order of the topics' names; empty if the system has no topics."""
    shards: dict[str, list[str]] = {}
    for shard, topic in log.context.traffic.topics.items():
        if topic:
            shards.setdefault(topic, []).append(shard)
    return dict(sorted(shards.items()))


def requests_to(topic: str, shards: Collection[str], requests: Iterable[Request]) -> list[Request]:
    """Select the requests to a topic that has these shards."""
    own = frozenset(shards)
    return [request for request in requests if request.topic == topic or not own.isdisjoint(request.shards)]


def shards_by_client(log: OutageLog, requests: Sequence[Request]) -> dict[str, set[str]]:
    """Return the shards of all topics that each client has used; empty unless the service has several topics."""
    by_topic = shards_by_topic(log)
    if len(by_topic) < 2:
        return {}
    used: dict[str, set[str]] = {}
    for topic, shards in by_topic.items():
        for client in {request.client for request in requests_to(topic, shards, requests)}:
            used.setdefault(client, set()).update(shards)
    return used


def log_of(shards: Collection[str], log: OutageLog) -> OutageLog:
    """Return the outages of these shards, as if the service had no others."""
    own = frozenset(shards)

    def restricted(intervals: Sequence[Interval]) -> list[Interval]:
        # If nothing at all was served, every shard is presumed to be down. Other topics are no evidence for this one.
        seen = (it for it in intervals if it.shard in own and not (it.is_presumed and own.isdisjoint(it.witnessed)))
        return [replace(interval, shard_count=len(own)) for interval in seen]

    of_clients = {client: restricted(intervals) for client, intervals in log.of_clients.items()}
    return log._replace(
        outages=restricted(log.outages),
        unasked=restricted(log.unasked),
        of_clients={client: intervals for client, intervals in of_clients.items() if intervals},
        forgotten=(),
    )


def figures_of(log: OutageLog, requests: Sequence[Request]) -> ServiceFigures:
    """Summarize one topic's log and requests. Even without requests, the state of the servers shows its outages."""
    threshold = log.context.slow_threshold
    slow = sum(request.is_served and request.is_troubled(threshold) for request in requests)
    figures = summary(log, 0, log.until, Counter(request.end for request in requests), slow)
    times = log.times(log.ready_at, log.until)
    return replace(
        figures,
        longest_outage=figures.outage.length if figures.outage else 0,
        outage_count=len(times),
        total_outage=sum(map(len, times)),
    )


def percentile_of(requests: Iterable[Request], percent: float, slow_threshold: int) -> Percentile | None:
    """Return a percentile of the latency of these requests; None if none of them has a latency."""
    latencies = Latencies()
    for request in requests:
        if request.has_latency(slow_threshold):
            latencies.add(request.took, request.is_served)
    found = latencies.percentiles([percent])
    return found[0] if found else None


def topic_figures(log: OutageLog, requests: Sequence[Request]) -> dict[str, TopicFigures]:
    """Summarize each topic. The result is empty unless the service has several."""
    by_topic = shards_by_topic(log)
    if len(by_topic) < 2:
        return {}

    topics = {}
    for topic, shards in by_topic.items():
        own_requests = requests_to(topic, shards, requests)
        own_log = log_of(shards, log)
        figures = figures_of(own_log, own_requests)
        p99 = percentile_of(own_requests, 99, log.context.slow_threshold)
        latencies = (request.took for request in own_requests if request.has_latency(log.context.slow_threshold))
        topics[topic] = TopicFigures(
            shards=tuple(shards),
            requests=figures.requests,
            failed=figures.failed,
            waiting=figures.waiting,
            outage=figures.outage,
            shards_down=len({interval.shard for interval in own_log.counted}),
            latency_p99=p99.value if p99 else None,
            latency_max=max(latencies, default=None),
        )
    return topics


def acknowledged_at(check: CheckResult) -> Sequence[int]:
    """Return when the writes were acknowledged that this check has found to be lost."""
    return check.began_at or [finding.at for finding in check.findings if finding.lasting and finding.at]


def lost_by_shard(requests: Iterable[Request], lost_at: Iterable[int], lost: int) -> Counter[str] | None:
    """Count the `lost` writes of each shard; None unless the times in `lost_at` account for all of them."""
    times = frozenset(lost_at)
    counts: Counter[str] = Counter()
    for request in requests if lost else ():
        if request.ended in times and request.is_served and not request.is_read:
            counts.update(request.shards)
    return counts if counts.total() == lost else None


def with_losses_by_topic(
    figures: ServiceFigures, requests: Sequence[Request], checks: Sequence[CheckResult]
) -> ServiceFigures:
    """Divide the service's lost writes among its topics, if the checks have dated all of them."""
    if not figures.topics or figures.lost_writes is None:
        return figures
    lost_at = [at for check in checks if check.name == LOST_WRITE for at in acknowledged_at(check)]
    counts = lost_by_shard(requests, lost_at, figures.lost_writes)
    if counts is None:
        return figures
    topics = {}
    for name, topic in figures.topics.items():
        topics[name] = replace(topic, lost_writes=sum(counts[shard] for shard in topic.shards))
    return replace(figures, topics=topics)
