"""The command `playground test`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click
from click.core import ParameterSource

from playground.cli.commands import KNOWN, WarnsOfRepeats, a_seed
from playground.cli.habits import json_option, read_seconds
from playground.cli.node_options import real_time_option, with_option
from playground.io.ranges import MOST_JOBS, NODES

PATTERN = "PATTERN"
EPILOG = """\b
More examples:
  playground test my_raft.py
  playground test consumer.py
  playground test "raft.py 0" "raft.py 1" "raft.py 2" --client client.py
  playground test producer.py "consumer.py --group g" --exactly-once \\
      --acknowledged 'sent (\\S+)' --processed 'shipped (\\S+)'

A PATTERN is a regular expression that is searched in each line of output.
Its first group names the record, the lock or the term.
"""
SECTIONS = {
    "Common options": "--time --nodes --allow --pdb --verbose",
    "For a class or a Maelstrom program": "--workload --with --steps --real-time",
    "For a cluster of plain programs": "--write --client --variables --rules --applied --leader --server",
    "For clients of Kafka, ZooKeeper or Redis": "--service --topic --input --record --lossy --real-timings",
    "What plain programs must print": "--acknowledged --processed --exactly-once --in-order --acquired --released "
    "--never --eventually --sometimes --progress",
    "Faults and failures of plain programs": "--profile --duration --restart --spare --patience --env --scenario "
    "--known --keep-going",
    "The search and its files": "--as --seeds --seed --jobs --json --junit --to --force",
}


@click.command("test", cls=WarnsOfRepeats, sections=SECTIONS, epilog=EPILOG)
@click.argument("programs", nargs=-1, metavar="PROGRAM...")
@click.option(
    "--as",
    "kind",
    type=click.Choice(("node", "programs")),
    help="Take it for a node that speaks Maelstrom's protocol, or for plain programs, whatever it looks like.",
)
@click.option("--workload", metavar="NAME", help="What clients ask for; by default it is found by trying.")
@click.option(
    "--steps",
    type=click.IntRange(1, 10**15),
    metavar="N",
    help="Search this many steps, however long it takes.",
)
@with_option
@real_time_option
@click.option("--verbose", "-v", is_flag=True, help="Show every step of a failure, and all that a pass has tried.")
@click.option(
    "--pdb",
    is_flag=False,
    flag_value="",
    metavar="[STEP]",
    help="Repeat the failure in Python's debugger, and stop at its last step, at this one, or at this time.",
)
@json_option("the result")
@click.option("--junit", metavar="FILE", help="Write the result as JUnit XML.")
@click.option(
    "--seeds", type=click.IntRange(1, 100_000), metavar="N", help="Try this many seeds, however long it takes."
)
@click.option(
    "--seed", type=a_seed, metavar="NUMBER", help="Begin with this seed. Alone, it is the only one for plain programs."
)
@click.option("--time", metavar="TIME", help="Search for this much real time, such as 5min, and not for 28s.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), metavar="N", help="Processes; by default one for each core.")
@click.option("--keep-going", is_flag=True, help="Try all seeds, and report the first failure of each cause.")
@click.option("--known", multiple=True, metavar="TEXT", help=KNOWN)
@click.option(
    "--profile",
    type=click.Choice(("deployments", "consumers", "peers", "blackouts", "programs")),
    help="The faults for plain programs: peers for a cluster of them, consumers for those that read from Kafka, "
    "and else deployments. "
    "blackouts sends no SIGTERM, and programs hits one server at most.",
)
@click.option(
    "--to",
    metavar="FILE",
    help="Where the shrunk failure goes; by default PROGRAM-failure.toml, or for a node to your own folder.",
)
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option(
    "--service",
    "services",
    multiple=True,
    metavar="NAME",
    help="kafka, zookeeper, redis (only strings, on Raft) or redis-server; by default what the programs use.",
)
@click.option("--lossy", is_flag=True, help="Let Redis lose acknowledged writes: appendfsync everysec, and fail-over.")
@click.option("--real-timings", is_flag=True, help="Use Kafka's and ZooKeeper's own timeouts, not a tenth of them.")
@click.option(
    "--server",
    "servers",
    multiple=True,
    metavar="PROGRAM",
    help="A program that runs on each server node: n1, n2, ... Given several times, each runs on one.",
)
@click.option(
    "--write",
    "writes",
    multiple=True,
    metavar="TEMPLATE",
    help="What you type to write, with {key} and {value}: a curl line, a Python command, or a line for a prompt.",
)
@click.option("--client", default="", metavar="FILE", help="Defines get(key) and put(key, value) for your servers.")
@click.option("--nodes", type=click.IntRange(1, int(NODES.most)), metavar="N", help="Server nodes; usually 3.")
@click.option(
    "--scenario", default="", metavar="FILE", help="Take the cluster, the steps and the faults from a scenario."
)
@click.option("--env", multiple=True, metavar="NAME=VALUE", help="An environment variable for the programs.")
@click.option("--topic", "topics", multiple=True, metavar="NAME", help="Create this topic before the programs start.")
@click.option("--input", multiple=True, metavar="TOPIC", help="Produce records to it; by default if no program does.")
@click.option("--record", metavar="TEXT", help="The value of those records, with {id} for the name of each.")
@click.option("--duration", metavar="TIME", help="The virtual time in which faults begin.")
@click.option("--restart/--no-restart", default=None, help="Whether a crash is followed by a restart, or is a failure.")
@click.option(
    "--spare", multiple=True, metavar="NODE", help="Never kill this node; a program's is named after its script."
)
@click.option("--allow", multiple=True, metavar="CHECK", help="Let this check fail.")
@click.option("--acknowledged", metavar=PATTERN, help="Says that a record was accepted, and so must be processed.")
@click.option("--processed", metavar=PATTERN, help="Says that the work for a record is done.")
@click.option("--exactly-once", is_flag=True, help="No record may be processed twice.")
@click.option("--in-order", is_flag=True, help="The records of a key must be processed in order.")
@click.option("--acquired", metavar=PATTERN, help="Says that the program holds a lock, so no other may.")
@click.option("--released", metavar=PATTERN, help="Says that it no longer does.")
@click.option("--leader", metavar=PATTERN, help="Says that the program leads a term, so no other may.")
@click.option(
    "--variables",
    metavar="NAME",
    help="The class, module or global dict with a server's state, or none. Add unusual names like this: term=NAME.",
)
@click.option("--rules", metavar="FILE", help="Python functions marked @always, which must hold for those variables.")
@click.option("--applied", metavar=PATTERN, help="Has an index and a value, which must be the same on all servers.")
@click.option("--never", multiple=True, metavar=PATTERN, help="Must not be printed.")
@click.option("--eventually", multiple=True, metavar=PATTERN, help="Must be printed in every run.")
@click.option("--sometimes", multiple=True, metavar=PATTERN, help="Must be printed in some run.")
@click.option("--progress", multiple=True, metavar=PATTERN, help="Must be printed again and again.")
@click.option("--patience", metavar="TIME", help="How long recovery may take; by default the clients' timeouts decide.")
def test(**options: Any) -> int:
    """Find the bug in your own code, as it is.

    Example: playground test examples/programs/producer.py

    PROGRAM is a file or a command, in quotes if it has arguments. It may be a node: a Python class, or a Maelstrom
    program in any language. Or it is a plain Python program, which gets a machine of its own, and reaches the other
    programs and a simulated Kafka, ZooKeeper or Redis at localhost. Python runs in virtual time. Faults are injected
    for about half a minute, or up to four if the runs are slow, and the worst failure is shrunk, reported and saved.

    The next test tries that failure first, and says whether it still occurs. With the failure's file after PROGRAM,
    only that one is tried.

    Exit code 0 for a pass, 1 for a failure, 3 if too little was seen to work, 130 after Ctrl-C.
    """
    from playground.cli.handlers.test import test_code
    from playground.extras.own_code.options import Options

    context = click.get_current_context()
    typed = {
        name: _words(parameter, options[name])
        for parameter in context.command.params
        if context.get_parameter_source(name := str(parameter.name)) is ParameterSource.COMMANDLINE
    }
    options["time"] = read_seconds(options["time"]) if options["time"] else None
    return test_code(Options(**{name: value for name, value in options.items() if value is not None}), typed, _as_typed)


def _as_typed(options: Mapping[str, Any]) -> dict[str, list[str]]:
    """The words for each of these fields of `Options`."""
    parameters = {str(parameter.name): parameter for parameter in test.params}
    return {name: _words(parameters[name], value) for name, value in options.items() if name in parameters}


def _words(parameter: click.Parameter, value: Any) -> list[str]:
    """How the value is typed."""
    if isinstance(parameter, click.Argument):
        return list(value)
    if isinstance(value, bool):
        return [parameter.opts[0] if value else parameter.secondary_opts[0]]
    values = value if parameter.multiple else [value]
    return [word for single in values for word in (parameter.opts[0], str(single))]
