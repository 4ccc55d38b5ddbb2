"""Keeps the plug-ins working that describe a service without a `ServiceState`, as releases up to 0.2.0 did.

Those gave roles and terms in `Inspection`, leaders in `ServiceLog` or `Messaging.of_leaders`, and the health and the
story in a `Reporter`. `adapted_state` and `ReportingNarrator` make a state and a narrator of them.
"""

from __future__ import annotations

import copyreg
from abc import abstractmethod
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from importlib import import_module
from typing import Any, ClassVar

from algorithms.machine import Note, Record, Rule, Send
from nodes.agenda import Arrival
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.session.events.log import EventLog
from playground.session.events.log_line import Sort
from playground.session.events.service_log import ServiceNotes
from playground.session.plugin.registry import system_of
from playground.session.plugin.system import System
from playground.session.spec import ServiceSpec
from playground.status.election_story import ElectionNarrator
from playground.status.elections import LEADER, ElectionState, Voter
from playground.status.servers import Servers
from playground.status.state import Leader, Member, ServiceState
from playground.status.story import Narrator
from playground.status.timeline import MAX_LEADERSHIPS, Leadership, Timeline
from playground.status.values import Health, Line, Status

Rank = tuple[int, str]
"""The order of leaders: a term, an epoch, or a ballot's round and proposer."""


class ServiceLog(ServiceNotes):
    """Also keeps track of the leaders, which a subclass names by calling `crown`."""

    def __init__(self) -> None:
        super().__init__()
        self.reigns: deque[Leadership] = deque(maxlen=MAX_LEADERSHIPS)
        self.rank: Rank = (0, "")
        self.leader = ""
        self.elections = 0

    @property
    def term(self) -> int:
        """The newest term in which a leader is known."""
        return self.rank[0]

    def crown(self, turn: Turn, rank: Rank, title: str = "") -> None:
        """The turn's node leads. `title` is its term in words, if that is not a plain term."""
        if rank > self.rank:
            self.rank = rank
            self.leader = turn.node
            self.elections += 1
            self.reigns.append(Leadership(turn.at, turn.node, rank[0], title))
            self.announced[turn.node] = None

    def end(self, at: int, node: str) -> None:
        super().end(at, node)
        if node == self.leader:
            self.leader = ""
            self.reigns.append(Leadership(at, "", self.term))

    def sort_of_note(self, turn: Turn, note: Note, sort: Sort) -> Sort:
        sort = super().sort_of_note(turn, note, sort)
        if turn.node == self.leader and turn.node not in self.announced:  # It has just stepped down.
            self.end(turn.at, turn.node)
        return sort


# ---------------------------------------------------------------- the state


class _ClaimsTimeline(Timeline):
    """Finds the leaders in the roles, and in what the plug-in's log or its `of_leaders` claim."""

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        events = EventLog((self.spec,), limit=1)
        own = events.services[self.spec.name]
        self.claims = own if isinstance(own, ServiceLog) else ServiceLog()
        events.services[self.spec.name] = self.claims
        self._log: EventLog | None = events
        self._seen: dict[str, object] = {}

    def __getstate__(self) -> dict[str, Any]:
        """An event log holds systems, which need not be picklable."""
        return {**vars(self), "_log": None}

    def observe(self, seen: Observation) -> None:
        if self._log is None:
            self._log = EventLog((self.spec,), limit=1)
            self._log.services[self.spec.name] = self.claims
        self._log(seen)
        if type(seen) is not Turn:
            super().observe(seen)
            return
        system = system_of(self.spec.kind)
        for effect in seen.effects:
            if type(effect) is Send and type(effect.message) in system.messaging.of_leaders:
                self.claims.crown(seen, (effect.message.term, ""))  # type: ignore[attr-defined]
        mark = self.claims.rank, self.claims.leader, _member(system, self.servers.world, seen.service, seen.node)
        if mark != self._seen.get(seen.node) or self._disturbed_at is not None:
            self._seen[seen.node] = mark
            self.take()


def _member(system: System, world: World, service: str, node: str) -> Member:
    role = system.inspection.current_role(world, service, node)
    return Member(role, system.inspection.term(world, service, node), leads=role == "leader")


class _InspectedState(ServiceState):
    timeline: _ClaimsTimeline
    timeline_class = _ClaimsTimeline

    @cached_property
    def members(self) -> dict[str, Member]:
        system = system_of(self.timeline.spec.kind)
        up = (name for name in self.servers.names if self.world.machine(name, self.service) is not None)
        return {name: _member(system, self.world, self.service, name) for name in up}

    def in_role(self, role: str) -> tuple[str, ...]:
        return system_of(self.timeline.spec.kind).inspection.in_role(self.world, self.service, role)

    @cached_property
    def leaders(self) -> tuple[Leader, ...]:
        claims = self.timeline.claims
        if not claims.elections:
            return () if self.lists_leaders else tuple(self.as_leader(name) for name in self.in_role("leader"))
        title = claims.reigns[-1].title or f"term {claims.term}"
        return (Leader(claims.leader, claims.term, title, self.servers.runs(claims.leader)),) if claims.leader else ()


class _Adapted(type):
    """The type of the classes that `adapted_state` makes. A pickle holds only their system's name."""

    system_name: str


