"""What a number of runs has reached: rules under each kind of fault, roles, settings, and `sometimes` conditions.

A green sweep says nothing about a rule that never ran, and little about one that only ran while all was well.
"""

import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import partial
from typing import NamedTuple

from algorithms.machine import Note, Rule, counted
from nodes.observation import Lost, Observation, Turn
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io import spread
from playground.report import complaint_of
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.system_api import system_of

CALM = "calm"
TROUBLES = (CALM, "down", "pause", "disk", "clock", "cut", "loss", "delay", "twice")

ROUND = 8
"""Seeds that are played before the next ones learn from them. It is fixed, so the number of jobs does not matter."""


class SeedCoverage(NamedTuple):
    """The coverage of one seed. `pairs` are of a rule's id and one of `TROUBLES`; `rules` are all that its machines
    could cite."""

    seed: int
    pairs: tuple[tuple[str, str], ...]
    rules: tuple[str, ...]
    others: tuple[str, ...]
    missed: tuple[str, ...]
    """Roles, settings and conditions, like `others`."""
    failure: str = ""
    """The first check that failed, and how to repeat the run."""


def under_way(world: World) -> tuple[str, ...]:
    """The items of `TROUBLES` that some node or link has now."""
    nodes = world.nodes.values()
    links = [channel for link in world.network.links() for channel in (link, *link.kinds.values())]
    found = {
        "down": any(len(node.machines) < len(node.factories) for node in nodes),
        "pause": any(node.paused or node.service_time != node.usual_service_time for node in nodes),
        "disk": any(disk.full or disk.lying or disk.latency != disk.usual_latency for disk in (n.disk for n in nodes)),
        "clock": any(node.clock.ppm or node.clock.offset(world.now) for node in nodes),
        "cut": any(link.blocked for link in links),
        "loss": any(link.loss_share for link in links),
        "delay": any(link.delays_packets for link in links),
        "twice": any(link.duplicate for link in links),
    }
    return tuple(name for name, is_there in found.items() if is_there) or (CALM,)


class Pairs:
    """Observes which rules are followed during which faults. It needs the `world` once that exists."""

    def __init__(self) -> None:
        self.world: World | None = None
        self.pairs: set[tuple[str, str]] = set()
        self._troubles: tuple[str, ...] = ()

    def __call__(self, seen: Observation) -> None:
        if type(seen) is Turn:
            for effect in seen.effects:
                if type(effect) is Note and effect.rule:
                    self._troubles = self._troubles or (under_way(self.world) if self.world else (CALM,))
                    self.pairs.update((effect.rule, trouble) for trouble in self._troubles)
        elif type(seen) is not Lost:
            self._troubles = ()


def reached(scenario: Scenario, seed: int) -> SeedCoverage:
    """Play one seed. Raises RunFailed."""
    observer = Pairs()
    services = scenario.spec.services
    wanted = {
        f"a {role} of {service.name}": (service.name, role)
        for service in services
        for role in system_of(service.kind).inspection.roles
    }
    with Run.guarded(scenario, seed, observers=(observer,)) as running:
        session = running.session
        roles = dict.fromkeys(wanted, False)
        observer.world = session.world
        for _ in running.go_on():
            for name, (own, role) in wanted.items():
                roles[name] = roles[name] or bool(session.system(own).inspection.in_role(session.world, own, role))
    result = running.result()
    facts = roles | dict(result.sometimes)
    failed = (f"{complaint_of(check)}\n  repeat: {result.repeat}" for check in result.checks if check.verdict == "fail")
    if (swarm_draw := running.scenario.swarm_draw) is not None:
        for service in scenario.spec.services:
            words = (
                word
                for row in system_of(service.kind).fault_model.variations
                for variation in row
                for word in variation.split()
            )
            facts |= {f"{service.name}.{word}": False for word in words}
        facts |= dict.fromkeys(swarm_draw.settings, True)
    others, missed = (tuple(name for name, held in facts.items() if held is side) for side in (True, False))
    rules = _rules({rule for rule, _ in observer.pairs})
    return SeedCoverage(seed, tuple(sorted(observer.pairs)), rules, others, missed, next(failed, ""))


