"""When nodes have stopped without a command: after a failed write or start, by a trigger, or of their own accord."""

from dataclasses import dataclass

from nodes import faults
from nodes.faults import Fault
from nodes.observation import NO_SERVICE, Booted, Crashed, Injected, Observation, Watch
from nodes.world import World
from playground.cluster.commands.standing_faults import Part, ended_parts
from playground.cluster.session import Session
from playground.language import faults_of, parse


@dataclass
class Halt:
    """A time (us) in which a node, or one of its services, did not run. `until` is None while that lasts."""

    node: str
    label: str
    since: int
    until: int | None = None
    part: Part | None = None
    """The pause or the stopped service; None if the whole process is gone."""
    is_startup: bool = False
    """Whether this is the `start_time` after a restart, which belongs to the fault that stopped the node."""
    is_cancelled: bool = False
    """Whether another fault ended the start-up before the node had booted."""

    def is_down_at(self, at: int) -> bool:
        """Whether a command at this instant found the process gone."""
        if self.is_startup:
            return False
        return self.part is None and self.since < at and (self.until is None or at <= self.until)


class Halts:
    """Observes a session once it is attached, and lists its halts in `found`."""

    def __init__(self, session: Session) -> None:
        self._world = session.world
        self._commands = session.interventions
        self.found: list[Halt] = []
        self._open: list[Halt] = []
        self._startups: dict[str, Halt] = {}
        """The start-ups in progress, by node."""

    def attach(self) -> None:
        """Subscribe to the session."""
        self._world.add_observer(Watch(self._observe, NO_SERVICE))

    def _observe(self, seen: Observation) -> None:
        match seen:
            case Crashed(at, node):
                self._crash(node, at)
            case Booted(at, node):
                if node in self._startups:
                    self._startups.pop(node).until = at
                self._end([halt for halt in self._open if halt.node == node and halt.part is None], at)
            case Injected(at, fault):
                self._track_startup(fault, at)
                self._end([halt for halt in self._open if halt.part and ended_parts([fault], [halt.part])], at)
                halt = _halt_by(fault, at, self._world)
                if halt and self._is_running(halt.node) and not self._is_commanded(fault, at):
                    self._begin(halt)

    def _track_startup(self, fault: Fault, at: int) -> None:
        """Cancel the node's start-up if the fault stops its process, and record a new one for a restart."""
        if not isinstance(fault, faults.Kill | faults.PowerLoss | faults.ShutDown | faults.Restart):
            return
        if cancelled := self._startups.pop(fault.node, None):
            cancelled.until = at
            cancelled.is_cancelled = True
        if isinstance(fault, faults.Restart) and self._world.start_time:
            startup = Halt(fault.node, f"{fault.node} starting", at, is_startup=True)
            self._startups[fault.node] = startup
            self.found.append(startup)

    def _crash(self, node: str, at: int) -> None:
        last = next((halt for halt in reversed(self.found) if halt.node == node and not halt.is_startup), None)
        if last and last.part is None and last.until == at:  # Its first write has failed, so that start does not count.
            last.until = None
            self._open.append(last)
        else:
            self._begin(Halt(node, f"{node} crashed", at))

    def _begin(self, new: Halt) -> None:
        if not any(halt.node == new.node and halt.part == new.part for halt in self._open):
            self.found.append(new)
            self._open.append(new)

    def _end(self, halts: list[Halt], at: int) -> None:
        for halt in halts:
            halt.until = at
            self._open.remove(halt)

    def _is_running(self, name: str) -> bool:
        """A node that shuts down stops its services and kills itself, and that belongs to the shutdown."""
        node = self._world.node(name)
        return node.up and not node.is_shutting_down

    def _is_commanded(self, fault: Fault, at: int) -> bool:
        """A command is recorded just before its faults are carried out."""
        latest = (command for command in self._commands[-1:] if command.at == at)
        return any(not command.is_request and fault in faults_of(parse(command.text)) for command in latest)


def _halt_by(fault: Fault, at: int, world: World) -> Halt | None:
    match fault:
        case faults.Kill(node) | faults.Restart(node):
            return Halt(node, f"{node} crashed", at)
        case faults.PowerLoss(node):
            return Halt(node, f"{node} lost power", at)
        case faults.ShutDown(node):
            return Halt(node, f"{node} shut down", at)
        case faults.Pause(node):
            return Halt(node, f"{node} paused", at, part=(faults.Pause, (node,)))
        case faults.StopService(node, service):
            reason = world.node(node).failed_starts.get(service)
            label = f"{service} cannot start on {node}: {reason}" if reason else f"{service} stopped on {node}"
            return Halt(node, label, at, part=(faults.StopService, (node, service)))
    return None
