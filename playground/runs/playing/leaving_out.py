"""Plays a run again without some of its faults. The others keep their targets and times, and the run its length."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from playground.io.errors import BadInput
from playground.runs.commands.add_and_remove_nodes import behind_the_wall
from playground.runs.commands.fault_spans import FaultSpan
from playground.runs.commands.given_commands import GivenCommand, added_node
from playground.runs.commands.standing_faults import StandingFault, StandingFaults
from playground.runs.playing.run import Run
from playground.session.language import parse
from playground.session.language.values import OnNodes, name_of
from playground.session.recording import Intervention, Recording
from playground.session.session import Session

WHERE = "the run without a fault"


class Variant(NamedTuple):
    """A run in which only these `commands` are given. Another process can play it."""

    recording: Recording
    commands: tuple[GivenCommand, ...]
    settle: int

    @classmethod
    def of(cls, run: Run, without: Collection[FaultSpan]) -> Variant:
        """The run, which has ended, without these of its `fault_spans`."""
        recording = run.recording_before_settling
        omitted = {span.place for span in without if span.is_command}
        kept = (command for command in run.given_commands() if command.place not in omitted)
        return cls(recording.first(0), tuple(kept), run.scenario.expect.settle)

    def play(self) -> tuple[Run, list[Intervention]]:
        """The run after its settle phase, and the commands that were impossible, as is a wipe without its kill."""
        impossible = []
        with Run.guarded(self.recording, settle=self.settle) as run:
            player = _Player(run.session)
            for at, _, given, is_end in sorted(self._moments(), key=lambda moment: moment[:2]):
                run.play_to(at)
                try:
                    if is_end:
                        player.take_back(given)
                    else:
                        player.give(given)
                except BadInput:
                    impossible.append(given.recorded)
            run.play().finish()
        return run, impossible

    def _moments(self) -> Iterator[tuple[int, int, GivenCommand, bool]]:
        """For each command and each end of a `for`: its time, its place in the recording, and whether it is an end."""
        for given in self.commands:
            yield given.recorded.at, given.place, given, False
            due = given.recorded.at + given.recorded.lasts
            if given.taken_back is not None:
                yield *given.taken_back, given, True
            elif given.recorded.lasts and due <= self.recording.until:  # Another fault had ended it early.
                yield due, given.place, given, True


def played_without(run: Run, spans: Collection[FaultSpan]) -> Run:
    """A run that has ended, played again to its end without these of its `fault_spans` and their repairs."""
    return Variant.of(run, spans).play()[0]


class _Player:
    """Gives commands, and works out anew what they imply, since that depends on the other faults in force."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._in_force = StandingFaults()
        self._standing: dict[GivenCommand, StandingFault] = {}

    def give(self, given: GivenCommand) -> None:
        recorded = given.recorded
        if recorded.is_request:
            self._ask(given)
            return
        world = self._session.world
        command = parse(recorded.text)
        if isinstance(command, OnNodes) and command.fault == "restart" and not given.is_fault:
            # It was a repair, and must not kill a node that has now stayed up.
            nodes = ((who, world.nodes.get(name_of(who))) for who in command.nodes)
            down = tuple(who for who, node in nodes if node and (not node.up or node.is_shutting_down))
            if not down:
                return
            command = OnNodes("restart", down)
            self._session.do(command, WHERE)
        else:
            self._session.repeat(recorded, WHERE)
        self._standing[given] = self._in_force.add(command, world.names, world.now, is_timed=bool(recorded.lasts))

    def take_back(self, given: GivenCommand) -> None:
        if given in self._standing:
            for command in self._in_force.take_back(self._standing[given]):
                self._session.do(command, WHERE)

    def _ask(self, given: GivenCommand) -> None:
        requests = [command for command in given.further if command.is_request]
        was_behind_wall = len(requests) < len(given.further)
        wall = list(behind_the_wall(self._session, added_node(given.recorded))) if was_behind_wall else []
        self._session.repeat(given.recorded, WHERE)
        for line in wall:
            self._session.do(line, WHERE)
        for request in requests:
            self._session.repeat(request, WHERE)
