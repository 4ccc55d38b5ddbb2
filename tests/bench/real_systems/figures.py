"""Computes figures from the clients' raw logs, as the report defines them. All times are in seconds.

A client prints one event on each line, with the microseconds since 1970 in front:

    TIME begin ID SHARD [read]   it sends a request, which is a write unless it says so
    TIME end ID OUTCOME          the application gets `ok`, or the name of an error
    TIME read ID SHARD OFFSET    a consumer gets the record of that request
    TIME commit                  the coordinator has stored a consumer's offsets
    TIME readable SHARD OFFSET   the leader would hand out the records up to this one
"""

from __future__ import annotations

import math
import re
from collections import Counter, defaultdict, deque
from collections.abc import Iterable
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from algorithms.machine import Record
from algorithms.units import SECOND
from playground.health.slow_threshold import SLOW_THRESHOLD, VERY_LONG
from playground.meters.outages.outages import Outages
from playground.record.measured.diagnosis import Diagnoses
from playground.record.measured.latencies import percentile
from playground.record.measured.requests import End, OpenRequest
from playground.record.measured.service_context import ServiceContext

Figures = dict[str, float | bool | list[str] | None]
"""None stands for something that did not happen in the run."""
OK = "ok"
DONE = "done"
"""The answer to a change of members that is made."""
UNSHARDED = "all"
LOG_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)")


class Fault(NamedTuple):
    verb: str
    node: str
    """For a link, its two ends."""
    at: float


class Timeline(NamedTuple):
    """When the script began and ended, and what it did."""

    began: float
    ended: float
    faults: list[Fault]
    load: float
    """The machine's load average at the end."""

    @property
    def first_fault(self) -> float:
        return self.faults[0].at if self.faults else self.ended


class Event(NamedTuple):
    at: float
    words: list[str]


class Request(NamedTuple):
    id: str
    shard: str
    is_read: bool
    began: float
    ended: float = math.inf
    outcome: str = ""


def events_in(file: Path, kind: str) -> list[Event]:
    # The last line is empty, or is still being written.
    lines = [line.split() for line in file.read_text(encoding="utf-8").split("\n")[:-1]]
    return [Event(int(at) / 1e6, words) for at, its_kind, *words in lines if its_kind == kind]


def requests_in(file: Path) -> list[Request]:
    ends = {id: (at, " ".join(outcome)) for at, (id, *outcome) in events_in(file, "end")}
    begun = events_in(file, "begin")
    return [Request(id, shard, kind == ["read"], at, *ends.get(id, ())) for at, (id, shard, *kind) in begun]


def lines_with(pattern: str, log: Path) -> list[tuple[float, re.Match[str]]]:
    """The matches in a program's own log, each with the time of its line."""
    matches = (re.search(pattern, line) for line in log.read_text(encoding="utf-8").splitlines())
    return [(datetime.fromisoformat(LOG_TIME.search(match.string)[0]).timestamp(), match) for match in matches if match]


def successes(requests: Iterable[Request]) -> list[Request]:
    return [request for request in requests if request.outcome == OK]


def during(timeline: Timeline, requests: Iterable[Request]) -> list[Request]:
    """The requests as they stood at the end of the script: one that ended later is still open."""
    begun = [request for request in requests if timeline.began <= request.began <= timeline.ended]
    return [one if one.ended <= timeline.ended else one._replace(ended=math.inf, outcome="") for one in begun]


def of_report(requests: list[Request], timeline: Timeline) -> Figures:
    """The figures that a report has for every service, from the requests `during` a script."""
    times = [(min(one.ended, timeline.ended) - one.began, one.outcome) for one in requests]
    latencies = sorted(took for took, outcome in times if outcome == OK or took >= SLOW_THRESHOLD / SECOND)
    outages = _outages_of(requests)
    return {
        "outage": _longest_of(outages, timeline),
        "full_outage": outages.full.longest(round(timeline.ended * SECOND)) / SECOND,
        "p99": percentile(latencies, 99),
        "failed": len(failures(requests)),
    }


def _outages_of(requests: list[Request]) -> Outages:
    """The report's own code finds the outages. It cannot see the servers' state here, so requests must confirm them."""
    is_sharded = requests[0].shard != UNSHARDED
    outages = Outages(ServiceContext(SLOW_THRESHOLD, is_sharded, Diagnoses()))
    events: list[tuple[int, OpenRequest, End | None]] = []
    for number, one in enumerate(requests):
        shards = (one.shard,) if is_sharded else ()
        request = OpenRequest("", number, round(one.began * SECOND), Record(), shards=shards, is_read=one.is_read)
        events.append((request.began, request, None))
        if one.outcome:
            events.append((round(one.ended * SECOND), request, End.OK if one.outcome == OK else End.FAILED))
    for at, request, end in sorted(events, key=lambda event: event[0]):
        if end is None:
            outages.begin(request)
        else:
            outages.end(request, at, end)
    return outages


def _longest_of(outages: Outages, timeline: Timeline) -> float:
    """Behind lossy links, a report takes a short silence for slowness."""
    lengths = [
        outage.length
        for outage in outages.all(round(timeline.ended * SECOND))
        if outage.length >= VERY_LONG * SLOW_THRESHOLD or not _follows_loss(outage.since / SECOND, timeline)
    ]
    return max(lengths, default=0) / SECOND


def _follows_loss(at: float, timeline: Timeline) -> bool:
    """Whether the newest fault at this time is a loss of packets."""
    verbs = [fault.verb for fault in timeline.faults if fault.at <= at]
    return verbs[-1:] == ["lose"]


def _longest_stretch(requests: list[Request], until: float) -> float:
    """The longest time from the first request after a success until the next success, or `until` if none follows."""
    beginnings = [(request.began, False) for request in requests]
    served = [(request.ended, True) for request in successes(requests)]
    longest = 0.0
    since = math.inf
    for at, is_success in sorted([*beginnings, *served, (until, True)]):
        if is_success:
            longest = max(longest, at - since)
            since = math.inf
        else:
            since = min(since, at)
    return longest


def worst_outage(requests: list[Request], shards: Iterable[str], until: float) -> float | None:
    """The longest outage of any of these shards."""
    outages = (_longest_stretch([one for one in requests if one.shard == shard], until) for shard in shards)
    return max(outages, default=None)


def longest_wait(requests: list[Request], until: float) -> float:
    return max(min(request.ended, until) - request.began for request in requests)


def failures(requests: Iterable[Request]) -> list[Request]:
    return [request for request in requests if request.outcome not in (OK, "")]


def error_names(requests: Iterable[Request]) -> list[str]:
    return sorted({request.outcome for request in failures(requests)})


def first_after(start: float, times: Iterable[float]) -> float | None:
    """How long after `start` the next of these times is."""
    return min((at - start for at in times if at >= start), default=None)


def longest_unread(readable: list[Event], reads: list[Event], timeline: Timeline) -> float:
    """The longest time from when a record was readable until the group got it, or a later one of its shard."""
    by_shard: defaultdict[str, deque[tuple[float, int]]] = defaultdict(deque)
    for at, (_, shard, offset) in sorted(reads):
        by_shard[shard].append((at, int(offset)))
    longest = 0.0
    for since, (shard, offset) in sorted(readable):
        later = by_shard[shard]
        while later and later[0][1] < int(offset):
            later.popleft()
        read_at = later[0][0] if later else math.inf
        if since >= timeline.began:
            longest = max(longest, min(read_at, timeline.ended) - since)
    return longest


def read_twice(reads: list[Event]) -> int:
    counts = Counter(read.words[0] for read in reads)
    return sum(count > 1 for count in counts.values())
