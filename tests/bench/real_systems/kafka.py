"""Real Kafka: brokers and controllers, one producer, and a consumer group."""

from __future__ import annotations

import json
import subprocess
import time
from pathlib import Path
from typing import Any, ClassVar

from real_systems import figures, jvm
from real_systems.cluster import APPLICATION, CLIENTS, PATIENCE, Cluster, Setup, Stuck, wait_until
from real_systems.experiment import Experiment, Settings, real_options
from real_systems.figures import Event, Figures, Request, Timeline
from real_systems.network import address_of, number_of
from real_systems.watermarks import Watermarks

CLUSTER_ID = "cGxheWdyb3VuZC1iZW5jaA"
STRATEGY = "broker.client.partition_assignment_strategy"
ASSIGNORS = {"range": "RangeAssignor", "cooperative_sticky": "CooperativeStickyAssignor"}
PARTITIONS = 6
REPLICAS = 3
MIN_ISR = 2
DESIGN = {
    "broker.default_replication_factor": "default.replication.factor",
    "broker.min_insync_replicas": "min.insync.replicas",
    "broker.offsets_topic_replication_factor": "offsets.topic.replication.factor",
}
SILENCE = 15
"""What has not succeeded in so many seconds at the end of a script stays down. They hold three automatic commits."""


