"""The work of `playground diff` and `share`."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cli.handlers.opening import opened
from playground.debug.stored.saving import Notes, origin_of
from playground.debug.travel.comparison import divergence, median_interval, with_settings
from playground.debug.travel.differences import (
    HARM,
    Difference,
    Key,
    change_text,
    differences,
    keys_of,
    measured,
    median_text,
    recorded_and_measured,
)
from playground.debug.travel.sharing import as_line, moment_of
from playground.figures.wording import measure_of
from playground.io.errors import ANOTHER_RUN, BadInput
from playground.io.processes import spread
from playground.io.terminal import say, tell
from playground.io.wording import listed
from playground.runs.run import played
from playground.runs.scenario import Scenario
from playground.session.recording import Recording


def share(argument: str, at: str | None) -> int:
    """Print the line of a run. That of a run which cannot be repeated keeps its origin, and so says the same."""
    found = opened(argument, until=at, follows="")
    run, stored = found.run, found.stored
    if found.divergence is not None and at is not None:
        tell("playground: the saved run cannot be cut at this moment; without --at, all of it is shared")
    elif stored and at is None and (found.divergence or stored.origin.verdict):
        say(as_line(*stored))
    elif isinstance(run, Scenario) and at is None:
        notes = Notes(run.under(run.seed).spec, whole=False)
        running = played(run, notes.observers)
        say(as_line(running.recording, notes.origin(running, running.result())))
    else:
        moment = moment_of(run, at)
        say(as_line(moment, origin_of(moment, whole=False)))
    return found.code


def compare(first: str, second: str | None, settings: Sequence[str], seeds: int | None, jobs: int) -> int:
    """Print the differences. Returns 1 if the two histories differ, as `diff` does, and 3 for another run."""
    if second is None and not settings:
        raise BadInput("diff needs a second run, or a setting to change, like --set raft.pre_vote=false")
    ours = opened(first, label="A: ")
    theirs = ours if second is None else opened(second, label="B: ")
    if ours.divergence is None and theirs.divergence is None:
        return _compare(ours.run, with_settings(theirs.run, settings), settings, seeds, jobs)
    with (ours if ours.divergence else theirs).excusing():
        _compare(ours.run, with_settings(theirs.run, settings), settings, seeds, jobs)
    return ANOTHER_RUN


def _compare(
    one: Recording | Scenario, other: Recording | Scenario, settings: Sequence[str], seeds: int | None, jobs: int
) -> int:
    has_recording = isinstance(one, Recording) or isinstance(other, Recording)
    if seeds and has_recording:
        raise BadInput("--seeds needs scenarios; the commands of a recording were chosen under its own seed")
    pairs = seeds or (100 if settings and not has_recording else 1)
    (ours, a), (theirs, b) = recorded_and_measured(one), recorded_and_measured(other)
    found = divergence(ours, theirs)
    if settings or pairs > 1:
        say(f"This is seed {one.seed} only; the differences may be chance.")
    if found is None:
        say("The runs are identical.")
    else:
        say(f"The runs diverge at {found.at / 1e6:.3f} s, after {counted(found.turns, 'equal turn')}:")
        say(f"  A  {found.one}\n  B  {found.other}")
    _table(("A", "B", "B - A"), [(row, ()) for row in differences(a, b)])
    if pairs > 1:
        _effect(one, other, pairs, jobs)
    return int(found is not None)


def _effect(one: Recording | Scenario, other: Recording | Scenario, pairs: int, jobs: int) -> None:
    runs = [replace(each, seed=seed) for seed in range(1, pairs + 1) for each in (one, other)]
    figures = list(spread(measured, runs, jobs))
    ours, theirs = figures[::2], figures[1::2]
    a, b = [run.numbers() for run in ours], [run.numbers() for run in theirs]
    keys = keys_of([*a, *b])
    say(f"\nMedians over the seeds 1 to {pairs}:")
    _table(("A", "B", "B - A", "95% interval"), [_median_row(key, a, b) for key in keys])
    # A median hides what happens in fewer than half of the runs.
    for key in (key for key in keys if key[1] in HARM):
        counts = [sum(bool(run.get(key)) for run in side) for side in (a, b)]
        _say_in_how_many(f"{key[0]} has {measure_of(key[1]).label}", *counts)
    for check in dict.fromkeys(check for run in figures for check in run.broken):
        counts = [sum(check in run.broken for run in side) for side in (ours, theirs)]
        _say_in_how_many(f"check `{check}` fails", *counts)


def _say_in_how_many(what: str, ours: int, theirs: int) -> None:
    if ours or theirs:
        say(f"  {what} in {counted(ours, 'run')} of A and in {theirs} of B")


def _median_row(key: Key, a: list[dict[Key, float]], b: list[dict[Key, float]]) -> tuple[Difference, tuple[str, ...]]:
    """The medians of a figure, and its 95% interval."""
    (service, name), texts = key, (median_text(key, a), median_text(key, b))
    changes = [other[key] - one[key] for one, other in zip(a, b, strict=True) if key in one and key in other]
    bounds = median_interval(changes)
    interval = " to ".join(change_text(name, bound) for bound in bounds) if bounds else "needs 6 seeds"
    change = change_text(name, median(changes)) if changes else "-"
    matters = any(changes) or texts[0] != texts[1] or (name in HARM and texts[0] not in ("0", "-"))
    return Difference(service, measure_of(name).label, *texts, change, matters), (interval,)


def _table(headings: tuple[str, ...], rows: list[tuple[Difference, tuple[str, ...]]]) -> None:
    """Print the rows, each with its further cells. Services in which nothing matters share one line."""
    shown = dict.fromkeys(row.service for row, _ in rows if row.matters)
    lines, last = [("", "", *headings)], ""
    for row, further in rows:
        if row.service in shown:
            service = "" if row.service == last else row.service
            lines.append((service, row.label, row.one, row.other, row.change, *further))
            last = row.service
    first, second, *widths = (max(map(len, column)) for column in zip(*lines, strict=True))
    say("")
    for service, label, *cells in lines if shown else ():
        say("  ".join(("", service.ljust(first), label.ljust(second), *map(str.rjust, cells, widths))).rstrip())
    if same := list(dict.fromkeys(row.service for row, _ in rows if row.service not in shown)):
        say(f"  A and B have the same figures for {listed(same)}.")
