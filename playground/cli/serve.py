"""The command `playground serve`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import a_seed
from playground.io.ranges import NODES


class WithProgram(click.Command):
    """What follows `--` is the user's program. Click alone would mix its words with the names of systems."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        end = args.index("--") if "--" in args else len(args)
        rest = super().parse_args(ctx, args[:end])
        ctx.params["program"] = tuple(args[end + 1 :]) if end < len(args) else None
        return rest


@click.command(cls=WithProgram)
@click.argument("what", nargs=-1, metavar="[SYSTEM...|NAME|FILE] [-- COMMAND...]")
@click.option("--headless", is_flag=True, help="No screen; commands are read from standard input.")
@click.option("--nodes", type=click.IntRange(1, int(NODES.most)), help="Number of servers; 3 by default.")
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="A setting, as in raft.reads=local.")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed of all random numbers.")
@click.option("--chaos", metavar="PROFILE", help="Inject random faults, such as leaders, once a client connects.")
@click.option("--chaos-for", metavar="TIME", help='End the random faults after this time, such as "20s".')
@click.option("--real-timings", is_flag=True, help="Use Kafka's and ZooKeeper's own timeouts, not a tenth of them.")
@click.option("--allow", multiple=True, metavar="CHECK", help="Let this check fail.")
@click.option(
    "--control-port", type=click.IntRange(0, 65_535), default=0, help="The control API's port; by default any."
)
@click.option("--host", default="127.0.0.1", show_default=True, metavar="ADDRESS", help="Where to listen.")
@click.option(
    "--port",
    type=click.IntRange(0, 65_535),
    help="The first port; 0 for any. By default each protocol's usual one, or any with a COMMAND.",
)
@click.option("--time", metavar="TIME", help="End after this time, such as 30s. Implies --headless.")
@click.option("--for", "duration", hidden=True, help="What a release called --time.")
@click.option("--json", is_flag=True, help="Print the ports and the report as a JSON line each. Implies --headless.")
@click.option("--save", metavar="FILE", help="Save the run, for `playground replay`.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--verbose", "-v", is_flag=True, help="Report every check and all statistics.")
def serve(what: tuple[str, ...], time: str | None = None, **options: Any) -> int:
    """Run a cluster for real Kafka, ZooKeeper and Redis clients.

    Example: playground serve kafka --nodes 3

    Every simulated server gets a port. SYSTEM is kafka (or broker), zookeeper (or keeper), redis, or a system that
    speaks the Redis protocol: raft, paxos, ring or primary_backup. With a scenario instead, its steps happen in real
    time. When you leave the screen or press Ctrl-C, the run is checked. Exit code 0 if all checks pass, 1 if one fails
    or a script gave a wrong command, 3 if no request has succeeded or --chaos has injected no fault.

    A COMMAND after -- is run with the addresses in its environment, and the run ends with it. The exit code is
    then also 1 if it fails, or if no client has connected.
    """
    from playground.cli.handlers.serve import Options, serve_cluster

    if time is not None:
        options["duration"] = time
    return serve_cluster(what, Options(**options))
