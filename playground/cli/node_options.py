"""The options with which a command runs a person's own code."""

from collections.abc import Callable
from contextlib import nullcontext
from functools import wraps
from typing import Any

import click

from playground.io import BadInput, brief, withheld_line

NODE_SECTION = {"Your own servers": "--node --with --real-time --lockstep --sandbox"}
"""The help section for `node_options`."""

lockstep_option = click.option(
    "--lockstep",
    is_flag=True,
    help="Pause simulated time while a real-time program is busy, to make runs reproducible.",
)
with_option = click.option(
    "--with",
    "varied",
    multiple=True,
    metavar="KEY=VALUE,...",
    help="Override Maelstrom workload parameters, such as nodes, rate, time, latency, faults or cas.",
)
real_time_option = click.option(
    "--real-time",
    is_flag=True,
    help="Run a Python program as a regular process in real time instead of simulated time.",
)


def node_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add them to a command. It gets no parameters for them: `scenario.load` applies them."""

    @click.option(
        "--node", metavar="COMMAND|FILE.py", help="Run your own Maelstrom program or Python class as the servers."
    )
    @click.option(
        "--sandbox",
        is_flag=True,
        help="Run the class given with --node in the grader's sandbox. Any other program needs confirmation.",
    )
    @real_time_option
    @lockstep_option
    @with_option
    @wraps(command)
    def with_options(
        *arguments: Any,
        node: str | None,
        sandbox: bool,
        lockstep: bool,
        real_time: bool,
        varied: tuple[str, ...],
        **others: Any,
    ) -> Any:
        if node is None and not (sandbox or lockstep or real_time or varied):
            return command(*arguments, **others)
        from playground.config import OPTIONS, NodeOptions, sandboxed

        if node == "" or ((sandbox or lockstep) and node is None):
            raise BadInput('specify your program with --node, as in --node "python3 my_node.py"')
        if node is not None and node.isdecimal():
            raise BadInput(_number_for_a_program(node))
        before = OPTIONS.set(NodeOptions(withheld_line(node or ""), lockstep, ",".join(varied), real_time))
        try:
            with sandboxed() if sandbox else nullcontext():
                return command(*arguments, **others)
        finally:
            OPTIONS.reset(before)

    return with_options


def _number_for_a_program(number: str) -> str:
    """Explain that `--node` takes no number, and suggest `--nodes` if the current command has that option."""
    problem = f"--node expects a program, not the number {brief(number)}"
    parameters = click.get_current_context().command.params
    if any("--nodes" in parameter.opts for parameter in parameters):
        return f"{problem}; did you mean: --nodes {brief(number)}"
    return problem
