"""Follows how one service reacts to an action, such as a kill or a partition, and to the actions after it."""

from collections.abc import Hashable, Sequence

from msgspec.structs import replace

from algorithms.machine import Note
from nodes.faults import Fault, Restart, ShutDown
from nodes.observation import Crashed, Injected, Lost, Observation, Turn
from playground.cluster import Session, changes_nodes, resized_service
from playground.language import parse, write_command
from playground.model import Ask, verb_of
from playground.narration.follow.base import STALL_THRESHOLD, BaseFollower, following_of
from playground.narration.live.monitor import Monitor
from playground.record import command_label
from playground.system_api import Followed, Reaction, Trail, notes

MOST_NOTES = 12
"""The most steps that `NoteReaction` tells after one action."""


class NoteReaction(Reaction):
    """For a service without a tracer of its own: the first note of each rule, in the algorithm's words."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._notes = 0
        """How many it has told since the last action."""
        self._latest = trail.world.now

    def notice_action(self) -> None:
        self._notes = 0

    def take(self, turn: Turn) -> None:
        for note in notes(turn):
            if self._notes < MOST_NOTES and self.trail.is_first(self._kind(note)):
                self._notes += 1
                self._latest = turn.at
                self.trail.gather_note(turn.node, note, until=lambda: True)

    def _kind(self, note: Note) -> Hashable:
        return note.rule or "".join(char for char in note.text if not char.isdigit())

    def unfinished(self) -> str:
        """Nothing says when such a service has finished, so it has once it writes no new kind of note."""
        is_recent = self.trail.world.now - self._latest < STALL_THRESHOLD // 2
        return f"{self.trail.service} is still at work." if self._notes and is_recent else ""

    def conclusion(self) -> str:
        return "" if self._notes else f"No machine of {self.trail.service} has noted a reaction."


class ActionFollower(BaseFollower):
    """Collects the steps by which a service reacts. Attach it before the action. A later action reopens the walk."""

    def __init__(
        self, session: Session, service: str, first_command: int | None = None, monitor: Monitor | None = None
    ) -> None:
        """`first_command` is the action's place among the session's interventions; by default it is the next one.

        With the session's `monitor`, the walk ends with the outcome.
        """
        trail = Trail(session.world, service)
        self._reaction = following_of(session.system(service)).reaction(trail) or NoteReaction(trail)
        super().__init__(session, trail, self._reaction, monitor)
        self._first_command = self._commands = len(session.interventions) if first_command is None else first_command
        self._acted_at = self.began
        self._rests_after = 0
        """The number of steps when the walk last came to rest."""
        self._has_told_cut = False
        self._has_reacted = False
        """Whether the service has taken a step since the last action."""
        self._shut_down = ""
        """The node that the last action has shut down, until it is restarted."""
        self._has_told_restart = False
        """Whether the steps have shown a node's shutdown and restart, and no other fault since."""

    @property
    def noun(self) -> str:
        return "reaction"

    @property
    def is_resting(self) -> bool:
        return bool(self._awaited) and self._rests_after == len(self.steps)

    def observe(self, observation: Observation) -> None:
        """Take one observation of the world."""
        if type(observation) in (Injected, Crashed):
            self._reopen()
        elif not self._faults:
            self._notice_commands()
        if not self.is_over:
            super().observe(observation)
        if type(observation) is Crashed:
            self._reaction.notice_action()

    def _reopen(self) -> None:
        self._trail.begin_anew()
        self.is_over = self._has_reacted = self._has_told_cut = False
        self._commands = len(self._session.interventions)
        self._acted_at = self._trail.world.now
        self._awaited = ""
        self._lost.clear()

    def _notice_commands(self) -> None:
        """A command that injects no fault, such as a request, shows only among the interventions."""
        if self._commands < len(self._session.interventions):
            self._reopen()
            self._reaction.notice_action()

    def _notice_faults(self, faults: Sequence[Fault]) -> None:
        """Of a rolling restart, only the first node's steps are told. Each further node gets one."""
        trail = self._trail
        match faults:
            case [ShutDown(node)] if not self._shut_down:
                self._shut_down = node
                trail.is_repeating = False
                if self._has_told_restart:
                    text = f"{node} shuts down next. Of its shutdown and its restart, only bad news is told."
                    trail.tell(text, node, tone="waiting")
                    trail.is_repeating = True
            case [Restart(node)] if node == self._shut_down:
                self._shut_down = ""
                self._has_told_restart = True
            case _:
                self._shut_down = ""
                self._has_told_restart = False
                trail.is_repeating = False

    def _take(self, turn: Turn) -> None:
        if self._trail.machine(turn.node) is not None:
            told = len(self.steps)
            super()._take(turn)
            self._has_reacted |= len(self.steps) > told or self._trail.is_gathering

    def _tell_loss(self, lost: Lost) -> None:
        """That a dead node gets no messages is no news, and one step shows what a partition does to them."""
        trail = self._trail
        if lost.service != trail.service or not trail.is_working(lost.target):
            return
        if not trail.world.network.blocked(lost.source, lost.target):
            super()._tell_loss(lost)
        elif not self._has_told_cut or self._continues_loss(lost):
            told = len(self._lost)
            super()._tell_loss(lost)
            self._has_told_cut |= len(self._lost) > told

    def look(self) -> None:
        """Tell what no observation shows: that the reaction has ended, or what it waits for."""
        trail = self._trail
        reaction = self._reaction
        self._end_faults()
        self._notice_commands()
        if self.is_over:
            return
        trail.tell_gathered()
        if self._ending is not None and not self.steps and trail.world.now == self.began and self._title():
            # A command that injects no fault has no step of its own, and the service may have none before the outcome.
            trail.tell(f'Gave the command "{self._title()}".', tone="waiting")
        self.is_only_watching = False
        if trail.is_gathering:
            return
        has_waited = trail.world.now - self._quiet_since() >= STALL_THRESHOLD
        unfinished = reaction.unfinished()
        is_finished = not unfinished and (has_waited or (self._has_reacted and not self.carriers()))
        if unfinished and (has_waited or (reaction.is_stuck() and not self.carriers())):
            self._rest(unfinished)
        if self._ending is not None:
            self.is_only_watching = is_finished or self.is_resting
            if self._ending.is_due(self._acted_at, self._quiet_since(), is_finished, self.is_resting):
                self.tell_outcome()
        elif is_finished:
            if conclusion := reaction.conclusion():
                trail.tell(conclusion)
            self._end()

    def _quiet_since(self) -> int:
        return max([self._acted_at, *(step.at for step in self.steps[-1:])])

    def _rest(self, unfinished: str) -> None:
        self._trail.tell_once(unfinished, unfinished, tone="waiting")
        self._awaited = unfinished
        self._rests_after = len(self.steps)

    def followed(self, steps: int | None = None) -> Followed:
        """The walk now, with only its first `steps` steps if that is given, and no packet of a later step."""
        return self._followed(self._title() or self._trail.service, self._reaction.remarks(), steps)

    def _title(self) -> str:
        """The command with which the walk has begun; empty if it has begun without one."""
        given = self._session.interventions[self._first_command : self._first_command + 1]
        if not given or given[0].at != self.began:
            return ""
        if given[0].is_request and isinstance(ask := parse(given[0].text), Ask):
            whole = replace(ask, service=None, client=None)
            if changes_nodes(whole):  # It is a request to one service, but all of them react.
                return write_command(whole)
            if resized_service(given[0]) or verb_of(ask.request) in ("consume", "consume stop"):
                return command_label(given[0], ask)
        return given[0].text
