"""The unit of a lesson's text, which each front end draws in its own way."""

import re
from typing import Literal, NamedTuple

Tone = Literal[
    "prose",  # Markdown.
    "code",  # Commands.
    "step",  # One step of a run, as a sentence.
    "drawing",  # Preformatted text.
    "table",  # Preformatted text whose indentation matters to a screen reader too.
    "ask",  # A question or a goal.
    "option",  # A possible answer.
    "chosen",  # The reader's answer.
    "good",  # A right answer or a success.
    "bad",  # A wrong answer or a failure.
    "plain",  # An explanation.
    "muted",  # A heading or an aside.
    "gap",  # An empty line.
    "met",  # A ticked item of a goal's checklist.
    "unmet",  # An item without a tick.
    "value",  # A value that is read from the cluster.
]
"""The role of a passage, from which each front end chooses its style."""


class Passage(NamedTuple):
    """One paragraph, with an optional `label` before it.

    Text with the tone `prose` is Markdown. The other tones support only `code spans`.
    """

    tone: Tone
    text: str = ""
    label: str = ""
    is_literal: bool = False
    """Whether backticks are ordinary characters, as in a text that quotes a user's keys and values."""


def split_at_code(text: str, is_literal: bool = False) -> list[str]:
    """Split a text into parts that are plain text and code by turns. A run of several backticks is plain text."""
    return [text] if is_literal else re.split(r"(?<!`)`([^`]+)`(?!`)", text)
