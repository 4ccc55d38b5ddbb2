"""Makes the manual's tables of simulated and real figures, in Markdown."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Any

from real_systems.comparison import SLACK, Pair, typical

LABELS = {
    "outage": "outage",
    "full_outage": "full outage",
    "p99": "p99",
    "outage_of_its_partitions": "outage of its partitions",
    "outage_of_the_others": "outage of the others",
    "exactly_those_fail": "just the partitions below `min.insync.replicas` fail",
    "first_error_after": "time until the first error",
    "stays_down": "stays down",
    "errors": "errors",
    "answers": "answers",
    "lost": "lost writes",
    "failed": "failed",
    "unread_for": "unread for",
    "read_twice": "read twice",
    "sessions_expired": "sessions expired",
    "dead_for_one_after": "time until it counts as dead",
    "errors_before_dead": "errors until then",
    "errors_after_dead": "errors after that",
    "caught_up_after_restart": "time until it has the missed writes",
}


def score(pairs: Sequence[Pair]) -> Iterator[str]:
    """How well the simulator predicts single real values, beside how well the other real runs do."""
    telling = [pair for pair in pairs if not pair.is_trivial]
    yield "| | medians that agree | single real values | the simulator predicts | the other real runs predict |"
    yield "| --- | --- | --- | --- | --- |"
    for kind in SLACK:
        alike = [pair for pair in telling if pair.kind == kind]
        repeated = [pair for pair in alike if len(pair.real) > 1]
        values = sum(len(pair.real) for pair in repeated)
        ours = share(sum(pair.predicted_by_us for pair in repeated), values)
        theirs = share(sum(pair.predicted_by_others for pair in repeated), values)
        yield f"| {kind} | {_agreeing(alike)} | {values} | {ours} | {theirs} |"
    if errors := [pair for pair in telling if pair.kind == "errors"]:
        yield f"| errors | {_agreeing(errors)} | | | |"
    yield ""
    yield from totals(pairs)


def totals(pairs: Sequence[Pair]) -> Iterator[str]:
    """How many medians agree, and how many figures do not count."""
    telling = [pair for pair in pairs if not pair.is_trivial]
    experiments = len({pair.experiment for pair in pairs})
    yield f"{_agreeing(telling)} metrics agree, in {experiments} experiments."
    yield f"Metrics that are about zero on both sides are not counted, which leaves out {len(pairs) - len(telling)}."


def _agreeing(pairs: Sequence[Pair]) -> str:
    return f"{sum(pair.agrees for pair in pairs)} of {len(pairs)}"


def share(part: int, whole: int) -> str:
    return f"{part} ({part / whole:.0%})" if whole else "-"


def medians(pairs: Sequence[Pair]) -> Iterator[str]:
    """One row for each experiment, with the figures in which something happens."""
    yield "| experiment | medians, simulated / real; bold where they differ |"
    yield "| --- | --- |"
    for name, own in groupby(pairs, key=lambda pair: pair.experiment):
        cells = [_medians_of(pair) for pair in own if not pair.is_trivial]
        yield f"| `{name}` | {'; '.join(cells) or 'nothing happens'} |"


def _medians_of(pair: Pair) -> str:
    ours = _written(typical(pair.simulated), pair.kind)
    theirs = _written(typical(pair.real), pair.kind)
    text = f"{LABELS[pair.figure]} {ours} / {theirs}"
    return text if pair.agrees else f"**{text}**"


def all_values(pairs: Sequence[Pair]) -> Iterator[str]:
    """One row for each figure, with the value of every run."""
    yield "| experiment | figure | simulated | real | agree |"
    yield "| --- | --- | --- | --- | --- |"
    for pair in pairs:
        sides = ("; ".join(_written(value, pair.kind) for value in side) for side in (pair.simulated, pair.real))
        yield f"| `{pair.experiment}` | {pair.figure} | {' | '.join(sides)} | {'yes' if pair.agrees else '**no**'} |"


def _written(value: Any, kind: str) -> str:
    if value is None:
        return "no value"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return ", ".join(f"`{name}`" for name in value) or "none"
    return f"{value:.0f}" if kind == "counts" else f"{value:.1f} s"
