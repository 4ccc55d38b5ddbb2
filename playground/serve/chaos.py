"""Random faults for a served cluster. They are slower than those of a sweep, because real clients wait in real time."""

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.config import has_real_timings
from playground.io import BadInput
from playground.model import Spec
from playground.nemesis import (
    ALL_BUT_FAULTS,
    LONGEST_FAULT,
    Chaos,
    draw,
    failover_time,
    profile_of,
    random_faults,
    survived_kinds,
    with_profile,
)
from playground.runner import Run

GAP = SECOND
"""The mean time between two faults, if the servers notice a fault quickly."""
LONGEST = 4 * SECOND
"""How long a fault then lasts at most."""
LONGEST_REAL = 150 * SECOND
"""With real timings a fault can outlast the timeouts of clients, up to the 2 minutes in which Kafka's deliver."""
ENDLESS = 365 * 24 * 3_600 * SECOND
FIXED = ALL_BUT_FAULTS
"""The seed chooses the faults, but not the cluster: the user's program was given its addresses."""


def chaos_for(spec: Spec, profile: str, duration: int | None = None) -> Chaos:
    """The faults of a profile such as `leaders`, for `duration` (us) or without an end. Raises BadInput."""
    longest = longest_served_fault(spec)
    gap = GAP * longest // LONGEST
    if has_real_timings(spec):
        longest = max(longest, LONGEST_REAL)
    usual = Chaos(0, duration or ENDLESS, gap, longest, survived_kinds(spec), is_served=True)
    chaos = with_profile(usual, profile)
    if profile_of(chaos).is_for_programs:
        raise BadInput(f'the profile "{chaos.profile}" is for "playground test"; for real clients, try --chaos outages')
    free = ("longest",) if profile_of(chaos).outlasts_timeouts else ()
    return replace(chaos, fixed=(*chaos.fixed, *(each for each in FIXED if each not in free)))


def longest_served_fault(spec: Spec) -> int:
    """A fault that ends before the servers have noticed it causes no failover. A swarm's often last half of this."""
    return max(LONGEST, LONGEST_FAULT * failover_time(spec))


def begin_chaos(run: Run, chaos: Chaos) -> tuple[str, ...]:
    """Let the faults begin now. Returns what the seed has chosen, for the report."""
    chaos = replace(chaos, start=run.session.world.now)
    spec = run.session.spec
    drawn = replace(draw(chaos, spec, "", run.seed)[0], core=0) if profile_of(chaos).draws_a_cluster else None
    run.script.add_schedule(random_faults(chaos, run.seed, spec, (), drawn))
    return () if drawn is None else (f"{next(drawn.lines())}; seed {run.seed}",)
