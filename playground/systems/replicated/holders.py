"""Who has a vote in a replicated log, and who does the work."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

from nodes.observation import Turn
from playground.health import Held, Holders, Holding

if TYPE_CHECKING:
    from playground.cluster import Session


class LogHolders(Holders):
    """Every voter holds all the data, so only votes can move."""

    changes_with_faults = False

    def __init__(self, session: Session, service: str) -> None:
        self._timeline = session.timelines[service]
        self._quorums: object = None
        self._was_alone = False
        self._reads_locally = getattr(self._timeline.spec.settings, "reads", "") == "local"

    def notices(self, turn: Turn) -> bool:
        """Only a leader that works knows the voters for certain, or a voter that has been the only one."""
        is_certain = bool(self._timeline.seat.leader) or self._was_alone
        is_new = is_certain and self._timeline.memory != self._quorums
        if is_new:
            self._quorums = self._timeline.memory
            self._was_alone = len(self._timeline.state().voters) == 1
        return is_new

    def holdings(self) -> Iterator[Holding]:
        if voters := self._timeline.state().voters:
            yield Holding.of_members(Held.VOTES, voters)

    def workers_behind(self, server: str, is_read: bool) -> Collection[str]:
        """A follower that answers has passed the request on to the leader, unless it is a local read."""
        return (server,) if is_read and self._reads_locally else {server, self._timeline.leader or server}
