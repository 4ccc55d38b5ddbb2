"""What the groups of commands have in common: the order of their commands, the error for an unknown one, and limits."""

from __future__ import annotations

import click

from playground.io.errors import BadInput, nearest
from playground.io.ranges import WHOLE

a_seed = click.IntRange(int(WHOLE.least), int(WHOLE.most))


RUN = "A run is a scenario, SCENARIO@SEED[:PROFILE], the file of a recording, or a line of `playground share`."
PLANT = 'Plant a bug first; "playground museum" lists them.'


PROFILE = (
    "The storm: swarm, calm, leaders, partitions, disks, clocks, clients, membership or uniform, "
    "perhaps with options, as in swarm,fixed=nodes."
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
            hint = nearest(name, self.commands) or f"; there are {', '.join(self.commands)}"
            raise BadInput(f'there is no command "{name}"{hint}')
        return super().resolve_command(context, arguments)


unfair_option = click.option("--unfair", is_flag=True, help="Put any number of servers out; judge only safety.")


def profile_of(profile: str | None, unfair: bool) -> str | None:
    """The options `--profile` and `--unfair` as one text."""
    return f"{profile or 'swarm'},unfair" if unfair else profile
