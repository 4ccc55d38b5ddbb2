"""The TCP ports in front of a session's servers, and the sockets of their clients.

A port does what its server's would: it refuses while the server is down, and its bytes wait while the server is paused
or cut off. Nothing here blocks or starts a thread, so the screen's event loop can drive it as well as a plain loop. For
the same reason it uses `selectors`: the one Trio run that a thread can have keeps virtual time.
"""

from __future__ import annotations

import errno
import ipaddress
import os
import selectors
import socket
import struct
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from algorithms.machine import Answer, Machine
from nodes.observation import Observation, Turn, Watch
from playground.cluster import Session
from playground.io import BadInput, peak_memory
from playground.model import SocketClock, SocketData, SocketEnded, SocketEvent, SocketListens, SocketOpened, SocketReset
from playground.serve.gateway import OUTSIDE, Aborted, Gateway, HungUp, Written
from playground.serve.peers import CHUNK, Peer, Port

LOOPBACK = "127.0.0.1"
LAST_PORT = 65_535

PORTION = 1_024
"""The bytes that are read at once from a connection that is rationed."""

BACKLOG = 1_000
"""Events that may wait for a gateway's slow node before nothing more is read."""

NO_LINGER = struct.pack("ii" if os.name == "posix" else "HH", 1, 0)
"""With this option, closing a socket sends a reset."""

TAKEN = (errno.EADDRINUSE, errno.EACCES)
"""Errors after which the next port is tried. Windows gives the second for the ranges that Hyper-V and WSL reserve."""

MOST_EXPLAINED = 20
"""How many different reasons for closing a connection are given as notices. The event log has them all."""


class Limits(NamedTuple):
    """What real clients may cost. The adapters limit the size of a request and the number under way."""

    connections: int = 500
    unsent: int = 32 << 20
    """Bytes that may wait for one client to read them."""
    memory: int = 256 << 20
    """Bytes in the buffers of all connections, in both directions. Beyond that, the largest is cut off."""
    patience: float = 30.0
    """Seconds for which a client may read nothing of what waits for it."""
    allowance: int = 64 << 20
    """Bytes that one connection may send at full speed. All of them stay in the run, so the rest is rationed."""
    ration: int = 16 << 10
    """Bytes a second that are read from a rationed connection."""
    run: int = 2 << 30
    """Bytes by which the run may grow, with its stores, its history and its recording.

    From half of that on, every connection is rationed, so that a flood gains nothing by connecting again. Beyond all of
    it, the ports close.
    """


class Binding(NamedTuple):
    """Where the ports are. `port` is the first; 0 lets the system choose, None takes each protocol's usual ones."""

    host: str = LOOPBACK
    port: int | None = 0

    @property
    def warning(self) -> str:
        """A sentence if other computers can reach the ports."""
        if ipaddress.ip_address(self.host).is_loopback:
            return ""
        return f"Warning: no authentication. Anybody who reaches {self.host} can read and change all data."


