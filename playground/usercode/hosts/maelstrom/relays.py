"""Notices a message that servers pass on to each other without end, as in a broadcast that forwards known values.

Heartbeats and retries are endless too, and rightly so. Therefore a message counts only if it descends from one recent
request of a client, and if a server sends it unchanged at the very instant at which it has got it.
"""

from collections import Counter, deque
from typing import NamedTuple

from algorithms.maelstrom.protocol import ADDRESSING, Message, encode
from algorithms.units import MS

MOST_RELAYS = 50
"""Of one message on one link, for one request."""
RECENT = 500 * MS
MOMENT = 5 * MS
"""What a program does this soon after a message is still its reaction, which a thread switch may have delayed."""
MOST_TRACKED = 2_000
"""Lost messages never leave the table, so it is emptied at this size."""


def content(message: Message) -> str:
    """The message without the numbers that tell it from an equal one."""
    return message.type_name + encode({name: value for name, value in message.body.items() if name not in ADDRESSING})


class Cascade(NamedTuple):
    """What one request has set off. `relays` counts by sender, receiver and content."""

    request: str
    began: int
    relays: Counter[tuple[str, str, str]]


class Relays:
    """Follows the messages between the servers of one cluster. Times are microseconds."""

    def __init__(self) -> None:
        self._under_way: dict[tuple[str, str, str], deque[Cascade]] = {}
        self._latest: dict[str, tuple[Cascade, Message, int]] = {}
        """By server: its last message and the time of that, if it belongs to a cascade."""

    def arrived(self, source: str, target: str, message: Message, is_request: bool, now: int) -> None:
        if waiting := self._under_way.get((source, target, message.text)):
            self._latest[target] = waiting.popleft(), message, now
            if not waiting:
                del self._under_way[source, target, message.text]
        elif is_request:
            self._latest[target] = Cascade(message.type_name, now, Counter()), message, now
        else:
            self._latest.pop(target, None)

    def sent(self, source: str, target: str, message: Message, now: int) -> str:
        """If the message has just been relayed too often, returns a sentence that follows the sender's name."""
        if source not in self._latest:
            return ""
        cascade, received, received_at = self._latest[source]
        if now > min(received_at + MOMENT, cascade.began + RECENT):
            return ""
        if len(self._under_way) >= MOST_TRACKED:
            self._under_way.clear()
        self._under_way.setdefault((source, target, message.text), deque()).append(cascade)
        if (now, message.type_name) != (received_at, received.type_name) or content(message) != content(received):
            return ""
        relay = source, target, content(message)
        cascade.relays[relay] += 1
        if cascade.relays[relay] != MOST_RELAYS:
            return ""
        fact = f'has passed the same "{message.type_name}" on to {target} {MOST_RELAYS} times'
        return f"{fact}: one {cascade.request} causes messages without end"
