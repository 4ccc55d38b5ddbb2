"""Translates keys into commands.

Each function reads the world and returns a line of the command language, or raises CannotNow. Since every key acts
through such a line, it is recorded, and the same line can be typed.
"""

from __future__ import annotations

from collections.abc import Mapping

from msgspec import Struct

from nodes.world import World
from playground.io.browser import hint
from playground.runs.commands.shortfalls import trouble_of


class CannotNow(Exception):
    """The key has no meaning now. The message says why, and what to press instead."""


class Choice(Struct, frozen=True):
    """A line of a small menu. `key` selects it and `command` is carried out; an empty command opens the console."""

    key: str
    label: str
    command: str


ONE_LINK = "o"
"""The key of the choice that cuts a single link, in the window for partitions."""

SYSTEM_KEYS = {
    "elect": "no service here can be asked for another leader",
    "grow": "no service here lets nodes join, and no lesson is open to go on in: "
    + hint("`playground learn` lists them", "the library lists them"),
    "voter": "no service here can change its voters while it runs",
    "shrink": "no service here lets nodes leave",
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
    both, one_way = f"{source} -- {target}", f"{source} -> {target}"
    return (
        Choice("c", f"cut {both}: nothing passes", f"cut {both}"),
        Choice("o", f"cut {one_way} only: one way", f"cut {one_way}"),
        Choice("i", f"cut {target} -> {source} only: the other way", f"cut {target} -> {source}"),
        Choice("s", "slow: 20 ms more each way", f"slow {both} 20ms"),
        Choice("v", "very slow: 200 ms more each way", f"slow {both} 200ms"),
        Choice("d", "lossy: 20 % of the packets vanish", f"lose {both} 20%"),
        Choice("2", "half of the packets come twice", f"duplicate {both} 50%"),
        Choice("h", "heal this link", f"heal {both}"),
    )


def partition_choices(selected: str) -> tuple[Choice, ...]:
    """Ways to partition the network."""
    return (
        Choice("m", "Cut off a random minority", "partition minority | rest"),
        Choice("i", f"Isolate {selected}", f"isolate {selected}"),
        Choice("c", "Type your own groups in the console", ""),
        Choice("h", "Heal the network", "heal"),
    )


def other_ends(world: World, source: str, hidden: tuple[str, ...] = ()) -> tuple[Choice, ...]:
    """The nodes at the other end of a link of `source`, and what is wrong with each link. `command` is the node."""
    others = [name for name in world.names if name not in (source, *hidden)]
    return tuple(
        Choice(str(place), f"{source} -- {name}{_trouble(world, source, name)}", name)
        for place, name in enumerate(others, 1)
    )


def _trouble(world: World, source: str, target: str) -> str:
    """What is blocked between two nodes, in words."""
    there, back = world.network.blocked(source, target), world.network.blocked(target, source)
    if there != back:
        return f"   {source} -> {target} is cut" if there else f"   {target} -> {source} is cut"
    return "   nothing passes" if there else ""
