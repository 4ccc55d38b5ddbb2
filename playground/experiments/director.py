"""Gives a cluster in the simulator the commands that repeat what a search has found."""

from collections.abc import Iterable

from nodes.node import Timer
from playground.cluster import Session
from playground.io import write_duration
from playground.language import write_key
from playground.model import Command

WHERE = "the way to the violation"


class Director:
    """Its caller holds back the messages and the timers of the `servers`. Commands raise BadInput if impossible."""

    def __init__(self, session: Session, servers: Iterable[str]) -> None:
        self._session = session
        self._world = session.world
        self._servers = tuple(servers)

    def do(self, command: str | Command) -> None:
        """Carry out the command, and all that it sets off at this instant."""
        self._session.do(command, WHERE)
        self.wait(0)

    def wait(self, duration: int) -> None:
        self._session.run_until(self._world.now + duration)

    def deliver(self, number: int, again_later: bool) -> None:
        self.do(f"{'double' if again_later else 'deliver'} #{number}")

    def fire(self, node: str, name: str) -> None:
        self.do(f"fire {write_key(name)} on {node}")

    def timers_due(self, until: int) -> list[tuple[str, str, Timer]]:
        """The servers' timers that would run out by then, each with its node and its name."""
        timers = ((node, *entry) for node in self._servers for entry in self._world.node(node).timers.items())
        return [(node, name, timer) for node, (_, name), timer in timers if timer.due <= until]

    def postpone(self, node: str, name: str, duration: int) -> None:
        self.do(f"postpone {write_key(name)} on {node} by {write_duration(duration)}")
