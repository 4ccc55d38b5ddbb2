"""Plays one candidate for a smaller run, and keeps what the next candidates are made from."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from heapq import merge
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Invoke, Record, TimerFired
from nodes.observation import Observation, Turn, Watch
from playground.io.errors import BadInput
from playground.runs.result import STEPS
from playground.runs.run import Run
from playground.search.shrinking.edits import command_of, is_request, renamed, with_only, workloads
from playground.session.failure import Crash
from playground.session.language import write
from playground.session.language.requests import request_of
from playground.session.recording import Intervention, Recording
from playground.session.workload import NEXT, Workload

Leaders = Mapping[tuple[int, str], str | None]
"""Who led when each fault came, by its distance from the run's end and its text. Neither changes with earlier cuts."""


class WorkloadOperation(NamedTuple):
    """An operation that a workload has made. `name` is its entry in `WorkloadSpec.only`."""

    at: int
    client: str
    service: str
    command: Record
    name: str


class Attempt:
    """A run that has been played, has had `settle` (us) to recover, and was judged until `expired()`.

    Leaving something out often makes another server win an election, and the later faults would miss it. Given the
    `leaders` of `service` in the larger run, the faults follow the leader instead.
    """

    def __init__(
        self, run: Recording, settle: int, expired: Callable[[], bool], service: str, leaders: Leaders
    ) -> None:
        self.operations: list[WorkloadOperation] = []
        self.leaders: dict[tuple[int, str], str | None] = {}
        self._names: dict[str, str] = {}
        self._service = next((each for each in run.spec.services if each.name == service), run.spec.services[0]).name
        self._running = Run.of(run, settle=settle)
        self._session = self._running.session
        for name in workloads(run.spec):
            self._session.world.add_observer(Watch(self._observe, name, run.spec.clients))
        self._done = 0
        try:
            with self._running.guard():
                self._play(run, leaders)
                checks = self._running.result(expired).checks
        except Crash as crash:
            checks = (crash.as_check(),)
        self.failed = {each.name: each for each in checks if each.verdict == "fail" and each.name != STEPS}
        self.whole = replace(self._running.recording, spec=run.spec)
        """The run with its settle phase."""
        self.run = replace(run, interventions=self.whole.interventions[: self._done])
        """The run as it was played: without commands that were impossible, and with the nodes that were hit."""

    @property
    def has_swapped(self) -> bool:
        """Whether following the leader has made a difference."""
        return bool(self._names)

    def _play(self, run: Recording, leaders: Leaders) -> None:
        for each in run.interventions:
            self._running.replay((), each.at)
            leader = None if is_request(each) else self._session.leader(self._service)
            self._follow(leaders.get((run.until - each.at, each.text)), leader)
            text = renamed(each.text, self._names) if self._names else each.text
            self.leaders[run.until - each.at, text] = leader
            self._done = len(self._session.interventions) + 1  # It counts even if it makes a machine raise.
            with suppress(BadInput):
                self._session.do(command_of(text))
            self._done = len(self._session.interventions)
        self._running.replay((), run.until)
        self._running.finish()

    def _follow(self, was: str | None, leader: str | None) -> None:
        """Let two nodes swap their parts from now on, unless one of them still waits for the end of a fault."""
        nodes = self._session.world.nodes
        meant = nodes.get(self._names.get(was or "", was or ""))
        if leader and meant and meant.name != leader and meant.up and not meant.paused:
            swap = {meant.name: leader, leader: meant.name}
            self._names = swap | {name: swap.get(now, now) for name, now in self._names.items()}

    # ------------------------------------------------------------ operations

    def _observe(self, seen: Observation) -> None:
        if not (isinstance(seen, Turn) and isinstance(seen.event, TimerFired) and seen.event.name.startswith(NEXT)):
            return
        machine = self._session.world.machine(seen.node, seen.service)
        if isinstance(machine, Workload) and seen.effects and isinstance(begun := seen.effects[0], Invoke):
            self.operations.append(
                WorkloadOperation(seen.at, seen.node, seen.service, begun.command, " ".join(machine.latest))
            )

    def spelled_out(self, run: Recording, as_commands: bool) -> Recording:
        """`run`, which is this one or the `whole`, with operations that no seed decides.

        They are listed in their workloads or, `as_commands`, become commands if the language can say all that their
        client does.
        """
        texts = [(each, self._text(each) if as_commands else "") for each in self.operations]
        listed = {(each.service, each.client) for each, text in texts if not text}
        for service in workloads(run.spec):
            own = (each.name for each, _ in texts if each.service == service and (service, each.client) in listed)
            run = with_only(run, service, list(filter(None, dict.fromkeys(own))))
        said = (Intervention(each.at, text) for each, text in texts if (each.service, each.client) not in listed)
        return replace(run, interventions=tuple(merge(said, run.interventions, key=lambda each: each.at))).up_to(
            run.until
        )

    def _text(self, made: WorkloadOperation) -> str:
        ask = self._session.system(made.service).requests.as_request(made.command)
        return write(replace(ask, client=made.client, service=made.service)) if request_of(type(ask.wish)) else ""
