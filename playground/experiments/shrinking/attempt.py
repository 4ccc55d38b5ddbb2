"""Plays one candidate for a smaller run, and keeps what the next candidates are made from."""

import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from heapq import merge
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Invoke, Record, TimerFired
from nodes.draws import Draw
from nodes.observation import Observation, Turn, Watch
from nodes.world import MachineFailed
from playground.cluster import Crash, Intervention, Recording, Session, play_again
from playground.experiments.shrinking.edits import command_of, is_request, renamed, with_only, workloads
from playground.io import BadInput
from playground.language import write_command
from playground.model import LOOP_TIMER, Workload, request_of
from playground.record import STEPS
from playground.runner import Run
from playground.system_api import system_of, with_bug

CHECK_TIME_LIMIT = 3.0
"""Seconds of processor time for checking one attempt. What is undecided by then does not fail."""

Leaders = Mapping[tuple[int, str], str | None]
"""Who led when each fault came, by its distance from the run's end and its text. Neither changes with earlier cuts."""


class WorkloadOperation(NamedTuple):
    """An operation that a workload has made. `name` is its entry in `WorkloadSpec.only`."""

    at: int
    client: str
    service: str
    command: Record
    name: str


class Trial(NamedTuple):
    """A run to play with a planted `bug`, and the time that it has to `settle` (us). It can be pickled.

    Leaving something out often makes another server win an election, and the later faults would miss it. Given the
    `leaders` of `service` in the larger run, the faults follow the leader instead.
    """

    run: Recording
    settle: int
    bug: str | None = None
    service: str = ""
    leaders: Leaders | None = None
    grace: int | None = None
    """If given, only this much of the settle phase is played (us)."""
    names_draws: bool = False
    """Whether the result lists the run's random choices."""


def play(trial: Trial) -> Attempt:
    """Play and check one run. The shrinker plays only through this function, which may run in a fresh process.

    Raises BadInput or MachineFailed if the cluster cannot boot.
    """
    deadline = 0.0

    def expired() -> bool:
        nonlocal deadline
        deadline = deadline or time.process_time() + CHECK_TIME_LIMIT
        return time.process_time() > deadline

    with with_bug(trial.bug):
        attempt = Attempt(trial.run, trial.settle, expired, trial.service, trial.leaders or {}, trial.grace)
        if trial.names_draws:
            drawn: list[Draw] = []
            with suppress(MachineFailed):
                play_again(Session(trial.run.spec, trial.run.seed, drawn=drawn), attempt.whole)
            attempt.drawn = tuple(drawn)
    return attempt


class Attempt:
    """What came of a run that was played as a `Trial` says, and checked until `expired()`. It can be pickled."""

    def __init__(
        self,
        run: Recording,
        settle: int,
        expired: Callable[[], bool],
        service: str,
        leaders: Leaders,
        grace: int | None = None,
    ) -> None:
        running = Run.of(run, settle=settle)
        player = _Player(running, service)
        self.is_cut_short = False
        """Whether the settle phase was broken off. Checks that need a settled cluster mean nothing then."""
        try:
            with running.guard():
                player.play(run, leaders)
                self.is_cut_short = any(grace is not None and now > run.until + grace for now in running.settle())
                checks = [check for check in running.result(expired).checks if check.name != STEPS]
        except Crash as crash:
            checks = [crash.as_check()]
            self.is_cut_short = False
        self.failed = {check.name: check for check in checks if check.verdict == "fail"}
        self.by_design = {check.name: replace(check, verdict="fail") for check in checks if check.is_expected_failure}
        """The checks that a documented weakness has broken, as if they had failed the run."""
        self.not_passed = tuple(check.name for check in checks if check.verdict != "pass")
        self.whole = replace(running.recording, spec=run.spec)
        """The run with its settle phase."""
        self.run = replace(run, interventions=self.whole.interventions[: player.done])
        """The run as it was played: without commands that were impossible, and with the nodes that were hit."""
        self.operations = player.operations
        self.leaders = player.leaders
        self.has_swapped = bool(player.names)
        """Whether following the leader has made a difference."""
        self.drawn: tuple[Draw, ...] = ()

    def spelled_out(self, run: Recording, as_commands: bool) -> Recording:
        """`run`, which is this one or the `whole`, with operations that no seed decides.

        They are listed in their workloads or, `as_commands`, become commands if the language can say all that their
        client does.
        """
        texts = [(operation, self._text(operation) if as_commands else "") for operation in self.operations]
        listed = {(operation.service, operation.client) for operation, text in texts if not text}
        for service in workloads(run.spec):
            own = (
                operation.name
                for operation, _ in texts
                if operation.service == service and (service, operation.client) in listed
            )
            run = with_only(run, service, list(filter(None, dict.fromkeys(own))))
        said = (
            Intervention(operation.at, text)
            for operation, text in texts
            if (operation.service, operation.client) not in listed
        )
        return replace(run, interventions=tuple(merge(said, run.interventions, key=lambda command: command.at))).up_to(
            run.until
        )

    def _text(self, made: WorkloadOperation) -> str:
        kind = next(service.kind for service in self.run.spec.services if service.name == made.service)
        ask = system_of(kind).requests.as_request(made.command)
        return (
            write_command(replace(ask, client=made.client, service=made.service))
            if request_of(type(ask.request))
            else ""
        )


class _Player:
    """Gives a run its commands, and notes the leaders and the operations of its workloads."""

    def __init__(self, running: Run, service: str) -> None:
        self._running = running
        self._session = running.session
        spec = running.scenario.spec
        self._service = next(
            (candidate for candidate in spec.services if candidate.name == service), spec.services[0]
        ).name
        self.operations: list[WorkloadOperation] = []
        self.leaders: dict[tuple[int, str], str | None] = {}
        self.names: dict[str, str] = {}
        """The nodes that have swapped their parts."""
        self.done = 0
        """How many commands have been carried out."""
        for name in workloads(spec):
            self._session.world.add_observer(Watch(self._observe, name, spec.clients))

    def play(self, run: Recording, leaders: Leaders) -> None:
        for command in run.interventions:
            self._running.replay((), command.at)
            leader = None if is_request(command) else self._session.leader(self._service)
            self._follow(leaders.get((run.until - command.at, command.text)), leader)
            text = renamed(command.text, self.names) if self.names else command.text
            self.leaders[run.until - command.at, text] = leader
            self.done = len(self._session.interventions) + 1  # It counts even if it makes a machine raise.
            with suppress(BadInput):
                self._session.do(command_of(text))
            self.done = len(self._session.interventions)
        self._running.replay((), run.until)

    def _follow(self, was: str | None, leader: str | None) -> None:
        """Let two nodes swap their parts from now on, unless one of them still waits for the end of a fault."""
        nodes = self._session.world.nodes
        meant = nodes.get(self.names.get(was or "", was or ""))
        if leader and meant and meant.name != leader and meant.up and not meant.paused:
            swap = {meant.name: leader, leader: meant.name}
            self.names = swap | {name: swap.get(now, now) for name, now in self.names.items()}

    def _observe(self, seen: Observation) -> None:
        if not (
            isinstance(seen, Turn) and isinstance(seen.event, TimerFired) and seen.event.name.startswith(LOOP_TIMER)
        ):
            return
        machine = self._session.world.machine(seen.node, seen.service)
        if isinstance(machine, Workload) and seen.effects and isinstance(begun := seen.effects[0], Invoke):
            self.operations.append(
                WorkloadOperation(seen.at, seen.node, seen.service, begun.command, " ".join(machine.latest))
            )
