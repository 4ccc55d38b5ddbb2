"""Host names and addresses. Nothing outside the cluster has any, so no question reaches a real name server."""

from __future__ import annotations

import _socket
import errno
import os
import platform
from ipaddress import ip_address
from typing import Any

from playground.systems.program.calls import Host, Launch
from playground.systems.program.runtime.scheduler import SCHEDULER
from playground.systems.program.runtime.stand_ins import failure, replace

ANY, LOOPBACK = "0.0.0.0", "127.0.0.1"
BROADCAST = ("<broadcast>", "255.255.255.255")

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

    def begin(self, launch: Launch) -> None:
        self.own, self.addresses, self.has_one_interface = launch.node, {}, launch.is_for_trio
        self._nodes = {alias.lower(): node for alias, node in launch.aliases.items()}
        for node, address in launch.addresses.items():
            self._add(Host(node, address))
        SCHEDULER.handlers[Host] = self._add

    def _add(self, host: Host) -> None:
        self.addresses[host.node] = host.address
        self._nodes |= dict.fromkeys((host.node.lower(), host.address), host.node)

    def address_of(self, host: str | bytes) -> str:
        """The IP address that a name stands for. Raises gaierror."""
        text = os.fsdecode(host).lower().removesuffix(".")
        if text in self._nodes:
            return self.addresses[self._nodes[text]]
        if text in ("", "localhost"):
            return LOOPBACK if text else ANY
        if text in BROADCAST:
            return BROADCAST[1]
        try:
            return str(ip_address(text))
        except ValueError:
            known = ", ".join(self.addresses)
            raise _socket.gaierror(_socket.EAI_NONAME, f'the cluster has no node "{text}"; it has {known}') from None

    def node_at(self, address: str) -> str:
        """The node with this IP address. Raises OSError."""
        if is_loopback(address) or address == ANY:
            return self.own
        if address not in self._nodes:
            raise failure(errno.ENETUNREACH)
        return self._nodes[address]

    def is_private(self, address: str) -> bool:
        """Whether a socket with this address of the node is cut off from the other nodes."""
        return is_loopback(address) and not self.has_one_interface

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
        address = HOSTS.address_of(host)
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
    replace(_socket, "getaddrinfo", _getaddrinfo)
    replace(_socket, "getnameinfo", _getnameinfo)
    replace(_socket, "gethostname", lambda: HOSTS.own)
    replace(_socket, "gethostbyname", lambda host: HOSTS.address_of(host))
    replace(_socket, "gethostbyname_ex", _host_entry)
    replace(_socket, "gethostbyaddr", _host_entry)
    replace(platform, "node", lambda: HOSTS.own)
    if hasattr(os, "uname"):
        real = os.uname()
        replace(os, "uname", lambda: os.uname_result((real[0], HOSTS.own, *real[2:])))
