"""Answers a question "what if": repeats the user's faults under its settings, and watches both runs. Times are us.

The user's run goes on from a keyframe. The new one is played once, and only as far as the answer needs. It has all the
services, although one is measured: they share their nodes' processors, so alone it would be another run than the one
that the user can go on in.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from itertools import pairwise

from msgspec import Struct

from algorithms.units import SECOND
from playground.cluster import Session
from playground.config import time_to_settle
from playground.debugger.time_travel import Branch, Branches, Repetition
from playground.health import Pause, Unread
from playground.io import measure_progress
from playground.model import Spec
from playground.record import Outage, Weight
from tui.live.contrast import LEAST_UNREAD, Difference, Topic, differences, longest_unread, sentence
from tui.live.effects import Effect, PostFaultRun
from tui.live.last_fault import last_fault
from tui.live.what_if import concerned
from tui.systems.what_if import Count, FaultKind, LastFault, Question

SHORTEST = 2 * SECOND
LONGEST = 6 * SECOND
"""For how long both runs go on after the fault, if their timeouts are short."""
SHORTEST_EPISODE = 4 * SECOND
"""A shorter one is played on, because clients retry for seconds before a request fails."""
SOON = SECOND // 2
"""The time after a fault at which both runs are shown, unless an outage suggests a better one."""

Effects = tuple[Effect, Effect]
"""In the user's run, and in the one with other settings."""


class Answer(Struct, frozen=True):
    """What the `fault` did to one `service` in the user's `branch`, and in its `repetition` with other settings."""

    question: Question
    fault: LastFault
    branch: Branch
    repetition: Repetition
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
            wait: Pause | Unread | Outage | None = effect.outage
            if self.is_about_reading:
                wait = max(effect.pauses, key=lambda pause: pause.length, default=None) or longest_unread(effect)
            if wait is not None:
                found.append((max(0, wait.since - effect.since), wait.until - effect.since))
        return found

    @property
    def is_about_reading(self) -> bool:
        """Whether the main difference is one for consumers, who send no requests that could wait."""
        return bool(self.differences) and self.differences[0].topic is Topic.READING

    @property
    def is_about_consumers(self) -> bool:
        """Whether the main difference is one for consumers, or else there is none after a consumer's fault."""
        return self.is_about_reading or (not self.differences and self.fault.kind is FaultKind.CONSUMER)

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
    repeat = partial(branches.repetition, session, question.settings, False, services[0], spec, is_what_if=True)
    fault = question.fault or last_fault(old.interventions, old.spec)
    if question.episode:
        fault = question.episode.fault
    since = old.end if fault.kind is FaultKind.NONE else fault.at
    longest = _longest_watch(question, fault, old, spec)
    known = _known_effect(question, since, longest)
    repetition = repeat()
    # The threshold follows from a cluster's latency. With its own, a slower run would have fewer slow requests.
    for name in services:
        repetition.session.timelines[name].slow_threshold = session.timelines[name].slow_threshold
    other = PostFaultRun.from_start(repetition.session, repetition.play_to, services)
    runs = [other] if known else [PostFaultRun.of_branch(old, session.seed, since, services), other]
    # A scenario's step may wait for a condition, so only a trial tells when it comes under the new settings.
    trial = repeat() if _is_scripted(fault, branches) else None
    measure_progress(partial(_share_played, runs, since + longest, trial))

    for run in runs:
        if fault.kind is FaultKind.NONE:
            run.pass_start(since)
        elif run is not other:
            run.pass_fault(since)
        elif trial:
            run.pass_fault(_instant_in(trial.finish(), fault, old))
        else:
            _pass_repeated_fault(run, repetition, since)
    repeated = last_fault(repetition.session.interventions, spec)

    if known:
        effects = {name: (known, effect) for name, effect in other.after(longest).items()}
    elif question.episode or question.watch_for:
        effects = _both(runs, longest)
    else:
        effects = _watch(runs, longest, question.count)
    found = {name: differences(*pair, question.count) for name, pair in effects.items()}
    service = max(services, key=lambda name: found[name][0].weight if found[name] else Weight.NOTHING)
    conclusion = sentence(*effects[service], found[service])
    if omitted := repetition.omitted_faults:
        conclusion = f'No conclusion is possible, because "{omitted[0]}" could not be executed in the new run.'
    return Answer(
        question=question,
        fault=fault,
        branch=old,
        repetition=repetition,
        service=service,
        effects=effects[service],
        differences=[] if omitted else found[service],
        sentence=conclusion,
        is_same_fault=repeated.kind in (fault.kind, last_fault(old.interventions, old.spec).kind),
    )


