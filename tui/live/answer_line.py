"""Tells the user how a request of theirs has ended."""

from __future__ import annotations

from algorithms.machine import Failed, Ok, Record, Unknown
from playground.cluster.event_log import reason_for_all_attempts
from playground.model import done as no_value
from playground.model import request_of, verb_of
from playground.narration import before_result
from playground.text import format_value
from tui.live.live import LiveRun

READS = ("get", "get PATH")
"""The requests for which an answer without a value means that there is none."""


def answer_line(run: LiveRun, number: int, outcome: Record) -> tuple[str, bool]:
    """A line such as `Raft answers "get x": 5` for the request with this number, and whether it is good news."""
    ask = run.session.answers.requests[number]
    opening = run.session.remark(number) or before_result(run.session, ask, outcome)
    display = run.log.displays[ask.service or ""]
    if own := display.outcome(opening, outcome):
        return own
    result = display.result(ask.request, outcome) or _result(ask.request, outcome)
    return f"{opening}: {result}", not isinstance(outcome, Failed | Unknown)


def _result(request: Record, outcome: Record) -> str:
    row = request_of(type(request))
    match outcome:
        case Ok(None):
            return "null" if verb_of(request) in READS else "ok"
        case Ok(0) if row is not None and row.answer is no_value:
            return "ok"
        case Ok(value):
            return format_value(value)
        case Failed(reason):
            return f"failed, {reason_for_all_attempts(reason)}"
        case Unknown(reason):
            return f"unknown (perhaps done), {reason_for_all_attempts(reason)}"
        case _:
            return str(outcome)
