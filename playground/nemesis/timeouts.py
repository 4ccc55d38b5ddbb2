"""The timeouts of real clients. An outage that ends before any of them runs out tests very little."""

from collections.abc import Iterable
from functools import cache

from algorithms.machine import Record, Send
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from playground.nemesis.program_lives import Life

# Timeouts outside these bounds do not count. Kafka's clients announce five minutes for a rebalance, which no run could
# afford to wait for.
SHORTEST = SECOND
LONGEST = 60 * SECOND

SHORTEST_OWN = 5 * SECOND
MIN_RECOVERY_TIMEOUT = 15 * SECOND
"""Some timeouts never reach a server, such as that of a socket."""


class ClientTimeouts:
    """Reads them from the requests that clients send: a session, a transaction or a write announces its timeout.

    That needs no knowledge of any system. Attach `observe` to the turns of the client nodes.
    """

    MAX_RECOVERY_TIMEOUT = LONGEST * 9 // 4 + 5 * SECOND

    def __init__(self) -> None:
        self.seen: list[int] = []
        """Microseconds, in ascending order."""

    @property
    def recovery_timeout(self) -> int:
        """How long a correct program may need to recover from a fault (us).

        It may have to sit out a timeout twice: when a coordinator moves back to a server that has returned, the session
        of a dead member begins anew.
        """
        return max([MIN_RECOVERY_TIMEOUT, *(timeout * 9 // 4 + 5 * SECOND for timeout in self.seen[-1:])])

    def add_own(self, lives: Iterable[Life]) -> None:
        """Take the timeouts on which programs have waited.

        The library of a simulated system announces those that matter, and has many more. The usual faults outlast those
        of a few seconds anyway.
        """
        durations = {wait.duration for life in lives for wait in life.timeouts if wait.is_own or not life.replies}
        if new := {duration for duration in durations if SHORTEST_OWN <= duration <= LONGEST} - {*self.seen}:
            self.seen = sorted((*self.seen, *new))

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            for effect in observation.effects:
                if type(effect) is Send:
                    self._read(effect.message)

    def _read(self, message: Record) -> None:
        for name in _timeout_fields(type(message)):
            value = getattr(message, name)
            if type(value) is int and SHORTEST <= value <= LONGEST and value not in self.seen:
                self.seen = sorted((*self.seen, value))
        if isinstance(inner := getattr(message, "carried", None), Record):  # It is a segment of a channel.
            self._read(inner)


@cache
def _timeout_fields(kind: type[Record]) -> tuple[str, ...]:
    return tuple(name for name in kind.__struct_fields__ if name.endswith("timeout"))
