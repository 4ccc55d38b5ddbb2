"""What the user or a scenario did to the cluster, as sentences of the story."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import chain, permutations

from msgspec.structs import replace

from nodes import faults
from nodes.faults import Fault, LinkFault
from nodes.network import NO_TIME, Link
from nodes.node import Node
from nodes.world import World
from playground.session.events.faults import fault_line, values_of
from playground.session.events.happening import Sort
from playground.session.language.faults import wording_of
from playground.status.values import Health, Line
from playground.status.words import lasting, listed

LONGEST_SIDE = 6
"""The most machines that a sentence names on one side of a partition."""

TRIGGERS = {"receives": "received", "sends": "sent", "saves": "saved", "syncs": "synced"}


def is_void(fault: Fault, world: World) -> bool:
    """Whether a fault that is about to strike changes nothing, as `resume all` does to a node that runs."""
    if isinstance(fault, LinkFault):
        return not world.held and _link_has(world.network.link(fault.source, fault.target), fault)
    match fault:
        case faults.Mute(name) | faults.Deafen(name):
            ways = ((name, each) if type(fault) is faults.Mute else (each, name) for each in world.names)
            return all(is_void(faults.Cut(one, other), world) for one, other in ways if one != other)
        case faults.Partition():
            return bool(parted := _parted(world)) and parted == _parted_by(fault)
        case faults.Heal():
            return not (world.held or any(each.blocked or each.is_disturbed for each in world.network.links()))
        case faults.Calm():
            return not world.awaits() and is_void(faults.Heal(), world) and all(map(_is_calm, world.nodes.values()))
    return hasattr(fault, "node") and _node_has(world.node(fault.node), fault)


def _node_has(node: Node, fault: Fault) -> bool:
    if isinstance(fault, faults.ServiceFault):
        return not node.up or (fault.service in node.machines) == isinstance(fault, faults.StartService)
    name, disk = node.name, node.disk
    is_damaged = disk.lying or disk.fails_next or disk.full or disk.unreadable or disk.flipped
    return fault in (
        not node.up and faults.Kill(name),
        (not node.up or node.is_shutting_down) and faults.ShutDown(name),
        (not node.up or node.paused) and faults.Pause(name),
        not node.paused and faults.Resume(name),
        faults.SlowNode(name, None if node.service_time == node.usual_service_time else node.service_time),
        faults.Drift(name, node.clock.ppm),
        faults.LyingDisk(name, disk.lying),
        faults.SlowDisk(name, disk.latency),
        disk.full and faults.FullDisk(name),
        not is_damaged and disk.latency == disk.usual_latency and faults.MendDisk(name),
    )


def _is_calm(node: Node) -> bool:
    name = node.name
    repairs = faults.Resume(name), faults.MendDisk(name), faults.SlowNode(name, None), faults.Drift(name, 0)
    return node.up and len(node.machines) == len(node.factories) and all(_node_has(node, each) for each in repairs)


def _link_has(link: Link, fault: LinkFault) -> bool:
    ends = link.source, link.target
    if isinstance(fault, faults.OfKind):
        return _link_has(link.kinds.get(fault.kind) or Link(*ends, NO_TIME, 0), fault.fault)
    return fault in (
        link.cut and faults.Cut(*ends),
        faults.Hold(*ends) if link.held else not link.kinds and faults.Release(*ends),
        faults.Delay(*ends, None if link.latency == link.usual else link.latency),
        faults.Slow(*ends, link.extra),
        faults.Lose(*ends, link.loss),
        faults.Duplicate(*ends, link.duplicate),
        faults.Reorder(*ends, link.reorder, link.window),
        not link.limit and faults.Limit(*ends, 0),  # Any other limit empties the queue.
        not (link.blocked or link.is_disturbed) and faults.HealLink(*ends),
    )


def worth_telling(void: Mapping[Fault, object]) -> list[Fault]:
    """Takes `is_void` for each fault of a command. Its links go together, or a cut might seem to be one way only."""
    return [] if all(void.values()) else [each for each in void if isinstance(each, LinkFault) or not void[each]]


def ends_partition(fault: Fault, world: World) -> bool:
    """Whether a partition that is about to strike opens a link of the one that it replaces."""
    return isinstance(fault, faults.Partition) and not _parted(world) <= _parted_by(fault)


def _parted(world: World) -> set[tuple[str, str]]:
    return {(link.source, link.target) for link in world.network.links() if link.parted}


def _parted_by(fault: faults.Partition) -> set[tuple[str, str]]:
    sides = {name: {at for at, side in enumerate(fault.groups) if name in side} for name in chain(*fault.groups)}
    return {(one, other) for one, other in permutations(sides, 2) if sides[one].isdisjoint(sides[other])}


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
    return [action_line(at, each, servers) for each in groups]


def action_line(at: int, done: Sequence[Fault], servers: Sequence[str]) -> Line:
    """The line for one fault, or for several of which each `continues` the one before."""
    first = done[0]
    tone = Health.OK if fault_line(first)[0] in (Sort.UP, Sort.HEALED) else Health.DEGRADED
    if isinstance(first, LinkFault):
        ways = [(each.source, each.target) for each in done if isinstance(each, LinkFault)]
        text = _cut(ways, servers) if isinstance(first, faults.Cut) else _link_sentence(first, _links(ways, servers))
        return Line(at, "", text, (), tone)
    if isinstance(first, faults.Partition):
        return Line(at, "", _partition(first.groups, servers), (), tone)
    nodes = tuple(dict.fromkeys(node for each in done if (node := getattr(each, "node", ""))))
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
    names = [name for each in groups for name in each]
    if any({*each} == {*names} for each in groups):
        return "Cut no link: one group has all the nodes that are named."
    if len(groups) != 2:
        parts = "groups" if len(names) == len(set(names)) else "groups that overlap"
        unnamed = [name for name in servers if name not in names]
        sides = "; ".join(_side(each, servers) for each in groups)
        sides += f". On no side: {_side(unnamed, servers)}" if unnamed else ""
        return f"Cut the links between {len(groups)} {parts}: {sides}."
    few, many = sorted(groups, key=lambda group: sum(name in servers for name in group))
    if bridges := [name for name in few if name in many]:
        one, other = ([name for name in group if name not in bridges] for group in (few, many))
        one_side, other_side, bridge = (_side(each, servers) for each in (one, other, bridges))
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
        one, other = (_side(each, servers) for each in sides)
        return f"the link between {one} and {other}" if len(known) == 2 else f"the links that join {one} to {other}"
    sources, targets = (list(dict.fromkeys(way[end] for way in known)) for end in (0, 1))
    if len(known) == len(sources) * len(targets):
        return f"the link{'s' if len(known) > 1 else ''} from {_side(sources, servers)} to {_side(targets, servers)}"
    if sorted(sources) == sorted(targets) and len(known) == len(sources) * (len(sources) - 1):
        return f"all links among {_side(sources, servers)}"
    return f"{len({tuple(sorted(way)) for way in known})} links"