class Kafka(Cluster):
    SETTINGS: ClassVar = {
        "broker.controllers",
        "broker.separate_controllers",
        *DESIGN,
        "broker.client.acks",
        "broker.client.c3.subscribe",
        "broker.client.static_membership",
        STRATEGY,
    }
    SERVER_TIMEOUTS: ClassVar = {
        "broker.broker_session_timeout": "broker.session.timeout.ms",
        "broker.replica_lag_time_max": "replica.lag.time.max.ms",
    }
    CLIENT_TIMEOUTS: ClassVar = {
        "broker.client.request_timeout": "request.timeout.ms",
        "broker.client.delivery_timeout": "delivery.timeout.ms",
        "broker.client.session_timeout": "session.timeout.ms",
    }
    STARTED = "Awaiting socket connections"
    PERIOD = 5.0  # The consumers' commits.

    def __init__(self, setup: Setup, cache: Path, folder: Path) -> None:
        super().__init__(setup, cache, folder)
        self._jars = cache / "kafka"
        self._controllers = self.servers[: setup.controllers]
        self._brokers = self.servers[setup.controllers :] if setup.separate_controllers else self.servers
        self._bootstrap = ",".join(f"{address_of(broker)}:9092" for broker in self._brokers)
        self._before: dict[str, Any] = {}
        """The controller, the coordinator and the partitions when the run began."""
        self._run = ""
        """Unique for each run. It names the consumer group, and begins the value of each record."""
        self._settings: Settings = {}
        self._watermarks = Watermarks(self._brokers, PARTITIONS)
        self._logs = folder
        with (folder / "admin.log").open("wb") as log:
            command = jvm.java(self._jars, "Administrator", self._bootstrap)
            self._admin = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)

    @classmethod
    def setup_for(cls, settings: Settings) -> Setup:
        setup = super().setup_for(settings)
        design = ((name, settings[ours]) for ours, name in DESIGN.items() if ours in settings)
        return setup._replace(
            options=(*setup.options, *design),
            controllers=settings.get("broker.controllers", setup.controllers),
            separate_controllers=settings.get("broker.separate_controllers", False),
        )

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
        wait_until(lambda: self._ask("brokers") == len(self._brokers), "all brokers")
        replicas = self.options.get("default.replication.factor", REPLICAS)
        min_isr = self.options.get("min.insync.replicas", MIN_ISR)
        wait_until(lambda: self._ask(f"create {PARTITIONS} {replicas} {min_isr}"), "the topic")
        if not (self._jars / jvm.ARCHIVE).exists():
            self.terminate("n1")  # It writes the archive as it ends.
            self.processes["n1"].wait(PATIENCE)
            self.start("n1")
        wait_until(self.is_healthy, "a new cluster")

    def _properties_of(self, server: str) -> str:
        address = address_of(server)
        voters = ",".join(f"{number_of(voter)}@{address_of(voter)}:9093" for voter in self._controllers)
        listeners = {}
        if server in self._brokers:
            listeners["broker"] = f"PLAINTEXT://{address}:9092"
        if server in self._controllers:
            listeners["controller"] = f"CONTROLLER://{address}:9093"
        return (
            f"process.roles={','.join(listeners)}\n"
            f"node.id={number_of(server)}\n"
            f"controller.quorum.voters={voters}\n"
            "controller.listener.names=CONTROLLER\n"
            f"listeners={','.join(listeners.values())}\n"
            f"log.dirs={self.folder / server}\n"
        ) + "".join(f"{name}={value}\n" for name, value in self.options.items())

    def command_of(self, server: str) -> list[str]:
        archive = self._jars / jvm.ARCHIVE
        options = [f"-XX:ArchiveClassesAtExit={archive}"] if server == "n1" and not archive.exists() else []
        return jvm.java(self._jars, *options, "kafka.Kafka", f"{server}.properties", heap="512m", is_client=False)

    def close(self) -> None:
        super().close()
        self._watermarks.stop()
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
        return self._ask("brokers") == len(self._brokers) and self._ask("in-sync") is True

    def find(self, selector: str, key: str) -> list[str]:
        if selector in ("controller", "coordinator"):
            return [self._before[selector]]
        leader, *followers = self._before["replicas"][key]
        return {"partition-leader": [leader], "partition-follower": followers}[selector]

    # ------------------------------------------------------------ clients

    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        settings = experiment.settings
        self._settings = settings
        self._logs = logs
        self._run = str(time.time_ns())
        wait_until(lambda: self._ask("elect"), "the preferred leaders")
        acks = {"acks": settings.get("broker.client.acks", "all")}
        self.start_client(APPLICATION, self._client(acks, "Produce", self._run, settings["workload.broker.rate"]), logs)
        self._start_group(["c1", "c2", "c3"] if "broker.client.c3.subscribe" in settings else ["c1", "c2"])
        self.warm_up(logs)
        self._watermarks.start(logs / "watermarks.events")
        self._before = self._ask(f"describe billing-{self._run}")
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
        assignor = ASSIGNORS[self._settings.get(STRATEGY, "range")]
        own = {
            "group.id": f"billing-{self._run}",
            "group.protocol": "classic",
            "interceptor.classes": "Commits",
            "partition.assignment.strategy": f"org.apache.kafka.clients.consumer.{assignor}",
        }
        if self._settings.get("broker.client.static_membership"):
            own["group.instance.id"] = name
        self.start_client(name, self._client(own, "Consume"), self._logs)

    def _client(self, own: Settings, *words: object) -> list[str]:
        common = {"bootstrap.servers": self._bootstrap, **real_options(self._settings, self.CLIENT_TIMEOUTS)}
        return jvm.java(self._jars, *jvm.properties(common | own), *words)

    def finish_reading(self) -> None:
        self._watermarks.stop()
        newest = {(shard, str(offset)) for shard, offset in self._watermarks.newest.items()}
        wait_until(lambda: newest <= {tuple(read.words[1:]) for read in _reads_in(self._logs)}, "the consumers")

    # ------------------------------------------------------------ figures

    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        everything = figures.requests_in(logs / "app1.events")
        requests = figures.during(timeline, everything)
        stored = self._ask(f"records {self._run}")
        if stored is None:
            raise Stuck("The topic could not be read.")
        (logs / "stored.json").write_text(json.dumps(stored), encoding="utf-8")
        reads = _reads_in(logs)
        readable = figures.events_in(logs / "watermarks.events", "readable")
        commits = [commit.at for file in logs.glob("c*.events") for commit in figures.events_in(file, "commit")]
        return {
            **figures.of_report(requests, timeline),
            "unread_for": figures.longest_unread(readable, reads, timeline),
            "read_twice": figures.read_twice(reads),
            "stays_down": stays_down(requests, commits, timeline),
            "longest_wait": figures.longest_wait(requests, timeline.ended),
            "errors": figures.error_names(requests),
            "retried_errors": _retried_errors(logs / "app1.log", timeline),
            "lost": len({request.id for request in figures.successes(everything)} - set(stored)),
            "stored_twice": len(stored) - len(set(stored)),
            "controller_is_coordinator": self._before["controller"] == self._before["coordinator"],
            **of_partitions(requests, timeline, self._before["replicas"]),
        }


def stays_down(requests: list[Request], commits: list[float], timeline: Timeline) -> list[str]:
    """What the clients lack at the end of a script. `commits` are the times of the group's successful ones."""
    since = timeline.ended - SILENCE
    served = {request.shard for request in figures.successes(requests) if request.ended >= since}
    down = [f"{PARTITIONS - len(served)} of {PARTITIONS} partitions"] if len(served) < PARTITIONS else []
    return down if any(since <= at <= timeline.ended for at in commits) else [*down, "commits"]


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
        found["first_error_after"] = figures.first_after(timeline.first_fault, (one.ended for one in failed))
    return found


def _partitions_owned(file: Path) -> int:
    changes = figures.events_in(file, "owns")
    return len(changes[-1].words) if changes else 0


def _reads_in(logs: Path) -> list[Event]:
    return [read for file in logs.glob("c*.events") for read in figures.events_in(file, "read")]


def _retried_errors(log: Path, timeline: Timeline) -> list[str]:
    """The errors that the producer hides from the application. It logs a warning for each retry."""
    retries = figures.lines_with(r"retrying \(\d+ attempts left\)\. Error: ([A-Z_]+)", log)
    return sorted({match[1] for at, match in retries if timeline.began <= at <= timeline.ended})
