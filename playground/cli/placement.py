"""The command `playground placement`. As in `cli`, modules are imported only when they are needed."""

import click

from playground.cli.habits import force_option, json_option
from playground.cli.sections import Sectioned

MOST_NODES = 1_000
MOST_KEYS = 10_000_000


PLACEMENT_SECTIONS = {
    "Common options": "--nodes --add --remove --strategy --plot",
    "Hashing": "--keys --virtual-nodes --hash --load-bound",
    "Output": "--json --force",
}


@click.command(cls=Sectioned, sections=PLACEMENT_SECTIONS)
@click.option("--nodes", type=click.IntRange(1, MOST_NODES), default=10, help="Initial number of nodes.")
@click.option(
    "--add", type=click.IntRange(0, MOST_NODES), help="Number of nodes to add (default: 1, or 0 with --remove)."
)
@click.option(
    "--remove", type=click.IntRange(0), default=0, metavar="K", help="Remove the first K nodes before adding any."
)
@click.option("--keys", type=click.IntRange(1, MOST_KEYS), default=100_000, help="Number of keys to place.")
@click.option(
    "--strategy",
    "strategies",
    multiple=True,
    metavar="NAME",
    help="Strategy to include: modulo, ring, bounded-ring, ketama, rendezvous, jump or maglev (default: all).",
)
@click.option(
    "--virtual-nodes",
    type=click.IntRange(1, 1_000),
    default=64,
    help="Number of virtual nodes (tokens) per node on the ring.",
)
@click.option("--hash", default="blake2b", metavar="NAME", help="Hash function: blake2b, md5, murmur3, fnv1a or crc32.")
@click.option(
    "--load-bound",
    type=float,
    default=1.25,
    metavar="C",
    help="Maximum load per node for the bounded-ring strategy, as a multiple of the mean.",
)
@click.option("--plot", is_flag=True, help="Plot key movement and per-node load.")
@json_option("the table")
@force_option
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
    """Compare consistent hashing with other key placement strategies.

    Example: playground placement --strategy modulo --strategy ring --plot

    Compares hash mod N with a hash ring (using virtual nodes, with and without bounded loads), ketama, rendezvous
    hashing, jump hash and Maglev. Each strategy places the same keys before and after a membership change. The table
    shows how many keys moved, how evenly the load is distributed, and the cost of a lookup.
    """
    from playground.cli.handlers.placement import compare
    from playground.experiments.placement import Question

    coming = (0 if remove else 1) if add is None else add
    compare(Question(nodes, coming, remove, keys, virtual_nodes, hash, load_bound), strategies, plot, json, force)
