"""Adding a node to the whole cluster, as the dashboard's key `n` and a script's `add node` do.

One service creates the node. Further commands keep it from bridging a partition, and give it a share of the other
services. Each is recorded by itself, so a recording does not depend on how they are chosen.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from playground.runs.console.aiming import in_view
from playground.runs.topology import arrange, topology_of
from playground.session.language import Ask, Command, write
from playground.session.language.names import next_name
from playground.session.language.requests import nodes_of, request_of
from playground.session.language.values import Group, name_of
from playground.session.plugin.inspection import Welcome
from playground.session.plugin.running import Done
from playground.session.session import Session


def carry_out(session: Session, command: str | Command, where: str, names: Mapping[str, Group]) -> Done:
    """As `Session.do`, but under the rules of scripts an `add node` that names no service concerns all of them."""
    if not (session.spec.script_rules and isinstance(command, Ask) and command.service is None and adds_node(command)):
        return session.do(command, where, names)
    session.run_until(session.world.now)  # The plan must see what earlier commands of this instant have done.
    name, first = name_of(nodes_of(command.request)[0]) or free_name(session), session.spec.services[0].name
    further = [] if name in names or name in session.world.names else _further_commands(session, name)
    done = session.do(in_view(session, write(command), first), where, names)
    for line in further:
        session.do(in_view(session, line, first), where)
    return done


def _further_commands(session: Session, name: str) -> list[str]:
    shares = (line for each in welcomes(session, name)[1:] for line in each.commands)
    return [*behind_the_wall(session, name), *shares]


def adds_node(ask: Ask) -> bool:
    row = request_of(type(ask.request))
    return row is not None and row.makes_node


def free_name(session: Session) -> str:
    """The name of the next new server."""
    world, spec = session.world, session.spec
    servers = [name for name in world.names if name not in spec.clients]
    return next_name(servers[-1], (*world.names, *(each.name for each in spec.services)))


def welcomes(session: Session, name: str) -> list[Welcome]:
    """How the services take in a new node. One that can create the node comes first."""
    services = (each.name for each in session.spec.services)
    found = (session.system(each).inspection.welcome(session.world, each, name) for each in services)
    return sorted(filter(None, found), key=lambda each: not each.creates_node)


def behind_the_wall(session: Session, new: str, beside: str = "") -> Iterator[str]:
    """The commands that put a new node, whose links are open, on the side of `beside` or else on the largest."""
    world, clients = session.world, session.spec.clients
    servers = tuple(name for name in world.names if name not in clients)
    sides = topology_of(world, servers, clients).sides
    if len(sides) < 2:
        return
    anchor = next((side for side in sides if beside in (*side.servers, *side.clients)), sides[0]).servers[0]
    if parted := frozenset((link.source, link.target) for link in world.network.links() if link.parted):
        topology = arrange(servers, clients, parted)
        groups = [(*side.servers, *[new] * (anchor in side.servers), *side.clients) for side in topology.sides]
        yield "partition " + " | ".join(" ".join(group) for group in (*groups, topology.stranded) if group)
    if cut := [link.target for link in world.network.links_from[anchor].values() if link.cut]:
        yield f"cut {new} -- {' '.join(cut)}"
