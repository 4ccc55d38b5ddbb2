"""Describes the faults that a user or a scenario injects, as sentences for the event log.

One command can expand into many faults: isolating a node cuts each of its links in both directions. `can_share_line`
decides which consecutive faults belong together, and `action_line` turns such a group into one `Line`, such as
"Partitioned n1 from n2 and n3." Most sentences come from the template that `wording_of` returns for the fault.
Partitions, cuts and triggers (faults that wait for an event on a node) are formatted here.

`Monitor` calls this module for the event log, and the `follow` command for its steps. `servers` always lists the nodes
that are not clients. `listed(names, limit)` joins names as in "n1, n2 and n3", and abbreviates a list beyond the limit.
"""

from collections.abc import Sequence
from itertools import chain, product

from msgspec.structs import replace

from nodes import faults
from nodes.faults import Fault, LinkFault
from playground.cluster.event_log import fault_line
from playground.health import Health, Line
from playground.language import values_of, wording_of
from playground.model import Sort
from playground.text import lasting, listed

LONGEST_SIDE = 6
"""The size above which the nodes on one side of a partition may be summarized instead of listed."""
_MAX_SIDE_PHRASES = LONGEST_SIDE + 1
"""How many items of a side are listed: its servers, and one more for its clients."""
_MAX_NAMED_CLIENTS = 2
"""How many clients are listed after "the other servers", before they are summarized as "their clients"."""
_LINKS_PER_PAIR = 2
"""Two nodes are joined by one link in each direction."""
_MAX_NAMED_NODES = 6
"""How many targets of a node fault are listed before the list is abbreviated."""

TRIGGERS = {"receives": "received", "sends": "sent", "saves": "saved", "syncs": "synced"}
"""The past tense of each event that can fire a trigger."""

_Link = tuple[str, str]
"""One direction of a link: its source and its target."""


def can_share_line(earlier: Fault, fault: Fault) -> bool:
    """Return whether two simultaneous faults can share a sentence, because they differ only in their targets.

    The test is whether their sentences are equal when the targets are left blank.
    """
    if isinstance(earlier, LinkFault) and isinstance(fault, LinkFault):
        return _describe_link_fault(earlier, links="") == _describe_link_fault(fault, links="")
    if type(earlier) is not type(fault):
        return False

    is_never_merged = isinstance(fault, faults.When | faults.Mute | faults.Deafen)
    if is_never_merged or not hasattr(fault, "node"):
        return False
    return _fill_template(earlier, node="") == _fill_template(fault, node="")


def attribute_to_trigger(line: Line, trigger: faults.When | None) -> Line:
    """Return the line reworded to attribute its faults to `trigger`, or unchanged if `trigger` is None.

    The line's sentence must start with its verb, which becomes the verb of "..., so the trigger ...".
    """
    if trigger is None:
        return line
    cause = f"{trigger.node} {TRIGGERS[trigger.trigger]} {trigger.what}"
    action = line.text[0].lower() + line.text[1:]
    return replace(line, text=f"{cause}, so the trigger {action}", actor="trigger")


def action_lines(at: int, done: Sequence[Fault], servers: Sequence[str]) -> list[Line]:
    """Describe the faults in `done`, with one line for each run of faults that can share a sentence."""
    groups: list[list[Fault]] = []
    for fault in done:
        if groups and can_share_line(groups[-1][-1], fault):
            groups[-1].append(fault)
        else:
            groups.append([fault])
    return [action_line(at, group, servers) for group in groups]


def action_line(at: int, done: Sequence[Fault], servers: Sequence[str]) -> Line:
    """Describe one fault, or several of which each `can_share_line` the previous one, in a single line."""
    return replace(_build_line(at, done, servers), faults=tuple(done))


