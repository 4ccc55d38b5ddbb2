"""Numbers the steps of a failing run, and says for each what a server got, what it did, and which fault that was."""

from bisect import bisect_left
from collections.abc import Iterator
from itertools import islice
from operator import attrgetter
from typing import Any

from algorithms.machine import Send
from algorithms.maelstrom.protocol import Message
from algorithms.units import MS
from playground.checks import Operation
from playground.experiments import DUPLICATE, LATE_MESSAGE, POWER_LOSS, RESTARTED
from playground.io import write_duration
from playground.record import LIVENESS
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.rules.declared import requests_of
from playground.usercode.hosts.maelstrom.search.aftermath import Aftermath
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.entries import ANSWERS, Entry
from playground.usercode.hosts.maelstrom.search.narrator import Narrator, Scene, name_on_disk
from playground.usercode.hosts.maelstrom.search.needs import Needs
from playground.usercode.hosts.maelstrom.search.steps import (
    ASK,
    CALM,
    DELIVER,
    FIRE,
    MEMBERS,
    RESTART,
    STALL,
    WAIT,
    Packet,
    Step,
)
from playground.usercode.hosts.maelstrom.search.values import changes, result_of, roughly
from playground.usercode.hosts.maelstrom.server import NEWS, WAKE
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE

NEEDED_AS = {
    POWER_LOSS: ("loses_power",),
    RESTARTED: ("restarts",),
    DUPLICATE: ("copies",),
    LATE_MESSAGE: ("reorders", "delays", "pauses"),
}
"""By the fault that a step shows: the fields of `Tolerance` that it can stand for."""
MOST_OF_A_FAULT = 10
"""Only the last so many steps with one kind of fault count as causes. A run that was not shrunk may have hundreds."""


