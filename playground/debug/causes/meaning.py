"""Which service a question to `why` is about. A condition means the first one, but a person the one in view."""

from __future__ import annotations

from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.session.language import conditions
from playground.session.language.conditions import Call, Condition, Term, Word
from playground.session.language.table import question_for
from playground.session.plugin.catalogue import ANSWERED_BY, BUILT_IN, forms
from playground.session.plugin.inspection import Inspection
from playground.session.session import Session


def spelt_out(condition: Condition, session: Session, service: str) -> Condition:
    """The condition with a service in each question that leaves it in doubt. Raises BadInput if none can answer."""
    match condition:
        case conditions.Both(parts) | conditions.Either(parts):
            return replace(condition, conditions=tuple(spelt_out(each, session, service) for each in parts))
        case conditions.Negation(part):
            return conditions.Negation(spelt_out(part, session, service))
        case conditions.ValueComparison(_, left, right):
            return replace(condition, left=_term(left, session, service), right=_term(right, session, service))
        case _:
            return _term(condition, session, service)


def _term(term: Term, session: Session, service: str) -> Term:
    if isinstance(term, conditions.Sum):
        return replace(term, left=_term(term.left, session, service), right=_term(term.right, session, service))
    if not isinstance(term, Call):
        return term
    arguments = tuple(_term(each, session, service) for each in term.arguments)
    able = _able(term, session)
    if (
        service
        and able not in ([], [service])
        and not any(Word(each.name) in arguments for each in session.spec.services)
    ):
        arguments += (Word(service if service in able else able[0]),)
    return Call(term.function, arguments)


def _able(call: Call, session: Session) -> list[str]:
    """The services that can answer; empty for a question that is not about one service."""
    world = session.world
    services = session.spec.services
    readers = {each.name: session.system(each.name).inspection for each in services}.items()
    if call.function == "role":
        return [name for name, each in readers if each.roles]
    if call.function == "term":
        return [name for name, each in readers if any(each.term(world, name, node) is not None for node in world.names)]
    if call.function == "value":
        return [name for name, each in readers if type(each).value is not Inspection.value]
    question = question_for(call.function, [each.text for each in call.arguments if isinstance(each, Word)])
    if question is None:
        for name, each in readers:
            if Word(name) in call.arguments and call.name not in (*each.roles, *each.stand_ins, *each.questions):
                roles = f"; valid roles: {', '.join(each.roles)}" if each.roles else ""
                raise BadInput(f"{call.function}() does not apply to {name}{roles}")
        return []
    package = next((name for name, each in forms().items() if question in each.questions), "")
    kinds = ANSWERED_BY.get(call.function) or ANSWERED_BY.get(package) or (package,)
    named = [each for each in services if Word(each.name) in call.arguments[-1:] and "SERVICE" in question.form]
    if package and all(each.kind in BUILT_IN and each.kind not in kinds for each in named or services):
        there = ", ".join(each.name for each in named or services)
        raise BadInput(f"{call.function}() applies to {' or '.join(kinds)}, not to {there}")
    return [each.name for each in services if each.kind in kinds]
