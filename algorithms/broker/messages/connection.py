"""The messages of a connection to a broker: Kafka's handshake, and three that stand for TCP in runs without it."""

from __future__ import annotations

from algorithms.broker.messages.header import Request, Response


class ApiVersionsRequest(Request, frozen=True):
    """Opens a connection. The client sends nothing else until it has the answer."""

    channel: str = ""


class ApiVersionsResponse(Response, frozen=True):
    """The connection is open."""

    channel: str = ""


class ConnectionReset(Response, frozen=True):
    """The broker's process has ended, or does not listen yet. `correlation_id` means nothing."""


class Overdue(Request, frozen=True):
    """Asks what has become of the request with this `correlation_id`. It leaves when TCP would retransmit."""


class PacketLost(Response, frozen=True):
    """The broker is not at work on that request. Links keep the order of packets, so it or its answer was lost."""
