"""Follows the commands of clients and their outcomes. The checks of recipes build on this.

A client that crashes never gets the outcomes of its open commands.
"""

from collections.abc import Callable

from algorithms.machine import Answer, Asked, Invoke, Record
from nodes.observation import Booted, Observation, Turn

Begun = Callable[[str, Record], None]
"""Arguments: client, command."""
Ended = Callable[[str, Record, Record], None]
"""Arguments: client, command, outcome."""


class Endings:
    """Follows all clients of one service."""

    def __init__(self, service: str, clients: tuple[str, ...], begun: Begun, ended: Ended) -> None:
        self._service = service
        self._clients = frozenset(clients)
        self._begun = begun
        self._ended = ended
        self._asked: dict[tuple[str, int], Record] = {}
        self.request_id = 0
        """The request id of the command for which `begun` or `ended` is being called."""

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            if observation.node in self._clients and observation.service == self._service:
                self._turn(observation)
        elif isinstance(observation, Booted):
            self._asked = {key: command for key, command in self._asked.items() if key[0] != observation.node}

    def _turn(self, turn: Turn) -> None:
        if type(turn.event) is Asked:
            self._begin(turn.node, turn.event.request_id, turn.event.command)
        for effect in turn.effects:
            if type(effect) is Invoke:
                self._begin(turn.node, effect.request_id, effect.command)
            elif type(effect) is Answer:
                command = self._asked.pop((turn.node, effect.request_id), None)
                if command is not None:
                    self.request_id = effect.request_id
                    self._ended(turn.node, command, effect.result)

    def _begin(self, client: str, request_id: int, command: Record) -> None:
        self._asked[client, request_id] = command
        self.request_id = request_id
        self._begun(client, command)
