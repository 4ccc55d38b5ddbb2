"""Describes a command as a short phrase for reports, such as "20% packet loss on all links of n4".

The captions of `narration` are full instructions, which are too long for a label.
"""

from playground.language import label_of, write_briefly, write_who
from playground.model import (
    ZONE,
    Calm,
    Choice,
    Command,
    Group,
    InZone,
    OnLinks,
    OnNodes,
    OnPoint,
    Partition,
    SetLoad,
    Some,
    names_in,
    with_zones,
)
from playground.text import listed

_EVERYONE = (Some(Choice.EVERYONE),)


def describe(command: Command, typed: Command | None = None, is_short: bool = False) -> str:
    """Describe a resolved command without its duration. Return "" if the command is self-explanatory.

    `typed` is the command before it was resolved, which may name zones. `is_short` abbreviates the links.
    """
    zoned = _restore_zones(command, typed)
    match zoned:
        case OnNodes():
            description = label_of(zoned, node=_listed(zoned.nodes))
        case OnLinks():
            description = label_of(zoned, links=_links(zoned, is_short))
            if description and zoned.message:
                description += f" ({zoned.message} only)"
        case Partition((side, others)) if others == _EVERYONE:
            description = f"partition {_listed(side)} from all other nodes"
        case OnPoint(who, trigger, what, fault, always):
            effect = describe(fault, is_short=is_short)
            description = f"{effect} {'whenever' if always else 'when'} {write_who(who)} {trigger} {what}"
            return description if effect else ""
        case SetLoad(0):
            return "no client load"
        case SetLoad(factor):
            return "normal load" if factor == 1 else f"{factor:g}x load"
        case Calm():
            return "clear all faults"
        case _:
            description = ""
    if not description and zoned != command:
        return write_briefly(zoned)
    return description


def _restore_zones(command: Command, typed: Command | None) -> Command:
    """Put the zones that the user typed back in place of their nodes."""
    match command, typed:
        case OnNodes(fault, nodes, arguments), OnNodes():
            return OnNodes(fault, _as_zones(nodes, typed.nodes), arguments)
        case OnLinks(fault, sources, targets, both, arguments, message), OnLinks():
            sources = _as_zones(sources, typed.sources)
            targets = _as_zones(targets, typed.targets)
            return OnLinks(fault, sources, targets, both, arguments, message)
        case OnLinks(fault, sources, targets, both), OnNodes("heal"):
            return OnLinks(fault, _as_zones(sources, typed.nodes), targets, both)
        case Partition(sides), Partition(typed_sides) if len(sides) == len(typed_sides):
            return Partition(tuple(map(_as_zones, sides, typed_sides, strict=False)))
    return command


def _as_zones(resolved: Group, typed: Group) -> Group:
    """Return the zones in `typed` if it has nothing else, and `resolved` otherwise."""
    if ZONE in names_in(resolved):  # If a node is called "zone", then `zone a` names two nodes.
        return resolved
    zones = with_zones(typed)
    return zones if all(isinstance(who, InZone) for who in zones) else resolved


def _listed(group: Group) -> str:
    """List every node or zone of a group, as in "n1, n2 and n3"."""
    if group == _EVERYONE:
        return "all nodes"
    return listed([write_who(who) for who in group], most=len(group))


def _links(command: OnLinks, is_short: bool) -> str:
    """Name the links of a command, as in "between n1 and n2"."""
    sources = _listed(command.sources)
    targets = _listed(command.targets)
    if command.sources == command.targets == _EVERYONE:
        return "on all links"
    if not command.both:
        return f"from {sources} to {targets}"
    if _EVERYONE in (command.sources, command.targets):
        nodes = sources if command.targets == _EVERYONE else targets
        return f"on {nodes}" if is_short else f"on all links of {nodes}"
    if command.sources == command.targets:
        return f"among {sources}"
    if len(command.sources) > 1 or len(command.targets) > 1:
        # "Between n1 and n2 and n3" would not show which side n2 is on.
        return f"between {_side(command.sources)} and {_side(command.targets)}"
    return f"({sources}, {targets})" if is_short else f"between {sources} and {targets}"


def _side(group: Group) -> str:
    names = ", ".join(map(write_who, group))
    return f"({names})" if len(group) > 1 else names
