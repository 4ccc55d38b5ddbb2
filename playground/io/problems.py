"""Why a line of the command language is refused, with the fields from which the console makes its advice."""

from dataclasses import dataclass
from typing import Literal

from playground.io.errors import BadInput, did_you_mean

Kind = Literal["unknown", "unsupported", "syntax", "unreadable", "comma", "unscheduled", "other"]
"""A name that does not exist, something that one service lacks, a misplaced or missing word, a stray character, an
ambiguous comma, or a step that `at` cannot schedule."""


@dataclass(frozen=True)
class Problem:
    """The `fact` holds in any cluster. The `hint` that follows it is a guess or an example, which may not work here."""

    fact: str
    hint: str = ""
    kind: Kind = "other"
    noun: str = ""
    """What the `word` should have been, such as `node` or `command`."""
    word: str = ""
    service: str = ""
    """The one that lacks the word. The `fact` then begins with its name."""
    meant_word: str = ""
    meant_line: str = ""
    place: str = ""
    """What a message puts before the `fact`."""

    def __str__(self) -> str:
        return self.fact + self.hint

    def is_unknown(self, noun: str) -> bool:
        return self.kind == "unknown" and self.noun == noun

    @property
    def rules_out_guesses(self) -> bool:
        """Whether any similar line that works would mean something else, as `wait 2s` does for `wait 2 days`."""
        return self.kind in ("comma", "unscheduled") or self.is_unknown("unit")

    @property
    def message(self) -> str:
        """The text, from which `problem_of` gets the fields back. Plug-ins pass refusals on as strings."""
        message = _Message(f"{self.place}{self}")
        message.problem = self
        return message


class _Message(str):
    problem: Problem


def problem_of(refusal: str | BadInput) -> Problem:
    """A plain text is a problem with nothing but its `fact`."""
    text = refusal if isinstance(refusal, str) else next(iter(refusal.args), "")
    return text.problem if isinstance(text, _Message) else Problem(str(refusal))


def unsupported(service: str, verb: str, more: str = "", meant: str = "") -> str:
    """The refusal of a command that this service lacks."""
    fact = f'{service} has no command "{verb}"{more}'
    return Problem(fact, did_you_mean(meant), "unsupported", "command", verb, service, meant).message
