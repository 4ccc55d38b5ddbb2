"""The command `explore`. As in `main`, modules are imported only when they are needed."""

from typing import Any

import click
from click.core import ParameterSource

from playground.cli.commands import PLANT, a_seed
from playground.cli.habits import force_option, time_option
from playground.cli.node_options import NODE_SECTION, node_options
from playground.cli.sections import Sectioned
from playground.io import MOST_JOBS, BadInput, as_argument, say

OF_MODELS = ("states", "memory", "crashes", "timeouts", "tick", "plant")
OF_CLASSES = ("steps", "seed", "jobs", "verbose", "varied")


EXPLORE_SECTIONS = {
    "Common options": "--time --save --force --json",
    "Node search": "--steps --seed --jobs --verbose",
    "Model checking": "--states --memory --crashes --timeouts --tick --plant",
    **NODE_SECTION,
}


@click.command(cls=Sectioned, sections=EXPLORE_SECTIONS)
@click.argument("model", required=False, metavar="[MODEL|FILE.py]")
@click.option(
    "--steps",
    type=click.IntRange(1, 10**15),
    metavar="N",
    help="Maximum number of steps when searching a node (default: 200000, or unlimited with --time).",
)
@click.option("--seed", type=a_seed, metavar="N", help="Random seed for searching a node (default: 1).")
@click.option(
    "--jobs",
    type=click.IntRange(1, MOST_JOBS),
    metavar="N",
    help="Number of worker processes for searching a node (default: one per CPU core).",
)
@click.option("-v", "--verbose", is_flag=True, help="Print every step of a node's failure trace, even if it is long.")
@click.option(
    "--states", type=click.IntRange(1), default=100_000_000, help="Maximum number of model states to explore."
)
@click.option("--memory", type=click.IntRange(1), default=2_000, help="Memory limit for model checking, in megabytes.")
@time_option(
    "limit",
    "Approximate time limit, such as 90s (default: none). Measured in CPU time, or in wall-clock time for a program.",
)
@click.option(
    "--crashes",
    type=click.IntRange(0, 100),
    help="Maximum number of crashes per execution (default: set by the model).",
)
@click.option(
    "--timeouts",
    type=click.IntRange(0, 100),
    help="Maximum number of timeouts per execution (default: set by the model).",
)
@click.option(
    "--tick",
    metavar="TIME",
    help="Time step for model checking, such as 50ms, or 0s to ignore time (default: set by the model).",
)
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option(
    "--save", metavar="FILE", help="Save the counterexample as a recording, or as a scenario if FILE ends in .toml."
)
@force_option
@click.option("--json", is_flag=True, help="Print the output as JSON.")
@node_options
def explore(model: str | None, **options: Any) -> int:
    """Search your own node for bugs, or model-check a small cluster.

    Given FILE.py, or a scenario with --node FILE.py, tests the node in thousands of short randomized runs. Any failure
    is minimized, reproduced in the simulator, printed step by step and saved.

    Given a MODEL, explores every ordering of events. Models run the same code as the simulator, and counterexamples are
    always as short as possible. Run without arguments to list the models.

    Exit codes for a node: 0 if no failure is found, 1 if a failure is found, 3 if there was nothing to check.

    Exit codes for a model: 0 if the result is as expected (some models are deliberately broken), 1 if it is not, 3 if a
    limit was reached.
    """
    from playground.cli.handlers.explore import Options, explore_class, explore_model
    from playground.config import OPTIONS
    from playground.experiments.model_checking import list_text

    node = OPTIONS.get().node
    if model is None and not node:
        say(list_text())
        return 0
    if model is None:
        raise BadInput(f"pass the file without --node: playground explore {as_argument(node)}")
    is_class = bool(node) or model.lower().endswith(".py")
    context = click.get_current_context()
    for name in OF_MODELS if is_class else OF_CLASSES:
        if context.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            right, wrong = ("a model", "your own class") if is_class else ("your own class", "a model")
            raise BadInput(f"--{'with' if name == 'varied' else name} applies only to {right}, not to {wrong}")
    return (explore_class if is_class else explore_model)(model, Options(**options))
