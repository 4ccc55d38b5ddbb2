"""Host names and addresses. Nothing outside the cluster has any, so no question reaches a real name server."""

from __future__ import annotations

import _socket
import os
import platform
from ipaddress import ip_address
from typing import Any

from playground.usercode.hosts.program.calls import Host, Launch, Neighbours
from playground.usercode.hosts.program.runtime.redirection import REDIRECTION
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import replace

ANY = "0.0.0.0"
LOOPBACK = "127.0.0.1"
BROADCAST = ("<broadcast>", "255.255.255.255")
FIRST_INVENTED = ip_address("10.2.0.1")

Address = tuple[str, int]


class Hosts:
    """The cluster as the node `own` sees it."""

    def __init__(self) -> None:
        self.own = "localhost"
        self.addresses = {self.own: LOOPBACK}
        """By node."""
        self._nodes: dict[str, str] = {}
        """By name in lower case, and by address."""
        self.has_one_interface = False
        """Whether a port is reached at all addresses of the node, to whichever it is bound."""
        self.is_shared = False
        """Whether all programs seem to run on one computer."""
        self.bound: dict[tuple[int, bool], dict[str, str]] = {}
        """On that computer, by port and whether it is for TCP, and by address: the node whose program has bound it."""
        self._senders: dict[int, str] = {}
        """By port: the node whose datagram has last come from there."""
        self._invented: dict[str, str] = {}
        """By a name that a client of a simulated system has asked for, and that no node has: its address."""
        self.asked_as: dict[str, str] = {}
        """By address: the name by which it was last looked up."""

    def begin(self, launch: Launch) -> None:
        self.own = launch.node
        self.addresses = {}
        self.has_one_interface = launch.is_for_trio
        self._nodes = {alias.lower(): node for alias, node in launch.aliases.items()}
        for node, address in launch.addresses.items():
            self._add(Host(node, address))
        self.is_shared = launch.one_host
        SCHEDULER.handlers[Host] = self._add

    def meet(self, neighbours: Neighbours) -> None:
        for address, port, is_tcp, node in neighbours.ports:
            self.bound.setdefault((port, is_tcp), {})[address] = node

    @property
    def name(self) -> str:
        """The own host name."""
        return "localhost" if self.is_shared else self.own

    @property
    def address(self) -> str:
        """The own address, as other programs see it."""
        return LOOPBACK if self.is_shared else self.addresses[self.own]

    def _add(self, host: Host) -> None:
        self.addresses[host.node] = host.address
        self._nodes |= dict.fromkeys((host.node.lower(), host.address), host.node)

    def address_of(self, host: str | bytes, port: int = 0) -> str:
        """The IP address that a name stands for, if the caller wants to connect to `port` there. Raises gaierror."""
        text = os.fsdecode(host).lower().removesuffix(".")
        if (address := self._look_up(text, port)) != text:
            self.asked_as[address] = text
        return address

    def _look_up(self, text: str, port: int) -> str:
        if text in self._nodes:
            return self.addresses[self._nodes[text]]
        if text in ("", "localhost"):
            return LOOPBACK if text else ANY
        if text in BROADCAST:
            return BROADCAST[1]
        try:
            return str(ip_address(text))
        except ValueError:
            if REDIRECTION.usual_port(port):
                return self._invented.setdefault(text, str(FIRST_INVENTED + len(self._invented)))
            known = ", ".join(self.addresses)
            raise _socket.gaierror(_socket.EAI_NONAME, f'the cluster has no node "{text}"; it has {known}') from None

    def node_at(self, address: str) -> str:
        """The node with this IP address; empty if there is none."""
        return self.own if is_loopback(address) or address == ANY else self._nodes.get(address, "")

    def neighbour_at(self, address: str, port: int, is_tcp: bool) -> str:
        """The node whose program is at this port of the shared computer; empty if there is none."""
        owners = self.bound.get((port, is_tcp), {})
        if not is_loopback(address) and address != ANY:
            return owners.get(address, "")
        found = owners.get(LOOPBACK if address == ANY else address) or owners.get(ANY)
        return found or ("" if is_tcp else self._senders.get(port, ""))

    def source(self, node: str, port: int, is_tcp: bool) -> Address:
        """Where a connection or a datagram of another node seems to come from."""
        if not self.is_shared:
            return self.addresses.get(node, ANY), port
        if not is_tcp:
            self._senders[port] = node
        owners = self.bound.get((port, is_tcp), {})
        return next((address for address in owners if owners[address] == node and address != ANY), LOOPBACK), port

    def may_bind(self, address: str) -> bool:
        """The shared computer has whichever address of a local network the programs expect."""
        is_own = address in (ANY, self.addresses[self.own]) or is_loopback(address)
        return is_own or (self.is_shared and ip_address(address).is_private)

    def may_pick(self, port: int, is_tcp: bool) -> bool:
        """Whether a free port can be this one. On the shared computer, no other node picks the same."""
        if not self.is_shared:
            return True
        nodes = list(self.addresses)
        return nodes[port % len(nodes)] == self.own and (port, is_tcp) not in self.bound

    def is_private(self, address: str) -> bool:
        """Whether a socket with this address of the node is cut off from the other nodes."""
        return is_loopback(address) and not self.has_one_interface and not self.is_shared

    def name_of(self, address: str) -> str:
        return "localhost" if is_loopback(address) else self._nodes.get(address, address)