class Trace:
    """The `scenes` of a run that the narrator has watched, and for each of them one of the `entries`."""

    def __init__(
        self, cluster: Cluster, narrator: Narrator, check: str, aftermath: Aftermath, needs: Needs | None
    ) -> None:
        self.cluster = cluster
        self.calm = aftermath.calm
        self._writer = narrator.writer
        self._check = check
        self._needs = needs
        steps = [step for step in cluster.steps if self.calm is None or step.at <= self.calm.at]
        self.scenes = narrator.scenes([*steps, *aftermath.shown])
        if needs and "delays" in needs.faults:
            self.scenes = [*_with_delays(self.scenes)]
        self._shows_saves = any(step.kind == RESTART for step in steps)
        self._shows_time = any(scene.step.timer == WAKE or _is_a_time(scene.after) for scene in self.scenes)
        self.entries = [self._entry(number, scene) for number, scene in enumerate(self.scenes, 1)]
        if needs and "pauses" in needs.faults:
            self._note_pauses()

    # ------------------------------------------------------------ numbers

    def number(self, at: int) -> int:
        """The number of the first scene of the step at this time; 0 for the boots."""
        if not self.scenes or at < self.cluster.steps[0].at:
            return 0
        return min(bisect_left(self.scenes, at, key=attrgetter("until")) + 1, len(self.scenes))

    def last_number(self, at: int) -> int:
        """The number of the last scene that has begun by this time."""
        return sum(scene.step.at <= at for scene in self.scenes)

    def origin(self, number: int) -> int:
        """The scene that has sent the late message or the duplicate of this one; 0 if it has neither."""
        scene = self.scenes[number - 1]
        packet = scene.step.packet
        if packet is None or scene.to_itself is not None or not self.mark(number, packet):
            return 0
        return self.number(packet.sent_at)

    def is_left_out(self, at: int | None) -> bool:
        """Whether this time lies after the faults, in a step that the trace does not show."""
        return bool(self.calm and at and at > self.calm.at and not any(scene.covers(at) for scene in self.scenes))

    # ------------------------------------------------------------ faults

    def may_need(self, *faults: str) -> bool:
        """Whether the failure needs one of these fields of `Tolerance`, or that is not known."""
        return self._needs is None or any(fault in self._needs.faults for fault in faults)

    def needed_faults(self) -> dict[int, str]:
        """By the number of a scene: the fault that it shows, if the failure may need that kind."""
        faults = {number: self._fault(number, scene) for number, scene in enumerate(self.scenes, 1)}
        found: dict[int, str] = {}
        for kind, fields in NEEDED_AS.items():
            if self.may_need(*fields):
                numbers = [number for number, fault in faults.items() if fault == kind]
                found |= dict.fromkeys(numbers[-MOST_OF_A_FAULT:], kind)
        return found

    def _fault(self, number: int, scene: Scene) -> str:
        step = scene.step
        if scene.to_itself is not None:
            return ""
        if step.kind == RESTART:
            return POWER_LOSS if step.loses_writes and self.may_need("loses_power") else RESTARTED
        if step.packet is None:
            return ""
        return {"copy": DUPLICATE, "late": LATE_MESSAGE, "": ""}[self.mark(number, step.packet)]

    def _note_pauses(self) -> None:
        """A pause is no step, so it is told with the first step that finds a timer of its server overdue."""
        paused: list[str] = []
        for scene, entry in zip(self.scenes, self.entries, strict=True):
            if scene.paused is not None:
                entry.paused = [node for node in scene.paused if node not in paused]
                paused = scene.paused

    # ------------------------------------------------------------ single steps

    def _entry(self, number: int, scene: Scene) -> Entry:
        step = scene.step
        entry = Entry(number, number, nodes=[scene.node], effects=self.effects(scene), printed=scene.printed)
        if scene.to_itself is not None:
            entry.what = self._message(scene.to_itself)
            entry.sources = ["itself"]
        elif step.packet is not None:
            message = step.packet.message
            entry.nodes = [message.dest or scene.node]
            entry.what = self._message(message)
            entry.sources = [message.src if step.packet.source == SERVICES_NODE else step.packet.source]
            if mark := self.mark(number, step.packet):
                sent_in = self.number(step.packet.sent_at)
                sent = f"step {sent_in}" if sent_in else "the start"
                entry.mark = f"AGAIN (a duplicate from {sent})" if mark == "copy" else f"LATE (from {sent})"
        elif step.kind == ASK:
            entry.what = self.request(step)
            entry.sources = [step.client]
        else:
            entry.what = self._describe_event(scene)
        if self._shows_time and step.kind in (FIRE, ASK, RESTART) and scene.to_itself is None:
            entry.mark = f"at {step.at / 1e6:.4g} s"
        if not self.may_need("loses"):
            entry.fate = "not yet delivered"
        for send in self.never_delivered(number, scene):
            entry.lost.setdefault(type_of(send), []).append(send.target)
        entry.lost = {
            kind: ["all"] if len({*targets}) == len(self.cluster.names) - 1 > 1 else targets
            for kind, targets in entry.lost.items()
        }
        return entry

    def _describe_event(self, scene: Scene) -> str:
        step = scene.step
        if step.kind == RESTART:
            return f"loses power and RESTARTS ({_fate_of_saves(step)})" if step.loses_writes else "RESTARTS"
        epoch = sum(other.kind == MEMBERS and other.at <= step.at for other in self.cluster.steps)
        converge = f"the servers have {write_duration(self.cluster.plan.settle)} to converge"
        then = "clients try each server in turn" if self._check == LIVENESS else converge
        has_faults = self._needs is None or self._needs.faults
        return {
            FIRE: {WAKE: "wakes up", NEWS: "learns of the membership change"}.get(
                step.timer, f"times out ({step.timer})"
            ),
            MEMBERS: f"{'JOINS' if step.amount else 'LEAVES'} (epoch {epoch})",
            STALL: "has a disk that STALLS: all messages after its next save are blocked",
            WAIT: f"Time passes: {roughly(step.amount)}",
            CALM: f"{'All faults end, and' if has_faults else 'Now'} {then} (repeated steps omitted)",
        }[step.kind]

    def _message(self, message: Message) -> str:
        forwarded = self._writer.request(message.body) if message.src in self.cluster.clients.callers else ""
        return f"{message.src}'s {forwarded}" if forwarded and not message.dest else self._writer.message(message.body)

    def request(self, step: Step) -> str:
        assert step.call is not None, "A client has made it."
        settings = self.cluster.plan.settings
        return self._writer.request(step.call.body(settings.workload, requests_of(settings)))

    def result(self, operation: Operation) -> str:
        return result_of(operation, self.cluster.plan.settings.workload)

    def mark(self, number: int, packet: Packet) -> str:
        """`copy`, `late` or nothing, for the packet that arrives in this scene.

        It is late if another has overtaken it, or a timeout, a request or a restart came meanwhile.
        """
        since = self.scenes[self.number(packet.sent_at) : number - 1]
        between = [scene.step for scene in since if scene.step.at > packet.sent_at]
        if any(step.packet is packet for step in between):
            return "copy"
        link = self.cluster.links[packet.source, packet.target]
        is_overtaken = any(step.packet in link[packet.place :] for step in between)
        needs_delay = self._needs is None or "delays" in self._needs.faults
        is_held = any(step.kind in (FIRE, WAIT, RESTART, ASK, MEMBERS) for step in between)
        is_late = is_overtaken or (is_held and (needs_delay or not packet.is_reliable))
        return "late" if is_late else ""

    def effects(self, scene: Scene) -> list[str]:
        found = changes(scene.before, scene.after, with_old=scene.step.kind == RESTART)
        if scene.saved and self._shows_saves:
            unsynced = " (not synced)" if scene.is_stalled else ""
            found.append(f"saves {join_with_and([*dict.fromkeys(scene.saved)])}{unsynced}")
        operations = self.cluster.clients.history.operations
        for send in scene.sent:
            if send.target in self.cluster.clients.callers and send.target != SERVICES_NODE:
                answered = (one for one in operations if scene.covers(one.ended_at))
                found += [
                    f"{ANSWERS} {send.target}: {self.result(one)}" for one in answered if one.client == send.target
                ]
        return list(dict.fromkeys(found))

    def never_delivered(self, number: int, scene: Scene) -> Iterator[Send]:
        """The lost messages of a scene.

        If only deliveries follow it, a message is merely still under way, unless a later one on its link has arrived.
        """
        if self.calm is not None and scene.step.at > self.calm.at:
            return
        is_at_the_end = all(later.step.kind == DELIVER for later in islice(self.scenes, number, None))
        for send in scene.sent:
            link = self.cluster.links.get((scene.node, send.target), ())
            packet = next(
                (packet for packet in link if packet.message is send.message and scene.covers(packet.sent_at)), None
            )
            if packet is None or packet.deliveries or packet.is_reliable:
                continue
            if not is_at_the_end or any(later.deliveries for later in link[packet.place :]):
                yield send


