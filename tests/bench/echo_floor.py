"""The least that the echo cluster can cost if each node has a process and each packet passes through the world.

It keeps asyncio's streams and tasks, one pipe in each direction, and a bare world with a digest. It has no event loop,
selector, sockets, TCP, encoding, guards or checks, and it opens no connections.
"""

from __future__ import annotations

import asyncio
import gc
import os
import runpy
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from typing import Any

from algorithms.machine import Event, Received, Record, Send
from nodes.world import World
from playground.cluster.digest import Digest

ECHO = runpy.run_path(str(Path(__file__).parent / "scripts" / "echo.py"))
SERVERS, CLIENTS = ("n1", "n2", "n3"), ("c1", "c2", "c3")
PACKET = 1 + len(ECHO["LINE"])
"""The number of the peer, and a line."""
NOTHING = b"\xff"

Program = Callable[[bytes], bytes]
"""Takes a packet or `NOTHING`, and returns packets or `NOTHING`."""


class Wire(asyncio.Transport):
    def __init__(self, peer: int, written: list[bytes]) -> None:
        super().__init__()
        self._peer, self._written, self._is_closed = bytes([peer]), written, False

    def write(self, data: Any) -> None:
        self._written.append(self._peer + data)

    def is_closing(self) -> bool:
        return self._is_closed

    def close(self) -> None:
        self._is_closed = True


class Streams:
    """The three connections of a node, with the task that uses each. `rounds` is 0 on a server."""

    def __init__(self, rounds: int) -> None:
        self._loop: Any = asyncio.BaseEventLoop()
        self._written: list[bytes] = []
        self._protocols, self._tasks = [], []
        for peer in range(len(SERVERS)):
            reader, wire = asyncio.StreamReader(loop=self._loop), Wire(peer, self._written)
            protocol = asyncio.StreamReaderProtocol(reader, loop=self._loop)
            writer = asyncio.StreamWriter(wire, protocol, reader, self._loop)
            task = self._loop.create_task(talk(reader, writer, rounds) if rounds else ECHO["echo"](reader, writer))
            self._protocols.append(protocol)
            self._tasks.append(task)

    def __call__(self, packet: bytes) -> bytes:
        asyncio._set_running_loop(self._loop)
        if packet != NOTHING:
            self._protocols[packet[0]].data_received(packet[1:])
        while self._loop._ready:
            handle = self._loop._ready.popleft()
            handle._context.run(handle._callback, *handle._args)
        asyncio._set_running_loop(None)
        answer = b"".join(self._written)
        self._written.clear()
        return answer or NOTHING

    def close(self) -> None:
        for each in self._protocols:
            each.eof_received()
        self(NOTHING)
        self._loop.close()


async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, rounds: int) -> None:
    for _ in range(rounds):
        writer.write(ECHO["LINE"])
        await writer.drain()
        assert await reader.readline() == ECHO["LINE"]
    writer.close()


def forked(rounds: int, stack: ExitStack) -> Program:
    """`Streams` in a process that ends with the `stack`."""
    (questions, writing), (reading, answers) = os.pipe(), os.pipe()
    if not (pid := os.fork()):
        gc.disable()
        program = Streams(rounds)
        while (packet := os.read(questions, PACKET)) != b"end":
            os.write(answers, program(packet))
        os._exit(0)
    for each in (questions, writing, reading, answers):
        stack.callback(os.close, each)
    stack.callback(os.waitpid, pid, 0)
    stack.callback(os.write, writing, b"end")

    def ask(packet: bytes) -> bytes:
        os.write(writing, packet)
        return os.read(reading, 3 * PACKET)

    return ask


class Line(Record, frozen=True):
    data: bytes


class Relay:
    """The machine of a node."""

    def __init__(self, program: Program, peers: tuple[str, ...]) -> None:
        self._program, self._peers = program, peers
        self._numbers = {peer: bytes([number]) for number, peer in enumerate(peers)}

    def handle(self, event: Event, now: int) -> Sequence[Send]:
        message: Any = event.message if type(event) is Received else None
        answer = self._program(self._numbers[event.source] + message.data if type(event) is Received else NOTHING)
        if len(answer) == PACKET:
            return [Send(self._peers[answer[0]], Line(answer[1:]))]
        starts = range(0, len(answer) - 1, PACKET)
        return [Send(self._peers[answer[at]], Line(answer[at + 1 : at + PACKET])) for at in starts]

    def view(self) -> Line:
        return Line(b"")


def echo_on_the_floor(rounds: int, has_processes: bool) -> None:
    """All processes share one processor if the system allows it, which is the cheapest way."""
    world = World(1)
    world.add_observer(Digest().observe)
    with ExitStack() as stack:
        if hasattr(os, "sched_setaffinity"):
            stack.callback(os.sched_setaffinity, 0, usual := os.sched_getaffinity(0))
            os.sched_setaffinity(0, {max(usual)})
        for name in (*SERVERS, *CLIENTS):
            own = rounds if name in CLIENTS else 0
            program = forked(own, stack) if has_processes else stack.enter_context(closing(Streams(own)))
            world.add_node(name, {"echo": partial(Relay, program, SERVERS if name in CLIENTS else CLIENTS)})
        world.start()
        world.run_until(rounds * 10_000)
    assert world.messages == 2 * rounds * len(SERVERS) * len(CLIENTS), world.messages
