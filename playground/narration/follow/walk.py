"""A walk through a request or a reaction that may not have begun yet. The screen, lessons and scripts all use it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from nodes.observation import Observation
from playground.cluster import Recording, Session
from playground.io import checkpoint
from playground.system_api import Step

if TYPE_CHECKING:
    from playground.narration.follow.base import BaseFollower
    from playground.narration.live.monitor import Monitor


class Walk:
    """Follows the session's request with this `number`, counted from 0; by default the next one that is sent.

    With a `service`, it follows how that reacts to whatever is done from now on. With `since`, it does so from that
    instant on, and then from the intervention with this `number`, if one is given. With the `monitor` of the session,
    a reaction ends with its outcome.

    Call `look` after each instant, and `close` it.
    """

    def __init__(
        self,
        session: Session,
        number: int | None = None,
        service: str = "",
        since: int | None = None,
        monitor: Monitor | None = None,
    ) -> None:
        self._session = session
        self.service = service
        self._since = since
        self._monitor = monitor
        upcoming = len(session.interventions if service else session.answers.requests)
        self.number = upcoming if number is None else number
        self._awaits_command = number is not None
        self.follower: BaseFollower | None = None
        session.world.add_observer(self._await_beginning)
        if service and since is None:
            self._await_beginning()

    def _await_beginning(self, observation: Observation | None = None) -> None:
        if self.follower is None and self._has_begun():
            self._session.world.remove_observer(self._await_beginning)
            self.follower = self._new_follower()
            if observation is not None:
                self.follower.observe(observation)

    def _has_begun(self) -> bool:
        session = self._session
        if not self.service:
            return len(session.answers.requests) > self.number
        has_command = len(session.interventions) > self.number or not self._awaits_command
        return has_command and session.world.now >= (self._since or 0)

    def _new_follower(self) -> BaseFollower:
        from playground.narration.follow.action import ActionFollower  # Most runs follow nothing.
        from playground.narration.follow.follower import Follower

        session = self._session
        if self.service:
            return ActionFollower(session, self.service, self.number if self._awaits_command else None, self._monitor)
        return Follower(session, list(session.answers.requests)[self.number], self._monitor)

    @property
    def steps(self) -> list[Step]:
        """What has been told so far."""
        return self.follower.steps if self.follower is not None else []

    @property
    def has_ended(self) -> bool:
        """Whether the last step has been told, unless another action comes."""
        return self.follower is not None and self.follower.is_over

    def look(self) -> bool:
        """Tell what this instant has brought. Returns whether the walk goes on."""
        self._await_beginning()
        if self.follower is None:
            return False
        self.follower.look()
        return not self.follower.is_over

    def close(self) -> None:
        """Stop observing."""
        self._session.world.remove_observer(self._await_beginning)
        if self.follower is not None:
            self.follower.close()


def replay(
    session: Session, recording: Recording, walks: Sequence[Walk], until: int, stops_at_end: bool = True
) -> None:
    """Repeat the recorded run from the session's present up to the instant `until`, and look after each instant.

    If it `stops_at_end`, a walk that has ended is closed, so that no later action reopens it.
    """
    world = session.world
    while True:
        left = recording.interventions[len(session.interventions) :]
        if left and left[0].at <= world.now:
            session.repeat(left[0], "replay")
            continue
        session.run_until(world.now)  # A command may have left work in this instant.
        for walk in walks:
            walk.look()
            if stops_at_end and walk.has_ended:
                walk.close()
        if stops_at_end:
            walks = [walk for walk in walks if not walk.has_ended]
        if world.now >= until or not walks:
            return
        checkpoint(world.now)
        instants = (until, world.next_at(), left[0].at if left else None)
        session.run_until(min(at for at in instants if at is not None))
