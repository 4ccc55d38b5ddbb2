"""Build *probes*, the functions with which `why.py` reads one value from a session after every turn of a replay.

The *subject* is the text that names the value. It is either a question or condition in the script language, such as
`role(n1)`, or a path into the view (the inspectable state) of a machine, such as `n3.term`.
"""

import re
from collections.abc import Callable

from msgspec.structs import astuple, replace

from algorithms.kv import Pairs
from algorithms.machine import Record
from playground.cluster import Session
from playground.io import BadInput, brief
from playground.language import no_such, parse_condition, question_for, write_condition
from playground.model import Both, Call, Condition, Either, Negation, Sum, Term, ValueComparison, Word
from playground.model.catalogue import ANSWERED_BY, BUILT_IN, forms
from playground.scripts.conditions import calls_in, evaluate, explain_impossible, format_answer, look_up
from playground.system_api import Inspection

Probe = Callable[[Session], object]
"""A function that reads the value to be explained from the current state of a session."""

FIELD = re.compile(r"[A-Za-z_]\w*(\.\w+)+")
"""Matches a path to a field, such as `n3.raft.term`."""


def probe_for(subject: str, session: Session, service: str) -> tuple[str, Probe]:
    """Return a field or a question with its implied services, and its probe. Raises BadInput."""
    if FIELD.fullmatch(subject):
        return subject, field_probe(subject, service or session.spec.services[0].name)
    return question_probe(subject, session, service)


def probe_or_none(probe: Probe, session: Session) -> object:
    """Return the probe's value, or None if its subject does not exist yet at this point of the run."""
    try:
        return probe(session)
    except BadInput:
        return None


def question_probe(subject: str, session: Session, service: str) -> tuple[str, Probe]:
    """Parse a question or condition, and return its text with implied services filled in, and a probe for it.

    Raises BadInput if the subject is malformed, refers to nothing in the run, or is an impossible condition.
    """
    subject = _fill_in_role_services(subject, session, service)
    parsed = parse_condition(subject, "why")
    if not any(calls_in(parsed)):
        raise BadInput(f'{brief(subject)} does not refer to anything in this run; try "role(n1)", n1.term or "#48"')
    expression = with_implied_services(parsed, session, service)
    if not isinstance(expression, Call | Sum) and (error := explain_impossible(expression, session)):
        raise BadInput(error)

    def probe(state: Session) -> str | None:
        value = look_up(expression, state) if isinstance(expression, Call | Sum) else evaluate(expression, state)
        if value is None:
            return None
        text = format_answer(value)
        return text.replace("_", "-") if subject.startswith("role(") else text

    full_subject = subject if expression == parsed else write_condition(expression)
    return full_subject, probe


def _fill_in_role_services(subject: str, session: Session, preferred_service: str) -> str:
    """Expand calls such as `leader()` to `leader(raft)`, using the preferred service if it has that role."""
    # False sorts first, and the first service that has a role claims all calls of it.
    preferred_first = sorted(session.spec.services, key=lambda service: service.name != preferred_service)
    for service in preferred_first:
        inspection = session.system(service.name).inspection
        for role in (*inspection.roles, *inspection.stand_ins):
            subject = re.sub(rf"(?<![\w-]){re.escape(role)}\(\s*\)", f"{role}({service.name})", subject)
    return subject


def field_probe(subject: str, default_service: str) -> Probe:
    """Return a probe for a path such as `n3.term` or `n3.raft.term`. The probe raises BadInput for unknown names."""
    node, *path = subject.split(".")

    def probe(session: Session) -> object:
        world = session.world
        if node not in world.names:
            raise BadInput(no_such("node", node, world.names, world.names))
        starts_with_service = path[0] in world.node(node).factories
        if starts_with_service:
            service, *names = path
        else:
            service = default_service
            names = path

        value: object = world.view(node, service)
        for name in names:
            value = _find_member(value, name)
        return value

    return probe


def _find_member(value: object, name: str) -> object:
    """Return a record's field, a key's value or a tuple's item. A missing key or item gives None, as does None itself.

    Raises BadInput for any other unknown name.
    """
    fields: tuple[str, ...] = getattr(value, "__struct_fields__", ())
    if name in fields:
        return getattr(value, name)
    if isinstance(value, Pairs):
        return next((pair.value for pair in value.pairs if str(pair.key) == name), None)
    if isinstance(value, tuple):
        return _find_item(value, name)
    if value is None:
        return None
    raise BadInput(no_such("field", name, fields, fields))


def _find_item(items: tuple[object, ...], name: str) -> object:
    """Return the item whose index is `name`, or else the record whose first field is, such as a peer's name."""
    by_name: dict[str, object] = {}
    for item in items:
        if isinstance(item, Record) and (fields := astuple(item)):
            by_name[str(fields[0])] = item
    by_index = {str(index): item for index, item in enumerate(items)}
    return (by_name | by_index).get(name)


def with_implied_services(condition: Condition, session: Session, service: str) -> Condition:
    """Add a service to each question that leaves it in doubt. Raises BadInput if none can answer.

    In a script such a question is about the first service, but a person means the one in view.
    """
    match condition:
        case Both(parts) | Either(parts):
            return replace(condition, conditions=tuple(with_implied_services(part, session, service) for part in parts))
        case Negation(part):
            return Negation(with_implied_services(part, session, service))
        case ValueComparison(_, left, right):
            return replace(condition, left=_term(left, session, service), right=_term(right, session, service))
        case _:
            return _term(condition, session, service)


def _term(term: Term, session: Session, service: str) -> Term:
    if isinstance(term, Sum):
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
