"""Answers a question "what if": repeats the user's faults under its settings, and watches both runs. Times are us."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from msgspec import Struct

from algorithms.units import SECOND
from playground.debug.travel.branches import Branch, Branches
from playground.session.session import Session
from playground.session.spec import Spec
from playground.session.timings import time_to_settle
from tui.live.contrast import LEAST_UNREAD, Difference, Topic, differences, longest_unread, sentence
from tui.live.effects import Aftermath, Effect
from tui.live.last_fault import last_fault
from tui.live.what_if import concerned
from tui.systems.questions import Count, FaultKind, LastFault, Question

SHORTEST = 2 * SECOND
LONGEST = 6 * SECOND
"""For how long both runs go on after the fault, if their timeouts are short."""
SOON = SECOND // 2
"""The time after a fault at which both runs are shown, unless an outage suggests a better one."""

Effects = tuple[Effect, Effect]
"""In the user's run, and in the one with other settings."""


class Answer(Struct, frozen=True):
    """What the `fault` did to one `service` in the two `branches`."""

    question: Question
    fault: LastFault
    branches: tuple[Branch, Branch]
    service: str
    effects: Effects
    differences: list[Difference]
    sentence: str
    is_same_fault: bool
    """False if the fault was impossible under the other settings, or has become another kind of fault."""

    @property
    def troubles(self) -> list[tuple[int, int]]:
        """The longest wait of each run that had one, counted from its fault."""
        found = []
        for effect in self.effects:
            if wait := longest_unread(effect) if self.is_about_reading else effect.outage:
                found.append((max(0, wait.since - effect.since), wait.until - effect.since))
        return found

    @property
    def is_about_reading(self) -> bool:
        """Whether the main difference is one for consumers, who send no requests that could wait."""
        return bool(self.differences) and self.differences[0].topic is Topic.READING

    @property
    def telling_moment(self) -> int:
        """How long after the fault the runs look most different: one has recovered, and the other still waits."""
        if not (troubles := self.troubles):
            return SOON
        began, ended = max(troubles, key=lambda span: span[1])
        recovered = max((until for _, until in troubles if until < ended), default=began)
        first = max(began, recovered)
        return first + min((ended - first) // 2, SOON)


def answer_to(question: Question, spec: Spec, session: Session, branches: Branches, shown: Sequence[str]) -> Answer:
    """`spec` is the cluster with the question's settings. `shown` are the services with a tile, the selected one first.

    The new run is not among the `branches` until the user goes on in it. Raises BadInput.
    """
    old = branches.current
    services = [question.service] if question.service else concerned(old.spec, spec, shown)
    new = branches.with_settings(session, question.settings, False, services[0], spec)
    branches.delete(new.name)
    return _compare(question, old, new, session.seed, services)


def _compare(question: Question, old: Branch, new: Branch, seed: int | str, services: Sequence[str]) -> Answer:
    fault = last_fault(old.interventions, old.spec)
    repeated = last_fault(new.interventions, new.spec)
    if fault.kind is FaultKind.NONE:
        runs = [Aftermath(each.recording(seed), None, services) for each in (old, new)]
        longest = SHORTEST
    else:
        # A fault that is aimed at the leader comes later in a run that has none yet.
        at = repeated.at if repeated.kind is fault.kind else fault.at + new.end - old.end
        runs = [Aftermath(old.recording(seed), fault.at, services), Aftermath(new.recording(seed), at, services)]
        until_mended = old.interventions[-1].at - fault.at + SHORTEST
        longest = max(until_mended, *(time_to_settle(each.spec, LONGEST) for each in (old, new)))
    effects = _watch(runs, longest, question.count)
    found = {name: differences(*both, question.count) for name, both in effects.items()}
    service = min(services, key=lambda name: found[name][0].topic if found[name] else len(Topic))
    return Answer(
        question=question,
        fault=fault,
        branches=(old, new),
        service=service,
        effects=effects[service],
        differences=found[service],
        sentence=sentence(*effects[service], found[service]),
        is_same_fault=repeated.kind is fault.kind,
    )


def _watch(runs: Sequence[Aftermath], longest: int, count: Count | None) -> dict[str, Effects]:
    """Go on until the runs have differed and both have come to rest, or for the `longest` time."""
    times = range(SHORTEST - SECOND, longest + SECOND, SECOND)
    for earlier, effects in pairwise(_both(runs, time) for time in times):
        found = [each for both in effects.values() for each in differences(*both, count)]
        # A fault can take seconds to show, and a mere difference in latency is there without it.
        has_shown = any(each.topic is not Topic.LATENCY for each in found)
        pairs = (pair for name in effects for pair in zip(earlier[name], effects[name], strict=True))
        if has_shown and all(_is_at_rest(*pair, count) for pair in pairs):
            break
    return effects


def _both(runs: Sequence[Aftermath], time: int) -> dict[str, Effects]:
    old, new = (run.after(time) for run in runs)
    return {name: (old[name], new[name]) for name in old}


def _is_at_rest(earlier: Effect, effect: Effect, count: Count | None) -> bool:
    """Whether the waits have ended, and the recovery that was asked about has taken place by the time of `earlier`."""
    if effect.outage and effect.outage.is_open:
        return False
    if any(wait.is_open and wait.length >= LEAST_UNREAD for wait in effect.unread):
        return False
    return count is None or 0 < earlier.recovery[count.kind] == effect.recovery[count.kind]
