"""A recording may come from anyone, so it reads a file of this computer only if the person allows it."""

from __future__ import annotations

import os
from collections.abc import Callable

from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.session.language import Ask, Command, parse
from playground.session.language.requests import request_of
from playground.session.language.sockets import is_socket_line
from playground.session.recording import Recording

CONSENT = "PLAYGROUND_READ_FILES"
"""The environment variable that lets recordings read files without a question."""


def must_be_allowed(recording: Recording, where: str, ask: Callable[[str], bool] | None = None) -> None:
    """Raise BadInput if the recording reads files, unless the environment or the answer to `ask` allows it."""
    if os.environ.get(CONSENT) == "1":
        return
    for text in dict.fromkeys(
        intervention.text for intervention in recording.interventions if not is_socket_line(intervention.text)
    ):
        try:
            command = parse(text)
        except BadInput:
            continue  # The replay reports it, with its place.
        if reads_a_file(command):
            sentence = f"{where} reads a file on this computer, with the command {brief(text, 5_000)}"
            if ask is None or not ask(sentence):
                raise BadInput(f"{sentence}; if you trust that, set {CONSENT}=1")


def reads_a_file(command: Command) -> bool:
    """Whether the command names a file. `input` names none: in a replay it is generated from the seed."""
    row = request_of(type(command.request)) if isinstance(command, Ask) else None
    if not isinstance(command, Ask) or row is None or row.read_in is None:
        return False
    return row.needs_input is None or not row.needs_input(command.request)
