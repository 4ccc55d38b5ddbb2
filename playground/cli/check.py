"""The command `playground check`."""

from typing import Any

import click

from playground.cli.habits import force_option, time_option
from playground.cli.sections import Sectioned

MODELS = """\b
Models:
  registers     kv, register, cas-register, append, multi-register,
                session, siblings
  transactions  list-append, rw-register, bank, long-fork
  collections   set, set-full, broadcast, queue, total-queue, fifo-queue
  locks         mutex, fencing-lock, fencing-lease
  others        counter, pn-counter, unique-ids, echo, kafka
Maelstrom workload names, such as lin-kv, are also accepted.
A custom model is a Python file that defines init() and step(state, op)."""


CHECK_SECTIONS = {
    "Common options": "--model --consistency --key --quiet --html",
    "Input": "--service --order",
    "Model parameters": "--initial --assume --ignore-nil-reads --ignore-write-results --total-amount "
    "--allow-negative-balances",
    "Limits": "--time --fail-fast",
    "Output": "--json --svg --force",
}


@click.command(cls=Sectioned, epilog=MODELS, sections=CHECK_SECTIONS)
@click.argument("files", nargs=-1, required=True, metavar="FILE...")
@click.option(
    "--model",
    "-m",
    metavar="NAME",
    help="Built-in model or Python file to check against (default: inferred from the operations).",
)
@click.option(
    "--initial",
    metavar="VALUE",
    help="Initial value of registers and counters, in JSON or EDN (default: inferred from the model and history).",
)
@click.option("--key", "keys", multiple=True, metavar="KEY", help="Check only the operations on this key.")
@click.option("--service", metavar="NAME", help="Check only the operations on this service.")
@click.option(
    "--consistency",
    metavar="NAME",
    help="Consistency model for transactions, such as snapshot-isolation (default: strict-serializable).",
)
@click.option(
    "--assume",
    multiple=True,
    metavar="NAME",
    help="Additional assumption for the checker. The rw-register model accepts wfr-keys, sequential-keys, "
    "linearizable-keys and complete-history. The kafka model accepts rebalances.",
)
@click.option("--ignore-nil-reads", is_flag=True, help="Treat reads that return nil as always valid, as Knossos does.")
@click.option("--ignore-write-results", is_flag=True, help="Ignore the values returned by completed writes.")
@click.option(
    "--total-amount",
    type=int,
    metavar="N",
    help="Expected sum of all balances in the bank model (default: the total in the test's log, or the most "
    "frequently read total).",
)
@click.option("--allow-negative-balances", is_flag=True, help="Allow overdrawn accounts in the bank model.")
@click.option(
    "--order",
    type=click.Choice(["file", "time", "index"]),
    help="Order events by file position, timestamp or index (default: file position, which must agree with the "
    "timestamps and indexes).",
)
@time_option(
    "timeout",
    "Time limit for the check, such as 90s (default: a fixed number of search steps).",
)
@click.option("--fail-fast", is_flag=True, help="Stop at the first violation, skipping the remaining keys and files.")
@click.option("--quiet", "-q", is_flag=True, help="Print only the verdict, as soon as it is known.")
@click.option("--json", is_flag=True, help="Print the results as JSON, one line per file.")
@click.option("--svg", metavar="FILE", help="Write an SVG diagram of the operations involved in the violation.")
@click.option("--html", metavar="FILE", help="Write an HTML report with the verdict and diagram.")
@force_option
def check(**options: Any) -> int:
    """Check a real system's history for consistency anomalies.

    \b
    Example:  playground run raft-leader-crash --history history.jsonl
    and then: playground check history.jsonl

    FILE is a history file, a test directory in a Jepsen store, or "-" for standard input.

    Supports EDN, JSON and log files from Jepsen, Knossos, Elle, Porcupine and Maelstrom, as well as files written by
    `run --history`.

    Exit codes: 0 if all histories are valid, 1 if a history has a violation, 2 for invalid input, 3 if a result is
    undecided or there is nothing to check.
    """
    from playground.cli.handlers.check import check_files

    return check_files(**options)
