"""Makes a failing run short and orderly. Whatever is late, copied or restarted in the result is needed for the failure.

Removing a step changes the later messages, so a step names its message by the step that sent it and by its type.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import count
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks import Finding, Operation
from playground.usercode.hosts.maelstrom.relays import MOMENT
from playground.usercode.hosts.maelstrom.search.clients import CAS, FIRST_VALUE, READ, WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.plan import Setting
from playground.usercode.hosts.maelstrom.search.steps import (
    ASK,
    CALM,
    DELIVER,
    FIRE,
    MEMBERS,
    RESTART,
    STALL,
    STEP,
    WAIT,
    Packet,
    Step,
)
from playground.usercode.hosts.maelstrom.server import WAKE

TIDYING = 12
"""One part in so many of the effort is added for putting the steps in order, if the shrinking has taken all."""


class Failing(NamedTuple):
    """A run in which a check fails."""

    setting: Setting
    steps: list[Step]
    broken: Broken


Attempt = Callable[[Setting, list[Step]], tuple[Cluster, Broken | None]]
"""Repeats steps. Returns the cluster, and what has failed there."""


def chosen(steps: Sequence[Step]) -> list[Step]:
    """The steps before the faults end. The others follow from them."""
    return [*steps[: next((place for place, step in enumerate(steps) if step.kind == CALM), None)]]


def repeat(cluster: Cluster, steps: Sequence[Step]) -> None:
    """Carry out those of the steps that are still possible.

    A program's timeouts are hidden in its readings of the clock. So its steps keep their times, where they may be late.
    """
    allows = cluster.plan.tolerance
    keeps_times = cluster.plan.settings.mode != "class" and allows.pauses and allows.delays
    for step in steps:
        cluster.next_id = step.id
        if keeps_times and step.kind not in (STALL, WAIT):
            cluster.now = max(cluster.now, step.at - STEP)
        take(cluster, step, 0 if keeps_times and step.kind == FIRE else step.amount)
    cluster.next_id = max((step.id for step in steps), default=0) + 1


def take(cluster: Cluster, step: Step, delay: int) -> None:
    """Carry out a step of an earlier run, if it is possible. `delay` is that of a wait or a timer (us)."""
    if step.kind == WAIT:
        cluster.wait(delay)
    elif step.packet is not None:
        if packet := counterpart(cluster, step.packet):
            cluster.deliver(packet)
    elif step.kind == FIRE:
        cluster.fire(step.node, step.timer, delay)
    elif step.request is not None:
        cluster.ask(step.node, step.request)
    elif step.kind == RESTART:
        cluster.restart(step.node, step.amount)
    elif step.kind == MEMBERS:
        cluster.change_members(step.node)
    elif step.kind == STALL:
        cluster.stall(step.node)


def counterpart(cluster: Cluster, old: Packet) -> Packet | None:
    """The packet of this run that stands for one of an earlier run; None if there is none.

    If the step that sent it is gone, the newest of its type will do, unless that has arrived.
    """
    link = cluster.links.get((old.source, old.target), ())
    alike = [packet for packet in link if packet.message.type_name == old.message.type_name]
    same = [packet for packet in alike if packet.cause == old.cause]
    if not same:
        return alike[-1] if alike and not alike[-1].deliveries else None
    return min(same, key=lambda packet: (packet.message != old.message, packet.deliveries))


class Shrinker:
    """Shrinks one failure by trying variants of its steps. Call `shrink` once."""

    def __init__(self, failing: Failing, attempt: Attempt, effort: int) -> None:
        self.best = failing
        self._attempt = attempt
        self.effort = effort
        """How many turns all further attempts may take."""
        self._tidying = effort // TIDYING

    def shrink(self) -> Failing:
        """The shortest run that was found with the same failure."""
        self._try(causes(self.best.steps, self.best.broken.finding))
        self._skip_idle_wakes()
        self._remove_stretches(_halves(len(self.best.steps)))
        before = len(self.best.steps) + 1
        while len(self.best.steps) < before:
            before = len(self.best.steps)
            self._remove_families()
            self._simplify()
            self._remove_stretches((16, 8, 5, 3, 2, 1))
        self._tidy()
        self.effort = max(self.effort, 1)
        self._try(_renumbered(self.best.steps), slack=1)
        return self.best

    def _try(self, steps: list[Step], setting: Setting | None = None, slack: int = 0) -> bool:
        """Keep the steps if they fail, and are fewer than the best ones plus `slack`."""
        if self.effort <= 0:
            return False
        cluster, broken = self._attempt(setting or self.best.setting, steps)
        self.effort -= cluster.turns + 5
        if broken is None or (broken.check, broken.cause) != (self.best.broken.check, self.best.broken.cause):
            return False
        if len(chosen(cluster.steps)) >= len(self.best.steps) + slack:
            return False
        self.best = Failing(cluster.setting, chosen(cluster.steps), broken)
        return True

    def _remove_families(self) -> None:
        """Remove a step with everything that its messages set off, or all steps of one server."""
        for node in self.best.setting.nodes:
            self._try([step for step in self.best.steps if step.node != node])
        for first in self.best.steps[::-1]:
            gone = families([first], self.best.steps)
            rest = [step for step in self.best.steps if step.id not in gone]
            if len(rest) < len(self.best.steps):
                self._try(rest)

    def _skip_idle_wakes(self) -> None:
        """Let programs sleep until they do something: all at once, or else one by one."""
        for nodes in (self.best.setting.nodes, *((node,) for node in self.best.setting.nodes)):
            steps = [step for step in self.best.steps if not (step.is_idle and step.node in nodes)]
            if len(steps) < len(self.best.steps):
                self._try(steps)

    def _remove_stretches(self, widths: Iterable[int]) -> None:
        for width in widths:
            start = len(self.best.steps) - width
            while start >= 0:
                self._try(self.best.steps[:start] + self.best.steps[start + width :])
                start = min(start - max(1, width // 3), len(self.best.steps) - width)

    def _simplify(self) -> None:
        """Do without snapshots, and with simpler requests."""
        plain = self._attempt(self.best.setting, [])[0].plan.inits[0]
        if self.best.setting.init != plain:
            self._try(self.best.steps, replace(self.best.setting, init=plain), slack=1)
        for number in [step.id for step in self.best.steps if step.kind == ASK]:
            while any(self._try(steps, slack=1) for steps in _with_simpler_request(self.best.steps, number)):
                pass

    def _tidy(self) -> None:
        """Let each message arrive as early as it can: after the step that sent it, and after its elder siblings."""
        self.effort = max(self.effort, self._tidying)
        self._try([replace(step, at=0) for step in self.best.steps], slack=1)  # A program may not need its old times.
        for number in [step.id for step in self.best.steps if step.kind == DELIVER]:
            steps = self.best.steps
            place = next((place for place, step in enumerate(steps) if step.id == number), None)
            if place is None:
                continue
            target = _natural_place(steps, place)
            if target < place:
                self._try([*steps[:target], steps[place], *steps[target:place], *steps[place + 1 :]], slack=1)


def families(firsts: Sequence[Step], steps: Sequence[Step]) -> set[int]:
    """The ids of the first steps, and of all that their messages set off."""
    found = {step.id for step in firsts}
    busy_until = dict[str, int]()
    for step in steps:
        goes_on = step.timer == WAKE and step.at <= busy_until.get(step.node, -1)
        if goes_on or (step.packet is not None and step.packet.cause in found):
            found.add(step.id)
        if step.id in found and not goes_on:
            busy_until[step.node] = step.at + MOMENT
    return found


def causes(steps: list[Step], finding: Finding) -> list[Step]:
    """The steps that can have led to the facts of the finding, through a message or the state of a server."""
    operations = [part for part in finding.evidence if isinstance(part, Operation)]
    times = [
        finding.at,
        *(lead.at for lead in finding.leads),
        *(part.ended_at or part.invoked_at for part in operations),
    ]
    places = (bisect_right(steps, at, key=attrgetter("at")) for at in times if at is not None)
    needed = {steps[place - 1].id for place in places if place}
    nodes = {""}
    kept = []
    for step in reversed(steps):
        if step.id in needed or step.node in nodes or step.kind == MEMBERS:
            kept.append(step)
            nodes.add(step.node)
            needed.add(step.packet.cause if step.packet else step.id)
    return kept[::-1]


def _halves(length: int) -> Iterator[int]:
    """The widths that make sense only in a long run, where each attempt is costly."""
    return (length // parts for parts in (2, 4, 8) if length // parts > 32)


def _with_simpler_request(steps: list[Step], number: int) -> Iterator[list[Step]]:
    """Variants in which the step with this id has a write for its `cas`, or a transaction with one part less."""
    for place, step in enumerate(steps):
        if step.id == number and step.request is not None:
            for simpler in _simpler_requests(step.request):
                yield [*steps[:place], replace(step, request=simpler), *steps[place + 1 :]]


def _simpler_requests(request: Request) -> list[Request]:
    parts = request.parts
    if len(parts) > 1:
        return [request._replace(parts=parts[:gone] + parts[gone + 1 :]) for gone in range(len(parts))]
    return [request._replace(kind=WRITE)] if request.kind == CAS and not parts else []


def _renumbered(steps: list[Step]) -> list[Step]:
    """The same steps with consecutive values."""
    values = count(FIRST_VALUE)
    found = []
    for step in steps:
        if (request := step.request) is not None:
            parts = tuple((kind, key, 0 if kind == READ else next(values)) for kind, key, _ in request.parts)
            value = request.value if request.kind == READ or parts else next(values)
            step = replace(step, request=request._replace(value=value, parts=parts))
        found.append(step)
    return found


def _natural_place(steps: list[Step], place: int) -> int:
    """Where this delivery would be on a fast network: before the next step that is none, or that was sent later."""
    packet = steps[place].packet
    assert packet is not None, "It is a delivery."
    later = (
        other
        for other, step in enumerate(steps[:place])
        if step.at > packet.sent_at and (step.packet is None or step.packet.sent_at > packet.sent_at)
    )
    return next(later, place)
