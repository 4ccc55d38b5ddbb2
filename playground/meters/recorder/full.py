"""The recorder's full mode: a session with its histories, checkers and meters. `Run` adds the steps and the verdict.

What clients got is measured up to the final healing, so the requests of the settle phase do not flatter a service that
was down. Lost writes and recovery include that phase, because much of them shows only there.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from nodes.observation import Observer, Watch
from nodes.world import World
from playground.checks import INVARIANTS, CheckResult, HistoryRecorder, Operation, never
from playground.cluster import GivenCommand, Intervention, Session
from playground.io import check_time
from playground.language import checks_of
from playground.meters.recorder.base import Recorder
from playground.meters.recorder.service import ServiceRecorder
from playground.model import Spec
from playground.record import Experience, ServiceFigures
from playground.system_api import Checker, System, system_of

LOOK = 100_000
"""Virtual time between two inspections of the world by the checkers, microseconds."""


class DeferredRecorder(ABC):
    """Takes the place of a session's recorder, and measures a replay only when results are needed."""

    @abstractmethod
    def measured(self) -> FullRecorder:
        """Return the recorder of a session with the same history so far."""


class FullRecorder(Recorder[ServiceRecorder]):
    """Boots a cluster, and checks and measures it. It creates its own session, since histories begin with the boot.

    `given` is the path of the file that commands call `input`. `observers` see everything, from the first boot on.
    Without `checks_invariants`, the check `lemmas` is not made, and has no result. Without `is_measured`, there are no
    meters, and so no `services` and no figures.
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
        self._checked = [checked_service(spec, service.name, system_of(service.kind)) for service in spec.services]
        clients = frozenset(spec.clients)
        histories = (Watch(service.history.observe, service.name, clients) for service in self._checked)
        session = Session(spec, seed, (*histories, *observers), given, stops_at_boot=True)
        super().__init__(session, services={})
        self._read_commands: tuple[object, list[GivenCommand]] = None, []
        """The latest `given_commands`, after the inputs from which they were read."""
        self._attach_checkers()
        for service in self._checked:
            deliveries = service.kind.inspection.deliveries(session, service.name, is_bounded=False)
            if deliveries is not None:
                service.checkers += service.kind.checking.delivery_checkers(deliveries)
            if is_measured:
                self.services[service.name] = ServiceRecorder(session, service.name, deliveries, service.checkers)
            elif deliveries is not None:
                deliveries.attach()  # Without meters, only the checkers read them.
        if is_measured:
            self._attach_meters()
            session.recorder = self
        session.play_head_start()
        self._looked_at = 0

    def _attach_checkers(self) -> None:
        """Create the checkers of each service. They observe everything after the boot."""
        world = self.session.world
        spec = self.session.spec
        for service, checked in zip(spec.services, self._checked, strict=True):
            checkers = checked.kind.checking.all_checkers(world, service, spec.clients, checked.history)
            checked.checkers = tuple(
                checker for checker in checkers if not self._left_out or checker.names != self._left_out
            )
            for checker in checked.checkers:
                if checker.observe is not None:
                    self.session.watch(service.name, checker.observe, getattr(checker, "sees_only_servers", False))

    @property
    def operations(self) -> tuple[Operation, ...]:
        """The operations of all clients so far, service by service."""
        return tuple(operation for service in self._checked for operation in service.history.operations)

    @property
    def histories(self) -> dict[str, tuple[Operation, ...]]:
        """The operations of all clients so far, by service."""
        return {service.name: service.history.operations for service in self._checked}

    def given_commands(self) -> list[GivenCommand]:
        """Read the commands only if they have changed, since that parses each, and a report needs them many times."""
        inputs = self._before_settling(), [(halt.since, halt.until) for halt in self._halts.found]
        if inputs != self._read_commands[0]:
            self._read_commands = inputs, super().given_commands()
        return list(self._read_commands[1])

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

    # ------------------------------------------------------------ checking

    def look(self) -> None:
        """Let the checkers inspect the world. Whoever drives the session itself calls this every `LOOK`."""
        check_time()
        self._looked_at = self._now
        for service in self._checked:
            for checker in service.checkers:
                checker.look(self.session.world)

    def checkers_of(self, check: str) -> list[Checker]:
        """Return the checkers that give the verdict on a check of `checks_of`."""
        owner, _, name = check.rpartition(":")
        services = (service for service in self._checked if owner in ("", service.name))
        return [checker for service in services for checker in service.checkers if name in checker.names]

    def is_broken(self, check: str) -> bool:
        """Whether a check of `checks_of` fails on what has happened so far. Only its own checker is asked."""
        return any(has_failed(check, checker.results(self.session.world, never)) for checker in self.checkers_of(check))

    def checks(self) -> list[CheckResult]:
        """The results of all services' checks so far."""
        return list(self._named(self._results(never)))

    def _results(self, expired: Callable[[], bool], names: Sequence[str] = ()) -> dict[str, list[CheckResult]]:
        """By service, for those with these `names` or for all."""
        chosen = (service for service in self._checked if service.name in names or not names)
        return {service.name: service.results(self.session.world, expired) for service in chosen}

    def _named(self, results: Mapping[str, Sequence[CheckResult]]) -> Iterator[CheckResult]:
        """The results of all services, under the names in `checks_of`."""
        kinds = {service.name: service.kind.name for service in self._checked}
        found = ((name, check) for name, checks in results.items() for check in checks)
        names = (name for name in checks_of(self.session.spec) if name.rpartition(":")[2] not in self._left_out)
        for name, (service, check) in zip(names, found, strict=False):
            assert name.endswith(check.name), f"The checker of {name} has reported {check.name}."
            yield replace(check, name=name, service=service, rule=f"{kinds[service]}.{check.name}")

    # ------------------------------------------------------------ figures

    def figures(self, *services: str) -> dict[str, ServiceFigures]:
        """The figures so far, for these services or for all."""
        return self.checked_figures(self.experiences(*services))

    def checked_figures(self, experiences: Mapping[str, Experience]) -> dict[str, ServiceFigures]:
        """Return the figures of these current `experiences`, with those that only the checkers know."""
        return self._figures(experiences, self._results(never, list(experiences)))

    def _figures(
        self, experiences: Mapping[str, Experience], results: Mapping[str, Sequence[CheckResult]]
    ) -> dict[str, ServiceFigures]:
        found = {}
        for checked in (service for service in self._checked if service.name in experiences):
            name = checked.name
            own = self.services[name]
            checking = checked.kind.checking
            figures = own.measurement.with_harm(experiences[name], checking, checked.checkers, results[name])
            found[name] = own.with_server_metrics(own.groups.with_misread(figures))
        return found


