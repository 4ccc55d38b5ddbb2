"""The classes of built-in systems that releases up to 0.2.0 had, and whose jobs the timeline has now."""

from __future__ import annotations

from cluster_playground.compat.earlier_status import ServiceLog
from nodes.observation import Observation
from nodes.world import World
from playground.session.plugin.system import Section
from playground.status.timeline import Seat, Timeline, Vacancy
from playground.systems.replicated.narration import event_log
from playground.systems.replicated.narration.report import vacancy_section


class ReplicatedLog(ServiceLog, event_log.ReplicatedLog):
    """The event log of a replicated log, with `crown`."""


class Vacancies:
    """A ledger of the periods without a leader."""

    def __init__(self, world: World, service: str, electing: object = ()) -> None:
        self._world = world
        self._service = service

    def observe(self, observation: Observation) -> None:
        """The timeline observes for it."""

    @property
    def longest(self) -> Vacancy:
        """The longest period so far."""
        return Timeline.of(self._world, self._service).seat.longest_vacancy(self._world.now)

    def section(self) -> Section | None:
        """None if there was always a leader soon."""
        return vacancy_section(self._world, self._service)

    def lines(self) -> tuple[str, ...]:
        section = self.section()
        return section.lines if section is not None else ()


class BrokerOffline:
    """Counts changes of partition leaders, and the time without a leader."""

    def __init__(self, world: World, service: str, clients: object = ()) -> None:
        self._world = world
        self._service = service

    def disturb(self, at: int) -> None:
        """The timeline observes for it."""

    def look(self, node: str, at: int) -> None:
        """The timeline observes for it."""

    def changes(self, topic: str) -> int:
        """How many times a partition of the topic got another leader."""
        return sum(seat.changes for seat in self._seats(topic))

    def time(self, topic: str) -> int:
        """The total time that the topic's partitions had no leader, up to now (us)."""
        return sum(seat.time_vacant(self._world.now) for seat in self._seats(topic))

    def _seats(self, topic: str) -> list[Seat]:
        return [seat for key, seat in Timeline.of(self._world, self._service).shards.items() if key.topic == topic]


def why_nobody_leads(world: World, service: str, candidate: str) -> str:
    """The voters that an election needs and that are out of reach; empty if there are none, or there is a leader."""
    state = Timeline.of(world, service).state()
    return "" if state.leaders else state.why_leaderless
