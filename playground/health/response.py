"""What the servers of a service are doing now, in a few words for the line of its tile."""

from enum import Enum

from algorithms.machine import Record
from playground.health.values import HEADLINE, RECOVERING, Health, Offer, Status
from playground.text import fitted

SHORTEST = 23
"""The characters that one row of the smallest tile has for a sentence."""


class Stage(Enum):
    """How far a service has come with the faults."""

    DONE = "done"
    """It has nothing left to do. A fault may still be in force."""
    WORKING = "working"
    STUCK = "stuck"
    """Something is wrong, and the service cannot mend it by itself."""


class Response(Record, frozen=True):
    """One fact about the servers. What the clients got is not part of it."""

    stage: Stage
    wordings: tuple[str, ...]
    """Phrases that say it, from long to short. The last has at most `SHORTEST` characters."""
    offer: Offer | None = None
    is_degraded: bool = False
    """Whether a replica, a voter or a link is missing, or consumers are lagging, although the stage is `DONE`."""


def done(*wordings: str, offer: Offer | None = None) -> Response:
    return Response(Stage.DONE, _needed(wordings), offer)


def degraded(*wordings: str, offer: Offer | None = None) -> Response:
    """Return the response of a service that has nothing left to do, but is not fully healthy."""
    return Response(Stage.DONE, _needed(wordings), offer, is_degraded=True)


def working(*wordings: str) -> Response:
    return Response(Stage.WORKING, _needed(wordings))


def stuck(*wordings: str) -> Response:
    return Response(Stage.STUCK, _needed(wordings))


def _needed(wordings: tuple[str, ...]) -> tuple[str, ...]:
    """The wordings up to the first that fits anywhere. Those after it say less, and are only there for long names."""
    for count, wording in enumerate(wordings, 1):
        if len(wording) < SHORTEST:
            return wordings[:count]
    return wordings


def response_of(status: Status) -> Response:
    """The response of a service that has no better words than those of its status."""
    if status.episode or status.is_starting or status.headline == RECOVERING:
        stage = Stage.WORKING
    elif status.health is Health.OK:
        stage = Stage.DONE
    else:
        stage = Stage.STUCK
    return Response(stage, wordings_of(status), status.offer)


def wordings_of(status: Status) -> tuple[str, ...]:
    """The sentence of a status as a phrase, and its headline for where that does not fit."""
    return status.sentence.removesuffix("."), fitted(status.headline, HEADLINE)
