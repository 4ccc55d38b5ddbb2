"""A followed request or action on the screen: which steps the user has seen, and how fast time passes between them."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from nodes.draws import typical
from playground.cluster import Session
from playground.io import Job
from playground.narration.follow import Walk
from playground.system_api import Followed

if TYPE_CHECKING:
    from playground.debugger.time_travel import Branch
    from playground.narration import Monitor

FIRST_VALUE = 5
"""The value of the first write. A smaller one would be taken for a term or an index."""

CROSSING = 0.9
"""Real seconds in which a followed message crosses a link."""

ATTENTION = 1.4
"""Real seconds without news after which the speed begins to rise."""
DOUBLING = 0.2
"""From then on, the speed doubles in this many real seconds, up to `FASTEST`."""
FASTEST = 1.0
WATCHING = 2.0
"""The speed while nothing is left to see but the outcome."""
HURRIED = 1_000_000
"""How far a frame may run once the user has asked for the next step (us)."""


class Present(NamedTuple):
    """The moment that the user has left for a replay."""

    branch: Branch
    at: int
    was_paused: bool
    service: str
    """The one that was selected."""


class Following(Walk):
    """A walk on the screen. Several steps can happen in one instant. They are shown one by one, while time stands."""

    def __init__(
        self,
        session: Session,
        number: int | None = None,
        service: str = "",
        since: int | None = None,
        monitor: Monitor | None = None,
    ) -> None:
        super().__init__(session, number, service, since, monitor)
        self.count: Job[int] | None = None
        """Counts the steps of a replay."""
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
        self._is_hurried = False
        self._seen: set[tuple[int, str]] = set()
        """The labels of the messages that were under way, each with the number of steps before it."""

    def again(self, session: Session, monitor: Monitor | None = None) -> Following:
        """Follows the same in another copy of the run, which has not reached its beginning yet."""
        assert self.follower is not None, "Only what has begun is followed again."
        began = self.follower.began
        commands = self._session.interventions[self.number : self.number + 1]
        has_number = not self.service or any(command.at == began for command in commands)
        other = Following(session, self.number if has_number else None, self.service, began, monitor)
        other.count = self.count
        other.present = self.present
        other.next_services = self.next_services
        other.most_shown = self.most_shown
        self.most_shown = None
        return other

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
        return self.has_ended and not self.has_unseen

    @property
    def sets_the_pace(self) -> bool:
        """Whether another step is sure to come. A request that rests, as a hint does, may wait for ever."""
        if self.follower is None or self.follower.is_over:
            return False
        return self.follower.awaits_outcome or not self.follower.is_resting

    def look(self) -> bool:
        """Call this after each instant. Returns whether a message has set out that the frame must not run past."""
        if not super().look() or self.follower is None:
            return False
        labels = {(len(self.follower.steps), carrier.label) for carrier in self.follower.carriers()}
        if labels <= self._seen:
            return False
        self._seen = self._seen | labels
        self._waited = 0.0
        return True

    def show_next(self) -> None:
        """Show one more step. The loss of the write comes with the step that causes it, which takes its ticks away."""
        self.shown = self.shown + 1
        self._waited = 0.0
        self.most_shown = None
        self._is_hurried = False
        if self.follower is not None and self.follower.is_lost and self.shown + 1 == len(self.follower.steps):
            self.shown += 1

    def show_all(self) -> None:
        """Show every step so far, since the user has caused them. A replay then has no next service."""
        self.next_services = ()
        self.most_shown = None
        self._is_hurried = False
        self.forget_count()
        self.show_passed()

    def show_passed(self) -> None:
        """Show the steps that a jump in time has passed."""
        self.look()
        told = len(self.follower.steps) if self.follower is not None else 0
        self.shown = min(told, self.most_shown or told)
        self._waited = 0.0

    def distance(self, seconds: float) -> int:
        """How far the world may run in a frame of this length (us)."""
        if self._is_hurried:
            return HURRIED
        if self.follower is not None and self.follower.is_only_watching:
            return round(seconds * WATCHING * 1e6)
        self._waited += seconds
        doublings = min(16.0, max(0.0, self._waited - ATTENTION) / DOUBLING)
        return max(1, round(seconds * min(FASTEST, self._slow * 2**doublings) * 1e6))

    def hurry(self) -> None:
        """Let no more real time than necessary pass until the next step."""
        self._is_hurried = True

    def step_before(self, now: int) -> int:
        """The number of the step that a step back leads to, counted from 1; 0 if there is none."""
        if not self.shown:
            return 0
        return self.shown - (self.steps[self.shown - 1].at == now)  # Between two steps, it is the one on the screen.

    def forget_count(self) -> None:
        """The steps are no longer those that are being counted."""
        if self.count is not None:
            self.count.cancel()
        self.count = None

    def words(self) -> str:
        """For the header: `following a write: step 4`, or `replay: step 3 of 7`."""
        where = "the end" if self.is_over else f"step {self.shown}"
        total = self.count.result() if self.count is not None and self.count.has_ended() else 0
        if total >= self.shown and not self.is_over:
            where += f" of {total}"
        if self.present is not None:
            return f"replay: {where}"
        return f"following a {'request' if self.follower is None else self.follower.noun}: {where}"
