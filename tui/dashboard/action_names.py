"""Names the actions of a step in plain words that fit the first column of the table of costs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import product

from msgspec.structs import replace

from nodes.faults import Cut, Fault, LinkFault, OfKind, Partition
from playground.cluster.event_log import link_words
from playground.health import Line
from playground.language import wording_of
from playground.narration import action_line, action_lines
from playground.text import listed


def names_of_actions(
    lines: Sequence[Line],
    servers: Collection[str],
    zones: Mapping[str, Collection[str]] | None = None,
    hidden: Collection[str] = (),
) -> tuple[str, ...]:
    """Turn the lines on actions that came together into phrases, from long to short.

    `zones` has the servers of each zone. The links of the `hidden` machines, which are not on the screen, do not count.
    """
    if all(line.faults for line in lines):
        # Keys that were pressed while time stood have a line each, and may fit into one.
        faults = [fault for line in lines for fault in line.faults]
        lines = action_lines(lines[0].at, faults, list(servers))
    wordings = [_of_zone(line, servers, zones or {}) or list(_wordings(line, servers, hidden)) for line in lines]
    if len(wordings) == 1:
        return tuple(wordings[0])
    longest = "; ".join(own[0] for own in wordings)
    briefest = [min(own, key=len) for own in wordings]
    others = len(wordings) - 1
    main = briefest[-1]
    return longest, "; ".join(briefest), f"{main} +{others} more", f"{main} +{others}", f"{len(wordings)} actions"


def _of_zone(line: Line, servers: Collection[str], zones: Mapping[str, Collection[str]]) -> list[str]:
    """Return the phrases for an action on exactly the servers of a zone, if that has several, and otherwise none."""
    for zone, members in zones.items():
        inside = {*members}
        if not line.faults or not 1 < len(inside) < len(servers):
            continue
        if _cuts_off(line.faults, inside, {*servers}):
            return [
                f"partitioned zone {zone} ({listed(list(members))})",
                f"partitioned zone {zone}",
                f"cut zone {zone} off",
            ]
        if {*line.nodes} == inside and hasattr(line.faults[0], "node"):
            on_zone = replace(line.faults[0], node=f"zone {zone}")
            return [_phrase(action_line(line.at, [on_zone], list(servers)))]
    return []


def _cuts_off(faults: Sequence[Fault], inside: set[str], servers: set[str]) -> bool:
    """Return whether the faults separate the servers `inside` from all the others, and cut no other of their links."""
    outside = servers - inside
    if isinstance(faults[0], Partition):
        sides = [servers.intersection(group) for group in faults[0].groups]
        return sides in ([inside, outside], [outside, inside])
    cuts = {(fault.source, fault.target) for fault in faults if isinstance(fault, Cut)}
    between_servers = cuts.intersection(product(servers, servers))
    return between_servers == {*product(inside, outside), *product(outside, inside)}


def _phrase(line: Line) -> str:
    """Return the line's sentence without its capital and its full stop."""
    return line.text[0].lower() + line.text[1:].removesuffix(".")


def _wordings(line: Line, servers: Collection[str], hidden: Collection[str]) -> Iterator[str]:
    """Yield the line's own sentence as a phrase, and then shorter ones."""
    phrase = _phrase(line)
    yield phrase

    first = line.faults[0] if line.faults else None
    if isinstance(first, Partition):
        yield from _of_partition(first.groups, servers)
    elif isinstance(first, LinkFault):
        yield from _of_links([fault for fault in line.faults if isinstance(fault, LinkFault)], servers, hidden)
    else:
        yield line.brief or phrase.replace(" the ", " ")


def _of_partition(groups: Sequence[Sequence[str]], servers: Collection[str]) -> Iterator[str]:
    if len(groups) != 2 or set(groups[0]) & set(groups[1]):
        yield "partitioned the network"
        yield "split network"
        return
    minority = min(groups, key=lambda group: sum(name in servers for name in group))
    yield from _cut_off([name for name in minority if name in servers] or minority)


def _isolated(cuts: Sequence[LinkFault], servers: Collection[str]) -> list[str]:
    """Return the machine that these cuts part from all other servers, in both directions, if it is on each link."""
    ways = {(cut.source, cut.target) for cut in cuts}
    on_each_link = sorted(frozenset.intersection(*map(frozenset, ways)))
    return [
        name
        for name in on_each_link[:1]
        if all({(name, other), (other, name)} <= ways for other in servers if other != name)
    ]


def _cut_off(names: Sequence[str]) -> Iterator[str]:
    yield f"partitioned {listed(names)}"
    yield f"partitioned {', '.join(names)}"
    yield f"cut {', '.join(names)} off"
    if len(names) > 1:
        yield f"cut {len(names)} nodes off"


def _of_links(faults: Sequence[LinkFault], servers: Collection[str], hidden: Collection[str]) -> Iterator[str]:
    """Word one kind of fault on these links. The two directions between two nodes count as one link."""
    faults = [fault for fault in faults if fault.source not in hidden and fault.target not in hidden] or faults
    first = faults[0]
    links = {frozenset((fault.source, fault.target)) for fault in faults}
    if isinstance(first, Cut) and (isolated := _isolated(faults, servers)):
        yield from _cut_off(isolated)
        return
    if len(links) == 1:
        link = f"{first.source}{'→' if len(faults) == 1 else '–'}{first.target}"
        subjects = [f"link {link}", link]
    else:
        subjects = [f"{name}'s links" for name in frozenset.intersection(*links)]
        subjects.append(f"{len(links)} links")

    change = link_words(first, is_plural=len(links) > 1)
    for subject in subjects:
        yield f"cut {subject}" if isinstance(first, Cut) else f"{subject} {change}"
    if not isinstance(first, OfKind) and (narrow := wording_of(first).narrow):
        yield from (narrow.format(links=subject) for subject in subjects)
