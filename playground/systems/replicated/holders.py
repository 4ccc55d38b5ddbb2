"""Who has a vote in a replicated log, and who does the work."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

from nodes.observation import Turn
from playground.status.holdings import Held, Holders, Holding

if TYPE_CHECKING:
    from playground.session.session import Session


class LogHolders(Holders):
    """Every voter holds all the data, so only votes can move."""

    changes_with_faults = False

    def __init__(self, session: Session, service: str) -> None:
        self._timeline = session.timelines[service]
        self._quorums: object = None
        self._reads_locally = getattr(self._timeline.spec.settings, "reads", "") == "local"

    def notices(self, turn: Turn) -> bool:
        """Only a leader that works knows the voters for certain."""
        is_new = self._timeline.memory != self._quorums and bool(self._timeline.seat.leader)
        if is_new:
            self._quorums = self._timeline.memory
        return is_new

    def holdings(self) -> Iterator[Holding]:
        if voters := self._timeline.state().voters:
            yield Holding.of_members(Held.VOTES, voters)

    def workers_behind(self, server: str, is_read: bool) -> Collection[str]:
        """A follower that answers has passed the request on to the leader, unless it is a local read."""
        return (server,) if is_read and self._reads_locally else {server, self._timeline.leader or server}
