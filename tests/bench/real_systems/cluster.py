"""What the real clusters have in common: processes that are started, signalled and healed."""

from __future__ import annotations

import signal
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import ClassVar, NamedTuple

from real_systems import network
from real_systems.experiment import Experiment, Settings, real_options, written_list
from real_systems.figures import Figures, Timeline, events_in

CLIENTS = Path(__file__).with_name("clients")
APPLICATION = "app1"
WARM_UP = 60
"""Requests that a client has ended before a script begins."""
PATIENCE = 120.0
"""Seconds after which a wait for a real process is given up."""


class Stuck(Exception):
    """Raised if a real system does not reach the state that a run needs."""


def wait_until(condition: Callable[[], object], what: str, within: float = PATIENCE) -> None:
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Stuck(f"The benchmark gave up after waiting {within:.0f} s for {what}.")
        time.sleep(0.05)


class Setup(NamedTuple):
    """What a cluster is booted with. Runs with the same one can use the same servers."""

    size: int
    options: tuple[tuple[str, int], ...] = ()
    controllers: int = 3
    """How many of the first servers are Kafka's controllers."""
    separate_controllers: bool = False


class Cluster(ABC):
    """The servers of one system, which outlive a run, and the clients of the present run."""

    SETTINGS: ClassVar[set[str]]
    """The settings of a script that this system can apply, besides the timeouts."""
    SERVER_TIMEOUTS: ClassVar[dict[str, str]]
    CLIENT_TIMEOUTS: ClassVar[dict[str, str]]
    """By setting: its real name."""
    STARTED: ClassVar[str]
    """What a server logs when its `start_time` is over."""
    PERIOD: ClassVar[float]
    """Seconds between two turns of its slowest regular timer, such as a heartbeat."""
    IS_REUSED: ClassVar = True
    """Whether a boot takes so long that the next run gets the healed servers."""
    SENDERS: ClassVar = [APPLICATION]
    """The simulated clients for which the real application stands."""

    def __init__(self, setup: Setup, cache: Path, folder: Path) -> None:
        self.servers = list(network.SERVERS[: setup.size])
        self.options = dict(setup.options)
        self.cache = cache
        self.folder = folder
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._started_at: dict[str, int] = {}
        """By server: the size of its log when its process was last started."""
        self._clients: dict[str, tuple[list[str], Path]] = {}
        """By client: its command, and the folder of its logs."""

    @classmethod
    def setup_for(cls, settings: Settings) -> Setup:
        return Setup(settings.get("nodes", 5), tuple(real_options(settings, cls.SERVER_TIMEOUTS).items()))

    @classmethod
    def check(cls, experiment: Experiment) -> None:
        """Refuse a script whose settings would mean something else here."""
        settings = experiment.settings
        clients = f"workload.{experiment.service}.clients"
        rate = f"workload.{experiment.service}.rate"
        common = {"services", "nodes", "start_time", clients, rate}
        if unknown := settings.keys() - {*common, *cls.SETTINGS, *cls.SERVER_TIMEOUTS, *cls.CLIENT_TIMEOUTS}:
            raise SystemExit(f"{experiment.name}: {min(unknown)} cannot be set on the real system.")
        if settings.get(clients) != cls.SENDERS or rate not in settings:
            raise SystemExit(f"{experiment.name} must set {clients}={written_list(cls.SENDERS)} and {rate}.")

    # ------------------------------------------------------------ what each system adds

    @staticmethod
    @abstractmethod
    def install(cache: Path) -> None:
        """Download the system and build its client. This is the only part that needs the machine's network."""

    @abstractmethod
    def versions(self) -> dict[str, str]: ...

    @abstractmethod
    def command_of(self, server: str) -> list[str]: ...

    @abstractmethod
    def is_healthy(self) -> bool: ...

    @abstractmethod
    def find(self, selector: str, key: str) -> list[str]:
        """The servers among which a selector such as `partition-follower(orders/0)` chooses."""

    @abstractmethod
    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        """Start the clients, and return when they are served."""

    @abstractmethod
    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        """The figures of a run whose faults are healed and whose clients have ended."""

    def finish_reading(self) -> None:  # noqa: B027 - Only Kafka has consumers.
        """Wait until the consumers have got all records."""

    def add_consumer(self, name: str) -> None:
        raise SystemExit("Only Kafka has consumers.")

    def add_node(self, server: str) -> None:
        raise SystemExit("Only etcd's members can be changed.")

    def remove_node(self, server: str) -> None:
        raise SystemExit("Only etcd's members can be changed.")

    def wipe(self, server: str) -> None:
        raise SystemExit("Only a disk of etcd can be wiped.")

    def replace_wiped(self) -> None:  # noqa: B027 - Only etcd's disks are wiped.
        """Bring back the servers that a restart does not."""

    def has_converged(self) -> bool:
        raise SystemExit("Only Cassandra can be asked whether it has converged.")

    # ------------------------------------------------------------ processes

    def boot(self) -> None:
        for server in self.servers:
            self.start(server)
        wait_until(self.is_healthy, "a new cluster")

    def start_time(self) -> float:
        """Measure the seconds that a killed server takes to start on this machine."""
        server = self.servers[-1]
        times = []
        for _ in range(3):
            began = time.monotonic()
            self.restart(server)
            wait_until(lambda: self.STARTED in self.log_since_start(server), f"{server} to start")
            times.append(time.monotonic() - began)
        return median(times)

    def log_of(self, server: str) -> Path:
        return self.folder / f"{server}.log"

    def log_since_start(self, server: str) -> str:
        return self.log_of(server).read_bytes()[self._started_at[server] :].decode(errors="replace")

    def start(self, server: str) -> None:
        with self.log_of(server).open("ab") as log:
            self._started_at[server] = log.tell()
            self.processes[server] = subprocess.Popen(
                self.command_of(server),
                cwd=self.folder,
                group=network.group_of(server),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                # Linux shares the cores among sessions. In a single one, the cluster would starve on a busy machine.
                start_new_session=True,
            )

    def start_client(self, name: str, command: list[str], logs: Path) -> None:
        """A client prints its events, and ends when its input is closed."""
        self._clients[name] = command, logs
        with (logs / f"{name}.events").open("ab") as events, (logs / f"{name}.log").open("ab") as log:
            group = network.group_of(name)
            self.processes[name] = subprocess.Popen(
                command, group=group, stdin=subprocess.PIPE, stdout=events, stderr=log, start_new_session=True
            )

    def warm_up(self, logs: Path, requests: int = WARM_UP) -> None:
        file = logs / f"{APPLICATION}.events"
        wait_until(lambda: len(events_in(file, "end")) >= requests or not self.is_up(APPLICATION), "the application")
        if not self.is_up(APPLICATION):
            raise Stuck("The application has not started.")

    def is_up(self, name: str) -> bool:
        return self.processes[name].poll() is None

    def dismiss(self, client: str) -> None:
        self.processes[client].stdin.close()
        del self._clients[client]

    def kill(self, name: str) -> None:
        self.processes[name].kill()
        self.processes[name].wait(PATIENCE)

    def terminate(self, name: str) -> None:
        self.processes[name].terminate()

    def pause(self, name: str) -> None:
        self.processes[name].send_signal(signal.SIGSTOP)

    def resume(self, name: str) -> None:
        self.processes[name].send_signal(signal.SIGCONT)

    def restart(self, name: str) -> None:
        self.kill(name)
        if name in self.servers:
            self.start(name)
        else:
            self.start_client(name, *self._clients[name])

    def end_run(self) -> None:
        """End all faults as the simulator's final healing does, and then all clients."""
        self.dismiss(APPLICATION)
        network.heal()
        for name in self.processes:
            self.resume(name)
        for name in (*self.servers, *self._clients):
            if not self.is_up(name):
                self.restart(name)
        self.replace_wiped()
        if self.IS_REUSED:
            wait_until(network.has_recovered, "the connections to recover")
        wait_until(self.is_healthy, "the cluster to heal")
        if self.processes[APPLICATION].wait(PATIENCE):
            raise Stuck("The application has crashed.")
        self.finish_reading()
        for client in [*self._clients]:
            self.dismiss(client)
        for client in self.processes.keys() - self.servers:
            self.processes[client].wait(PATIENCE)
            del self.processes[client]

    def close(self) -> None:
        for name in self.processes:
            self.kill(name)
        network.heal()
