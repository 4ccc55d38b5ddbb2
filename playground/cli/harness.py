"""`playground maelstrom test`: Maelstrom's command line, translated to `playground run` with `--node` and `--with`."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Callable, Iterator
from math import isnan
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

import click

from playground.cli.commands import Commands, a_seed
from playground.io.errors import BadInput, nearest
from playground.io.escaping import brief, visible
from playground.io.ranges import CLIENTS, NODES
from playground.io.terminal import say, tell
from playground.session.plugin.registry import OWN_CODE

if TYPE_CHECKING:
    from nodes.observation import Observation

WORKLOADS = (
    "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "kafka", "lin-kv", "txn-list-append",
    "txn-rw-register",
)  # fmt: skip
TOPOLOGIES = ("grid", "line", "total", "tree", "tree2", "tree3", "tree4")
USUAL_NODES = ("n1", "n2", "n3", "n4", "n5")
IGNORED = ("--username", "--password", "--ssh-private-key")
IGNORED_FLAGS = ("--no-ssh", "--strict-host-key-checking", "--leave-db-running", "--logging-json")
"""Options that Maelstrom inherits from Jepsen. They concern remote machines and Jepsen's own log."""
DAY = 86_400

F = TypeVar("F", bound=Callable[..., Any])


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
        """The same in the words of `--with`. Raises BadInput."""
        if isnan(self.rate + self.nemesis_interval):
            raise BadInput("--rate and --nemesis-interval take a number, not nan")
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
        from playground.io.input_file import read_text

        listed = read_text(self.nodes_file).split() if self.nodes_file else []
        names = [*listed, *(self.nodes or "").replace(",", " ").split(), *self.node]
        for name in names:
            if not re.fullmatch(r"[A-Za-z_]\w*", name):
                raise BadInput(f'"{brief(name)}" cannot be the name of a node; use names like n1, or --node-count')
        return names or list(USUAL_NODES)

    def _clients(self, servers: int) -> int:
        found = re.fullmatch(r"([0-9]{1,9})(n?)", self.concurrency)
        if found is None:
            raise BadInput(f'--concurrency takes a number like 10 or 2n, not "{brief(self.concurrency)}"')
        clients = int(found[1]) * (servers if found[2] else 1)
        if not 1 <= clients < CLIENTS.most:
            raise BadInput(f"--concurrency must come to between 1 and {CLIENTS.most - 1} clients, not {clients}")
        return clients

    def _network(self) -> Iterator[str]:
        if self.latency:
            mean = f"{self.latency}ms"
            shapes = {"constant": mean, "uniform": f"0ms..{2 * self.latency}ms", "exponential": f"exponential {mean}"}
            yield f"server_latency={shapes[self.latency_dist]}"
        faults = (self.nemesis or "").replace(",", " ").split()
        if wrong := next((each for each in faults if each != "partition"), None):
            hint = nearest(wrong, ["partition"]) or "; it has only partition, and --with faults=kill has others"
            raise BadInput(f'--nemesis has no fault "{brief(wrong)}"{hint}')
        if faults:
            yield f"faults=partition,nemesis_interval={round(self.nemesis_interval * 1_000)}ms"

    def _percentage(self) -> float:
        text = "1" if self.availability == "total" else self.availability or "0"
        if not re.fullmatch(r"0?\.[0-9]+|0|1(\.0*)?", text):
            raise BadInput(f'--availability takes total or a number from 0 to 1, not "{brief(text)}"')
        return 100 * float(text)

    def _of_the_workload(self, servers: int, clients: int) -> Iterator[str]:
        if self.workload == "broadcast":
            yield f"topology={'tree2' if self.topology == 'tree' else self.topology}"
        elif self.workload == "lin-kv":
            yield f"keys={max(1, clients // (2 * servers))},timeout={max(1_000, 10 * self.latency)}ms"
        elif self.workload == "kafka":
            yield from self._keys(writes_per_request=0.4)
        elif self.workload.startswith("txn"):
            yield f"consistency={'+'.join(self.consistency_models.replace(',', ' ').split())}"
            yield f"max_txn_length={self.max_txn_length}"
            yield from self._keys(writes_per_request=(1 + self.max_txn_length) / 4)

    def _keys(self, writes_per_request: float) -> Iterator[str]:
        """A key is left when it has had its writes on average."""
        life = min(DAY, self.max_writes_per_key / (self.rate * writes_per_request)) if self.rate else DAY
        yield f"keys={self.key_count or 10},key_life={max(1, round(life * 1_000))}ms"


def _decimal(number: float) -> str:
    return f"{number:f}".rstrip("0").rstrip(".")


class Log(NamedTuple):
    """Prints what the servers log, send and receive, as it happens."""

    stderr: bool
    sent: bool
    received: bool

    def observe(self, seen: Observation) -> None:
        from algorithms.machine import Note, Received, Send
        from nodes.observation import Turn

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


@click.group(OWN_CODE, cls=Commands, invoke_without_command=True)
@click.pass_context
def harness(context: click.Context) -> None:
    """Test a program with Maelstrom's own command line."""
    if context.invoked_subcommand is None:
        say(context.get_help())


