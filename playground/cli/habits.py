"""The options that are spelled alike in every command: `--json`, `--force` and `--time`."""

import re
from collections.abc import Callable
from typing import Any

import click

from playground.io import BadInput, brief

Decorator = Callable[[Callable[..., Any]], Callable[..., Any]]

STANDARD_OUTPUT = "-"
UNITS = {"us": 0.000_001, "ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3_600, "d": 86_400}


force_option = click.option(
    "--force", is_flag=True, help="Overwrite an output file even if it was edited, or the playground did not write it."
)


def json_option(what: str) -> Decorator:
    """`--json` for a command that can also write the JSON to a file. Without a file, the command gets `-`."""
    text = f"Print {what} as JSON, or write it to FILE."
    return click.option("--json", is_flag=False, flag_value=STANDARD_OUTPUT, metavar="[FILE]", help=text)


def _scenarios(context: click.Context, argument: click.Parameter, names: tuple[str, ...]) -> tuple[str, ...]:
    if names or context.resilient_parsing:
        return names
    # In `run --json NAME`, Click has taken the only scenario for the option's file.
    taken = context.params.get("json")
    if not isinstance(taken, str) or taken == STANDARD_OUTPUT or taken.endswith(".json"):
        raise click.MissingParameter(ctx=context, param=argument)
    context.params["json"] = STANDARD_OUTPUT
    return (taken,)


scenarios_argument = click.argument("scenarios", nargs=-1, callback=_scenarios, metavar="NAME|FILE...")
"""One scenario or more, for a command with `json_option`."""


def read_seconds(text: str) -> float:
    """A length of wall time such as `90s`, `10m` or `1h30m`. Raises BadInput."""
    part = r"([0-9]{1,9}(?:\.[0-9]{1,9})?) ?(us|ms|s|min|m|h|d) ?"
    seconds: float = sum(float(number) * UNITS[unit] for number, unit in re.findall(part, text))
    if not seconds or not re.fullmatch(f"(?:{part})+", text):
        raise BadInput(f'invalid --time "{brief(text)}"; expected a positive duration such as 90s, 10min or 2h')
    return seconds


def time_option(parameter: str, help: str, default: float | None = None) -> Decorator:
    """`--time`, which the command gets in seconds as `parameter`."""

    def in_seconds(context: click.Context, option: click.Parameter, time: str | None) -> float | None:
        return default if time is None or context.resilient_parsing else read_seconds(time)

    return click.option("--time", parameter, metavar="TIME", help=help, callback=in_seconds)
