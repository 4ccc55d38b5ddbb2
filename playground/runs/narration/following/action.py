"""Follows how one service reacts to an action, such as a kill or a partition, and to the actions after it."""

from __future__ import annotations

from collections.abc import Hashable

from algorithms.machine import Note
from nodes.observation import Crashed, Injected, Lost, Observation, Turn
from playground.runs.narration.following.base import PATIENCE, BaseFollower, following_of
from playground.session.plugin.followed import Followed
from playground.session.plugin.following import Reaction, Trail, notes
from playground.session.session import Session

MOST_NOTES = 12
"""The most steps that `NoteReaction` tells after one action."""


class NoteReaction(Reaction):
    """For a service without a tracer of its own: the first note of each rule, in the algorithm's words."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._rules: set[Hashable] = set()
        self._latest = trail.world.now

    def notice_action(self) -> None:
        self._rules.clear()

    def take(self, turn: Turn) -> None:
        for note in notes(turn):
            if self._kind(note) not in self._rules and len(self._rules) < MOST_NOTES:
                self._rules.add(self._kind(note))
                self._latest = turn.at
                self.trail.gather_note(turn.node, note, until=lambda: True)

    def _kind(self, note: Note) -> Hashable:
        return note.rule or "".join(each for each in note.text if not each.isdigit())

    def unfinished(self) -> str:
        """Nothing says when such a service has finished, so it has once it writes no new kind of note."""
        is_recent = self.trail.world.now - self._latest < PATIENCE // 2
        return f"{self.trail.service} is still at work." if self._rules and is_recent else ""

    def conclusion(self) -> str:
        return "" if self._rules else f"No machine of {self.trail.service} has noted a reaction."


class ActionFollower(BaseFollower):
    """Collects the steps by which a service reacts. Attach it before the action. A later action reopens the walk."""

    def __init__(self, session: Session, service: str, first_command: int | None = None) -> None:
        """`first_command` is the action's place among the session's interventions; by default it is the next one."""
        trail = Trail(session.world, service)
        self._reaction = following_of(session.system(service)).reaction(trail) or NoteReaction(trail)
        super().__init__(session, trail, self._reaction)
        self._first_command = self._commands = len(session.interventions) if first_command is None else first_command
        self._acted_at = self.began
        self._waits: set[str] = set()
        """What it has said since the last action that it waits for."""
        self._rests_after = 0
        """The number of steps when the walk last came to rest."""
        self._has_told_cut = False
        self._has_reacted = False
        """Whether the service has taken a step since the last action."""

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
        self._commands, self._acted_at, self._awaited = len(self._session.interventions), self._trail.world.now, ""
        self._lost.clear()
        self._waits.clear()

    def _notice_commands(self) -> None:
        """A command that injects no fault, such as a request, shows only among the interventions."""
        if self._commands < len(self._session.interventions):
            self._reopen()
            self._reaction.notice_action()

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
        trail, reaction = self._trail, self._reaction
        self._end_faults()
        self._notice_commands()
        if self.is_over:
            return
        trail.tell_gathered()
        if trail.is_gathering:
            return
        quiet_since = max([self._acted_at, *(each.at for each in trail.steps[-1:])])
        has_waited = trail.world.now - quiet_since >= PATIENCE
        unfinished = reaction.unfinished()
        if unfinished:
            if has_waited or (reaction.is_stuck() and not self.carriers()):
                self._rest(unfinished)
        elif has_waited or (self._has_reacted and not self.carriers()):
            if conclusion := reaction.conclusion():
                trail.tell(conclusion)
            self.is_over, self._awaited = True, ""
            self._ended = trail.world.now, len(self._session.interventions)

    def _rest(self, unfinished: str) -> None:
        if unfinished not in self._waits:
            self._waits.add(unfinished)
            self._trail.tell(unfinished, tone="waiting")
        self._awaited, self._rests_after = unfinished, len(self.steps)

    def followed(self, steps: int | None = None) -> Followed:
        """The walk now, with only its first `steps` steps if that is given, and no packet of a later step."""
        first = self._session.interventions[self._first_command : self._first_command + 1]
        title = first[0].text if first and first[0].at == self.began else self._trail.service
        return self._followed(title, self._reaction.remarks(), steps)
