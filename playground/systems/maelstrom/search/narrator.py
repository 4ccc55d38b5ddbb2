"""Watches a run once more, and notes for each turn what the server got and what that changed."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from algorithms.machine import Append, Effect, Erase, Event, Received, Save, Send, Started, Trim
from algorithms.maelstrom.protocol import WORKLOADS, Message
from playground.systems.maelstrom.guests.python_class import ClassGuest
from playground.systems.maelstrom.search.cluster import Cluster, Step
from playground.systems.maelstrom.search.values import Writer
from playground.systems.maelstrom.settings import SERVICES_NODE

LENIENCE = 5_000
"""Microseconds by which a timer may be late without being called so."""


@dataclass
class Scene:
    """One turn, or a step without one. `before` and `after` are the server's attributes."""

    step: Step
    node: str
    to_itself: Message | None = None
    before: dict[str, Any] = field(default_factory=dict)
    after: dict[str, Any] = field(default_factory=dict)
    saved: list[str] = field(default_factory=list)
    """The names on the disk that it has written."""
    sent: list[Send] = field(default_factory=list)
    """What has left the server. A message behind a stalled disk has not."""
    overdue: list[str] = field(default_factory=list)
    """The server's timers that should have run out by now."""
    is_stalled: bool = False


class Narrator:
    """Give `observe` to a cluster. `shows_keys` says whether the run's requests have several keys."""

    def __init__(self, workload: str, shows_keys: bool) -> None:
        self.writer = Writer(WORKLOADS[workload], shows_keys)
        self._scenes: dict[int, list[Scene]] = {}
        """By the time of their step."""
        self.attributes: dict[str, dict[str, Any]] = {}
        """By server: as they are now."""

    def observe(self, cluster: Cluster, node: str, event: Event, effects: Sequence[Effect]) -> None:
        if isinstance(event, Started) and not cluster.steps:
            self.attributes[node] = self._look(cluster, node)
        if not cluster.steps:
            return
        step = cluster.steps[-1]
        scenes = self._scenes.setdefault(step.at, [])
        scenes.append(scene := Scene(step, node))
        if node == SERVICES_NODE:
            scene.sent = [each for each in effects if type(each) is Send]
            return
        if isinstance(event, Received) and event.source == node and isinstance(event.message, Message):
            scene.to_itself = event.message
        host, scene.before = cluster.hosts[node], self.attributes[node]
        scene.after = self.attributes[node] = self._look(cluster, node) or scene.before
        scene.overdue = [name for name, each in host.timers.items() if each.latest < cluster.now - LENIENCE]
        scene.is_stalled, is_fenced = host.is_stalled, host.is_fenced
        for each in effects:
            if isinstance(each, Save | Erase | Append | Trim):
                scene.saved.append(each.cell if isinstance(each, Save | Erase) else each.journal)
                is_fenced |= each.sync and host.is_stalled
            elif type(each) is Send and not is_fenced:
                scene.sent.append(each)

    def _look(self, cluster: Cluster, node: str) -> dict[str, Any]:
        guest = cluster.hosts[node].server.guest
        return self.writer.attributes(guest.subject()) if isinstance(guest, ClassGuest) else {}

    def scenes(self, steps: Sequence[Step]) -> list[Scene]:
        return [scene for step in steps for scene in self._scenes.get(step.at) or [Scene(step, step.node)]]
