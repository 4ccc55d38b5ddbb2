"""Finds the requests of a lesson that a later step overtakes. In a chaos script, that step would wait for them."""

from collections.abc import Iterator
from itertools import pairwise

from playground.cluster import Session
from playground.language import parse
from playground.model import Ask, WaitUntil, request_of, requests_in
from playground.teaching.lessons.lesson import Demonstration, Lesson


def overtaken_requests(lesson: Lesson, session: Session, since: int) -> Iterator[tuple[Ask, str]]:
    """Yield each request with the first command from the instant `since` on that could affect it while it was pending.

    That is a fault, a repair, or another request for the same key. Requests for different keys may overlap freely.
    A request that a `wait until` follows is omitted, because its author has chosen how far it gets.
    """
    timed = [ask.request for ask in _followed_by_a_wait(lesson)]
    for place, request_id in session.answers.ids_by_place().items():
        ask = session.answers.requests[request_id]
        form = request_of(type(ask.request))
        if form is None or form.nodes or form.picks_client:  # A script does not wait for these either.
            continue
        if ask.request in timed:
            continue
        answered_at = session.world.answered_at.get(request_id)
        for command in session.interventions[place + 1 :]:
            if answered_at is not None and command.at >= answered_at:
                break
            if not command.is_request or _has_same_key(ask, command.text):
                if command.at >= since:
                    yield ask, command.text
                break


def _followed_by_a_wait(lesson: Lesson) -> Iterator[Ask]:
    """Yield the requests of the lesson's steps whose next step is a `wait until`."""
    for page in lesson.pages:
        run = page.task.lines if isinstance(page.task, Demonstration) else ()
        for line, following in pairwise((*page.preparation, *run)):
            if isinstance(following.step, WaitUntil):
                yield from requests_in(line.step)


def _has_same_key(ask: Ask, command: str) -> bool:
    other = parse(command)
    key = getattr(ask.request, "key", None)
    if key is None or not isinstance(other, Ask):
        return False
    return other.service == ask.service and getattr(other.request, "key", None) == key
