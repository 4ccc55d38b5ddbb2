"""Two runs side by side: where they part, and what came of it. And two settings, over many pairs of runs.

One pair proves nothing about a setting, because any change also moves who happens to win the next election. So the
effect of a setting is the median difference over pairs with the same seeds, with its confidence interval.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from math import comb
from typing import NamedTuple

import msgspec

from algorithms.machine import Note, Received, Record, Send, Started, TimerFired
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn
from playground.io.escaping import brief
from playground.runs.run import Run
from playground.runs.scenario import Expectations, Scenario
from playground.runs.statistics import latencies, percentile
from playground.session.digest import without_notes
from playground.session.events.faults import fault_line
from playground.session.events.log import EventLog
from playground.session.planted_bugs.catalogue import with_bug
from playground.session.recording import Recording, changed

AT_ONCE = 2_000
"""So many observations of one run are made before it is the other's turn."""

Figures = dict[str, float]
"""What a run came to, by the name of each figure."""


class Divergence(NamedTuple):
    """After `turns` equal turns, at the instant `at` (us), each run did what its sentence says."""

    turns: int
    one: str
    other: str
    at: int


# ---------------------------------------------------------------- where two runs part


def divergence(one: Recording, other: Recording) -> Divergence | None:
    """The first observation that differs, notes apart; None if the histories are equal."""
    turns = 0
    for ours, theirs in zip_longest(_observations(one), _observations(other)):
        if _bare(ours) != _bare(theirs):
            at = min(each.at for each in (ours, theirs) if each is not None)
            return Divergence(turns, words_of(ours, theirs), words_of(theirs, ours), at)
        turns += type(ours) is Turn
    return None


def _observations(recording: Recording) -> Iterator[Observation]:
    """A planted bug is in the whole process, so the two runs take turns with theirs."""
    seen: list[Observation] = []
    with with_bug(recording.plant), Run.guarded(recording, observers=(seen.append,)) as running:
        instants, has_ended = running.go_on(), False
    while not has_ended:
        with with_bug(recording.plant), running.guard():
            has_ended = not any(len(seen) >= AT_ONCE for _ in instants)
        yield from seen
        seen.clear()


def _bare(seen: Observation | None) -> Observation | None:
    return without_notes(seen) if type(seen) is Turn else seen


def words_of(seen: Observation | None, instead: Observation | None) -> str:
    """What one run does, with the stress on what differs from `instead`, which the other run does."""
    match seen:
        case None:
            return "has ended"
        case Turn():
            what = _turn_words(seen, instead)
        case Injected():
            what = " ".join(filter(None, fault_line(seen.fault)[1:]))
        case Lost():
            what = f"{type(seen.message).__name__} from {seen.source} to {seen.target} is lost: {seen.reason}"
        case Crashed():
            what = f"{seen.node} crashes: {seen.reason}"
        case Booted():
            what = f"{seen.node} boots"
    return f"{seen.at / 1e6:.6f} s  {what}"


def _turn_words(turn: Turn, instead: Observation | None) -> str:
    """The event, and what the machine says of it; if it says the same in both runs, the first effect that differs."""
    match turn.event:
        case Received(source, message):
            event = f"{type(message).__name__} from {source}"
        case TimerFired(name):
            event = f"timer {name}"
        case Started():
            event = "at its start"
        case other:
            event = brief(str(other), 100)
    others = instead.effects if type(instead) is Turn else ()
    own: list[Record] = [each for each in turn.effects if each not in others]
    own = own or [each for each, other in zip(turn.effects, others, strict=False) if each != other]  # Another order.
    notes = [each.text for each in own if type(each) is Note]
    what = "; ".join(notes) or (_effect_words(own[0], others) if own else "nothing more")
    return f"{turn.node}, {turn.service}, {event}: {what}"


def _effect_words(effect: Record, others: Sequence[Record]) -> str:
    """A message is told by the fields in which it differs from a message of its type in the other run."""
    if type(effect) is not Send:
        return brief(str(effect), 120)
    kind, fields = type(effect.message), msgspec.structs.asdict(effect.message)
    alike = (each.message for each in others if type(each) is Send and type(each.message) is kind and each != effect)
    other = next(alike, None)
    differing = (f"{name} {brief(str(it), 60)}" for name, it in fields.items() if other and getattr(other, name) != it)
    return " with ".join(filter(None, (f"sends {kind.__name__} to {effect.target}", ", ".join(differing))))


# ---------------------------------------------------------------- what a run came to


def figures(run: Recording | Scenario) -> Figures:
    """Play the run and measure it. A check that fails, on purpose or not, is a figure with the value 1."""
    return recording_and_figures(run)[1]


def recording_and_figures(run: Recording | Scenario) -> tuple[Recording, Figures]:
    """Play the run once, for both its recording and its `figures`."""
    log = EventLog(run.spec.services, limit=1)
    plant = run.plant if isinstance(run, Recording) else None
    if isinstance(run, Scenario):
        run = msgspec.structs.replace(run, expect=Expectations(run.expect.settle))
    with with_bug(plant), Run.guarded(run, observers=(log,)) as running:
        result = running.play().result()
    stats, took = result.stats, latencies(running.operations) or [0]
    has_workload = any(run.spec.work(service) for service in running.histories)
    recording = run if isinstance(run, Recording) else running.recording
    return recording, {
        **({"longest time without an ok, ms": stats.longest_outage / 1_000} if has_workload else {}),
        "elections": sum(each.elections for each in log.services.values()),
        "operations ok": stats.operations_ok,
        "operations refused": stats.operations_refused,
        "operations unknown": stats.operations_unknown,
        "latency p50, ms": percentile(took, 50) / 1_000,
        "latency p99, ms": percentile(took, 99) / 1_000,
        "messages": stats.messages_sent,
        "messages lost": stats.messages_lost,
        **{f"{check.name} fails": 1 for check in result.checks if check.verdict == "fail"},
    }


def number_text(value: float, sign: str = "") -> str:
    """A figure with one decimal at most. With `sign` "+", a positive one has its sign too."""
    return f"{value:{sign},.1f}".removesuffix(".0") if round(value, 1) else "0"


def median_interval(values: Sequence[float]) -> tuple[float, float] | None:
    """Bounds that hold the true median with a probability of 95 % or more; None for fewer than six values.

    They are order statistics (the sign test), so they assume nothing about the distribution.
    """
    ordered, outside, ways = sorted(values), 0, 1
    while 40 * ways <= 2 ** len(ordered):
        outside += 1
        ways += comb(len(ordered), outside)
    return (ordered[outside - 1], ordered[-outside]) if outside else None


# ---------------------------------------------------------------- another setting


def with_settings(run: Recording | Scenario, settings: Sequence[str]) -> Recording | Scenario:
    """The run in a cluster that is `changed` by these settings. Raises BadInput."""
    return msgspec.structs.replace(run, spec=changed(run.spec, settings))
