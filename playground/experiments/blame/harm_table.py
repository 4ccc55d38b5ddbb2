"""What `playground blame` prints for a run without a violation: its faults, and its harm without each of them."""

from collections.abc import Iterator, Sequence
from string import ascii_uppercase
from textwrap import shorten

from algorithms.machine import counted
from playground.experiments.blame.harm import (
    LOST_DATA,
    MOST_GROUPS,
    NEARLY_NONE,
    OUTAGE,
    SLOW,
    UNSERVED,
    Group,
    Harm,
    harms,
)
from playground.record import RunRecord, instant, measure_of, written
from playground.text import Block, Paragraph, Section, Table, bullets, grid, join_with_and, lasting

LETTERS = ascii_uppercase[:MOST_GROUPS]
LABELS = {UNSERVED: "failed or pending", SLOW: "slow requests", "unread_for": "consumer lag"}
SHARED = "shared"
NO_FAULT = "no fault"
UNCLEAR = "unclear"
UNKNOWN = "unknown"
PARTLY = "partly"


def fault_list(groups: Sequence[Group], end: int, width: int) -> Iterator[Paragraph]:
    """List the faults of a run that ends at `end` (us), with the letters that stand for them in the table."""
    count = sum(map(len, groups))
    if count > len(groups):
        yield Paragraph(f"The run has {count:,} faults (more than {MOST_GROUPS}), so they are removed in groups.")
    digits = len(instant(groups[-1][0].since))
    for letter, group in zip(LETTERS, groups, strict=False):
        first = group[0]
        opening = f"{letter}  {instant(first.since):>{digits}}  "
        if len(group) > 1:
            commands = ", ".join(fault.command for fault in group)
            text = shorten(f"{len(group):,} faults: {commands}", max(20, width - len(opening)), placeholder=" ...")
        else:
            duration = f" for {lasting(first.until - first.since)}" if first.since < first.until < end else ""
            text = first.command + duration
        yield Paragraph(text, lead=opening, hang=len(opening))


