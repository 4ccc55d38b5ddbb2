"""Fits random faults to what a user has stated about the cluster, and to the real timeouts of `production`.

There, unless they are stated, `gap` is the time that the slowest service needs to notice a dead server, `longest` four
times that, and `duration` at least six times.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from playground.config import key_of
from playground.model import Line, Spec, Wait
from playground.nemesis.profiles import CHOICES, Chaos
from playground.nemesis.subject import failover_time

OVERRULING = {
    "nodes": "nodes", "clients": "clients", "network": "network", "shuffle_ties": "network", "disk": "disk",
    "workload": "workload", "zones": "nodes", "zone_aware": "nodes", "client_zones": "clients",
}  # fmt: skip
"""By the first word of a setting: the choice of a profile that would overrule it. For other words it is "settings"."""
ALL_BUT_FAULTS = tuple(choice for choice in CHOICES if choice not in ("kinds", "victims"))
"""With these fixed, a seed chooses the faults, but neither the cluster nor their pace."""
TIMES = ("duration", "gap", "longest")

# In units of the time that the servers need to notice a dead one. Most faults then cause a failover, and a run has
# several.
LONGEST_FAULT = 4
SHORTEST_RUN = 6


def preserving_settings(chaos: Chaos, settings: Iterable[str]) -> Chaos:
    """The same faults, with no draw that could overrule one of these settings."""
    choices = (OVERRULING.get(key_of(setting).partition(".")[0], "settings") for setting in settings)
    return replace(chaos, fixed=tuple(dict.fromkeys((*chaos.fixed, *choices))))


def for_production(chaos: Chaos, spec: Spec, lines: Sequence[Line], times: tuple[str, ...] = TIMES) -> Chaos:
    """Faults that leave the cluster as it is, suit its timeouts, and go on for as long as the steps wait.

    Only these `times` are fitted, since a file may state the others.
    """
    failover = failover_time(spec) or chaos.gap
    waited = sum(line.step.duration for line in lines if isinstance(line.step, Wait))
    suited = {
        "duration": max(waited - chaos.start, SHORTEST_RUN * failover),
        "gap": failover,
        "longest": LONGEST_FAULT * failover,
    }
    fixed = tuple(dict.fromkeys((*chaos.fixed, *ALL_BUT_FAULTS)))
    return replace(chaos, fixed=fixed, fitted=times, **{name: suited[name] for name in times})
