"""Fills in what a typed line leaves to the screen: the selected service, and a client that runs."""

from msgspec import Struct
from msgspec.structs import astuple, replace

from nodes.random_streams import RandomStream
from playground.cluster.session import Session
from playground.config import is_hosted
from playground.io import BadInput
from playground.language import Names, bare_names, bind, language, parse, resolve_command, write_command
from playground.model import Ask, Command, Group, InRole, OnNodes, request_of


def in_view(session: Session, line: str, service: str) -> str:
    """The line, in which a request, a timer or a bare role (`kill leader`) is that of `service` if it has such a thing.

    A request that names no client goes to one that runs. What is filled in is written out, so the line means the same
    in a file. Any other line comes back unchanged, also one with a mistake.
    """
    roles = (
        role
        for role in session.system(service).inspection.roles
        if role in language().roles and role not in session.world.names
    )
    meanings: dict[str, Group] = {role: (InRole(role, service),) for role in roles}
    if (command := read_command(session, line)) is None:
        return line
    bound = _to_the_service(session, bind(command, meanings), service)
    if isinstance(bound, Ask) and bound.client is None:
        bound = _from_a_live_client(session, bound)
    return line if bound == command and _parsed(line, None) is not None else write_command(bound)


def read_command(session: Session, line: str) -> Command | None:
    """The line as it reads once it is known that `from` or `the` is no machine; None if it is no command."""
    names = bare_names(session.spec, tuple(session.world.names))
    return _parsed(line, names) or _parsed(line, None)


def service_named(part: object) -> str:
    """The first service whose role a command selects by, as `leader(paxos)` does; empty if there is none."""
    if isinstance(part, InRole):
        return part.service or ""
    parts = astuple(part) if isinstance(part, Struct) else part if isinstance(part, tuple) else ()
    return next(filter(None, map(service_named, parts)), "")


def _parsed(line: str, names: Names | None) -> Command | None:
    try:
        return parse(line, names=names)
    except BadInput:
        return None


def _to_the_service(session: Session, command: Command, service: str) -> Command:
    is_first = service == session.spec.services[0].name  # It has the first choice of requests anyway.
    match command:
        case Ask(service=None) if not is_first and not session.system(service).refuses(command, service):
            return replace(command, service=service)
        case OnNodes("fire" | "postpone", _, (timer, None, *rest)):
            # Also if the named machine lacks it, as a leader does an election timer: another service's was not meant.
            is_known = any((service, timer) in node.timers for node in session.world.nodes.values())
            return replace(command, arguments=(timer, service, *rest)) if is_known else command
        case _:
            return command


def _from_a_live_client(session: Session, ask: Ask) -> Ask:
    """The request as it is, unless the first client cannot send it and another one can.

    A client with a program or settings of its own is no substitute, and neither is a gateway.
    """
    world = session.world
    spec = session.spec
    row = request_of(type(ask.request))
    if is_hosted(spec) or (row is not None and row.picks_client):
        return ask
    try:
        usual = resolve_command(ask, world, spec, RandomStream(session.seed, "key"))
    except BadInput:
        return ask
    if not isinstance(usual, Ask) or usual.client != spec.clients[0]:
        return ask
    service = next(candidate for candidate in spec.services if candidate.name == usual.service)
    unlike = (*spec.gateways, *(override.client for override in service.special))
    clients = (usual.client, *(name for name in spec.clients if name not in unlike))
    live = (name for name in clients if world.machine(name, service.name) is not None and not world.node(name).paused)
    client = next(live, usual.client)
    return ask if client == usual.client else replace(ask, client=client)
