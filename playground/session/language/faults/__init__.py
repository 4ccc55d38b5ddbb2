"""Every kind of fault, described once: its command, its help, and the sentences about it.

Read `description` first; `processes`, `disks`, `network` and `moments` hold the descriptions. The grammar, help,
completion, captions, the event log, the story and the badges of links are made from them. What a fault does is in
`nodes`.

All faults of a command happen at one instant, in the order of its words.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple, assert_never

from nodes import faults
from nodes.faults import Fault
from nodes.node import Node
from playground.session.language.faults.description import Description, Wording
from playground.session.language.faults.disks import DISKS
from playground.session.language.faults.moments import MOMENTS
from playground.session.language.faults.network import NETWORK
from playground.session.language.faults.processes import PROCESSES
from playground.session.language.values import (
    Ask,
    Calm,
    Command,
    Group,
    HealAll,
    Named,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    SetLoad,
)

DESCRIPTIONS = (*PROCESSES, *DISKS, *NETWORK, *MOMENTS)
"""In the order in which help shows them."""
BY_RULE = {
    f"{each.name}_{each.subject}".lower().replace("-", "_").replace(" ", "_"): each
    for each in DESCRIPTIONS
    if each.grammar
}
"""The descriptions that have a grammar, by the alias that it gets in the parser."""
_BY_NAME = {(each.subject, each.name): each for each in BY_RULE.values()}
_WORDINGS = {type(each.samples[0]): each.wording for each in DESCRIPTIONS if each.wording}


def description_of(command: OnNodes | OnLinks | OnMessage) -> Description:
    """Commands on nodes, on links and on a message may share a name, as with `heal` and `hold`."""
    if isinstance(command, OnMessage):
        return _BY_NAME["MESSAGE", command.fault]
    return _BY_NAME["nodes" if isinstance(command, OnNodes) else "links", command.fault]


def wording_of(fault: Fault) -> Wording:
    """Not for `Partition`, `When` and `OfKind`, whose words are put together where they are told."""
    assert type(fault) in _WORDINGS, f"No description in {__name__} has a wording for {type(fault).__name__}."
    found = _WORDINGS[type(fault)]
    return found if isinstance(found, Wording) else found(fault)


class NodeFault(NamedTuple):
    """A fault that applies to nodes one by one."""

    write: Callable[..., str]
    """(nodes as text, *arguments)"""
    faults: Callable[..., tuple[Fault, ...]]
    """(node, *arguments)"""
    suits: Callable[[Node], bool]
    """Whether the fault applies to this node now; `random` chooses only among such nodes."""


class LinkFault(NamedTuple):
    """A fault that applies to links one by one."""

    write: Callable[..., str]
    """(links as text, *arguments)"""
    fault: Callable[..., Fault]
    """(source, target, *arguments)"""


def _on_a_node(described: Description) -> NodeFault:
    def made(node: str, *arguments: Any) -> tuple[Fault, ...]:
        assert described.fault, f"{described.name} becomes a fault of links when it is resolved."
        return (described.fault(node, *arguments),)

    return NodeFault(described.written, made, described.suits)


OF_NODES = {each.name: _on_a_node(each) for each in DESCRIPTIONS if each.subject == "nodes"}
OF_LINKS = {
    each.name: LinkFault(each.written, each.fault) for each in DESCRIPTIONS if each.subject == "links" and each.fault
}
OF_MESSAGES = {each.name: each.fault for each in DESCRIPTIONS if each.subject == "MESSAGE" and each.fault}


def faults_of(command: Command) -> tuple[Fault, ...]:
    """The faults of a resolved command; empty for a client request."""
    match command:
        case OnNodes(verb, nodes, arguments):
            of_nodes = OF_NODES[verb].faults
            return tuple(each for name in _names(nodes) for each in of_nodes(name, *arguments))
        case OnLinks(verb, sources, targets, both, arguments, message):
            of_links: Callable[..., Any] = OF_LINKS[verb].fault
            found = (of_links(*link, *arguments) for link in _links(sources, targets, both))
            return tuple(faults.OfKind(message, each) if message else each for each in found)
        case OnMessage(verb, number, times):
            return (OF_MESSAGES[verb](number, *times),)
        case OnPoint(who, trigger, what, fault, always):
            return tuple(faults.When(name, trigger, what, faults_of(fault), always) for name in _names((who,)))
        case Partition(groups):
            return (faults.Partition(tuple(_names(group) for group in groups)),)
        case HealAll():
            return (faults.Heal(),)
        case Calm():
            return (faults.Calm(),)
        case Ask() | SetLoad():
            return ()
        case _:
            assert_never(command)


def _names(group: Group) -> tuple[str, ...]:
    assert all(isinstance(who, Named) for who in group), f"{group} has not been resolved."
    return tuple(who.name for who in group if isinstance(who, Named))


def _links(sources: Group, targets: Group, both: bool) -> tuple[tuple[str, str], ...]:
    """Each link once, without links from a node to itself."""
    there = [(a, b) for a in _names(sources) for b in _names(targets) if a != b]
    back = [(b, a) for a, b in there] if both else []
    return tuple(dict.fromkeys(there + back))
