"""The documented weaknesses that have shown in a run, and the harm that each check stands for."""

import json
from collections.abc import Iterator, Sequence
from typing import Literal

from msgspec import field

from algorithms.machine import Record, counted
from playground.text import join_with_and

Syntax = Literal["toml", "script", "python"]
"""How a scenario was written, and therefore how a report spells the lines that it suggests."""
MAY_FAIL = "expect.may_fail"
"""The setting for the checks whose failure the script accepts. It belongs to the scenario too."""
LOST = "lost write"
SKIPPED = "skipped record"
STALE = "stale read"
HANGING = "hanging transaction"
HARMS = {
    **dict.fromkeys(("lost-write", "acknowledged-writes"), LOST),
    "skipped-record": SKIPPED,
    "fresh-reads": STALE,
    "duplicate": "duplicate record",
    "nonmonotonic-send": "reordered record",
    "no-resurrection": "revived value",
    "hanging-transaction": HANGING,
}
"""By check: what each of its findings is to a client."""


def may_fail_line(checks: Sequence[str]) -> str:
    """Format the header line that accepts the failure of these checks."""
    return f"set {MAY_FAIL}={json.dumps(checks)}"


class Suspect(Record, frozen=True):
    """One of several weaknesses that could each have broken the same checks."""

    explanation: str
    prevention: str


def explanation_of(suspects: Sequence[Suspect], joint: str) -> str:
    """Two suspects can have one explanation, as when both the client and a request ask for acks=1."""
    return joint.join(dict.fromkeys(suspect.explanation for suspect in suspects))


class DesignFinding(Record, frozen=True):
    """A weakness that has shown in a run, with the `checks` that it has broken.

    `prevention` is a setting as `--set` takes it, or empty. The run fails unless the finding `is_accepted`.
    """

    service: str
    checks: tuple[str, ...]
    explanation: str
    prevention: str
    is_accepted: bool
    harm: dict[str, int] = field(default_factory=dict)
    """What did happen, as a noun such as `lost write`, and how often."""
    suspects: tuple[Suspect, ...] = ()
    """If the run alone cannot tell which weakness has done it: all that could have. There is no `prevention` then."""
    further_preventions: tuple[str, ...] = ()
    """The settings that are needed beside `prevention`, if several weaknesses have each done some of the harm."""
    first_cause: str = ""
    """How the first violation came about, if the checkers have traced it to the weakness."""

    tolerated: tuple[str, ...] = ()
    """If it is not accepted: those of the `checks` that would not fail the run by themselves."""
    syntax: Syntax = "toml"

    @property
    def excused(self) -> tuple[str, ...]:
        """The checks whose failure does not fail the run."""
        return self.checks if self.is_accepted else self.tolerated

    @property
    def unaccepted(self) -> list[str]:
        """The checks that fail the run, until `may_fail` names them."""
        return [name for name in self.checks if name not in self.excused]

    def lines(self) -> Iterator[str]:
        harm = join_with_and([counted(count, noun) for noun, count in self.harm.items()]) if self.harm else ""
        if self.is_accepted:
            here = f" In this run, {self.first_cause}." if self.first_cause else ""
            yield f"expected ({self.service}): {harm and f'{harm}; '}{self.explanation}.{here}"
        else:
            yield f"The configuration of {self.service} allows this: {self.explanation}."
            yield f"  To accept it, {_how_to_accept(self.unaccepted, self.syntax)}"
        settings = (self.prevention, *self.further_preventions) if self.prevention else ()
        if not settings:
            return
        if self.syntax == "python":
            yield f"  To prevent it, set {join_with_and(settings)}"
        else:
            yield f"  To prevent it: {' '.join(f'--set {setting}' for setting in settings)}"


def _how_to_accept(checks: Sequence[str], syntax: Syntax) -> str:
    if syntax == "script":
        return f"add at the top: {may_fail_line(checks)}"
    if syntax == "python":
        return f"pass may_fail={json.dumps(checks)}"
    return f"add under [expect]: may_fail = {json.dumps(checks)}"


def harm_of_check(name: str) -> str:
    """Return what each finding of a check is to a client, such as `LOST`; empty if clients cannot notice it."""
    return HARMS.get(name.rpartition(":")[2], "")
