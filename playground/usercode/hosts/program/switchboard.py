"""Joins the sockets of programs to the gateways on their own nodes, inside the world.

It does for them what `serving.ports` does for real clients: a port refuses while its server is down, a connection is
reset when the server ends, and bytes wait while the server is paused or cut off. Only the gateway's messages cross the
simulated network, and a replay makes the bytes anew, so none of them is recorded.

With `real_connections` it also acts for the operating system of a node whose process was killed, which resets every
connection. A node without power is silent instead, so its peers find out only when they next send something.

With `one_host` it keeps the directory of the ports that programs have bound, by which `localhost` leads to other nodes.
"""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Machine, Record, Send
from nodes.agenda import Arrival
from nodes.faults import Fault, Kill, PowerLoss, Restart
from nodes.world import World
from playground.model import SocketClock, SocketData, SocketEnded, SocketListens, SocketOpened, SocketReset
from playground.serve import HungUp, Written
from playground.system_api import system_of
from playground.usercode.hosts.program.calls import EPOCH
from playground.usercode.hosts.program.cluster import addresses, served
from playground.usercode.hosts.program.disk import JOURNAL, power_loss
from playground.usercode.hosts.program.packets import (
    Dial,
    Dialled,
    Directory,
    Knock,
    LineProbe,
    Listens,
    PortUse,
    Reset,
    ServerAdded,
)
from playground.usercode.hosts.program.time_wait import BusyPorts
from playground.usercode.hosts.program.transport import Transport

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec
    from playground.system_api import Adapter

ROUND_TRIP = 3_000
"""How long a handshake or a reset takes (us). Without it, a client that is refused would try again in no time."""
FIRST_NUMBER = 1_000_001
"""The connections of real clients, if the cluster is also served, count from 1."""


@cache
def _adapter(kind: str) -> Adapter:
    return system_of(kind).load_adapter()


class Wire:
    """One connection, from the program of `dial.caller` on the node `client`."""

    def __init__(self, number: int, client: str, dial: Dial, program: Machine | None) -> None:
        self.number = number
        self.client = client
        self.dial = dial
        self.program = program
        self.server: Machine | None = None
        self.gateway: Machine | None = None
        """The connection ends with any of these three machines. The last two are None until it is open."""
        self.to_server: list[Record] = []
        self.to_program: list[Record] = []
        self.is_broken = False
        self.is_half_open = False
        """Whether it is broken, and the program has not been told."""
        self.known_nodes = 0
        """How many nodes there were when its gateway and its program were last told of the servers."""


