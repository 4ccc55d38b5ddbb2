"""Plays a run again without some of its faults. The others keep their targets and times, and the run its length.

Without an `add node`, the other faults apply to those of their targets that exist.
"""

from collections.abc import Collection, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster import (
    GivenCommand,
    Intervention,
    Recording,
    Session,
    StandingFault,
    StandingFaults,
    added_node,
    behind_the_wall,
    is_repair,
)
from playground.io import BadInput
from playground.language import faults_of, parse, write_command
from playground.model import Command, Group, OnLinks, OnNodes, OnPoint, Partition, name_of
from playground.record import FaultSpan
from playground.runner.run import Run

WHERE = "the run without a fault"


class Rerun(NamedTuple):
    """A run in which only these `commands` are given. Another process can play it."""

    recording: Recording
    commands: tuple[GivenCommand, ...]
    settle: int

    @classmethod
    def of(cls, run: Run, without: Collection[FaultSpan]) -> Rerun:
        """The run, which has ended, without these of its `fault_spans`."""
        recording = run.recording_before_settling
        omitted = {span.place for span in without if span.is_command}
        kept = (command for command in run.given_commands() if command.place not in omitted)
        return cls(recording.first(0), tuple(kept), run.scenario.expect.settle)

    def play(self) -> tuple[Run, list[Intervention]]:
        """The run after its settle phase, and the commands that were impossible, as is a wipe without its kill.

        If there are any, the run is missing more than the omitted faults, and says nothing about those.
        """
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


def repeat_on_existing_nodes(session: Session, recorded: Intervention) -> Command | None:
    """Execute a recorded command without the nodes that this run has not added, and return it as it was executed.

    Returns None for a repair that has nothing left to repair. Raises BadInput for any other impossible command.
    """
    if recorded.is_request:
        return parse(session.repeat(recorded, WHERE).text)
    original = parse(recorded.text)
    command = _narrowed(original, session.world.names)
    if command is None and all(map(is_repair, faults_of(original))):
        return None
    if command is None:
        raise BadInput(f'"{recorded.text}" applies only to nodes that do not exist')
    session.repeat(recorded if command == original else replace(recorded, text=write_command(command)), WHERE)
    return command


def _narrowed(command: Command, nodes: Collection[str]) -> Command | None:
    """Restrict a resolved fault to these nodes; None if no node or link is left for it."""

    def existing(group: Group) -> Group:
        return tuple(who for who in group if name_of(who) in nodes)

    match command:
        case OnNodes():
            return replace(command, nodes=existing(command.nodes)) if existing(command.nodes) else None
        case OnLinks():
            links = replace(command, sources=existing(command.sources), targets=existing(command.targets))
            return links if links.sources and links.targets else None
        case Partition(groups):
            sides = tuple(filter(None, map(existing, groups)))
            return Partition(sides) if len(sides) > 1 or sides == groups else None
        case OnPoint():
            fault = _narrowed(command.fault, nodes)
            return replace(command, fault=fault) if fault and existing((command.who,)) else None
        case _:
            return command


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
        command: Command | None = parse(recorded.text)
        if isinstance(command, OnNodes) and command.fault == "restart" and not given.is_fault:
            # It was a repair, and must not kill a node that has now stayed up.
            nodes = ((who, world.nodes.get(name_of(who))) for who in command.nodes)
            down = tuple(who for who, node in nodes if node and (not node.up or node.is_shutting_down))
            if not down:
                return
            command = OnNodes("restart", down)
            self._session.do(command, WHERE)
        else:
            command = repeat_on_existing_nodes(self._session, recorded)
        if command is None:
            return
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
