"""The current state of a link in words."""

from __future__ import annotations

from nodes.network import Link
from playground.session.events.faults import latency_words
from playground.session.language.faults.network import NETWORK


def badge_of(there: Link, back: Link) -> str:
    """The state of a link in a few characters. If the two directions differ, each is named: `n1→n2 +20 ms`."""
    first, second = disorder(there), disorder(back)
    if first == second:
        return first
    return " ".join(f"{link.source}→{link.target} {words}" for link, words in ((there, first), (back, second)) if words)


def disorder(link: Link) -> str:
    """The faults of one direction except cuts, in words."""
    parts = (
        latency_words(link.latency) if link.latency != link.usual else "",
        *(each.badge(link) for each in NETWORK if each.badge),
        *(f"{kind} {'cut' if own.cut else disorder(own)}" for kind, own in link.kinds.items()),
    )
    return " ".join(part for part in parts if part)


def trouble(there: Link, back: Link) -> str:
    """The faults between two nodes, as seen from `there.source`; empty if there are none."""
    name = there.target
    if there.blocked and back.blocked:
        return f"{name} cut"
    badge = badge_of(there, back)
    if there.blocked or back.blocked:
        return f"{'→' if there.blocked else '←'}{name} cut {badge}".strip()
    return badge if "→" in badge or not badge else f"{name} {badge}"
