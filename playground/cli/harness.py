"""`playground maelstrom test`: Maelstrom's command line, translated to `playground run` with `--node` and `--with`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

import click

from playground.cli.commands import Commands, a_seed
from playground.cli.habits import json_option
from playground.cli.node_options import lockstep_option, real_time_option
from playground.io.ranges import NODES
from playground.io.terminal import say
from playground.session.plugin.catalogue import OWN_CODE

WORKLOADS = (
    "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "kafka", "lin-kv", "txn-list-append",
    "txn-rw-register",
)  # fmt: skip
TOPOLOGIES = ("grid", "line", "total", "tree", "tree2", "tree3", "tree4")
IGNORED = ("--username", "--password", "--ssh-private-key")
IGNORED_FLAGS = ("--no-ssh", "--strict-host-key-checking", "--leave-db-running", "--logging-json")
"""Options that Maelstrom inherits from Jepsen. They concern remote machines and Jepsen's own log."""
DAY = 86_400

F = TypeVar("F", bound=Callable[..., Any])


@click.group(OWN_CODE, cls=Commands, invoke_without_command=True)
@click.pass_context
def harness(context: click.Context) -> None:
    """Test a node written for Jepsen's Maelstrom workbench.

    The options are those of Maelstrom's own `test` command.
    """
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
@click.option(
    "--consistency-models", default="strict-serializable", metavar="NAME,...", help="What transactions guarantee."
)
@_number("--key-count", None, 1, 100_000, "Keys in use at once, in transactions and logs; by default 10.")
@_number("--max-txn-length", 4, 1, 1_000, "The most reads and writes of a transaction.")
@_number("--max-writes-per-key", 16, 1, 1_000_000, "Number of writes before a key is retired.")
@_number("--test-count", 1, 1, 100_000, "Run so many tests, each with the next seed, until one does not pass.")
@click.option("--log-stderr", is_flag=True, help="Print what the nodes log, and how each request ends.")
@click.option("--log-net-send", is_flag=True, help="Print each message when it is sent.")
@click.option("--log-net-recv", is_flag=True, help="Print each message when it arrives.")
@click.option("--seed", type=a_seed, default=1, metavar="NUMBER", help="Decides requests, latencies and partitions.")
@real_time_option
@lockstep_option
@click.option("--with", "varied", multiple=True, metavar="KEY=VALUE,...", help="Further changes, such as cas=0.")
@json_option("the report")
@click.option("--junit", metavar="FILE", help="Write JUnit XML, with a test for each check.")
@click.option("--html", metavar="FILE", help="Write the report as one page, with diagrams.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--save", metavar="FILE", help="Save the run, for `playground replay`.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--verbose", "-v", is_flag=True, help="Report every check and all statistics.")
@_ignoring
def test(program: str, arguments: tuple[str, ...], seed: int, test_count: int, lockstep: bool, **given: Any) -> int:
    """Run a program as the nodes of one of Maelstrom's workloads.

    The options up to --log-net-recv are Maelstrom's. Files are those of the last test. Exit code 0 if all checks pass,
    1 if one fails, 3 if one is undecided.
    """
    from playground.cli.handlers.harness import run_tests

    return run_tests(program, arguments, seed, test_count, lockstep, given)
