"""Start lines in the first edition of the runtime, which knew no redirections: `>`, `<` and `&` are arguments."""

from __future__ import annotations

import os
import shlex
from typing import Any

from algorithms.machine import Record
from playground.extras.hosts.program.start_line import VARIABLE, WRAPPERS, start_line
from playground.io.release import writer_of
from playground.io.tables import Table
from playground.session import editions

EDITION = "runtime_edition"
WITH_REDIRECTIONS = "0.6.0"
"""From this release on, a saved scenario quotes its arguments, so a `<` in it is a redirection."""


def with_literal_lines(table: Table, defaults: Record) -> Table:
    """The service's table, with the arguments quoted if a scenario asks for the first edition."""
    writer = writer_of(table.source)
    is_first = table.values.get(EDITION, getattr(defaults, EDITION)) == editions.RUNTIME_1
    if not is_first or not table.source or (writer and not writer.is_before(WITH_REDIRECTIONS)):
        return table
    # `trio_program` has the first edition unasked, and has been released with `< FILE` too.
    may_have_input = writer is None and EDITION not in table.values

    def literal(line: str) -> str:
        return line if may_have_input and _has_input(line, os.path.dirname(table.where)) else _quoted(line)

    def rewritten(key: str, value: Any) -> Any:
        if isinstance(value, dict):
            return {inner: rewritten(inner, each) for inner, each in value.items()}
        if key == "on" and isinstance(value, list):
            return [rewritten(key, each) for each in value]
        if key == "on" and isinstance(value, str) and ":" in value:
            node, _, line = value.partition(":")
            return f"{node}: {literal(line.strip())}"
        return literal(value) if key == "program" and isinstance(value, str) else value

    return table.with_values(rewritten("", table.values))


def _quoted(line: str) -> str:
    """A line that begins like a shell's stays as it is, because only a shell's rules can start it."""
    try:
        words = shlex.split(line)
    except ValueError:  # Reading the line reports it.
        return line
    if not {*line} & {*"<>&"} or words[0] in WRAPPERS or VARIABLE.match(words[0]):
        return line
    return shlex.join(words)


def _has_input(line: str, folder: str) -> bool:
    """Whether the line has `<` before a file that exists."""
    try:
        path = start_line(line).input
    except ValueError:
        return False
    return os.path.isfile(path) or os.path.isfile(os.path.join(folder, path))
