"""TIME_WAIT (RFC 9293, section 3.6): the end that closes a connection first keeps its port in use for a minute.

That outlasts the process, so it is kept beside the world's switchboard, and not in the machine, which a kill drops.
"""

from collections import Counter
from collections.abc import Iterator

from playground.usercode.hosts.program.calls import TIME_WAIT
from playground.usercode.hosts.program.packets import PortBusy, PortUse


class BusyPorts:
    """The ports of one node that were bound without `SO_REUSEADDR`. Times are the world's (us)."""

    def __init__(self) -> None:
        self._open = Counter[int]()
        self._until: dict[int, int] = {}

    def take(self, use: PortUse, now: int) -> None:
        self._open[use.port] += use.change
        if use.closes_first:
            self._until[use.port] = now + TIME_WAIT

    def kill(self, now: int) -> None:
        """The kernel closes the connections of a process that is killed."""
        self._until |= dict.fromkeys(+self._open, now + TIME_WAIT)
        self._open.clear()

    def remaining(self, now: int) -> Iterator[PortBusy]:
        return (PortBusy(port, until - now) for port, until in self._until.items() if until > now)
