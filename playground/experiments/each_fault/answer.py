"""Sums up the effects of all faults on one design in one sentence."""

from collections.abc import Collection, Iterator, Sequence

from playground.config import imitated_products
from playground.experiments.each_fault.effects import Effect, Results, effects_of
from playground.experiments.each_fault.table import (
    either,
    grouped,
    skipped_records,
    targets_in_words,
    worst_of,
)
from playground.experiments.sweeps import SeedResult
from playground.health import MissingResource, Work
from playground.model import Spec
from playground.record import LOST, STEPS, harm_of_check
from playground.scripts.files import ISOLATE, KILL, NO_FAULT, PAUSE, SHUT_DOWN, SingleFault
from playground.text import join_with_and, lasting

PARTICIPLES = {SHUT_DOWN: "shut down", KILL: "killed", PAUSE: "paused", ISOLATE: "isolated"}
NOUNS = {SHUT_DOWN: "a shutdown", KILL: "a kill", PAUSE: "a pause", ISOLATE: "an isolation"}


class Survey:
    """What each fault has done to one design. The run without a fault counts only where it has gone wrong."""

    def __init__(self, results: Results, spec: Spec) -> None:
        self.results = results
        self.spec = spec
        self.tried = [fault for fault in results if fault != NO_FAULT]
        self.effects = [
            effect for effect in effects_of(results, spec) if effect.fault != NO_FAULT or not effect.has_recovered
        ]
        self.harmful = [effect for effect in self.effects if effect.is_harmful]
        self.undecided = [effect for effect in self.effects if effect.is_undecided]
        self.failed = {fault: run for fault, own in results.items() for run in reversed(own) if failed_checks(run)}
        """For each fault that has `failed_checks`: the first such run."""
        self.has_several = len({effect.service for effect in self.effects}) > 1

    @property
    def survives(self) -> bool:
        return not self.harmful and not self.undecided

    @property
    def worst(self) -> Effect:
        return max(self.effects, key=lambda effect: (effect.gravity, effect.fault.kind == KILL))

    def name_of(self, service: str) -> str:
        """Return the real system that a service imitates in `production`, or else the service's own name."""
        return imitated_products(self.spec).get(service, service)

    def answer(self) -> str:
        """The gravest findings, as a sentence without its capital and its full stop."""
        if self.harmful:
            return "; ".join(self._harms())
        if self.undecided:
            worst = worst_of(self.undecided)
            when = self._when([effect.fault for effect in self.undecided if effect.service == worst.service])
            return f"{self.name_of(worst.service)} has not recovered after {lasting(worst.duration)} {when}"
        if self.failed:
            return f"nothing remains unavailable, but {self.failure()}"
        domain = "server or zone" if any(fault.is_zone for fault in self.tried) else "server"
        longest = max((effect.outage for effect in self.effects), default=0)
        outage = f", with outages of up to {lasting(longest)}" if longest else ""
        but = f", but {reservations}" if (reservations := self.reservations()) else ""
        return f"survives the failure of any one {domain}{outage}{but}"

    def reservations(self) -> str:
        """The harm that lasts although the design survives, as a clause; empty if there is none."""
        clauses = []
        skipping = (effect for effect in self.effects if effect.figures.never_read)
        for own in grouped(skipping, lambda effect: effect.service):
            place = f" in {self.name_of(own[0].service)}" if self.has_several else ""
            kinds = either(list(dict.fromkeys(NOUNS[effect.fault.kind] for effect in own)))
            clauses.append(f"{skipped_records(own)}{place} during {kinds}")
        if any(effect.figures.stale_reads for effect in self.effects):
            clauses.append("reads can be stale")
        return ", and ".join(clauses)

    def spared(self, work: Work) -> list[SingleFault]:
        """The faults under which this work goes on only because its partitions happen to lie on other brokers."""
        stopping = [
            effect
            for effect in self.harmful
            if effect.figures.shard_noun == "partition"
            and any(one.work is work and one.lack is not MissingResource.MAJORITY for one in effect.unavailabilities)
        ]
        places = {
            effect.fault.place for effect in self.harmful if work in effect.stopped and _is_like(effect, stopping)
        }
        return [
            effect.fault for effect in self.effects if effect.fault.place not in places and _is_like(effect, stopping)
        ]

    def failure(self) -> str:
        """What is in `failed`, as a clause."""
        first = what_fails(next(iter(self.failed.values())))
        return f"{first} {self._when([fault for fault, run in self.failed.items() if what_fails(run) == first])}"

    def _harms(self) -> Iterator[str]:
        if losing := [effect for effect in self.harmful if effect.lost]:
            yield from self._clauses("acknowledged writes", "are lost", losing)
        for work in Work:
            if stopping := [effect for effect in self.harmful if work in effect.stopped]:
                subject = "offset commits" if work is Work.COMMITS else str(work)
                if work is Work.WRITES and all(Work.READS in effect.stopped for effect in stopping):
                    subject = "reads and writes"
                yield from self._clauses(subject, "stop", stopping)
                if spared := self.spared(work):
                    holder = (
                        "zone with most of its replicas"
                        if all(fault.is_zone for fault in spared)
                        else "broker that hosts it"
                    )
                    yield f"a partition depends on any {holder}"
                break
        if failing := [effect for effect in self.harmful if effect.keeps_failing]:
            yield from self._clauses("requests", "keep failing", failing)
        if lagging := [effect for effect in self.harmful if effect.strands_consumers]:
            yield from self._clauses("consumers", "keep lagging", lagging)

    def _clauses(self, subject: str, verb: str, effects: Sequence[Effect]) -> Iterator[str]:
        """One for the services that suffer under the same faults."""
        services: dict[str, list[str]] = {}
        for own in grouped(effects, lambda effect: effect.service):
            when = self._when([effect.fault for effect in own])
            services.setdefault(when, []).append(self.name_of(own[0].service))
        for when, names in services.items():
            yield (
                f"{subject} {verb} in {join_with_and(names)} {when}" if self.has_several else f"{subject} {verb} {when}"
            )

    def _when(self, faults: Collection[SingleFault]) -> str:
        """A condition that is enough for it: the kinds of fault that do it to most targets. The table has the rest."""
        if NO_FAULT in faults:
            return "even without a fault"
        widest = max(with_same_targets(faults), key=lambda own: len({fault.place for fault in own}))
        kinds = list(dict.fromkeys(fault.kind for fault in widest))
        is_any = {SHUT_DOWN, KILL, PAUSE} <= {*kinds}
        how = "offline, even for maintenance" if is_any else either([PARTICIPLES[kind] for kind in kinds])
        return f"if {targets_in_words(widest, self.tried)} is {how}"


