"""What the groups of commands have in common: the order of their commands, the error for an unknown one, and limits."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any

import click

from playground.cli.sections import Sectioned
from playground.io.errors import BadInput, nearest
from playground.io.notices import warn
from playground.io.ranges import MOST_JOBS, NODES, WHOLE


class Seed(click.types.IntParamType):
    """A number of 64 bits. With `click.IntRange`, every help text would spend a line on these bounds."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        number: int = super().convert(value, param, ctx)
        if not WHOLE.least <= number <= WHOLE.most:
            self.fail(f"{number} is not in the range of a seed, which has 64 bits.", param, ctx)
        return number


a_seed = Seed()


RUN = "A run is a scenario, SCENARIO@SEED[:PROFILE], a file from --save, or a line from `playground share`."
PLANT = 'Run with this bug planted in the system; "playground museum" lists them.'


KNOWN = "Go on past failures whose cause contains this text, and only count them."
PROFILE = (
    "Inject random faults: leaders, partitions, disks, clocks, clients, membership, calm (only delays and duplicates), "
    "rounds (each fault interrupts the recovery from the last), "
    "recovery (restarts that remove redundancy), outages (longer than the timeouts), retries (aimed at clients), "
    "programs (aimed at your programs), blackouts (the same, with several servers down, races and varied settings), "
    "deployments (the same, with SIGTERM), consumers (the same, with kills just after a commit), "
    "peers (for a cluster of programs), "
    "uniform (one mix for all seeds) or swarm (each seed picks its own mix and settings). "
    "Options follow after a comma, as in swarm,fixed=nodes."
)


def _plant(context: click.Context, option: click.Parameter, name: str | None) -> None:
    if name is not None and not context.resilient_parsing:
        from playground.session.planted_bugs.catalogue import with_bug

        context.find_root().with_resource(with_bug(name))
        context.meta["plant"] = name


def planting() -> str:
    """The option `plantable` as it was given, for a command that repeats this one; usually empty."""
    context = click.get_current_context(silent=True)
    return f" --plant {context.meta['plant']}" if context and "plant" in context.meta else ""


plantable = click.option("--plant", metavar="BUG", help=PLANT, expose_value=False, callback=_plant)
"""Plants a bug in this process for as long as the command runs."""


class Commands(click.Group):
    """Commands in the order of this file. The error for an unknown one suggests the nearest."""

    def list_commands(self, context: click.Context) -> list[str]:
        """In the order of this file; Click sorts them by name."""
        return list(self.commands)

    def resolve_command(
        self, context: click.Context, arguments: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Raises BadInput for an unknown command."""
        name = arguments[0]
        if name not in self.commands and not name.startswith("-") and not context.resilient_parsing:
            hint = nearest(name, self.commands) or f"; there are {', '.join(self.list_commands(context))}"
            raise BadInput(f'there is no command "{name}"{hint}')
        return super().resolve_command(context, arguments)


class WarnsOfRepeats(Sectioned):
    """Of an option that is given twice, the last counts. For a pattern, that drops a check, which deserves a word."""

    def parse_args(self, context: click.Context, arguments: list[str]) -> list[str]:
        given = [] if context.resilient_parsing else self.make_parser(context).parse_args(list(arguments))[2]
        for option in dict.fromkeys(given):
            if option.metavar == "PATTERN" and not option.multiple and given.count(option) > 1:
                warn(f"{option.opts[0]} is given twice, and only the last counts; join them, as in 'one|other'")
        return super().parse_args(context, arguments)


unfair_option = click.option("--unfair", is_flag=True, help="Let faults stop any number of servers; check only safety.")


def profile_of(profile: str | None, unfair: bool) -> str | None:
    """The options `--profile` and `--unfair` as one text."""
    return f"{profile or 'swarm'},unfair" if unfair else profile


jobs_option = click.option(
    "--jobs", type=click.IntRange(1, MOST_JOBS), metavar="N", help="Processes; by default one for each core."
)
dask_option = click.option(
    "--dask", metavar="ADDRESS", help="Use a Dask cluster: tcp://host:8786, or local for a new one here."
)
use_option = click.option(
    "--use", metavar="CLUSTER", help="Start from this cluster: production has the real systems' defaults."
)
settings_option = click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="KEY=VALUE",
    help="Change a setting of the cluster, as in nodes=3, ring.w=1 or broker.client.acks=1.",
)


def cluster_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add `--use`, `--nodes` and `--set` to a command, which gets all three as its `settings`."""

    @use_option
    @click.option("--nodes", type=click.IntRange(1, int(NODES.most)), metavar="N", help="Short for --set nodes=N.")
    @settings_option
    @wraps(command)
    def with_settings(use: str | None, nodes: int | None, settings: tuple[str, ...], **others: Any) -> Any:
        short = [f"{key}={value}" for key, value in (("use", use), ("nodes", nodes)) if value is not None]
        return command(settings=(*short, *settings), **others)

    return with_settings
