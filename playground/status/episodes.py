"""Cuts the past of a cluster into episodes: a disturbance, what the services do about it, and their outcomes.

Times are microseconds of true time.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import IntEnum

from msgspec import Struct

from playground.status.timeline import Timeline
from playground.status.values import Line

QUIET = 300_000
"""What begins this long after all services have come to rest is another episode."""


class Episode(Struct):
    """A disturbance and what follows from it, up to its last outcome.

    One without an outcome ends when the services have come to rest, or now if they have not.
    """

    began: int
    ended: int
    has_outcome: bool = False


class _Event(IntEnum):
    """What can begin or end an episode. Events of the same instant count in this order."""

    DISTURBANCE = 0
    BUSY = 1
    OUTCOME = 2
    RESTING = 3


def last_episode(story: Iterable[Line], timelines: Mapping[str, Timeline], now: int) -> Episode | None:
    """The latest episode of these services that began before `now`; None if there is none.

    Faults that follow each other without an outcome in between are one episode, as when a candidate is killed during
    its election. After an outcome, the next fault begins another, even if some service is still busy.
    """
    episode, busy, last = None, 0, 0
    for at, event in sorted(_events(story, timelines)):
        is_apart = not busy and at - last > QUIET
        if episode is None or (at < now and _begins_another(episode, event, is_apart)):
            episode = Episode(at, at)
        if event is _Event.OUTCOME:
            episode.ended, episode.has_outcome = at, True
        busy += {_Event.BUSY: 1, _Event.RESTING: -1}.get(event, 0)
        last = at
    if episode is None or episode.began >= now:
        return None
    if not episode.has_outcome:
        episode.ended = now if busy else min(now, last + QUIET)
    return episode


def _begins_another(episode: Episode, event: _Event, is_apart: bool) -> bool:
    """Whether the event begins a new episode. `is_apart` says that the services had been at rest for a while."""
    if event is _Event.DISTURBANCE:
        return episode.has_outcome or is_apart
    # An outcome that comes out of the blue is taken for the late result of a fault that has had none.
    return is_apart and (episode.has_outcome or event is _Event.BUSY)


def _events(story: Iterable[Line], timelines: Mapping[str, Timeline]) -> Iterable[tuple[int, _Event]]:
    for line in story:
        if not line.service:
            yield line.at, _Event.DISTURBANCE
        elif line.is_outcome and line.service in timelines:
            yield line.at, _Event.OUTCOME
    for timeline in timelines.values():
        for began, ended in timeline.episodes:
            yield began, _Event.BUSY
            if ended is not None:
                yield ended, _Event.RESTING
