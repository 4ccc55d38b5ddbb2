"""The sorts and short texts of faults, which scripts read, from the descriptions in `language/faults`."""

from collections.abc import Sequence
from typing import NamedTuple

from nodes.faults import Fault, LinkFault, OfKind, Partition, When
from playground.io import duration
from playground.language import values_of, wording_of
from playground.model import Sort

Line = tuple[Sort, str, str]
"""The sort, the node concerned (may be empty) and the words."""


def fault_line(fault: Fault) -> Line:
    """The event log's line for a fault."""
    match fault:
        case When(node, trigger, what, faults):
            then = ", ".join(dict.fromkeys(" ".join(filter(None, fault_line(part)[1:])) for part in faults))
            return Sort.TROUBLE, node, f"when it {trigger} {what}: {then}"
        case Partition(groups):
            return Sort.TROUBLE, "", "partitioned: " + " | ".join(" ".join(group) for group in groups)
        case _:
            sort = wording_of(fault.fault if isinstance(fault, OfKind) else fault).sort
            if isinstance(fault, LinkFault):
                return sort, "", f"{fault.source} → {fault.target} {link_words(fault)}"
            return sort, getattr(fault, "node", ""), _short(fault)


def _short(fault: Fault, is_plural: bool = False) -> str:
    agreement = {"s": "", "its": "their"} if is_plural else {"s": "s", "its": "its"}
    return wording_of(fault).short.format_map(values_of(fault) | agreement)


def link_words(fault: LinkFault, is_plural: bool = False) -> str:
    """State what happens to the link, or to several with `is_plural`, without naming the ends."""
    if isinstance(fault, OfKind):
        return f"{_short(fault.fault, is_plural)}: {fault.kind}"
    return _short(fault, is_plural)


class LinkSet(NamedTuple):
    """The links from each of `sources` to each of `targets`, and also back if it is `both_ways`."""

    sources: tuple[str, ...]
    targets: tuple[str, ...]
    both_ways: bool


def ways_of(faults: Sequence[LinkFault]) -> list[LinkSet]:
    """The links concerned, each direction once, in few groups. Those that go both ways come first."""
    links = dict.fromkeys((fault.source, fault.target) for fault in faults)
    both = [link for link in links if link[::-1] in links]
    found = []
    while both:
        ends = [source for source, _ in both]
        hub = max(ends, key=ends.count)
        found.append(LinkSet((hub,), tuple(target for source, target in both if source == hub), True))
        both = [link for link in both if hub not in link]
    targets: dict[str, tuple[str, ...]] = {}
    for source, target in links:
        if (target, source) not in links:
            targets[source] = (*targets.get(source, ()), target)
    for same in dict.fromkeys(targets.values()):
        found.append(LinkSet(tuple(source for source, names in targets.items() if names == same), same, False))
    return found


def directions(faults: Sequence[LinkFault]) -> str:
    """`ways_of` in signs: `n5 ⇄ n1 n2`, `n1 n2 → n3 and n4 → n1`."""
    return " and ".join(
        " ".join((*direction.sources, "⇄" if direction.both_ways else "→", *direction.targets))
        for direction in ways_of(faults)
    )


def signed(microseconds: float) -> str:
    """Like `duration`, always with a sign."""
    return f"{'+' if microseconds >= 0 else '-'}{duration(abs(microseconds))}"
