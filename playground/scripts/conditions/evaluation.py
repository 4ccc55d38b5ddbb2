"""Evaluates conditions: what scenarios wait for and expect, and the goals of lessons.

Evaluation changes nothing. A node that is down has no role. A comparison with a missing value (the term of a dead node,
the leader of a leaderless cluster) is never true, neither with == nor with !=.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, assert_never

from algorithms.units import MS, SECOND
from playground.health import Health
from playground.io import BadInput, visible
from playground.language import FIGURES, question_for, write_term
from playground.model import (
    Both,
    Call,
    Condition,
    Constant,
    Either,
    Expect,
    Group,
    Negation,
    Show,
    Step,
    Sum,
    Term,
    ValueComparison,
    Word,
    names_in,
)
from playground.scripts.conditions.inquiry import Inquiry, Nodes, Value, format_answer
from playground.scripts.conditions.unit_mistakes import UNITS

if TYPE_CHECKING:
    from playground.cluster import Session


ROUNDED = 10
"""From so many milliseconds on, a measured time is told in whole ones."""

Bound = Mapping[str, tuple[str, ...]]
"""Names given by a scenario, with the nodes that they denote."""


def named(names: Mapping[str, Group]) -> dict[str, tuple[str, ...]]:
    """The nodes that each of a script's names denotes, in the form that conditions use."""
    return {name: names_in(group) for name, group in names.items()}


def evaluate(condition: Condition, session: Session, bound: Bound | None = None) -> bool:
    """Whether the condition holds now. Raises BadInput if it names a node that does not exist."""
    return holds(condition, Inquiry(session), bound or {})


def holds(condition: Condition, inquiry: Inquiry, bound: Bound) -> bool:
    """`evaluate`, for a caller that asks about one session again and again."""
    # A waiting step comes here a thousand times in a virtual second, and `match` would take several times as long.
    if isinstance(condition, ValueComparison):
        left = value_of(condition.left, inquiry, bound)
        right = value_of(condition.right, inquiry, bound)
        return _compare(condition.operator, left, right)
    if isinstance(condition, Either):
        return any(holds(part, inquiry, bound) for part in condition.conditions)
    if isinstance(condition, Both):
        return all(holds(part, inquiry, bound) for part in condition.conditions)
    if isinstance(condition, Negation):
        return not holds(condition.condition, inquiry, bound)
    return _is_there(value_of(condition, inquiry, bound))


def look_up(term: Term, session: Session, bound: Bound | None = None) -> Value:
    """The current value of the term; None if it has none at the moment."""
    return value_of(term, Inquiry(session), bound or {})


def value_of(term: Term, inquiry: Inquiry, bound: Bound) -> Value:
    """`look_up`, for a caller that asks about one session again and again."""
    if isinstance(term, Word):
        return _word(term.text, bound)
    if isinstance(term, Call):
        return inquiry.answer(term.function, [value_of(argument, inquiry, bound) for argument in term.arguments])
    if isinstance(term, Constant):
        return term.value
    return _sum(value_of(term.left, inquiry, bound), term.sign, value_of(term.right, inquiry, bound))


def _sum(left: Value, sign: int, right: Value) -> Value:
    """None unless both are numbers, as a comparison with what is not there is never true."""
    if isinstance(left, bool) or isinstance(right, bool):
        return None
    if not isinstance(left, int | float) or not isinstance(right, int | float):
        return None
    return left + sign * right


def explain(condition: Condition, session: Session, bound: Bound | None = None) -> str:
    """The current values of everything that the condition asks for: `role(n1) is follower, up(n2) is false`."""
    return explain_answers(answers_to(calls_in(condition), Inquiry(session), bound or {}), session)


def answers_to(calls: Iterable[Call], inquiry: Inquiry, bound: Bound) -> dict[Call, Value]:
    """Return the current value of each distinct question."""
    return {call: value_of(call, inquiry, bound) for call in calls}


def explain_answers(values: Mapping[Call, Value], session: Session) -> str:
    """Like `explain`, for answers that have just been looked up."""
    told = ", ".join(f"{write_term(call)} is {with_any_unit(call, value)}" for call, value in values.items())
    told += "".join(_why_unhealthy(call, session) for call in values if call.function == "health")
    return told + "".join(_misplaced_service(call, session) for call, value in values.items() if value is None)


