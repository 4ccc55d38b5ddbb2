"""Readings of Raft's servers for a walk: who leads, and who can reach a majority."""

from algorithms.raft.log import has_majority, is_voter, members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.state import State
from playground.system_api import Trail


class Servers:
    """The servers that work: those that are up, and not paused."""

    def __init__(self, trail: Trail) -> None:
        self._trail = trail

    def state(self, node: str) -> State:
        """The state of a server that is up."""
        state: State = self._trail.machine(node).state
        return state

    def find(self, node: str) -> State | None:
        """The state of a working server; None for any other node."""
        is_server = self._trail.is_working(node) and isinstance(self._trail.machine(node), RaftMachine)
        return self.state(node) if is_server else None

    def working(self) -> list[State]:
        return [state for name in self._trail.world.names if (state := self.find(name)) is not None]

    def within_reach(self, server: State) -> list[str]:
        """The members with which this server can exchange messages, itself included."""
        return [name for name in members(server.configuration) if self._trail.can_talk(server.name, name)]

    def reaches_majority(self, server: State) -> bool:
        return has_majority(server.configuration, dict.fromkeys(self.within_reach(server), True))

    def able_to_win(self) -> list[State]:
        """The voters that reach a majority. Their logs may still be too old."""
        voters = (server for server in self.working() if is_voter(server.configuration, server.name))
        return [voter for voter in voters if self.reaches_majority(voter)]

    def widest_reach(self) -> tuple[int, tuple[str, ...]]:
        """The most voters that any server reaches, and all voters: in joint consensus, of the half that lacks some."""
        counts = []
        for server in self.working():
            reached = set(self.within_reach(server))
            configuration = server.configuration
            halves = [(len(reached & {*voters}), voters) for voters in (configuration.voters, configuration.old_voters)]
            counts += [(count, voters) for count, voters in halves if voters and count <= len(voters) // 2][:1]
        return max(counts, default=(0, ()))

    def leaders(self) -> list[State]:
        """All servers that take themselves for the leader."""
        return [server for server in self.working() if server.leading is not None]

    def leader(self) -> State | None:
        """The leader of the latest term among those that reach a majority."""
        able = (server for server in self.leaders() if self.reaches_majority(server))
        return max(able, key=lambda server: server.current_term, default=None)
