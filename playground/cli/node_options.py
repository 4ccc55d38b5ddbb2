"""The options with which a command runs a person's own code."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any

import click

from playground.io.errors import BadInput

lockstep_option = click.option(
    "--lockstep", is_flag=True, help="Pause simulated time while a program in real time works, so that runs repeat."
)
with_option = click.option(
    "--with",
    "varied",
    multiple=True,
    metavar="KEY=VALUE,...",
    help="Change a Maelstrom workload: nodes, rate, time, latency, faults, cas and more.",
)
real_time_option = click.option(
    "--real-time", is_flag=True, help="Run a program in Python as an ordinary process, and not in virtual time."
)


def node_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add them to a command. It gets no parameters for them: `scenario.load` applies them."""

    @click.option(
        "--node", metavar="COMMAND|FILE.py", help="Run your own servers: a Maelstrom program or a Python class."
    )
    @real_time_option
    @lockstep_option
    @with_option
    @wraps(command)
    def with_options(
        *arguments: Any, node: str | None, lockstep: bool, real_time: bool, varied: tuple[str, ...], **others: Any
    ) -> Any:
        if node is None and not (lockstep or real_time or varied):
            return command(*arguments, **others)
        from playground.session.own_code import OPTIONS, NodeOptions

        if node == "" or (lockstep and node is None):
            raise BadInput('name your program with --node, as in --node "python3 my_node.py"')
        before = OPTIONS.set(NodeOptions(node or "", lockstep, ",".join(varied), real_time))
        try:
            return command(*arguments, **others)
        finally:
            OPTIONS.reset(before)

    return with_options
