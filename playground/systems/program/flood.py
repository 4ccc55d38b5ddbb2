"""Notices messages that multiply, as in gossip that forwards what it has seen. Such a run would never reach its end."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.units import SECOND
from playground.io.escaping import brief
from playground.io.run_limits import TooManyMessages
from playground.systems.program.calls import Bytes, Call, News, Packet
from playground.systems.program.failures import sentence

SURPLUS = 5_000
"""How many more messages than it gets a program may send in reaction to them, in a virtual second."""


class Flood:
    """Counts each destination once in a turn, so that neither a bulk transfer nor a busy server is a flood."""

    def __init__(self) -> None:
        self._second = self._surplus = 0

    def failure_after(self, now: int, news: Sequence[News], calls: Sequence[Call]) -> str:
        """Take a turn. The result is empty unless the program must end."""
        if len(news) == len(calls) == 1 and type(news[0]) is type(calls[0]):
            return ""  # Most turns answer one message with one.
        received = sum(isinstance(piece, (Bytes, Packet)) for piece in news)
        if not received:
            return ""
        if now // SECOND != self._second:
            self._second, self._surplus = now // SECOND, 0
        sent = [call for call in calls if isinstance(call, (Bytes, Packet))]
        destinations = {call.stream if isinstance(call, Bytes) else (call.node, call.peer_port) for call in sent}
        self._surplus += len(destinations) - received
        if self._surplus <= SURPLUS:
            return ""
        example = brief(sent[-1].data.decode(errors="replace").strip(), 80)
        return sentence(TooManyMessages(f"it sent {SURPLUS:,} more than it got within a second, such as {example}"))
