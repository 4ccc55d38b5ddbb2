"""What a draw says about a user's own script: where the simulator errs, in which direction, and how sure that is."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from random import Random
from statistics import quantiles

from real_systems.comparison import SLACK, Pair
from real_systems.experiment import Experiment
from real_systems.tables import share, totals

RESAMPLES = 10_000


def accuracy(experiments: Sequence[Experiment], pairs: Sequence[Pair]) -> Iterator[str]:
    """A table in Markdown, of the same single real values as `tables.score`."""
    lossy = {each.name for each in experiments if each.loses_packets}
    scored = [pair for pair in pairs if not pair.is_trivial and len(pair.real) > 1]
    yield "| | scripts | real values | the simulator predicts | too low | too high | the other real runs predict |"
    yield "| --- | --- | --- | --- | --- | --- | --- |"
    for kind in SLACK:
        alike = [pair for pair in scored if pair.kind == kind]
        yield _row(f"{kind} without packet loss", [pair for pair in alike if pair.experiment not in lossy])
        yield _row(f"{kind} with packet loss", [pair for pair in alike if pair.experiment in lossy])
        yield _row(f"all {kind}", alike)
    yield ""
    if durations := [pair for pair in scored if pair.kind == "durations"]:
        low, high = interval(durations)
        yield f"For all durations, resampling the scripts gives a 95% confidence interval of {low:.0%} to {high:.0%}."
    yield from totals(pairs)


def _row(label: str, pairs: Sequence[Pair]) -> str:
    scripts = len({pair.experiment for pair in pairs})
    values = sum(len(pair.real) for pair in pairs)
    ours = share(sum(pair.predicted_by_us for pair in pairs), values)
    theirs = share(sum(pair.predicted_by_others for pair in pairs), values)
    too_low = sum(error < 0 for pair in pairs for error in pair.misses)
    too_high = sum(error > 0 for pair in pairs for error in pair.misses)
    return f"| {label} | {scripts} | {values} | {ours} | {too_low} | {too_high} | {theirs} |"


def interval(pairs: Sequence[Pair]) -> tuple[float, float]:
    """The bootstrap's 95% interval for the predicted share. It draws whole scripts, whose values miss together."""
    scripts = [list(own) for _, own in groupby(pairs, key=lambda pair: pair.experiment)]
    tallies = [(sum(pair.predicted_by_us for pair in own), sum(len(pair.real) for pair in own)) for own in scripts]
    rng = Random(0)
    samples = (rng.choices(tallies, k=len(tallies)) for _ in range(RESAMPLES))
    shares = [sum(hits for hits, _ in sample) / sum(values for _, values in sample) for sample in samples]
    low, *_, high = quantiles(shares, n=40)
    return low, high
