"""Sentences that the headline of a report had in release 1.2.0. `moved` points here."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from algorithms.machine import counted
from playground.figures.record import ServiceFigures
from playground.figures.words.labels import written
from playground.io.escaping import visible
from playground.io.wording import join_with_and
from playground.runs.playing.overview import Overview

FEW_FAULTS = (2, 3)
"""The numbers of faults that one sentence can compare."""


def client_by_system(services: Sequence[ServiceFigures]) -> str:
    """Say which systems went on serving the only client that others did not serve. Empty in any other run."""
    clients = {client for figures in services for client in figures.cut_off}
    got_late_answers = any(period.client and period.pauses for figures in services for period in figures.periods)
    if len(clients) != 1 or got_late_answers:
        return ""

    (client,) = clients
    serving = []
    waits = []
    for figures in services:
        if outage := figures.cut_off.get(client) or figures.client_outages.get(client):
            length = written("longest_outage", outage.length, outage.is_open)
            waits.append(f"{figures.title} (for {length})")
        elif client in figures.client_outages:
            serving.append(figures.title)
    if not serving:
        return ""
    return f"{client} was served by {join_with_and(serving)}, but not by {' or '.join(waits)}."


def failures_by_fault(overview: Overview) -> str:
    """Count the failed and the slow requests from each fault to the next.

    Empty unless a few faults came one after another, and all failures came after the first.
    """
    faults = overview.faults
    failed_in_all = sum(figures.failed for figures in overview.figures.values())
    overlap = any(later.since <= earlier.until for earlier, later in pairwise(faults))
    if len(faults) not in FEW_FAULTS or overlap or not failed_in_all:
        return ""

    ends = [*(fault.since for fault in faults[1:]), overview.until + 1]
    clauses = []
    accounted_for = 0
    for fault, end in zip(faults, ends, strict=True):
        windows = [experience.summary(fault.since, end) for experience in overview.experiences.values()]
        failed = sum(window.failed for window in windows)
        accounted_for += failed
        clause = f'"{visible(fault.command)}", {counted(failed, "request")} failed'
        if slow := sum(window.slow for window in windows):
            clause += f" and {slow:,} {'was' if slow == 1 else 'were'} slow"
        clauses.append(clause)
    if accounted_for != failed_in_all:
        return ""
    return f"After {'; after '.join(clauses)}."
