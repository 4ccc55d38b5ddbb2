"""Finds the lines that accept and complete jobs when the sender keeps running, just as its workers do.

A sender that exits has sent all of its jobs, and is easy to tell from a worker. Here, the roles come from the traffic:
a worker is a program that has taken a job from a queue, unlike a subscriber or the reader of a cache. A wrong guess
would fail correct code, so the traffic must also show that the sender's line follows its request.
"""

from __future__ import annotations

import re

from playground.usercode.hosts.program.checks.output_files import mentions
from playground.usercode.testing.programs.observations import NodeIo, ProgramObservations
from playground.usercode.testing.programs.patterns import FEWEST, NAMING, Verb, job_verbs
from playground.usercode.testing.programs.transcript import Printed


def endless_job_verbs(lines: list[Printed], seen: ProgramObservations) -> tuple[Verb, Verb] | None:
    """Return the words with which senders accept jobs and workers complete them, or None if there are none.

    The jobs of the second half of the dry run may still be queued at its end. All earlier ones must be completed.
    """
    senders = seen.senders
    middle = seen.now // 2
    sent = [line for line in lines if line.node in senders]
    recent_ids = {name for line in sent if line.at > middle for _, name in NAMING.findall(line.text)}
    if recent_ids.issuperset(name for line in sent for _, name in NAMING.findall(line.text)):
        return None

    # A worker may print an id before its sender does, so the dry run can end between the two lines.
    last_sent_at = max(line.at for line in sent)
    complete = [line for line in lines if line.at <= last_sent_at]
    verbs = job_verbs(complete, senders, recent_ids, are_senders_running=True)
    if verbs is None or verbs[0].word.lower().endswith("ing"):  # "sending job-1" precedes the acknowledgement.
        return None

    jobs = [(line, match[1]) for line in sent if (match := re.search(verbs[0].pattern, line.text))]
    if sum(line.at <= middle and line.node not in seen.ended for line, _ in jobs) < FEWEST:
        return None
    return verbs if all(_may_acknowledge(line, job, seen.io[line.node]) for line, job in jobs) else None


def _may_acknowledge(line: Printed, job: str, io: NodeIo) -> bool:
    """Return whether the line can follow the job's storage. An id that is encoded in the requests proves nothing."""
    sent_at = (at for at, data in zip(io.sent_at, io.sent, strict=True) if mentions(data, job))
    first = next(sent_at, None)
    return first is None or first < line.at
