"""Chooses a profile for each seed of a sweep, and favours those that reach new behaviour for little work.

No profile is best at everything, and which one suits a system shows only in its runs. Work is counted in turns and not
in seconds, and results count in the order of their seeds. So a sweep makes the same choices on any number of workers.

Fixed weights share out 70% of the work. The rest goes to the profiles under which nodes have recently reacted in new
ways.
"""

from collections import deque
from dataclasses import dataclass

from playground.config import programs_of
from playground.experiments.sweeps.behaviour import Reach
from playground.model import After, At, Expect, ExpectFor, Line, Wait, WaitUntil
from playground.nemesis import (
    BLACKOUTS,
    OUTAGES,
    RECOVERY,
    RETRIES,
    ROUNDS,
    SWARM,
    all_fixed,
    kept_for_fairness,
    profile_of,
    usual_duration,
)
from playground.scripts.files import Scenario
from playground.system_api import system_of

FIRST_AHEAD = 12
"""For how many seeds a profile is chosen before the earlier ones have ended."""
MOST_AHEAD = 4_096
"""Each result adds one to that number, up to this limit."""
FIXED = 0.7
"""The part of the work that is shared by fixed weights. A bug can hide behind behaviour that is not new."""
MEMORY = 0.75
"""The weight that a profile's earlier runs keep when another of its runs ends."""


def profiles_to_mix(scenario: Scenario) -> tuple[str, ...]:
    """The profiles that stay within what the scenario claims, as `--profile` takes them. Its own is first, and empty.

    There is no other if the scenario names a narrow profile, or if its verdict is tied to its own faults. Programs
    get only the profiles for programs: under the others, one that is restarted would do its work twice.
    """
    chaos = scenario.chaos
    services = scenario.spec.services
    models = [system_of(service.kind).fault_model for service in services]
    has_targets = any(model.has_targets(service.settings) for model, service in zip(models, services, strict=True))
    if chaos is None or has_targets or scenario.expect.fails or _has_claims(scenario.lines, chaos.start):
        return ("",)
    profile = profile_of(chaos)
    if profile.is_for_programs and not profile.wide_runs and "kinds" not in chaos.fixed and not chaos.stated:
        return ("", BLACKOUTS)
    if not profile.is_general or programs_of(scenario.spec):
        return ("",)
    swarm = SWARM + "".join(f",fixed={dimension}" for dimension in kept_for_fairness(chaos, scenario.spec))
    # A swarm cuts off any client and reorders copies of messages, whichever faults of links it is given.
    is_fair = {"cut", "reorder"} <= {*chaos.kinds} and not any(model.spared for model in models)
    aims = "aim" not in chaos.fixed
    suits = {
        ROUNDS: aims and not {"kill", "halves"}.isdisjoint(chaos.kinds),
        swarm: is_fair and not profile.draws_a_cluster,
        RECOVERY: True,
        RETRIES: aims and not {"kill", "pause", "cut"}.isdisjoint(chaos.kinds),
        OUTAGES: True,
    }
    return ("", *(name for name, is_suited in suits.items() if is_suited))


def _has_claims(lines: tuple[Line, ...], start: int) -> bool:
    """Whether a step expects something. A `wait until` that comes before the faults `start` only sets the scene."""
    earliest = 0
    for line in lines:
        match line.step:
            case Expect() | ExpectFor():
                return True
            case WaitUntil() if earliest >= start:
                return True
            case Wait(time) | After(time, _):
                earliest += time
            case At(time, _):
                earliest = max(earliest, time)
    return False


@dataclass
class _Share:
    """What is known of one profile."""

    weight: int
    duration: int
    """The duration of its faults (us). Until it has a result, its cost is estimated from this."""
    runs: float = 0.0
    turns: float = 0.0
    news: float = 0.0
    """These three are sums in which older runs count less."""
    used: float = 0.0
    """The work that it was given, in average runs, divided by its share."""


class Mix:
    """The profiles of one scenario's seeds, from the seed `first` on."""

    def __init__(self, scenario: Scenario, profiles: tuple[str, ...], first: int) -> None:
        self._shares = {profile: _share(scenario.with_profile(profile or None)) for profile in profiles}
        self._reached: dict[int, int] = {}
        """By behaviour: the number of runs that have shown it."""
        self._next_result = first
        self._early: dict[int, tuple[str, Reach]] = {}
        """The results that have come in before that of a lower seed."""
        self._ahead = FIRST_AHEAD
        self.chosen = deque(self._choose() for _ in range(FIRST_AHEAD))
        """The profiles of the next seeds, which the caller takes. If there are none, results have to come in first."""

    def learn(self, seed: int, profile: str, reach: Reach) -> None:
        """Take the result of a seed. Every seed must have one."""
        self._early[seed] = profile, reach
        while self._next_result in self._early:
            self._count(*self._early.pop(self._next_result))
            self._next_result += 1
            self.chosen.append(self._choose())
            if self._ahead < MOST_AHEAD:
                self._ahead += 1
                self.chosen.append(self._choose())

    def _count(self, profile: str, reach: Reach) -> None:
        """Behaviour that one earlier run has shown counts a quarter, and so on: what is rare is still worth a visit."""
        news = 0.0
        for behaviour in reach.behaviours:
            self._reached[behaviour] = times = self._reached.get(behaviour, 0) + 1
            news += 1 / (times * times)
        share = self._shares[profile]
        # Everything is new to the first runs, whatever their profile.
        news *= share.runs > 0
        share.runs = share.runs * MEMORY + 1
        share.news = share.news * MEMORY + news
        share.turns = share.turns * MEMORY + max(1, reach.turns)

    def _choose(self) -> str:
        """The profile that is furthest behind its share of the work (stride scheduling).

        A part of the next run counts in advance. So the long runs of a profile with a small share do not come first.
        """
        strides = {profile: self._stride(share) for profile, share in self._shares.items()}
        profile = min(strides, key=lambda candidate: self._shares[candidate].used + strides[candidate] / 4)
        self._shares[profile].used += strides[profile]
        return profile

    def _stride(self, share: _Share) -> float:
        """The cost of a run, in average runs, divided by the profile's share of the work."""
        shares = self._shares.values()
        measured = [peer for peer in shares if peer.runs]
        by_weight = share.weight / sum(peer.weight for peer in shares)
        # A profile without a result is assumed to need as many turns for each second as the others.
        pace = sum(peer.turns / peer.runs / peer.duration for peer in measured) / len(measured) if measured else 1.0
        costs = [peer.turns / peer.runs if peer.runs else pace * peer.duration for peer in (share, *shares)]
        total = sum(peer.news / peer.turns for peer in measured)
        by_merit = share.news / share.turns / total if total and share.runs else by_weight
        return costs[0] * len(shares) / sum(costs[1:]) / (FIXED * by_weight + (1 - FIXED) * by_merit)


def _share(scenario: Scenario) -> _Share:
    chaos = scenario.chaos
    assert chaos is not None, "Only scenarios with random faults are mixed."
    profile = profile_of(chaos)
    duration = max(2, usual_duration(chaos, scenario.spec))
    if profile.light_weight and "workload" not in all_fixed(chaos, scenario.spec):
        return _Share(profile.light_weight, duration // 2)
    return _Share(profile.weight, duration)
