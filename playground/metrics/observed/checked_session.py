"""A session with its histories, its checkers and its meters. `Run` adds the steps and the verdict.

What clients got is measured up to the final healing, so the requests of the settle phase do not flatter a service that
was down. Lost writes, stale reads and recovery include that phase, because much of them shows only there.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import tee
from typing import Protocol
from weakref import WeakValueDictionary

from msgspec.structs import replace

from nodes.observation import Observation, Observer, Watch
from playground.checks.histories.history import Operation
from playground.checks.invariants import INVARIANTS
from playground.checks.search import never
from playground.checks.verdict import CheckResult
from playground.cluster.commands.add_and_remove_nodes import removed_nodes
from playground.cluster.commands.given_commands import GivenCommand, given_commands
from playground.cluster.commands.halts import Halts
from playground.cluster.recording import Intervention
from playground.cluster.session import Session
from playground.health.backlog import Misread
from playground.io.deadline import check_time
from playground.language.validity import checks_of
from playground.metrics.balance import BalanceMeter
from playground.metrics.end_state import EndState, end_state_of
from playground.metrics.experience import Experience, Measurement, with_misread
from playground.metrics.fault_spans import (
    FaultSpan,
    fault_spans,
    fault_times,
    long_enough_to_test,
    repair_spans,
    with_events,
)
from playground.metrics.group_meter import GroupMeter
from playground.metrics.meter import ServiceMeter
from playground.metrics.observed.checked_service import checked_service
from playground.metrics.record import ServiceFigures
from playground.metrics.recovery import RecoveryWork
from playground.model.spec import Spec
from playground.system_api.registry import system_of

FIRST_COMMANDS = 32
"""So many commands are looked at first, for a request that was made under a fault."""
LOOK = 100_000
"""Virtual time between two inspections of the world by the checkers, microseconds."""


class Measurer(Protocol):
    """What has the figures of a session, or can work them out."""

    def measured(self) -> CheckedSession:
        """Return a checked session with the same history so far."""


_CHECKED: WeakValueDictionary[int, Measurer] = WeakValueDictionary()
"""By the identity of its session, which it keeps alive. A session is pickled, so it cannot refer to its checkers."""


class CheckedSession:
    """One cluster with one seed, checked and measured. All times are microseconds.

    `given` is the path of the file that commands call `input`. `observers` see everything, from the first boot on.
    Without `checks_invariants`, the check `lemmas` is not made, and has no result. Without `is_measured`, there are no
    meters, and so no figures.
    """

    def __init__(
        self,
        spec: Spec,
        seed: int | str,
        given: str = "",
        observers: Sequence[Observer | Watch] = (),
        checks_invariants: bool = True,
        is_measured: bool = True,
    ) -> None:
        self._left_out = () if checks_invariants else (INVARIANTS,)
        self._services = [checked_service(spec, service.name, system_of(service.kind)) for service in spec.services]
        clients = frozenset(spec.clients)
        histories = (Watch(service.history.observe, service.name, clients) for service in self._services)
        self.session = session = Session(spec, seed, (*histories, *observers), given, stops_at_boot=True)
        self._attach_checkers()
        self._first_nodes = session.world.names
        self._halts = Halts(session).found if is_measured else []
        timelines = session.timelines if is_measured else {}
        meters = {
            name: ServiceMeter(timeline, spec.work(name), skips_start=spec.script_rules, limits=spec.load)
            for name, timeline in timelines.items()
        }
        self.recovery = {name: RecoveryWork(session, name, meter) for name, meter in meters.items()}
        followers = {name: session.system(name).inspection.deliveries(session, name) for name in meters}
        self._deliveries = {name: deliveries for name, deliveries in followers.items() if deliveries is not None}
        checkers = {service.name: service.checkers for service in self._services}
        self.measurements = {name: Measurement(meter, checkers[name]) for name, meter in meters.items()}
        for name, meter in meters.items():
            self.measurements[name].groups = GroupMeter(session, name, followers[name])
            session.world.add_observer(meter.watch(self._measurer(name)))
        removed = partial(removed_nodes, session)
        self.balance = {name: BalanceMeter(session, name, meter, removed) for name, meter in meters.items()}
        session.play_head_start()
        if is_measured:
            self.provide(session, self)
        self._looked_at = 0
        self._last_step: tuple[int, int] | None = None
        """The number of interventions and the time when the settle phase began."""
        self._end_states: dict[str, EndState] | None = None
        """The state of each service at that time."""
        self._misread_by_then: dict[str, list[Misread]] = {}

    def _measurer(self, service: str) -> Observer:
        take = self.measurements[service].take

        def observe(seen: Observation) -> None:
            for request in take(seen):
                self.balance[service].take_request(request, seen)

        return observe

    def _attach_checkers(self) -> None:
        """Create the checkers of each service. They observe everything after the boot."""
        world = self.session.world
        spec = self.session.spec
        for service, checked in zip(spec.services, self._services, strict=True):
            checkers = checked.kind.checking.all_checkers(world, service, spec.clients, checked.history)
            checked.checkers = tuple(
                checker for checker in checkers if not self._left_out or checker.names != self._left_out
            )
            for checker in checked.checkers:
                if checker.observe is not None:
                    self.session.watch(service.name, checker.observe, getattr(checker, "sees_only_servers", False))

    @staticmethod
    def around(session: Session) -> CheckedSession | None:
        """The one that measures this session; None for a bare session, such as the screen's."""
        measurer = _CHECKED.get(id(session))
        return None if measurer is None else measurer.measured()

    @staticmethod
    def provide(session: Session, measurer: Measurer) -> None:
        """Let `around` ask this measurer for as long as it exists. It must keep the session alive."""
        _CHECKED[id(session)] = measurer

    def measured(self) -> CheckedSession:
        """As in `Measurer`."""
        return self

    @property
    def operations(self) -> tuple[Operation, ...]:
        """The operations of all clients so far, service by service."""
        return tuple(operation for service in self._services for operation in service.history.operations)

    @property
    def histories(self) -> dict[str, tuple[Operation, ...]]:
        """The operations of all clients so far, by service."""
        return {service.name: service.history.operations for service in self._services}

    # ------------------------------------------------------------ playing

    def replay(self, interventions: Iterable[Intervention], until: int) -> None:
        """Instead of any steps, repeat these commands and run to the instant `until`."""
        for _ in self.follow(interventions, until):
            pass

    def follow(self, interventions: Iterable[Intervention], until: int) -> Iterator[int]:
        """Repeat commands like `replay`, and yield the virtual time at intervals."""
        for command in interventions:
            yield from self._go_to(command.at)
            self.session.repeat(command, "the recording")
        yield from self._go_to(until)

    def _go_to(self, at: int) -> Iterator[int]:
        """Run until `at`, and let the checkers look at the world on the way."""
        while self._now + LOOK < at:
            self.session.run_until(self._now + LOOK)
            self.look()
            yield self._now
        self.session.run_until(at)
        if self._now >= self._looked_at + LOOK:
            self.look()

    @property
    def _now(self) -> int:
        return self.session.world.now

    def _end_steps(self) -> None:
        """The settle phase begins, so the figures of what clients got end here."""
        self._last_step = len(self.session.interventions), self._now
        self._end_states = self._present_states()
        self._misread_by_then = self.misread(*self._deliveries)
        for measurement in self.measurements.values():
            measurement.hold(self._now)
        for balance in self.balance.values():
            balance.hold()

    @property
    def _healed_at(self) -> int:
        """When the settle phase began; the present time until then."""
        return self._last_step[1] if self._last_step else self._now

    def _before_settling(self) -> list[Intervention]:
        return self.session.interventions[: self._last_step[0] if self._last_step else None]

    # ------------------------------------------------------------ checking

    def look(self) -> None:
        """Let the checkers inspect the world. Whoever drives the session itself calls this every `LOOK`."""
        check_time()
        self._looked_at = self._now
        for service in self._services:
            for checker in service.checkers:
                checker.look(self.session.world)

    def is_broken(self, check: str) -> bool:
        """Whether a check of `checks_of` fails on what has happened so far. Only its own checker is asked."""
        owner, _, name = check.rpartition(":")
        services = (service for service in self._services if owner in ("", service.name))
        checkers = (checker for service in services for checker in service.checkers if name in checker.names)
        results = (result for checker in checkers for result in checker.results(self.session.world, never))
        return any(result.name == name and result.verdict == "fail" for result in results)

    def checks(self) -> list[CheckResult]:
        """The results of all services' checks so far."""
        return list(self._named(self._results(never)))

    def _results(self, expired: Callable[[], bool], names: Sequence[str] = ()) -> dict[str, list[CheckResult]]:
        """By service, for those with these `names` or for all."""
        chosen = (service for service in self._services if service.name in names or not names)
        return {service.name: service.results(self.session.world, expired) for service in chosen}

    def _named(self, results: Mapping[str, Sequence[CheckResult]]) -> Iterator[CheckResult]:
        """The results of all services, under the names in `checks_of`."""
        kinds = {service.name: service.kind.name for service in self._services}
        found = ((name, check) for name, checks in results.items() for check in checks)
        names = (name for name in checks_of(self.session.spec) if name.rpartition(":")[2] not in self._left_out)
        for name, (service, check) in zip(names, found, strict=False):
            assert name.endswith(check.name), f"The checker of {name} has reported {check.name}."
            yield replace(check, name=name, service=service, rule=f"{kinds[service]}.{check.name}")

    # ------------------------------------------------------------ figures

    def figures(self, *services: str) -> dict[str, ServiceFigures]:
        """The figures so far, for these services or for all."""
        results = self._results(never, services)
        return self._figures(self.experiences(*results), results)

    def experiences(self, *services: str) -> dict[str, Experience]:
        """What the clients of these services, or of all, have got. This asks no checker, so it costs little."""
        names = services or tuple(self.measurements)
        times_by_service = tee(self._first_and_all_fault_times(), len(names))
        return {name: self._experience(name, times) for name, times in zip(names, times_by_service, strict=True)}

    def end_states(self) -> dict[str, EndState]:
        """Return the state of each service at the last step, or its present state if the steps have not ended."""
        return self._present_states() if self._end_states is None else self._end_states

    def _present_states(self) -> dict[str, EndState]:
        return {
            name: end_state_of(self.session, name, self.recovery[name], measurement.meter)
            for name, measurement in self.measurements.items()
        }

    def misread(self, *services: str) -> dict[str, list[Misread]]:
        """The records that groups never get, or get twice, for those of these services that can have groups."""
        return {name: self._deliveries[name].misread() for name in services if name in self._deliveries}

    def fault_spans(self) -> tuple[FaultSpan, ...]:
        """When each fault was in force up to the final healing, and when nodes had crashed or been removed."""
        spans = fault_spans(self._before_settling(), self._healed_at, self._first_nodes, self._halts)
        return with_events(spans, self._halts, self.recovery, self._healed_at)

    def repair_spans(self) -> tuple[FaultSpan, ...]:
        """The repairs before the final healing."""
        return repair_spans(self._before_settling(), self._first_nodes, self._halts)

    def given_commands(self) -> list[GivenCommand]:
        """The faults, repairs and requests up to the final healing, without the commands that they have implied."""
        return given_commands(self._before_settling(), self._first_nodes, self._halts)

    def _first_and_all_fault_times(self) -> Iterator[list[range]]:
        """Random faults are hundreds of commands, and each must be parsed. The first few usually answer a question."""
        commands = self._before_settling()
        if len(commands) > FIRST_COMMANDS:
            first = given_commands(commands[:FIRST_COMMANDS], self._first_nodes)
            yield fault_times(first, commands[FIRST_COMMANDS].at)
        yield fault_times(self.given_commands(), self._healed_at)

    def _experience(self, name: str, first_and_all_times: Iterator[list[range]]) -> Experience:
        experience = self.measurements[name].experience(self._now)
        for all_times in first_and_all_times:
            times = long_enough_to_test(all_times, has_workload=bool(self.session.spec.work(name)))
            if experience.was_asked_in(times):
                return experience
        return experience.untested() if times else experience

    def _figures(
        self, experiences: Mapping[str, Experience], results: Mapping[str, Sequence[CheckResult]]
    ) -> dict[str, ServiceFigures]:
        found = {}
        for service in (service for service in self._services if service.name in experiences):
            name = service.name
            checking = service.kind.checking
            figures = self.measurements[name].with_harm(experiences[name], checking, service.checkers, results[name])
            if name in self._deliveries and figures.groups:
                figures = with_misread(figures, self._deliveries[name].misread(), self._misread_by_then.get(name))
            found[name] = replace(self.balance[name].added_to(figures), recovery=self.recovery[name].counts())
        return found
