"""Notes the few facts of a running session that a question would otherwise replay the whole run for.

These are its faults, which can explain an event long after them, and when each server took its present role.
"""

from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

from algorithms.machine import Note, Started
from nodes.faults import Kill, PowerLoss, Restart, StopService
from nodes.observation import NO_SERVICE, Crashed, Injected, Observation, Turn, Watch
from playground.cluster import Session, changes_nothing

MOST_FAULTS = 2_000
"""Older faults are forgotten."""


class PastFault(NamedTuple):
    """A fault or a crash. `command` is the place of the intervention that caused it, if one did."""

    seen: Injected | Crashed
    is_void: bool
    command: int | None


class HeldRole(NamedTuple):
    """A role that has not changed after the instant `since` (us). A server that is down has none."""

    role: str | None
    since: int


class Past(NamedTuple):
    """The content of a journal at one moment. `roles` are by node and service."""

    faults: tuple[PastFault, ...] = ()
    roles: Mapping[tuple[str, str], HeldRole] = {}


NO_PAST = Past()


class Journal:
    """Observes a session from now on. A session from a keyframe has a `past`."""

    def __init__(self, session: Session, past: Past = NO_PAST) -> None:
        self._session = session
        self._faults = deque(past.faults, MOST_FAULTS)
        self._roles = dict(past.roles)
        inspections = {name: session.system(name).inspection for name in session.timelines}
        self._inspections = {name: inspection for name, inspection in inspections.items() if inspection.roles}
        self._end_command()
        session.world.add_observer(Watch(self._note_fault, NO_SERVICE, after_faults=self._end_command))
        for service in self._inspections:
            session.watch(service, self._note_turn, only_servers=True)

    @property
    def past(self) -> Past:
        return Past(tuple(self._faults), dict(self._roles))

    def _end_command(self) -> None:
        session = self._session
        self._commands_done = len(session.interventions)
        for service in self._inspections:
            for node in session.world.names:
                if node not in session.spec.clients:
                    self._look(node, service)

    def _note_turn(self, seen: Observation) -> None:
        """A machine changes its role with a note. To look after every turn would slow the run down."""
        if type(seen) is Turn and (type(seen.event) is Started or Note in map(type, seen.effects)):
            self._look(seen.node, seen.service)

    def _look(self, node: str, service: str) -> None:
        world = self._session.world
        role = self._inspections[service].current_role(world, service, node)
        held = self._roles.get((node, service))
        if held is None or held.role != role:
            self._roles[node, service] = HeldRole(role, world.now)

    def _note_fault(self, seen: Observation) -> None:
        if not isinstance(seen, Injected | Crashed):
            return
        command = self._present_command()
        is_idle = isinstance(seen, Injected) and changes_nothing(seen.fault, self._session.world)
        self._faults.append(PastFault(seen, is_idle, command))
        if command is None and not is_idle:
            self._end_roles(seen)

    def _present_command(self) -> int | None:
        """The place of the command whose faults are being carried out. It is recorded just before them."""
        commands = self._session.interventions
        if len(commands) == self._commands_done or commands[-1].is_request:
            return None
        return len(commands) - 1

    def _end_roles(self, seen: Injected | Crashed) -> None:
        """Note the end of a process that no command has ended. No turn follows in which to look at it."""
        match seen:
            case Crashed(at, node) | Injected(at, Kill(node) | PowerLoss(node) | Restart(node)):
                self._roles |= {(node, service): HeldRole(None, at) for service in self._inspections}
            case Injected(at, StopService(node, service)) if service in self._inspections:
                self._roles[node, service] = HeldRole(None, at)


def past_of(session: Session) -> Past:
    """What the session's journal has noted so far; `NO_PAST` if it has no journal."""
    owners = (getattr(observer, "__self__", None) for observer in session.world.observers)
    return next((owner.past for owner in owners if isinstance(owner, Journal)), NO_PAST)