class Ports:
    """Listens for real clients, and passes their bytes to the session and back.

    Call `exchange` whenever the world has run on, and `close` in the end. Raises BadInput if a port is taken.

    `notice` gets a sentence whenever a client is slowed, cut off or turned away.
    """

    def __init__(self, session: Session, binding: Binding, limits: Limits, notice: Callable[[str], None]) -> None:
        self.session = session
        self.limits = limits
        self.notice = notice
        self.ports: dict[tuple[str, str, str], Port] = {}
        """By client node, service and server."""
        self.peers: dict[int, Peer] = {}
        self.accepted = 0
        """How many connections there have been."""
        self.gateways: list[tuple[str, Gateway[Any]]] = []
        """Every gateway that there has been, with its service. A client node gets a new one at each boot."""
        self._recorded = 0
        self._first_memory = peak_memory()
        self._is_half_full = self._is_full = False
        self._epoch = 0
        self.binding = binding
        self._explained: list[str] = []
        self._selector = selectors.DefaultSelector()
        self._writing: dict[int, Peer] = {}
        self._waiting: dict[int, Peer] = {}
        """The peers that are not read for now."""
        self._nodes = self._unweighed = 0
        session.world.add_observer(Watch(self._observe, nodes=session.spec.gateways))
        try:
            self._add_ports()
        except BadInput:
            self.close()
            raise
        self._follow_world()

    def of(self, service: str, client: str = "") -> list[Port]:
        """The ports of a service's servers, for one client node or the first."""
        client = client or self.session.spec.gateways[0]
        return [port for port in self.ports.values() if (port.client, port.service) == (client, service)]

    def groups(self) -> dict[str, list[Port]]:
        """The ports by service, and by client node if there are several: `raft`, or `raft from c2`."""
        found: dict[str, list[Port]] = {}
        for each in self.ports.values():
            title = f"{each.service} from {each.client}" if len(self.session.spec.gateways) > 1 else each.service
            found.setdefault(title, []).append(each)
        return found

    def listed(self) -> list[dict[str, str]]:
        """A row for each port, for JSON."""
        return [
            {"service": port.service, "server": port.server, "client": port.client, "address": str(port)}
            for port in self.ports.values()
        ]

    def variables(self) -> dict[str, str]:
        """The addresses as environment variables. Those of a protocol are for the first service that speaks it."""
        found: dict[str, str] = {}
        for title, group in self.groups().items():
            service = group[0].service
            addresses = [str(each) for each in group]
            own = {f"PLAYGROUND_{it.upper().replace(' ', '_')}_HOSTS": ",".join(addresses) for it in (service, title)}
            for name, value in (self.session.system(service).load_adapter().environment(addresses) | own).items():
                found.setdefault(name, value)
        return found

    def exchange(self) -> None:
        """Send what the gateways have written, and hand them what has arrived, at the world's present instant."""
        for peer in list(self._writing.values()):
            self._send(peer)
        self._follow_world()
        for peer in [each for each in self._waiting.values() if not each.must_wait]:
            self._watch(self._waiting.pop(peer.number).socket, partial(self._read, peer))
        for key, _ in self._selector.select(0) if self._selector.get_map() else ():
            key.data()
        self._limit_memory()
        self._point_to_larger()

    def wait(self, seconds: float) -> None:
        """Sleep until a socket has something, for this long at most."""
        if self._selector.get_map():
            self._selector.select(seconds)
        else:
            time.sleep(seconds)

    def close(self) -> None:
        """Close all sockets. The gateways are not told, because the run may have failed; see `hang_up`."""
        self.session.world.remove_observer(self._observe)
        for peer in list(self.peers.values()):
            self._forget(peer)
        for port in self.ports.values():
            if port.socket is not None:
                port.socket.close()
        self._selector.close()

    def hang_up(self) -> None:
        """End every connection."""
        for peer in list(self.peers.values()):
            self._reset(peer)

    def _feed(self, port: Port, event: SocketEvent) -> None:
        self._recorded += len(self.session.feed(port.client, port.service, event).text)

    def _tell_date(self, port: Port) -> None:
        epoch = (time.time_ns() // 1_000 - self.session.world.now) // 1_000
        self._epoch = self._epoch or epoch
        if port.gateway is not None and (due := port.gateway.epoch_due(self._epoch, epoch)):
            self._feed(port, SocketClock(due))

    def _watch(self, watched: socket.socket, on_ready: Callable[[], None]) -> None:
        self._selector.register(watched, selectors.EVENT_READ, on_ready)

    def _ignore(self, watched: socket.socket) -> None:
        with suppress(KeyError):
            self._selector.unregister(watched)

    # ------------------------------------------------------------ ports

    def _add_ports(self) -> None:
        """Give a port to every server that has none."""
        spec = self.session.spec
        world = self.session.world
        self._nodes = len(world.nodes)
        services = [service.name for service in spec.services if self.session.system(service.name).adapter]
        self._adapters = {service: self.session.system(service).load_adapter() for service in services}
        servers = [name for name in world.names if name not in spec.clients]
        for key in (
            (client, service, server) for client in spec.gateways for service in services for server in servers
        ):
            if key not in self.ports:
                port = self.ports[key] = Port(*key, self._bind(key[1]))
                if port.server not in spec.nodes:
                    self.notice(f"{port.service} on {port.server} has the port {port}")

    def _bind(self, service: str) -> socket.socket:
        host, first = self.binding
        why = "there is no such port"
        for number in self._numbers(service):
            try:
                return _bound(host, number)
            except OSError as error:
                why = f"port {number}: {error.strerror or error}"
                if first is not None or error.errno not in TAKEN:
                    break
        raise BadInput(f"cannot listen at {host}, {why}; --host and --port choose others, --port 0 any free ones")

    def _numbers(self, service: str) -> Iterator[int]:
        first = self.binding.port
        if first is None:
            first = self.session.system(service).load_adapter().port
        taken = [port.address[1] for port in self.ports.values()]
        return (number for number in range(first, LAST_PORT + 1) if number not in taken)

    def _follow_world(self) -> None:
        world = self.session.world
        if len(world.nodes) > self._nodes:
            try:
                self._add_ports()
            except BadInput as error:
                self.notice(str(error))
        self._limit_run()
        is_full = self._is_full
        for port in self.ports.values():
            client = world.nodes[port.client]
            server = world.nodes[port.server]
            there = world.network.link(port.client, port.server)
            back = world.network.link(port.server, port.client)
            is_running = not (client.paused or server.paused)
            port.can_read = is_running and not (there.cut or there.parted) and len(client.inbox) < BACKLOG
            port.can_write = is_running and not (back.cut or back.parted)
            gateway = client.machines.get(port.service)
            machine = None if is_full else server.machines.get(port.service)
            if machine is not None and not self._adapters[port.service].is_serving(machine):
                machine = None
            if gateway is not port.gateway or machine is not port.machine:
                self._change_machines(port, gateway, machine)
        for port in self.ports.values():
            target = self._target(port)
            if port.is_listening != (target.gateway is not None and target.machine is not None):
                self._switch(port)

    def _target(self, port: Port) -> Port:
        """The port whose server gets the new connections of this one."""
        route = self._adapters[port.service].route
        return (
            self.ports.get((port.client, port.service, route(self.session.world, port.service)), port)
            if route
            else port
        )

    def _change_machines(self, port: Port, gateway: Machine | None, machine: Machine | None) -> None:
        assert gateway is None or isinstance(gateway, Gateway), f"{port.client} has no gateway to {port.service}."
        for peer in [peer for peer in self.peers.values() if peer.port is port]:
            if peer.connection is not None:
                peer.connection.progress.is_broken = True
            self._reset(peer)
        if gateway not in (None, port.gateway):
            self._feed(port, SocketListens(port.server, port.address[1]))
        if gateway is not None and not any(candidate is gateway for _, candidate in self.gateways):
            self.gateways.append((port.service, gateway))
        port.gateway = gateway
        port.machine = machine

    def _switch(self, port: Port) -> None:
        """Begin or cease to listen. If another program has taken the number meanwhile, the next exchange retries."""
        with suppress(OSError):
            if port.is_listening and port.socket is not None:
                self._ignore(port.socket)
                port.socket.close()
                port.socket = None
                port.is_listening = False
                port.socket = _bound(*port.address)
            else:
                port.socket = port.socket or _bound(*port.address)
                port.socket.listen(self.limits.connections)
                self._watch(port.socket, partial(self._accept, port, port.socket))
                port.is_listening = True

    # ------------------------------------------------------------ connections

    def _accept(self, port: Port, listener: socket.socket) -> None:
        with suppress(OSError):
            for _ in range(self.limits.connections):
                accepted, _address = listener.accept()
                if len(self.peers) < self.limits.connections:
                    self._welcome(self._target(port), accepted)
                else:
                    accepted.close()
                    self.notice(f"a client is turned away: {self.limits.connections} connections are the limit")

    def _welcome(self, port: Port, accepted: socket.socket) -> None:
        accepted.setblocking(False)
        with suppress(OSError):  # macOS refuses this if the client has gone already.
            accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.accepted += 1
        opened = SocketOpened(self.accepted, port.server, accepted.getsockname()[0])
        peer = self.peers[self.accepted] = Peer(self.accepted, port, accepted)
        self._watch(accepted, partial(self._read, peer))
        self._tell_date(port)
        self._feed(port, opened)

    def _read(self, peer: Peer) -> None:
        if peer.must_wait:
            self._ignore(peer.socket)
            self._waiting[peer.number] = peer
            if not peer.port.can_read and (connection := peer.connection) is not None:
                connection.progress.block(connection.under_way, self.session.world.now)
            return
        is_rationed = self._is_half_full or peer.received > self.limits.allowance
        try:
            data = peer.socket.recv(PORTION if is_rationed else CHUNK)
        except BlockingIOError:
            return
        except OSError:
            self._reset(peer)
            return
        peer.received += len(data)
        if is_rationed:
            peer.next_portion = time.monotonic() + len(data) / self.limits.ration
        elif peer.received > self.limits.allowance:
            self.notice(f"{peer} has sent {self.limits.allowance:,} bytes, and is {self._slowed}")
        if not data:
            self._ignore(peer.socket)
        if not peer.is_hung_up:
            self._unweighed += len(data)
            self._tell_date(peer.port)
            self._feed(peer.port, SocketData(peer.number, data) if data else SocketEnded(peer.number))

    def _observe(self, seen: Observation) -> None:
        """Collect what the gateways write. An observer must not change the world, so the sending comes later."""
        for effect in seen.effects if type(seen) is Turn else ():
            if type(effect) is not Answer or effect.request_id != OUTSIDE:
                continue
            result = effect.result
            if isinstance(result, (Written, HungUp)) and (peer := self.peers.get(result.connection)):
                self._writing[peer.number] = peer
                if isinstance(result, HungUp):
                    peer.is_hung_up = True
                    self._explain(peer, result.why)
                elif len(peer.unsent) <= self.limits.unsent:
                    peer.unsent += result.data
                    self._unweighed += len(result.data)
            elif isinstance(result, Aborted) and (peer := self.peers.get(result.connection)):
                with suppress(OSError):
                    peer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)

    def _explain(self, peer: Peer, why: str) -> None:
        """Say why a gateway has refused a client, but each reason only once, because clients try again and again."""
        if why and why not in self._explained and len(self._explained) < MOST_EXPLAINED:
            self._explained.append(why)
            self.notice(f"{peer} is closed: {why}")

    def _point_to_larger(self) -> None:
        """Say once that a request which is not served here is served by another system."""
        for service, gateway in self.gateways:
            larger = self._adapters[service].larger.replace("_", "-")
            needed = next((name for name, is_optional in gateway.unserved if not is_optional), "")
            if larger and needed and larger not in self._explained:
                self._explained.append(larger)
                self.notice(f'a client has sent {needed}, which {service} lacks; try "playground serve {larger}"')

    def _send(self, peer: Peer) -> None:
        if len(peer.unsent) > self.limits.unsent:
            self._cut_off(peer, f"more than {self.limits.unsent:,} bytes wait for it to read them")
            return
        if not peer.port.can_write:
            return
        try:
            del peer.unsent[: peer.socket.send(peer.unsent)]
            peer.stuck_since = None
            peer.sent_at = time.monotonic()
        except BlockingIOError:
            peer.stuck_since = peer.stuck_since or time.monotonic()
            if time.monotonic() - peer.stuck_since >= self.limits.patience:
                self._cut_off(peer, f"it has read nothing for {self.limits.patience:g} s")
        except OSError:
            self._reset(peer)
        else:
            if not peer.unsent:
                del self._writing[peer.number]
                if peer.is_hung_up:
                    self._forget(peer)

    @property
    def _slowed(self) -> str:
        return f"slowed to {self.limits.ration:,} bytes a second"

    def _limit_run(self) -> None:
        grown = max(self._recorded, peak_memory() - self._first_memory)
        limit = self.limits.run
        if grown > limit and not self._is_full:
            self._is_half_full = self._is_full = True
            self.notice(f"the run has grown by {limit:,} bytes of memory, so the ports close")
        elif grown > limit // 2 and not self._is_half_full:
            self._is_half_full = True
            self.notice(f"the run has grown by {limit // 2:,} bytes of memory, so each connection is {self._slowed}")

    def _limit_memory(self) -> None:
        """Adding up all buffers takes time, so it is done only when they may have grown by a tenth of the limit."""
        if self._unweighed < self.limits.memory // 10:
            return
        self._unweighed = 0
        sizes = sorted((len(peer.unsent) + peer.buffered, peer.number) for peer in self.peers.values())
        while sum(size for size, _ in sizes) > self.limits.memory:
            why = f"all connections together buffer more than {self.limits.memory:,} bytes, and this one the most"
            self._cut_off(self.peers[sizes.pop()[1]], why)

    def _cut_off(self, peer: Peer, why: str) -> None:
        self.notice(f"{peer} is cut off: {why}")
        self._reset(peer)

    def _reset(self, peer: Peer) -> None:
        self._forget(peer)
        if not peer.is_hung_up:
            self._feed(peer.port, SocketReset(peer.number))

    def _forget(self, peer: Peer) -> None:
        for peers in (self.peers, self._writing, self._waiting):
            peers.pop(peer.number, None)
        self._ignore(peer.socket)
        peer.socket.close()


def _bound(host: str, port: int) -> socket.socket:
    """A socket that has this address and does not listen yet. Raises OSError."""
    bound = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    try:
        if os.name == "posix":  # On Windows the option would take over the port of another program.
            bound.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        bound.setblocking(False)
        bound.bind((host, port))
    except OSError:
        bound.close()
        raise
    return bound
