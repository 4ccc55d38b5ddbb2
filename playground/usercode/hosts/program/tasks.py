"""Simulated sockets for the tasks of a test, which run under the host's Trio and not in a process of their own.

They share the ports and connections of their node's machine. After a task has used a socket, that machine gets a turn
to send; after each of its turns, the tasks that can continue are woken.
"""

import errno
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any
from weakref import WeakKeyDictionary

import trio

from nodes.host import Host
from nodes.observation import Observation, Turn, Watch
from playground.usercode.hosts.program.machine import ProgramMachine
from playground.usercode.hosts.program.trio_sockets import Interface, Socket
from playground.usercode.hosts.program.views import Flush


class TaskSockets(trio.abc.SocketFactory, trio.abc.HostnameResolver):
    """Gives each task the sockets of `service` on the node that `here()` names."""

    def __init__(self, host: Host, service: str, here: Callable[[], str]) -> None:
        self._host = host
        self._service = service
        self._here = here
        self._interfaces: WeakKeyDictionary[ProgramMachine, Interface] = WeakKeyDictionary()
        self._flushes: dict[str, int] = {}
        """By node: the request that asks for a turn, until the node has had one."""

    def socket(self, *arguments: Any, **options: Any) -> Socket:
        return self._interface().socket(*arguments, **options)

    async def getaddrinfo(self, *arguments: Any, **options: Any) -> Any:
        return await self._interface().getaddrinfo(*arguments, **options)

    async def getnameinfo(self, sockaddr: Any, flags: int) -> tuple[str, str]:
        return await self._interface().getnameinfo(sockaddr, flags)

    def _machine(self, node: str) -> ProgramMachine | None:
        machine: Any = self._host.world.machine(node, self._service)
        found: ProgramMachine | None = getattr(machine, "client", machine)  # A workload wraps its client.
        return found

    def _interface(self) -> Interface:
        node = self._here()
        machine = self._machine(node)
        if machine is None:
            raise OSError(errno.ENETDOWN, f"{node} is down")
        if machine not in self._interfaces:
            self._interfaces[machine] = machine.interface.shared(partial(self._flush, node))
        return self._interfaces[machine]

    def _flush(self, node: str) -> None:
        if node not in self._flushes:
            self._flushes[node] = self._host.world.ask(node, self._service, Flush())

    def observe(self, observation: Observation) -> None:
        """Wake the tasks that a turn has let continue."""
        if type(observation) is Turn:
            self._flushes.pop(observation.node, None)
            machine = self._machine(observation.node)
            if machine is not None and machine in self._interfaces and self._interfaces[machine].wake():
                self._host.give_way()


@contextmanager
def sockets_for_tasks(host: Host, service: str, here: Callable[[], str]) -> Iterator[None]:
    sockets = TaskSockets(host, service, here)
    factory = trio.socket.set_custom_socket_factory(sockets)
    resolver = trio.socket.set_custom_hostname_resolver(sockets)
    host.world.add_observer(Watch(sockets.observe, service))
    try:
        yield
    finally:
        host.world.remove_observer(sockets.observe)
        trio.socket.set_custom_socket_factory(factory)
        trio.socket.set_custom_hostname_resolver(resolver)