def _is_like(effect: Effect, others: Sequence[Effect]) -> bool:
    """Whether its fault does what that of one of the others does, to at least as many brokers."""
    alike = (other for other in others if other.fault._replace(target=effect.fault.target) == effect.fault)
    return any(other.service == effect.service and effect.contacts >= other.contacts for other in alike)


def with_same_targets(faults: Collection[SingleFault]) -> list[list[SingleFault]]:
    """The faults in groups, in each of which every kind has the same targets."""
    of_one_kind = grouped(dict.fromkeys(faults), lambda fault: fault.kind)
    groups = grouped(of_one_kind, lambda own: tuple(fault.place for fault in own))
    return [[fault for own in kinds for fault in own] for kinds in groups]


def failed_checks(run: SeedResult) -> list[str]:
    """Return the checks that have not passed, except for a weakness's lost writes, which the table counts."""
    record = run.details.record
    losing = [finding for finding in record.by_design if LOST in finding.harm]
    counted = {name for finding in losing for name in finding.checks if harm_of_check(name) == LOST}
    return [name for name in run.checks.split() if name not in counted]


def what_fails(run: SeedResult) -> str:
    """The first check that has not passed, as a clause."""
    check = failed_checks(run)[0]
    subject = "a line of the script" if check == STEPS else f"the check `{check}`"
    return f"{subject} {'is undecided' if run.details.is_undecided else 'fails'}"
