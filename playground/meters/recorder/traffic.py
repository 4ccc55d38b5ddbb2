"""What the machines of a run sent, and what was lost on the way. Counting changes nothing."""

from collections.abc import Iterable
from typing import Any, get_args

from algorithms.machine import Record, Send
from nodes.losses import LossCause
from nodes.network import size_of
from nodes.observation import Lost, Observation, Turn
from playground.model import ServiceSpec
from playground.system_api import system_of

BATCH = 128
"""The number of turns that are measured together. Between two turns the encoder would find the CPU's caches cold."""


class Traffic:
    """Counts messages and bytes, by service and by the type of the message; `World.add_observer(traffic.observe)`.

    It encodes every message to learn its size, so it is only for runs whose report wants to know.
    """

    def __init__(self, services: Iterable[ServiceSpec]) -> None:
        self._systems = {service.name: system_of(service.kind) for service in services}
        self._sent: dict[str, dict[str, list[int]]] = {name: {} for name in self._systems}
        self._uncounted: list[Turn] = []
        self.lost = dict.fromkeys(get_args(LossCause), 0)
        """Packets by the cause of their loss."""
        self._last: Record | None = None
        self._size = 0

    @property
    def sent(self) -> dict[str, dict[str, list[int]]]:
        """By service and type: the number of messages and their bytes."""
        self._count_turns()
        return self._sent

    def observe(self, observation: Observation) -> None:
        """Count what was sent or lost."""
        if type(observation) is Turn:
            self._uncounted.append(observation)
            if len(self._uncounted) == BATCH:
                self._count_turns()
        elif type(observation) is Lost:
            self.lost[observation.cause] += 1

    def _count_turns(self) -> None:
        for turn in self._uncounted:
            for effect in turn.effects:
                if type(effect) is Send:
                    self._count(turn.service, effect.message)
        self._uncounted.clear()

    def _count(self, service: str, message: Record) -> None:
        """One message to several nodes is measured once."""
        if message is not self._last:
            self._last = message
            self._size = size_of(message)
        name = self._systems[service].message_name(message)
        count = self._sent[service].setdefault(name, [0, 0])
        count[0] += 1
        count[1] += self._size

    def facts(self) -> dict[str, Any]:
        """The numbers for a report as JSON."""
        sent = {
            service: {name: {"messages": count, "bytes": size} for name, (count, size) in sorted(kinds.items())}
            for service, kinds in self.sent.items()
        }
        return {"sent": sent, "lost": dict(self.lost)}
