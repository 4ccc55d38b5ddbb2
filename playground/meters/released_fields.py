"""Fills the fields of `ServiceFigures` that only users' programs read, from JSON or from Python.

They give causes as clauses, and single out a few outages. Reports and the screen read the incidents instead. This
adapter finds no cause of its own: it words the records of `explain`.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.health import LONG, VERY_LONG, Phase, in_words
from playground.record import (
    NEARLY_ALL,
    Outage,
    OutageLog,
    ServiceFigures,
    down_throughout,
    longest_of,
    main_cause,
    overloads_in,
    phases_of_outage,
)

MOST_FURTHER = 2


def with_released_fields(figures: ServiceFigures, log: OutageLog) -> ServiceFigures:
    """The figures of a whole run, with these fields filled in."""
    wider = wider_than(figures.outage, log)
    further = further_than([outage for outage in (figures.outage, wider) if outage], log)
    cut_off = {client: with_causes(own, log, client) for client, own in figures.cut_off.items()}
    overloads = list(overloads_in(log))
    is_late = bool(figures.slow or figures.waiting)
    overload = in_words(main_cause(overloads, length=0))
    why = next((own.cause for own in cut_off.values() if own.cause), overload)
    further_outages = tuple(with_causes(outage, log) for outage in further)
    client_outages = {client: own and with_causes(own, log, client) for client, own in figures.client_outages.items()}
    hindered_for = sum(phase.length for phase in overloads)
    hindrance = overload if is_late else ""
    why_slow = why if is_late else ""
    why_failed = why if figures.failed else ""
    return replace(
        figures,
        outage=figures.outage and with_causes(figures.outage, log),
        wider_outage=wider and with_causes(wider, log),
        further_outages=further_outages,
        cut_off=cut_off,
        client_outages=client_outages,
        hindrance=hindrance,
        hindered_for=hindered_for,
        why_slow=why_slow,
        why_failed=why_failed,
    )


def with_causes(outage: Outage, log: OutageLog, client: str = "") -> Outage:
    """The outage of the service, or of one client, with the fields that have its causes as clauses."""
    phases = phases_of_outage(outage, log, client)
    main = main_cause(phases, outage.length)
    is_one = len(phases) == 1 and phases[0].length >= NEARLY_ALL * outage.length
    return replace(
        outage,
        cause=in_words(main),
        first_cause=in_words(phases[0].cause) if phases and phases[0].cause != main else "",
        phases=() if is_one else tuple(Phase(in_words(phase.cause), phase.since, phase.until) for phase in phases),
    )


def wider_than(longest: Outage | None, log: OutageLog) -> Outage | None:
    """The very long outage that took down most shards, if they are more than those of the longest.

    One that begins with the longest is left out. It is the fail-over of the shards that could be saved.
    """
    if longest is None or not longest.shards:
        return None
    very_long = VERY_LONG * log.context.slow_threshold
    long = [outage for outage in log.outages if outage.length >= very_long]
    apart = {(outage.since, outage.until): outage for outage in long if abs(outage.since - longest.since) >= very_long}
    others = (down_throughout(outage, long, log) for outage in apart.values())
    widest = max(others, key=lambda outage: (outage.width, outage.length), default=None)
    return widest if widest and widest.width > longest.width else None


def further_than(known: Sequence[Outage], log: OutageLog) -> tuple[Outage, ...]:
    """The longest few of the long outages that overlap neither each other nor the `known` ones, in order of time."""
    slow_threshold = log.context.slow_threshold
    left = [
        outage
        for outage in log.outages
        if outage.since >= max(log.ready_at, slow_threshold) and outage.length >= LONG * slow_threshold
    ]
    further: list[Outage] = []
    for _ in range(MOST_FURTHER):
        left = [
            outage for outage in left if not any(one.overlap(outage.since, outage.until) for one in (*known, *further))
        ]
        further += filter(None, [longest_of(left, log)])
    return tuple(sorted(further, key=lambda outage: outage.since))
