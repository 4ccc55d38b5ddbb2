"""Joins the sockets of programs to the gateways on their own nodes, inside the world.

It does for them what `serving.ports` does for real clients: a port refuses while its server is down, a connection is
reset when the server ends, and bytes wait while the server is paused or cut off. Only the gateway's messages cross the
simulated network, and a replay makes the bytes anew, so none of them is recorded.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING

from algorithms.machine import Machine, Record
from nodes.agenda import Arrival
from nodes.faults import Fault, PowerLoss
from nodes.world import World
from playground.serving.gateway import HungUp, Written
from playground.session.language.sockets import (
    SocketClock,
    SocketData,
    SocketEnded,
    SocketListens,
    SocketOpened,
    SocketReset,
)
from playground.session.plugin.registry import system_of
from playground.systems.program.calls import EPOCH
from playground.systems.program.cluster import addresses, served
from playground.systems.program.disk import JOURNAL, power_loss
from playground.systems.program.packets import Dial, Dialled, ServerAdded

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec, Spec

ROUND_TRIP = 3_000
"""How long a handshake or a reset takes (us). Without it, a client that is refused would try again in no time."""
FIRST_NUMBER = 1_000_001
"""The connections of real clients, if the cluster is also served, count from 1."""


@cache
def _is_serving(kind: str) -> Callable[[Machine], bool]:
    return system_of(kind).load_adapter().is_serving


class Wire:
    """One connection, from the program of `dial.caller` on the node `client`."""

    def __init__(self, number: int, client: str, dial: Dial, program: Machine | None) -> None:
        self.number, self.client, self.dial, self.program = number, client, dial, program
        self.server: Machine | None = None
        self.gateway: Machine | None = None
        """The connection ends with any of these three machines. The last two are None until it is open."""
        self.to_server: list[Record] = []
        self.to_program: list[Record] = []
        self.is_broken = False
        self.known_nodes = 0
        """How many nodes there were when its gateway and its program were last told of the servers."""


class Switchboard:
    """A world's `Wiring`. It also tells the disks of programs when their node has lost power."""

    def __init__(self, world: World, spec: Spec) -> None:
        self.services: list[str] = []
        """Those that run programs."""
        self._world, self._clients, self._first_servers = world, spec.clients, spec.nodes
        self._kinds = {each.name: each.kind for each in spec.services}
        self._ports = {name: port for port, (name, _) in served(spec).items()}
        self._wires: dict[int, Wire] = {}
        self._introduced: dict[tuple[str, str], Machine] = {}
        """By node and service: the last gateway that was told of the date."""
        self._next = FIRST_NUMBER

    def carry(self, node: str, message: Record) -> None:
        """Take what a program or a gateway on this node has written to a connection."""
        if type(message) is Dial:
            wire = self._wires[self._next] = Wire(self._next, node, message, self._world.machine(node, message.caller))
            self._next += 1
        elif (found := self._wires.get(getattr(message, "connection", 0))) is not None:
            wire = found
            is_from_program = type(message) in (SocketData, SocketEnded, SocketReset)
            (wire.to_server if is_from_program else wire.to_program).append(message)
        else:
            return
        self._follow(wire)

    def follow(self, fault: Fault | None) -> None:
        """Act on a change of nodes or links."""
        for wire in list(self._wires.values()):
            self._follow(wire)
        if type(fault) is PowerLoss:
            node = self._world.node(fault.node)
            for service in self.services:
                if (service, JOURNAL) in node.disk.durable.journals:
                    node.disk.durable.do(service, power_loss(f"{self._world.seed} {node.name} {node.life}"))

    def _follow(self, wire: Wire) -> None:
        dial = wire.dial
        client, server = self._world.nodes[wire.client], self._world.nodes[dial.server]
        if client.machines.get(dial.caller) is not wire.program:
            del self._wires[wire.number]
            if wire.gateway is not None and wire.gateway is client.machines.get(dial.service):
                self._tell(wire, dial.service, SocketReset(wire.number))
            return
        there, back = client.links[dial.server], server.links[wire.client]
        can_send, can_hear = not (there.cut or there.parted), not (back.cut or back.parted)
        machine, gateway = server.machines.get(dial.service), client.machines.get(dial.service)
        if machine is not None and not _is_serving(self._kinds[dial.service])(machine):
            machine = None
        if wire.server is None:
            if can_send and can_hear:
                self._open(wire, machine, gateway)
            return
        if not wire.is_broken and (machine is not wire.server or gateway is not wire.gateway):
            self._break(wire, gateway)
        if wire.known_nodes < len(self._world.nodes):
            self._introduce_added_servers(wire)
        if wire.to_server and can_send and not server.paused:
            self._pass_to_server(wire)
        if wire.to_program and can_hear and not server.paused:
            self._pass_to_program(wire)

    def _open(self, wire: Wire, machine: Machine | None, gateway: Machine | None) -> None:
        dial = wire.dial
        if machine is None or gateway is None:
            del self._wires[wire.number]
            self._tell(wire, dial.caller, Dialled(dial.call, 0), ROUND_TRIP)
            return
        if self._introduced.get((wire.client, dial.service)) is not gateway:
            self._introduced[wire.client, dial.service] = gateway
            self._tell(wire, dial.service, SocketClock(EPOCH // 1_000))
            for each in self._first_servers:
                self._tell(wire, dial.service, SocketListens(each, self._ports[dial.service]))
        wire.known_nodes = len(self._first_servers) + len(self._clients)
        wire.server, wire.gateway = machine, gateway
        self._tell(wire, dial.service, SocketOpened(wire.number, dial.server, dial.server))
        self._tell(wire, dial.caller, Dialled(dial.call, wire.number), ROUND_TRIP)

    def _introduce_added_servers(self, wire: Wire) -> None:
        """The program learns their names before a reply can mention them."""
        names, service = self._world.names, wire.dial.service
        found = addresses((each for each in names if each not in self._clients), ())
        for each in names[wire.known_nodes :]:
            self._tell(wire, wire.dial.caller, ServerAdded(each, found[each]))
            self._tell(wire, service, SocketListens(each, self._ports[service]))
        wire.known_nodes = len(names)

    def _break(self, wire: Wire, gateway: Machine | None) -> None:
        wire.is_broken = True
        wire.to_program.append(SocketReset(wire.number))
        if gateway is wire.gateway:
            self._tell(wire, wire.dial.service, SocketReset(wire.number))

    def _pass_to_server(self, wire: Wire) -> None:
        messages, wire.to_server = wire.to_server, []
        for each in () if wire.is_broken else messages:
            self._tell(wire, wire.dial.service, each)

    def _pass_to_program(self, wire: Wire) -> None:
        messages, wire.to_program = wire.to_program, []
        for each in messages:
            # What ends a connection must not overtake the news that it is open.
            self._tell(wire, wire.dial.caller, each, 0 if type(each) is Written else ROUND_TRIP)
            if type(each) in (HungUp, SocketReset):
                self._wires.pop(wire.number, None)

    def _tell(self, wire: Wire, service: str, message: Record, delay: int = 0) -> None:
        """The node has mostly just had a turn. A message that arrived before its end would only wait in the inbox."""
        now = self._world.now
        at = max(now + delay, self._world.nodes[wire.client].busy_until)
        self._world.agenda.push(at, Arrival(wire.client, wire.client, service, message, now))


def connect(world: World, service: ServiceSpec, spec: Spec) -> None:
    """Give the world a switchboard, which all its services of programs share."""
    if not isinstance(world.wiring, Switchboard):
        world.wiring = Switchboard(world, spec)
    world.wiring.services.append(service.name)
