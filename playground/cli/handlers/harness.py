"""Translates Maelstrom's options to `playground run` with `--node` and `--with`."""

import os
import re
import shlex
from collections.abc import Iterator
from math import isnan
from typing import Any, NamedTuple

from algorithms.machine import Note, Received, Send
from nodes.observation import Observation, Turn
from playground.cli.handlers.run import run_all
from playground.cli.handlers.run_options import Options, output_files
from playground.config import OPTIONS, NodeOptions
from playground.io import CLIENTS, BadInput, brief, nearest, read_text, tell, visible
from playground.model.catalogue import OWN_CODE

USUAL_NODES = ("n1", "n2", "n3", "n4", "n5")


class Flags(NamedTuple):
    """The options that decide a run, with Maelstrom's meanings. Times are seconds, and the latency is milliseconds."""

    workload: str
    node_count: int | None
    node: tuple[str, ...]
    nodes: str | None
    nodes_file: str | None
    concurrency: str
    time_limit: int
    rate: float
    latency: int
    latency_dist: str
    nemesis: str | None
    nemesis_interval: float
    topology: str
    availability: str | None
    consistency_models: str
    key_count: int | None
    max_txn_length: int
    max_writes_per_key: int

    def changes(self) -> str:
        """The options in the words of `--with`. Raises BadInput."""
        if isnan(self.rate + self.nemesis_interval):
            raise BadInput("--rate and --nemesis-interval must be numbers, not nan")
        names = self._names()
        servers = self.node_count or len(names)
        clients = self._clients(servers)
        found = [
            f"nodes={self.node_count or '+'.join(names)}",
            f"concurrency={clients}",
            f"time={self.time_limit}s",
            f"rate={_decimal(self.rate)}",
            "latency=100us..500us",  # Maelstrom's latency of 0 is that of its pipes and threads.
            *self._network(),
            f"availability={_decimal(self._percentage())}",
            "recovery=10s",
            *self._of_the_workload(servers, clients),
        ]
        return ",".join(found)

    def _names(self) -> list[str]:
        listed = read_text(self.nodes_file).split() if self.nodes_file else []
        names = [*listed, *(self.nodes or "").replace(",", " ").split(), *self.node]
        for name in names:
            if not re.fullmatch(r"[A-Za-z_]\w*", name):
                raise BadInput(f'invalid node name "{brief(name)}"; use names like n1, or --node-count')
        return names or list(USUAL_NODES)

    def _clients(self, servers: int) -> int:
        found = re.fullmatch(r"([0-9]{1,9})(n?)", self.concurrency)
        if found is None:
            raise BadInput(f'--concurrency must be a number such as 10 or 2n, not "{brief(self.concurrency)}"')
        clients = int(found[1]) * (servers if found[2] else 1)
        if not 1 <= clients < CLIENTS.most:
            raise BadInput(f"--concurrency must result in between 1 and {CLIENTS.most - 1} clients, not {clients}")
        return clients

    def _network(self) -> Iterator[str]:
        if self.latency:
            mean = f"{self.latency}ms"
            shapes = {"constant": mean, "uniform": f"0ms..{2 * self.latency}ms", "exponential": f"exponential {mean}"}
            yield f"server_latency={shapes[self.latency_dist]}"
        faults = (self.nemesis or "").replace(",", " ").split()
        if wrong := next((fault for fault in faults if fault != "partition"), None):
            hint = nearest(wrong, ["partition"]) or "; valid faults: partition (for others, use --with faults=kill)"
            raise BadInput(f'unknown --nemesis fault "{brief(wrong)}"{hint}')
        if faults:
            yield f"faults=partition,nemesis_interval={round(self.nemesis_interval * 1_000)}ms"

    def _percentage(self) -> float:
        text = "1" if self.availability == "total" else self.availability or "0"
        if not re.fullmatch(r"0?\.[0-9]+|0|1(\.0*)?", text):
            raise BadInput(f'--availability must be "total" or a number from 0 to 1, not "{brief(text)}"')
        return 100 * float(text)

    def _of_the_workload(self, servers: int, clients: int) -> Iterator[str]:
        if self.workload == "broadcast":
            yield f"topology={'tree2' if self.topology == 'tree' else self.topology}"
        elif self.workload == "lin-kv":
            yield f"keys={max(1, clients // (2 * servers))},timeout={max(1_000, 10 * self.latency)}ms"
        elif self.workload == "kafka":
            yield self._keys()
        elif self.workload.startswith("txn"):
            yield f"consistency={'+'.join(self.consistency_models.replace(',', ' ').split())}"
            yield f"max_txn_length={self.max_txn_length}"
            yield self._keys()

    def _keys(self) -> str:
        return f"keys={self.key_count or 10},max_writes_per_key={self.max_writes_per_key}"


def _decimal(number: float) -> str:
    return f"{number:f}".rstrip("0").rstrip(".")


class Log(NamedTuple):
    """Prints what the servers log, send and receive, as it happens."""

    stderr: bool
    sent: bool
    received: bool

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        lines = []
        if self.received and type(seen.event) is Received:
            lines.append(f"receives from {seen.event.source} {getattr(seen.event.message, 'text', '')}")
        for effect in seen.effects:
            if self.stderr and type(effect) is Note:
                lines.append(effect.text)
            elif self.sent and type(effect) is Send:
                lines.append(f"sends to {effect.target} {getattr(effect.message, 'text', '')}")
        for line in lines:
            tell(f"{seen.at / 1e6:10.6f} s  {seen.node}  {visible(line)}")


def run_tests(
    program: str, arguments: tuple[str, ...], seed: int, test_count: int, lockstep: bool, given: dict[str, Any]
) -> int:
    """Run one seed after another until one does not pass. `given` has the other options. Returns the exit code."""
    if not program:
        raise BadInput("--bin requires the path to your program")
    flags = Flags(*(given.pop(field) for field in Flags._fields))
    log = Log(*(given.pop(option) for option in ("log_stderr", "log_net_send", "log_net_recv")))
    program = os.path.expanduser(program)
    command = shlex.join((program, *arguments)) if arguments else program
    changes = ",".join((flags.changes(), *given.pop("varied")))
    before = OPTIONS.set(NodeOptions(command, lockstep, changes, given.pop("real_time", False)))
    try:
        for number in range(test_count):
            options = Options(seed + number, observers=(log.observe,) if any(log) else (), tells_effort=True, **given)
            if number == 0 and test_count > 1:
                _reject_streams(options)
            if code := run_all([f"{OWN_CODE}-{flags.workload}"], options):
                return code
        return 0
    finally:
        OPTIONS.reset(before)


def _reject_streams(options: Options) -> None:
    """Each run replaces the outputs of the one before. A stream would get them all, which suits only JSON's lines."""
    for option, output in output_files(options, []).items():
        if option != "--json" and not output.is_file and output.destination is not None:
            raise BadInput(f"with --test-count, {option} requires a regular file, because each run replaces it")