def with_any_unit(call: Call, value: Value) -> str:
    """Like `with_unit`, which omits the sign of a whole percentage because programs read the result of `show`."""
    if isinstance(value, int) and UNITS.get(call.function) == "%":
        return f"{value}%"
    return with_unit(call, value)


def _why_unhealthy(call: Call, session: Session) -> str:
    """What the state of each service that is not ok says. One word alone would not tell what to wait for."""
    asked = [argument.text for argument in call.arguments if isinstance(argument, Word)] or list(session.timelines)
    states = {name: session.state(name).status for name in asked}
    unwell = ((name, status.sentence) for name, status in states.items() if status.health is not Health.OK)
    return "".join(f"; {name}: {visible(sentence).removesuffix('.')}" for name, sentence in unwell)


def _misplaced_service(call: Call, session: Session) -> str:
    """A hint for `lag(broker)`, which asks for a group of that name."""
    question = question_for(call.function, ())
    names_service = any(call.arguments[:1] == (Word(service.name),) for service in session.spec.services)
    return f"; usage: {question.form}" if names_service and question and "SERVICE" not in question.form else ""


def with_unit(call: Call, value: Value) -> str:
    """The answer to this question as text."""
    if isinstance(value, float) and call.function in UNITS:
        unit = UNITS[call.function]
        if unit == "%":  # Rounded down, so that a share just below the goal does not seem to meet it.
            return f"{math.floor(value * 100) / 100:g}%"
        if unit == "/s":
            return f"{math.floor(value * 10) / 10:g}/s"
        if value >= SECOND / MS:
            return f"{math.ceil(value) * MS / SECOND:,.3f} s"
        return f"{round(value, 3) if value < ROUNDED else math.ceil(value):g} ms"
    return visible(format_answer(value))


def asks_for_figures(step: Step) -> bool:
    """Whether the step only expects or shows figures, which sum up the run so far."""
    asked = step.condition if isinstance(step, Expect) else step.what if isinstance(step, Show) else None
    return asked is not None and all(call.function in (*FIGURES, "latency") for call in calls_in(asked))


def calls_in(condition: Condition) -> Iterator[Call]:
    """The questions that a condition asks, without those in their arguments."""
    match condition:
        case Either(parts) | Both(parts):
            for part in parts:
                yield from calls_in(part)
        case Negation(part):
            yield from calls_in(part)
        case ValueComparison(_, left, right) | Sum(left, _, right):
            yield from calls_in(left)
            yield from calls_in(right)
        case Call():
            yield condition
        case Word() | Constant():
            pass
        case _:
            assert_never(condition)


def _word(text: str, bound: Bound) -> str:
    nodes = bound.get(text, (text,))
    if len(nodes) != 1:
        raise BadInput(f'"{text}" selects {len(nodes)} nodes, but exactly one is required')
    return nodes[0]


# ---------------------------------------------------------------- comparing


def _is_there(value: Value) -> bool:
    match value:
        case bool():
            return value
        case Nodes(names):
            return bool(names)
        case _:
            return value is not None


def _compare(operator: str, left: Value, right: Value) -> bool:
    if not (_exists(left) and _exists(right)):
        return False
    if operator in ("==", "!="):
        return _same(left, right) == (operator == "==")
    return _in_order(operator, left, right)


def _exists(value: Value) -> bool:
    return bool(value.names) if isinstance(value, Nodes) else value is not None


def _same(left: Value, right: Value) -> bool:
    if isinstance(left, Nodes) and isinstance(right, Nodes):
        if left.single or right.single:
            one, others = (left, right) if left.single else (right, left)
            return _same(others, one.names[0])
        return sorted(left.names) == sorted(right.names)
    if isinstance(left, Nodes):
        return right in (left.names[:1] if left.single else left.names)
    if isinstance(right, Nodes):
        return _same(right, left)
    return isinstance(left, bool) == isinstance(right, bool) and left == right


def _in_order(operator: str, left: Value, right: Value) -> bool:
    """Compare two values for order, which only numbers have."""
    if not (isinstance(left, int | float) and isinstance(right, int | float)):
        return False
    match operator:
        case "<":
            return left < right
        case "<=":
            return left <= right
        case ">":
            return left > right
        case ">=":
            return left >= right
        case _:
            raise AssertionError(f"The grammar has no operator {operator}.")
