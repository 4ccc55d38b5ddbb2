"""Computes figures from the clients' raw logs, as the report defines them. All times are in seconds.

A client prints one event on each line, with the microseconds since 1970 in front:

    TIME begin ID SHARD     it sends a request
    TIME end ID OUTCOME     the application gets `ok`, or the name of an error
    TIME read ID            a consumer gets the record of that request
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

Figures = dict[str, float | bool | list[str] | None]
"""None stands for something that did not happen in the run."""
OK = "ok"
LOG_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)")


class Fault(NamedTuple):
    verb: str
    node: str
    at: float
    done: float


class Timeline(NamedTuple):
    """When the script began and ended, and what it did."""

    began: float
    ended: float
    faults: list[Fault]
    load: float
    """The machine's load average at the end."""


class Event(NamedTuple):
    at: float
    words: list[str]


class Request(NamedTuple):
    id: str
    shard: str
    began: float
    ended: float = math.inf
    outcome: str = ""


def events_in(file: Path, kind: str) -> list[Event]:
    # The last line is empty, or is still being written.
    lines = [line.split() for line in file.read_text(encoding="utf-8").split("\n")[:-1]]
    return [Event(int(at) / 1e6, words) for at, its_kind, *words in lines if its_kind == kind]


def requests_in(file: Path) -> list[Request]:
    ends = {id: (at, " ".join(outcome)) for at, (id, *outcome) in events_in(file, "end")}
    return [Request(id, shard, at, *ends.get(id, ())) for at, (id, shard) in events_in(file, "begin")]


def lines_with(pattern: str, log: Path) -> list[tuple[float, re.Match[str]]]:
    """The matches in a program's own log, each with the time of its line."""
    matches = (re.search(pattern, line) for line in log.read_text(encoding="utf-8").splitlines())
    return [(datetime.fromisoformat(LOG_TIME.search(match.string)[0]).timestamp(), match) for match in matches if match]


def successes(requests: Iterable[Request]) -> list[Request]:
    return [request for request in requests if request.outcome == OK]


def during(timeline: Timeline, requests: Iterable[Request]) -> list[Request]:
    """The requests as they stood at the end of the script: one that ended later is still open."""
    begun = [request for request in requests if timeline.began <= request.began <= timeline.ended]
    return [one if one.ended <= timeline.ended else Request(one.id, one.shard, one.began) for one in begun]


def longest_outage(requests: list[Request], until: float) -> float:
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
    outages = (longest_outage([one for one in requests if one.shard == shard], until) for shard in shards)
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


def longest_unread(requests: list[Request], reads: list[Event], until: float) -> float:
    """The longest time from a record's acknowledgement until a consumer first got it."""
    first_read: dict[str, float] = {}
    for at, (id,) in sorted(reads):
        first_read.setdefault(id, at)
    return max(min(first_read.get(one.id, until), until) - one.ended for one in successes(requests))


def read_twice(reads: list[Event]) -> int:
    counts = Counter(id for _, (id,) in reads)
    return sum(count > 1 for count in counts.values())
