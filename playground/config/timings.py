"""Which timings a cluster has: the playground's short ones, or those of the real systems.

`real_timings = true` only chooses defaults. A spec has the resulting settings, so all of this is read from them.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.config.production import parts_of
from playground.io import write_duration
from playground.model import ServiceSpec, Spec
from playground.system_api import system_of

REAL_SETTLE = 300 * SECOND
"""The time for a recovery with real timings. A producer may wait two minutes before it gives up a record."""
REAL_START: int = 10 * SECOND
"""By then servers with real timings have elected their leaders, even after a split vote."""


def has_real_timings(spec: Spec) -> bool:
    """Whether some service takes as long as the real system to notice a dead server."""
    return any(0 < real <= own for own, real in map(_failover_times, spec.services))


def time_to_settle(spec: Spec, usual: int) -> int:
    """How long the cluster may take to recover, if it has `usual` for that with short timings (us)."""
    return max(usual, REAL_SETTLE) if spec.production or has_real_timings(spec) else usual


def time_to_start(spec: Spec, usual: int) -> int:
    """How long the servers need for their first election, if they need `usual` with short timings (us)."""
    return REAL_START if has_real_timings(spec) else usual


def timings_in_words(spec: Spec) -> Iterator[str]:
    """A sentence for each service that imitates a real system."""
    for service in spec.services:
        if (timings := system_of(service.kind).real_timings) is None:
            continue
        product = timings.product
        (own, real) = _failover_times(service)
        noticed = f"an unresponsive server is detected after {write_duration(own)}"
        if own < real:
            remedy = "For realistic timings, use --real-timings"
            yield f"Timings are shorter than {product}'s: {noticed} instead of {write_duration(real)}. {remedy}."
        else:
            changed = [name for name, value in timings.settings.items() if getattr(service.settings, name) != value]
            exceptions = f" except for {', '.join(changed)}" if changed else ""
            yield f"Timings match {product}'s defaults (--real-timings){exceptions}: {noticed}."


def short_timeouts(spec: Spec) -> str:
    """The warning that a script's times are not those of the real systems; empty if they are, and for other runs."""
    if spec.script_rules and not spec.production and any(_is_quicker(service) for service, _ in parts_of(spec)):
        return "Timeouts are shortened. For the real systems' defaults: use production"
    return ""


def cluster_line(spec: Spec, name: str, with_design: bool = True, with_advice: bool = True) -> str:
    """The line of a report that says what the run assumed; empty if it did not start from a named cluster."""
    if spec.production:
        products = [
            f"{part.product} with {part.design(service.settings, spec.members(service.name))}"
            if part.design and with_design
            else part.product
            for service, part in parts_of(spec)
        ]
        clauses = [f"modelled on {'; '.join(products)}"] if products else []
        modelled = [service for service, _ in parts_of(spec)]
        clauses += (_without_defaults(service) for service in spec.services if service not in modelled)
        return f"cluster: production ({'; '.join(clauses)})"
    if not name:
        return ""
    what = "short timeouts" if short_timeouts(spec) else "a demo"
    advice = '; add "use production" for real defaults' if with_advice and any(parts_of(spec)) else ""
    return f"cluster: {name} ({what}){advice}"


def _without_defaults(service: ServiceSpec) -> str:
    return f"{service.name} has no real defaults, so its timings do not match a real system"


def _is_quicker(service: ServiceSpec) -> bool:
    """Whether it notices a dead server sooner than its real system."""
    system = system_of(service.kind)
    real = replace(service.settings, **timings.settings) if (timings := system.timings_in_scripts) else service.settings
    return system.fault_model.failover_time(service.settings) < system.fault_model.failover_time(real)


def _failover_times(service: ServiceSpec) -> tuple[int, int]:
    """The failover time of the service, and that of the real system; zeros if it imitates none."""
    system = system_of(service.kind)
    if system.real_timings is None:
        return 0, 0
    real = replace(service.settings, **system.real_timings.settings)
    return system.fault_model.failover_time(service.settings), system.fault_model.failover_time(real)
