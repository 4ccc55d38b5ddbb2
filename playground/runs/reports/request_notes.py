"""Words the errors and causes of the requests that failed in one step. The phase table has their numbers."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from algorithms.machine import counted
from playground.figures.experience import Experience
from playground.figures.explain.request_causes import request_cause
from playground.figures.measure.latencies import percentile
from playground.figures.measure.requests import End, Kind, Request
from playground.figures.measure.service_context import SEVERAL
from playground.figures.measure.summary import kind_of
from playground.figures.record import Period
from playground.figures.words.outages import instant
from playground.figures.words.sentences import LONGEST_ERROR
from playground.io.escaping import brief, visible
from playground.io.wording import join_with_and
from playground.status.cause_words import in_words
from playground.status.causes import Cause, Missing, Reason, common_cause
from playground.status.words import lasting

MAX_QUOTED_ERRORS = 2
MANY_TIMEOUTS = 0.1
"""The fraction of requests that must time out before they distort the median latency of a phase."""
ANY_SERVER = "<server>"
"""Replaces the name of a server in errors that differ only in that name."""
SEVERAL_SERVERS = "<servers>"


def error_sentence(requests: Sequence[Request], servers: Collection[str]) -> str:
    """Quote the most frequent errors, each with the number of requests that got it; empty if no request failed."""
    failed = [request for request in requests if not request.is_served and request.end is not End.WAITING]
    if not failed:
        return ""

    errors = _grouped_errors(failed, servers)
    quoted = errors.most_common(MAX_QUOTED_ERRORS)
    parts = [
        f'{count:,} with "{brief(error, LONGEST_ERROR)}"' if error else f"{count:,} without a message"
        for error, count in quoted
    ]
    if others := len(failed) - sum(count for _, count in quoted):
        parts.append(f"{others:,} with {'another error' if others == 1 else 'other errors'}")

    first = instant(min(request.began for request in failed))
    last = instant(max(request.began for request in failed))
    when = f"at {first}" if first == last else f"from {first} to {last}"
    subject = f"{counted(len(failed), 'request')} sent {when} {'fails' if len(failed) == 1 else 'fail'}"
    if len(errors) > 1:
        return f"{subject}: {join_with_and(parts)}."
    (error,) = errors
    return f'{subject} with "{brief(error, LONGEST_ERROR)}".' if error else f"{subject}."


def success_sentence(requests: Sequence[Request], slow_threshold: int) -> str:
    """Give the latency of the successful requests, if so many timed out that the phase table does not show it."""
    successes = sorted(request.took for request in requests if request.is_served and request.kind is Kind.PLAIN)
    timeouts = sum(not request.is_served and request.has_latency(slow_threshold) for request in requests)
    if len(successes) < SEVERAL or timeouts < MANY_TIMEOUTS * len(requests):
        return ""
    median = lasting(percentile(successes, 50))
    return (
        f"The {len(successes):,} successful requests take {median} at the median, and up to {lasting(successes[-1])}."
    )


def _grouped_errors(failed: Sequence[Request], servers: Collection[str]) -> Counter[str]:
    """Count the errors. Those that differ only in their servers or their number of attempts count as one."""

    def masked(word: re.Match[str]) -> str:
        return ANY_SERVER if word[0] in servers else word[0]

    by_pattern: dict[str, Counter[str]] = {}
    for error, count in Counter(request.error for request in failed).items():
        pattern = re.sub(r"[\w-]+", masked, error)
        pattern = re.sub(f"{ANY_SERVER}(?:, {ANY_SERVER})+", SEVERAL_SERVERS, pattern)
        pattern = re.sub(r" in \d+ tries", " in several tries", pattern)
        by_pattern.setdefault(pattern, Counter())[error] = count

    grouped: Counter[str] = Counter()
    for pattern, variants in by_pattern.items():
        if len(variants) == 1:
            grouped += variants
        else:
            grouped[pattern] = variants.total()
    return grouped


def cause_sentences(
    requests: Sequence[Request], outages: Sequence[Period], experience: Experience, known: Collection[Reason]
) -> Iterator[str]:
    """Explain the requests that failed or were slow outside all `outages`, unless their cause is `known` already."""
    by_client: dict[str, list[Request]] = {}
    for request in requests:
        if request.is_troubled(experience.slow_threshold) and not any(_meets(request, outage) for outage in outages):
            by_client.setdefault(request.client, []).append(request)

    all_clients = {request.client for request in requests}
    alike: dict[Cause, dict[str, Cause]] = {}
    for client, own in sorted(by_client.items()):
        if len(own) < SEVERAL and all(request.is_served for request in own):
            continue
        until = max(request.ended for request in own)
        cause = request_cause(experience.log, client, own[0].began, until)
        if cause and cause.reason not in known:
            alike.setdefault(_without_clients(cause, all_clients), {})[client] = cause

    for causes in alike.values():
        clients = list(causes)
        troubled = [request for client in clients for request in by_client[client]]
        subject = "Some requests" if {*clients} >= all_clients else f"Some requests from {join_with_and(clients)}"
        yield visible(f"{subject} {_predicate(troubled)}: {in_words(common_cause(causes.values()))}.")


def _without_clients(cause: Cause, clients: Collection[str]) -> Cause:
    """Return the part of a cause that is about servers. Clients that differ only in their own links share it."""
    missing = []
    for absentee in cause.missing:
        if absentee.node not in clients:
            peers = tuple(peer for peer in absentee.peers if peer not in clients)
            missing.append(Missing(absentee.node, absentee.state, peers))
    return replace(cause, missing=tuple(missing)) if missing else cause


def with_their_outages(
    by_step: Sequence[Sequence[Request]], outages: Sequence[Sequence[Period]], slow_threshold: int
) -> list[list[Request]]:
    """Move each slow or failed request to the latest step that has started an outage which the request met.

    Both arguments have an item for each step. Otherwise a harmless step during an outage would get its failures.
    """
    moved: list[list[Request]] = [[] for _ in by_step]
    for number, requests in enumerate(by_step):
        candidates = [(step, outage) for step in range(number, -1, -1) for outage in outages[step]]
        for request in requests:
            step = number
            if request.is_troubled(slow_threshold):
                step = next((step for step, outage in candidates if _is_blocked_by(request, outage)), number)
            moved[step].append(request)
    return moved


def _meets(request: Request, outage: Period) -> bool:
    return outage.client in ("", request.client) and request.began <= outage.until and outage.since <= request.ended


def _is_blocked_by(request: Request, outage: Period) -> bool:
    """Return whether the request met the outage, and needed what was unavailable."""
    needs_shard = not outage.shards or any(shard in outage.shards for shard in request.shards)
    return _meets(request, outage) and needs_shard and outage.only in ("", kind_of(request.is_read))


def _predicate(troubled: Sequence[Request]) -> str:
    failed = sum(not request.is_served and request.end is not End.WAITING for request in troubled)
    if failed == len(troubled):
        return "fail"
    return "fail or are slow" if failed else "are slow"