def _with_delays(scenes: list[Scene]) -> Iterator[Scene]:
    """Add a wait wherever time passes while a message is under way, and no timer shows that."""
    now = 0
    for place, scene in enumerate(scenes):
        at = scene.step.at
        coming = (later.step.packet for later in islice(scenes, place, None) if later.step.packet)
        if at > now + MS and scene.step.kind not in (FIRE, WAIT) and any(packet.sent_at <= now for packet in coming):
            yield Scene(Step(0, WAIT, "", at - 1, amount=at - now), "", at - 1)
        yield scene
        now = scene.until


def _fate_of_saves(restart: Step) -> str:
    """What a power loss keeps and loses. Where one name was saved several times, the disk may keep an older value."""
    names = [*map(name_on_disk, restart.unsynced)]
    kept, lost = ([*dict.fromkeys(part)] for part in (names[: restart.amount], names[restart.amount :]))
    losses = join_with_and([f"the last {name}" if name in kept else name for name in lost])
    kept = [name for name in kept if name not in lost]
    return f"of its unsynced saves, it {f'keeps {join_with_and(kept)} and ' if kept else ''}LOSES {losses}"


def type_of(send: Send) -> str:
    assert isinstance(send.message, Message), "Servers and services send nothing else."
    return send.message.type_name


def _is_a_time(value: Any) -> bool:
    return isinstance(value, float) or (isinstance(value, dict) and any(map(_is_a_time, value.values())))
