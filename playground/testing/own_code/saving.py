"""Writes a failure to a file, and says with which command to look at it."""

from __future__ import annotations

from hashlib import blake2b
from pathlib import Path

from playground.debug.travel.sharing import as_scenario, tidied
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, visible
from playground.io.folders import state_folder
from playground.io.output_file import Output
from playground.search.own_nodes import Failure
from playground.search.stored_story import save_with_story
from playground.testing.programs.setup import stem_of

NUMBERED = "Its steps name messages by their numbers, so it fits only this version of the code."


def content_of(failure: Failure, path: str) -> bytes:
    """A failure of the fast search: a scenario for a path that ends with `.toml`, and otherwise a recording."""
    if not path.endswith(".toml"):
        return save_with_story(failure.recording, failure.told)
    story = "".join(f"{line}\n" for line in (NUMBERED, *failure.story))
    title = f"A small run that breaks {failure.check}"
    return tidied(as_scenario(failure.before_settling, title, failure.settle, story)).encode()


def written(content: bytes, output: Output | None, node: str, suffix: str) -> str:
    """The path at which the content now is. Without an `output`, that is in the user's own folder. Raises BadInput."""
    if output is None:
        folder = state_folder() / "found"
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise BadInput(f"{visible(str(folder))} cannot be made: {error.strerror}") from None
        stem = Path(node).stem if Path(node).is_file() else stem_of(node)
        output = Output("--save", str(folder / f"{stem}-{blake2b(content, digest_size=4).hexdigest()}{suffix}"), True)
    output.write(content)
    return output.path


def saved(failure: Failure, output: Output | None, node: str, suffix: str = ".json") -> str:
    """Like `written`, for a failure of the fast search."""
    return written(content_of(failure, output.path if output else suffix), output, node, suffix)


def how_to_look(path: str, node: str, is_scenario: bool = False) -> str:
    """A line with a command. A recording needs no code."""
    if is_scenario or path.endswith(".toml"):
        return f"To run it: playground run {as_argument(path)} --node {as_argument(node)}"
    return f"To watch it step by step: playground open {as_argument(path)}"
