"""Groups and quotes the errors of failed requests."""

import re
from collections import Counter
from collections.abc import Collection, Sequence

from algorithms.machine import counted
from playground.io import brief
from playground.record import End, Request, instant
from playground.text import join_with_and

MAX_QUOTED_ERRORS = 3
MAX_ERROR_LENGTH = 400
"""Every error of a built-in system is shorter, and so is quoted in full. A plug-in's can have any length."""
ANY_SERVER = "<server>"
"""Replaces the name of a server in errors that differ only in that name."""
SEVERAL_SERVERS = "<servers>"


def error_sentence(requests: Sequence[Request], servers: Collection[str]) -> str:
    """Quote the most frequent errors, each with the number of requests that got it; empty if no request failed."""
    failed = [request for request in requests if not request.is_served and request.end is not End.WAITING]
    if not failed:
        return ""

    first = instant(min(request.began for request in failed))
    last = instant(max(request.began for request in failed))
    when = f"at {first}" if first == last else f"from {first} to {last}"
    subject = f"{counted(len(failed), 'request')} sent {when} {'fails' if len(failed) == 1 else 'fail'}"
    return f"{subject}: {join_with_and(error_counts(failed, servers))}."


def error_counts(failed: Sequence[Request], servers: Collection[str]) -> list[str]:
    """Quote the most frequent errors, each after its count, as in `3 with "timed out"`."""
    quoted = grouped_errors(failed, servers).most_common(MAX_QUOTED_ERRORS)
    parts = []
    for error, count in quoted:
        parts.append(f'{count:,} with "{brief(error, MAX_ERROR_LENGTH)}"' if error else f"{count:,} without a message")
    if others := len(failed) - sum(count for _, count in quoted):
        parts.append(f"{others:,} with {'another error' if others == 1 else 'other errors'}")
    return parts


def grouped_errors(failed: Sequence[Request], servers: Collection[str]) -> Counter[str]:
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
