"""The command `explore`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import Any

import click
from click.core import ParameterSource

from playground.cli.commands import PLANT, a_seed
from playground.cli.habits import former_name, time_option
from playground.cli.node_options import node_options
from playground.io.errors import BadInput
from playground.io.escaping import as_argument
from playground.io.ranges import MOST_JOBS
from playground.io.terminal import say

OF_MODELS = ("states", "memory", "crashes", "timeouts", "tick", "plant")
OF_CLASSES = ("steps", "seed", "jobs", "verbose", "varied")


@click.command()
@click.argument("model", required=False, metavar="[MODEL|FILE.py]")
@click.option(
    "--steps", type=click.IntRange(1, 10**15), metavar="N", help="For a node: stop after N steps, not 200,000."
)
@click.option("--seed", type=a_seed, metavar="NUMBER", help="For a node: try other runs than those of seed 1.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), metavar="N", help="For a node: processes, not one per core.")
@click.option("-v", "--verbose", is_flag=True, help="For a node: print every step of a long run.")
@click.option("--states", type=click.IntRange(1), default=100_000_000, help="Stop after this many states.")
@click.option("--memory", type=click.IntRange(1), default=2_000, show_default=True, help="Stop at this many megabytes.")
@time_option(
    "limit",
    "Stop after about this long, such as 90s: processor time, or real time for a program.",
    former_name("--limit", click.IntRange(1)),
)
@click.option("--crashes", type=click.IntRange(0, 100), help="The most crashes; by default the model's.")
@click.option("--timeouts", type=click.IntRange(0, 100), help="The most timeouts; by default the model's.")
@click.option("--tick", metavar="TIME", help='Let time advance in steps such as "50ms"; "0s" ignores time.')
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option("--save", metavar="FILE", help="Save the counterexample for replay, or as a scenario if FILE.toml.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--json", is_flag=True, help="Print JSON.")
@node_options
def explore(model: str | None, **options: Any) -> int:
    """Search your own node for bugs, or model-check a small cluster.

    FILE.py, or a scenario with --node FILE.py, gets thousands of short random runs. A failure is shrunk, repeated in
    the simulator, shown step by step and saved. Exit code 0 if there is none, 1 if there is one, 3 if the checks saw
    nothing.

    For a MODEL, every order of events is tried; without an argument, the models are listed. They run the same code as
    the simulator, and a counterexample is always a shortest one. Exit code 0 if the result is what the model expects
    (some are broken on purpose), 1 if not, 3 if a limit was reached.
    """
    from playground.cli.handlers.explore import Options, explore_class, explore_model
    from playground.search.model_checking.catalogue import list_text
    from playground.session.own_code import OPTIONS

    node = OPTIONS.get().node
    if model is None and not node:
        say(list_text())
        return 0
    if model is None:
        raise BadInput(f"name the file without --node: playground explore {as_argument(node)}")
    is_class = bool(node) or model.lower().endswith(".py")
    context = click.get_current_context()
    for name in OF_MODELS if is_class else OF_CLASSES:
        if context.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            right, wrong = ("a model", "your own class") if is_class else ("your own class", "a model")
            raise BadInput(f"--{'with' if name == 'varied' else name} is for {right}, not for {wrong}")
    return (explore_class if is_class else explore_model)(model, Options(**options))
