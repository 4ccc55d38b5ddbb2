"""Finds the names in a script's expectations that nothing in its cluster will ever have, as in `lag(broker) < 100`.

The parser knows nodes and services. Things such as a consumer group come about only during the run, but their names
come from the settings or from the script's own commands, so a wrong one can be refused before the run.
"""

import re
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from playground.io import brief, closest
from playground.language import declared_names, no_such, question_for, write_step, write_term
from playground.model import (
    SERVICE_OR_TOPIC,
    Both,
    Call,
    Condition,
    Expect,
    ExpectFor,
    Spec,
    Step,
    ValueComparison,
    WaitUntil,
    Word,
    requests_in,
)
from playground.scripts.conditions.evaluation import calls_in

INTERNAL_PREFIX = "__"
"""Starts the names of a broker's internal topics, which have no metrics."""


def words_of_requests(steps: Sequence[Step]) -> set[str]:
    """Every word that a request among these steps may give to something as its name."""
    texts = (write_step(step) for step in steps if any(requests_in(step)))
    return {word for text in texts for word in re.findall(r'[^\s"/]+', text)}


def unknown_name_errors(step: Step, spec: Spec, given: Collection[str]) -> Iterator[str]:
    """A clause for each such name, with what to write instead. `given` are the script's `words_of_requests`."""
    if not isinstance(step, Expect | ExpectFor | WaitUntil):
        return
    for call in _needed(step.condition):
        yield from unknown_names_in(call, spec, given)


def unknown_names_in(call: Call, spec: Spec, given: Collection[str]) -> Iterator[str]:
    """Yield the clauses of `unknown_name_errors` for one question."""
    if spec.gateways:  # Real clients and programs choose names of their own.
        return
    question = question_for(call.function, [argument.text for argument in call.arguments if isinstance(argument, Word)])
    first = call.arguments[0] if call.arguments else None
    if question is None or not isinstance(first, Word):
        return
    if SERVICE_OR_TOPIC in question.form:
        subjects = (*(service.name for service in spec.services), *(declared_names(spec, "TOPIC") or ()))
        if first.text not in subjects and first.text not in given:
            public = [name for name in subjects if not name.startswith(INTERNAL_PREFIX)]
            yield no_such("service or topic", first.text, public, public)
        return
    if "| GROUP" in question.form and _is_only_a_topic(first.text, spec, given):
        yield f'{call.function} takes a service or a consumer group, but "{brief(first.text)}" is a topic'
    what = re.split(r"\W", question.form.partition("(")[2])[0]
    name, slash, number = first.text.partition("/")
    known = declared_names(spec, what)
    if known is None or name in known or name in given:
        return
    mistake = f'unknown {what.lower()} "{brief(name)}"'
    if meant := closest(name, known) or next(iter(known), ""):
        mended = replace(call, arguments=(Word(meant + slash + number), *call.arguments[1:]))
        mistake += f"; did you mean {write_term(mended)}?"
    yield mistake


def _is_only_a_topic(name: str, spec: Spec, given: Collection[str]) -> bool:
    others = (*given, *(service.name for service in spec.services), *(declared_names(spec, "GROUP") or ()))
    return name in (declared_names(spec, "TOPIC") or ()) and name not in others


def _needed(condition: Condition) -> Iterator[Call]:
    """The questions that must have an answer. Under `not`, `or` and `!=`, a script may count on there being none."""
    match condition:
        case Both(parts):
            for part in parts:
                yield from _needed(part)
        case Call():
            yield condition
        case ValueComparison(operator) if operator != "!=":
            yield from calls_in(condition)
