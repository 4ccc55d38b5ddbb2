"""A saved run in words, from its file alone: the verdict, the commands, the notes, the history and the events.

The file may be a stranger's, so its texts are escaped and none of them begins a line.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from algorithms.machine import Words, counted
from playground.cluster import Instant, Origin, PackedLines, RunRecord, SavedCheck, StoredRun, Unplayable
from playground.cluster.event_log import AS_SAVED, text_lines
from playground.debugger.saved_runs.comparing import Divergence
from playground.io import BadInput, brief, hint, visible
from playground.model import LogLine, Sort
from playground.system_api import system_of

SHOWN = 12
"""Lines of the history, and of the events, in a short account."""
SCROLLED = 2_000
"""The same in a whole account."""
LONGEST_LINE = 500
ENDS = {"invoke": "begins", "ok": "ok", "fail": "failed", "info": "outcome unknown"}


class _Event(msgspec.Struct):
    at: Instant
    nodes: tuple[str, ...]
    service: str
    sort: str
    what: str
    why: str
    rule: str
    messages: tuple[int, ...]
    sentence: str = ""


class _Entry(msgspec.Struct):
    """A line of a history. `time` is in nanoseconds, and negative during a head start."""

    process: Any
    type: str
    f: str
    key: Any = ""
    value: msgspec.Raw = msgspec.Raw(b"null")
    time: Instant = 0


class _Summary(msgspec.Struct, frozen=True):
    """The field `report` of a JSON report."""

    headline: tuple[str, ...] = ()


class _Report(msgspec.Struct):
    """The part of a JSON report that an account shows."""

    report: _Summary = _Summary()


def account(record: RunRecord, divergence: Divergence | None, most: int = SHOWN) -> Iterator[str]:
    """The lines that stand for a run that cannot be repeated.

    Of the commands, the history and the events they have `most` each: those that lead to the first violation, or else
    those that follow the divergence, or else the last. Raises BadInput if the file is damaged.
    """
    origin = record.origin
    if not origin.verdict:
        yield "The file holds only the cluster, the seed and the commands, so the saved run cannot be shown."
        yield from note_lines(origin)
        return
    yield f"The saved run ({about(record)}):"
    yield from (f"  {line}" for line in verdict_lines(saved_verdict(origin), origin.checks))
    if origin.digest:
        yield f"  saved digest {origin.digest}"
    if origin.report is not None and not origin.report.omitted:
        yield from (f"  {brief(line, LONGEST_LINE)}" for line in _headline(origin.report))
        yield from filter(None, [hint("  replay --json FILE writes the saved report", "")])
    yield from note_lines(origin)
    failed_at = min((check.at for check in origin.checks if check.at is not None), default=None)
    otherwise = record.until if divergence is None else divergence.earliest
    moment, before = (otherwise, 0) if failed_at is None else (failed_at, most)
    if record.commands:
        commands = _near([*record.commands], [command.at for command in record.commands], moment, most, most)
        yield _heading("commands", len(commands), len(record.commands), "the file lists")
        yield from (f"  {_timed(command.at, command.text)}" for command in commands)
    if origin.history is not None:
        entries = sorted(_decoded(origin.history, _Entry, "the saved history"), key=lambda entry: entry.time)
        shown = _near(entries, [entry.time // 1_000 for entry in entries], moment, before, most)
        yield _heading("history", len(shown), len(entries) + origin.history.omitted, "replay --history FILE writes")
        yield from (f"  {_entry_text(entry)}" for entry in shown)
    if origin.events is not None:
        events = saved_events(record)
        chosen = _near(events, [event.at for event in events], moment, before, most)
        yield _heading("events", len(chosen), len(events) + origin.events.omitted, "replay --events prints")
        lines = text_lines(chosen, len(record.kinds), rules=False)
        yield from (f"  {brief(line, LONGEST_LINE)}" for line in lines)


class Account(tuple[str, ...]):
    """Lines about a saved run. Today's run is known to equal it only up to the instant `diverges_at` (us)."""

    diverges_at = 0


