"""Names the actions of a step in plain words that fit the first column of the table of costs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from nodes.faults import Cut, Duplicate, LinkFault, Partition, kinds_that
from nodes.touches import Harm, Target
from playground.runs.narration.story.actions import action_lines
from playground.session.events.faults import link_words
from playground.status.values import Line
from playground.status.words import listed

SHORT_LINK_FAULTS: dict[type, str] = {
    **dict.fromkeys(kinds_that(Target.LINKS, Harm.SLOWS), "slowed {}"),
    **dict.fromkeys(kinds_that(Target.LINKS, Harm.LOSES), "packet loss {}"),
    Duplicate: "duplicates {}",
}
"""Phrases without an amount, for a narrow column. `{}` stands for the links."""


def names_of_actions(lines: Sequence[Line], servers: Collection[str]) -> tuple[str, ...]:
    """Turn the lines on actions that came together into phrases, from long to short."""
    if all(line.faults for line in lines):
        # Keys that were pressed while time stood have a line each, and may fit into one.
        faults = [fault for line in lines for fault in line.faults]
        lines = action_lines(lines[0].at, faults, list(servers))
    wordings = [list(_wordings(line, servers)) for line in lines]
    if len(wordings) == 1:
        return tuple(wordings[0])
    longest = "; ".join(own[0] for own in wordings)
    briefest = [min(own, key=len) for own in wordings]
    others = len(wordings) - 1
    main = briefest[-1]
    return longest, "; ".join(briefest), f"{main} +{others} more", f"{main} +{others}", f"{len(wordings)} actions"


def _wordings(line: Line, servers: Collection[str]) -> Iterator[str]:
    """Yield the line's own sentence as a phrase, and then shorter ones."""
    sentence = line.text[0].lower() + line.text[1:]
    phrase = sentence.removesuffix(".")
    yield phrase

    first = line.faults[0] if line.faults else None
    if isinstance(first, Partition):
        yield from _of_partition(first.groups, servers)
    elif isinstance(first, LinkFault):
        yield from _of_links([fault for fault in line.faults if isinstance(fault, LinkFault)], servers)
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
    yield f"cut {listed(names)} off"
    yield f"cut {', '.join(names)} off"
    if len(names) > 1:
        yield f"cut {len(names)} nodes off"


def _of_links(faults: Sequence[LinkFault], servers: Collection[str]) -> Iterator[str]:
    """Word one kind of fault on these links. The two directions between two nodes count as one link."""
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

    change = link_words(first)
    for subject in subjects:
        yield f"cut {subject}" if isinstance(first, Cut) else f"{subject} {change}"
    if template := SHORT_LINK_FAULTS.get(type(first)):
        yield from map(template.format, subjects)
