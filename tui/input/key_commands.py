"""Translates keys into commands.

Each function reads the world and returns a line of the command language, or raises CannotNow. Since every key acts
through such a line, it is recorded, and the same line can be typed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec import Struct

from algorithms.zoning import zone_in
from nodes.world import World
from playground.cluster import Session, trouble_of
from playground.config import nodes_in, zoning_with_clients
from playground.io import hint


class CannotNow(Exception):
    """The key has no meaning now. The message says why, and what to press instead."""


class Choice(Struct, frozen=True):
    """A line of a small menu. `key` selects it and `command` is carried out; an empty command opens the console."""

    key: str
    label: str
    command: str


DIGITS = "1234567890"
"""The keys of the first ten nodes."""

ONE_LINK = "o"
"""The key of the choice that cuts a single link, in the window for partitions."""

SYSTEM_KEYS = {
    "elect": "no service here supports leadership transfer",
    "grow": "no service here supports adding nodes, and no lessons are open; "
    + hint("`playground learn` lists them", "the library lists them"),
    "voter": "no service here supports changing voters at runtime",
    "shrink": "no service here supports removing nodes",
}
"""Keys whose meaning depends on the system (`Display.actions`), and what is said if no system has one."""

ACTION_OF_FORM = {
    "kill NODES": "kill",
    "restart NODES": "kill",
    "pause NODES": "freeze",
    "resume NODES": "freeze",
    "partition NODES | NODES ...": "partition",
    "isolate NODES": "partition",
    "cut NODES -- NODES": "links",
    "cut NODES -> NODES": "links",
    "heal": "heal",
    "calm": "calm",
    "transfer NODE": "elect",
    "add node [NAME]": "grow",
    "remove node NODE": "shrink",
}
"""The actions whose keys give a command in a lesson, by the form in which a goal lists that command."""


def kill_or_restart(world: World, node: str) -> str:
    """Key x: kill the process, or restart it."""
    return f"kill {node}" if world.node(node).up else f"restart {node}"


def pause_or_resume(world: World, node: str) -> str:
    """Key z: pause the process, or resume it."""
    if not world.node(node).up:
        raise CannotNow(f"{node} is down: press x to restart it")
    return f"resume {node}" if world.node(node).paused else f"pause {node}"


def left_after_healing(world: World, keys: Mapping[str, str]) -> str:
    """The trouble of a node that healing the network does not end, and the key that does; empty if there is none."""
    everything = f"{keys['calm']} ends all faults."
    for node in world.nodes.values():
        if not node.up:
            return f"{node.name} is down: select it and press {keys['kill']} to restart it. {everything}"
        if node.paused:
            return f"{node.name} is paused: select it and press {keys['freeze']} to resume it. {everything}"
        if trouble := trouble_of(node):
            return f"{node.name} {trouble}: press {keys['calm']} to end all faults."
    return ""


def link_choices(source: str, target: str) -> tuple[Choice, ...]:
    """What can be done to the link between two nodes."""
    both = f"{source} -- {target}"
    one_way = f"{source} -> {target}"
    return (
        Choice("c", "Cut it in both directions", f"cut {both}"),
        Choice("o", f"Cut it one way: from {source} to {target}", f"cut {one_way}"),
        Choice("i", f"Cut it the other way: from {target} to {source}", f"cut {target} -> {source}"),
        Choice("s", "Make it slow: add 20 ms each way", f"slow {both} 20ms"),
        Choice("v", "Make it very slow: add 200 ms each way", f"slow {both} 200ms"),
        Choice("d", "Make it lossy: drop 20% of packets", f"lose {both} 20%"),
        Choice("2", "Duplicate 50% of packets", f"duplicate {both} 50%"),
        Choice("h", "Heal it", f"heal {both}"),
    )


def partition_choices(selected: str) -> tuple[Choice, ...]:
    """Ways to partition the network."""
    return (
        Choice("m", "Cut off a random minority", "partition minority | rest"),
        Choice("i", f"Isolate {selected}", f"isolate {selected}"),
        Choice("c", "Type your own groups in the console", ""),
        Choice("h", "Heal the network", "heal"),
    )


def zone_choices(session: Session, node: str) -> tuple[Choice, ...]:
    """What can be done to the zone of this node; empty if it is in none."""
    zone = zone_in(zoning_with_clients(session.spec), node)
    if not zone:
        return ()
    world = session.world
    if any(world.node(name).up for name in nodes_in(session.spec, zone, world.names)):
        life = Choice("o", f"Kill all of zone {zone}", f"kill zone {zone}")
    else:
        life = Choice("o", f"Restart all of zone {zone}", f"restart zone {zone}")
    return life, isolate_zone(zone)


def isolate_zone(zone: str) -> Choice:
    """A node's menu and the window for partitions both offer this."""
    return Choice("a", f"Isolate zone {zone}", f"isolate zone {zone}")


def other_ends(world: World, source: str, numbered: Sequence[str]) -> tuple[Choice, ...]:
    """The nodes at the other end of a link of `source`, and what is wrong with each link. `command` is the node.

    Each of the `numbered` nodes has the digit that it has everywhere else, so that 3 is n3.
    """
    digits = dict(zip(numbered, DIGITS, strict=False))
    return tuple(
        Choice(digits.get(name, " "), f"to {name}{_trouble(world, source, name)}", name)
        for name in numbered
        if name != source
    )


def _trouble(world: World, source: str, target: str) -> str:
    """What is blocked between two nodes, in words."""
    there = world.network.blocked(source, target)
    back = world.network.blocked(target, source)
    if there != back:
        return f"   {source} -> {target} is cut" if there else f"   {target} -> {source} is cut"
    return "   cut both ways" if there else ""