HOSTS = Hosts()


def is_loopback(address: str) -> bool:
    return address.startswith("127.")


def _getaddrinfo(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> Any:
    if host is None:
        usual = ("::", "::1") if family == _socket.AF_INET6 else (ANY, LOOPBACK)
        address = usual[0] if flags & _socket.AI_PASSIVE else usual[1]
    else:
        address = HOSTS.address_of(host, _port_of(port))
    own = _socket.AF_INET6 if ":" in address else _socket.AF_INET
    if family not in (0, own) or (host and flags & _socket.AI_NUMERICHOST and address != os.fsdecode(host)):
        raise _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
    place = (address, _port_of(port)) if own == _socket.AF_INET else (address, _port_of(port), 0, 0)
    name = HOSTS.name_of(address) if flags & _socket.AI_CANONNAME else ""
    kinds = (_socket.SOCK_STREAM, _socket.IPPROTO_TCP), (_socket.SOCK_DGRAM, _socket.IPPROTO_UDP)
    return [(own, kind, protocol, name, place) for kind, protocol in kinds if type in (0, kind)]


def _port_of(port: int | str | bytes | None) -> int:
    if port is None or isinstance(port, int) or port.isdigit():
        return int(port or 0)
    try:
        return _socket.getservbyname(os.fsdecode(port))
    except OSError:
        raise _socket.gaierror(_socket.EAI_SERVICE, "Servname not supported for ai_socktype") from None


def _getnameinfo(address: Address, flags: int) -> tuple[str, str]:
    return address[0] if flags & _socket.NI_NUMERICHOST else HOSTS.name_of(address[0]), str(address[1])


def _host_entry(host: str) -> tuple[str, list[str], list[str]]:
    address = HOSTS.address_of(host)
    return HOSTS.name_of(address), [], [address]


def install() -> None:
    SCHEDULER.handlers[Neighbours] = HOSTS.meet  # They come with the first question, before `begin`.
    replace(_socket, "getaddrinfo", _getaddrinfo)
    replace(_socket, "getnameinfo", _getnameinfo)
    replace(_socket, "gethostname", lambda: HOSTS.name)
    replace(_socket, "gethostbyname", lambda host: HOSTS.address_of(host))
    replace(_socket, "gethostbyname_ex", _host_entry)
    replace(_socket, "gethostbyaddr", _host_entry)
    replace(platform, "node", lambda: HOSTS.name)
    if hasattr(os, "uname"):
        real = os.uname()
        replace(os, "uname", lambda: os.uname_result((real[0], HOSTS.name, *real[2:])))