def has_failed(check: str, results: Iterable[CheckResult]) -> bool:
    """Return whether a check of `checks_of` has failed, given the results of its checker."""
    name = check.rpartition(":")[2]
    return any(result.name == name and result.verdict == "fail" for result in results)


def full_recorder_of(session: Session) -> FullRecorder | None:
    """Return the session's full recorder, if it has one. For a `DeferredRecorder`, this costs a replay."""
    recorder = session.recorder
    if isinstance(recorder, DeferredRecorder):
        return recorder.measured()
    return recorder if isinstance(recorder, FullRecorder) else None


class CheckedService:
    """The history exists before the world does. The checkers need the world, so the run adds them later."""

    def __init__(self, name: str, kind: System, history: HistoryRecorder) -> None:
        self.name = name
        self.kind = kind
        self.history = history
        self.checkers: tuple[Checker, ...] = ()

    def results(self, world: World, expired: Callable[[], bool] = never) -> list[CheckResult]:
        return [result for checker in self.checkers for result in checker.results(world, expired)]


def checked_service(spec: Spec, name: str, kind: System) -> CheckedService:
    history = HistoryRecorder(name, spec.clients, kind.requests.reading)
    assume_presets(history, spec)
    return CheckedService(name, kind, history)


def assume_presets(history: HistoryRecorder, spec: Spec) -> None:
    """Enter what the disks held at the start, since clients may read it. An entry on several disks counts once."""
    presets = (preset for preset in spec.presets if spec.service_of(preset).name == history.service)
    for _, _, command in dict.fromkeys(entry for preset in presets for entry in preset.entries()):
        if command is not None:
            history.assume(command)
