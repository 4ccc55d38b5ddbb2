"""What the clients of a run are doing, seen from outside: which writes were acknowledged, and who is in trouble.

It reads only the effects of their turns, so it needs no knowledge of any system.
"""

from typing import NamedTuple

from algorithms.machine import Answer, Asked, Failed, Invoke, Record, Send, TimerFired, Unknown
from nodes.observation import Booted, Observation, Turn
from playground.checks import Key
from playground.model import Spec
from playground.system_api import system_of

READS = ("get", "read", "poll", "learn", "exists", "ls", "stat", "look")
"""The names in histories of operations that change nothing."""
REMEMBERED = 6
"""How many of the keys that were written last are kept."""


class Write(NamedTuple):
    """An acknowledged write. `f` and `key` are as in the history of the service."""

    service: str
    f: str
    key: Key


class ClientActivity:
    """Attach `observe` to the turns of the client nodes."""

    def __init__(self, spec: Spec) -> None:
        self._readings = {service.name: system_of(service.kind).requests.reading for service in spec.services}
        self._open: dict[str, dict[tuple[str, int], Record]] = {client: {} for client in spec.clients}
        self.writes: list[Write] = []
        """The latest ones to different keys, oldest first."""
        self.acknowledged = 0
        """How many writes were acknowledged so far."""
        self.writer = ""
        """The client of the latest one."""
        self.succeeded = 0
        """How many requests have succeeded, reads included."""
        self.peers: dict[str, str] = {}
        """By client: the node to which it has sent last."""
        self.sent = dict.fromkeys(spec.clients, 0)
        """By client: its turns that have sent something."""
        self.retried = dict.fromkeys(spec.clients, 0)
        """By client: its turns in which a timer made it send while a request was open."""
        self.gave_up = dict.fromkeys(spec.clients, 0)
        """By client: its requests that have failed or ended with an unknown outcome."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._turn(seen)
        elif type(seen) is Booted and seen.node in self._open:
            self._open[seen.node].clear()

    def _turn(self, turn: Turn) -> None:
        client = turn.node
        under_way = self._open[turn.node]
        has_sent = False
        may_be_a_retry = type(turn.event) is TimerFired and bool(under_way)
        if type(turn.event) is Asked:
            under_way[turn.service, turn.event.request_id] = turn.event.command
        for effect in turn.effects:
            if type(effect) is Invoke:
                under_way[turn.service, effect.request_id] = effect.command
                may_be_a_retry = False
            elif type(effect) is Send:
                self.peers[client] = effect.target
                has_sent = True
            elif type(effect) is Answer and (command := under_way.pop((turn.service, effect.request_id), None)):
                self._ended(turn, command, effect.result)
        self.sent[client] += has_sent
        self.retried[client] += has_sent and may_be_a_retry

    def _ended(self, turn: Turn, command: Record, result: Record) -> None:
        if type(result) is Failed or type(result) is Unknown:
            self.gave_up[turn.node] += 1
            return
        call = self._readings[turn.service].call(command)
        self.succeeded += call is not None
        if call is not None and call[0] not in READS:
            write = Write(turn.service, *call[:2])
            others = (
                earlier_write
                for earlier_write in self.writes
                if (earlier_write.service, earlier_write.key) != (write.service, write.key)
            )
            self.writes = [*others, write][-REMEMBERED:]
            self.acknowledged = self.acknowledged + 1
            self.writer = turn.node