class Switchboard:
    """A world's `Wiring`. It also tells the disks of programs when their node has lost power."""

    def __init__(self, world: World, spec: Spec) -> None:
        self.services: list[str] = []
        """The services that run programs."""
        self.lifelike: list[str] = []
        """The services that run programs with `real_connections`."""
        self.dialled: dict[str, None] = {}
        """The services to which a program has tried to connect."""
        self._ended: dict[str, tuple[int, bool]] = {}
        """By node: the last life that a fault has ended, and whether that was a power loss."""
        self._world = world
        self._clients = spec.clients
        self._first_servers = spec.nodes
        self._kinds = {service.name: service.kind for service in spec.services}
        self._ports = {name: port for port, (name, _) in served(spec).items()}
        routed = (service for service in spec.services if service.name in self._ports and _adapter(service.kind).route)
        self.needs_every_server = any(system_of(each.kind).fault_model.budget(each.settings) == 0 for each in routed)
        """Whether the one address of a service leads nowhere while a server is dead."""
        self._wires: dict[int, Wire] = {}
        self._introduced: dict[tuple[str, str], Machine] = {}
        """By node and service: the last gateway that was told of the date."""
        self._next = FIRST_NUMBER
        self._ports_of_programs: dict[str, dict[tuple[str, int, bool], str]] = {}
        """By service, and by address, port and whether it is for TCP: the node that has last bound it."""
        self._informed: dict[tuple[str, str], Machine] = {}
        """By node and service: the machine that knows these ports."""
        self._busy: dict[str, dict[str, BusyPorts]] = {}
        """By node and service."""

    def carry(self, node: str, message: Record) -> None:
        """Take what a program or a gateway on this node has written to a connection."""
        if type(message) is Dial:
            wire = self._wires[self._next] = Wire(self._next, node, message, self._world.machine(node, message.caller))
            self._next += 1
            self.dialled[message.service] = None
        elif type(message) is Knock:
            self._refuse_if_killed(node, message)
            return
        elif type(message) is Listens:
            self._register(node, message)
            return
        elif type(message) is PortUse:
            self._busy.setdefault(node, {}).setdefault(message.service, BusyPorts()).take(message, self._world.now)
            return
        elif (found := self._wires.get(getattr(message, "connection", 0))) is not None:
            wire = found
            is_from_program = type(message) in (SocketData, SocketEnded, SocketReset, LineProbe)
            (wire.to_server if is_from_program else wire.to_program).append(message)
        else:
            return
        self._follow(wire)

    def follow(self, fault: Fault | None) -> None:
        """Act on a change of nodes or links."""
        if isinstance(fault, Kill | PowerLoss | Restart):
            self._end_life(fault)
            self._keep_ports_busy(fault)
        for wire in list(self._wires.values()):
            self._follow(wire)
        self._hand_out_directories()
        if type(fault) is PowerLoss:
            node = self._world.node(fault.node)
            for service in self.services:
                if (service, JOURNAL) in node.disk.durable.journals:
                    node.disk.durable.do(service, power_loss(f"{self._world.seed} {node.name} {node.life}"))

    def _register(self, node: str, listens: Listens) -> None:
        ports = self._ports_of_programs.setdefault(listens.service, {})
        if ports.get(address := (listens.address, listens.port, listens.is_tcp)) != node:
            ports[address] = node
            self._informed.clear()
            self._hand_out_directories()

    def _hand_out_directories(self) -> None:
        for service, ports in self._ports_of_programs.items():
            for node in self._world.nodes.values():
                machine = node.machines.get(service)
                if machine is not None and self._informed.get((node.name, service)) is not machine:
                    self._informed[node.name, service] = machine
                    directory = Directory(tuple((*address, owner) for address, owner in ports.items()))
                    self._tell(node.name, service, directory)

    def _end_life(self, fault: Kill | PowerLoss | Restart) -> None:
        node = self._world.nodes[fault.node]
        life = node.life - 1 if node.up else node.life
        is_new = life > self._ended.get(node.name, (0, False))[0]
        if is_new or type(fault) is PowerLoss:
            self._ended[node.name] = life, type(fault) is PowerLoss
        if not is_new or type(fault) is PowerLoss:
            return
        for peer in self._world.nodes.values():
            for service, machine in peer.machines.items():
                is_reset = service in self.lifelike or service in self._ports
                if is_reset and isinstance(transport := getattr(machine, "transport", None), Transport):
                    for each in transport.connections.values():
                        if each.peer.node == node.name:
                            reset = Reset(each.peer.port, each.port, each.number)
                            self._world.send_for(node, service, Send(peer.name, reset))

    def _keep_ports_busy(self, fault: Kill | PowerLoss | Restart) -> None:
        if type(fault) is PowerLoss:
            self._busy.pop(fault.node, None)
        for service, ports in self._busy.get(fault.node, {}).items():
            ports.kill(self._world.now)
            for each in ports.remaining(self._world.now) if type(fault) is Restart else ():
                self._tell(fault.node, service, each)

    def _has_no_power(self, name: str) -> bool:
        node = self._world.nodes[name]
        return not node.up and self._ended.get(name) == (node.life, True)

    def _refuse_if_killed(self, caller: str, knock: Knock) -> None:
        node = self._world.nodes.get(knock.node)
        syn = knock.syn
        if node is None or node.up or self._has_no_power(node.name) or self._world.network.blocked(caller, node.name):
            return
        reset = Reset(syn.target_port, syn.source_port, syn.connection)
        self._world.send_for(node, knock.caller, Send(caller, reset))

    def _follow(self, wire: Wire) -> None:
        adapter = _adapter(self._kinds[wire.dial.service])
        if wire.server is None and adapter.route is not None:
            wire.dial = replace(wire.dial, server=adapter.route(self._world, wire.dial.service))
        dial = wire.dial
        client = self._world.nodes[wire.client]
        server = self._world.nodes[dial.server]
        if client.machines.get(dial.caller) is not wire.program:
            del self._wires[wire.number]
            if wire.gateway is not None and wire.gateway is client.machines.get(dial.service):
                self._tell(wire.client, dial.service, SocketReset(wire.number))
            return
        blocked = self._world.network.blocked
        can_send = not blocked(wire.client, dial.server)
        can_hear = not blocked(dial.server, wire.client)
        is_silent = not server.up and dial.caller in self.lifelike and self._has_no_power(dial.server)
        machine = server.machines.get(dial.service)
        gateway = client.machines.get(dial.service)
        if machine is not None and not adapter.is_serving(machine):
            machine = None
        if wire.server is None:
            if can_send and can_hear and not is_silent:
                self._open(wire, machine, gateway)
            return
        if not wire.is_broken and (machine is not wire.server or gateway is not wire.gateway):
            self._break(wire, gateway, is_silent)
        if wire.known_nodes < len(self._world.nodes):
            self._introduce_added_servers(wire)
        if wire.to_server and can_send and not is_silent:
            self._pass_to_server(wire, can_hear, server.paused)
        if wire.to_program and can_hear and not server.paused and not wire.is_half_open:
            self._pass_to_program(wire)

    def _open(self, wire: Wire, machine: Machine | None, gateway: Machine | None) -> None:
        dial = wire.dial
        if machine is None or gateway is None:
            del self._wires[wire.number]
            self._tell(wire.client, dial.caller, Dialled(dial.call, 0), ROUND_TRIP)
            return
        if self._introduced.get((wire.client, dial.service)) is not gateway:
            self._introduced[wire.client, dial.service] = gateway
            self._tell(wire.client, dial.service, SocketClock(EPOCH // 1_000))
            for each in self._first_servers:
                self._tell(wire.client, dial.service, SocketListens(each, self._ports[dial.service]))
        wire.known_nodes = len(self._first_servers) + len(self._clients)
        wire.server = machine
        wire.gateway = gateway
        self._tell(wire.client, dial.service, SocketOpened(wire.number, dial.server, dial.server))
        self._tell(wire.client, dial.caller, Dialled(dial.call, wire.number), ROUND_TRIP)

    def _introduce_added_servers(self, wire: Wire) -> None:
        """The program learns their names before a reply can mention them."""
        names = self._world.names
        service = wire.dial.service
        found = addresses((server for server in names if server not in self._clients), ())
        for each in names[wire.known_nodes :]:
            self._tell(wire.client, wire.dial.caller, ServerAdded(each, found[each]))
            self._tell(wire.client, service, SocketListens(each, self._ports[service]))
        wire.known_nodes = len(names)

    def _break(self, wire: Wire, gateway: Machine | None, is_silent: bool) -> None:
        wire.is_broken = True
        wire.is_half_open = is_silent
        if is_silent:
            wire.to_program.clear()
        wire.to_program.append(SocketReset(wire.number))
        if gateway is wire.gateway:
            self._tell(wire.client, wire.dial.service, SocketReset(wire.number))

    def _pass_to_server(self, wire: Wire, can_hear: bool, is_paused: bool) -> None:
        """The server's operating system answers a keep-alive, even while the process is paused."""
        messages = wire.to_server
        wire.to_server = []
        wire.is_half_open = False
        for each in () if wire.is_broken else messages:
            if type(each) is LineProbe:
                if can_hear:
                    self._tell(wire.client, wire.dial.caller, each, ROUND_TRIP)
            elif is_paused:
                wire.to_server.append(each)
            else:
                self._tell(wire.client, wire.dial.service, each)

    def _pass_to_program(self, wire: Wire) -> None:
        messages = wire.to_program
        wire.to_program = []
        for each in messages:
            # What ends a connection must not overtake the news that it is open.
            self._tell(wire.client, wire.dial.caller, each, 0 if type(each) is Written else ROUND_TRIP)
            if type(each) in (HungUp, SocketReset):
                self._wires.pop(wire.number, None)

    def _tell(self, node: str, service: str, message: Record, delay: int = 0) -> None:
        """The node has mostly just had a turn. A message that arrived before its end would only wait in the inbox."""
        now = self._world.now
        at = max(now + delay, self._world.nodes[node].busy_until)
        self._world.agenda.push(at, Arrival(node, node, service, message, now))


def connect(world: World, service: ServiceSpec, spec: Spec) -> None:
    """Give the world a switchboard, which all its services of programs share."""
    if not isinstance(world.wiring, Switchboard):
        world.wiring = Switchboard(world, spec)
    world.wiring.services.append(service.name)
    if getattr(service.settings, "real_connections", False):
        world.wiring.lifelike.append(service.name)
