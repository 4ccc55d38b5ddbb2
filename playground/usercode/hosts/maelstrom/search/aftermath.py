"""Chooses what a trace shows of the time after the faults. Most of its thousands of steps repeat earlier ones."""

from collections.abc import Iterator
from itertools import islice, takewhile

from algorithms.maelstrom.protocol import Message
from playground.checks import Operation
from playground.usercode.hosts.maelstrom.relays import content
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken, Endless, Stuck
from playground.usercode.hosts.maelstrom.search.narrator import Narrator, Scene
from playground.usercode.hosts.maelstrom.search.shrinking import families
from playground.usercode.hosts.maelstrom.search.steps import ASK, CALM, STEP, Step

HORIZON = 1_000
"""So many steps are looked at. The simulator needs a command for each, up to the last that is shown."""
MOST_NEWS = 40
"""The most steps that are shown for being new."""
MOST_WHEN_STUCK = 6
"""Beyond the messages that were under way. A stuck cluster may count its attempts, so that every step is new."""


class Aftermath:
    """The steps of a failing run that follow its `calm` step, if it has one."""

    def __init__(self, cluster: Cluster, narrator: Narrator, broken: Broken) -> None:
        self._cluster = cluster
        self._narrator = narrator
        self._broken = broken
        self.calm = next((step for step in cluster.steps if step.kind == CALM), None)
        self._steps = [step for step in cluster.steps if self.calm and step.at > self.calm.at]
        self.shown = self._choose(self._steps[:HORIZON])

    def _choose(self, steps: list[Step]) -> list[Step]:
        """The steps in which something new happens, and then a read that gives the wrong result."""
        is_stuck = isinstance(self._broken, Stuck)
        reads = [] if is_stuck else [step for step in steps if step.kind == ASK]
        news = [*islice(self._news(steps, families(reads, steps)), MOST_NEWS)]
        if is_stuck:
            under_way = len([*takewhile(lambda step: step.packet is not None, news)])
            del news[under_way + MOST_WHEN_STUCK :]
        wrong = (read for read in reads if (not news or read.at > news[-1].at) and self._is_like_the_last(read))
        chosen = {step.id for step in news} | families([*islice(wrong, 1)], steps)
        for step in reversed(steps):
            if step.id in chosen and step.packet is not None:
                chosen.add(step.packet.cause)
        return [step for step in steps if step.id in chosen]

    def _news(self, steps: list[Step], of_reads: set[int]) -> Iterator[Step]:
        """The steps that change an attribute, or get and send what none before them has."""
        seen = set()
        for scene in self._narrator.scenes(steps):
            if scene.step.is_idle or scene.step.id in of_reads or not scene.node:
                continue
            if scene.before != scene.after or _likeness(scene) not in seen:
                yield scene.step
            seen.add(_likeness(scene))

    def _is_like_the_last(self, read: Step) -> bool:
        """Whether this read has the server and the result of the one that fails the check."""
        results = {one.invoked_at: one.result for one in self._cluster.clients.history.operations}
        proof = {part.invoked_at for part in self._broken.finding.evidence if isinstance(part, Operation)}
        wrong = (step for step in self._steps if step.at in proof and step.node == read.node)
        return any(results[step.at] == results[read.at] for step in wrong)

    def handover(self) -> int | None:
        """When the simulator goes on in its own way (us); None if it must repeat every step.

        That is after the steps that are shown, as soon as no message is under way.
        """
        if self.calm is None or isinstance(self._broken, Endless):
            return None
        if not self.shown:
            return self.calm.at
        last = self.shown[-1]
        for step in self._steps:
            if step.at > last.at and step.packet is not None and step.packet.sent_at <= self._end_of(last):
                last = step
        return self._end_of(last) + STEP // 2

    def _end_of(self, step: Step) -> int:
        return self._narrator.scenes([step])[-1].until


def _likeness(scene: Scene) -> tuple[object, ...]:
    step = scene.step
    packet = scene.step.packet
    got = (packet.source, content(packet.message)) if packet else step.call or step.timer
    return (
        scene.node,
        got,
        *((one.target, content(one.message)) for one in scene.sent if isinstance(one.message, Message)),
    )
