"""The probes in `probes`, against the answers that one broker of Kafka 4.3 gave them. They run in virtual time."""

from __future__ import annotations

import runpy
import socket
import sys
import time
from pathlib import Path

import pytest
from helpers.broker.kafka_talk import NOON
from helpers.dialing import Dial, settled, warmed_up
from helpers.tiers import cases

from playground.model.sockets import SocketClock
from playground.serve.cluster import served_scenario

PROBES = Path(__file__).with_name("probes")
PAGE = Path(__file__).parents[2] / "docs" / "reference" / "compared.md"
SIZES = ["create 256 partitions", "produce 10 MB to a topic that allows 20"]
TIMINGS = [
    "default segment.bytes", "default segment.ms", "default delete.retention.ms", "join with session 1000",
    "join with session 5999",
]  # fmt: skip


class Socket(Dial):
    """As much of a socket as the probes use."""

    unread = b""
    sendall = Dial.send

    def recv(self, size: int, flags: int = 0) -> bytes:
        self.unread = self.unread or self.read(40_000_000)
        data, self.unread = self.unread[:size], self.unread[size:]
        return data


@pytest.mark.parametrize("real_timings", cases(slow=[True], long=[False]))
def test_only_the_listed_probes_differ(real_timings, monkeypatch, capsys):
    run = warmed_up(served_scenario(["broker"], 1, (), print, real_timings).spec)
    world = run.session.world
    run.play_to(10_000_000)
    run.session.feed("app", "broker", SocketClock(NOON))
    with monkeypatch.context() as patch:
        patch.setattr(socket, "create_connection", lambda *_: Socket(run.session, "broker"))
        patch.setattr(time, "sleep", lambda seconds: run.play_to(world.now + int(seconds * 1e6)))
        patch.setattr(time, "time", lambda: NOON / 1e3 + world.now / 1e6)
        patch.setattr(sys, "argv", ["probes", "n1:9092"])
        patch.syspath_prepend(PROBES)
        runpy.run_path(str(PROBES / "kafka_probes.py"))
        del sys.modules["wire"]
    ours = capsys.readouterr().out.splitlines()
    kafka = (PROBES / "kafka_probes.kafka-4.3.txt").read_text("utf-8").splitlines()
    different = [one.partition(" => ")[0] for one, other in zip(ours, kafka, strict=True) if one != other]
    assert sorted(different) == sorted(SIZES if real_timings else SIZES + TIMINGS)
    assert settled(run) == {}


def test_the_page_lists_every_probe_that_differs():
    assert [each for each in SIZES + TIMINGS if f"`{each}`" not in PAGE.read_text("utf-8")] == []
