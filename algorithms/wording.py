"""Fills in the sentence of a rule, such as `@ vote[s] for {candidate} in term {term}.`

| sign | meaning |
| --- | --- |
| `{term}`, `{session:#x}` | a value of the note, with a format as in f-strings; a tuple becomes `n1, n2 and n3` |
| `@` | the node, or all nodes that did the same |
| `[is\\|are]`, `vote[s]` | the form for one node and that for several |
| `key(s)` | a noun that agrees with the last value before it: a number, or a tuple |
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from enum import Enum
from functools import singledispatch

_SIGN = re.compile(r"\{(?P<name>\w+):?(?P<format>[^{}]*)\}|\[(?P<one>[^][|]*)\|?(?P<several>[^][]*)\]|@|\(s\)")


def filled(template: str, values: Mapping[str, object], subject: str = "", plural: bool = False) -> str:
    """The template without its signs. A value that is missing stays in its braces.

    It takes one pass, so a sign in a user's key or value stays text.
    """
    is_one = False

    def replaced(sign: re.Match[str]) -> str:
        nonlocal is_one
        if sign["name"]:
            if sign["name"] not in values:
                return sign[0]
            value = values[sign["name"]]
            is_one = len(value) == 1 if type(value) is tuple else value == 1
            return _shown(value, sign["format"])
        if sign[0] == "(s)":
            return "" if is_one else "s"
        return subject if sign[0] == "@" else sign["several" if plural else "one"]

    return _SIGN.sub(replaced, template)


@singledispatch
def display_form(value: object) -> object:
    """Return a value as people read it. A type registers a form here if its `str` is fixed for files and scripts."""
    return tuple(map(display_form, value)) if type(value) is tuple else value


def value_names(template: str) -> list[str]:
    """The names of the values that the template shows."""
    return [match["name"] for match in _SIGN.finditer(template) if match["name"]]


def join_with_and(names: Sequence[str]) -> str:
    """`n1, n2 and n3`."""
    return f"{', '.join(names[:-1])} and {names[-1]}" if len(names) > 1 else "".join(names)


def _shown(value: object, spec: str) -> str:
    if type(value) is tuple:
        return join_with_and([str(item) for item in value]) or "nothing"
    if isinstance(value, Enum):
        return str(value.value)
    return format(value, "" if isinstance(value, str) else spec)
