"""The entries of a program's `env`, which are `NAME=VALUE`, or a `NAME` whose value comes from the environment.

Any value from `playground test --env` may be a secret, whatever its name, so the files and commands of a failure have
only the name. `playground.io.masking` handles the values that are known to be secrets.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Any

from playground.io import SECRET_NAME, SHORTEST_MASKED, as_word, referenced_name, required_value, visible
from playground.text import join_with_and


def with_values(entries: Iterable[str]) -> tuple[str, ...]:
    """Return each entry as `NAME=VALUE`. Raises BadInput if the environment does not have a value that is needed.

    A reference to an earlier entry stays, because the program's runtime expands it.
    """
    completed: list[str] = []
    for entry in entries:
        name, equals, _ = entry.partition("=")
        reference = referenced_name(entry)
        if not equals:
            completed.append(f"{name}={required_value(name)}")
        elif reference and not any(earlier.startswith(f"{reference}=") for earlier in completed):
            completed.append(f"{name}={required_value(reference)}")
        else:
            completed.append(entry)
    return tuple(completed)


def without_values(entries: Iterable[str]) -> tuple[str, ...]:
    """Return each entry as its name alone, unless it refers to a secret of another name."""
    by_name = {entry.partition("=")[0]: entry for entry in entries}
    return tuple(name if referenced_name(entry) in ("", name) else entry for name, entry in by_name.items())


def replay_reminder(names: Iterable[str]) -> str:
    """Return the sentence that follows the commands for a saved failure."""
    listed = visible(join_with_and([*names]))
    return f"Set {listed} in your environment before you run these commands; values are not saved."


def masked(text: str, entries: Iterable[str]) -> str:
    """Replace each value that may be a secret with `$NAME`, since a program may print it, as in an error message."""
    pairs = [entry.partition("=") for entry in with_values(entries)]
    for name, _, value in sorted(pairs, key=lambda pair: -len(pair[2])):  # One value may contain another.
        if len(value) >= SHORTEST_MASKED:
            text = text.replace(value, f"${name}")
        elif value and value != text and SECRET_NAME.search(name):  # A whole text may be a field: the verdict "pass".
            text = f"${name}".join(re.split(as_word(value), text))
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
