"""The command `explore`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import PLANT
from playground.io.terminal import say


@click.command()
@click.argument("model", required=False)
@click.option("--states", type=click.IntRange(1), default=100_000_000, help="Stop after this many states.")
@click.option("--memory", type=click.IntRange(1), default=2_000, show_default=True, help="Stop at this many megabytes.")
@click.option("--limit", type=click.IntRange(1), help="Stop after this many seconds of processor time.")
@click.option("--crashes", type=click.IntRange(0, 100), help="The most crashes; by default the model's.")
@click.option("--timeouts", type=click.IntRange(0, 100), help="The most timeouts; by default the model's.")
@click.option("--tick", metavar="TIME", help='Let time advance in steps such as "50ms"; "0s" ignores time.')
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option("--save", metavar="FILE", help="Save the counterexample for replay, or as a scenario if FILE.toml.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--json", is_flag=True, help="Print JSON.")
def explore(model: str | None, **options: Any) -> int:
    """Model-check a small cluster: try every order of events.

    Without a MODEL, it lists the models. They run the same code as the simulator, and a counterexample is always a
    shortest one. Exit code 0 if the result is what the model expects (some are broken on purpose), 1 if not, 3 if a
    limit was reached.
    """
    from playground.cli.handlers.explore import Options, explore_model
    from playground.search.model_checking.catalogue import list_text

    if model is None:
        say(list_text())
        return 0
    return explore_model(model, Options(**options))
