"""The command `explore`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import PLANT
from playground.io.terminal import say


@click.command()
@click.argument("model", required=False)
@click.option("--states", type=click.IntRange(1), default=100_000_000, help="Stop after this many.")
@click.option("--memory", type=click.IntRange(1), default=2_000, show_default=True, help="Stop at so many megabytes.")
@click.option("--limit", type=click.IntRange(1), help="Stop after this many seconds of processor time.")
@click.option("--crashes", type=click.IntRange(0, 100), help="The most crashes; by default the model's.")
@click.option("--timeouts", type=click.IntRange(0, 100), help="How often timers may run out; by default the model's.")
@click.option("--tick", metavar="TIME", help='Discrete time, in units like "50ms"; "0s" is untimed.')
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option("--save", metavar="FILE", help="Save a violation as a recording, or FILE.toml as a scenario.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--json", is_flag=True, help="Print JSON.")
def explore(model: str | None, **options: Any) -> int:
    """Search all states of a small world, or list these worlds.

    The machines are those of the playground. The first violation found is one with the fewest steps. Exit code 0 if the
    model does what it is there to show, 1 if not, 3 if a limit was reached.
    """
    from playground.cli.handlers.explore import Options, explore_model
    from playground.search.model_checking.catalogue import list_text

    if model is None:
        say(list_text())
        return 0
    return explore_model(model, Options(**options))
