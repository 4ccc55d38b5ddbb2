"""Answers a question "what if": repeats the user's faults under its settings, and watches both runs. Times are us.

The user's run goes on from a keyframe. The new one is played once, and only as far as the answer needs. It has all the
services, although one is measured: they share their nodes' processors, so alone it would be another run than the one
that the user can go on in.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from itertools import pairwise

from msgspec import Struct

from algorithms.units import SECOND
from playground.cluster import Session
from playground.config import time_to_settle
from playground.debugger.time_travel import Branch, Branches, Repetition
from playground.experiments import Experiment, Variant
from playground.experiments.what_if import Contrast, Difference, Topic, outages_of, pauses_of, sentence_of
from playground.health import Pause, Unread
from playground.io import measure_progress
from playground.model import Spec
from playground.record import Period, RunRecord, ServiceRecord, worst_first
from playground.scripts.files import Scenario
from tui.live.last_fault import last_fault
from tui.live.post_fault_run import PostFaultRun
from tui.live.what_if import concerned
from tui.systems.what_if import FaultKind, LastFault, Question

SHORTEST = 2 * SECOND
LONGEST = 6 * SECOND
"""For how long both runs go on after the fault, if their timeouts are short."""
SHORTEST_EPISODE = 4 * SECOND
"""A shorter one is played on, because clients retry for seconds before a request fails."""
RUNS = ("original", "what if")

Source = Callable[[int], RunRecord]
"""Returns the record of a run up to so long after its fault."""


class Answer(Struct, frozen=True):
    """What the `fault` did to one `service` in the user's `branch`, and in its `repetition` with other settings."""

    question: Question
    fault: LastFault
    branch: Branch
    repetition: Repetition
    service: str
    runs: Sequence[ServiceRecord]
    """The time since the fault in the user's run, and in the one with other settings."""
    stated: Sequence[Difference]
    """The differences in the `sentence`."""
    sentence: str
    is_same_fault: bool
    """False if the fault was impossible under the other settings, or has become another kind of fault."""

    @property
    def is_about_reading(self) -> bool:
        """Whether the main difference is one for consumers, who send no requests that could wait."""
        return bool(self.stated) and self.stated[0].topic is Topic.READING

    @property
    def is_about_consumers(self) -> bool:
        """Whether the main difference is one for consumers, or else there is none after a consumer's fault."""
        return self.is_about_reading or (not self.stated and self.fault.kind is FaultKind.CONSUMER)

    @property
    def time_shown(self) -> int:
        """Whole seconds after the fault: all that was watched, unless the waits that matter were over much sooner."""
        watched = min(run.experience.history.until - run.since for run in self.runs)
        ends = []
        for run in self.runs:
            waits: Sequence[Pause | Unread] = pauses_of(run) or run.experience.unread
            wait: Pause | Unread | Period | None = max(waits, key=lambda wait: wait.length, default=None)
            if not self.is_about_reading:
                wait = next((outage.period for outage in worst_first(outages_of(run))), None)
            if wait is not None:
                ends.append(wait.until - run.since)
        last = max(ends, default=watched)
        return min(watched, (last * 3 // 2 // SECOND + 1) * SECOND)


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
    known = _known_record(question, since, longest)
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

    sources = [lambda _: known, other.record_after] if known else [run.record_after for run in runs]
    compare = partial(_contrasts, (old.spec, spec), sources, services, question.metric)
    contrasts = compare(longest) if question.episode or question.watch_for else _watch(compare, longest)
    differing = (contrast for contrast in contrasts if contrast.differences)
    contrast = min(differing, key=lambda contrast: contrast.differences[0].rank, default=contrasts[0])
    conclusion = sentence_of(contrast)
    if omitted := repetition.omitted_faults:
        conclusion = f'No conclusion is possible, because "{omitted[0]}" could not be executed in the new run.'
    return Answer(
        question=question,
        fault=fault,
        branch=old,
        repetition=repetition,
        service=contrast.old.name,
        runs=contrast.runs,
        stated=[] if omitted else contrast.stated,
        sentence=conclusion,
        is_same_fault=repeated.kind in (fault.kind, last_fault(old.interventions, old.spec).kind),
    )


def _longest_watch(question: Question, fault: LastFault, old: Branch, spec: Spec) -> int:
    """For how long after the fault the runs go on at most."""
    if fault.kind is FaultKind.NONE:
        return max(SHORTEST, question.watch_for)
    if question.episode:
        return max(SHORTEST_EPISODE, question.episode.time.stop - fault.at)
    until_mended = old.interventions[-1].at - fault.at + SHORTEST
    if question.watch_for:
        return max(until_mended, question.watch_for)
    return max(until_mended, time_to_settle(old.spec, LONGEST), time_to_settle(spec, LONGEST))


def _known_record(question: Question, since: int, length: int) -> RunRecord | None:
    """Return the record of the user's run, if a tile has counted just this time."""
    episode = question.episode
    return episode.record if episode and episode.time == range(since, since + length) else None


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


def _watch(compare: Callable[[int], list[Contrast]], longest: int) -> list[Contrast]:
    """Go on until the runs have differed and both have come to rest, or for the `longest` time."""
    times = range(SHORTEST - SECOND, longest + SECOND, SECOND)
    for earlier, contrasts in pairwise(map(compare, times)):
        found = [difference for contrast in contrasts for difference in contrast.differences]
        # A fault can take seconds to show, and a mere difference in latency is there without it.
        has_shown = any(difference.topic is not Topic.LATENCY for difference in found)
        if has_shown and all(map(Contrast.is_at_rest, contrasts, earlier, strict=True)):
            break
    return contrasts


def _contrasts(
    specs: Sequence[Spec], sources: Sequence[Source], services: Sequence[str], metric: str, time: int
) -> list[Contrast]:
    """Run both variants until so long after their faults, and compare each service."""
    variants = []
    for heading, spec, source in zip(RUNS, specs, sources, strict=True):
        variants.append(Variant(heading, Scenario.of_spec(spec), partial(_play, source, time)))
    columns = Experiment(variants).run()
    return [Contrast(columns, service, metric) for service in services]


def _play(source: Source, time: int, _seed: int) -> RunRecord:
    return source(time)
