"""The entries of a program's `env`, which are `NAME=VALUE`, or a `NAME` whose value comes from the environment.

A value from `playground test --env` may be a secret, so the files and commands of a failure have only its name.
"""

import os
import re
from collections.abc import Iterable, Sequence
from typing import Any

from playground.io import BadInput, as_argument, visible
from playground.text import join_with_and

SHORTEST_MASKED = 8
"""Characters. A shorter value, such as `1` or `billing`, is rarely a secret, and often occurs in unrelated text."""
SECRET_NAME = re.compile(
    r"(PASSWORD|PASSWD|SECRET|TOKEN|(API|SECRET|ACCESS)_?KEY|(\b|_)(PASS|PWD|PIN))$", re.IGNORECASE
)
"""The variables whose values are masked however short they are."""


def with_values(entries: Iterable[str]) -> tuple[str, ...]:
    """Return each entry as `NAME=VALUE`. Raises BadInput if the environment does not have a value that is needed."""
    completed = []
    for entry in entries:
        if "=" in entry:
            completed.append(entry)
        elif entry in os.environ:
            completed.append(f"{entry}={os.environ[entry]}")
        else:
            name = visible(as_argument(entry))
            raise BadInput(f"the programs need the environment variable {name}, which is not set; set it and try again")
    return tuple(completed)


def names_of(entries: Iterable[str]) -> tuple[str, ...]:
    """Return the entries without their values."""
    return tuple(dict.fromkeys(entry.partition("=")[0] for entry in entries))


def replay_reminder(entries: Iterable[str]) -> str:
    """Return the sentence that follows the commands for a saved failure."""
    names = visible(join_with_and(names_of(entries)))
    return f"Set {names} in your environment before you run these commands; values are not saved."


def masked(text: str, entries: Iterable[str]) -> str:
    """Replace each value that may be a secret with `$NAME`, since a program may print it, as in an error message."""
    pairs = [entry.partition("=") for entry in with_values(entries)]
    for name, _, value in sorted(pairs, key=lambda pair: -len(pair[2])):  # One value may contain another.
        if len(value) >= SHORTEST_MASKED:
            text = text.replace(value, f"${name}")
        elif value and value != text and SECRET_NAME.search(name):  # A whole text may be a field: the verdict "pass".
            as_word = rf"(?<![\w./$-]){re.escape(value)}(?![\w/-]|\.\w)"  # It is not part of a path or a number.
            text = f"${name}".join(re.split(as_word, text))
    return text


def masked_data(data: Any, entries: Sequence[str]) -> Any:
    """Apply `masked` to every string value in JSON data."""
    if isinstance(data, str):
        return masked(data, entries)
    if isinstance(data, dict):
        return {key: masked_data(value, entries) for key, value in data.items()}
    if isinstance(data, list | tuple):
        return [masked_data(item, entries) for item in data]
    return data
