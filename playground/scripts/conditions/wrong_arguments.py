"""Finds the arguments for which a figure has no answer in any run, as in `latency(raft, p999)`."""

from collections.abc import Iterator

from playground.meters import kinds_of_work
from playground.model import (
    Both,
    Call,
    Condition,
    Either,
    Expect,
    ExpectFor,
    Negation,
    Sometimes,
    Spec,
    Step,
    WaitUntil,
    Word,
)
from playground.scripts.conditions.evaluation import calls_in
from playground.scripts.conditions.history_questions import PERCENTILE, no_percentile, no_such_work
from playground.system_api import system_of


def argument_errors(step: Step, spec: Spec) -> Iterator[str]:
    """A clause for each such argument that makes the step fail for certain. This needs no running cluster."""
    if not isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return
    for call in _asked_before_it_holds(step.condition):
        yield from wrong_arguments_of(call, spec)


def wrong_arguments_of(call: Call, spec: Spec) -> Iterator[str]:
    """Yield the clauses of `argument_errors` for one question."""
    kinds = {service.name: service.kind for service in spec.services}
    match call:
        case Call("latency", (_, Word(which))) if not PERCENTILE.fullmatch(which):
            yield no_percentile(which)
        case Call("recovery", (Word(service), Word(work))) if service in kinds:
            counted = kinds_of_work(system_of(kinds[service]))
            if work not in counted:
                yield no_such_work(service, work, counted)


def _asked_before_it_holds(condition: Condition, is_negated: bool = False) -> Iterator[Call]:
    """Evaluation stops as soon as the outcome is known, so `A or B` can hold although B has no answer."""
    match condition:
        case Negation(part):
            yield from _asked_before_it_holds(part, not is_negated)
        case Both(parts) | Either(parts):
            needs_all = isinstance(condition, Either if is_negated else Both)
            if needs_all:
                for part in parts:
                    yield from _asked_before_it_holds(part, is_negated)
            else:
                yield from _asked_first(parts[0])
        case _:
            yield from calls_in(condition)


def _asked_first(condition: Condition) -> Iterator[Call]:
    match condition:
        case Negation(part) | Both((part, *_)) | Either((part, *_)):
            yield from _asked_first(part)
        case _:
            yield from calls_in(condition)
