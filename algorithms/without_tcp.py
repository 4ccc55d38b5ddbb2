"""What machines need to imitate connections themselves. Only runs without TCP use it.

Each system's part is in a module of this name in its package. `connections.py` is for runs with TCP.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol, runtime_checkable

from algorithms.machine import HasConnections, Record


class ConnectionReset(Record, frozen=True):
    """From the operating system of a server whose process has ended, to each client that was connected to it."""


Refusal = Callable[[Record], Record | None]
"""Gives the answer to a packet for a closed port, if there is one. It must be picklable."""


@runtime_checkable
class Listens(HasConnections, Protocol):
    """A machine for which the operating system also refuses new connections, until it runs again. Its connections
    also end when only its service is stopped."""

    def refusal_after_exit(self) -> Refusal | None:
        """How packets for it are answered from now on."""
