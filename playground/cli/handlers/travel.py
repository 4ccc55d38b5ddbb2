"""The work of `playground diff` and `share`."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cli.handlers.opening import opened
from playground.debug.stored.saving import Notes, origin_of
from playground.debug.travel.comparison import (
    Figures,
    divergence,
    figure_label,
    figures,
    median_interval,
    number_text,
    recording_and_figures,
    with_settings,
)
from playground.debug.travel.sharing import as_line, moment_of
from playground.io.errors import ANOTHER_RUN, BadInput
from playground.io.processes import spread
from playground.io.terminal import say, tell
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
    (ours, a), (theirs, b) = recording_and_figures(one), recording_and_figures(other)
    found = divergence(ours, theirs)
    if settings or pairs > 1:
        say(f"This is seed {one.seed} only; the differences may be chance.")
    if found is None:
        say("The runs are identical.")
    else:
        say(f"The runs diverge at {found.at / 1e6:.3f} s, after {counted(found.turns, 'equal turn')}:")
        say(f"  A  {found.one}\n  B  {found.other}")
    _table(("", "A", "B", "B - A"), [(name, *_medians(name, [a], [b])) for name in a | b])
    if pairs > 1:
        _effect(one, other, pairs, jobs)
    return int(found is not None)


def _effect(one: Recording | Scenario, other: Recording | Scenario, pairs: int, jobs: int) -> None:
    runs = [replace(each, seed=seed) for seed in range(1, pairs + 1) for each in (one, other)]
    measured = list(spread(figures, runs, jobs))
    a, b = measured[::2], measured[1::2]
    names = dict.fromkeys(name for each in measured for name in each)
    failures = [name for name in names if name.endswith(" fails")]
    say(f"\nMedians over the seeds 1 to {pairs}:")
    rows = [(name, *_medians(name, a, b), _interval(name, a, b)) for name in names if name not in failures]
    _table(("", "A", "B", "B - A", "95% interval"), rows)
    for name in failures:
        ours, theirs = (sum(name in each for each in side) for side in (a, b))
        say(f"  {figure_label(name)} in {counted(ours, 'run')} of A and in {theirs} of B")


def _differences(name: str, a: list[Figures], b: list[Figures]) -> list[float]:
    return [theirs.get(name, 0) - ours.get(name, 0) for ours, theirs in zip(a, b, strict=True)]


def _medians(name: str, a: list[Figures], b: list[Figures]) -> tuple[str, ...]:
    sides = (number_text(median(each.get(name, 0) for each in side)) for side in (a, b))
    return *sides, number_text(median(_differences(name, a, b)), "+")


def _interval(name: str, a: list[Figures], b: list[Figures]) -> str:
    bounds = median_interval(_differences(name, a, b))
    return " to ".join(number_text(each, "+") for each in bounds) if bounds else "needs 6 seeds"


def _table(heading: tuple[str, ...], rows: list[tuple[str, ...]]) -> None:
    rows = [(figure_label(name), *cells) for name, *cells in rows]
    first, *widths = (max(map(len, column)) for column in zip(heading, *rows, strict=True))
    say("")
    for name, *cells in (heading, *rows):
        say("  ".join(("", name.ljust(first), *map(str.rjust, cells, widths))))
