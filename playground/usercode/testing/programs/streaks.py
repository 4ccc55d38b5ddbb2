"""Notices a storm of messages: programs that answer each other, or ask again, without ever waiting for a timer.

More real time does not help such a run. Only messages and virtual time are counted, so a slow computer sees the same.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from algorithms.machine import Answer, Received, Send, SetTimer, TimerFired
from algorithms.units import MS
from nodes.observation import Turn
from playground.checks import Remark
from playground.io import brief
from playground.model import SocketData
from playground.serve import Written
from playground.usercode.hosts.program import SLEEP, Data, Datagram, Dial, Dialled, Reset, Syn, in_words

MESSAGE_FLOOD = "flood"
"""The kind of remark."""
LOOK_FOR = "look for messages that trigger each other in an endless loop, and for retries without backoff"

# Messages in one streak. A shorter one may be a burst of work, unless it still goes on.
LIKELY = 150
CERTAIN = 500

PAUSE = 25 * MS
"""It ends a streak. The slowest network needs less for a message and its answer."""
SWITCH = 2 * MS
"""A timer that is no longer than this may be a thread switch, and sets no pace."""
PER_TIMER = 5
"""Heartbeats and their answers make fewer messages on one link for each timer of the cluster."""
SAME = 0.25
"""The share of a client's requests that are the very same if it polls. Otherwise it may just have a lot to do."""
SERVICE = "its service"
LENGTHS = re.compile(rb"[*$]\d+\r\n")
"""They stand before the words of a command in Redis' protocol."""
HEARD = (Data, Datagram, Reset, Written, Dialled)


@dataclass
class Streak:
    """What one program has sent to one receiver since its last pause. Times are in us."""

    first_at: int
    last_at: int
    timers_before: int
    heard: int = -1
    """How much the sender had heard at the last message that counts."""
    payloads: Counter[bytes] = field(default_factory=Counter)
    length: int = 0


class Streaks:
    """Takes the turns of the programs. Those on the nodes in `ends` are known to finish their work."""

    def __init__(self, ends: Collection[str] = ()) -> None:
        self._ends = ends
        self._streaks: dict[tuple[str, str], Streak] = {}
        self._heard = Counter[str]()
        self._sleeps: dict[str, int] = {}
        self._timers = self._now = 0
        self.is_certain = False

    def take(self, turn: Turn) -> None:
        node = turn.node
        event = turn.event
        self._now = turn.at
        sent = [*_sent_in(turn)]
        if type(event) is Received and isinstance(event.message, HEARD):
            self._heard[node] += 1
        if sent and type(event) is TimerFired and event.name == SLEEP and self._sleeps.get(node, 0) > SWITCH:
            self._timers += max(Counter(receiver for receiver, _ in sent).values())
        for effect in turn.effects:
            if type(effect) is SetTimer and effect.name == SLEEP:
                self._sleeps[node] = effect.shortest
        for receiver, payload in sent:
            if node not in self._ends and receiver not in self._ends:
                self._count(node, receiver, payload)

    def _count(self, node: str, receiver: str, payload: bytes) -> None:
        """A message counts only if its sender has heard something since the last, unlike the parts of a large file."""
        streak = self._streaks.get((node, receiver))
        if streak is None or self._now - streak.last_at > PAUSE:
            streak = self._streaks[node, receiver] = Streak(self._now, self._now, self._timers)
        streak.last_at = self._now
        if streak.heard < self._heard[node]:
            streak.heard = self._heard[node]
            streak.payloads[payload] += 1
            streak.length += 1
            self.is_certain |= streak.length % CERTAIN == 0 and self._is_flood(receiver, streak)

    def _is_flood(self, receiver: str, streak: Streak) -> bool:
        if streak.length < max(LIKELY, PER_TIMER * (self._timers - streak.timers_before)):
            return False
        is_polling = max(streak.payloads.values()) >= SAME * streak.length
        return self._now - streak.last_at <= PAUSE and (receiver != SERVICE or is_polling)

    def remark(self) -> Remark | None:
        """None unless a storm is going on."""
        floods = [(link, streak) for link, streak in self._streaks.items() if self._is_flood(link[1], streak)]
        if not floods:
            return None
        (sender, receiver), streak = max(floods, key=lambda flood: flood[1].length)
        ((payload, _),) = streak.payloads.most_common(1)
        words = re.sub(r"\d+", "N", brief(in_words(LENGTHS.sub(b"", payload), {}), 60))
        what = f'messages like "{words}"' if payload else "connection attempts"
        how = f"{sender} continuously sends {what} to {receiver}"
        return Remark(MESSAGE_FLOOD, f"a message storm started at {streak.first_at / 1e6:.1f} s: {how}", LOOK_FOR)


def _sent_in(turn: Turn) -> Iterator[tuple[str, bytes]]:
    """The receiver and the bytes of each message. An attempt to connect has none, and counts after a refusal."""
    is_refused = type(turn.event) is Received and isinstance(turn.event.message, Reset | Dialled)
    for effect in turn.effects:
        if type(effect) is Send and isinstance(effect.message, Data | Datagram):
            yield effect.target, effect.message.data
        elif type(effect) is Send and type(effect.message) is Syn and is_refused:
            yield effect.target, b""
        elif type(effect) is Answer and type(effect.result) is SocketData:
            yield SERVICE, effect.result.data
        elif type(effect) is Answer and type(effect.result) is Dial and is_refused:
            yield SERVICE, b""