def _build_line(at: int, group: Sequence[Fault], servers: Sequence[str]) -> Line:
    """Build the line for a group of similar faults, with its text, its tone and the nodes that it concerns."""
    first = group[0]
    category, _, _ = fault_line(first)
    is_repair = category in (Sort.UP, Sort.HEALED)
    tone = Health.OK if is_repair else Health.DEGRADED

    nodes: tuple[str, ...] = ()
    if isinstance(first, LinkFault):
        links = [(fault.source, fault.target) for fault in group if isinstance(fault, LinkFault)]
        if isinstance(first, faults.Cut):
            text = _describe_cut(links, servers)
        else:
            text = _describe_link_fault(first, _format_links(links, servers))
    elif isinstance(first, faults.Partition):
        text = _describe_partition(first.groups, servers)
    elif isinstance(first, faults.When):
        nodes = _target_nodes(group)
        text = f"Set a fault for the moment when {first.node} {first.trigger} {first.what}."
    else:
        nodes = _target_nodes(group)
        text = _describe_node_fault(first, nodes)
    # An action of the user or the scenario belongs to no service.
    return Line(at=at, service="", text=text, nodes=nodes, health=tone)


def _target_nodes(group: Sequence[Fault]) -> tuple[str, ...]:
    """Return the nodes that the faults target, in order and without duplicates."""
    names = (getattr(fault, "node", "") for fault in group)
    return tuple(dict.fromkeys(name for name in names if name))


def _describe_node_fault(fault: Fault, nodes: Sequence[str]) -> str:
    """Describe a fault that was applied to each of the `nodes`."""
    names = listed(nodes, _MAX_NAMED_NODES)
    text = _fill_template(fault, node=names)
    if len(nodes) > 1:
        # The templates are written for one node: turn "n1 and n2's disk" into "the disks of n1 and n2".
        for component in ("disk", "clock"):
            text = text.replace(f"{names}'s {component}", f"the {component}s of {names}")
    return text


def _fill_template(fault: Fault, **overrides: str) -> str:
    """Fill in the fault's sentence template with its own values, except for those in `overrides`."""
    template = wording_of(fault).story
    values = values_of(fault, in_words=lasting)  # `lasting` formats a duration, as in "190 ms".
    return template.format_map(values | overrides)


# ---------------------------------------------------------------- partitions


def _describe_partition(groups: tuple[tuple[str, ...], ...], servers: Sequence[str]) -> str:
    """Describe a partition into `groups`, which may overlap and need not include every server."""
    members = list(chain.from_iterable(groups))
    if any(set(group) == set(members) for group in groups):
        return "No links were cut because all the named nodes are in one group."
    if len(groups) == 2:
        return _describe_two_way_partition(groups, servers)

    text = _describe_many_way_partition(groups, servers)
    unaffected = [name for name in servers if name not in members]
    if unaffected:
        text += f" Not affected: {_side(unaffected, servers)}."
    return text


def _describe_many_way_partition(groups: tuple[tuple[str, ...], ...], servers: Sequence[str]) -> str:
    """Describe a partition into three or more groups. A node that is in all of them remains reachable."""
    bridges = [name for name in groups[0] if all(name in group for group in groups)]
    sides = [[name for name in group if name not in bridges] for group in groups]
    sides = [side for side in sides if side]
    separated = list(chain.from_iterable(sides))
    if len(separated) != len(set(separated)):
        overlapping = "; ".join(_side(group, servers) for group in groups)
        return f"Partitioned the network so that nodes can communicate only within these groups: {overlapping}."

    if len(separated) == len(sides):
        text = f"Partitioned {_side(separated, servers)} from each other."
    else:
        names = "; ".join(_side(side, servers) for side in sides)
        text = f"Partitioned the network into {len(sides)} groups: {names}."
    if bridges:
        text += f" Each can still reach {_side(bridges, servers)}."
    return text


def _describe_two_way_partition(groups: tuple[tuple[str, ...], ...], servers: Sequence[str]) -> str:
    """Describe a partition into two groups, starting with the one that has fewer servers."""
    smaller, larger = sorted(groups, key=lambda group: len(_servers_among(group, servers)))

    bridges = [name for name in smaller if name in larger]  # A node in both groups stays connected to both.
    if bridges:
        near_side = _side([name for name in smaller if name not in bridges], servers)
        far_side = _side([name for name in larger if name not in bridges], servers)
        return f"Partitioned {near_side} from {far_side}. Both sides can still reach {_side(bridges, servers)}."

    covers_all_servers = all(name in smaller or name in larger for name in servers)
    far_side = _format_rest_of_cluster(smaller, larger, servers) if covers_all_servers else _side(larger, servers)
    return f"Partitioned {_side(smaller, servers)} from {far_side}."


def _servers_among(names: Sequence[str], servers: Sequence[str]) -> list[str]:
    return [name for name in names if name in servers]


