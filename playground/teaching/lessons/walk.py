"""The walk that a page's `follow` line asks for, without a screen: for text, web pages and the check."""

from collections.abc import Sequence
from contextlib import closing

from playground.model import Ask
from playground.narration.follow import Walk
from playground.system_api import Step
from playground.teaching.lessons.attempt import Attempt
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import Demonstration, Lesson
from playground.teaching.lessons.passage import Passage
from playground.teaching.lessons.player import LessonPlayer, Stage

FIRST_REQUEST = ""


def walked_service(lesson: Lesson, number: int) -> str | None:
    """The service whose reaction this page walks through, or `FIRST_REQUEST`; None if the page has no walk."""
    page = lesson.pages[number]
    services = services_on(lesson, number)
    if not (page.focus.follows and isinstance(page.task, Demonstration)):
        return None
    if page.focus.followed:  # Words that name no service are ignored, so that stored lessons still open.
        return page.focus.followed if page.focus.followed in services else FIRST_REQUEST
    actions = (action for line in page.task.lines for action in getattr(line.step, "actions", ()))
    if any(isinstance(action.command, Ask) for action in actions):
        return FIRST_REQUEST
    named = (page.focus.service for page in reversed(lesson.pages[lesson.opening(number) : number + 1]))
    return next(filter(None, named), services[0])


def services_on(lesson: Lesson, number: int) -> list[str]:
    """The names of the services in this page's cluster."""
    return [service.name for service in lesson.setup_of(number).spec.services]


def advance_and_walk(player: LessonPlayer) -> list[Step]:
    """Go on. If that starts a run with a walk, play it to its end, and return the steps that the screen shows."""
    if player.is_in_free_play:
        player.restore()
    service = walked_service(player.lesson, player.number)
    session = player.scene.session
    if service is None or player.stage is Stage.OVER or player.is_explaining:
        player.advance()
        return []
    with closing(Walk(session, service=service)) as walk:
        player.advance()
        walk.look()
        while player.stage is Stage.RUNNING and (due := player.wants_at) is not None:
            next_at = session.world.next_at()
            session.run_until(due if next_at is None else min(due, next_at))
            player.catch_up()
            walk.look()
        return walk.steps


def steps_on(lesson: Lesson, number: int) -> list[Step]:
    """The steps of this page's walk, on the cluster as the lesson expects it. Raises BadInput if that may not run."""
    if walked_service(lesson, number) is None:
        return []
    with closing(LessonPlayer(lesson, Attempt(lesson.name, lesson.edition, number, number))) as player:
        return advance_and_walk(player)


def flaw_of_walk(lesson: Lesson, number: int) -> str:
    """What is wrong with this page's `follow`; empty if nothing is."""
    focus = lesson.pages[number].focus
    services = services_on(lesson, number)
    if focus.followed and focus.followed not in services:
        valid = " or ".join(f'"follow {service}"' for service in services)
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


def step_passage(step: Step, number: int, phrases: Phrases) -> Passage:
    """Return the caption for a step of a walk, labelled with its number."""
    return Passage("bad" if step.tone == "bad" else "ask", step.text, phrases("walk-step", number))
