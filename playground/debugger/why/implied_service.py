"""Which service a question to `why` is about. A condition means the first one, but a person the one in view."""

from __future__ import annotations

from msgspec.structs import replace

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language.table import question_for
from playground.model import conditions
from playground.model.catalogue import ANSWERED_BY, BUILT_IN, forms
from playground.model.conditions import Call, Condition, Term, Word
from playground.system_api.inspection import Inspection


def with_implied_services(condition: Condition, session: Session, service: str) -> Condition:
    """The condition with a service in each question that leaves it in doubt. Raises BadInput if none can answer."""
    match condition:
        case conditions.Both(parts) | conditions.Either(parts):
            return replace(condition, conditions=tuple(with_implied_services(part, session, service) for part in parts))
        case conditions.Negation(part):
            return conditions.Negation(with_implied_services(part, session, service))
        case conditions.ValueComparison(_, left, right):
            return replace(condition, left=_term(left, session, service), right=_term(right, session, service))
        case _:
            return _term(condition, session, service)


def _term(term: Term, session: Session, service: str) -> Term:
    if isinstance(term, conditions.Sum):
        return replace(term, left=_term(term.left, session, service), right=_term(term.right, session, service))
    if not isinstance(term, Call):
        return term
    arguments = tuple(_term(argument, session, service) for argument in term.arguments)
    able = _able(term, session)
    if (
        service
        and able not in ([], [service])
        and not any(Word(service_spec.name) in arguments for service_spec in session.spec.services)
    ):
        arguments += (Word(service if service in able else able[0]),)
    return Call(term.function, arguments)


def _able(call: Call, session: Session) -> list[str]:
    """The services that can answer; empty for a question that is not about one service."""
    world = session.world
    services = session.spec.services
    readers = {service.name: session.system(service.name).inspection for service in services}.items()
    if call.function == "role":
        return [name for name, inspection in readers if inspection.roles]
    if call.function == "term":
        return [
            name
            for name, inspection in readers
            if any(inspection.term(world, name, node) is not None for node in world.names)
        ]
    if call.function == "value":
        return [name for name, inspection in readers if type(inspection).value is not Inspection.value]
    question = question_for(call.function, [argument.text for argument in call.arguments if isinstance(argument, Word)])
    if question is None:
        for name, inspection in readers:
            if Word(name) in call.arguments and call.name not in (
                *inspection.roles,
                *inspection.stand_ins,
                *inspection.questions,
            ):
                roles = f"; valid roles: {', '.join(inspection.roles)}" if inspection.roles else ""
                raise BadInput(f"{call.function}() does not apply to {name}{roles}")
        return []
    package = next((name for name, package_forms in forms().items() if question in package_forms.questions), "")
    kinds = ANSWERED_BY.get(call.function) or ANSWERED_BY.get(package) or (package,)
    named = [
        service for service in services if Word(service.name) in call.arguments[-1:] and "SERVICE" in question.form
    ]
    if package and all(service.kind in BUILT_IN and service.kind not in kinds for service in named or services):
        there = ", ".join(service.name for service in named or services)
        raise BadInput(f"{call.function}() applies to {' or '.join(kinds)}, not to {there}")
    return [service.name for service in services if service.kind in kinds]
