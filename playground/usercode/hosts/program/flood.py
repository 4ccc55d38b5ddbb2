"""Notices messages that multiply, as in gossip that forwards what it has seen. Such a run would never reach its end."""

from collections import Counter
from collections.abc import Sequence

from algorithms.units import SECOND
from playground.io import TooManyMessages, brief
from playground.usercode.hosts.program.calls import Accepted, Bytes, Call, Connect, News, Packet
from playground.usercode.hosts.program.failures import sentence

SURPLUS = 5_000
"""How many more messages than it gets a program may send in reaction to them, in a virtual second."""
ONE_WAY = 20
"""The factor for a program whose messages do not come back, such as a server that passes news on to subscribers."""
FEEDBACK = 50
"""They come back if it gets one message from their receivers for so many of the surplus."""


class Flood:
    """Counts each destination once in a turn, so that neither a bulk transfer nor a busy server is a flood."""

    def __init__(self) -> None:
        self._second = self._surplus = 0
        self._peers: dict[int, str] = {}
        """By stream: the node at its other end."""
        self._senders = Counter[str]()
        """The nodes that it has received from in this second."""
        self._receivers = set[str]()
        """The nodes that it has sent to in this second."""

    def failure_after(self, now: int, news: Sequence[News], calls: Sequence[Call]) -> str:
        """Take a turn. The result is empty unless the program must end."""
        if len(news) == len(calls) == 1 and type(news[0]) is type(calls[0]):
            return ""  # Most turns answer one message with one.
        self._peers |= {piece.stream: piece.node for piece in (*news, *calls) if isinstance(piece, (Accepted, Connect))}
        received = [piece for piece in news if isinstance(piece, (Bytes, Packet))]
        if not received:
            return ""
        if now // SECOND != self._second:
            self._second = now // SECOND
            self._surplus = 0
            self._senders.clear()
            self._receivers.clear()
        sent = [call for call in calls if isinstance(call, (Bytes, Packet))]
        destinations = {call.stream if isinstance(call, Bytes) else (call.node, call.peer_port) for call in sent}
        self._surplus += len(destinations) - len(received)
        self._senders.update(map(self._peer, received))
        self._receivers.update(map(self._peer, sent))
        if self._surplus <= SURPLUS or not sent or self._surplus <= (limit := self._limit()):
            return ""
        example = brief(sent[-1].data.decode(errors="replace").strip(), 80)
        return sentence(TooManyMessages(f"it sent {limit:,} more than it got within a second, such as {example}"))

    def _peer(self, message: Bytes | Packet) -> str:
        return self._peers.get(message.stream, "") if isinstance(message, Bytes) else message.node

    def _limit(self) -> int:
        returned = sum(count for node, count in self._senders.items() if node in self._receivers)
        return SURPLUS if returned * FEEDBACK >= SURPLUS else ONE_WAY * SURPLUS
