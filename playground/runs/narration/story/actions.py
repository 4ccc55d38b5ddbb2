"""What the user or a scenario did to the cluster, as sentences of the story."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from nodes import faults
from nodes.faults import Fault, LinkFault
from playground.session.events.faults import fault_line, values_of
from playground.session.events.log_line import Sort
from playground.session.language.faults import wording_of
from playground.status.values import Health, Line
from playground.status.words import lasting, listed

LONGEST_SIDE = 6
"""The most machines that a sentence names on one side of a partition."""

TRIGGERS = {"receives": "received", "sends": "sent", "saves": "saved", "syncs": "synced"}


def continues(earlier: Fault, fault: Fault) -> bool:
    """Whether two faults of one instant belong into one sentence."""
    if isinstance(earlier, LinkFault) and isinstance(fault, LinkFault):
        return _link_sentence(earlier, "") == _link_sentence(fault, "")
    if type(earlier) is not type(fault) or isinstance(fault, faults.When | faults.Mute | faults.Deafen):
        return False
    return hasattr(fault, "node") and _sentence(earlier, node="") == _sentence(fault, node="")


def fired(line: Line, trigger: faults.When | None) -> Line:
    """The line for faults that this trigger has fired, if there is one."""
    if trigger is None:
        return line
    text = f"{trigger.node} {TRIGGERS[trigger.trigger]} {trigger.what}, so the trigger {line.text[0].lower()}"
    return replace(line, text=text + line.text[1:], actor="trigger")


def action_lines(at: int, done: Sequence[Fault], servers: Sequence[str]) -> list[Line]:
    groups: list[list[Fault]] = []
    for fault in done:
        if groups and continues(groups[-1][-1], fault):
            groups[-1].append(fault)
        else:
            groups.append([fault])
    return [action_line(at, group, servers) for group in groups]


def action_line(at: int, done: Sequence[Fault], servers: Sequence[str]) -> Line:
    """The line for one fault, or for several of which each `continues` the one before."""
    return replace(_worded(at, done, servers), faults=tuple(done))


def _worded(at: int, done: Sequence[Fault], servers: Sequence[str]) -> Line:
    first = done[0]
    tone = Health.OK if fault_line(first)[0] in (Sort.UP, Sort.HEALED) else Health.DEGRADED
    if isinstance(first, LinkFault):
        ways = [(fault.source, fault.target) for fault in done if isinstance(fault, LinkFault)]
        text = _cut(ways, servers) if isinstance(first, faults.Cut) else _link_sentence(first, _links(ways, servers))
        return Line(at, "", text, (), tone)
    if isinstance(first, faults.Partition):
        return Line(at, "", _partition(first.groups, servers), (), tone)
    nodes = tuple(dict.fromkeys(node for fault in done if (node := getattr(fault, "node", ""))))
    if isinstance(first, faults.When):
        return Line(at, "", f"Set a fault for the moment when {first.node} {first.trigger} {first.what}.", nodes, tone)
    names = listed(nodes, 6)
    text = _sentence(first, node=names)
    for part in ("disk", "clock") if nodes[1:] else ():
        text = text.replace(f"{names}'s {part}", f"the {part}s of {names}")
    return Line(at, "", text, nodes, tone)


def _sentence(fault: Fault, **subject: str) -> str:
    return wording_of(fault).story.format_map(values_of(fault, lasting) | subject)


def _partition(groups: tuple[tuple[str, ...], ...], servers: Sequence[str]) -> str:
    names = [name for group in groups for name in group]
    if any({*group} == {*names} for group in groups):
        return "No links were cut because all the named nodes are in one group."
    if len(groups) != 2:
        parts = "groups" if len(names) == len(set(names)) else "overlapping groups"
        unnamed = [name for name in servers if name not in names]
        sides = "; ".join(_side(group, servers) for group in groups)
        sides += f". Not affected: {_side(unnamed, servers)}" if unnamed else ""
        return f"Cut the links between {len(groups)} {parts}: {sides}."
    few, many = sorted(groups, key=lambda group: sum(name in servers for name in group))
    if bridges := [name for name in few if name in many]:
        one, other = ([name for name in group if name not in bridges] for group in (few, many))
        one_side, other_side, bridge = (_side(side, servers) for side in (one, other, bridges))
        return f"Cut {one_side} off from {other_side}, with {bridge} as a bridge between them."
    is_whole = all(name in few or name in many for name in servers)
    clients = [name for name in many if name not in servers]
    which = "the other servers" if any(name in servers for name in few) else "the servers"
    others = listed([which, *(["their clients"] if clients[2:] else clients)])
    rest = others if is_whole else _side(many, servers)
    return f"Cut {_side(few, servers)} off from {rest}."


def _side(names: Sequence[str], servers: Sequence[str]) -> str:
    """Many clients are not named, since most of them are spare ones that the screen does not show."""
    own = [name for name in names if name in servers]
    if len(names) <= LONGEST_SIDE or len(names) - len(own) < 2:
        return listed(names, LONGEST_SIDE + 1)
    if not own:
        return f"{len(names)} clients"
    named = own if len(own) <= LONGEST_SIDE else [f"{len(own)} servers"]
    return listed([*named, "their clients" if own[1:] else "its clients"], LONGEST_SIDE + 1)


def _link_sentence(fault: LinkFault, links: str) -> str:
    if isinstance(fault, faults.OfKind):
        return f"{_sentence(fault.fault, links=links)[:-1]}, for {fault.kind} only."
    return _sentence(fault, links=links)


def _cut(ways: Sequence[tuple[str, str]], servers: Sequence[str]) -> str:
    if (sides := _sides(ways)) and len(ways) > 2:
        return f"Cut {_side(sides[0], servers)} off from {_side(sides[1], servers)}."
    return f"Cut {_links(ways, servers)}."


def _sides(ways: Sequence[tuple[str, str]]) -> tuple[list[str], list[str]] | None:
    """The two groups, if these are all the links between them in both directions."""
    known = dict.fromkeys(ways)
    theirs = [target for source, target in known if source == ways[0][0]]
    ours = [name for name in dict.fromkeys(source for source, _ in known) if name not in theirs]
    is_whole = all((one, other) in known and (other, one) in known for one in ours for other in theirs)
    return (ours, theirs) if is_whole and len(known) == 2 * len(ours) * len(theirs) else None


def _links(ways: Sequence[tuple[str, str]], servers: Sequence[str]) -> str:
    """`the link between n1 and n4`, `the links from n1 to n2 and n3`, `12 links`."""
    known = dict.fromkeys(ways)
    if sides := _sides(ways):
        one, other = (_side(side, servers) for side in sides)
        return f"the link between {one} and {other}" if len(known) == 2 else f"the links that join {one} to {other}"
    sources, targets = (list(dict.fromkeys(way[end] for way in known)) for end in (0, 1))
    if len(known) == len(sources) * len(targets):
        return f"the link{'s' if len(known) > 1 else ''} from {_side(sources, servers)} to {_side(targets, servers)}"
    if sorted(sources) == sorted(targets) and len(known) == len(sources) * (len(sources) - 1):
        return f"all links among {_side(sources, servers)}"
    return f"{len({tuple(sorted(way)) for way in known})} links"
