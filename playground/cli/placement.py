"""The command `playground placement`. As in `cli`, modules are imported only when they are needed."""

from __future__ import annotations

import click

from playground.cli.habits import json_option

MOST_NODES = 1_000
MOST_KEYS = 10_000_000


@click.command()
@click.option(
    "--nodes", type=click.IntRange(1, MOST_NODES), default=10, show_default=True, help="Nodes before the change."
)
@click.option("--add", type=click.IntRange(0, MOST_NODES), help="Nodes that join; by default 1, or 0 with --remove.")
@click.option(
    "--remove", type=click.IntRange(0), default=0, metavar="K", help="The first K nodes leave before others join."
)
@click.option("--keys", type=click.IntRange(1, MOST_KEYS), default=100_000, show_default=True, help="Number of keys.")
@click.option("--strategy", "strategies", multiple=True, metavar="NAME", help="Only this strategy; may be repeated.")
@click.option(
    "--virtual-nodes",
    type=click.IntRange(1, 1_000),
    default=64,
    show_default=True,
    help="Tokens of each node on the ring.",
)
@click.option("--hash", default="blake2b", show_default=True, help="blake2b, md5, murmur3, fnv1a or crc32.")
@click.option(
    "--load-bound",
    type=float,
    default=1.25,
    show_default=True,
    metavar="C",
    help="The largest load in bounded-ring, C times the mean.",
)
@click.option("--plot", is_flag=True, help="Draw the keys that moved and the load of each node.")
@json_option("the table")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
def placement(
    nodes: int,
    add: int | None,
    remove: int,
    keys: int,
    strategies: tuple[str, ...],
    virtual_nodes: int,
    hash: str,
    load_bound: float,
    plot: bool,
    json: str | None,
    force: bool,
) -> None:
    """Compare consistent hashing with other ways to place keys.

    Compares a hash ring (with virtual nodes, with and without bounded loads), ketama, rendezvous hashing, jump hash and
    Maglev with hash mod N. Each places the same keys before and after nodes join and leave. The table shows
    how many keys moved, how even the loads are, and what a lookup costs.

    Example: playground placement --nodes 10 --add 1 --strategy modulo --strategy ring --plot
    """
    from playground.cli.handlers.placement import compare
    from playground.search.placement.comparison import Question

    coming = (0 if remove else 1) if add is None else add
    compare(Question(nodes, coming, remove, keys, virtual_nodes, hash, load_bound), strategies, plot, json, force)
