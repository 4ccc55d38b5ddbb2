"""Keeps the network from repeating requests, or notes when it has.

Maelstrom's network never duplicates a message. Servers can be asked to cope with copies of each other's messages, but
its workloads give them no duty to recognise a client's request, and its services have no means to.
"""

from collections import Counter

from algorithms.maelstrom.protocol import Message, Numbered
from playground.io import brief
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings


class Delivery:
    """The requests that one node sends and receives, in all its lives."""

    def __init__(self, name: str, settings: MaelstromSettings) -> None:
        self._name = name
        self._numbers = settings.duplicates == "never"
        self._sent = 0
        self._received: dict[tuple[str, int], None] = {}
        self._arrivals: Counter[tuple[str, str, str]] = Counter()
        self.repeated: list[str] = []
        """A clause for each request that was delivered more than once."""

    def outgoing(self, request: Message) -> Message:
        """The request as it crosses the network."""
        if not self._numbers:
            return request
        self._sent += 1
        return Numbered(request.type_name, request.text, request.src, request.dest, self._sent)

    def accepts(self, source: str, request: Message) -> bool:
        """Take a request from the node `source`. Returns False if it is a copy that must be dropped."""
        if isinstance(request, Numbered):
            is_new = (source, request.number) not in self._received
            self._received[source, request.number] = None
            return is_new
        sender = request.src or source
        receiver = request.dest or self._name
        self._arrivals[sender, receiver, request.text] += 1
        if self._arrivals[sender, receiver, request.text] == 2:
            self.repeated.append(f"{sender}'s request {brief(request.text, 100)} was delivered twice to {receiver}")
        return True
