"""The command `playground serve`. As in `main`, modules are imported only when they are needed."""

from typing import Any

import click

from playground.cli.commands import a_seed
from playground.cli.habits import force_option
from playground.cli.sections import Sectioned
from playground.io import NODES


class WithProgram(Sectioned):
    """What follows `--` is the user's program. Click alone would mix its words with the names of systems."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        end = args.index("--") if "--" in args else len(args)
        rest = super().parse_args(ctx, args[:end])
        ctx.params["program"] = tuple(args[end + 1 :]) if end < len(args) else None
        return rest


SERVE_SECTIONS = {
    "Common options": "--nodes --chaos --port --headless",
    "Cluster": "--set --seed --real-timings --time",
    "Faults and checks": "--chaos-for --allow",
    "Network": "--host --control-port",
    "Output": "--verbose --json --save --history --force",
}


@click.command(cls=WithProgram, sections=SERVE_SECTIONS)
@click.argument("what", nargs=-1, metavar="[SYSTEM...|NAME|FILE] [-- COMMAND...]")
@click.option("--headless", is_flag=True, help="Run without the dashboard and read commands from standard input.")
@click.option("--nodes", type=click.IntRange(1, int(NODES.most)), help="Number of servers (default: 3).")
@click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="KEY=VALUE",
    help="Override a cluster setting, such as raft.reads=local.",
)
@click.option("--seed", type=a_seed, metavar="N", help="Random seed (default: the scenario's seed, or 1).")
@click.option(
    "--chaos",
    metavar="PROFILE",
    help="Inject random faults from this profile, such as leaders, after the first client connects.",
)
@click.option(
    "--chaos-for",
    metavar="TIME",
    help="Stop injecting faults after TIME, such as 20s (default: no limit). Requires --chaos.",
)
@click.option(
    "--real-timings",
    is_flag=True,
    help="Use the real Kafka and ZooKeeper timeouts (default: one tenth of the real values).",
)
@click.option("--allow", multiple=True, metavar="CHECK", help="Allow this check to fail without failing the run.")
@click.option(
    "--control-port",
    type=click.IntRange(0, 65_535),
    default=0,
    help="Port for the control API (default: any free port).",
)
@click.option("--host", default="127.0.0.1", metavar="ADDRESS", help="IP address to listen on.")
@click.option(
    "--port",
    type=click.IntRange(0, 65_535),
    help="First port to listen on, or 0 for any free port (default: the protocol's standard port, or 0 if "
    "COMMAND is given).",
)
@click.option(
    "--time",
    "duration",
    metavar="TIME",
    help="Stop serving after TIME, such as 30s (default: no limit). Implies --headless.",
)
@click.option(
    "--json", is_flag=True, help="Print the ports and the final report as JSON, one line each. Implies --headless."
)
@click.option("--save", metavar="FILE", help="Save a recording of the run for `playground replay`.")
@click.option("--history", metavar="FILE", help="Write the history of client operations to FILE in JSON Lines format.")
@force_option
@click.option("--verbose", "-v", is_flag=True, help="Include all checks and statistics in the report.")
def serve(what: tuple[str, ...], **options: Any) -> int:
    """Run a cluster for real Kafka, ZooKeeper and Redis clients.

    Example: playground serve kafka --nodes 3

    SYSTEM is kafka (or broker), zookeeper (or keeper), redis, or a system served over the Redis protocol: raft, paxos,
    ring or primary_backup.

    Each simulated server listens on its own port. If you specify a scenario, its steps run in real time. The run is
    checked when you quit the dashboard or press Ctrl-C.

    If COMMAND is given after --, it runs with the server addresses in its environment, and the cluster stops when it
    exits.

    Exit codes: 0 if all checks pass, 1 if a check fails or a script sends an invalid command, 3 if no requests
    succeeded or --chaos injected no faults. With COMMAND, the exit code is also 1 if it fails or no client connects.
    """
    from playground.cli.handlers.serve import Options, serve_cluster

    return serve_cluster(what, Options(**options))
