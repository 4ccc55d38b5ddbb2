"""The current state of a link in words."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product
from typing import NamedTuple

from algorithms.machine import counted
from nodes.network import Link, Network
from playground.cluster import Topology
from playground.io import latency_words
from playground.language import NETWORK
from playground.text import MOST_NAMES, listed


def badge_of(there: Link, back: Link) -> str:
    """The state of a link in a few characters. If the two directions differ, each is named: `n1→n2 +20 ms`."""
    first = disorder(there)
    second = disorder(back)
    if first == second:
        return first
    return " ".join(f"{link.source}→{link.target} {words}" for link, words in ((there, first), (back, second)) if words)


def disorder(link: Link) -> str:
    """The faults of one direction except cuts, in words."""
    parts = []
    if link.latency != link.usual:
        parts.append(latency_words(link.latency))
    parts += [fault.badge(link) for fault in NETWORK if fault.badge]
    for kind, of_kind in link.kinds.items():
        words = "cut" if of_kind.cut else disorder(of_kind)
        parts.append(f"{kind} {words}")
    return ", ".join(part for part in parts if part)


def trouble(there: Link, back: Link) -> str:
    """The faults between two nodes, as seen from `there.source`; empty if there are none."""
    name = there.target
    if there.blocked and back.blocked:
        return f"{name} cut"
    badge = badge_of(there, back)
    if there.blocked or back.blocked:
        return f"{'→' if there.blocked else '←'}{name} cut {badge}".strip()
    return badge if "→" in badge or not badge else f"{name} {badge}"


class BrokenLink(NamedTuple):
    """A link with a fault. Both directions have it, unless it `is_one_way`."""

    source: str
    target: str
    is_one_way: bool
    is_cut: bool
    state: str
    """`cut`, `lossy`, `slow` or `faulty`."""
    detail: str
    """Such as `+20 ms`; empty for a cut."""

    @property
    def ends(self) -> str:
        """`n1–n3`, or for one direction `n1→n3`."""
        return f"{self.source}{'→' if self.is_one_way else '–'}{self.target}"

    @property
    def words(self) -> str:
        """`cut one way`, `slow: +20 ms`."""
        way = " one way" if self.is_one_way else ""
        detail = f": {self.detail}" if self.detail else ""
        return f"{self.state}{way}{detail}"

    @property
    def written(self) -> str:
        """As a command names it."""
        return f"{self.source} {'->' if self.is_one_way else '--'} {self.target}"


def broken_links(network: Network, topology: Topology) -> list[BrokenLink]:
    """The faults of links between the machines of `topology`, without the cuts that its sides show already."""
    names = topology.machines
    cut = {pair for link_cut in topology.cuts for pair in product(link_cut.sources, link_cut.targets)}
    found: dict[tuple[str, str], BrokenLink] = {}
    for source in names:
        for target, link in network.links_from[source].items():
            if link.blocked and cut.isdisjoint([(source, target), (target, source)]):
                continue
            if (link.blocked or link.is_disturbed) and target in names:
                found[source, target] = _one_direction(link)
    links = []
    for (source, target), there in found.items():
        back = found.get((target, source))
        if back is None or back.words != there.words:
            links.append(there)
        elif names.index(source) < names.index(target):
            links.append(there._replace(is_one_way=False))
    return sorted(links, key=lambda link: (names.index(link.source), names.index(link.target)))


def _one_direction(link: Link) -> BrokenLink:
    if link.blocked:
        return BrokenLink(link.source, link.target, is_one_way=True, is_cut=True, state="cut", detail="")
    if link.loss_share:
        state = "lossy"
    elif link.is_slow:
        state = "slow"
    else:
        state = "faulty"
    return BrokenLink(link.source, link.target, is_one_way=True, is_cut=False, state=state, detail=disorder(link))


def summaries(links: Sequence[BrokenLink]) -> list[str]:
    """Several broken links in one line, in ever fewer words."""
    alike: dict[str, list[BrokenLink]] = {}
    for link in links:
        alike.setdefault(link.words, []).append(link)
    return [
        "; ".join(f"{_named(group)} {words}" for words, group in alike.items()),
        "; ".join(f"{_counted(group)} {words}" for words, group in alike.items()),
        counted(len(links), "broken link"),
    ]


def _named(links: Sequence[BrokenLink]) -> str:
    if len(links) > MOST_NAMES:
        return _counted(links)
    return f"{'link' if len(links) == 1 else 'links'} {listed([link.ends for link in links])}"


def _counted(links: Sequence[BrokenLink]) -> str:
    """With the node that all of them share, if there is one. All are one-way, or none is."""
    count = counted(len(links), "link")
    first = links[0]
    if first.is_one_way and all(link.source == first.source for link in links):
        return f"{count} from {first.source}"
    if first.is_one_way and all(link.target == first.target for link in links):
        return f"{count} to {first.target}"
    for name in (first.source, first.target):
        if all(name in (link.source, link.target) for link in links):
            return f"{count} of {name}"
    return count