class Corpus:
    """Keeps the runs of a profile that have reached a new pair, and lets every other seed vary one of them."""

    def __init__(self, profile: str) -> None:
        self._profile = profile
        self._pairs: set[tuple[str, str]] = set()
        self._kept: list[str] = []

    def profile_for(self, seed: int) -> str:
        """Only the latest are varied: the first runs reach something new whatever they have drawn."""
        latest = self._kept[-ROUND:]
        return latest[RandomStream(seed, "corpus").below(len(latest))] if latest and seed % 2 else self._profile

    def add(self, profile: str, seed: int, pairs: Iterable[tuple[str, str]]) -> None:
        """Take what a run has reached."""
        if new := {*pairs} - self._pairs:
            self._pairs |= new
            self._kept.append(f"{profile},like={seed}")


def guided(scenario: Scenario, profile: str, seeds: range, jobs: int) -> Iterator[SeedCoverage]:
    """Play seeds with the help of a `Corpus`. Raises BadInput and RunFailed."""
    scenario.with_profile(f"{profile},like=0")
    corpus = Corpus(profile)
    for first in range(0, len(seeds), ROUND):
        runs = [(corpus.profile_for(seed), seed) for seed in seeds[first : first + ROUND]]
        for run, found in zip(runs, spread(partial(_varied, scenario), runs, jobs), strict=True):
            corpus.add(*run, found.pairs)
            yield found


def _varied(scenario: Scenario, run: tuple[str, int]) -> SeedCoverage:
    return reached(scenario.with_profile(run[0]), run[1])


def _rules(cited: set[str]) -> tuple[str, ...]:
    """The ids of all rules that are defined in a module from which one was cited."""
    found = set(cited)
    for module in list(sys.modules.values()):
        own = {rule.id for rule in getattr(module, "__dict__", {}).values() if type(rule) is Rule}
        found |= own if own & cited else set()
    return tuple(sorted(found))


class Coverage:
    """The sum over seeds."""

    def __init__(self) -> None:
        self.pairs: Counter[tuple[str, str]] = Counter()
        """In how many runs each pair was reached."""
        self.kept: list[int] = []
        """The seeds that reached a pair first. Together they reach all."""
        self.failures: list[str] = []
        self._runs = 0
        self._rules: set[str] = set()
        self._others: dict[str, bool] = {}

    def add(self, found: SeedCoverage) -> None:
        if any(pair not in self.pairs for pair in found.pairs):
            self.kept.append(found.seed)
        if found.failure:
            self.failures.append(f"✗ seed {found.seed}: {found.failure}")
        self._runs += 1
        self.pairs.update(found.pairs)
        self._rules.update(found.rules)
        self._others = dict.fromkeys(found.missed, False) | self._others | dict.fromkeys(found.others, True)

    @property
    def never(self) -> list[str]:
        """Rules, roles, settings and conditions."""
        rules = sorted(self._rules - {rule for rule, _ in self.pairs})
        return rules + [name for name, held in self._others.items() if not held]

    def lines(self) -> Iterator[str]:
        """A table of the runs in which each rule was followed during each kind of fault, and what is missing."""
        rules = sorted({rule for rule, _ in self.pairs})
        width = max(map(len, (*rules, "rule")))
        pairs = f"{len(self.pairs)} of {len(self._rules) * len(TROUBLES)} pairs of a rule and a kind of fault"
        yield f"{counted(self._runs, 'run')} reached {len(rules)} of {len(self._rules)} rules, and {pairs}."
        yield "Each cell counts the runs in which a rule was applied during that kind of fault (calm: during none).\n"
        yield f"{'rule':<{width}}{''.join(f'{condition:>6}' for condition in TROUBLES)}"
        for rule in rules:
            yield f"{rule:<{width}}" + "".join(f"{self.pairs[rule, condition] or '.':>6}" for condition in TROUBLES)
        yield f"\nSeeds that reached something new: {' '.join(map(str, self.kept)) or 'none'}"
        if self.never:
            yield "Never reached:"
            yield from (f"  {rule}" for rule in self.never)
        yield from self.failures