def _ignoring(command: F) -> F:
    for name in (*IGNORED, *IGNORED_FLAGS):
        command = click.option(name, is_flag=name in IGNORED_FLAGS, hidden=True, expose_value=False)(command)
    return command


def _number(name: str, default: float | None, least: float, most: float, help: str) -> Callable[[F], F]:
    kind = click.FloatRange(least, most) if isinstance(least, float) else click.IntRange(int(least), int(most))
    return click.option(name, type=kind, default=default, metavar="NUMBER", help=help)


@harness.command(context_settings={"show_default": True})
@click.argument("arguments", nargs=-1, metavar="[-- ARGUMENTS OF THE PROGRAM]")
@click.option("--workload", "-w", type=click.Choice(WORKLOADS), default="lin-kv", help="What the clients ask for.")
@click.option("--bin", "program", required=True, metavar="FILE", help="The program of a node, or a Python class.")
@_number("--node-count", None, 1, NODES.most, "How many nodes run, called n0, n1 and so on. Otherwise n1 to n5 do.")
@click.option("--nodes", metavar="NAME,...", help="The names of the nodes.")
@click.option("--node", "-n", multiple=True, metavar="NAME", help="The name of one node.")
@click.option("--nodes-file", metavar="FILE", help="A file with the name of a node on each line.")
@click.option("--concurrency", default="1n", metavar="NUMBER[n]", help="How many clients; 2n is two for each node.")
@_number("--time-limit", 60, 1, DAY, "Seconds for which clients make requests.")
@_number("--rate", 5, 0.0, 10_000, "Requests of all clients in a second, roughly.")
@_number("--latency", 0, 0, 60_000, "Mean milliseconds between two nodes, or a node and a service.")
@click.option(
    "--latency-dist",
    type=click.Choice(("constant", "uniform", "exponential")),
    default="constant",
    help="How latencies vary.",
)
@click.option("--nemesis", metavar="partition", help="Partition the network and heal it, in turns.")
@_number("--nemesis-interval", 10, 0.001, DAY, "Mean seconds between two steps of the nemesis.")
@click.option("--topology", type=click.Choice(TOPOLOGIES), default="grid", help="The neighbours in broadcast.")
@click.option("--availability", metavar="total|0..1", help="The share of requests that must succeed.")
@click.option("--consistency-models", default="strict-serializable", metavar="NAME,...", help="Of transactions.")
@_number("--key-count", None, 1, 100_000, "Keys in use at once, in transactions and logs; by default 10.")
@_number("--max-txn-length", 4, 1, 1_000, "The most reads and writes of a transaction.")
@_number("--max-writes-per-key", 16, 1, 1_000_000, "Writes after which a key is left, on average.")
@_number("--test-count", 1, 1, 100_000, "Run so many tests, each with the next seed, until one does not pass.")
@click.option("--log-stderr", is_flag=True, help="Print what the nodes log, and how each request ends.")
@click.option("--log-net-send", is_flag=True, help="Print each message when it is sent.")
@click.option("--log-net-recv", is_flag=True, help="Print each message when it arrives.")
@click.option("--seed", type=a_seed, default=1, metavar="NUMBER", help="Decides requests, latencies and partitions.")
@click.option("--lockstep", is_flag=True, help="Stop time while the program works, so that a seed repeats a run.")
@click.option("--with", "varied", multiple=True, metavar="KEY=VALUE,...", help="Further changes, such as cas=0.")
@click.option("--json", metavar="FILE", help="Report as JSON; - is standard output.")
@click.option("--junit", metavar="FILE", help="Write JUnit XML, with a test for each check.")
@click.option("--html", metavar="FILE", help="Write the report as one page, with diagrams.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--save", metavar="FILE", help="Save the run, for `playground replay`.")
@click.option("--force", is_flag=True, help="Overwrite files that this command did not write.")
@click.option("--verbose", "-v", is_flag=True, help="Report every check, not only those that fail.")
@_ignoring
def test(program: str, arguments: tuple[str, ...], seed: int, test_count: int, lockstep: bool, **given: Any) -> int:
    """Run a program as the nodes of one of Maelstrom's workloads.

    The options up to --log-net-recv are Maelstrom's. Files are those of the last test. Exit code 0 if all checks pass,
    1 if one fails, 3 if one is undecided.
    """
    from playground.cli.handlers.run import Options, run_all
    from playground.session.own_code import OPTIONS, NodeOptions

    if not program:
        raise BadInput("--bin needs the path of your program")
    flags = Flags(*(given.pop(each) for each in Flags._fields))
    log = Log(*(given.pop(each) for each in ("log_stderr", "log_net_send", "log_net_recv")))
    program = os.path.expanduser(program)
    command = shlex.join((program, *arguments)) if arguments else program
    before = OPTIONS.set(NodeOptions(command, lockstep, ",".join((flags.changes(), *given.pop("varied")))))
    try:
        for number in range(test_count):
            options = Options(seed + number, observers=(log.observe,) if any(log) else (), **given)
            if code := run_all([f"{OWN_CODE}-{flags.workload}"], options):
                return code
        return 0
    finally:
        OPTIONS.reset(before)
