"""What a service has done about the latest action, in a newcomer's words. A `Narrator` finds it in the state."""

from __future__ import annotations

from enum import Enum

from algorithms.machine import Record
from playground.status.values import Health, Offer, Status


class Stage(Enum):
    """How far a service has come with an action."""

    DONE = "done"
    """It has nothing left to do. A fault may still be in force."""
    WORKING = "working"
    STUCK = "stuck"
    """Something is wrong, and the service is not mending it."""


class Response(Record, frozen=True):
    """One fact about the servers. What the clients got is not part of it."""

    stage: Stage
    wordings: tuple[str, ...]
    """Sentences that say it, from long to short."""
    offer: Offer | None = None


def done(*wordings: str, offer: Offer | None = None) -> Response:
    return Response(Stage.DONE, wordings, offer)


def working(*wordings: str) -> Response:
    return Response(Stage.WORKING, wordings)


def stuck(*wordings: str) -> Response:
    return Response(Stage.STUCK, wordings)


def response_of(status: Status) -> Response:
    """The response of a service that has no better words than those of its status."""
    if status.episode or status.is_starting:
        stage = Stage.WORKING
    elif status.health is Health.OK:
        stage = Stage.DONE
    else:
        stage = Stage.STUCK
    return Response(stage, (status.sentence,), status.offer)
