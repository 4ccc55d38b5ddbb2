"""A port in front of a simulated server, and the socket of a real client that has connected to it."""

import socket
import time
from typing import Any

from algorithms.machine import Machine
from playground.serve.gateway import Connection, Gateway

CHUNK = 32_768
"""Bytes that are read from one socket at once. In base64 they fit into a line of the command language."""


class Port:
    """The port of one server of one service, for the real clients of one client node."""

    def __init__(self, client: str, service: str, server: str, bound: socket.socket) -> None:
        self.client = client
        self.service = service
        self.server = server
        self.socket: socket.socket | None = bound
        """It stays bound while the port refuses, so that no other program gets the number."""
        self.address: tuple[str, int] = bound.getsockname()[:2]
        self.is_listening = False
        self.can_read = self.can_write = False
        """Whether the simulated server would get bytes now, and whether its bytes would arrive."""
        self.gateway: Gateway[Any] | None = None
        self.machine: Machine | None = None
        """The server's. The port's connections end with this machine, or with that gateway."""

    def __str__(self) -> str:
        host, port = self.address
        return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


class Peer:
    """The socket of one real client."""

    def __init__(self, number: int, port: Port, accepted: socket.socket) -> None:
        self.number = number
        self.port = port
        self.socket = accepted
        self.unsent = bytearray()
        self.stuck_since: float | None = None
        """Since when it has read nothing of what waits for it, by the monotonic clock."""
        self.sent_at = time.monotonic()
        """When it last got something."""
        self.received = 0
        self.next_portion = 0.0
        """When it is read again if it is rationed, by the monotonic clock."""
        self.is_hung_up = False
        """Whether the gateway has ended the connection. What it wrote before is still sent."""

    def __str__(self) -> str:
        return f"connection {self.number} to {self.port.service} on {self.port.server}"

    @property
    def connection(self) -> Connection | None:
        """What the gateway knows of it."""
        return self.port.gateway.connections.get(self.number) if self.port.gateway else None

    @property
    def timeout(self) -> int:
        """The timeout of its session, microseconds; 0 without one."""
        return self.connection.timeout if self.connection else 0

    @property
    def buffered(self) -> int:
        """Bytes of requests that the gateway has not taken yet."""
        return len(self.connection.buffer) if self.connection else 0

    @property
    def must_wait(self) -> bool:
        """Whether its bytes stay in the socket. A busy connection is read a little further, to notice its end."""
        gateway = self.port.gateway
        if gateway is None or not self.port.can_read or self.next_portion > time.monotonic():
            return True
        if (connection := self.connection) is None or len(connection.buffer) < CHUNK:
            return False
        return gateway.is_busy(connection) or connection.delayed is not None
