"""Recognizes the steps that were saved from a recording, which must repeat it and pass as it does.

A saved file names the release that wrote it. A user may add steps to it, so the saved ones are recognized by their
form: each command has its own `at`, and a request names its service and its client.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.model import Ask, At, Line, Named, OnNodes, StepAction, Wait


def marked_as_saved(lines: Sequence[Line], *, awaits_shutdowns: bool) -> tuple[Line, ...]:
    """Mark the timed steps of a file that was saved from a run.

    A run continues while a node shuts down, so the steps below a recorded shutdown do too, unless `awaits_shutdowns`.
    """
    marked = []
    for line in lines:
        if isinstance(line.step, At):
            is_background = _is_recorded_shutdown(line.step) and not awaits_shutdowns
            line = replace(line, is_saved=True, is_background=is_background)
        marked.append(line)
    return tuple(marked)


def _is_recorded_shutdown(step: At) -> bool:
    """Return whether the step only shuts down nodes that it names. A recording has no selectors and no `for`."""
    match step.actions:
        case (StepAction(command=OnNodes(fault="shut down", nodes=nodes), delay=0, lasts=0),):
            return all(isinstance(who, Named) for who in nodes)
    return False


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
