"""Says which servers of a service are full now, for the line of its tile."""

from collections.abc import Sequence

from playground.record import PresentLoad
from playground.text import they

MANY_RETRIES = 0.2
"""From so many retries for each request on, they are worth a word."""


def fullness_words(load: PresentLoad | None, leader: str) -> tuple[str, ...]:
    """Word who is full, from long to short; nothing if no server is. `leader` is the server that gets all requests."""
    if load is None:
        return ()
    if load.full:
        wordings = _wordings(load.full, leader, "is saturated", "are saturated")
        if len(load.full) > 1:
            wordings += (f"{len(load.full)} nodes saturated",)
    elif load.filling:
        wordings = _wordings(load.filling, leader, "is over capacity", "are over capacity")
        wordings += _wordings(load.filling, leader, "is busy", "are busy")
    elif load.draining:
        wordings = _wordings(load.draining, leader, "is draining its queue", "are draining their queues")
        wordings += _wordings(load.draining, leader, "has a queue", "have queues")
    else:
        return ()

    if load.window.retried > MANY_RETRIES * load.window.asked:
        return *(f"{wording}; clients are retrying" for wording in wordings[:2]), *wordings
    return wordings


def _wordings(servers: Sequence[str], leader: str, of_one: str, of_several: str) -> tuple[str, ...]:
    named = they(servers, of_one, of_several)
    if len(servers) > 1:
        return named, f"{', '.join(servers)} {of_several}", f"{len(servers)} nodes {of_several}"
    if servers[0] == leader:
        return f"the leader {named}", named, f"1 node {of_one}"
    return named, f"1 node {of_one}"
