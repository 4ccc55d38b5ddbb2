"""Writes a failure to a file, and says with which command to look at it."""

from hashlib import blake2b
from pathlib import Path

from playground.cluster import keep_new
from playground.config import NodeOptions
from playground.io import Output, as_argument, state_folder
from playground.usercode.testing.failure import Failure
from playground.usercode.testing.programs.command_lines import stem_of


def written(content: bytes, output: Output | None, node: str, suffix: str) -> str:
    """The path at which the content now is. Without an `output`, that is in the user's own folder. Raises BadInput."""
    if output is None:
        stem = Path(node).stem if Path(node).is_file() else stem_of(node)
        digest = blake2b(content, digest_size=4).hexdigest()
        return str(keep_new(state_folder() / "found", f"{stem}-{digest}", suffix, content))
    output.write(content)
    return output.path_for_commands


def saved(failure: Failure, output: Output | None, node: str, suffix: str = "") -> str:
    """Like `written`, for a failure."""
    suffix = failure.suffix_for(output.path if output else suffix)
    return written(failure.content(suffix), output, node, suffix)


def how_to_look(path: str, node: str, is_scenario: bool = False) -> str:
    """A line with a command. A recording needs no code."""
    if is_scenario or path.lower().endswith(".toml"):
        return f"To run it: playground run {as_argument(path)}{NodeOptions(node)}"
    return f"To step through the trace: playground open {as_argument(path)}"
