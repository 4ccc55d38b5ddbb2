"""`playground maelstrom test`: Maelstrom's command line, translated to `playground run` with `--node` and `--with`."""

from collections.abc import Callable
from typing import Any

import click

from playground.cli.commands import Commands, a_seed
from playground.cli.habits import force_option, json_option
from playground.cli.node_options import lockstep_option, real_time_option
from playground.io import NODES, say
from playground.model.catalogue import OWN_CODE

WORKLOADS = (
    "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "kafka", "lin-kv", "txn-list-append",
    "txn-rw-register",
)  # fmt: skip
TOPOLOGIES = ("grid", "line", "total", "tree", "tree2", "tree3", "tree4")
IGNORED = ("--username", "--password", "--ssh-private-key")
IGNORED_FLAGS = ("--no-ssh", "--strict-host-key-checking", "--leave-db-running", "--logging-json")
"""Options that Maelstrom inherits from Jepsen. They concern remote machines and Jepsen's own log."""
DAY = 86_400


@click.group(OWN_CODE, cls=Commands, invoke_without_command=True)
@click.pass_context
def harness(context: click.Context) -> None:
    """Test a node written for Jepsen's Maelstrom workbench.

    The `test` subcommand accepts Maelstrom's command-line options.
    """
    if context.invoked_subcommand is None:
        say(context.get_help())


def _ignoring[F: Callable[..., Any]](command: F) -> F:
    for name in (*IGNORED, *IGNORED_FLAGS):
        command = click.option(name, is_flag=name in IGNORED_FLAGS, hidden=True, expose_value=False)(command)
    return command


def _number[F: Callable[..., Any]](
    name: str, default: float | None, least: float, most: float, help: str
) -> Callable[[F], F]:
    kind = click.FloatRange(least, most) if isinstance(least, float) else click.IntRange(int(least), int(most))
    return click.option(name, type=kind, default=default, metavar="N", help=help)


TEST_SECTIONS = {
    "Common options": "--workload --bin --node-count --time-limit --rate --nemesis",
    "Node names": "--nodes --node --nodes-file",
    "Workload": "--concurrency --topology --key-count --max-txn-length --max-writes-per-key --test-count",
    "Network": "--latency --latency-dist --nemesis-interval",
    "Checks": "--availability --consistency-models",
    "Logging": "--log-stderr --log-net-send --log-net-recv",
    "Simulator (not in Maelstrom)": "--seed --real-time --lockstep --with",
    "Output (not in Maelstrom)": "--verbose --json --junit --html --history --save --force",
}


@harness.command(sections=TEST_SECTIONS)
@click.argument("arguments", nargs=-1, metavar="[-- ARGS...]")
@click.option(
    "--workload", "-w", type=click.Choice(WORKLOADS), metavar="NAME", default="lin-kv", help="Workload to run."
)
@click.option(
    "--bin",
    "program",
    required=True,
    metavar="FILE",
    help="Node executable, or a Python file that defines a node class.",
)
@_number(
    "--node-count",
    None,
    1,
    NODES.most,
    "Number of nodes, named n0, n1 and so on (default: five nodes, named n1 to n5).",
)
@click.option("--nodes", metavar="NAME,...", help="Comma-separated list of node names.")
@click.option("--node", "-n", multiple=True, metavar="NAME", help="Add a node with this name.")
@click.option("--nodes-file", metavar="FILE", help="Read node names from FILE, one per line.")
@click.option("--concurrency", default="1n", metavar="N[n]", help="Number of clients, where 2n means two per node.")
@_number("--time-limit", 60, 1, DAY, "Workload duration in seconds.")
@_number("--rate", 5, 0.0, 10_000, "Approximate total requests per second.")
@_number(
    "--latency", 0, 0, 60_000, "Mean network latency between nodes, or between a node and a service, in milliseconds."
)
@click.option(
    "--latency-dist",
    type=click.Choice(("constant", "uniform", "exponential")),
    metavar="NAME",
    default="constant",
    help="Distribution of network latencies.",
)
@click.option("--nemesis", metavar="partition", help="Alternately partition and heal the network.")
@_number("--nemesis-interval", 10, 0.001, DAY, "Mean interval between nemesis operations, in seconds.")
@click.option(
    "--topology",
    type=click.Choice(TOPOLOGIES),
    metavar="NAME",
    default="grid",
    help="Network topology for the broadcast workload.",
)
@click.option("--availability", metavar="total|0..1", help="Fraction of requests that must succeed (default: 0).")
@click.option(
    "--consistency-models",
    default="strict-serializable",
    metavar="NAME,...",
    help="Consistency models to check transactions against.",
)
@_number(
    "--key-count",
    None,
    1,
    100_000,
    "Number of concurrently active keys in the transaction and kafka workloads (default: 10).",
)
@_number("--max-txn-length", 4, 1, 1_000, "Maximum number of operations per transaction.")
@_number("--max-writes-per-key", 16, 1, 1_000_000, "Number of writes before a key is retired.")
@_number(
    "--test-count",
    1,
    1,
    100_000,
    "Number of tests to run with consecutive seeds, stopping at the first that does not pass.",
)
@click.option("--log-stderr", is_flag=True, help="Print node logs and the outcome of each request.")
@click.option("--log-net-send", is_flag=True, help="Print each message when it is sent.")
@click.option("--log-net-recv", is_flag=True, help="Print each message when it arrives.")
@click.option("--seed", type=a_seed, default=1, metavar="N", help="Random seed for requests, latencies and partitions.")
@real_time_option
@lockstep_option
@click.option(
    "--with",
    "varied",
    multiple=True,
    metavar="KEY=VALUE,...",
    help="Override additional workload parameters, such as cas=0.",
)
@json_option("the report")
@click.option("--junit", metavar="FILE", help="Write a JUnit XML report with one test case per check.")
@click.option("--html", metavar="FILE", help="Write an HTML report with diagrams.")
@click.option("--history", metavar="FILE", help="Write the history of client operations to FILE in JSON Lines format.")
@click.option("--save", metavar="FILE", help="Save a recording of the run for `playground replay`.")
@force_option
@click.option("--verbose", "-v", is_flag=True, help="Include all checks and statistics in the report.")
@_ignoring
def test(program: str, arguments: tuple[str, ...], seed: int, test_count: int, lockstep: bool, **given: Any) -> int:
    """Run a Maelstrom workload against your program.

    ARGS are passed to the program. With --test-count, output files describe only the last test.

    Exit codes: 0 if all checks pass, 1 if a check fails, 3 if the result is undecided.
    """
    from playground.cli.handlers.harness import run_tests

    return run_tests(program, arguments, seed, test_count, lockstep, given)
