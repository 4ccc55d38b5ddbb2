"""The figures of two runs side by side, for `playground diff` and for the screen. They are those of the report."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from statistics import median
from typing import NamedTuple

from msgspec.structs import replace

from playground.figures.record import ServiceFigures
from playground.figures.wording import MEASURES, measure_of, numbers_of, written
from playground.runs.run import Run
from playground.runs.scenario import Expectations, Scenario
from playground.session.planted_bugs.catalogue import with_bug
from playground.session.recording import Recording

NETWORK, CHECKS = "network", "checks"
"""What stands in place of a service in the rows about the whole run."""
HARM = ("lost_writes", "stale_reads")
"""The figures that are shown unless they are 0, even if both runs have the same."""

Key = tuple[str, str]
"""A service, and the name of one of its figures."""


class RunFigures(NamedTuple):
    """What a run came to. `broken` are the checks that fail, on purpose or not."""

    services: dict[str, ServiceFigures]
    messages: int
    messages_lost: int
    broken: tuple[str, ...]

    def numbers(self) -> dict[Key, float]:
        """Every figure that was measured."""
        found = {
            (service, name): value
            for service, figures in self.services.items()
            for name, value in ({"requests": figures.requests} | numbers_of(figures)).items()
        }
        return found | {(NETWORK, "messages"): self.messages, (NETWORK, "messages lost"): self.messages_lost}


class Difference(NamedTuple):
    """A row of the table, as text. It `matters` if the runs differ in it, or if it shows harm."""

    service: str
    label: str
    one: str
    other: str
    change: str
    matters: bool


def measured(run: Recording | Scenario) -> RunFigures:
    """Play the run and measure it."""
    return recorded_and_measured(run)[1]


def recorded_and_measured(run: Recording | Scenario) -> tuple[Recording, RunFigures]:
    """Play the run once, for both its recording and its figures."""
    plant = run.plant if isinstance(run, Recording) else None
    if isinstance(run, Scenario):
        run = replace(run, expect=Expectations(run.expect.settle))
    with with_bug(plant), Run.guarded(run) as running:
        result = running.play().result()
        services = result.figures or running.figures()
    broken = tuple(check.name for check in result.checks if check.holds is False)
    figures = RunFigures(services, result.stats.messages_sent, result.stats.messages_lost, broken)
    return run if isinstance(run, Recording) else running.recording, figures


def differences(one: RunFigures, other: RunFigures) -> Iterator[Difference]:
    """A row for each figure that either run has, and for each check that fails in either."""
    ours, theirs = one.numbers(), other.numbers()
    for key in keys_of([ours, theirs]):
        (service, name), a, b = key, ours.get(key), theirs.get(key)
        texts = [written(name, value, _is_lower_bound(run, key)) for run, value in ((one, a), (other, b))]
        change = "-" if a is None or b is None else change_text(name, b - a)
        matters = texts[0] != texts[1] or (name in HARM and bool(a))
        yield Difference(service, measure_of(name).label, texts[0], texts[1], change, matters)
        if name == "longest_outage":
            yield from _extents(service, one.services.get(service), other.services.get(service))
    for check in dict.fromkeys((*one.broken, *other.broken)):
        a_text, b_text = ("fails" if check in run.broken else "passes" for run in (one, other))
        yield Difference(CHECKS, check, a_text, b_text, "", True)


def keys_of(runs: Sequence[dict[Key, float]]) -> list[Key]:
    """The figures of these runs by service, without the kinds of recovery that none has needed."""
    keys = dict.fromkeys(key for run in runs for key, value in run.items() if value or key[1] in MEASURES)
    services, names = [service for service, _ in keys if service != NETWORK], ["requests", *MEASURES]

    def place(key: Key) -> tuple[int, int]:
        return (*services, NETWORK).index(key[0]), names.index(key[1]) if key[1] in names else len(names)

    return sorted(keys, key=place)


def _is_lower_bound(run: RunFigures, key: Key) -> bool:
    return key[0] in run.services and key[1] in run.services[key[0]].at_least


def _extents(service: str, *runs: ServiceFigures | None) -> Iterator[Difference]:
    """How much of the service its longest outage took down, and the outages of single clients."""
    outages = [figures.outage if figures else None for figures in runs]
    if noun := next((figures.shard_noun for figures in runs if figures and figures.outage), ""):
        a, b = (f"{len(it.shards) or it.shard_count} of {it.shard_count}" if it else "none" for it in outages)
        yield Difference(service, f"{noun}s down", a, b, "", a != b)
    for client in sorted({client for figures in runs if figures for client in figures.cut_off}):
        own = [figures.client_outages.get(client) if figures else None for figures in runs]
        a, b = (written("longest_outage", it.length if it else 0, bool(it and it.is_open)) for it in own)
        yield Difference(service, f"outage of {client}", a, b, "", a != b)


def change_text(name: str, change: float) -> str:
    """A difference of two values of this figure, with its sign."""
    text = f"{abs(change):.1f}%" if name == "availability" else written(name, round(abs(change)))
    return f"{'+' if change > 0 else '-'}{text}" if round(change, 1) and text != "0" else "0"


def median_text(key: Key, runs: Sequence[dict[Key, float]]) -> str:
    """The median of a figure, over the runs that have it."""
    values = [run[key] for run in runs if key in run]
    return written(key[1], median(values) if key[1] == "availability" else round(median(values))) if values else "-"
