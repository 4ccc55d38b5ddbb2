"""Real Cassandra with three replicas, and its Java driver at QUORUM or at ONE.

What the nodes think of each other, and when they deliver hints, is read from their logs.
"""

from __future__ import annotations

import json
import re
import time
from pathlib import Path
from typing import ClassVar

from real_systems import figures, jvm
from real_systems.cluster import APPLICATION, CLIENTS, Cluster, wait_until
from real_systems.experiment import Experiment, real_options
from real_systems.figures import Figures, Request, Timeline
from real_systems.network import address_of

SOURCES = CLIENTS / "cassandra"
LEVELS = {2: "QUORUM", 1: "ONE"}
OPENED = {
    "java.base": (
        "java.io java.lang java.lang.module java.lang.ref java.lang.reflect java.math java.net java.nio java.util "
        "java.util.concurrent java.util.concurrent.atomic jdk.internal.loader jdk.internal.math jdk.internal.misc "
        "jdk.internal.module jdk.internal.ref jdk.internal.reflect jdk.internal.util sun.nio.ch"
    ),
    "java.rmi": "sun.rmi.registry sun.rmi.server",
    "jdk.management": "com.sun.management.internal",
}
"""By module: the packages of Java 17 that the server reaches into."""
SCHEMA_DELAY = "datastax-java-driver.advanced.metadata.schema.debouncer.window"
"""How long the driver waits after it has changed a table."""
HINTS_FLUSH_PERIOD = 10.0
"""Seconds for which a hint may be in memory only."""


