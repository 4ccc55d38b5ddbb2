"""What earlier releases offered for faults and random faults, made from today's tables. `moved` points here."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import StrEnum
from typing import TYPE_CHECKING, Any, NamedTuple

from cluster_playground.keywords import old_keywords
from playground.runs.chaos.drawing import SwarmDraw, as_stated
from playground.runs.chaos.fault_kinds import KINDS, LISTED
from playground.runs.chaos.injector import Injector, Lines
from playground.runs.chaos.picker import Names, Picker
from playground.runs.chaos.profiles import PROFILES, PROGRAMS, Chaos, profile_of
from playground.runs.chaos.programs import at_programs
from playground.runs.chaos.schedule import SCHEDULES, random_faults
from playground.runs.chaos.swarm import with_a_core
from playground.runs.chaos.uniform import one_fault
from playground.session.language.faults import DESCRIPTIONS
from playground.session.language.steps import At, StepActions
from playground.session.spec import Spec

if TYPE_CHECKING:
    from nodes.faults import Fault
    from nodes.node import Node
    from nodes.random_streams import RandomStream
    from playground.session.language.faults.description import Description
    from playground.session.language.values import Ask
    from playground.session.plugin.faults import ServiceFaults

FaultKind = StrEnum("FaultKind", {name.upper().replace("-", "_"): name for name in LISTED})  # type: ignore[misc]
RELATIVES = {name: kind.comes_with for name, kind in KINDS.items() if kind.comes_with}
OF_THE_LEADER = {name: kind.of_leader for name, kind in KINDS.items() if kind.of_leader}
SEVERE = tuple(name for name, kind in KINDS.items() if kind.takes_out)
LATE = tuple(name for name, kind in KINDS.items() if kind.is_late)
OF_CLIENTS = tuple(name for name, kind in KINDS.items() if kind.hits == "client")
SEQUENCES = tuple(name for name, profile in PROFILES.items() if profile.is_thorough)
CALM = PROFILES["swarm"].calm_runs
USUAL = PROFILES[PROGRAMS].times


class NodeFault(NamedTuple):
    """A fault that applies to nodes one by one."""

    write: Callable[..., str]
    """(nodes as text, *arguments)"""
    faults: Callable[..., tuple[Fault, ...]]
    """(node, *arguments)"""
    suits: Callable[[Node], bool]
    """Whether the fault applies to this node now; `random` chooses only among such nodes."""


class LinkFault(NamedTuple):
    """A fault that applies to links one by one."""

    write: Callable[..., str]
    """(links as text, *arguments)"""
    fault: Callable[..., Fault]
    """(source, target, *arguments)"""


def _on_a_node(described: Description) -> NodeFault:
    def made(node: str, *arguments: Any) -> tuple[Fault, ...]:
        assert described.fault, f"{described.name} becomes a fault of links when it is resolved."
        return (described.fault(node, *arguments),)

    return NodeFault(described.written, made, described.suits)


OF_NODES = {description.name: _on_a_node(description) for description in DESCRIPTIONS if description.subject == "nodes"}
OF_LINKS = {
    description.name: LinkFault(description.written, description.fault)
    for description in DESCRIPTIONS
    if description.subject == "links" and description.fault
}
OF_MESSAGES = {
    description.name: description.fault
    for description in DESCRIPTIONS
    if description.subject == "MESSAGE" and description.fault
}


def drawn_faults(
    chaos: Chaos, drawn: SwarmDraw, seed: int | str, spec: Spec, requests: Sequence[Ask]
) -> Injector | Lines:
    return random_faults(chaos, seed, spec, requests, drawn)


class Swarm(Injector):
    """The injector with the schedule `swarm`."""

    @old_keywords(climate="drawn")
    def __init__(self, chaos: Chaos, drawn: SwarmDraw, seed: int | str, spec: Spec, requests: Sequence[Ask]) -> None:
        self.drawn = drawn
        self.requests = requests
        super().__init__(chaos, drawn, seed, spec, requests, with_a_core)


class FaultSequences(Injector):
    """The injector with the schedule that the profile names, and with the draws of `swarm`."""

    def __init__(self, chaos: Chaos, swarm: Swarm, spec: Spec) -> None:
        super().__init__(chaos, swarm.drawn, swarm.seed, spec, swarm.requests, SCHEDULES[profile_of(chaos).schedule])


class ProgramFaults(Injector):
    """The injector with the schedule `programs`."""

    def __init__(self, chaos: Chaos, seed: int | str, spec: Spec) -> None:
        super().__init__(chaos, as_stated(chaos), seed, spec, (), at_programs)


class FaultGenerator(Picker):
    """A picker that is given its random stream and the systems' own faults, and hands out one fault at a time."""

    @old_keywords(storms="own")
    def __init__(
        self,
        chaos: Chaos,
        dice: RandomStream,
        servers: Names,
        clients: Names,
        service: str,
        own: Sequence[ServiceFaults],
    ) -> None:
        super().__init__(chaos, as_stated(chaos), 0, Spec(servers, clients, services=()), ())
        self.chaos = chaos
        self.rng = dice
        self.service = service
        shuffled = self.shuffled(servers)
        minority = (len(servers) - 1) // 2
        self.liars = shuffled[:minority]
        self.honest = shuffled[minority:]
        self._own = {kind: faults for faults in own for kind in faults.kinds}
        for faults in own:
            faults.begin(self)

    def gap(self) -> int:
        return self.exponential(self.chaos.gap)

    def fault(self, at: int) -> StepActions:
        line = one_fault(self, self.chaos.kinds, self.service, at, min(self.chaos.longest, self.end - at))
        assert isinstance(line.step, At), "Every fault has its time."
        return line.step.actions

    misfortune = fault
