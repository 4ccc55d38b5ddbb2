"""Runs `Groups.java` against one real Kafka broker on the loopback interface, and computes metrics from its log."""

from __future__ import annotations

import socket
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import mean
from tempfile import TemporaryDirectory
from typing import NamedTuple

from algorithms.units import SECOND
from real_systems import jvm
from real_systems.cluster import wait_until
from real_systems.figures import Figures
from real_systems.kafka import CLUSTER_ID, PARTITIONS

LONGEST_TRIAL = 330
"""Seconds. A trial of three waves takes about 170."""


class GroupEvent(NamedTuple):
    """A line of the log, without its group. The time is in seconds."""

    at: float
    member: str
    kind: str
    detail: str

    @property
    def partitions(self) -> list[str]:
        return [] if self.detail == "-" else self.detail.split(",")


@contextmanager
def _running(command: list[str], log: Path, folder: Path) -> Iterator[None]:
    with log.open("wb") as output, subprocess.Popen(command, cwd=folder, stdout=output, stderr=output) as process:
        try:
            yield
        finally:
            process.kill()


@contextmanager
def _broker(jars: Path, logs: Path) -> Iterator[str]:
    """Run a broker with Kafka's defaults, except for its offsets topic, and yield its address."""
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        address, controller = (f"127.0.0.1:{server.getsockname()[1]}" for server in (first, second))
    settings = {
        "process.roles": "broker,controller",
        "node.id": 1,
        "controller.quorum.voters": f"1@{controller}",
        "controller.listener.names": "CONTROLLER",
        "listeners": f"PLAINTEXT://{address},CONTROLLER://{controller}",
        "log.dirs": "data",
        "offsets.topic.replication.factor": 1,
        "offsets.topic.num.partitions": 2,
    }
    with TemporaryDirectory(dir=logs) as name:
        folder = Path(name)
        lines = [f"{setting}={value}\n" for setting, value in settings.items()]
        (folder / "broker.properties").write_text("".join(lines), encoding="utf-8")
        options = ["format", "--cluster-id", CLUSTER_ID, "--config", "broker.properties"]
        subprocess.run(jvm.java(jars, "kafka.tools.StorageTool", *options), cwd=folder, check=True, capture_output=True)
        log = logs / "broker.log"
        with _running(jvm.java(jars, "kafka.Kafka", "broker.properties", heap="512m", is_client=False), log, folder):
            wait_until(lambda: b"Kafka Server started" in log.read_bytes(), "the broker")
            yield address


def run_trial(jars: Path, logs: Path, copies: int, waves: int) -> None:
    """Run `copies` groups of each protocol and experiment concurrently. Each rolling deploy runs `waves` times."""
    logs.mkdir(parents=True, exist_ok=True)
    with (
        _broker(jars, logs) as address,
        _running(["vmstat", "-n", "1"], logs / "vmstat.log", logs),
        (logs / "groups.events").open("wb") as events,
        (logs / "groups.log").open("wb") as errors,
    ):
        command = jvm.java(jars, "Groups", address, copies, waves, heap="2g")
        subprocess.run(command, stdout=events, stderr=errors, check=True, timeout=LONGEST_TRIAL)


def cpu_idle(logs: Path) -> int:
    """Return the mean percentage of idle CPU time during a trial. Its own processes count as load."""
    _, header, _, *samples = (logs / "vmstat.log").read_text(encoding="utf-8").splitlines()
    column = header.split().index("id")
    return round(mean(int(sample.split()[column]) for sample in samples))


def events_by_group(logs: Path) -> dict[str, list[GroupEvent]]:
    """Return each group's events in order, up to the end of its script."""
    groups = defaultdict(list)
    for line in (logs / "groups.events").read_text(encoding="utf-8").splitlines():
        at, group, member, kind, detail = line.split()
        groups[group].append(GroupEvent(int(at) / SECOND, member, kind, detail))
    ends = {group: _time_of("end", events) for group, events in groups.items()}
    return {group: sorted(event for event in groups[group] if event.at <= ends[group]) for group in sorted(groups)}


def _time_of(kind: str, events: list[GroupEvent]) -> float:
    return next(event.at for event in events if event.kind == kind)


def of_rolling_deploy(events: list[GroupEvent]) -> Figures:
    """Compute the metrics of a deploy, as the report of a comparison defines them."""
    began = _time_of("step", events)
    unread = unread_times(events, began)
    during = [event for event in events if event.at >= began]
    return {
        "unread_total": sum(unread.values()),
        "unread_longest": max(unread.values()),
        "unread_for": max(int(event.detail) for event in during if event.kind == "batch") / 1000,
        "read_twice": sum(event.kind == "duplicate" for event in during),
    }


def unread_times(events: list[GroupEvent], began: float) -> dict[str, float]:
    """Sum, for each partition, the time after `began` in which it had no owner, or its owner ran the listener."""
    unread = dict.fromkeys(map(str, range(PARTITIONS)), 0.0)
    owners: dict[str, str] = {}
    revoking: set[str] = set()
    previous = began
    for event in events:
        if event.at > previous:
            for partition in unread:
                if partition not in owners or owners[partition] in revoking:
                    unread[partition] += event.at - previous
            previous = event.at

        if event.kind == "assigned":
            owners.update(dict.fromkeys(event.partitions, event.member))
        elif event.kind == "revoking":
            revoking.add(event.member)
        elif event.kind == "revoked":
            revoking.remove(event.member)
            for partition in event.partitions:
                del owners[partition]
    return unread


def of_busy_group(events: list[GroupEvent]) -> Figures:
    """Compute the time from the new consumer's start until it has its first partition, and until it has its share."""
    own = [event for event in events if event.member == "c3"]
    started = _time_of("start", own)
    gains = [event.at - started for event in own if event.kind == "assigned" and event.partitions]
    return {"first_partition_after": gains[0], "all_partitions_after": gains[-1]}
