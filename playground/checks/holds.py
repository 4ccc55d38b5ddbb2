"""The one type that says whether a check held. Every result of a check has it as its attribute `holds`."""

from collections.abc import Iterable
from typing import Literal

Holds = bool | None
"""True if the property held, False if it was violated, and None if that was not decided. None is never a pass."""

Verdict = Literal["pass", "fail", "unknown"]
"""How reports and JSON spell it."""

_VERDICTS: dict[Holds, Verdict] = {False: "fail", None: "unknown", True: "pass"}
_HOLDS = {verdict: holds for holds, verdict in _VERDICTS.items()}
WORST_FIRST = tuple(_VERDICTS)


def as_verdict(holds: Holds) -> Verdict:
    """The word for a report."""
    return _VERDICTS[holds]


def as_holds(verdict: Verdict) -> Holds:
    """The meaning of a word in a report."""
    return _HOLDS.get(verdict)


def worst(verdicts: Iterable[Holds]) -> Holds:
    """Whether several checks held together: False if any failed, or else None if any is undecided, or else True."""
    return min(verdicts, key=WORST_FIRST.index, default=True)
