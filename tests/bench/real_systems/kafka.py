"""Real Kafka: processes that are both broker and controller, one producer, and a consumer group."""

from __future__ import annotations

import json
import subprocess
import time
from pathlib import Path
from typing import Any, ClassVar

from real_systems import figures, jvm
from real_systems.cluster import CLIENTS, Cluster, Stuck, wait_until
from real_systems.experiment import Experiment
from real_systems.figures import Figures, Request, Timeline
from real_systems.network import address_of, number_of

CLUSTER_ID = "cGxheWdyb3VuZC1iZW5jaA"
STRATEGY = "broker.client.partition_assignment_strategy"
ASSIGNORS = {"range": "RangeAssignor", "cooperative_sticky": "CooperativeStickyAssignor"}
PARTITIONS = 6
MIN_ISR = 2


class Kafka(Cluster):
    SETTINGS: ClassVar = {
        "workload.broker.clients",
        "workload.broker.rate",
        "broker.controllers",  # All brokers are, so a script with more than three must say so.
        "broker.client.acks",
        "broker.client.c3.subscribe",
        STRATEGY,
    }

    def __init__(self, size: int, cache: Path, folder: Path) -> None:
        super().__init__(size, cache, folder)
        self._jars = cache / "kafka"
        self._bootstrap = ",".join(f"{address_of(server)}:9092" for server in self.servers)
        self._before: dict[str, Any] = {}
        """The controller and the partitions when the run began."""
        self._run = ""
        """Unique for each run. It names the consumer group, and begins the value of each record."""
        self._assignor = ""
        self._logs = folder
        with (folder / "admin.log").open("wb") as log:
            command = jvm.java(self._jars, "Administrator", self._bootstrap)
            self._admin = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)

    @staticmethod
    def install(cache: Path) -> None:
        jvm.fetch_jars(CLIENTS / "kafka" / "pom.xml", cache / "kafka")
        jvm.compile_into(cache / "kafka", CLIENTS / "kafka")

    def versions(self) -> dict[str, str]:
        return {"kafka": jvm.version_of("kafka_2.13", self._jars), "java": jvm.java_version()}

    # ------------------------------------------------------------ servers

    def boot(self) -> None:
        for server in self.servers:
            (self.folder / f"{server}.properties").write_text(self._properties_of(server), encoding="utf-8")
            options = ["format", "--cluster-id", CLUSTER_ID, "--config", f"{server}.properties"]
            command = jvm.java(self._jars, "kafka.tools.StorageTool", *options)
            subprocess.run(command, cwd=self.folder, check=True, capture_output=True)
        for server in self.servers:
            self.start(server)
        wait_until(lambda: self._ask("brokers") == len(self.servers), "all brokers")
        wait_until(lambda: self._ask(f"create {PARTITIONS} {MIN_ISR}"), "the topic")
        if not (self._jars / jvm.ARCHIVE).exists():
            self.shut_down("n1")  # It writes the archive as it ends.
            self.start("n1")
        wait_until(self.is_healthy, "a new cluster")

    def _properties_of(self, server: str) -> str:
        address = address_of(server)
        voters = ",".join(f"{number_of(voter)}@{address_of(voter)}:9093" for voter in self.servers)
        return (
            "process.roles=broker,controller\n"
            f"node.id={number_of(server)}\n"
            f"controller.quorum.voters={voters}\n"
            "controller.listener.names=CONTROLLER\n"
            f"listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9093\n"
            f"log.dirs={self.folder / server}\n"
        )

    def command_of(self, server: str) -> list[str]:
        archive = self._jars / jvm.ARCHIVE
        options = [f"-XX:ArchiveClassesAtExit={archive}"] if server == "n1" and not archive.exists() else []
        return jvm.java(self._jars, *options, "kafka.Kafka", f"{server}.properties", heap="512m", is_client=False)

    def close(self) -> None:
        super().close()
        self._admin.kill()
        self._admin.wait()

    def _ask(self, question: str) -> Any:
        """The answer of `Administrator.java`, or None if the cluster gave none in time."""
        self._admin.stdin.write(f"{question}\n".encode())
        self._admin.stdin.flush()
        return json.loads(self._admin.stdout.readline())

    def is_healthy(self) -> bool:
        # Asking first would send requests to a broker that is starting, and each would wait for its timeout.
        if not all("Kafka Server started" in self.log_since_start(server) for server in self.servers):
            return False
        return self._ask("brokers") == len(self.servers) and self._ask("in-sync") is True

    def find(self, selector: str, key: str) -> list[str]:
        if selector == "controller":
            return [self._before["controller"]]
        leader, *followers = self._before["replicas"][key]
        return {"partition-leader": [leader], "partition-follower": followers}[selector]

    # ------------------------------------------------------------ clients

    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        settings = experiment.settings
        self._logs = logs
        self._run = str(time.time_ns())
        wait_until(lambda: self._ask("elect"), "the preferred leaders")
        if STRATEGY in settings:
            self._assignor = ASSIGNORS[settings[STRATEGY]]
            self._start_group(["c1", "c2", "c3"] if "broker.client.c3.subscribe" in settings else ["c1", "c2"])
        options = [self._run, settings["workload.broker.rate"], settings.get("broker.client.acks", "all")]
        self.start_client("app1", jvm.java(self._jars, "Produce", self._bootstrap, *options), logs)
        self.warm_up("app1", logs)
        self._before = self._ask("describe")
        if self._before is None:
            raise Stuck("The healthy cluster did not describe itself.")
        (logs / "before.json").write_text(json.dumps(self._before), encoding="utf-8")

    def _start_group(self, consumers: list[str]) -> None:
        for consumer in consumers:
            self.add_consumer(consumer)
        files = [self._logs / f"{consumer}.events" for consumer in consumers]
        shares = [PARTITIONS // len(consumers)] * len(consumers)
        wait_until(lambda: list(map(_partitions_owned, files)) == shares, "a stable group")

    def add_consumer(self, name: str) -> None:
        command = jvm.java(self._jars, "Consume", self._bootstrap, f"billing-{self._run}", self._assignor)
        self.start_client(name, command, self._logs)

    # ------------------------------------------------------------ figures

    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        everything = figures.requests_in(logs / "app1.events")
        requests = figures.during(timeline, everything)
        stored = self._ask(f"records {self._run}")
        if stored is None:
            raise Stuck("The topic could not be read.")
        (logs / "stored.json").write_text(json.dumps(stored), encoding="utf-8")
        found: Figures = {
            "outage": figures.worst_outage(requests, self._before["replicas"], timeline.ended),
            "longest_wait": figures.longest_wait(requests, timeline.ended),
            "errors": figures.error_names(requests),
            "retried_errors": _retried_errors(logs / "app1.log", timeline),
            "lost": len({request.id for request in figures.successes(everything)} - set(stored)),
            "stored_twice": len(stored) - len(set(stored)),
        }
        if STRATEGY in experiment.settings:
            return found | _of_consumers(requests, timeline, logs)
        found["controller_was_hit"] = any(fault.node == self._before["controller"] for fault in timeline.faults)
        return found | of_partitions(requests, timeline, self._before["replicas"]) | _of_restarts(timeline, logs)


def of_partitions(requests: list[Request], timeline: Timeline, replicas: dict[str, list[str]]) -> Figures:
    """The outages of the partitions that the victims led, and of the others. `replicas` begin with the leader."""
    victims = {fault.node for fault in timeline.faults}
    led = {partition for partition in replicas if replicas[partition][0] in victims}
    found: Figures = {
        "outage_of_its_partitions": figures.worst_outage(requests, led, timeline.ended),
        "outage_of_the_others": figures.worst_outage(requests, replicas.keys() - led, timeline.ended),
    }
    dead = {fault.node for fault in timeline.faults if fault.verb == "kill"}
    if below := {partition for partition in replicas if len({*replicas[partition]} - dead) < MIN_ISR}:
        failed = figures.failures(requests)
        found["partitions_below_min_isr"] = len(below)
        found["exactly_those_fail"] = {request.shard for request in failed} == below
        found["outage_of_those_with_min_isr"] = figures.worst_outage(requests, replicas.keys() - below, timeline.ended)
        found["first_error_after"] = figures.first_after(timeline.faults[0].at, (one.ended for one in failed))
    return found


def _partitions_owned(file: Path) -> int:
    changes = figures.events_in(file, "owns")
    return len(changes[-1].words) if changes else 0


def _of_consumers(requests: list[Request], timeline: Timeline, logs: Path) -> Figures:
    reads = [read for file in logs.glob("c*.events") for read in figures.events_in(file, "read")]
    reads = [read for read in reads if read.at <= timeline.ended]
    changes = [change.at for file in logs.glob("c*.events") for change in figures.events_in(file, "owns")]
    found: Figures = {
        "rebalanced_after": max(at for at in changes if at <= timeline.ended) - timeline.faults[0].at,
        "unread_for": figures.longest_unread(requests, reads, timeline.ended),
        "read_twice": figures.read_twice(reads),
    }
    verb, consumer, at, _ = timeline.faults[0]
    if verb == "add consumer":
        joins = figures.lines_with("joining group", logs / f"{consumer}.log")
        found["start_took"] = figures.first_after(at, (logged for logged, _ in joins))
    return found


def _of_restarts(timeline: Timeline, logs: Path) -> Figures:
    """How long the first process that the script stopped or restarted took for that."""
    found: Figures = {}
    for verb, node, at, done in timeline.faults:
        if verb == "shut down":
            found.setdefault("shutdown_took", done - at)
        elif verb == "restart":
            for figure, text in (("start_took", "Incarnation .* STARTING"), ("rejoin_took", "Server started")):
                times = (logged for logged, _ in figures.lines_with(text, logs / f"{node}.log"))
                found.setdefault(figure, figures.first_after(at, times))
    return found


def _retried_errors(log: Path, timeline: Timeline) -> list[str]:
    """The errors that the producer hides from the application. It logs a warning for each retry."""
    retries = figures.lines_with(r"retrying \(\d+ attempts left\)\. Error: ([A-Z_]+)", log)
    return sorted({match[1] for at, match in retries if timeline.began <= at <= timeline.ended})
