"""etcd's client, with an operator who changes the members through it.

The operator types one `member add` or `member remove` after the other, and only to a member that accepts a connection.
"""

from __future__ import annotations

from algorithms.hindsight import TurnedAway
from algorithms.machine import Outcome, Record, Unknown
from algorithms.replicated.client_request import Request
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ChangeConfiguration
from algorithms.replicated.round_robin import GrpcClient

NO_LEADER = (
    "no member knows a leader; first bring back a majority of the voters, or keep only the survivors with "
    "members NODES --force, which may lose writes"
)


class OperatorsClient(GrpcClient):
    """Keeps changes of members in their order. Retries could otherwise add a member before the dead one is removed."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: LogClientSettings) -> None:
        super().__init__(name, servers, settings)
        self._queued: dict[int, ChangeConfiguration] = {}
        """By request id: the changes that wait for earlier ones."""

    def _begin(self, request_id: int, command: Record) -> None:
        if type(command) is ChangeConfiguration:
            self._queued[request_id] = command
            self._begin_queued()
        else:
            super()._begin(request_id, command)

    def _begin_queued(self) -> None:
        for request_id, change in tuple(self._queued.items()):
            if self._must_wait(change):
                return
            del self._queued[request_id]
            super()._begin(request_id, change)

    def _must_wait(self, change: ChangeConfiguration) -> bool:
        """Requests that name all voters do not wait for each other, as in any cluster."""
        commands = (request.command for request in self._requests.values())
        earlier = [command for command in commands if type(command) is ChangeConfiguration]
        return bool(earlier) and not all(command.voters for command in (change, *earlier))

    def _server_for(self, request: Request) -> str:
        """A try at a dead server would stay unanswered, and turn a refusal into an unknown outcome."""
        if not request.is_change or all(server in self._pauses for server in self._servers):
            return super()._server_for(request)
        if self._leader and self._leader not in self._pauses:
            return self._leader
        while (server := self._next_server()) in self._pauses:
            continue
        return server

    def _give_up(self, request: Request) -> None:
        is_change = type(request.command) is ChangeConfiguration
        if is_change and not request.unanswered:
            self.hindsight.keep(request.request_id, TurnedAway(request.refusal or NO_LEADER))
        elif is_change and not request.refusal and 2 * len(request.unanswered) < request.tries:
            # The tries follow each other closely, so one is often in flight at the deadline.
            unanswered = f"no answer to {len(request.unanswered):,} of {request.tries:,} tries"
            self.hindsight.keep(request.request_id, Unknown(f"{unanswered}, and {NO_LEADER}"))
        super()._give_up(request)

    def _end(self, request: Request, outcome: Outcome) -> None:
        super()._end(request, outcome)
        if request.is_change:
            self._begin_queued()
