"""What the groups of commands have in common: the order of their commands, the error for an unknown one, and limits."""

import sys
from collections.abc import Callable
from functools import wraps
from typing import Any

import click

from playground.cli.sections import Rows, Sectioned
from playground.io import MOST_JOBS, NODES, WHOLE, BadInput, nearest


class Seed(click.types.IntParamType):
    """A number of 64 bits. With `click.IntRange`, every help text would spend a line on these bounds."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        number: int = super().convert(value, param, ctx)
        if not WHOLE.least <= number <= WHOLE.most:
            self.fail(f"{number} is out of range for a 64-bit seed.", param, ctx)
        return number


a_seed = Seed()


RUN = (
    "Specify a run as a scenario name or file, SCENARIO@SEED[:PROFILE], a recording created with --save, or "
    "the output of `playground share`."
)
PLANT = "Inject a known bug into the system. Run `playground museum` to list the bugs."


KNOWN = "Treat failures whose cause contains TEXT as known issues, which are counted but do not stop the search."
PROFILE = "Inject random faults from this profile, such as swarm, leaders or partitions."
FAULT_PROFILES = """\b
Fault profiles:
  swarm        A different mix of faults and settings for each seed
  uniform      The same mix of faults for every seed
  calm         Message delays, duplicates and reordering only
  leaders      Faults that target the leader
  partitions   Network partitions
  disks        Power loss and disk faults
  clocks       Clock drift and clock jumps
  clients      Client crashes, pauses and partitions
  membership   Membership changes during faults
  rounds       Faults that interrupt recovery from the previous fault
  recovery     Restarts that remove redundancy and expose data loss
  outages      Outages that last longer than the timeouts
  retries      Faults timed to coincide with client retries
  programs     Faults that target your own programs
  blackouts    Like programs, plus multi-server outages, races and
               randomized settings
  deployments  Like blackouts, plus SIGTERM
  consumers    Like deployments, plus kills just after an offset commit
  sinks        Like consumers, with power loss just after an offset commit
  leases       Pauses that last until a lock holder's lease expires
  peers        Faults for a cluster of your own programs
  responses    Like peers, plus lost responses and late retries

Append profile options after a comma, as in --profile swarm,fixed=nodes."""


def _plant(context: click.Context, option: click.Parameter, name: str | None) -> None:
    if name is not None and not context.resilient_parsing:
        from playground.system_api import with_bug

        context.find_root().with_resource(with_bug(name))
        context.meta["plant"] = name


def plant_option() -> str:
    """The option `plantable` as it was given, for a command that repeats this one; usually empty."""
    context = click.get_current_context(silent=True)
    return f" --plant {context.meta['plant']}" if context and "plant" in context.meta else ""


plantable = click.option("--plant", metavar="BUG", help=PLANT, expose_value=False, callback=_plant)
"""Plants a bug in this process for as long as the command runs."""


class Commands(Sectioned, click.Group):
    """Commands in the order of this file. The error for an unknown one suggests the nearest."""

    command_class = Sectioned

    def command_sections(self, context: click.Context) -> dict[str, Rows]:
        return {
            "Commands": [(name, command.get_short_help_str(sys.maxsize)) for name, command in self.commands.items()]
        }

    def list_commands(self, context: click.Context) -> list[str]:
        """In the order of this file; Click sorts them by name."""
        return list(self.commands)

    def resolve_command(
        self, context: click.Context, arguments: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Raises BadInput for an unknown command."""
        name = arguments[0]
        if name not in self.commands and not name.startswith("-") and not context.resilient_parsing:
            hint = nearest(name, self.commands) or f"; valid commands: {', '.join(self.list_commands(context))}"
            raise BadInput(f'unknown command "{name}"{hint}')
        return super().resolve_command(context, arguments)


class RejectsRepeatedPatterns(Sectioned):
    """A command that rejects a repeated pattern option. Click would keep only the last one, and so drop a check."""

    def parse_args(self, context: click.Context, arguments: list[str]) -> list[str]:
        given = [] if context.resilient_parsing else self.make_parser(context).parse_args(list(arguments))[2]
        for option in dict.fromkeys(given):
            if option.metavar == "PATTERN" and not option.multiple and given.count(option) > 1:
                raise BadInput(f"{option.opts[0]} can be given only once; combine the patterns as 'one|other'")
        return super().parse_args(context, arguments)


unfair_option = click.option(
    "--unfair", is_flag=True, help="Allow faults to take down any number of servers, and check only safety properties."
)


def profile_of(profile: str | None, unfair: bool) -> str | None:
    """The options `--profile` and `--unfair` as one text."""
    return f"{profile or 'swarm'},unfair" if unfair else profile


jobs_option = click.option(
    "--jobs",
    type=click.IntRange(1, MOST_JOBS),
    metavar="N",
    help="Number of worker processes (default: one per CPU core).",
)
dask_option = click.option(
    "--dask",
    metavar="ADDRESS",
    help='Run on the Dask cluster at ADDRESS, such as tcp://host:8786. Use "local" to start one on this machine.',
)
use_option = click.option(
    "--use",
    metavar="CLUSTER",
    help='Cluster preset to start from. The "production" preset uses the real systems\' default settings.',
)


def noting_settings(context: click.Context, option: click.Parameter, settings: tuple[str, ...]) -> tuple[str, ...]:
    """Handle `--set` or `--compare`. A program that it names needs no consent, and its secrets are withheld."""
    if settings:
        from playground.io import withheld_setting
        from playground.io.consent import note_typed_settings

        settings = tuple(map(withheld_setting, settings))
        note_typed_settings(settings)
    return settings


settings_option = click.option(
    "--set",
    "settings",
    multiple=True,
    callback=noting_settings,
    metavar="KEY=VALUE",
    help="Override a cluster setting, such as nodes=3, ring.w=1 or broker.client.acks=1.",
)


def cluster_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add `--use`, `--nodes` and `--set` to a command, which gets all three as its `settings`."""

    @use_option
    @click.option(
        "--nodes",
        type=click.IntRange(1, int(NODES.most)),
        metavar="N",
        help="Number of nodes (shorthand for --set nodes=N).",
    )
    @settings_option
    @wraps(command)
    def with_settings(use: str | None, nodes: int | None, settings: tuple[str, ...], **others: Any) -> Any:
        short = [f"{key}={value}" for key, value in (("use", use), ("nodes", nodes)) if value is not None]
        return command(settings=(*short, *settings), **others)

    return with_settings
