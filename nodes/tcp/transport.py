"""Opens connections, carries their messages over the links, and ends them.

Each message is an ordinary packet with a sequence number, so every fault of a link acts on it. Handshakes and
acknowledgements are agenda items that no observer sees. While nothing can get lost, there are no acknowledgements.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple, Protocol

from algorithms.connections import Cause, Channel, ChannelOf, Disconnected
from algorithms.machine import Send
from algorithms.units import MS, SECOND
from nodes.agenda import Acknowledgement, AcknowledgementDue, Agenda, Arrival, Handshake, SocketDue, SocketItem, Unmuted
from nodes.draws import Draws
from nodes.losses import IS_DOWN, NO_CONNECTION, SENT_AGAIN
from nodes.network import Link, Network
from nodes.node import Node
from nodes.tcp.recovery import Recovery
from nodes.tcp.socket import Address, Socket

SYN_WAITS = (1, 1, 1, 1, 1, 2, 4, 8, 16, 32, 64)
"""Seconds after each request to connect: `tcp_syn_linear_timeouts` is 4, and `tcp_syn_retries` 6."""
RETRIES = 15
"""`tcp_retries2`: about 15 minutes."""
ORPHAN_RETRIES = 8
"""The same for a socket that its process has closed: about 100 s."""
DELAYED_ACK = 40 * MS
"""`TCP_DELACK_MIN`."""
NO_SEQUENCE = -1
"""The sequence of a reset, which waits for no other packet and is never repeated."""


class TransportEnvironment(Protocol):
    """What TCP needs of the `Environment`."""

    now: int
    agenda: Agenda
    network: Network
    nodes: dict[str, Node]
    draws: Draws | None

    def packet_of(self, source: str, service: str, effect: Send, socket: int = 0, sequence: int = 0) -> Arrival: ...

    def put_on_link(self, link: Link, leaves: int, packets: Sequence[Arrival]) -> None: ...

    def lose(self, packet: Arrival, reason: str) -> None: ...


class Service(NamedTuple):
    """How a service uses TCP."""

    channel_of: ChannelOf
    resets: bool = True
    """Whether the operating system speaks for a process that has ended. If not, that is as silent as a power loss."""


class Transport:
    """The sockets of all nodes. `gateways` have none: they imitate the connections of real clients themselves."""

    def __init__(
        self,
        world: TransportEnvironment,
        services: Mapping[str, Service],
        clients: Collection[str] = (),
        gateways: Collection[str] = (),
        has_timestamps: bool = True,
    ) -> None:
        self._world = world
        self.services = services
        self._clients = dict.fromkeys(clients)
        self._gateways = dict.fromkeys(gateways)
        self._has_timestamps = has_timestamps
        self._count = 0
        self._sockets: dict[int, Socket] = {}
        """By number: the sockets that an operating system knows. The two ends' numbers differ in the last bit."""
        self._in_use: dict[Address, Socket] = {}
        """The sockets into which the processes write."""

    def is_backing_off(self, service: str) -> bool:
        """Whether a connection waits for its timer, although its links and both its processes are there."""
        return any(self.links_in_backoff(service))

    def links_in_backoff(self, service: str) -> Iterator[Link]:
        """Yield the link of each connection that makes `is_backing_off` true."""
        for socket in self._in_use.values():
            if socket.recovery is None and socket.is_connected:  # The meter asks often, and few have lost any.
                continue
            if not socket.has_timed_out or socket.service != service:
                continue
            has_working_links = not (socket.link.loses_packets or socket.other.link.loses_packets)
            if has_working_links and service in self._world.nodes[socket.link.target].machines:
                yield socket.link

    def awaits_late_packet(self, link: Link, service: str) -> bool:
        """Return whether messages have arrived over this link ahead of an earlier one that is late, but not lost."""
        return any(
            socket.early and socket.other.link is link and socket.service == service and not socket.other.missing
            for socket in self._in_use.values()
        )

    def waiting(self) -> list[Arrival]:
        """The messages in the sockets: yet to be sent, to be sent again, or to be read."""
        return [
            packet
            for socket in self._sockets.values()
            for packet in (*socket.unsent, *socket.missing.values(), *socket.early.values(), *socket.unread.values())
        ]

    # ------------------------------------------------------------ sending

    def send(self, node: Node, service: str, effect: Send) -> bool:
        """Put a message into its connection. Returns False if it does not travel by TCP."""
        name = node.name
        target = effect.target
        message = effect.message
        if service not in self.services or target == name:
            return False
        if type(message) is Disconnected:
            if socket := self._in_use.get((service, name, target, message.channel, message.opener)):
                self._close(socket, effect)
            return True
        channel = self.services[service].channel_of(message, name not in self._clients and target not in self._clients)
        socket = self._in_use.get((service, name, target, channel.name, target if channel.is_reply else name))
        if socket is None:
            if name in self._gateways or target in self._gateways or target not in self._world.nodes:
                return False
            if not channel.is_reply:
                socket = self._open(service, name, target, channel)
        world = self._world
        if socket is None or socket.has_ended:
            self._report_loss(world.packet_of(name, service, effect))
            return True
        if channel.mutes:
            socket.other.muting[socket.sent] = True
        packet = world.packet_of(name, service, effect, socket.other.number, socket.sent)
        is_calm = socket.recovery is None and socket.is_connected and socket.link.plain and socket.other.link.plain
        if is_calm and world.draws is None:
            socket.sent += 1
            world.agenda.push(socket.link.plain_arrival_time(service, world.now + node.service_time), packet)
        else:
            self._queue(socket, packet)
        if socket.is_muted:
            self._read_on(socket)
        return True

    def _queue(self, socket: Socket, packet: Arrival) -> None:
        socket.sent += 1
        socket.unsent.append(packet)
        self._flush(socket)

    def _flush(self, socket: Socket) -> None:
        """Send what may leave now, and set the timer."""
        if not socket.is_connected:
            return
        recovery = socket.recovery
        needs_acknowledgements = socket.is_closed or socket.link.is_lossy or socket.other.link.is_lossy
        if needs_acknowledgements or (recovery and (recovery.unacknowledged or socket.link.limit)):
            recovery = socket.expect_losses()
            for segment in [*recovery.sendable(socket.unsent, self._world.now, _merges(socket))]:
                self._transmit(socket, segment.packets)
            self._await_acknowledgement(socket, recovery)
            return
        socket.recovery = socket.due = socket.deadline = None
        unsent = socket.unsent
        socket.unsent = []
        for packet in unsent:
            self._transmit(socket, [packet])

    def _transmit(self, socket: Socket, packets: list[Arrival]) -> None:
        world = self._world
        if world.now - socket.received_at < DELAYED_ACK:
            socket.is_in_dialogue = True
        if socket.acknowledges_at != world.now:
            socket.acknowledges_at = None  # This packet takes the delayed acknowledgement along.
        for packet in packets:
            socket.missing.pop(packet.sequence, None)
        leaves = world.now + world.nodes[socket.link.source].service_time
        world.put_on_link(socket.link, leaves, packets)

    def miss(self, packet: Arrival, reason: str) -> None:
        """A packet has not reached its socket. Its sender will find that out, if it is still there."""
        socket = self._sockets.get(packet.socket ^ 1)
        if packet.sequence == NO_SEQUENCE or (socket is not None and socket.other.has(packet)):
            return
        if socket is None or socket.has_ended:
            self._world.lose(packet, reason)
            return
        if reason in SENT_AGAIN:
            self._world.lose(packet, SENT_AGAIN[reason])
        socket.missing[packet.sequence] = packet
        recovery = socket.expect_losses()
        recovery.adopt(packet, self._world.now)
        self._await_acknowledgement(socket, recovery)

    # ------------------------------------------------------------ receiving

    def read_at_once(self, packet: Arrival) -> bool:
        """`receive` and `read` in one, for a process that is ready. Returns False if the packet needs more."""
        socket = self._sockets.get(packet.socket)
        if socket is None or socket.recovery or socket.other.recovery or socket.early or socket.is_closed:
            return False
        if socket.is_muted or socket.muting or type(packet.message) is Disconnected:
            return False
        if not 0 < packet.sequence == socket.read == socket.expected:
            return False
        socket.read = socket.expected = packet.sequence + 1
        return True

    def receive(self, packet: Arrival) -> Sequence[Arrival]:
        """A packet reaches the operating system. Returns the messages that its process can read now."""
        socket = self._sockets.get(packet.socket)
        if packet.sequence == NO_SEQUENCE:
            return self._break(socket, packet) if socket else ()
        if socket is None or socket.is_closed:
            self._turn_away(packet, socket)
            return ()
        is_in_order = packet.sequence == socket.expected and not socket.early
        if self._has_timestamps:
            socket.note_timestamp(packet, self._world.now)
        readable = socket.put_in_order(packet)
        if socket.other.recovery is not None:
            # Linux waits for a reply that can carry the acknowledgement, unless something is amiss.
            is_first = socket.acknowledges_at in (None, self._world.now + DELAYED_ACK)
            may_wait = is_in_order and is_first and socket.is_in_dialogue
            self._plan_acknowledgement(socket, DELAYED_ACK if may_wait else 0)
        if socket.recovery is not None:
            self._take_acknowledgement(socket, socket.other.acknowledgement())  # Every packet carries one.
        socket.received_at = self._world.now
        return readable

    def _plan_acknowledgement(self, socket: Socket, delay: int) -> None:
        at = self._world.now + delay
        if socket.acknowledges_at != at:
            socket.acknowledges_at = at
            self._world.agenda.push(at, AcknowledgementDue(socket.link.source, socket.service, socket.number))

    def _acknowledge(self, socket: Socket) -> None:
        socket.acknowledges_at = None
        socket.is_in_dialogue = socket.is_in_dialogue and socket.received_at == self._world.now
        if socket.link.lets_through(socket.service, self._world.now):
            self._world.agenda.push(self._world.now + socket.link.one_way, socket.acknowledgement())

    def _take_acknowledgement(self, socket: Socket, ack: Acknowledgement) -> None:
        if socket.is_closed and ack.expected == socket.sent:
            self._forget(socket)
        elif socket.recovery is not None:
            socket.recovery.acknowledge(ack, self._world.now)
            if not socket.recovery.timeouts:
                socket.deadline = None
            self._flush(socket)

    def read(self, packet: Arrival) -> bool:
        """The process comes to a message. Returns False if it does not read from that connection now."""
        socket = self._sockets.get(packet.socket)
        if socket is None or socket.is_closed:
            self._report_loss(packet)
            return False
        if type(packet.message) is Disconnected:
            is_in_use = self._in_use.get(socket.address) is socket
            self._forget(socket)
            return is_in_use
        if packet.sequence == 0 and self._in_use.get(socket.address, socket).number <= socket.number:
            self._in_use[socket.address] = socket  # Replies go to the peer's latest connection.
        if socket.is_muted or packet.sequence > socket.read:
            socket.unread[packet.sequence] = packet
            return False
        socket.read += 1
        socket.is_muted = socket.muting.pop(packet.sequence, False)
        if socket.unread and not socket.is_muted:
            self._read_on(socket)
        return True

    def _read_on(self, socket: Socket) -> None:
        socket.is_muted = False
        if socket.read in socket.unread:
            self._world.agenda.push(self._world.now, Unmuted(socket.link.source, socket.service, socket.number))

    def _turn_away(self, packet: Arrival, closed: Socket | None) -> None:
        """Nobody reads from this connection any more. An operating system that runs answers with a reset."""
        world = self._world
        if closed is not None:
            self._forget(closed)
        self.miss(packet, self._why_lost(packet))
        sender = self._sockets.get(packet.socket ^ 1)
        if sender is not None and self._answers(packet.target, packet.service):
            world.put_on_link(sender.other.link, world.now, (self._notice(sender, "reset"),))

    # ------------------------------------------------------------ connecting

    def _open(self, service: str, name: str, target: str, channel: Channel) -> Socket:
        network = self._world.network
        self._count += 2
        socket = Socket(self._count, service, network.link(name, target), channel, name)
        socket.other = Socket(self._count + 1, service, network.link(target, name), channel, name)
        socket.other.other = socket
        self._sockets[socket.number] = self._in_use[socket.address] = socket
        if channel.connect_timeout:
            socket.deadline = self._world.now + channel.connect_timeout
        self._request_connection(socket)
        return socket

    def _request_connection(self, socket: Socket) -> None:
        now = self._world.now
        service = socket.service
        if socket.link.lets_through(service, now) and socket.other.link.lets_through(service, now):
            self._world.agenda.push(now + socket.round_trip, Handshake(socket.link.source, service, socket.number))
        self._set_timer(socket, now + SYN_WAITS[socket.attempts] * SECOND)

    def _shake_hands(self, socket: Socket) -> Sequence[Arrival]:
        peer = socket.link.target
        if socket.is_connected or not self._answers(peer, socket.service):
            return ()
        if socket.service not in self._world.nodes[peer].machines:
            return self._break(socket, self._notice(socket, "refused"))
        self._sockets[socket.other.number] = socket.other
        socket.is_connected = socket.other.is_connected = True
        socket.deadline = None
        self._flush(socket)
        return ()

    def _answers(self, name: str, service: str) -> bool:
        node = self._world.nodes[name]
        return service in node.machines or (node.has_power and self.services[service].resets)

    # ------------------------------------------------------------ timers

    def do(self, item: SocketItem) -> Sequence[Arrival]:
        """Do an agenda item. Returns what the socket's process can read now."""
        socket = self._sockets.get(item.socket)
        if socket is None or socket.has_ended:
            return ()
        if type(item) is Unmuted:
            return (socket.unread.pop(socket.read),)
        if type(item) is Handshake:
            return self._shake_hands(socket)
        if type(item) is Acknowledgement:
            self._take_acknowledgement(socket, item)
        elif type(item) is AcknowledgementDue:
            if socket.acknowledges_at == self._world.now:
                self._acknowledge(socket)
        elif socket.due == self._world.now:
            socket.due = None
            if self._is_hopeless(socket):
                return self._break(socket, self._notice(socket, "timed out"))
            self._try_again(socket)
        return ()

    def _is_hopeless(self, socket: Socket) -> bool:
        if socket.deadline is not None and socket.deadline <= self._world.now:
            return True
        if socket.recovery is None:
            return socket.attempts + 1 == len(SYN_WAITS)
        return socket.recovery.timeouts >= (ORPHAN_RETRIES if socket.is_closed else RETRIES)

    def _try_again(self, socket: Socket) -> None:
        recovery = socket.recovery
        now = self._world.now
        if recovery is None:
            socket.attempts += 1
            self._request_connection(socket)
            return
        if recovery.may_probe:
            self._transmit(socket, recovery.probe(socket.unsent, now, _merges(socket)).packets)
        else:
            recovery.time_out()
            if socket.deadline is None and socket.channel.user_timeout and socket.opener == socket.link.source:
                socket.deadline = now + socket.channel.user_timeout
        self._flush(socket)

    def _await_acknowledgement(self, socket: Socket, recovery: Recovery) -> None:
        if recovery.unacknowledged:
            # Linux would have measured the time that packets spend in the queue of a limited link.
            queued = max(0, socket.link.sent_until - recovery.waits_since)
            self._set_timer(socket, recovery.due() + queued)
        else:
            socket.due = None

    def _set_timer(self, socket: Socket, due: int) -> None:
        if socket.deadline is not None:
            due = min(due, socket.deadline)
        due = max(due, self._world.now)
        if due != socket.due:
            socket.due = due
            self._world.agenda.push(due, SocketDue(socket.link.source, socket.service, socket.number))

    # ------------------------------------------------------------ ending

    def end_processes(self, node: Node) -> None:
        """Close the sockets of the node's services that no longer run. Without power, they just vanish."""
        for socket in [socket for socket in self._sockets.values() if socket.link.source == node.name]:
            if not self._answers(node.name, socket.service):
                self._forget(socket)
            elif socket.service not in node.machines and not socket.is_closed:
                self._close(socket, Send(socket.link.target, socket.ending("closed")))

    def _close(self, socket: Socket, effect: Send) -> None:
        if socket.has_ended or not socket.is_connected:
            self._forget(socket)
            return
        self._let_go(socket)
        last = self._world.packet_of(socket.link.source, socket.service, effect, socket.other.number, socket.sent)
        self._queue(socket, last)  # The socket lives until that is acknowledged.

    def _notice(self, socket: Socket, cause: Cause) -> Arrival:
        """The packet that tells a socket of its end."""
        effect = Send(socket.link.source, socket.ending(cause))
        return self._world.packet_of(socket.link.target, socket.service, effect, socket.number, NO_SEQUENCE)

    def _break(self, socket: Socket, notice: Arrival) -> Sequence[Arrival]:
        """End a connection at once. Returns the notice, if a process has yet to read it."""
        if socket.is_closed:
            self._forget(socket)
        if socket.is_closed or socket.has_ended:
            return ()
        socket.has_ended = True
        socket.recovery = None
        return (notice,)

    def _let_go(self, socket: Socket) -> None:
        socket.is_closed = True
        if self._in_use.get(socket.address) is socket:
            del self._in_use[socket.address]

    def _forget(self, socket: Socket) -> None:
        self._let_go(socket)
        del self._sockets[socket.number]
        for packet in socket.held_up():
            self._report_loss(packet)

    def _report_loss(self, packet: Arrival) -> None:
        self._world.lose(packet, self._why_lost(packet))

    def _why_lost(self, packet: Arrival) -> str:
        return NO_CONNECTION if self._world.nodes[packet.target].up else IS_DOWN


def _merges(socket: Socket) -> bool:
    """Whether waiting messages may share a packet. A limit and a fault of one kind must see each of them."""
    return not socket.link.limit and not socket.link.kinds
