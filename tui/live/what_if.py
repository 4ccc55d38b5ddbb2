"""A cluster or a scenario with other settings, and the questions that suggest such settings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, zip_longest

from msgspec.structs import replace

from playground.config import (
    DASHBOARD,
    USE,
    as_options,
    format_for_title,
    is_screen_load,
    key_of,
    values_by_key,
    varied,
)
from playground.io import BadInput
from playground.model import Spec
from playground.record import Cost
from playground.scripts.files import Scenario, designs_of, edited, heading_of
from tui.live.last_fault import first_fault
from tui.live.live import LiveRun
from tui.live.load_questions import load_questions
from tui.live.loss_questions import loss_questions
from tui.systems.what_if import LastFault, Question, SeenEpisode, Situation

WHAT_IF = "what if"
"""How a heading with changes begins, and all that a narrow header keeps of it."""

OFFERED = 3
"""How many questions are offered, unless a script compares more designs, or there are more mitigations."""
MOST_OFFERED = 9
"""Each has a digit as its key."""


@dataclass(frozen=True, slots=True)
class WhatIf:
    """`settings` are as `--set` takes them."""

    base: Spec | Scenario
    settings: tuple[str, ...] = ()

    def applied(self, where: str = "--set") -> Spec | Scenario:
        """Raises BadInput."""
        if isinstance(self.base, Scenario):
            return edited(self.base, self.settings, where)
        return varied(self.base, self.settings, where) if self.settings else self.base

    def with_further(self, settings: Sequence[str]) -> WhatIf:
        """These settings replace any with the same keys."""
        by_key = {key_of(setting): setting for setting in (*self.settings, *settings)}
        return WhatIf(self.base, tuple(by_key.values()))

    @property
    def options(self) -> str:
        """What asks for the same on the command line, where settings alone build on a cluster without a capacity."""
        if self.settings and isinstance(self.base, Spec) and is_screen_load(self.base.load):
            return as_options((f"{USE}={DASHBOARD}", *self.settings))
        return as_options(self.settings)

    @property
    def heading(self) -> str:
        """For the header; empty if nothing is changed. A named cluster is where one starts from, and no change."""
        cluster = values_by_key(self.settings).get(USE)
        changes = [setting for setting in self.settings if key_of(setting) != USE]
        parts = [str(cluster)] if cluster else []
        if changes:
            parts.append(f"{WHAT_IF} {format_for_title(changes)}")
        return ", ".join(parts)


def spec_of(what: Spec | Scenario) -> Spec:
    """The cluster itself, or that of the scenario."""
    return what.spec if isinstance(what, Scenario) else what


def suggestions(run: LiveRun, present: WhatIf, fault: LastFault, services: Sequence[str]) -> list[Question]:
    """Return a script's other designs, mitigations of lost writes and overload, and each service's best questions.

    No two lead to the same cluster, except for the mitigations: each saturated service has its own answer to more
    nodes, and the user's writes may have overruled the cluster's setting.
    """
    compared = list(_compared_designs(present))
    mitigations = [*loss_questions(run, services), *load_questions(run, fault, services)]
    in_turn = chain.from_iterable(zip_longest(*(_questions(run, fault, name) for name in services)))
    offered: list[Question] = []
    clusters = [run.session.spec]
    of_systems = sorted(filter(None, in_turn), key=lambda question: not question.is_about_stale_reads)
    for question in (*compared, *mitigations, *of_systems):
        try:
            cluster = spec_of(present.with_further(question.settings).applied())
        except BadInput:
            continue
        is_new = cluster not in clusters or question in mitigations
        if is_new and all(question.words != suggestion.words for suggestion in offered):
            clusters.append(cluster)
            offered.append(question)
    needed = sum(suggestion in compared or suggestion in mitigations for suggestion in offered)
    return offered[: min(max(OFFERED, needed), MOST_OFFERED)]


def _compared_designs(present: WhatIf) -> Iterator[Question]:
    """A question for each design of a script's `compare` lines, including the one on the screen."""
    if not isinstance(present.base, Scenario) or not present.base.source or not present.base.source.alternatives:
        return
    for design in designs_of(present.base.source.alternatives, present.base.where):
        yield Question(f"the cluster had {heading_of(design)}", design)


def _questions(run: LiveRun, fault: LastFault, service: str) -> Iterator[Question]:
    """The questions of a service, the best first."""
    cost = run.monitor.services[service].account.cost(run.now)
    spec = run.session.spec
    timeline = run.session.timelines[service]
    situation = Situation(
        fault=fault,
        service=timeline.spec,
        title=run.monitor.title(service),
        servers=spec.members(service),
        leader=next((term.node for term in reversed(timeline.leaderships) if term.since < fault.at), ""),
        has_stale_reads=bool(cost.figures.stale_reads),
    )
    for question in run.log.displays[service].questions(situation):
        episode = _seen_episode(run, service, cost) if question.is_about_stale_reads else None
        yield replace(question, service=service, episode=episode)


def _seen_episode(run: LiveRun, service: str, cost: Cost) -> SeenEpisode:
    from playground.live_report import record_between  # The first screen needs nothing of the reports.

    # An episode can begin with an action that is no fault, such as a change of the load.
    first = first_fault(run.session.interventions, run.session.spec, cost.since)
    until = run.monitor.episode.until or run.now
    record = record_between(run.recorder, {service: cost.figures}, cost.since, until)
    return SeenEpisode(first, record, range(cost.since, until))


def concerned(one: Spec, other: Spec, shown: Sequence[str]) -> list[str]:
    """The services among `shown` whose settings differ between two clusters, or all if that singles out none.

    Services share their nodes' processors, so the figures of the others differ too, but only by chance.
    """
    if _without_services(one) != _without_services(other):
        return list(shown)
    changed = [
        service.name
        for service in one.services
        if service not in other.services or one.work(service.name) != other.work(service.name)
    ]
    return [name for name in shown if name in changed] or list(shown)


def _without_services(spec: Spec) -> Spec:
    return replace(spec, services=(), workload=None, workloads=())
