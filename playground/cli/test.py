"""The command `playground test`. As in `main`, modules are imported only when they are needed."""

from collections.abc import Mapping
from typing import Any

import click
from click.core import ParameterSource

from playground.cli.commands import KNOWN, RejectsRepeatedPatterns, a_seed
from playground.cli.habits import force_option, json_option, read_seconds
from playground.cli.node_options import real_time_option, with_option
from playground.io import MOST_JOBS, NODES

PATTERN = "PATTERN"
EPILOG = """\b
More examples:
  playground test my_raft.py
  playground test consumer.py
  playground test "raft.py 0" "raft.py 1" "raft.py 2" --client client.py
  playground test producer.py "consumer.py --group g" --exactly-once \\
      --acknowledged 'sent (\\S+)' --processed 'shipped (\\S+)'

PATTERN is a regular expression that is matched against each line of output.
Its first capture group identifies the record, lock or term.
"""
SECTIONS = {
    "Common options": "--time --nodes --allow --pdb --verbose",
    "Nodes (Python classes and Maelstrom programs)": "--workload --with --steps --real-time",
    "Clusters of plain programs": "--write --client --variables --rules --applied --leader --server",
    "Kafka, ZooKeeper and Redis clients": "--service --topic --input --record --lossy --real-timings",
    "Output checks for plain programs": "--acknowledged --processed --exactly-once --in-order --acquired --released "
    "--output-file --never --eventually --sometimes --progress",
    "Fault injection for plain programs": "--profile --duration --restart --spare --patience --env --scenario "
    "--known --keep-going",
    "Search": "--as --crashes-only --seeds --seed --jobs",
    "Output": "--json --junit --to --force",
}


