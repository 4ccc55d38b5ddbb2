"""Finds the local files that commands read, such as with `file put`, and requires consent for them."""

from collections.abc import Iterable
from pathlib import Path

from playground.io import consent
from playground.model import Ask, Command, request_of


def reads_a_file(command: Command) -> bool:
    """Return whether the command names a file. `input` names none: it comes from `--input`, or from the seed."""
    row = request_of(type(command.request)) if isinstance(command, Ask) else None
    if not isinstance(command, Ask) or row is None or row.read_in is None:
        return False
    return row.needs_input is None or not row.needs_input(command.request)


def require_files(commands: Iterable[Command], where: str, directory: Path | None = None) -> None:
    """Require consent for the files that the commands read, except those in the `directory` of their script."""
    for command in commands:
        if isinstance(command, Ask) and reads_a_file(command):
            path: str = getattr(command.request, "path", "")
            with consent.named(directory is not None and consent.is_inside(path, directory)):
                consent.require(consent.Access("read", path), where)
