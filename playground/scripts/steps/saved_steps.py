"""Recognizes the steps that were saved from a recording, which must repeat it and pass as it does.

A saved file names the release that wrote it. A user may add steps to it, so the saved ones are recognized by their
form: each command has its own `at`, and a request names its service and its client.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.model import Ask, At, Line, Wait


def marked_as_saved(lines: Sequence[Line]) -> tuple[Line, ...]:
    """Mark the timed steps of a file that was saved from a run."""
    return tuple(replace(line, is_saved=True) if isinstance(line.step, At) else line for line in lines)


def is_recorded_request(line: Line) -> bool:
    """Return whether the step is a request in the form that a recording has."""
    if not (line.is_saved and isinstance(line.step, At)) or len(line.step.actions) > 1:
        return False
    command = line.step.actions[0].command
    return isinstance(command, Ask) and command.service is not None and command.client is not None


def is_saved_session(lines: Sequence[Line]) -> bool:
    """Return whether the steps are those of a saved session, with no expectation or other step added.

    A `wait` may stand anywhere, because one leads to each note.
    """
    is_ended_by_wait = bool(lines) and isinstance(lines[-1].step, Wait)
    has_commands = any(line.is_saved for line in lines)
    is_only_recorded = all(line.is_saved or isinstance(line.step, Wait) for line in lines)
    return is_ended_by_wait and is_only_recorded and (has_commands or len(lines) == 1)
