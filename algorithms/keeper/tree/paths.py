"""The paths of znodes (ZooKeeper programmer's guide, "Data model"; PathUtils.validatePath).

A path begins with "/", has no part that is empty, "." or "..", and does not end with "/", except for the root.
"""

from __future__ import annotations

import re

ROOT = "/"
SEQUENCE_DIGITS = 10

FORBIDDEN = re.compile(r"[\x00-\x1f\x7f-\x9f\ud800-\uf8ff\ufff0-\U0010ffff]")
"""The code points that no path may contain: control characters, surrogates, private use and specials.

ZooKeeper looks at UTF-16 code units, so it rejects every character beyond U+FFFF for its surrogates.
"""


def why_not(path: str, sequential: bool = False) -> str:
    """Why `path` is not valid, in a sentence; empty if it is.

    The path of a `sequential` znode is still without its number, so its last part may be empty, "." or "..".
    """
    if not path.startswith("/"):
        return f'"{path}" is no path: a path begins with "/"'
    whole = f"{path}0" if sequential else path
    if whole == ROOT:
        return ""
    if whole.endswith("/"):
        return f'"{path}" is no path: a path does not end with "/"'
    for part in whole[1:].split("/"):
        if part == "":
            return f'"{path}" is no path: there is nothing between two "/"'
        if part in (".", ".."):
            return f'"{path}" is no path: "{part}" means nothing here'
    forbidden = FORBIDDEN.search(path)
    return f"{path!a} is no path: a path cannot have the character U+{ord(forbidden[0]):04X}" if forbidden else ""


def parent_of(path: str) -> str:
    """The path of the parent. The root has none."""
    assert path != ROOT, "the root has no parent"
    return path[: path.rindex("/")] or ROOT


def name_of(path: str) -> str:
    """The last part of a path."""
    return path[path.rindex("/") + 1 :]


def child_of(parent: str, name: str) -> str:
    return f"/{name}" if parent == ROOT else f"{parent}/{name}"


def numbered(path: str, number: int) -> str:
    """The path of a sequential znode: ten digits after the name, so that names sort in the order of creation."""
    return f"{path}{number:0{SEQUENCE_DIGITS}d}"


def number_of(name: str) -> int:
    """The number of a sequential znode; -1 if `name` has none.

    Compare numbers, not names: beyond ten digits, names no longer sort like their numbers.
    """
    digits = name[len(name.rstrip("0123456789")) :]
    return int(digits) if len(digits) >= SEQUENCE_DIGITS else -1


def is_below(path: str, ancestor: str) -> bool:
    """Whether `path` is `ancestor` or below it."""
    return path == ancestor or ancestor == ROOT or path.startswith(f"{ancestor}/")
