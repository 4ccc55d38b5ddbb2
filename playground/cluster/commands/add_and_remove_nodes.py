"""Adding, removing and shutting down a node as one machine, as scripts and the dashboard do.

One service creates or removes the node, or else the session does. Further commands keep a new one from bridging a
partition, and give it a share of the other services or take that away. Each is recorded by itself, so a recording does
not depend on their choice.
"""

from collections.abc import Collection, Container, Iterator, Mapping

from algorithms.machine import Failed
from playground.cluster.commands.implied_targets import in_view
from playground.cluster.commands.topology import arrange, topology_of
from playground.cluster.session import Session
from playground.io import BadInput
from playground.language import (
    ADD_NODE,
    REMOVE_NODE,
    changing_members,
    next_name,
    parse,
    resizing_service,
    service_to_change,
    write_command,
)
from playground.model import (
    Ask,
    Command,
    Group,
    OnNodes,
    as_node_shutdown,
    name_of,
    names_in,
    nodes_of,
    request_of,
    single_of,
    verb_of,
)
from playground.system_api import Done, Farewell, Welcome


def carry_out(
    session: Session, command: str | Command, where: str, names: Mapping[str, Group], leaving: Collection[str] = ()
) -> Done:
    """As `Session.do`, but under the rules of scripts a command about a node concerns all its services.

    The nodes that are `leaving` too get nothing from one that is removed.
    """
    if not (session.spec.script_rules and isinstance(command, Ask) and command.service is None):
        return session.do(command, where, names)
    if adds_node(command):
        return add_everywhere(session, command, where, names)
    done = session.do(as_node_shutdown(command) or command, where, names)
    for line in after_removal(session, done, leaving) if removes_node(command) else ():
        session.do(line, where)
    return done


def add_everywhere(session: Session, command: Ask, where: str, names: Mapping[str, Group]) -> Done:
    """Carry out an `add node`, and give the node its side of a partition and its share of every service."""
    creation, *further = commands_to_add(session, command, names)
    first = session.spec.services[0].name
    done = session.do(in_view(session, creation, first), where, names)
    for line in further:
        session.do(in_view(session, line, first), where, names)
    return done


def commands_to_add(session: Session, command: Ask, names: Container[str] = ()) -> list[str]:
    """The `add node` itself, and the lines that follow it for a new node. `names` are those of `let`."""
    session.run_until(session.world.now)  # The plan must see what earlier commands of this instant have done.
    name = name_of(nodes_of(command.request)[0]) or free_name(session)
    is_new = name not in names and name not in session.world.names
    if _is_inside(session, command, name) and name not in removed_nodes(session):
        raise BadInput(f"{name} is already in the cluster")
    further = _further_commands(session, name) if is_new else _votes_for(session, command, name)
    return [write_command(command), *further]


def _is_inside(session: Session, command: Ask, name: str) -> bool:
    """Whether the node is one of the cluster's, where no service would say so itself."""
    if service := service_to_change(session.spec, command):
        return name in session.state(service).voters
    return bool(resizing_service(session.spec)) and name in session.world.names


def _further_commands(session: Session, name: str) -> list[str]:
    shares = (line for welcome in welcomes(session, name)[1:] for line in welcome.commands)
    return [*behind_the_wall(session, name), *shares]


def _votes_for(session: Session, command: Ask, name: str) -> list[str]:
    """A node that exists keeps its side of a partition, but etcd must be asked to take it back."""
    asked_first = service_to_change(session.spec, command)
    return [f"{service}: {ADD_NODE} {name}" for service in changing_members(session.spec) if service != asked_first]


def adds_node(ask: Ask) -> bool:
    row = request_of(type(single_of(ask.request)))
    return row is not None and row.makes_node


def is_shutting_down(session: Session, done: Done) -> bool:
    """Whether the command has shut down whole nodes, and one of them has not ended yet."""
    nodes = (session.world.nodes.get(name) for name in names_in(done.nodes))
    if not any(node and node.is_shutting_down for node in nodes):
        return False
    return isinstance(command := parse(done.text), OnNodes) and command.fault == "shut down"


