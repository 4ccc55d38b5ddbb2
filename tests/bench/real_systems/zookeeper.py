"""Real ZooKeeper with its sample configuration, and its Java client, which knows all servers.

A session stays with one server, which it chooses at random, so a single one would measure mostly that choice. The
application therefore has nine, one for each client of the simulated cluster.
"""

from __future__ import annotations

import re
import socket
from collections.abc import Collection, Iterable
from pathlib import Path
from typing import ClassVar

from playground.language import write_step
from real_systems import figures, jvm
from real_systems.cluster import APPLICATION, CLIENTS, Cluster, Setup
from real_systems.experiment import Experiment, Settings, real_options
from real_systems.figures import Figures, Timeline
from real_systems.network import address_of, number_of

SOURCES = CLIENTS / "zookeeper"
CLIENT_PORT = 2181
SESSION_ID = "0x[0-9a-f]+"
SAMPLE = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}
"""The values of `zoo_sample.cfg`."""
LIMITS = {"keeper.init_limit": "initLimit", "keeper.sync_limit": "syncLimit"}
"""The timeouts that count ticks."""
SESSION_TIMEOUT = 30_000
"""The client has no default, so it gets that of `zkCli.sh` (ms)."""


class ZooKeeper(Cluster):
    SETTINGS: ClassVar = {"workload.keeper.get", "workload.keeper.set", *LIMITS}
    SERVER_TIMEOUTS: ClassVar = {"keeper.tick_time": "tickTime"}
    CLIENT_TIMEOUTS: ClassVar = {"keeper.client.session_timeout": "sessionTimeout"}
    STARTED = "New election"
    PERIOD = 2.0  # Sessions expire, and the leader checks its quorum, once in a tick.
    IS_REUSED = False
    SENDERS: ClassVar = [APPLICATION, "app2", "c1", "c2", "c3", "c4", "c5", "c6", "c7"]

    @classmethod
    def setup_for(cls, settings: Settings) -> Setup:
        setup = super().setup_for(settings)
        limits = ((name, settings[ours]) for ours, name in LIMITS.items() if ours in settings)
        return setup._replace(options=(*setup.options, *limits))

    @classmethod
    def check(cls, experiment: Experiment) -> None:
        super().check(experiment)
        words = {word for line in experiment.scenario().lines for word in re.findall(r"\w+", write_step(line.step))}
        if named := words.intersection(cls.SENDERS):
            raise SystemExit(f"{experiment.name} cannot single out {min(named)}: all real sessions share one process.")

    @staticmethod
    def install(cache: Path) -> None:
        jvm.fetch_jars(SOURCES / "pom.xml", cache / "zookeeper")
        jvm.compile_into(cache / "zookeeper", SOURCES)

    @property
    def _jars(self) -> Path:
        return self.cache / "zookeeper"

    def versions(self) -> dict[str, str]:
        return {"zookeeper": jvm.version_of("zookeeper", self._jars), "java": jvm.java_version()}

    # ------------------------------------------------------------ servers

    def boot(self) -> None:
        for server in self.servers:
            (self.folder / server).mkdir()
            (self.folder / server / "myid").write_text(str(number_of(server)), encoding="utf-8")
            (self.folder / f"{server}.cfg").write_text(self._configuration_of(server), encoding="utf-8")
        super().boot()

    def _configuration_of(self, server: str) -> str:
        settings = {
            **SAMPLE,
            **self.options,
            "dataDir": self.folder / server,
            "clientPortAddress": address_of(server),
            "clientPort": CLIENT_PORT,
            "admin.enableServer": "false",
            "4lw.commands.whitelist": "srvr,dump",
            **{f"server.{number_of(each)}": f"{address_of(each)}:2888:3888" for each in self.servers},
        }
        return "".join(f"{name}={value}\n" for name, value in settings.items())

    def command_of(self, server: str) -> list[str]:
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        return jvm.java(self._jars, main, self.folder / f"{server}.cfg", heap="256m", is_client=False)

    def is_healthy(self) -> bool:
        roles = [_role_of(server) for server in self.servers]
        return all(roles) and roles.count("leader") == 1

    def find(self, selector: str, key: str) -> list[str]:
        return [server for server in self.servers if _role_of(server) == selector]

    # ------------------------------------------------------------ clients

    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        settings = experiment.settings
        addresses = ",".join(f"{address_of(server)}:{CLIENT_PORT}" for server in self.servers)
        timeout = real_options(settings, self.CLIENT_TIMEOUTS).get("sessionTimeout", SESSION_TIMEOUT)
        reads = settings.get("workload.keeper.get", 1)
        share_of_reads = reads / (reads + settings.get("workload.keeper.set", 3))
        arguments = [addresses, ",".join(self.SENDERS), timeout, settings["workload.keeper.rate"], share_of_reads]
        self.start_client(APPLICATION, jvm.java(self._jars, "Session", *arguments), logs)
        self.warm_up(logs)

    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        requests = figures.during(timeline, figures.requests_in(logs / "app1.events"))
        before = [request for request in requests if request.began < timeline.first_fault]
        server_logs = [logs / f"{server}.log" for server in self.servers]
        dumps = "".join(_ask(server, "dump") for server in self.find("leader", experiment.service))
        return {
            **figures.of_report(requests, timeline),
            "errors": figures.error_names(requests),
            "sessions_expired": sessions_expired(server_logs, re.findall(SESSION_ID, dumps), timeline.ended),
            "slowest_before_faults": figures.longest_wait(before, timeline.first_fault),
        }


def sessions_expired(logs: Iterable[Path], survivors: Collection[str], until: float) -> int:
    """How many sessions had expired by then. A deposed leader also logs expiries, which it can never commit."""
    lines = (line for log in logs for line in figures.lines_with(f"Expiring session ({SESSION_ID})", log))
    last_tries = dict(sorted((match[1], at) for at, match in lines))
    return sum(at <= until and session not in survivors for session, at in last_tries.items())


def _role_of(server: str) -> str | None:
    """`leader` or `follower`; None if the server does not serve clients."""
    mode = re.search(r"Mode: (\w+)", _ask(server, "srvr"))
    return mode[1] if mode else None


def _ask(server: str, command: str) -> str:
    """The answer to a four-letter command; empty if there is none."""
    try:
        with socket.create_connection((address_of(server), CLIENT_PORT), timeout=1) as connection:
            connection.sendall(command.encode())
            return connection.makefile(encoding="utf-8").read()
    except OSError:
        return ""
