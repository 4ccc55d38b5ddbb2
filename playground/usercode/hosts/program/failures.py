"""Sentences about what has ended a program, with the place in its own code."""

import os
import re
from collections.abc import Iterable
from pathlib import Path

from playground.io import is_installed, is_ours, is_own

Frame = tuple[str, int]
"""A file and a line."""

TESTED_TRIO = 'install a version that works, with pip install "trio==0.35.0"'
"""The remedy for a Trio that lacks a private member which we need."""
ALTERNATIVE = 'to test it in real time, use "playground serve"'


def first_of(error: BaseException) -> BaseException:
    """The exception itself, or the first one in a group."""
    return first_of(error.exceptions[0]) if isinstance(error, BaseExceptionGroup) else error


def sentence(error: BaseException) -> str:
    """The exception's type, and the first line of its message."""
    return f"{type(error).__name__}: {error}".partition("\n")[0].removesuffix(": ")


def exception_of(failure: str) -> str:
    """The name of the exception, from a failure in Python's own form `KeyError: 'x'`; empty for any other ending."""
    found = re.match(r"(\w+)(:| \(|$)", failure)
    return found[1] if found else ""


def which_exception(text: str) -> str:
    """The exception and the last place that a failure or a traceback names, as in `KeyError in server.py, line 5`."""
    exceptions = re.findall(r"\A([\w.]+)(?::| \()", text) or re.findall(r"\b[A-Z]\w*(?:Error|Exception)\b", text)
    places = re.findall(r"([^\s(\"]+)\"?, (line \d+)", text)
    return " in ".join((*exceptions[:1], *map(", ".join, places[-1:])))


def place(frames: Iterable[Frame]) -> str:
    """The innermost (last) frame of the program's own code, as ` (server.py, line 5)`.

    A library's thread has no such frame, so for that it is the innermost one of the library.
    """
    outside = [frame for frame in frames if not is_ours(frame[0])]
    if own := [each for each in outside if is_own(each[0])]:
        return f" ({os.path.basename(own[-1][0])}, line {own[-1][1]})"
    if installed := [each for each in outside if is_installed(each[0])] or outside:
        file, line = installed[-1]
        return f" ({os.path.basename(os.path.dirname(file))}/{os.path.basename(file)}, line {line})"
    return ""


def is_own_import_mistake(failure: str, folder: Path) -> bool:
    """Whether no other Python and no library could mend this failure to load. `folder` has the program's modules."""
    if found := re.search(r"No module named '(\w+)\.|cannot import name .* from (?:partially .* )?'(\w+)", failure):
        module = folder / (found[1] or found[2])
        return module.with_suffix(".py").is_file() or any(module.glob("*.py"))
    return bool(re.search(r"attempted relative import|\b(?:Indentation|Tab)Error\b", failure))
