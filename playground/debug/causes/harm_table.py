"""What `playground blame` prints for a run without a violation: its faults, and its harm without each of them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from string import ascii_uppercase
from textwrap import shorten, wrap

from algorithms.machine import counted
from playground.debug.causes.harm import (
    LOST_DATA,
    MOST_GROUPS,
    NEARLY_NONE,
    OUTAGE,
    SLOW,
    UNSERVED,
    Group,
    Harm,
    Trial,
    harms,
)
from playground.figures.words.labels import measure_of, written
from playground.figures.words.outages import instant
from playground.io.wording import join_with_and
from playground.runs.reports.figure_table import table_lines
from playground.runs.reports.layout import wrapped
from playground.status.words import lasting

LETTERS = ascii_uppercase[:MOST_GROUPS]
LABELS = {UNSERVED: "failed or waiting", SLOW: "slow requests", "unread_for": "consumer lag"}
SHARED = "shared"
NO_FAULT = "no fault"
UNCLEAR = "unclear"
PARTLY = "partly"


def fault_lines(groups: Sequence[Group], end: int, width: int) -> Iterator[str]:
    """The faults of a run that ends at `end` (us), with the letters that stand for them in the table."""
    count = sum(map(len, groups))
    if count > len(groups):
        yield f"Its {count:,} faults are more than {MOST_GROUPS}, so they are left out in groups."
    digits = len(instant(groups[-1][0].since))
    for letter, group in zip(LETTERS, groups, strict=False):
        first = group[0]
        opening = f"{letter}  {instant(first.since):>{digits}}  "
        if len(group) > 1:
            commands = ", ".join(fault.command for fault in group)
            yield opening + shorten(
                f"{len(group):,} faults: {commands}", max(20, width - len(opening)), placeholder=" ..."
            )
        else:
            duration = f" for {lasting(first.until - first.since)}" if first.since < first.until < end else ""
            yield from wrap(
                first.command + duration, width, initial_indent=opening, subsequent_indent=" " * len(opening)
            )


class HarmTable:
    """`others` has a run without each of the `groups`, and then perhaps one without any fault."""

    def __init__(self, groups: Sequence[Group], actual: Trial, others: Sequence[Trial]) -> None:
        self._groups = groups
        self._actual = actual
        self._others = others
        self._harms = harms(actual, others)
        self._names = [*LETTERS[: len(groups)], "any"][: len(others)]
        self._noun = "group" if any(group[1:] for group in groups) else "fault"

    @property
    def has_unexplained_harm(self) -> bool:
        """Whether some harm stays without each fault. Only a run without any can tell if it is due to faults."""
        return any(map(self._needs_no_single_fault, self._harms))

    def lines(self, width: int) -> Iterator[str]:
        if self._harms:
            yield from table_lines(self._grid(), width)
            yield ""
        for sentence in (*self._conclusions(), *self._surprises(), *self._legend()):
            yield from wrapped(sentence, width)

    def _grid(self) -> list[tuple[str, ...]]:
        grid = [("", "", "with all", *("without" for _ in self._names)), ("", "needs", "faults", *self._names)]
        width = max(len(harm.service) for harm in self._harms)
        last = ""
        for harm in self._harms:
            is_first = harm.service != last
            label = f"{harm.service if is_first else '':<{width}}  {_label(harm, is_first)}"
            cells = (written(harm.figure, *amount) for amount in (harm.actual, *harm.others))
            grid.append((label, self._needs(harm), *cells))
            last = harm.service
        return grid

    def _of_single(self, places: Sequence[int]) -> list[int]:
        return [place for place in places if place < len(self._groups)]

    def _needs_no_fault(self, harm: Harm) -> bool:
        has_run_without_any = len(self._groups) == 1 or len(self._others) > len(self._groups)
        return has_run_without_any and not harm.halved_in()

    def _needs_no_single_fault(self, harm: Harm) -> bool:
        return harm.is_comparable and not self._of_single(harm.halved_in()) and not self._needs_no_fault(harm)

    def _needed(self, harm: Harm) -> tuple[list[int], list[int]]:
        """The faults without which it is gone, and the others without which most of it is."""
        gone = self._of_single(harm.gone_in())
        return gone, [place for place in self._of_single(harm.halved_in()) if place not in gone]

    def _is_unclear(self, harm: Harm) -> bool:
        return harm.is_few_requests and len(self._of_single(harm.halved_in())) > 1

    def _needs(self, harm: Harm) -> str:
        if not harm.is_comparable:
            return ""
        if self._needs_no_fault(harm):
            return NO_FAULT
        if self._needs_no_single_fault(harm):
            return SHARED
        if self._is_unclear(harm):
            return UNCLEAR
        gone, halved = self._needed(harm)
        letters = [LETTERS[place] for place in gone or halved]
        return "+".join(letters) if gone else f"{PARTLY} {', '.join(letters)}"

    def _conclusions(self) -> Iterator[str]:
        """The outages and the lost data that no one fault explains."""
        if not any(harm.actual.value for harm in self._harms):
            yield "The run had no outage, no failed or slow request, and no lost data."
        for harm in (harm for harm in self._harms if harm.since is not None or harm.figure in LOST_DATA):
            what = "the loss of data" if harm.since is None else f"the outage from {instant(harm.since)}"
            gone, _ = self._needed(harm)
            if len(gone) > 1:
                yield f"{harm.service}: {what} needs {join_with_and([LETTERS[place] for place in gone])} together."
            elif self._needs_no_single_fault(harm):
                yield f"{harm.service}: no single {self._noun} explains {what}."

    def _surprises(self) -> Iterator[str]:
        for name, trial in zip(self._names, self._others, strict=True):
            if trial.impossible:
                first, *later = trial.impossible
                more = f" and {counted(len(later), 'later command')}" if later else ""
                yield f'Without {name}, "{shorten(first.text, 60)}"{more} could not be carried out.'
            if failed := [check for check in trial.failed_checks if check not in self._actual.failed_checks]:
                yield f"Without {name}, {join_with_and(failed)} {'fail' if failed[1:] else 'fails'}."

    def _legend(self) -> Iterator[str]:
        needs = [self._needed(harm) for harm in self._harms]
        if any(gone for gone, _ in needs):
            yield f'"needs": without that {self._noun}, at least {1 - NEARLY_NONE:.0%} of the harm goes away.'
        if any(halved and not gone for gone, halved in needs):
            yield f'"{PARTLY}": without that {self._noun}, more than half of the harm goes away.'
        if self.has_unexplained_harm:
            yield f'"{SHARED}": whichever one {self._noun} is left out, half or more of the harm stays.'
        if any(map(self._is_unclear, self._harms)):
            yield f'"{UNCLEAR}": so few requests come and go by chance.'
        if any(harm.figure == OUTAGE for harm in self._harms):
            yield '"down" includes the times when only a part of the service was down.'
        caveat = " The other faults keep their nodes and times, so they may now hit or miss a leader."
        yield f"One seed only; the differences may be chance.{caveat if self._groups[1:] else ''}"


def _label(harm: Harm, is_first: bool) -> str:
    if harm.figure != OUTAGE:
        return LABELS.get(harm.figure) or measure_of(harm.figure).label
    if harm.client:
        return f"down for {harm.client} only"
    if harm.since is None:
        return "down" if is_first else "down, other times"
    return f"down from {instant(harm.since)}"