class Cassandra(Cluster):
    SETTINGS: ClassVar = {"ring.w", "ring.r", "workload.ring.get"}
    SERVER_TIMEOUTS: ClassVar = {
        "ring.operation_timeout": "write_request_timeout",
        "ring.read_timeout": "read_request_timeout",
    }
    CLIENT_TIMEOUTS: ClassVar = {"ring.client.request_timeout": "datastax-java-driver.basic.request.timeout"}
    STARTED = "Starting up server gossip"
    PERIOD = 1.0

    @classmethod
    def check(cls, experiment: Experiment) -> None:
        super().check(experiment)
        quorums = {experiment.settings.get(name, 2) for name in ("ring.r", "ring.w")}
        if quorums not in ({1}, {2}):
            raise SystemExit(f"{experiment.name}: ring.r and ring.w must both be 1, or both be 2.")

    @staticmethod
    def install(cache: Path) -> None:
        jvm.fetch_jars(SOURCES / "server.xml", cache / "cassandra-server")
        jvm.fetch_jars(SOURCES / "driver.xml", cache / "cassandra-driver")
        jvm.compile_into(cache / "cassandra-driver", SOURCES)

    def versions(self) -> dict[str, str]:
        return {
            "cassandra": jvm.version_of("cassandra-all", self.cache / "cassandra-server"),
            "driver": jvm.version_of("java-driver-core", self.cache / "cassandra-driver"),
            "java": jvm.java_version(),
        }

    # ------------------------------------------------------------ servers

    def boot(self) -> None:
        for server in self.servers:
            (self.folder / f"{server}.yaml").write_text(self._yaml_of(server), encoding="utf-8")
        super().boot()

    def _yaml_of(self, server: str) -> str:
        """The jar has no cassandra.yaml. These are the shipped values of the settings that have no default."""
        seeds = ",".join(map(address_of, self.servers))
        provider = {"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": [{"seeds": seeds}]}
        settings = {
            "num_tokens": 16,
            "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
            "endpoint_snitch": "SimpleSnitch",
            "commitlog_sync": "periodic",
            "commitlog_sync_period": "10000ms",
            "seed_provider": [provider],
            "listen_address": address_of(server),
            "rpc_address": address_of(server),
            **{name: f"{value}ms" for name, value in self.options.items()},
        }
        return json.dumps(settings)

    def command_of(self, server: str) -> list[str]:
        jars = self.cache / "cassandra-server"
        opens = [f"--add-opens={module}/{name}=ALL-UNNAMED" for module in OPENED for name in OPENED[module].split()]
        options = [
            f"-javaagent:{next(jars.glob('jamm-*.jar'))}",
            f"-Dcassandra.config={(self.folder / f'{server}.yaml').as_uri()}",
            f"-Dcassandra.storagedir={self.folder / server}",
            f"-Dlogback.configurationFile={SOURCES / 'logback.xml'}",
            "-Dcassandra-foreground=yes",
        ]
        daemon = "org.apache.cassandra.service.CassandraDaemon"
        return jvm.java(jars, *opens, *options, daemon, heap="512m", is_client=False)

    def is_healthy(self) -> bool:
        return all(self._serves_and_sees_all(server) for server in self.servers)

    def _serves_and_sees_all(self, server: str) -> bool:
        log = self.log_since_start(server)
        states = dict(re.findall(r"InetAddress /(\S+):7000 is now (UP|DOWN)", log))
        return "Startup complete" in log and [*states.values()].count("UP") == len(self.servers) - 1

    def has_converged(self) -> bool:
        """Whether all nodes are up, and none has had a hint on disk for as long as one can stay in memory."""
        deadline = time.monotonic() + HINTS_FLUSH_PERIOD + 1
        while time.monotonic() < deadline:
            if self._has_hints() or not self.is_healthy():
                return False
            time.sleep(0.5)
        return True

    def _has_hints(self) -> bool:
        return any(self.folder.glob("*/hints/*.hints"))

    def find(self, selector: str, key: str) -> list[str]:
        raise SystemExit(f"`{selector}` cannot be found in real Cassandra.")

    # ------------------------------------------------------------ clients

    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        settings = experiment.settings
        reads = settings.get("workload.ring.get", 1)
        if not reads:  # The run is about hints.
            wait_until(self.has_converged, "the hints of earlier runs")
        arguments = [LEVELS[settings.get("ring.w", 2)], settings["workload.ring.rate"], reads / (reads + 1)]
        options = jvm.properties({SCHEMA_DELAY: 0, **real_options(settings, self.CLIENT_TIMEOUTS)})
        command = jvm.java(self.cache / "cassandra-driver", *options, "Load", address_of(self.servers[0]), *arguments)
        self.start_client(APPLICATION, command, logs)
        self.warm_up(logs, requests=1)
        # Once in each `read_request_timeout`, a table learns from its reads when to retry speculatively.
        time.sleep(self.options.get("read_request_timeout", 5000) / 1000)

    # ------------------------------------------------------------ figures

    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        requests = figures.during(timeline, figures.requests_in(logs / "app1.events"))
        fault = timeline.first_fault
        victims = {each.node for each in timeline.faults if each.node in self.servers}
        survivors = [logs / f"{server}.log" for server in self.servers if server not in victims]
        verdicts = [
            figures.first_after(fault, _times_of(f"/{address_of(victim)}:7000 is now DOWN", [log]))
            for victim in victims
            for log in survivors
        ]
        found: Figures = {
            **figures.of_report(requests, timeline),
            "longest_wait": figures.longest_wait(requests, timeline.ended),
            "errors": figures.error_names(requests),
            **around_death(requests, fault, verdicts or [None]),
        }
        if restarts := [each for each in timeline.faults if each.verb == "restart"]:
            last = restarts[-1]
            deliveries = _times_of(f"Finished hinted handoff .* /{address_of(last.node)}:", survivors)
            found["caught_up_after_restart"] = max((at - last.at for at in deliveries if at > last.at), default=None)
        return found


def around_death(requests: list[Request], fault: float, verdicts: list[float | None]) -> Figures:
    """The errors before and after the victims count as dead. `verdicts` say when each survivor took each for dead."""
    first = min((after for after in verdicts if after is not None), default=None)
    last = None if None in verdicts else max(verdicts)
    before = [one for one in requests if fault < one.ended and (first is None or one.ended < fault + first)]
    after = [one for one in requests if last is not None and one.began > fault + last]
    return {
        "dead_for_one_after": first,
        "dead_for_all_after": last,
        **_errors_of(before, "before_dead"),
        **_errors_of(after, "after_dead"),
    }


def _times_of(pattern: str, logs: list[Path]) -> list[float]:
    return [at for log in logs for at, _ in figures.lines_with(pattern, log)]


def _errors_of(requests: list[Request], when: str) -> Figures:
    ended = [request for request in requests if request.outcome]
    return {
        f"read_errors_{when}": figures.error_names(one for one in ended if one.is_read),
        f"write_errors_{when}": figures.error_names(one for one in ended if not one.is_read),
        f"share_failed_{when}": len(figures.failures(ended)) / len(ended) if ended else None,
    }