class HarmTable:
    """`others` has a run without each of the `groups`, and then perhaps one without any fault."""

    def __init__(self, groups: Sequence[Group], actual: RunRecord, others: Sequence[RunRecord]) -> None:
        self._groups = groups
        self._actual = actual
        self._others = others
        self._harms = harms(actual, others)
        self._names = [*LETTERS[: len(groups)], "any"][: len(others)]
        self._noun = "group" if any(group[1:] for group in groups) else "fault"

    @property
    def has_unexplained_harm(self) -> bool:
        """Whether some harm stays without each fault. Only a run without any can tell if it is due to faults."""
        return any(self._needs_no_single_fault(harm) or self._is_unknown(harm) for harm in self._harms)

    def blocks(self) -> list[Block]:
        """Return the table, its conclusions and its legend."""
        table = Section("", [Table(self._rows() if self._harms else [], grid)])
        return [table, bullets((*self._conclusions(), *self._surprises(), *self._legend()))]

    def _rows(self) -> list[tuple[str, ...]]:
        rows = [("", "", "with all", *("without" for _ in self._names)), ("", "caused by", "faults", *self._names)]
        width = max(len(self._name_of(harm.service)) for harm in self._harms)
        last = ""
        for harm in self._harms:
            is_first = harm.service != last
            label = f"{self._name_of(harm.service) if is_first else '':<{width}}  {_label(harm, is_first)}"
            cells = (written(harm.figure, *amount) for amount in (harm.actual, *harm.others))
            rows.append((label, self._needs(harm), *cells))
            last = harm.service
        return rows

    def _name_of(self, service: str) -> str:
        return self._actual.overview.label_of(service) if self._actual.overview else service

    def _of_single(self, places: Sequence[int]) -> list[int]:
        return [place for place in places if place < len(self._groups)]

    def _needs_no_fault(self, harm: Harm) -> bool:
        has_run_without_any = len(self._groups) == 1 or len(self._others) > len(self._groups)
        return has_run_without_any and not self._others[-1].impossible and not harm.halved_in()

    def _is_unexplained(self, harm: Harm) -> bool:
        return not self._of_single(harm.halved_in()) and not self._needs_no_fault(harm)

    def _is_unknown(self, harm: Harm) -> bool:
        """Whether its cause may be a fault whose rerun supports no conclusion."""
        has_invalid_rerun = any(run.impossible for run in self._others[: len(self._groups)])
        return bool(harm.actual.value) and has_invalid_rerun and self._is_unexplained(harm)

    def _needs_no_single_fault(self, harm: Harm) -> bool:
        return harm.is_comparable and self._is_unexplained(harm) and not self._is_unknown(harm)

    def _needed(self, harm: Harm) -> tuple[list[int], list[int]]:
        """The faults without which it is gone, and the others without which most of it is."""
        gone = self._of_single(harm.gone_in())
        return gone, [place for place in self._of_single(harm.halved_in()) if place not in gone]

    def _is_unclear(self, harm: Harm) -> bool:
        return harm.is_few_requests and len(self._of_single(harm.halved_in())) > 1

    def _needs(self, harm: Harm) -> str:
        if self._is_unknown(harm):
            return UNKNOWN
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
            yield "The run had no outages, no failed or slow requests, and no data loss."
        for harm in (harm for harm in self._harms if harm.since is not None or harm.figure in LOST_DATA):
            service = self._name_of(harm.service)
            what = "data loss" if harm.since is None else f"outage at {instant(harm.since)}"
            gone, _ = self._needed(harm)
            if len(gone) > 1:
                letters = join_with_and([LETTERS[place] for place in gone])
                yield f"The {what} in {service} was caused by the combination of {letters}."
            elif self._needs_no_single_fault(harm):
                yield f"No single {self._noun} explains the {what} in {service}."

    def _surprises(self) -> Iterator[str]:
        for name, run in zip(self._names, self._others, strict=True):
            if run.impossible:
                first, *later = run.impossible
                more = f" and {counted(len(later), 'later command')}" if later else ""
                yield f'Without {name}, "{shorten(first.text, 60)}"{more} could not be executed.'
                yield f"The rerun without {name} therefore supports no conclusion."
            elif failed := [check for check in _failed_checks(run) if check not in _failed_checks(self._actual)]:
                noun = "checks" if failed[1:] else "check"
                yield f"Without {name}, the {noun} {join_with_and([f'`{check}`' for check in failed])} failed."

    def _legend(self) -> Iterator[str]:
        needs = [self._needed(harm) for harm in self._harms]
        if any(gone for gone, _ in needs):
            yield f'"caused by": removing this {self._noun} reduces the impact by at least {1 - NEARLY_NONE:.0%}.'
        if any(halved and not gone for gone, halved in needs):
            yield f'"{PARTLY}": removing this {self._noun} reduces the impact by more than half.'
        if any(map(self._is_unknown, self._harms)):
            yield f'"{UNKNOWN}": the cause may be a {self._noun} that could not be removed by itself.'
        if any(map(self._needs_no_single_fault, self._harms)):
            yield f'"{SHARED}": at least half of the impact remains after removing any one {self._noun}.'
        if any(map(self._is_unclear, self._harms)):
            yield f'"{UNCLEAR}": too few requests were affected to rule out chance.'
        if any(harm.figure == OUTAGE for harm in self._harms):
            yield "Outages include periods in which only part of the service was unavailable."
        if not self._harms:
            return
        yield "Only one seed was run, so the differences may be noise."
        if self._groups[1:]:
            yield "In each rerun, the other faults keep their times and nodes, even if another node is then the leader."


def _failed_checks(run: RunRecord) -> list[str]:
    return [check.name for check in run.checks if check.verdict == "fail"]


def _label(harm: Harm, is_first: bool) -> str:
    if harm.figure != OUTAGE:
        return LABELS.get(harm.figure) or measure_of(harm.figure).label
    if harm.client:
        return f"outage for {harm.client} only"
    if harm.since is None:
        return "outages" if is_first else "other outages"
    return f"outage at {instant(harm.since)}"
