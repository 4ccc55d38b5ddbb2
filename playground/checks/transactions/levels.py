"""Consistency models of transactions, and the anomalies that each forbids.

The definitions are Adya's (1999), with Cerone and Gotsman's (2016) for snapshot isolation; the names are Elle's. A
`strong-session` model also keeps the order of each process, and a `strong` or `strict` one the order of real time.
"""

from collections.abc import Collection
from functools import cache

from playground.io import BadInput, nearest

STRICT = "strict-serializable"

CYCLES = ("G0", "G1c", "G-single", "G-nonadjacent", "G2-item")
"""The kinds of cycles, the worst first."""

LEVELS = {
    "read-uncommitted": ("", "G0 duplicate-elements cyclic-versions garbage-read altered-steps"),
    "read-committed": ("read-uncommitted", "G1a G1b G1c dirty-update incompatible-order future-read"),
    "monotonic-atomic-view": ("read-committed", ""),
    "read-atomic": ("monotonic-atomic-view", "internal"),
    "cursor-stability": ("read-committed", "lost-update"),
    "consistent-view": ("cursor-stability", "G-single"),
    "snapshot-isolation": ("consistent-view read-atomic", "G-nonadjacent"),
    "repeatable-read": ("cursor-stability monotonic-atomic-view", "G-single G-nonadjacent G2-item"),
    "serializable": ("snapshot-isolation repeatable-read", ""),
    "strong-session-read-uncommitted": ("read-uncommitted", "G0-process"),
    "strong-session-read-committed": ("read-committed strong-session-read-uncommitted", "G1c-process"),
    "strong-session-snapshot-isolation": (
        "snapshot-isolation strong-session-read-committed",
        "G-single-process G-nonadjacent-process",
    ),
    "strong-session-serializable": ("serializable strong-session-snapshot-isolation", "G2-item-process"),
    "strong-read-uncommitted": ("strong-session-read-uncommitted", "G0-realtime"),
    "strong-read-committed": ("strong-session-read-committed strong-read-uncommitted", "G1c-realtime"),
    "strong-snapshot-isolation": (
        "strong-session-snapshot-isolation strong-read-committed",
        "G-single-realtime G-nonadjacent-realtime",
    ),
    STRICT: ("strong-session-serializable strong-snapshot-isolation", "G2-item-realtime"),
}
"""For each model: the weaker ones that it includes, and the anomalies that it forbids on top of theirs."""

PARTLY_CHECKED = ("monotonic-atomic-view", "read-atomic", "cursor-stability")
"""Models that also forbid some cycles of the kind G-single, which are not told apart from the others."""


def level_named(name: str | None) -> str:
    """The consistency model of this name; None is the strictest. Raises BadInput."""
    if name is None or name == "strong-serializable":
        return STRICT
    if name not in LEVELS:
        raise BadInput(f'Unknown consistency model "{name}"{nearest(name, LEVELS) or f"; the default is {STRICT}."}')
    return name


@cache
def weaker(level: str) -> frozenset[str]:
    """All models that this one includes."""
    return frozenset(
        name for weaker_level in LEVELS[level][0].split() for name in (weaker_level, *weaker(weaker_level))
    )


@cache
def forbidden(level: str) -> frozenset[str]:
    """All anomalies that this model forbids."""
    return frozenset(name for implied_level in (level, *weaker(level)) for name in LEVELS[implied_level][1].split())


def boundary(anomalies: Collection[str], refuted: str = "") -> tuple[list[str], list[str]]:
    """The weakest models that these anomalies violate, and the strongest that they leave standing.

    `refuted` is a model that is known to be violated, whatever the anomalies are.
    """
    violated = [
        level for level in LEVELS if not forbidden(level).isdisjoint(anomalies) or refuted in (level, *weaker(level))
    ]
    standing = [level for level in LEVELS if level not in violated and level not in PARTLY_CHECKED]
    return (
        [level for level in violated if weaker(level).isdisjoint(violated)],
        [level for level in standing if not any(level in weaker(other) for other in standing)],
    )
