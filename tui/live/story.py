"""Things that happen by themselves on the screen: a scenario's steps, a lesson, or repeated interventions.

A story names the instant at which it acts next, and time does not pass that instant without it.
"""

from __future__ import annotations

from collections import deque
from typing import Protocol

from playground.cluster import Intervention, Session
from playground.debugger.time_travel import Branch
from playground.language import parse
from playground.model import is_socket_line
from playground.narration import NextStep, coming_step, command_words
from playground.scripts.steps import Script


class Story(Protocol):
    """The interface for a live run."""

    def due(self) -> int | None:
        """The instant (true time) at which `play` must be called; None if there is none."""

    def play(self) -> None:
        """Carry out what is due."""

    def holds(self) -> bool:
        """Whether time must stand still, because the user is reading or is being asked."""

    def after_action(self) -> Story | None:
        """The user has given a command. Returns the story that continues from here."""

    def can_go_back(self) -> bool:
        """Whether the user can look at an earlier moment without losing the rest of the story."""


class Scripted:
    """A scenario's steps."""

    def __init__(self, script: Script) -> None:
        self._script = script

    def due(self) -> int | None:
        return self._script.next_at()

    def play(self) -> None:
        self._script.advance()

    def holds(self) -> bool:
        """A scenario never waits for the user."""
        return False

    def after_action(self) -> Story:
        """The scenario continues."""
        return self

    def can_go_back(self) -> bool:
        """Its branch keeps the script."""
        return True

    def next_step(self) -> NextStep | None:
        return coming_step(self._script)


class Remembered:
    """Interventions of a run whose past is being shown. They happen again until the user gives another command.

    Then the branch's script continues, if it has one. It is never taken back itself: what it did is among the
    interventions, and it waits where the branch ended.
    """

    def __init__(self, session: Session, branch: Branch) -> None:
        self._branch = branch
        self._session = session
        self._left = deque(branch.interventions[len(session.interventions) :])

    @property
    def left(self) -> tuple[Intervention, ...]:
        """The commands that are still to come, without the bytes of real clients."""
        return tuple(intervention for intervention in self._left if not is_socket_line(intervention.text))

    def due(self) -> int | None:
        if self._left:
            return self._left[0].at
        return self._branch.script.next_at() if self._branch.script is not None else None

    def play(self) -> None:
        while self._left and self._left[0].at <= self._session.world.now:
            self._session.repeat(self._left.popleft(), "replay")
        if self._branch.script is not None and not self.is_past:
            self._branch.script.move_to(self._session)
            self._branch.script.advance()

    @property
    def is_past(self) -> bool:
        """Whether the branch has been further than this."""
        return bool(self._left) or self._session.world.now < self._branch.end

    def holds(self) -> bool:
        """It never waits."""
        return False

    def after_action(self) -> Story | None:
        """In the past, the user's command starts a different future."""
        return None if self.is_past else self

    def can_go_back(self) -> bool:
        """Always possible."""
        return True

    def next_step(self) -> NextStep | None:
        """The next command that happens again, or else the script's."""
        if upcoming := next(
            (intervention for intervention in self._left if not is_socket_line(intervention.text)), None
        ):
            return NextStep(command_words(parse(upcoming.text)), upcoming.at)
        return coming_step(self._branch.script) if self._branch.script is not None else None
