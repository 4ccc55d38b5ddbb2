"""The nodes that a client takes for down: it sends them no requests, and pings them until they answer.

Dynamo's nodes treat each other so (4.8.3). Cassandra's drivers leave a host that is down out of their round robin, and
try to reconnect after pauses that double and vary by 15 %. They notice the failure by a broken connection or a missed
heartbeat. Here there are no connections, so the sign is a try during which nothing at all came from the node.
"""

from __future__ import annotations

from algorithms.machine import CancelTimer, Effect, Send, SetTimer
from algorithms.ring.messages import ClientPing

TIMER = "ping"
"""The first word of the timers; the second is the node."""

# The pause between two pings (us). A driver waits far longer, but the other hosts also tell it when one is back.
FIRST_PAUSE = 200_000
LONGEST_PAUSE = 1_600_000


class DownNodes:
    """One client's opinion. The methods return the effects that the client has to carry out."""

    def __init__(self) -> None:
        self._pauses: dict[str, int] = {}
        """By node that is down: the pause before its next ping."""
        self._heard: dict[str, int] = {}
        """By node: how many messages have come from it. Counting needs no clock, which may be set back."""

    def __contains__(self, node: str) -> bool:
        return node in self._pauses

    def heard_from(self, node: str) -> int:
        """A number that grows with each message from the node."""
        return self._heard.get(node, 0)

    def hear(self, node: str) -> list[Effect]:
        """Any message shows that its sender is up, even a refusal or an answer that comes too late."""
        self._heard[node] = self.heard_from(node) + 1
        return [CancelTimer(f"{TIMER} {node}")] if self._pauses.pop(node, 0) else []

    def mark(self, node: str) -> list[Effect]:
        """Take the node for down."""
        return [self._wait(node, FIRST_PAUSE)]

    def ping(self, node: str) -> list[Effect]:
        """The node's pause is over."""
        return [Send(node, ClientPing()), self._wait(node, min(2 * self._pauses[node], LONGEST_PAUSE))]

    def forget(self, node: str) -> None:
        """The node's pause is over, and it is no longer a member."""
        del self._pauses[node]

    def _wait(self, node: str, pause: int) -> SetTimer:
        self._pauses[node] = pause
        return SetTimer(f"{TIMER} {node}", pause * 85 // 100, pause * 115 // 100)
