"""The walk that a page's `follow` line asks for, without a screen: for text, web pages and the check."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from nodes.observation import Observation
from playground.runs.narration.following.action import ActionFollower
from playground.runs.narration.following.base import BaseFollower
from playground.runs.narration.following.follower import Follower
from playground.session.language import Ask
from playground.session.plugin.followed import Step
from playground.session.session import Session
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import Demonstration, Lesson
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.sheet import Passage

FIRST_REQUEST = ""


def walked_service(lesson: Lesson, number: int) -> str | None:
    """The service whose reaction this page walks through, or `FIRST_REQUEST`; None if the page has no walk."""
    page, services = lesson.pages[number], services_on(lesson, number)
    if not (page.focus.follows and isinstance(page.task, Demonstration)):
        return None
    if page.focus.followed:  # Released lessons may have other words there, which have always been ignored.
        return page.focus.followed if page.focus.followed in services else FIRST_REQUEST
    actions = (action for line in page.task.lines for action in getattr(line.step, "actions", ()))
    if any(isinstance(each.command, Ask) for each in actions):
        return FIRST_REQUEST
    named = (each.focus.service for each in reversed(lesson.pages[lesson.opening(number) : number + 1]))
    return next(filter(None, named), services[0])


def services_on(lesson: Lesson, number: int) -> list[str]:
    """The names of the services in this page's cluster."""
    return [each.name for each in lesson.setup_of(number).spec.services]


class _Following:
    """Follows a service's reaction from now on, or the next request once it is sent."""

    def __init__(self, session: Session, service: str) -> None:
        self._session, self._earlier = session, len(session.answers.requests)
        self.follower: BaseFollower | None = ActionFollower(session, service) if service else None
        session.world.add_observer(self._await_request)

    def _await_request(self, observation: Observation | None = None) -> None:
        requests = self._session.answers.requests
        if self.follower is None and len(requests) > self._earlier:
            self.follower = Follower(self._session, list(requests)[self._earlier])
            if observation is not None:
                self.follower.observe(observation)

    def look(self) -> None:
        self._await_request()
        if self.follower is not None:
            self.follower.look()

    def close(self) -> None:
        self._session.world.remove_observer(self._await_request)
        if self.follower is not None:
            self.follower.close()


def advance_and_walk(player: LessonPlayer) -> list[Step]:
    """Go on. If that starts a run with a walk, play it to its end, and return the steps that the screen shows."""
    service, session = walked_service(player.lesson, player.number), player.scene.session
    if service is None or player.stage is Stage.OVER:
        player.advance()
        return []
    with closing(_Following(session, service)) as following:
        player.advance()
        following.look()
        while player.stage is Stage.RUNNING and (due := player.wants_at) is not None:
            next_at = session.world.next_at()
            session.run_until(due if next_at is None else min(due, next_at))
            player.catch_up()
            following.look()
        return following.follower.steps if following.follower is not None else []


def steps_on(lesson: Lesson, number: int) -> list[Step]:
    """The steps of this page's walk, on the cluster as the lesson expects it. Raises BadInput if that may not run."""
    if walked_service(lesson, number) is None:
        return []
    with closing(LessonPlayer(lesson, Attempt(lesson.name, lesson.edition, number, number))) as player:
        return advance_and_walk(player)


def flaw_of_walk(lesson: Lesson, number: int) -> str:
    """What is wrong with this page's `follow`; empty if nothing is."""
    focus, services = lesson.pages[number].focus, services_on(lesson, number)
    if focus.followed and focus.followed not in services:
        valid = " or ".join(f'"follow {each}"' for each in services)
        return f'"follow {focus.followed}" names no service; write {valid}, or "follow" alone'
    if focus.follows and walked_service(lesson, number) is None:
        return '"follow" needs a run on its page'
    if focus.follows and not any(map(_is_of_system, steps_on(lesson, number))):
        return '"follow" tells no step of the system; let the run last until the service has reacted'
    return ""


def _is_of_system(step: Step) -> bool:
    """A fault or a lost message is a waiting step without a rule, and a conclusion names no node."""
    return bool(step.rule or (step.nodes and step.tone != "waiting"))


def told(steps: Sequence[Step], say: Phrases) -> list[Passage]:
    """The steps as a numbered list below a heading."""
    listed = [Passage("plain", step.text, f"{number}.") for number, step in enumerate(steps, 1)]
    return [Passage("muted", say("walk")), *listed] if steps else []