def _longest_watch(question: Question, fault: LastFault, old: Branch, spec: Spec) -> int:
    """For how long after the fault the runs go on at most."""
    if fault.kind is FaultKind.NONE:
        return max(SHORTEST, question.watch_for)
    if question.episode:
        return max(SHORTEST_EPISODE, question.episode.history.until - fault.at)
    until_mended = old.interventions[-1].at - fault.at + SHORTEST
    if question.watch_for:
        return max(until_mended, question.watch_for)
    return max(until_mended, time_to_settle(old.spec, LONGEST), time_to_settle(spec, LONGEST))


def _known_effect(question: Question, since: int, length: int) -> Effect | None:
    """The effect in the user's run, if a tile has counted just this time."""
    episode = question.episode
    if episode is None or (episode.cost.since, episode.history.until) != (since, since + length):
        return None
    return Effect(since, episode.history, episode.cost.figures, incidents=episode.incidents)


def _share_played(runs: Sequence[PostFaultRun], end: int, trial: Repetition | None) -> float:
    parts = [run.progress(end) for run in runs]
    if trial:
        parts.append((trial.session.world.now, trial.end))
    return sum(played for played, _ in parts) / sum(whole for _, whole in parts)


def _pass_repeated_fault(run: PostFaultRun, repetition: Repetition, at: int) -> None:
    """A fault that is aimed at the leader comes later in a run that has none yet."""
    run.pass_fault(at)
    while run.since < at + repetition.delay:
        run.pass_fault(at + repetition.delay)


def _is_scripted(fault: LastFault, branches: Branches) -> bool:
    """Whether a scenario has caused the fault, and not the user."""
    if branches.scenario is None or fault.kind is FaultKind.NONE:
        return False
    branch = branches.current
    return all(branch.interventions[place].at != fault.at for place in branch.typed)


def _instant_in(new: Branch, fault: LastFault, old: Branch) -> int:
    """When a scenario's fault comes in the new branch."""
    count = sum(intervention.at <= fault.at for intervention in old.interventions)
    is_last = fault == last_fault(old.interventions, old.spec)
    repeated = last_fault(new.interventions if is_last else new.interventions[:count], new.spec)
    return repeated.at if repeated.kind is fault.kind else fault.at + new.end - old.end


def _watch(runs: Sequence[PostFaultRun], longest: int, count: Count | None) -> dict[str, Effects]:
    """Go on until the runs have differed and both have come to rest, or for the `longest` time."""
    times = range(SHORTEST - SECOND, longest + SECOND, SECOND)
    for earlier, effects in pairwise(_both(runs, time) for time in times):
        found = [difference for both in effects.values() for difference in differences(*both, count)]
        # A fault can take seconds to show, and a mere difference in latency is there without it.
        has_shown = any(difference.topic is not Topic.LATENCY for difference in found)
        pairs = (pair for name in effects for pair in zip(earlier[name], effects[name], strict=True))
        if has_shown and all(_is_at_rest(*pair, count) for pair in pairs):
            break
    return effects


def _both(runs: Sequence[PostFaultRun], time: int) -> dict[str, Effects]:
    old, new = (run.after(time) for run in runs)
    return {name: (old[name], new[name]) for name in old}


def _is_at_rest(earlier: Effect, effect: Effect, count: Count | None) -> bool:
    """Whether the waits have ended, and the recovery that was asked about has taken place by the time of `earlier`."""
    if effect.is_still_down or effect.is_still_paused:
        return False
    if any(wait.is_open and wait.length >= LEAST_UNREAD for wait in effect.unread):
        return False
    return count is None or 0 < earlier.count(count.kind) == effect.count(count.kind)
