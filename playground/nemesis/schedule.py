"""The way into random faults: gives the injector of a run the schedule that its profile names."""

from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from playground.model import Ask, Line, Spec
from playground.nemesis import sequences
from playground.nemesis.drawing import SwarmDraw, as_stated
from playground.nemesis.injector import Injector, Lines
from playground.nemesis.peers import at_peers
from playground.nemesis.profiles import UNIFORM, Chaos, profile_of
from playground.nemesis.programs import at_programs
from playground.nemesis.rounds import in_rounds
from playground.nemesis.swarm import with_a_core
from playground.nemesis.uniform import uniform

SCHEDULES: dict[str, Callable[[Injector], Lines]] = {
    "uniform": uniform,
    "swarm": with_a_core,
    "recovery": sequences.recovery,
    "outages": sequences.outages,
    "retries": sequences.retries,
    "rounds": in_rounds,
    "programs": at_programs,
    "peers": at_peers,
}


def random_faults(
    chaos: Chaos, seed: int | str, spec: Spec, requests: Sequence[Ask] = (), drawn: SwarmDraw | None = None
) -> Injector | Lines:
    """The faults of a seed in order of time, as lines for a `Script`.

    `requests` are the client requests of the scenario's steps, and `drawn` is what `draw` has returned, if the profile
    draws a cluster.
    """
    schedule = SCHEDULES[profile_of(chaos).schedule]
    if schedule is uniform and not chaos.is_served:
        return uniform_faults(chaos, seed, spec, requests)
    return Injector(chaos, drawn or as_stated(chaos), seed, spec, requests, schedule)


def uniform_faults(chaos: Chaos, seed: int | str, spec: Spec, requests: Sequence[Ask] = ()) -> Iterator[Line]:
    """Faults that need no running cluster, whatever profile `chaos` names."""
    chaos = replace(chaos, profile=UNIFORM)
    return iter(Injector(chaos, as_stated(chaos), seed, spec, requests, uniform))