def _format_rest_of_cluster(isolated: Sequence[str], rest: Sequence[str], servers: Sequence[str]) -> str:
    """Format the side that has all servers except the `isolated` ones, as in "the other servers and c1"."""
    isolates_server = any(name in servers for name in isolated)
    server_phrase = "the other servers" if isolates_server else "the servers"
    clients = [name for name in rest if name not in servers]
    if len(clients) > _MAX_NAMED_CLIENTS:
        return listed([server_phrase, "their clients"])
    return listed([server_phrase, *clients])


def _side(names: Sequence[str], servers: Sequence[str]) -> str:
    """Format the nodes on one side of a partition or of a set of links.

    On a large side the clients are summarized, because most are spare ones that the dashboard does not show.
    """
    side_servers = _servers_among(names, servers)
    client_count = len(names) - len(side_servers)
    if len(names) <= LONGEST_SIDE or client_count < 2:
        return listed(names, _MAX_SIDE_PHRASES)
    if not side_servers:
        return f"{len(names)} clients"

    server_phrases = side_servers if len(side_servers) <= LONGEST_SIDE else [f"{len(side_servers)} servers"]
    client_phrase = "their clients" if len(side_servers) > 1 else "its clients"
    return listed([*server_phrases, client_phrase], _MAX_SIDE_PHRASES)


# ---------------------------------------------------------------- links


def _describe_link_fault(fault: LinkFault, links: str) -> str:
    """Describe a fault on the links that the phrase `links` names."""
    if isinstance(fault, faults.OfKind):  # Wraps another fault, and restricts it to one kind of message.
        without_full_stop = _fill_template(fault.fault, links=links)[:-1]
        return f"{without_full_stop}, for {fault.kind} only."
    return _fill_template(fault, links=links)


def _describe_cut(links: Sequence[_Link], servers: Sequence[str]) -> str:
    """Describe cut links, as a partition if they separate two groups and are more than one pair."""
    sides = _find_two_sides(links)
    if sides and len(links) > _LINKS_PER_PAIR:
        near_side, far_side = sides
        return f"Partitioned {_side(near_side, servers)} from {_side(far_side, servers)}."
    return f"Cut {_format_links(links, servers)}."


def _find_two_sides(links: Sequence[_Link]) -> tuple[list[str], list[str]] | None:
    """Return two groups such that `links` are exactly all links between them, in both directions; otherwise None."""
    distinct = dict.fromkeys(links)  # An ordered set.

    # If two such groups exist, the targets of any one node are exactly the other group.
    first_source, _ = links[0]
    sources = dict.fromkeys(source for source, _ in distinct)
    far_side = [target for source, target in distinct if source == first_source]
    near_side = [name for name in sources if name not in far_side]

    # Verify that guess: no link between the groups is missing, and there are no others.
    for near, far in product(near_side, far_side):
        if (near, far) not in distinct or (far, near) not in distinct:
            return None
    if len(distinct) != _LINKS_PER_PAIR * len(near_side) * len(far_side):
        return None
    return near_side, far_side


def _format_links(links: Sequence[_Link], servers: Sequence[str]) -> str:
    """Format links as a phrase: "the link between n1 and n4", "the links from n1 to n2 and n3", or "12 links"."""
    distinct = dict.fromkeys(links)  # An ordered set.
    if sides := _find_two_sides(links):
        near_side, far_side = (_side(side, servers) for side in sides)
        if len(distinct) == _LINKS_PER_PAIR:
            return f"the link between {near_side} and {far_side}"
        return f"the links that join {near_side} to {far_side}"

    sources = list(dict.fromkeys(source for source, _ in distinct))
    targets = list(dict.fromkeys(target for _, target in distinct))
    joins_every_source_to_every_target = len(distinct) == len(sources) * len(targets)
    if joins_every_source_to_every_target:
        noun = "links" if len(distinct) > 1 else "link"
        return f"the {noun} from {_side(sources, servers)} to {_side(targets, servers)}"

    is_full_mesh = sorted(sources) == sorted(targets) and len(distinct) == len(sources) * (len(sources) - 1)
    if is_full_mesh:
        return f"all links among {_side(sources, servers)}"

    undirected = {tuple(sorted(link)) for link in distinct}
    return f"{len(undirected)} links"
