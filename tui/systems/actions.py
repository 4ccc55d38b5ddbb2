"""Finds the user's latest action, which starts the episode that a picture shows."""

from __future__ import annotations

from playground.cluster import Session
from playground.narration import is_operation


def latest_action_at(session: Session, also: tuple[type, ...] = ()) -> int | None:
    """Return the time of the latest fault or operator's request; None if there has been none.

    Of the clients' other requests, such as reads and writes, only those of the types in `also` count.
    """
    asks = reversed(session.answers.requests.values())
    for command in reversed(session.interventions):
        if not command.is_request:
            return command.at
        ask = next(asks, None)
        if ask is None or is_operation(ask) or isinstance(ask.request, also):
            return command.at
    return None
