"""The command `playground check`."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.habits import former_name, time_option

MODELS = """\b
Models:
  registers     kv, register, cas-register, append, multi-register,
                session, siblings
  transactions  list-append, rw-register, bank, long-fork
  collections   set, set-full, broadcast, queue, total-queue, fifo-queue
  locks         mutex, fencing-lock, fencing-lease
  others        counter, pn-counter, unique-ids, echo, kafka
The names of Maelstrom's workloads, such as lin-kv, work too.
Your own model is a Python file with init() and step(state, op)."""


@click.command(epilog=MODELS)
@click.argument("files", nargs=-1, required=True, metavar="FILE...")
@click.option(
    "--model", "-m", metavar="NAME", help="A built-in model, or FILE.py. Guessed from the operations by default."
)
@click.option("--initial", metavar="VALUE", help="What registers and counters start with, in JSON or EDN.")
@click.option("--key", "keys", multiple=True, metavar="KEY", help="Check only this key; may be repeated.")
@click.option("--service", metavar="NAME", help="Check only the operations on this service.")
@click.option(
    "--consistency",
    metavar="NAME",
    help="What transactions guarantee, such as snapshot-isolation; strict-serializable by default.",
)
@click.option(
    "--assume",
    multiple=True,
    metavar="NAME",
    help="For rw-register: wfr-keys, sequential-keys, linearizable-keys or complete-history. For kafka: rebalances. "
    "May be repeated.",
)
@click.option("--ignore-nil-reads", is_flag=True, help="Accept a read of nil at any time, as Knossos does.")
@click.option("--ignore-write-results", is_flag=True, help="Disregard the value in the completion of a write.")
@click.option("--total-amount", type=int, metavar="NUMBER", help="For bank: the sum of all balances.")
@click.option("--allow-negative-balances", is_flag=True, help="For bank: accounts may be overdrawn.")
@click.option(
    "--order",
    type=click.Choice(["file", "time", "index"]),
    help="Sort the events by their time or index, or take them as they are in the file even if these run backwards.",
)
@time_option(
    "timeout", "Give up after this time, such as 90s, not after so many steps.", former_name("--timeout", float)
)
@click.option("--fail-fast", is_flag=True, help="Stop at the first key and the first file with a violation.")
@click.option("--quiet", "-q", is_flag=True, help="Print only the verdict, as soon as it is certain.")
@click.option("--json", is_flag=True, help="Print JSON, one line for each file.")
@click.option("--svg", metavar="FILE", help="Draw the operations of the violation as SVG.")
@click.option("--html", metavar="FILE", help="Write the verdict and the drawing as a page.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
def check(**options: Any) -> int:
    """Check a real system's history for consistency anomalies.

    \b
    Example:  playground run raft-leader-crash --history history.jsonl
    and then: playground check history.jsonl

    Reads the EDN, JSON and logs of Jepsen, Knossos, Elle, Porcupine and Maelstrom, and the files of `run --history`.
    FILE may be a test's folder in Jepsen's store, or - for standard input. Exit code 0 if all are valid, 1 if one is
    not, 2 for bad input, 3 if one could not be decided or has nothing to check.
    """
    from playground.cli.handlers.check import check_files

    return check_files(**options)
