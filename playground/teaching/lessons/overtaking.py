"""Finds the requests of a lesson that a later step overtakes. In a chaos script, that step would wait for them."""

from collections.abc import Iterator

from playground.cluster import Session
from playground.language import parse
from playground.model import Ask, request_of


def overtaken_requests(session: Session, since: int) -> Iterator[tuple[Ask, str]]:
    """Yield each request with the first command from the instant `since` on that could affect it while it was pending.

    That is a fault, a repair, or another request for the same key. Requests for different keys may overlap freely.
    """
    for place, request_id in session.answers.ids_by_place().items():
        ask = session.answers.requests[request_id]
        form = request_of(type(ask.request))
        if form is None or form.nodes or form.picks_client:  # A script does not wait for these either.
            continue
        answered_at = session.world.answered_at.get(request_id)
        for command in session.interventions[place + 1 :]:
            if answered_at is not None and command.at >= answered_at:
                break
            if not command.is_request or _has_same_key(ask, command.text):
                if command.at >= since:
                    yield ask, command.text
                break


def _has_same_key(ask: Ask, command: str) -> bool:
    other = parse(command)
    key = getattr(ask.request, "key", None)
    if key is None or not isinstance(other, Ask):
        return False
    return other.service == ask.service and getattr(other.request, "key", None) == key
