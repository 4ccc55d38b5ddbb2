"""Every kind of fault, described once: its command, its help, and the sentences about it.

Read `description` first; `processes`, `disks`, `network` and `moments` hold the descriptions. The grammar, help,
completion, captions, labels, the event log, the story and the badges of links are made from them. What a fault does is
in `nodes`. Its record there holds its typed arguments, from which every phrase is filled in.

All faults of a command happen at one instant, in the order of its words.
"""

from collections.abc import Callable
from typing import Any, assert_never

from msgspec.structs import asdict, replace

from nodes import faults
from nodes.faults import Fault, Latency
from nodes.touches import Harm
from playground.io import duration, latency_words, write_share
from playground.language.faults.description import Description, Wording
from playground.language.faults.disks import DISKS
from playground.language.faults.moments import MOMENTS
from playground.language.faults.network import NETWORK
from playground.language.faults.processes import PROCESSES
from playground.model import (
    Ask,
    Calm,
    Choice,
    Command,
    Group,
    HealAll,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    SetLoad,
    Some,
    name_of,
)
from playground.text import lasting

DESCRIPTIONS: tuple[Description, ...] = (*PROCESSES, *DISKS, *NETWORK, *MOMENTS)
"""In the order in which help shows them."""
BY_RULE = {
    f"{description.name}_{description.subject}".lower().replace("-", "_").replace(" ", "_"): description
    for description in DESCRIPTIONS
    if description.grammar
}
"""The descriptions that have a grammar, by the alias that it gets in the parser."""
_BY_NAME = {(description.subject, description.name): description for description in BY_RULE.values()}
_DESCRIBED = {type(description.samples[0]): description for description in DESCRIPTIONS if description.wording}
_ON_LINKS = {
    description.name: description.touch
    for description in DESCRIPTIONS
    if description.subject == "links" and description.touch
}
LOSSY = tuple(name for name, touch in _ON_LINKS.items() if touch.harm is Harm.LOSES)
"""The commands that make links lose a share of their packets."""
CHANCES = tuple(name for name, touch in _ON_LINKS.items() if touch.is_by_chance)
"""The commands on links whose first argument is a probability."""


def description_of(command: OnNodes | OnLinks | OnMessage) -> Description:
    """Commands on nodes, on links and on a message may share a name, as with `heal` and `hold`."""
    if isinstance(command, OnMessage):
        return _BY_NAME["MESSAGE", command.fault]
    return _BY_NAME["nodes" if isinstance(command, OnNodes) else "links", command.fault]


def wording_of(fault: Fault) -> Wording:
    """Not for `Partition`, `When` and `OfKind`, whose words are put together where they are told."""
    found = _DESCRIBED[type(fault)].wording if type(fault) in _DESCRIBED else None
    assert found, f"No description in {__name__} has a wording for {type(fault).__name__}."
    return found if isinstance(found, Wording) else found(fault)


def participle_of(kind: type) -> str:
    """Return the `participle` of a class of fault, from its first sample; empty if it has none."""
    return wording_of(_DESCRIBED[kind].samples[0]).participle if kind in _DESCRIBED else ""


def values_of(fault: Fault, in_words: Callable[[int], str] = duration) -> dict[str, object]:
    """Return what the braces in the fault's wording stand for. `in_words` formats a time."""
    values = asdict(fault)
    if field := wording_of(fault).time:
        time = values[field]
        values["time"] = latency_words(time) if isinstance(time, Latency) else in_words(abs(time))
    probability = values.get("probability", 0)
    share = write_share(probability)
    return values | {"share": share, "share_or_no": share if probability else "no"}


def typed_arguments(command: OnNodes | OnLinks | OnMessage) -> Fault | None:
    """Return the command's fault with blank nodes, so that it need not be resolved; None if it has none yet."""
    if (make := description_of(command).fault) is None:
        return None
    if isinstance(command, OnMessage):
        return make(command.number, *command.arguments)
    nodes = ("",) if isinstance(command, OnNodes) else ("", "")
    return make(*nodes, *command.arguments)


def caption_of(command: OnNodes | OnLinks | OnMessage, **subject: str) -> str:
    """Format the command as an instruction. `subject` has the text for its `node` and `s`, or its `messages`."""
    caption = description_of(command).caption
    if (fault := typed_arguments(command)) is None:
        return caption.format_map(subject)
    return (caption or wording_of(fault).caption).format_map(values_of(fault, lasting) | subject)


def label_of(command: OnNodes | OnLinks, **subject: str) -> str:
    """Format the command for a report, or return "". `subject` has the text for its `node` or its `links`."""
    fault = typed_arguments(command)
    return "" if fault is None else wording_of(fault).label.format_map(values_of(fault) | subject)


def faults_of(command: Command) -> tuple[Fault, ...]:
    """The faults of a resolved command; empty for a client request."""
    match command:
        case OnNodes(_, nodes, arguments):
            return tuple(_made(command, name, *arguments) for name in _names(nodes))
        case OnLinks(_, sources, targets, both, arguments, message):
            found = (_made(command, *link, *arguments) for link in _links(sources, targets, both))
            return tuple(faults.OfKind(message, fault) if message else fault for fault in found)
        case OnMessage(_, number, times):
            return (_made(command, number, *times),)
        case OnPoint(who, trigger, what, fault, always):
            return (faults.When(name_of(who), trigger, what, faults_of(fault), always),)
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


def undoing(command: Command) -> Command | None:
    """The command that ends this fault; None if it is none that lasts. Resolve it first, or selectors choose anew."""
    match command:
        case Partition():
            return HealAll()
        case OnNodes("isolate" | "mute" | "deafen" as fault, nodes):
            everyone = (Some(Choice.EVERYONE),)
            sources, targets = (everyone, nodes) if fault == "deafen" else (nodes, everyone)
            return OnLinks("heal", sources, targets, both=fault == "isolate")
        case OnNodes() | OnLinks() if undo := description_of(command).undo:
            name, arguments = undo(*command.arguments)
            return replace(command, fault=name, arguments=arguments)
    return None


def _made(command: OnNodes | OnLinks | OnMessage, *arguments: object) -> Any:
    make = description_of(command).fault
    assert make, f"{command.fault} becomes a fault of links when it is resolved."
    return make(*arguments)


def _names(group: Group) -> tuple[str, ...]:
    return tuple(map(name_of, group))


def _links(sources: Group, targets: Group, both: bool) -> tuple[tuple[str, str], ...]:
    """Each link once, without links from a node to itself."""
    there = [(a, b) for a in _names(sources) for b in _names(targets) if a != b]
    back = [(b, a) for a, b in there] if both else []
    return tuple(dict.fromkeys(there + back))
