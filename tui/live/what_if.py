"""A cluster or a scenario with other settings, and the questions that suggest such settings."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, islice, zip_longest

from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.runs.scenarios.scenario import Scenario
from playground.runs.scenarios.what_if import edited
from playground.session.spec import Spec
from playground.session.variation import USE, asked_by, in_words, key_of, varied
from tui.live.live import LiveRun
from tui.systems.questions import LastFault, Question, Situation

OFFERED = 3
"""How many questions are offered."""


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
        by_key = {key_of(each): each for each in (*self.settings, *settings)}
        return WhatIf(self.base, tuple(by_key.values()))

    @property
    def heading(self) -> str:
        """For the header; empty if nothing is changed. A named cluster is where one starts from, and no change."""
        cluster = asked_by(self.settings).get(USE)
        changes = [each for each in self.settings if key_of(each) != USE]
        parts = [str(cluster)] if cluster else []
        if changes:
            parts.append(f"what if {in_words(changes)}")
        return ", ".join(parts)


def spec_of(what: Spec | Scenario) -> Spec:
    """The cluster itself, or that of the scenario."""
    return what.spec if isinstance(what, Scenario) else what


def suggestions(run: LiveRun, present: WhatIf, fault: LastFault, services: Sequence[str]) -> list[Question]:
    """The best question of each of the services, then their second best, and so on."""
    in_turn = chain.from_iterable(zip_longest(*(_questions(run, present, fault, name) for name in services)))
    return list(islice(filter(None, in_turn), OFFERED))


def _questions(run: LiveRun, present: WhatIf, fault: LastFault, service: str) -> Iterator[Question]:
    """The questions of a service that are possible in this cluster, and change something."""
    spec = run.session.spec
    timeline = run.session.timelines[service]
    situation = Situation(
        fault=fault,
        service=timeline.spec,
        title=run.monitor.title(service),
        servers=spec.members(service),
        leader=next((term.node for term in reversed(timeline.leaderships) if term.since < fault.at), ""),
    )
    for question in run.log.displays[service].questions(situation):
        try:
            other = spec_of(present.with_further(question.settings).applied())
        except BadInput:
            continue
        if other != spec:
            yield replace(question, service=service)


def concerned(one: Spec, other: Spec, shown: Sequence[str]) -> list[str]:
    """The services among `shown` whose settings differ between two clusters, or all if that singles out none.

    Services share their nodes' processors, so the figures of the others differ too, but only by chance.
    """
    if _without_services(one) != _without_services(other):
        return list(shown)
    changed = [
        each.name for each in one.services if each not in other.services or one.work(each.name) != other.work(each.name)
    ]
    return [name for name in shown if name in changed] or list(shown)


def _without_services(spec: Spec) -> Spec:
    return replace(spec, services=(), workload=None, workloads=())