@click.command("test", cls=RejectsRepeatedPatterns, sections=SECTIONS, epilog=EPILOG)
@click.argument("programs", nargs=-1, metavar="PROGRAM...")
@click.option(
    "--as",
    "kind",
    type=click.Choice(("node", "programs")),
    help="Treat the code as a node that uses the Maelstrom protocol, or as plain programs (default: auto-detected).",
)
@click.option(
    "--workload",
    metavar="NAME",
    help="Client workload to run against the node, such as lin-kv (default: auto-detected).",
)
@click.option(
    "--steps",
    type=click.IntRange(1, 10**15),
    metavar="N",
    help="Run the schedule search for N steps, without the default time limit (default: up to 600000).",
)
@with_option
@real_time_option
@click.option(
    "--verbose",
    "-v",
    is_flag=True,
    help="Show every step of a failure, or everything that was tested in a passing run.",
)
@click.option(
    "--pdb",
    is_flag=False,
    flag_value="",
    metavar="[STEP]",
    help="Replay the failure in the Python debugger and break at the given step or time (default: the last step).",
)
@json_option("the result")
@click.option("--junit", metavar="FILE", help="Write the result as JUnit XML.")
@click.option(
    "--seeds",
    type=click.IntRange(1, 100_000),
    metavar="N",
    help="Run N seeds, without the default time limit (default: up to 100).",
)
@click.option(
    "--seed",
    type=a_seed,
    metavar="N",
    help="First seed to run (default: 1). Plain programs run only this seed unless --seeds or --time is also given.",
)
@click.option(
    "--time",
    metavar="TIME",
    help="Wall-clock time limit for the search, such as 5min (default: 28s, or up to 4min if runs are slow). "
    "A seed with outstanding work gets up to 2min more.",
)
@click.option(
    "--jobs",
    type=click.IntRange(1, MOST_JOBS),
    metavar="N",
    help="Number of worker processes (default: one per CPU core, or 4 for real-time runs).",
)
@click.option(
    "--keep-going", is_flag=True, help="Continue after a failure, and report the first failure for each distinct cause."
)
@click.option("--known", multiple=True, metavar="TEXT", help=KNOWN)
@click.option(
    "--profile",
    type=click.Choice(("deployments", "consumers", "sinks", "leases", "peers", "responses", "blackouts", "programs")),
    metavar="NAME",
    help="Fault profile for plain programs (default: peers for a cluster, responses for a cluster with --client, "
    "consumers for Kafka consumers, "
    "sinks for consumers that write to files, leases for programs that compete for a lock, "
    "otherwise deployments). The blackouts profile never sends SIGTERM, and the programs profile takes down "
    "at most one server at a time.",
)
@click.option(
    "--to",
    metavar="FILE",
    help="Save the shrunk failure to FILE (default: PROGRAM-failure.toml, numbered if that name is taken, or a file in "
    "your state directory when testing a node).",
)
@force_option
@click.option(
    "--service",
    "services",
    multiple=True,
    metavar="NAME",
    help="Service to simulate: kafka, zookeeper, redis (strings only, backed by Raft) or redis-server (default: "
    "detected from the programs).",
)
@click.option(
    "--lossy",
    is_flag=True,
    help="Allow Redis to lose acknowledged writes by enabling `appendfsync everysec` and failover.",
)
@click.option(
    "--real-timings",
    is_flag=True,
    help="Use the real Kafka and ZooKeeper timeouts (default: one tenth of the real values).",
)
@click.option(
    "--server",
    "servers",
    multiple=True,
    metavar="PROGRAM",
    help="Program to run on every server node (n1, n2, ...). If several are given, each runs on its own node.",
)
@click.option(
    "--write",
    "writes",
    multiple=True,
    metavar="TEMPLATE",
    help="Template for sending a write, with {key} and {value} placeholders. It can be a curl command, a Python "
    "command or a line of input for the server's prompt.",
)
@click.option(
    "--client",
    default="",
    metavar="FILE",
    help="Python client file that defines get(key) and put(key, value) for your servers.",
)
@click.option(
    "--nodes",
    type=click.IntRange(1, int(NODES.most)),
    metavar="N",
    help="Number of server nodes (default: automatic, usually 3).",
)
@click.option("--scenario", default="", metavar="FILE", help="Load the cluster, steps and faults from this scenario.")
@click.option(
    "--env",
    multiple=True,
    metavar="NAME[=VALUE]",
    help="Set an environment variable for the programs under test. Without a value, it is taken from your "
    "environment. Saved files contain only the name.",
)
@click.option("--topic", "topics", multiple=True, metavar="NAME", help="Create this topic before the programs start.")
@click.option(
    "--input",
    multiple=True,
    metavar="TOPIC",
    help="Produce test records to this topic (default: topics that are consumed but have no producer).",
)
@click.option(
    "--record",
    metavar="TEXT",
    help='Template for the value of each test record, where {id} is the record ID (default: {"id": "{id}"}).',
)
@click.option(
    "--duration",
    metavar="TIME",
    help="Length of the fault injection window in simulated time, such as 10s (default: determined by a dry run).",
)
@click.option(
    "--restart/--no-restart",
    default=None,
    help="Restart programs that crash, or treat any crash as a failure (default: determined by a dry run).",
)
@click.option(
    "--spare", multiple=True, metavar="NODE", help="Never kill this node. A program's node is named after its script."
)
@click.option("--allow", multiple=True, metavar="CHECK", help="Allow this check to fail without failing the run.")
@click.option(
    "--crashes-only",
    is_flag=True,
    help="Pass even if only the absence of crashes could be checked (default: such a test is undecided).",
)
@click.option(
    "--acknowledged",
    metavar=PATTERN,
    help="Output pattern that indicates a record was acknowledged and must therefore be processed.",
)
@click.option(
    "--processed",
    metavar=PATTERN,
    help="Output pattern that indicates a record has been processed (default: auto-detected).",
)
@click.option(
    "--output-file",
    "output_files",
    multiple=True,
    metavar="GLOB",
    help="Files that must contain every processed record, even after a crash or power loss "
    "(default: the files that the dry run wrote records to, excluding logs).",
)
@click.option("--exactly-once", is_flag=True, help="Fail if any record is processed more than once.")
@click.option(
    "--in-order", is_flag=True, help="Fail if records with the same key and sender are processed out of order."
)
@click.option(
    "--acquired", metavar=PATTERN, help="Output pattern that indicates the program has acquired an exclusive lock."
)
@click.option("--released", metavar=PATTERN, help="Output pattern that indicates the program has released the lock.")
@click.option(
    "--leader",
    metavar=PATTERN,
    help="Output pattern that indicates the program is the leader for a term (default: auto-detected). The test "
    "fails if a term has two leaders.",
)
@click.option(
    "--variables",
    metavar="NAME",
    help='Class, module or global dict that holds a server\'s state, or "none" to disable inspection (default: '
    "auto-detected). Map nonstandard variable names with entries such as term=NAME.",
)
@click.option(
    "--rules",
    metavar="FILE",
    help="Python file of invariants to check against the servers' variables, written as functions decorated with "
    "@always.",
)
@click.option(
    "--applied",
    metavar=PATTERN,
    help="Output pattern that captures the index and value of an applied log entry. All servers must apply the "
    "same value at each index.",
)
@click.option("--never", multiple=True, metavar=PATTERN, help="Output pattern that must never appear.")
@click.option("--eventually", multiple=True, metavar=PATTERN, help="Output pattern that must appear in every run.")
@click.option(
    "--sometimes", multiple=True, metavar=PATTERN, help="Output pattern that must appear in at least one run."
)
@click.option(
    "--progress",
    multiple=True,
    metavar=PATTERN,
    help="Output pattern that must keep appearing, to show that the program is making progress.",
)
@click.option(
    "--patience",
    metavar="TIME",
    help="Maximum time allowed for recovery after faults (default: derived from the client timeouts).",
)
def test(**options: Any) -> int:
    """Find bugs in your unmodified code by injecting faults.

    Example: playground test examples/programs/producer.py

    PROGRAM is a file or command. Enclose it in quotes if it has arguments.

    You can test a node (a Python class, or a Maelstrom program in any language) or plain Python programs. Each plain
    program runs on its own simulated machine and uses localhost to reach the other programs and a simulated Kafka,
    ZooKeeper or Redis. Python code runs in simulated time.

    Faults are injected for about 30 seconds, or up to 4 minutes if runs are slow. The most severe failure is minimized,
    reported and saved. The next test replays the saved failure first and reports whether it still occurs. To replay
    only that failure, pass its file after PROGRAM.

    Exit codes: 0 if the test passes, 1 if it fails, 3 if it checked no property or saw too little successful activity
    to reach a verdict, 130 if interrupted.
    """
    from playground.cli.handlers.test import test_code
    from playground.usercode.testing import Options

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