def removes_node(command: Command | None) -> bool:
    """Whether the command is a `remove node` for all services."""
    return isinstance(command, Ask) and command.service is None and verb_of(command.request) == REMOVE_NODE


def changes_nodes(command: Command | None) -> bool:
    """Whether the command is worded as a request, but adds, removes or shuts down a node of all services."""
    if not isinstance(command, Ask):
        return False
    return bool(as_node_shutdown(command)) or removes_node(command) or (command.service is None and adds_node(command))


def after_removal(session: Session, done: Done, leaving: Collection[str] = ()) -> list[str]:
    """The commands that take the node from the other services, after one of them has been asked to remove it."""
    first = session.spec.services[0].name
    found = (farewell for node in names_in(done.nodes) for farewell in farewells(session, node, leaving))
    lines = (line for farewell in found for line in farewell.commands)
    return [in_view(session, line, first) for line in lines if not _repeats(line, done)]


def _repeats(line: str, done: Done) -> bool:
    asked = parse(done.text)
    return isinstance(asked, Ask) and parse(line) == Ask(asked.request, service=asked.service)


def removed_nodes(session: Session) -> list[str]:
    """The nodes that commands have removed, and not added again."""
    removed: dict[str, None] = {}
    for number, ask in session.answers.requests.items():
        for name in names_in(nodes_of(ask.request)):
            if adds_node(ask):
                removed.pop(name, None)
            elif verb_of(ask.request) == REMOVE_NODE and not isinstance(session.answers.outcome(number), Failed):
                removed[name] = None
    return list(removed)


def farewells(session: Session, node: str, leaving: Collection[str] = ()) -> list[Farewell]:
    """How the services do without a node that has been removed, and without those that are `leaving` next."""
    removed = [*removed_nodes(session), *leaving]
    services = (service.name for service in session.spec.services)
    found = (session.system(service).inspection.farewell(session.world, service, node, removed) for service in services)
    return list(filter(None, found))


def free_name(session: Session) -> str:
    """The name of the next new server."""
    world = session.world
    spec = session.spec
    servers = [name for name in world.names if name not in spec.clients]
    return next_name(servers[-1], (*world.names, *(service.name for service in spec.services)))


def welcomes(session: Session, name: str) -> list[Welcome]:
    """How the services take in a new node. One that can create the node comes first."""
    services = [service.name for service in session.spec.services]
    services.sort(key=lambda service: service in changing_members(session.spec))  # The others are asked first.
    found = (session.system(service).inspection.welcome(session.world, service, name) for service in services)
    ordered = sorted(filter(None, found), key=lambda welcome: not welcome.creates_node)
    if resizing_service(session.spec):
        return [Welcome(f"{name} starts.", (f"{ADD_NODE} {name}",), creates_node=True), *ordered]
    return ordered


def behind_the_wall(session: Session, new: str, beside: str = "") -> Iterator[str]:
    """The commands that put a new node, whose links are open, on the side of `beside` or else on the largest."""
    world = session.world
    clients = session.spec.clients
    servers = tuple(name for name in world.names if name not in clients)
    sides = topology_of(world, servers, clients).sides
    if len(sides) < 2:
        return
    anchor = next((side for side in sides if beside in (*side.servers, *side.clients)), sides[0]).servers[0]
    if parted := frozenset((link.source, link.target) for link in world.network.links() if link.parted):
        topology = arrange(servers, clients, parted)
        groups = []
        for side in topology.sides:
            members = (*side.servers, new) if anchor in side.servers else side.servers
            groups.append((*members, *side.clients))
        yield "partition " + " | ".join(" ".join(group) for group in (*groups, topology.stranded) if group)
    if cut := [link.target for link in world.network.links_from[anchor].values() if link.cut]:
        yield f"cut {new} -- {' '.join(cut)}"
