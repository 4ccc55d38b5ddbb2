"""Checks sentences against the specification of a cluster that has not started.

A request that no service of the cluster supports is refused when the sentence is read, not when it is due.
"""

from __future__ import annotations

from functools import partial
from itertools import chain
from typing import TYPE_CHECKING

from playground.config import zone_names
from playground.io import Problem
from playground.language.names import IT, Names
from playground.language.table import language
from playground.model import Ask, InRole, as_node_shutdown, verb_of
from playground.model.catalogue import names
from playground.system_api import load_system, system_of

if TYPE_CHECKING:
    from playground.language.names import Saying
    from playground.model import ServiceSpec, Spec

ADD_NODE = "add node"
REMOVE_NODE = "remove node"


def names_of(spec: Spec) -> Names:
    """The names that sentences about this cluster may mention."""
    names = (*spec.nodes, *spec.clients), tuple(service.name for service in spec.services)
    taken = (IT, *chain(*names))
    refuses = partial(_refusal_in, spec)
    kinds = tuple(service.kind for service in spec.services)
    topics = declared_names(spec, "TOPIC") or ()
    zones = zone_names(spec)
    return Names(*names, refuses, taken, messages_of(spec), checks_of(spec), zones=zones, kinds=kinds, topics=topics)


def declared_names(spec: Spec, what: str) -> tuple[str, ...] | None:
    """Return the names for a placeholder such as `TOPIC` that the settings give; None if no service can tell."""
    answers = (
        system_of(service.kind).inspection.declared(service, spec.work(service.name), what) for service in spec.services
    )
    found = [names for names in answers if names is not None]
    return tuple(dict.fromkeys(name for names in found for name in names)) if found else None


def bare_names(spec: Spec, nodes: tuple[str, ...]) -> Names:
    """Only the nodes, services and topics: enough to read a line, and too little to refuse what it asks for."""
    services = tuple(service.name for service in spec.services)
    kinds = tuple(service.kind for service in spec.services)
    return Names(nodes, services, kinds=kinds, topics=declared_names(spec, "TOPIC") or ())


def checks_of(spec: Spec) -> tuple[str, ...]:
    """The checks of all services. If two have a check of one name, the service comes first: `raft2:same-store`."""
    own = [
        (service.name, name) for service in spec.services for name in system_of(service.kind).checking.names_in(service)
    ]
    names = [name for _, name in own]
    return tuple(name if names.count(name) == 1 else f"{service}:{name}" for service, name in own)


def messages_of(spec: Spec) -> tuple[str, ...]:
    """The types of the messages of all services, by name; empty if a system does not say which it has."""
    kinds = [system_of(service.kind).messaging.types for service in spec.services]
    return tuple(sorted({message_type.__name__ for kind in kinds for message_type in kind})) if all(kinds) else ()


def resizing_service(spec: Spec) -> str:
    """The service under whose name a cluster adds and removes nodes itself, since none of its services has commands for
    that; empty if it does not. Only the rules of scripts go on to give such a node its share, or to take that away."""
    requests = {service.name: system_of(service.kind).requests for service in spec.services}
    if not spec.script_rules or _has_verb_to_add(spec) or changing_members(spec):
        return ""
    is_alone = len(requests) == 1
    able = (
        name for name, support in requests.items() if support.tolerates_resizing or (is_alone and support.resizes_alone)
    )
    return next(able, "")


def _has_verb_to_add(spec: Spec) -> bool:
    return any(ADD_NODE in system_of(service.kind).requests.verbs for service in spec.services)


def changing_members(spec: Spec) -> list[str]:
    """The services that take `add node` and `remove node` only because the cluster is `production`, as etcd does."""
    return [service.name for service in spec.services if system_of(service.kind).requests.changes_members(spec)]


def service_to_change(spec: Spec, saying: Saying) -> str:
    """The one of `changing_members` that gets this request; empty if none does.

    A request that names no service goes first to one that always has these verbs, which alone knows their flags.
    """
    if not (isinstance(saying, Ask) and verb_of(saying.request) in (ADD_NODE, REMOVE_NODE)):
        return ""
    if saying.service is None and _has_verb_to_add(spec):
        return ""
    return next((name for name in changing_members(spec) if saying.service in (None, name)), "")


def is_left_to_cluster(spec: Spec, saying: Saying) -> bool:
    """Whether this is an `add node` or a `remove node` that the cluster carries out itself.

    A person names no service for it. The recorded command has both the service and a client, like any request.
    """
    if not (isinstance(saying, Ask) and verb_of(saying.request) in (ADD_NODE, REMOVE_NODE)):
        return False
    service = resizing_service(spec)
    return bool(service) and (saying.service is None or (saying.service == service and saying.client is not None))


def _refusal_in(spec: Spec, saying: Saying) -> str:
    if spec.script_rules and isinstance(saying, Ask) and as_node_shutdown(saying):
        return ""  # It is a fault of the node, and no request to a service.
    if is_left_to_cluster(spec, saying) or service_to_change(spec, saying):
        return ""
    return refusal(spec.services, saying)


def refusal(services: tuple[ServiceSpec, ...], saying: Saying) -> str:
    """Why none of these services supports the request or selector; empty if one does."""
    match saying:
        case Ask():
            asked = [candidate for candidate in services if saying.service in (None, candidate.name)]
            refusals = [system_of(candidate.kind).refuses(saying, candidate.name) for candidate in asked]
            return refusals[0] if refusals and all(refusals) else ""
        case InRole(role, service):
            found = [system_of(candidate.kind).inspection for candidate in services if candidate.name == service]
            roles = next(((*inspection.roles, *inspection.stand_ins) for inspection in found), (role,))
            there = f"; valid roles: {', '.join(roles)}" if roles else " because all of its servers are peers"
            there += "".join(_selector_for(role, inspection.selectors) for inspection in found)
            problem = Problem(f"{service} has no {role}{there}", "", "unsupported", "role", role, service)
            return "" if role in roles else problem.message
        case _:
            if any(saying.place in system_of(candidate.kind).inspection.selectors for candidate in services):
                return ""
            owner = next((system for system in names() if saying.place in load_system(system).inspection.selectors), "")
            return f"{saying.place}() requires a {owner} service, but this cluster has none"


def _selector_for(role: str, selectors: tuple[str, ...]) -> str:
    """Suggest the one of `selectors` that finds this role within a part of the service; empty if there is none."""
    for form in language().selectors:
        if form.verb in selectors and form.verb.endswith(f"-{role}"):
            return f'; did you mean {form.form}, as in "{form.example}"?'
    return ""
