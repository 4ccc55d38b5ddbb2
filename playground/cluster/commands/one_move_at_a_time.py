"""Delays a membership change until the service can accept it, as Cassandra's operator must."""

from collections.abc import Callable, Generator
from typing import NamedTuple

from algorithms.units import MS
from playground.cluster.session import Session
from playground.cluster.timelines import state_of
from playground.config import longest_reaction
from playground.health import Obstacle
from playground.model import Ask, Command, verb_of
from playground.text import lasting

POLL_INTERVAL = 100 * MS
"""How often an operator checks the state of the cluster."""
RESPONSE_INTERVAL = 5 * MS
"""How often it checks for the response to an earlier change."""


class Delay(NamedTuple):
    """A wait of `duration` microseconds. `awaited` is that of the first `Obstacle`."""

    duration: int
    awaited: str

    @property
    def clause(self) -> str:
        """A description that follows a subject such as "this step"."""
        return f"waited {lasting(self.duration)} for {self.awaited}"


def moving_service(session: Session, command: Command) -> str:
    """Return the service whose ranges the command moves, if that takes one change at a time; otherwise empty."""
    if not (session.spec.production and isinstance(command, Ask)):
        return ""
    for service in session.spec.services:
        is_addressed = command.service in (None, service.name)
        if is_addressed and verb_of(command.request) in state_of(session.system(service.name)).moving_verbs:
            return service.name
    return ""


def until_answered(session: Callable[[], Session], command: Command) -> Generator[int]:
    """Wait until the earlier changes have their responses, so that this command cannot overtake them."""
    service = moving_service(session(), command)
    if not service:
        return
    deadline = session().world.now + longest_reaction(session().spec)
    while _awaits_response(session(), service) and session().world.now < deadline:
        yield session().world.now + RESPONSE_INTERVAL


def until_accepted(
    session: Callable[[], Session], command: Command, faults_end_at: int = 0
) -> Generator[int, None, Delay | None]:
    """Yield the instants to wait for until the service would accept the command, and return the wait, if any.

    A move may take any time while it makes progress. One that is blocked is awaited only until the faults with a
    duration have ended, at `faults_end_at`. After that, the caller sends the command, and the service may reject it.
    The `session` is asked anew each time, since going back in time replaces it.
    """
    service = moving_service(session(), command)
    if not service:
        return None

    started_at = session().world.now
    progressed_at = started_at
    first: Obstacle | None = None
    previous: Obstacle | None = None
    while True:
        yield from until_answered(session, command)  # Another thread of a script may have sent a change meanwhile.
        now = session().world.now
        obstacle = _obstacle(session(), service, command)
        if obstacle is None or (obstacle.is_blocked and now > faults_end_at):
            break
        if previous is None or obstacle.progress != previous.progress:
            progressed_at = now
        elif now > max(progressed_at, faults_end_at) + longest_reaction(session().spec):
            break
        first = first or obstacle
        previous = obstacle
        yield now + POLL_INTERVAL

    if first is None:
        return None
    return Delay(now - started_at, first.awaited)


def run_until_accepted(session: Session, command: Command, run_to: Callable[[int], object]) -> Delay | None:
    """Let time pass through `run_to` for as long as `until_accepted` waits, and return its result."""
    waiting = until_accepted(lambda: session, command)
    while True:
        try:
            instant = next(waiting)
        except StopIteration as end:
            delay: Delay | None = end.value
            return delay
        run_to(instant)
        if session.world.now < instant:
            return None  # The caller's run has stopped early, as a story does when it waits for the user.


def would_wait(session: Session, command: Command) -> bool:
    """Return whether `until_accepted` would delay the command now."""
    return next(until_accepted(lambda: session, command), None) is not None


def _awaits_response(session: Session, service: str) -> bool:
    answers = session.answers
    answers.copy_outcomes_from(session.world)
    pending = (ask for number, ask in answers.requests.items() if answers.outcome(number) is None)
    return any(moving_service(session, ask) == service for ask in pending)


def _obstacle(session: Session, service: str, command: Command) -> Obstacle | None:
    assert isinstance(command, Ask), "Only a request moves ranges."
    session.run_until(session.world.now)  # The state must show what earlier commands of this instant have done.
    return session.state(service).obstacle_to(command.request)
