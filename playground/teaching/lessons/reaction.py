"""Decides how long time runs after a command of the reader: until the cluster has reacted.

The end depends only on the run, so the next command meets the same cluster however soon it is typed.
"""

from algorithms.units import SECOND
from playground.cluster import Session
from playground.narration.follow import Walk

GRID = 50_000
"""The time between two looks (us)."""
SHORTEST = SECOND
"""Some effects have no step in a walk, such as a client's refresh of its metadata."""
LONGEST_REQUEST = 3 * SECOND
"""A client without a quorum may try for ever."""
AFTER_ANSWER = 300_000
"""Followers learn of a commit only with the next heartbeat."""
LONGEST = 10 * SECOND
"""Under some faults the steps never end."""


class ReactionWatch:
    """Follows each service as the dashboard's walk does. Make it before the command, and `close` it."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._walks = [Walk(session, service=service.name) for service in session.spec.services]
        self._acted_at = session.world.now
        self._unanswered_at = session.world.now
        self.wants_at = session.world.now + GRID
        """The instant at which to call `look` next."""

    def look(self, is_acting: bool) -> bool:
        """Returns whether the reaction goes on. While a step such as `kill n1 for 2s` `is_acting`, it does."""
        now = self._session.world.now
        self.wants_at = now + GRID
        if is_acting:
            self._acted_at = now
        for walk in self._walks:
            walk.look()
        waited = now - self._acted_at
        if waited < LONGEST_REQUEST and self._awaits_answer():
            self._unanswered_at = now
        if waited < SHORTEST or now - self._unanswered_at < AFTER_ANSWER:
            return True
        return waited < LONGEST and any(map(self._is_at_work, self._walks))

    def _awaits_answer(self) -> bool:
        """An earlier request counts too, since a repair is often given for its next try."""
        answers = self._session.answers
        answers.copy_outcomes_from(self._session.world)
        return any(answers.outcome(number) is None for number in answers.requests)

    def _is_at_work(self, walk: Walk) -> bool:
        timer_due = self._session.timelines[walk.service].state().status.due
        if self._session.world.now < timer_due < self._acted_at + LONGEST:  # A walk rests during a long countdown.
            return True
        return walk.follower is not None and not (walk.has_ended or walk.follower.is_resting)

    def close(self) -> None:
        """Stop observing."""
        for walk in self._walks:
            walk.close()
