"""Formats what a script's steps have found: their expectations, their `show` values and their responses."""

from collections.abc import Iterator
from typing import NamedTuple

from algorithms.machine import Failed, Unknown
from playground.cluster import comparable
from playground.io import brief, visible
from playground.record import ReportBlock
from playground.runner import Run
from playground.teaching.lessons import Passage, rounded
from playground.teaching.walkthroughs.stops import Position, start_of
from playground.text import aligned, in_tenths


class StepResult(NamedTuple):
    """Something that a step has found at a position in the run."""

    position: Position
    line: int
    """The step's line in the script."""
    passage: Passage
    request_id: int | None = None
    """Set if the result is the response to this request."""


def results_of(run: Run) -> list[StepResult]:
    """Return the results of a finished run's steps, in the order in which they became known."""
    results = [*_responses(run), *_shown_values(run), *_claims(run)]
    return sorted(results, key=lambda result: (result.position, result.line))


def _claims(run: Run) -> Iterator[StepResult]:
    commands_before = {line.number: start_of(run, index).commands for index, line in enumerate(run.scenario.lines)}
    for claim in run.script.checked_claims():
        if claim.held:
            passage = Passage("good", visible(claim.text), f"Met at {in_tenths(claim.at)}:", is_literal=True)
        else:
            text = visible(f"{claim.text} ({claim.detail})")
            passage = Passage("bad", text, f"Failed at {in_tenths(claim.at)}:", is_literal=True)
        yield StepResult(Position(claim.at, commands_before.get(claim.line, 0)), claim.line, passage)


def _shown_values(run: Run) -> Iterator[StepResult]:
    script = run.script
    counts = [*(start.shown for start in script.starts.values()), len(script.shown)]
    for index, line in enumerate(run.scenario.lines):
        blocks = script.shown[counts[index] : counts[index + 1]]
        # The tables of one step share their summary.
        for passage in dict.fromkeys(map(_format_block, blocks)):
            yield StepResult(start_of(run, index), line.number, passage)


def _format_block(block: ReportBlock) -> Passage:
    label = f"At {in_tenths(block.at)}:"
    if block.listing:
        heading, *clauses = block.listing
        return Passage("table", "\n".join(map(visible, (f"{label} {heading}", *clauses))))
    if not block.columns:
        return Passage("plain", visible(" ".join(block.lines)), label, is_literal=True)
    lines = [f"{label} {block.label}", *aligned([block.columns, *block.rows]), *block.lines]
    return Passage("table", "\n".join(map(visible, lines)))


def _responses(run: Run) -> Iterator[StepResult]:
    """Yield the outcome of each request in the script's sequence that has ended before the last step did."""
    session = run.session
    end = run.recording_before_settling.until
    for request in run.script.asked:
        outcome = session.answers.outcome(request.request_id)
        ended_at = session.world.answered_at.get(request.request_id)
        if outcome is None or ended_at is None or ended_at > end:
            continue
        ask = session.answers.requests[request.request_id]
        text = brief(rounded(comparable(ask, outcome, session.system(ask.service or ""))))
        if isinstance(outcome, Failed | Unknown):
            text += f" ({visible(outcome.reason)})"
        command = request.text
        if len(session.spec.services) == 1:
            command = command.removeprefix(f"{ask.service}: ")
        passage = Passage("muted", f"{brief(command)}: {text}", f"At {in_tenths(ended_at)}:", is_literal=True)
        yield StepResult(Position(ended_at, 0), request.line, passage, request.request_id)
