"""Watches a failing run once more, and notes for each turn what the server got and what that changed."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from algorithms.machine import CancelTimer, Effect, Erase, Event, Note, Received, Save, Send, SetTimer, TimerFired
from algorithms.maelstrom.protocol import Message, Rpc
from playground.experiments import Timers
from playground.usercode.hosts.maelstrom.local_services import Status
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.steps import Step, Write
from playground.usercode.hosts.maelstrom.search.values import Writer
from playground.usercode.hosts.maelstrom.server import HANDSHAKE, OTHERS, WAKE
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE
from playground.usercode.hosts.maelstrom.shared import MembersChanged

LENIENCE = 5_000
"""Microseconds by which a timer may be late without being called so."""


@dataclass
class Scene:
    """One turn, or a step without one. `before` and `after` are the server's attributes.

    The turns that a program needs to read its input belong to the same scene, which lasts `until` the last of them.
    """

    step: Step
    node: str
    until: int
    to_itself: Message | None = None
    before: dict[str, Any] = field(default_factory=dict)
    after: dict[str, Any] = field(default_factory=dict)
    saved: list[str] = field(default_factory=list)
    """The names on the disk that it has written."""
    sent: list[Send] = field(default_factory=list)
    """What has left the server. A message behind a stalled disk has not."""
    printed: list[str] = field(default_factory=list)
    overdue: list[str] = field(default_factory=list)
    """The server's timers that should have run out by now."""
    paused: list[str] | None = None
    """All servers with a timer that was overdue when the scene began; None for a step without a turn."""
    timers: Timers = field(default_factory=dict)
    status: Status = field(default_factory=Status)
    is_stalled: bool = False

    def covers(self, at: int | None) -> bool:
        return at is not None and self.step.at <= at <= self.until


class Narrator:
    """Collects the scenes of a cluster whose onlooker is `observe`. It `shows_keys` if the requests have several."""

    def __init__(self, requests: Mapping[str, Rpc], shows_keys: bool) -> None:
        self.writer = Writer(requests, shows_keys)
        self._scenes: dict[int, list[Scene]] = {}
        """By the time of their step."""
        self.boots: dict[str, Scene] = {}
        self.latest: dict[str, Scene] = {}
        """By server: its first scene, and its last so far."""

    def observe(self, cluster: Cluster, node: str, event: Event, effects: Sequence[Effect]) -> None:
        if isinstance(event, Received) and isinstance(event.message, MembersChanged):
            return
        if node == SERVICES_NODE and not cluster.steps:  # Only servers have a start to show.
            return
        scene = self._scene_for(cluster, node, event)
        scene.until = cluster.now
        if node == SERVICES_NODE:
            scene.sent = [effect for effect in effects if type(effect) is Send]
            return
        host = cluster.hosts[node]
        guest = cluster.hosts[node].server.guest
        if guest is not None:
            scene.after = self.writer.attributes(guest.variables()) or scene.after
        timers = {name: timer for name, timer in host.timers.items() if name not in (HANDSHAKE, OTHERS)}
        scene.timers = {name: (timer.set_at, timer.latest) for name, timer in timers.items()}
        scene.overdue = [name for name in timers if name != WAKE and timers[name].latest < cluster.now - LENIENCE]
        scene.status = host.server.status
        scene.is_stalled = host.is_stalled
        is_fenced = host.is_fenced
        for effect in effects:
            if isinstance(effect, Write):
                scene.saved.append(name_on_disk(effect))
                is_fenced |= effect.sync and host.is_stalled
            elif type(effect) is Send and not is_fenced:
                scene.sent.append(effect)
            elif type(effect) is Note and not effect.rule and effect.words is None:
                scene.printed.append(effect.text)
            elif type(effect) is SetTimer and effect.name not in (HANDSHAKE, OTHERS, *host.server.to_itself):
                scene.timers[effect.name] = cluster.now, cluster.now + effect.longest
            elif type(effect) is CancelTimer:
                scene.timers.pop(effect.name, None)
        self.latest[node] = scene

    def _scene_for(self, cluster: Cluster, node: str, event: Event) -> Scene:
        if not cluster.steps:
            return self.boots.setdefault(node, Scene(Step(0, "", node, 0), node, 0))
        step = cluster.steps[-1]
        scenes = self._scenes.setdefault(step.at, [])
        if not scenes or type(event) is not TimerFired:
            attributes = self.latest[node].after if node in self.latest else {}
            scenes.append(Scene(step, node, step.at, before=attributes, after=attributes))
            scenes[-1].paused = self._paused(cluster, step)
        if isinstance(event, Received) and event.source == node and isinstance(event.message, Message):
            scenes[-1].to_itself = event.message
        return scenes[-1]

    def _paused(self, cluster: Cluster, step: Step) -> list[str]:
        found = []
        for node, host in cluster.hosts.items():
            ends = [timer.latest for name, timer in host.timers.items() if name != HANDSHAKE]
            # The host has already dropped a timer that runs out in this step.
            if node == step.node and step.timer in self.latest[node].timers:
                ends.append(self.latest[node].timers[step.timer][1])
            if any(end < step.at - LENIENCE for end in ends):
                found.append(node)
        return found

    def scenes(self, steps: Sequence[Step]) -> list[Scene]:
        """The scenes of these steps. A wake-up without any effect or output has none, unless it is the last step."""
        found = (scene for step in steps for scene in self._scenes.get(step.at) or [Scene(step, step.node, step.at)])
        return [scene for scene in found if scene.printed or not scene.step.is_idle or scene.step is steps[-1]]


def name_on_disk(write: Write) -> str:
    return write.cell if isinstance(write, Save | Erase) else write.journal
