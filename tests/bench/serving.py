"""Real connections to `playground serve`, with all checks watching. Wanted: 200 of them with 1,000 requests a second.

Half of them produce records of 100 bytes with acks=all. The others have a session with the keeper each, and write and
read a znode in turn. Every request is sent when it is due, or as soon as the one before has its reply, and its latency
counts from when it was due.

Run alone: python tests/bench/serving.py [--connections 200] [--rate 1000] [--seconds 10]
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from time import perf_counter
from typing import NamedTuple

from figures import Figure
from kazoo.protocol.serialization import GetData, ReplyHeader, SetData

# The root comes first, or tests/algorithms would be taken for the package.
sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]

from helpers.broker import kafka_talk as kafka
from helpers.zookeeper_frames import asking, create, hello

from playground.record.measured.latencies import percentile

VALUE = b"x" * 100


class Client(NamedTuple):
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    requests: tuple[bytes, ...]
    is_good: Callable[[bytes], bool]

    async def ask(self, request: bytes) -> bytes:
        self.writer.write(request)
        length = await self.reader.readexactly(4)
        return length + await self.reader.readexactly(int.from_bytes(length))


async def keeper_client(addresses: list[str], number: int) -> Client:
    streams = await asyncio.open_connection(*addresses[number % len(addresses)].split(":"))
    requests = asking(SetData(f"/{number}", VALUE, -1)), asking(GetData(f"/{number}", None))
    client = Client(*streams, requests, lambda reply: not ReplyHeader.deserialize(reply, 4)[0].err)
    await client.ask(hello(timeout_ms=40_000))
    await client.ask(asking(create(f"/{number}")))
    return client


def is_produced(reply: bytes) -> bool:
    return not kafka.response("Produce", None, reply).responses[0].partition_responses[0].error_code


async def producer(addresses: list[str], number: int) -> Client:
    """Tries the brokers in turn until one leads its topic. Asking for the metadata creates that."""
    topic = f"t{number % len(addresses)}"
    request = kafka.request("Produce", **kafka.producing(kafka.batch(VALUE), topic=topic))
    while True:
        for address in addresses:
            client = Client(*await asyncio.open_connection(*address.split(":")), (request,), is_produced)
            await client.ask(kafka.request("Metadata", topics=[{"name": topic}]))
            if is_produced(await client.ask(request)):
                return client
            client.writer.close()


async def work(client: Client, dues: list[float]) -> list[int]:
    """The latencies of the requests that have succeeded, microseconds."""
    latencies = []
    for number, due in enumerate(dues):
        await asyncio.sleep(due - perf_counter())
        if client.is_good(await client.ask(client.requests[number % len(client.requests)])):
            latencies.append(round((perf_counter() - due) * 1e6))
    client.writer.close()
    return latencies


async def load(ports: list[dict[str, str]], connections: int, rate: int, seconds: float) -> float:
    """Returns the successful requests a second."""
    brokers, keepers = ([each["address"] for each in ports if each["service"] == name] for name in ("broker", "keeper"))
    opening = (keeper_client(keepers, each) if each % 2 else producer(brokers, each) for each in range(connections))
    clients = await asyncio.gather(*opening)
    began = perf_counter()
    dues = [began + number / rate for number in range(round(rate * seconds))]
    found = await asyncio.gather(*(work(each, dues[place::connections]) for place, each in enumerate(clients)))
    latencies = sorted(each for of_one in found for each in of_one)
    reached = len(latencies) / (perf_counter() - began)
    print(f"{connections} connections to brokers and keeper: {reached:,.0f} requests a second, wanted {rate:,}")
    median, tail = (percentile(latencies, share) / 1_000 for share in (50, 99))
    print(f"  {len(dues) - len(latencies)} failed; latency {median:.0f} ms, 99th percentile {tail:.0f} ms")
    return reached


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=200)
    parser.add_argument("--rate", type=int, default=1_000)
    parser.add_argument("--seconds", type=float, default=10)
    given = parser.parse_args()
    command = [sys.executable, "-m", "playground", "serve", "broker", "keeper", "--port", "0", "--json"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            ports = json.loads(process.stdout.readline())["ports"]
            reached = asyncio.run(load(ports, given.connections, given.rate, given.seconds))
        finally:
            process.terminate()
        verdict = json.loads(process.stdout.read())["verdict"]
    used = os.times().children_user + os.times().children_system
    print(f"  the playground took {used:.1f} CPU seconds, with its start and its verdict: {verdict}")
    keeps_up = Figure(f"{given.connections} real clients", reached, "requests/s", at_least=0.97 * given.rate).record()
    return int(verdict != "pass" or not keeps_up)


if __name__ == "__main__":
    raise SystemExit(main())
