"""Holds the simulated TCP against this machine's: how late replies come if packets are lost in both directions.

Each connection sends requests at a steady rate, and the other end answers at once. It needs root on Linux and nftables,
and runs on the loopback of a network namespace of its own.

Run alone: python tests/bench/beside_linux.py [--seconds 20] [--congestion cubic]
"""

from __future__ import annotations

import argparse
import selectors
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from statistics import quantiles

sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]  # Or tests/playground hides the package.

from helpers.talkers import Line, Talk
from real_systems import network

from algorithms.units import SECOND
from nodes.faults import Lose

LOSSES = (5, 10, 20, 30)
"""In percent."""
RATES = (2, 10, 50)
CONNECTIONS = 30
SIZE = 100
LOOPBACK = 50
"""The time that a packet takes there (us)."""


class Pair:
    """Both ends of a real connection, with the times of its requests and replies."""

    def __init__(self, rate: int, congestion: str, sockets: ExitStack) -> None:
        self.rate = rate
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.client = sockets.enter_context(socket.create_connection(listener.getsockname()))
            self.server = sockets.enter_context(listener.accept()[0])
        for end in (self.client, self.server):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, congestion.encode())
        for _ in range(100):  # A young connection acknowledges sooner.
            self.client.sendall(bytes(SIZE))
            self.answer()
            self.client.recv(SIZE)
        self.asked: list[float] = []
        self.answered: list[float] = []
        self._received = 0

    def ask(self) -> None:
        self.asked.append(time.monotonic())
        self.client.sendall(bytes(SIZE))

    def answer(self) -> None:
        self.server.sendall(self.server.recv(1 << 20))

    def read(self) -> None:
        self._received += len(self.client.recv(1 << 20))
        self.answered += [time.monotonic()] * (self._received // SIZE - len(self.answered))


def waits(asked: list[float], answered: list[float], end: float) -> list[float]:
    ends = answered + [end] * (len(asked) - len(answered))
    return [until - since for since, until in zip(asked, ends, strict=True)]


def real(loss: int, seconds: int, congestion: str) -> dict[int, list[float]]:
    """By rate: how long each request has waited."""
    with ExitStack() as sockets, selectors.DefaultSelector() as selector:
        pairs = [Pair(rate, congestion, sockets) for _, rate in product(range(CONNECTIONS), RATES)]
        for pair in pairs:
            selector.register(pair.server, selectors.EVENT_READ, pair.answer)
            selector.register(pair.client, selectors.EVENT_READ, pair.read)
        chain = f"type filter hook input priority 0; numgen random mod 100 < {loss} drop;"
        subprocess.run(["nft", f"table ip loss {{ chain drops {{ {chain} }}; }}"], check=True)
        began = time.monotonic()
        while (now := time.monotonic()) < began + seconds:
            for place, pair in enumerate(pairs):
                if (now - began) * pair.rate >= len(pair.asked) + place / len(pairs):
                    pair.ask()
            for key, _ in selector.select(0.001):
                key.data()
        subprocess.run(["nft", "delete table ip loss"], check=True)
    found: dict[int, list[float]] = {rate: [] for rate in RATES}
    for pair in pairs:
        found[pair.rate] += waits(pair.asked, pair.answered, now)
    return found


def simulated(loss: int, rate: int, seconds: int) -> list[float]:
    found = []
    for seed in range(CONNECTIONS):
        talk = Talk(seed, LOOPBACK).do(Line(0), SECOND, Lose("a", "b", loss / 100), Lose("b", "a", loss / 100))
        asked = []
        for number in range(rate * seconds):
            asked.append(talk.world.now / SECOND)
            talk.do(Line(number, wants_reply=True), SECOND // rate)
        found += waits(asked, [at / SECOND for at, _ in talk.heard["a"]], talk.world.now / SECOND)
    return found


def cell(times: list[float]) -> str:
    percentiles = quantiles(times, n=100)
    return ", ".join(f"{1000 * percentiles[place - 1]:.0f}" for place in (50, 90, 99))


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=int, default=20, help="for each rate of loss")
    options.add_argument("--congestion", default="cubic", help="the congestion control of the real connections")
    chosen = options.parse_args()
    if not network.is_inside():
        network.enter()
    network.set_up()
    print("| loss | requests a second | simulated p50, p90, p99 (ms) | real |\n| --- | --- | --- | --- |")
    for loss in LOSSES:
        for rate, times in real(loss, chosen.seconds, chosen.congestion).items():
            print(f"| {loss}% | {rate} | {cell(simulated(loss, rate, chosen.seconds))} | {cell(times)} |")


if __name__ == "__main__":
    main()
