"""A followed request or action on the screen: which steps the user has seen, and how fast time passes between them."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from nodes.draws import typical
from nodes.observation import Observation
from playground.session.plugin.followed import Followed
from playground.session.session import Session

if TYPE_CHECKING:
    from playground.debug.travel.branches import Branch
    from playground.runs.narration.following.base import BaseFollower

FIRST_VALUE = 5
"""The value of the first write. A smaller one would be taken for a term or an index."""

CROSSING = 0.9
"""Real seconds in which a followed message crosses a link."""

ATTENTION, DOUBLING = 1.4, 0.2
"""After this many real seconds without news, the speed doubles in each further `DOUBLING`, up to `FASTEST`."""
FASTEST = 1.0


class Present(NamedTuple):
    """The moment that the user has left for a replay."""

    branch: Branch
    at: int
    was_paused: bool
    service: str
    """The one that was selected."""


class Following:
    """Follows the session's request with this `number`, counted from 0; by default the next one that is sent.

    With a `service`, it follows how that reacts to whatever is done from now on. With `since`, it does so from that
    instant on, and then from the intervention with this `number`, if one is given.

    Several steps can happen in one instant. They are shown one by one, while time stands.
    """

    def __init__(
        self, session: Session, number: int | None = None, service: str = "", since: int | None = None
    ) -> None:
        self._session, self.service, self._since = session, service, since
        upcoming = len(session.interventions if service else session.answers.requests)
        self.number = upcoming if number is None else number
        self._awaits_command = number is not None
        self.follower: BaseFollower | None = None
        self.present: Present | None = None
        """Where to return after the last step, in a replay."""
        self.next_services: tuple[str, ...] = ()
        """The services for which the same action is replayed after this one."""
        self.most_shown: int | None = None
        """The step at which a jump back ends, if its instant has several."""
        self.shown = 0
        """How many steps the user has been shown."""
        self._slow = min(FASTEST, max(1, typical(session.world.network.usual)) / 1e6 / CROSSING)
        self._waited = 0.0
        """Real seconds since the last news."""
        self._seen: set[tuple[int, str]] = set()
        """The labels of the messages that were under way, each with the number of steps before it."""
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
        from playground.runs.narration.following.action import ActionFollower  # Most runs follow nothing.
        from playground.runs.narration.following.follower import Follower

        session = self._session
        if self.service:
            return ActionFollower(session, self.service, self.number if self._awaits_command else None)
        return Follower(session, list(session.answers.requests)[self.number])

    def again(self, session: Session) -> Following:
        """Follows the same in another copy of the run, which has not reached its beginning yet."""
        assert self.follower is not None, "Only what has begun is followed again."
        began, commands = self.follower.began, self._session.interventions[self.number : self.number + 1]
        has_number = not self.service or any(each.at == began for each in commands)
        other = Following(session, self.number if has_number else None, self.service, began)
        other.present = self.present
        other.next_services = self.next_services
        other.most_shown = self.most_shown
        self.most_shown = None
        return other

    def close(self) -> None:
        self._session.world.remove_observer(self._await_beginning)
        if self.follower is not None:
            self.follower.close()

    @property
    def followed(self) -> Followed | None:
        """What to draw; None until the first step is shown."""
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
        """Whether the next step is near. A story that rests, as a hint for a dead node does, may wait for ever."""
        return self.follower is not None and not self.follower.is_over and not self.follower.is_resting

    def look(self) -> bool:
        """Call this after each instant. Returns whether a message has set out that the frame must not run past."""
        self._await_beginning()
        if self.follower is None:
            return False
        self.follower.look()
        if self.follower.is_over:
            return False
        labels = {(len(self.follower.steps), each.label) for each in self.follower.carriers()}
        if labels <= self._seen:
            return False
        self._seen, self._waited = self._seen | labels, 0.0
        return True

    def show_next(self) -> None:
        """Show one more step. The loss of the write comes with the step that causes it, which takes its ticks away."""
        self.shown, self._waited, self.most_shown = self.shown + 1, 0.0, None
        if self.follower is not None and self.follower.is_lost and self.shown + 1 == len(self.follower.steps):
            self.shown += 1

    def show_all(self) -> None:
        """Show every step so far, since the user has caused them. A replay then has no next service."""
        self.next_services = ()
        self.most_shown = None
        self.show_passed()

    def show_passed(self) -> None:
        """Show the steps that a jump in time has passed."""
        self.look()
        told = len(self.follower.steps) if self.follower is not None else 0
        self.shown, self._waited = min(told, self.most_shown or told), 0.0

    def distance(self, seconds: float) -> int:
        """How far the world may run in a frame of this length (us)."""
        self._waited += seconds
        doublings = min(16.0, max(0.0, self._waited - ATTENTION) / DOUBLING)
        return max(1, round(seconds * min(FASTEST, self._slow * 2**doublings) * 1e6))

    def words(self) -> str:
        """For the header: `following a write: step 4`."""
        where = "the end" if self.is_over else f"step {self.shown}"
        if self.present is not None:
            return f"replay: {where}"
        return f"following a {'request' if self.follower is None else self.follower.noun}: {where}"
