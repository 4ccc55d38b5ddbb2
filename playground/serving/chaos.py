"""Random faults for a served cluster. They are slower than those of a sweep, because real clients wait in real time."""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.runs.chaos.profiles import CHOICES, draw, with_profile
from playground.runs.chaos.schedule import UNIFORM, Chaos, kinds_for, uniform_faults
from playground.runs.chaos.sequences import drawn_faults
from playground.runs.run import Run
from playground.session.spec import Spec

GAP, LONGEST = SECOND, 4 * SECOND
"""The mean time between two faults, and how long one lasts at most."""
ENDLESS = 365 * 24 * 3_600 * SECOND
FIXED = tuple(each for each in CHOICES if each not in ("kinds", "victims"))
"""The seed chooses the faults, but not the cluster: the user's program was given its addresses."""


def chaos_for(spec: Spec, profile: str, duration: int | None = None) -> Chaos:
    """The faults of a profile such as `leaders`, for `duration` (us) or without an end. Raises BadInput."""
    return with_profile(Chaos(0, duration or ENDLESS, GAP, LONGEST, kinds_for(spec), fixed=FIXED), profile)


def begin_chaos(run: Run, chaos: Chaos) -> tuple[str, ...]:
    """Let the faults begin now. Returns what the seed has chosen, for the report."""
    chaos, spec = replace(chaos, start=run.session.world.now), run.session.spec
    if chaos.profile == UNIFORM:
        run.script.add_storm(uniform_faults(chaos, run.seed, spec))
        return ()
    drawn, _ = draw(chaos, spec, "", run.seed)
    run.script.add_storm(drawn_faults(chaos, replace(drawn, core=0), run.seed, spec, ()))
    return (f"{next(drawn.lines())}; seed {run.seed}",)
