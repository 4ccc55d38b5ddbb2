"""A followed request on the screen: which of its steps the user has seen, and how fast time passes between them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from nodes.draws import typical
from nodes.observation import Observation
from playground.session.plugin.followed import Followed
from playground.session.session import Session

if TYPE_CHECKING:
    from playground.runs.following.follower import Follower

FIRST_VALUE = 5
"""The value of the first write. A smaller one would be taken for a term or an index."""

CROSSING = 0.9
"""Real seconds in which a message of the request crosses a link."""

ATTENTION, DOUBLING = 1.4, 0.2
"""After this many real seconds without news, the speed doubles in each further `DOUBLING`, up to `FASTEST`."""
FASTEST = 1.0


class Following:
    """Follows the session's request with this `number`, counted from 0; by default the next one that is sent.

    Several steps can happen in one instant. They are shown one by one, while time stands.
    """

    def __init__(self, session: Session, number: int | None = None) -> None:
        self._session = session
        self.number = len(session.answers.requests) if number is None else number
        self.follower: Follower | None = None
        self.shown = 0
        """How many steps the user has been shown."""
        self._slow = min(FASTEST, max(1, typical(session.world.network.usual)) / 1e6 / CROSSING)
        self._waited = 0.0
        """Real seconds since the last news."""
        self._seen: set[tuple[int, str]] = set()
        """The labels of the messages that were under way, each with the number of steps before it."""
        session.world.add_observer(self._await_request)

    def _await_request(self, observation: Observation | None = None) -> None:
        requests = self._session.answers.requests
        if self.follower is None and len(requests) > self.number:
            from playground.runs.following.follower import Follower  # Most runs follow nothing.

            self._session.world.remove_observer(self._await_request)
            self.follower = Follower(self._session, list(requests)[self.number])
            if observation is not None:
                self.follower.observe(observation)

    def close(self) -> None:
        self._session.world.remove_observer(self._await_request)
        if self.follower is not None:
            self.follower.close()

    @property
    def followed(self) -> Followed | None:
        """What to draw; None until the request has been sent."""
        return self.follower.followed(self.shown) if self.follower is not None and self.shown else None

    @property
    def has_unseen(self) -> bool:
        """Whether steps have happened that have not been shown."""
        return self.follower is not None and len(self.follower.steps) > self.shown

    @property
    def is_over(self) -> bool:
        """Whether the last step is on the screen."""
        return self.follower is not None and self.follower.is_over and not self.has_unseen

    @property
    def sets_the_pace(self) -> bool:
        """Whether the request is on its way. One that rests, as a hint for a dead node does, may wait for ever."""
        return self.follower is not None and not self.follower.is_over and not self.follower.is_resting

    def look(self) -> bool:
        """Call this after each instant. Returns whether a message has set out that the frame must not run past."""
        self._await_request()
        if self.follower is None or self.follower.is_over:
            return False
        self.follower.look()
        labels = {(len(self.follower.steps), each.label) for each in self.follower.carriers()}
        if labels <= self._seen:
            return False
        self._seen, self._waited = self._seen | labels, 0.0
        return True

    def show_next(self) -> None:
        """Show one more step. The loss of the write comes with the step that causes it, which takes its ticks away."""
        self.shown, self._waited = self.shown + 1, 0.0
        if self.follower is not None and self.follower.is_lost and self.shown + 1 == len(self.follower.steps):
            self.shown += 1

    def show_all(self) -> None:
        """Show every step so far. The user has caused them, or has jumped over them."""
        self.look()
        self.shown, self._waited = len(self.follower.steps) if self.follower is not None else 0, 0.0

    def distance(self, seconds: float) -> int:
        """How far the world may run in a frame of this length (us)."""
        self._waited += seconds
        doublings = min(16.0, max(0.0, self._waited - ATTENTION) / DOUBLING)
        return max(1, round(seconds * min(FASTEST, self._slow * 2**doublings) * 1e6))

    def words(self) -> str:
        """For the header: `following a write: step 4`."""
        noun = "request" if self.follower is None else self.follower.noun
        return f"following a {noun}: {'the end' if self.is_over else f'step {self.shown}'}"