def adapted_state(system: System) -> type[ServiceState]:
    """The state of a system that declares none, or that has a `Reporter`."""
    reporter = reporter_of(system)
    base = system.inspection.state
    own: dict[str, Any] = {name: getattr(reporter, name) for name in ("title", "blocking", "refusals")}
    own |= {"system_name": system.name, "is_served": reporter.is_served}
    if base is ServiceState:
        base = _InspectedState
        own["lists_leaders"] = bool(system.messaging.of_leaders)
        has_log = isinstance(system.messaging.log(), ServiceLog)
        own["has_leaders"] = has_log or own["lists_leaders"] or "leader" in system.inspection.roles
    return _Adapted(base.__name__, (base,), own)  # type: ignore[return-value]


def _adapted_by_name(name: str) -> type[ServiceState]:
    return adapted_state(system_of(name))


copyreg.pickle(_Adapted, lambda kind: (_adapted_by_name, (kind.system_name,)))  # type: ignore[arg-type, return-value]


# ---------------------------------------------------------------- the health and the story


class Reporter:
    """Says how a service is doing, and tells what it goes through. `ServiceState` and `Narrator` explain the names."""

    title: ClassVar[str] = ""
    cues: ClassVar[tuple[Rule, ...]] = ()
    episodes: ClassVar[Mapping[type[Record], str]] = {}
    timer: ClassVar[str] = ""
    blocking: ClassVar[tuple[str, ...]] = ()
    refusals: ClassVar[tuple[str, ...]] = ()

    def __init__(self, world: World, service: ServiceSpec, clients: Sequence[str], tell: Callable[[Line], None]):
        self.world = world
        self.service = service.name
        self.clients = clients
        self.settings: Any = service.settings
        self.system = system_of(service.kind)
        self.servers = Servers(world, service.name, clients)
        self.timer_set: dict[str, int] = {}
        self.is_expecting = False
        self.last_outcome = 0
        self._tell = tell
        self._timeline = Timeline.of(world, service.name)
        self._narrator = Narrator(self._timeline, self._pass_on)

    @classmethod
    def is_served(cls, outcome: str, reason: str) -> bool:
        return outcome in ("ok", "refused") or (outcome == "fail" and reason.startswith(cls.refusals))

    def status(self) -> Status:
        return self._timeline.state().status

    def narrate(self, turn: Turn | None) -> None:
        self._narrator.narrate(self._timeline.state(), turn)

    def episode_of(self, packet: Arrival) -> str:
        return self.episodes.get(type(self.system.messaging.payload(packet.message) or packet.message), "")

    def is_ready(self) -> bool:
        return True

    def say(self, text: str, nodes: Sequence[str] = (), health: Health = Health.OK, is_outcome: bool = False) -> None:
        if is_outcome:
            self.last_outcome = self.world.now
        self._tell(Line(self.world.now, self.service, text, tuple(nodes), health, is_outcome))

    def _pass_on(self, line: Line) -> None:
        self.say(line.text, line.nodes, line.health, line.is_outcome)


class _ReportedElection(ElectionState):
    def __init__(self, timeline: Any) -> None:
        super().__init__(timeline)
        self._reporter: ElectionReporter = timeline.reporter
        for name in ("timer", "term_noun", "vote_noun", "voters_noun", "quorum_noun"):
            setattr(self, name, getattr(self._reporter, name))

    def voter(self, machine: Any) -> Voter:
        return self._reporter.voter(machine)

    @cached_property
    def members(self) -> dict[str, Member]:
        machines = {name: self.world.machine(name, self.service) for name in self.servers.names}
        voters = {name: self.voter(machine) for name, machine in machines.items() if machine is not None}
        return {name: Member(own.role, own.term, own.committed, own.role == LEADER) for name, own in voters.items()}


class ElectionReporter(Reporter):
    """The reporter of a system in which a quorum elects a leader. A subclass describes its servers as `Voter`s."""

    timer = "election"
    term_noun: ClassVar[str] = "term"
    vote_noun: ClassVar[str] = "vote"
    voters_noun: ClassVar[str] = "voters"
    quorum_noun: ClassVar[str] = "majority"

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._timeline = Timeline(_ReportedElection, self.servers, self._timeline.spec, self._timeline.slow_threshold)
        self._timeline.reporter = self  # type: ignore[attr-defined]
        self._narrator = ElectionNarrator(self._timeline, self._pass_on)
        self._narrator.timer_set = self.timer_set

    @abstractmethod
    def voter(self, machine: Any) -> Voter:
        """The state of a server's machine."""

    def narrate(self, turn: Turn | None) -> None:
        self._timeline.take()
        super().narrate(turn)
        self._timeline.sample(self._timeline.state())


def reporter_of(system: System) -> type[Reporter]:
    """The class that the module `Inspection.reporter` names."""
    module = system.inspection.reporter
    found: type[Reporter] = import_module(module).REPORTER if module else Reporter
    return found


class ReportingNarrator(Narrator):
    """Lets a `Reporter` speak."""

    def __init__(self, timeline: Timeline, tell: Callable[[Line], None]) -> None:
        super().__init__(timeline, tell)
        kind = reporter_of(system_of(timeline.spec.kind))
        self._reporter = kind(self.world, timeline.spec, self.servers.clients, self._pass_on)
        self.timer_set = self._reporter.timer_set
        vars(self).update(cues=kind.cues, timer=kind.timer)

    def _pass_on(self, line: Line) -> None:
        self.say(line.text, line.nodes, line.health, line.is_outcome)

    def narrate(self, state: Any, turn: Turn | None) -> None:
        self._reporter.is_expecting = False
        self._reporter.narrate(turn)
        self.is_expecting = self._reporter.is_expecting

    def status(self, state: Any) -> Status:
        return self._reporter.status()

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        return self._reporter.episode_of(packet)

    def is_ready(self, state: Any) -> bool:
        return self._reporter.is_ready()
