"""Reads a recording back into the commands that a person gave.

A recording has more than those. The end of a `for` is a repair, followed by the other faults that the repair has ended
too. `add node` and `remove node` are a request to each service, and a new node is put on its side of a partition.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property

from nodes import faults
from playground.cluster.commands.halts import Halt
from playground.cluster.commands.standing_faults import DOWN, StandingFault, StandingFaults, is_repair
from playground.cluster.recording import Intervention
from playground.language import ADD_NODE, REMOVE_NODE, faults_of, parse
from playground.model import (
    Ask,
    Command,
    OnLinks,
    OnNodes,
    Partition,
    SetLoad,
    is_socket_line,
    names_in,
    nodes_of,
    request_of,
    verb_of,
)


@dataclass(eq=False)
class GivenCommand:
    """A fault, a repair or a request. A change of members counts as a fault."""

    recorded: Intervention
    place: int
    """Its index in the recording."""
    is_fault: bool
    nodes: tuple[str, ...] = ()
    """All nodes of the cluster at that time, unless it is a request."""
    standing: StandingFault | None = None
    """None for a request."""
    taken_back: tuple[int, int] | None = None
    """When its `for` has ended it (us), and at which place of the recording."""
    further: list[Intervention] = field(default_factory=list)
    """The other commands of a change of members."""
    replaced_at: int | None = None
    """For a partition whose `for` has ended under a later partition: when that one began."""

    @cached_property
    def command(self) -> Command:
        """The recorded command as a value."""
        return parse(self.recorded.text) if self.standing is None else self.standing.command

    @cached_property
    def resized_service(self) -> str:
        """The service whose members it changes; empty if there is none."""
        return resized_service(self.recorded)

    def until(self, end: int) -> int:
        """When it has stopped being in force, in a run that goes up to the instant `end`."""
        if self.taken_back is not None:
            return self.taken_back[0] if self.replaced_at is None else self.replaced_at
        if self.standing is None or not (self.standing.size or self.recorded.lasts):
            return self.recorded.at
        return end if self.standing.ended_at is None else self.standing.ended_at


def given_commands(
    commands: Sequence[Intervention], nodes: Sequence[str], halts: Sequence[Halt] = ()
) -> list[GivenCommand]:
    """The commands of a run that began with these nodes. Its `halts` tell which restarts found their node down."""
    reader = _Reader(commands, nodes, halts)
    place = 0
    while place < len(commands):
        place += reader.read(place)
    return reader.found


class _Reader:
    """Keeps the same account of the faults in force as the script did, and so knows what each `for` has added."""

    def __init__(self, commands: Sequence[Intervention], nodes: Sequence[str], halts: Sequence[Halt]) -> None:
        self._commands = commands
        self._halts = halts
        self._in_force = StandingFaults()
        self._timed: dict[StandingFault, GivenCommand] = {}
        self._nodes = dict.fromkeys(nodes)
        """The nodes so far."""
        self.found: list[GivenCommand] = []

    def read(self, place: int) -> int:
        """Take the command at this place. Returns how many commands that has used up."""
        recorded = self._commands[place]
        if not recorded.is_request and (count := self._read_end_of_for(place)):
            return count
        if self.found and self._is_part_of(recorded, self.found[-1]):
            self.found[-1].further.append(recorded)
        elif recorded.is_request:
            resizes = bool(resized_service(recorded))
            self.found.append(GivenCommand(recorded, place, is_fault=resizes))
            if resizes and (node := added_node(recorded)):
                self._nodes[node] = None
        else:
            self._read_fault_or_repair(recorded, place)
        return 1

    def _read_fault_or_repair(self, recorded: Intervention, place: int) -> None:
        command = parse(recorded.text)
        is_fault = not self._is_repair(command, recorded.at)
        standing = self._in_force.add(command, tuple(self._nodes), recorded.at, is_timed=bool(recorded.lasts))
        self.found.append(GivenCommand(recorded, place, is_fault, tuple(self._nodes), standing))
        if recorded.lasts:
            self._timed[standing] = self.found[-1]

    def _read_end_of_for(self, place: int) -> int:
        now = self._commands[place].at
        # The time of a shutdown counts from the end of the process, so a `for` can end later than it says.
        due = [standing for standing, given in self._timed.items() if standing.at + given.recorded.lasts <= now]
        for standing in due:
            expected = self._in_force.ending(standing)
            following = self._commands[place : place + len(expected)]
            done = [
                parse(intervention.text)
                for intervention in following
                if intervention.at == now and not intervention.is_request
            ]
            if not expected:
                del self._timed[standing]
            elif done == expected:
                self._timed[standing].replaced_at = self._replaced_at(standing)
                self._in_force.take_back(standing)
                self._timed.pop(standing).taken_back = now, place
                return len(expected)
        return 0

    def _replaced_at(self, earlier: StandingFault) -> int | None:
        if not isinstance(earlier.command, Partition):
            return None
        later = (fault.at for fault in self._in_force if isinstance(fault.command, Partition) and fault.at > earlier.at)
        return min(later, default=None)

    def _is_repair(self, command: Command, at: int) -> bool:
        match command:
            case SetLoad(factor):
                return factor == 1
            case OnNodes("restart", nodes):
                killed = {place[0] for fault in self._in_force for kind, place in fault.parts if kind in DOWN}
                crashed = {halt.node for halt in self._halts if halt.is_down_at(at)}
                return set(names_in(nodes)) <= killed | crashed
        return all(map(is_repair, faults_of(command)))

    def _is_part_of(self, command: Intervention, change: GivenCommand) -> bool:
        first = change.recorded
        if command.at != first.at or not (first.is_request and change.is_fault):
            return False
        if not command.is_request:
            return self._extends_partition(command, added_node(first))
        service = resized_service(command)
        if not service:
            return False
        if service != change.resized_service:
            return True
        return _adds_or_removes(first) and not _adds_or_removes(command)

    def _extends_partition(self, command: Intervention, new_node: str) -> bool:
        if command.typed or command.lasts:
            return False
        kinds = {kind for fault in self._in_force for kind, _ in fault.parts}
        match parse(command.text):
            case Partition(groups):
                return faults.Partition in kinds and any(new_node in names_in(group) for group in groups)
            case OnLinks("cut", sources):
                return faults.Cut in kinds and new_node in names_in(sources)
        return False


def added_node(command: Intervention) -> str:
    """The node of an `add node`; empty for any other command."""
    ask = parse(command.text) if resized_service(command) else None
    return names_in(nodes_of(ask.request))[0] if isinstance(ask, Ask) and verb_of(ask.request) == ADD_NODE else ""


def _adds_or_removes(command: Intervention) -> bool:
    ask = parse(command.text)
    return isinstance(ask, Ask) and verb_of(ask.request) in (ADD_NODE, REMOVE_NODE)


def resized_service(command: Intervention) -> str:
    """The service whose members the command changes; empty if there is none."""
    if not command.is_request or is_socket_line(command.text):  # Those can be very long, and change no members.
        return ""
    ask = parse(command.text)
    if not isinstance(ask, Ask):
        return ""
    row = request_of(type(ask.request))
    return (ask.service or "") if row is not None and row.nodes else ""
