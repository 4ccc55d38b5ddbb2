"""Finds the comparisons in a condition that do not mean what they seem to, such as `availability(raft) > 0.99`."""

from collections.abc import Iterator

from playground.language import write_term
from playground.model import (
    BY_QUESTION,
    Both,
    Call,
    Condition,
    Constant,
    Either,
    Figure,
    Negation,
    Spec,
    Term,
    Unit,
    ValueComparison,
    Word,
)
from playground.model.catalogue import BUILT_IN, all_forms
from playground.system_api import system_of


def _unit_of(figure: Figure) -> str:
    if figure.unit is Unit.RATE:
        return "/s"
    return "ms" if figure.unit.is_time else "%"


UNITS = {name: _unit_of(figure) for name, figure in BY_QUESTION.items() if figure.unit is not Unit.COUNT}
"""By question: the unit of its answer."""
NEED_CAPACITY = ("utilization", "overloaded-for", "ceiling")


def unit_errors(condition: Condition, spec: Spec) -> Iterator[str]:
    """A clause for each such mistake, with what to write instead. This needs no running cluster."""
    match condition:
        case Either(parts) | Both(parts):
            for part in parts:
                yield from unit_errors(part, spec)
        case Negation(part):
            yield from unit_errors(part, spec)
        case ValueComparison(_, left, right):
            for asked, other in ((left, right), (right, left)):
                if isinstance(asked, Call) and (mistake := _wrong_question(asked, other, spec) or _unit(asked, other)):
                    yield mistake
        case Call():
            if mistake := _wrong_question(condition, None, spec):
                yield mistake


def as_percent(share: float) -> str:
    """`99%` for 0.99."""
    return f"{share * 100:.10g}%"


def _is_percent(term: Term | None) -> bool:
    return isinstance(term, Constant) and term.with_unit.endswith("%")


def _is_time(term: Term) -> bool:
    """A question may give one, too."""
    if isinstance(term, Constant):
        return bool(term.with_unit) and not _is_percent(term)
    return not isinstance(term, Word)


def _wrong_question(call: Call, other: Term | None, spec: Spec) -> str:
    """The table's row `served` is `availability`. One system has a question `served`, which is a count."""
    if call.function == "served-within" and not _is_time(deadline := call.arguments[-1]):
        return f'invalid deadline "{write_term(deadline)}"; expected a duration such as 500ms'
    if call.function in NEED_CAPACITY and not _has_limits(spec):
        return f'{write_term(call)} requires a server capacity; add "set capacity=100" before the first step'
    kinds = {service.name: service.kind for service in spec.services}
    if call.function != "served" or not isinstance(subject := call.arguments[0], Word) or subject.text not in kinds:
        return ""
    forms = all_forms().get(kinds[subject.text])
    if forms and any(question.name == call.function for question in forms.questions) and not _is_percent(other):
        return ""
    return f"to check the percentage of requests served, use availability({subject.text})"


def _has_limits(spec: Spec) -> bool:
    """A plug-in may have had a question of the same name first."""
    kinds = [service.kind for service in spec.services]
    return spec.load.capacity > 0 or any(kind not in BUILT_IN or system_of(kind).has_own_queues for kind in kinds)


def _unit(call: Call, other: Term) -> str:
    unit = UNITS.get(call.function)
    if unit is None or not isinstance(other, Constant) or isinstance(other.value, bool | str | None):
        return ""
    if BY_QUESTION[call.function].unit is Unit.OF_MEAN:  # Such a value may be compared with any number.
        return ""
    if unit == "/s":
        return f"{write_term(call)} is a rate; compare it with a plain number such as 100" if other.with_unit else ""
    if unit == "ms":
        return f"{write_term(call)} is a duration; compare it with a value such as 500ms" if _is_percent(other) else ""
    if not other.with_unit and 0 < other.value <= 1:
        meant = as_percent(other.value)
        return f"{write_term(call)} is a percentage, so {other.value:g} means {other.value:g}%; write {meant}"
    if other.with_unit and not _is_percent(other):
        return f"{write_term(call)} is a percentage; compare it with a value such as 99%"
    return ""