def whole_account(stored: StoredRun, divergence: Divergence, ending: str = "") -> Account:
    """The sentence about the divergence, and an `account` for a page or a window that scrolls."""
    lines = Account((f"{divergence} {ending}".rstrip(), *account(stored.record, divergence, SCROLLED)))
    lines.diverges_at = divergence.earliest
    return lines


def unplayable_account(error: Unplayable) -> Iterator[str]:
    """Why the run cannot be repeated here, and the `account` of it."""
    yield f"The run cannot be repeated here: {visible(str(error))}."
    yield from account(error.record, None)


def about(record: RunRecord) -> str:
    """Who saved the run, and with which planted bug."""
    bug = record.plant
    return f"playground {record.origin.release}" + (f", with the planted bug {brief(bug)}" if bug else "")


def note_lines(origin: Origin) -> Iterator[str]:
    """Yield the saved notes under a heading, or nothing if there are none."""
    if origin.notes:
        yield "  notes:"
        yield from (f"  {_timed(note.at, note.text)}" for note in origin.notes)


def _timed(at: int, text: str) -> str:
    return f"{at / 1e6:>11.6f}  {brief(text, LONGEST_LINE)}"


def _headline(report: PackedLines) -> tuple[str, ...]:
    return tuple(line for saved in _decoded(report, _Report, "the saved report") for line in saved.report.headline)


def saved_verdict(origin: Origin) -> str:
    """Format the verdict of a record, and state if the final checks are missing from it."""
    return origin.verdict if origin.unchecked is None else f"{origin.verdict} (live checks only, no final checks)"


def verdict_lines(verdict: str, checks: Sequence[SavedCheck]) -> Iterator[str]:
    """The verdict, and a line for each check that has something to report."""
    yield f"verdict: {verdict}"
    for check in checks:
        expected = " (an expected failure)" if check.held is False and check.expected != "pass" else ""
        yield f"{'?' if check.held is None else '✗'} {brief(check.name)}{expected}: {brief(check.detail, LONGEST_LINE)}"


def saved_events(record: RunRecord) -> list[LogLine]:
    """The event log that the file has kept. Raises BadInput if it is damaged."""
    sorts = {sort.value: sort for sort in Sort}
    origin = record.origin
    kinds = {service: kind for service, kind in record.kinds.items() if _is_installed(kind)}
    return [
        LogLine(
            0,
            event.at,
            sorts.get(event.sort, Sort.NOTE),
            visible(" ".join(event.nodes)),
            visible(event.what),
            visible(event.why),
            service=visible(event.service),
            rule=visible(event.rule),
            messages=event.messages,
            system=kinds.get(event.service, ""),
            words=_as_saved(event),
        )
        for event in (_decoded(origin.events, _Event, "the saved event log") if origin.events else ())
    ]


def _is_installed(kind: str) -> bool:
    """Return whether this playground has the system, which only helps to tell its routine events from the others."""
    try:
        system_of(kind)
    except BadInput:
        return False
    return True


def _as_saved(event: _Event) -> Words | None:
    """The file has no values, so the sentence stays as it was worded. Files of 0.2.0 have only the short text."""
    return AS_SAVED.words(sentence=(visible(event.sentence),)) if event.sentence else None


def _decoded[T](packed: PackedLines, kind: type[T], what: str) -> list[T]:
    try:
        return msgspec.json.Decoder(kind).decode_lines(packed.content(what))
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        raise BadInput(f"{what} is damaged") from None


def _near[T](items: list[T], times: list[int], moment: int, before: int, most: int) -> list[T]:
    first = max(0, min(bisect_right(times, moment) - before, len(items) - most))
    return items[first : first + most]


def _heading(what: str, shown: int, total: int, how: str) -> str:
    rest = hint(f"; {how} the rest", "")
    part = counted(total, "line") if shown == total else f"{shown:,} of {total:,} lines{rest}"
    return f"  {what} ({part}):"


def _entry_text(entry: _Entry) -> str:
    value = bytes(entry.value).decode(errors="replace")
    words = filter(None, (entry.f, str(entry.key), "" if value == "null" and entry.type != "ok" else value))
    text = f"{entry.time / 1e9:>11.6f}  {entry.process}: {' '.join(words)} ({ENDS.get(entry.type, entry.type)})"
    return brief(text, LONGEST_LINE)
