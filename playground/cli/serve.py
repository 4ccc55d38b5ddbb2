"""The command `playground serve`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import a_seed
from playground.io.ranges import NODES


@click.command()
@click.argument("what", nargs=-1, metavar="[SYSTEM...|NAME|FILE]")
@click.option("--headless", is_flag=True, help="No screen; commands are read from standard input.")
@click.option("--nodes", type=click.IntRange(1, int(NODES.most)), help="Number of servers; 3 by default.")
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="A setting, as in raft.reads=local.")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed of all random numbers.")
@click.option("--host", default="127.0.0.1", show_default=True, metavar="ADDRESS", help="Where to listen.")
@click.option(
    "--port", type=click.IntRange(0, 65_535), help="The first port; 0 for any. By default each protocol's usual one."
)
@click.option("--for", "duration", metavar="TIME", help='End after this time, such as "30s". Implies --headless.')
@click.option("--json", is_flag=True, help="Print the ports and the report as a JSON line each. Implies --headless.")
@click.option("--save", metavar="FILE", help="Save the run, for `playground replay`.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--force", is_flag=True, help="Overwrite files that this command did not write.")
@click.option("--verbose", "-v", is_flag=True, help="Report every check, not only those that fail.")
def serve(what: tuple[str, ...], **options: Any) -> int:
    """Open ports for real Redis, Kafka and ZooKeeper clients.

    Every server gets a port: Redis' protocol for raft, paxos, ring and primary_backup, Kafka's for broker, ZooKeeper's
    for keeper. Name systems, or a scenario, whose steps then happen in real time. Leaving the screen, or Ctrl-C without
    one, ends the run and judges it. Exit code 0 if all checks hold, 1 if one fails.
    """
    from playground.cli.handlers.serve import Options, serve_cluster

    return serve_cluster(what, Options(**options))
