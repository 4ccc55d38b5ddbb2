"""Leads an application's own addresses, such as `kafka:29092` from a compose file, to the simulated systems.

Neither the host nor the port says which system is meant, but the library that asks does.
"""

from __future__ import annotations

import sys
import traceback

from playground.usercode.hosts.program.calls import Launch, Redirected
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER

BENEATH_CLIENTS = sys.stdlib_module_names | {"playground"}


class Redirection:
    def __init__(self) -> None:
        self._launch = Launch("", ())
        self._servers: dict[int, dict[str, str]] = {}
        """By the usual port of a system, and by an address that was asked for: its server."""

    def begin(self, launch: Launch) -> None:
        self._launch = launch

    def usual_port(self, port: int) -> int:
        """The port of the system that the caller wants at this one; 0 if it is no client of any."""
        frames = traceback.walk_stack(sys._getframe()) if self._launch.served else ()
        packages = (str(frame.f_globals.get("__name__")).partition(".")[0] for frame, _ in frames)
        caller = next((package for package in packages if package not in BENEATH_CLIENTS), "")
        return port if port in self._launch.served else self._launch.ports_of_clients.get(caller, 0)

    def is_closed(self, node: str, port: int) -> bool:
        """Whether this is a server on which nothing can listen at this port."""
        launch = self._launch
        return node in launch.servers and port not in launch.served and not launch.servers_have_programs

    def target(self, host: str, port: int) -> tuple[str, int] | None:
        """The server and port for an address at which nothing listens.

        Each address gets the next server, so that a list of several survives the death of one.
        """
        if not (usual := self.usual_port(port)):
            return None
        known = self._servers.setdefault(usual, {})
        servers = self._launch.servers
        if (address := f"{host}:{port}") not in known:
            known[address] = host if host in servers else servers[len(known) % len(servers)]
            SCHEDULER.calls.append(Redirected(address, usual))
        return known[address], usual


REDIRECTION = Redirection()
