"""What the real clusters have in common: processes that are started, signalled and healed."""

from __future__ import annotations

import signal
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from typing import ClassVar

from real_systems import network
from real_systems.experiment import Experiment
from real_systems.figures import Figures, Timeline, events_in

CLIENTS = Path(__file__).with_name("clients")
WARM_UP = 120
"""Requests that a client has ended before a script begins."""
PATIENCE = 180.0
"""Seconds after which a wait for a real process is given up."""


class Stuck(SystemExit):
    """Raised if a real system does not reach the state that a run needs."""


def wait_until(condition: Callable[[], object], what: str, within: float = PATIENCE) -> None:
    deadline = time.monotonic() + within
    while not condition():
        if time.monotonic() > deadline:
            raise Stuck(f"The benchmark gave up after waiting {within:.0f} s for {what}.")
        time.sleep(0.1)


class Cluster(ABC):
    """The servers of one system, which outlive a run, and the clients of the present run."""

    SETTINGS: ClassVar[set[str]]
    """The settings of a script that this system can apply."""

    def __init__(self, size: int, cache: Path, folder: Path) -> None:
        self.servers = [f"n{number}" for number in range(1, size + 1)]
        self.cache = cache
        self.folder = folder
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._started_at: dict[str, int] = {}
        """By server: the size of its log when its process was last started."""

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

    @staticmethod
    def run_name(experiment: Experiment) -> str:
        """Experiments for which this is equal share one run, which has a client for each."""
        return experiment.name

    def add_consumer(self, name: str) -> None:
        raise SystemExit("Only Kafka has consumers.")

    def has_converged(self) -> bool:
        raise SystemExit("Only Cassandra can be asked whether it has converged.")

    # ------------------------------------------------------------ processes

    def boot(self) -> None:
        for server in self.servers:
            self.start(server)
        wait_until(self.is_healthy, "a new cluster")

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
            )

    def start_client(self, name: str, command: list[str], logs: Path) -> None:
        """A client prints its events, and ends when its input is closed."""
        with (logs / f"{name}.events").open("wb") as events, (logs / f"{name}.log").open("wb") as log:
            self.processes[name] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=events, stderr=log)

    def warm_up(self, client: str, logs: Path) -> None:
        wait_until(lambda: len(events_in(logs / f"{client}.events", "end")) >= WARM_UP, f"the client {client}")

    def dismiss(self, client: str) -> None:
        self.processes[client].stdin.close()

    def kill(self, name: str) -> None:
        self.processes[name].kill()
        self.processes[name].wait(PATIENCE)

    def shut_down(self, name: str) -> None:
        self.processes[name].terminate()
        self.processes[name].wait(PATIENCE)

    def pause(self, name: str) -> None:
        self.processes[name].send_signal(signal.SIGSTOP)

    def resume(self, name: str) -> None:
        self.processes[name].send_signal(signal.SIGCONT)

    def restart(self, server: str) -> None:
        self.kill(server)
        self.start(server)

    def end_run(self) -> None:
        """End all faults and all clients."""
        clients = [name for name in self.processes if name not in self.servers]
        for client in clients:
            self.dismiss(client)
        network.heal()
        for server in self.servers:
            self.resume(server)
            if self.processes[server].poll() is not None:
                self.start(server)
        wait_until(self.is_healthy, "the cluster to heal")
        for client in clients:
            self.processes[client].wait(PATIENCE)
            del self.processes[client]

    def close(self) -> None:
        for name in self.processes:
            self.kill(name)
        network.heal()
