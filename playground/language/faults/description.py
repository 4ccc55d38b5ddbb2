"""The record that describes a kind of fault: its command, and the sentences about it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal, NamedTuple

from nodes.faults import Fault
from nodes.network import Link
from nodes.node import Node
from nodes.touches import Touch
from playground.model.forms import Form
from playground.model.log_line import Sort


class Wording(NamedTuple):
    """What is said when a fault has happened.

    Each text may name the fault's fields in braces, and `{time}`. The texts of a fault of links, apart from the short
    one, name them as `{links}`.
    """

    sort: Sort
    """DOWN and TROUBLE break something; UP and HEALED mend it."""
    short: str
    """The field `what` of its event. Programs match it, because a fault cites no rule."""
    event: str
    """For the event log, in the signs of `algorithms/wording.py`. `@` is the node."""
    story: str
    """For the story and the console's answer, as something that the user did."""
    time: str = ""
    """The field that `{time}` puts into words, without its sign. It holds microseconds or a `Latency`."""
    short_plural: str = ""
    """The `short` text for several links, if it has a verb that must agree with them."""


class Undo(NamedTuple):
    """The name and the arguments of the command that ends a fault, on the same nodes or links."""

    name: str
    arguments: tuple[Any, ...] = ()


def by(name: str, *arguments: Any) -> Callable[..., Undo]:
    """For a fault that the same command ends, whatever its own arguments were."""
    return lambda *_: Undo(name, arguments)


def is_up(node: Node) -> bool:
    """Most faults have a point only for such a node."""
    return node.up


def is_down(node: Node) -> bool:
    """For the faults that need a node whose process has ended."""
    return not node.up


class Description(NamedTuple):
    """One command of the language, and the fault that it injects.

    The command's arguments are the values in its line other than its nodes, links or message, in their order.
    """

    name: str
    """The command's fixed words, by which `OnNodes`, `OnLinks` and `OnMessage` know it."""
    usage: str
    help: str
    example: str
    grammar: str = ""
    """How it is read, with the rules and terminals of `language.lark`. It has one of `nodes`, `links` and `MESSAGE`,
    and a `NAME` in it is a service. A `key` must become the first argument; `write` gets it with the quotes that it
    needs. Empty for a command that has a rule of its own there."""
    caption: str | Callable[..., str] = ""
    """The command as an instruction, or a function of the arguments that returns it. It names what it applies to as
    `{nodes}`, `{messages}` (on links) or `{number}`, an argument as `{0}`, and the first amount as `{time}`,
    `{share}`, `{bytes}` or `{latency}`."""
    fault: Callable[..., Fault] | None = None
    """Makes the fault from a node, the two ends of a link or a message's number, followed by the arguments. None if
    `resolve` or `faults_of` takes care of that."""
    wording: Wording | Callable[[Any], Wording] | None = None
    """Or a function of the fault that returns it. None if another command has it, or if the words depend on more than
    the fault's fields, as those of a partition and a trigger do."""
    samples: tuple[Fault, ...] = ()
    """A fault for each case of the wording. `playground events` lists them, and their type selects the wording."""
    write: Callable[..., str] | None = None
    """Makes the line from the nodes or links as text, followed by the arguments. Needed only if there are arguments."""
    read: Callable[..., tuple[Any, ...]] = lambda *values: values
    """Makes the arguments from the values in the line. Needed only if they differ."""
    suits: Callable[[Node], bool] = is_up
    """Whether the fault has a point for this node now; `random` chooses only among such nodes."""
    badge: Callable[[Link], str] | None = None
    """For a fault that makes a link `disordered`: a few characters for the screen while it is active, else nothing."""
    undo: Callable[..., Undo] | None = None
    """Says from the arguments what ends the fault, for `for TIME`. None if nothing does."""

    @property
    def form(self) -> Form:
        """Its row in help, completion and the reference."""
        return Form(self.name.split()[0], self.usage, self.help, self.example)

    @property
    def subject(self) -> Literal["nodes", "links", "MESSAGE", ""]:
        """What its grammar applies it to; empty if it has none."""
        words = self.grammar.split()
        return next((subject for subject in _SUBJECTS if subject in words), "")

    @property
    def touch(self) -> Touch | None:
        """What its fault touches; None if another description has the samples of that fault."""
        return self.samples[0].TOUCH if self.samples else None

    def written(self, subject: str, *arguments: Any) -> str:
        """The line for these nodes or links."""
        verb, *rest = self.name.split()
        return self.write(subject, *arguments) if self.write else " ".join((verb, subject, *rest))

    def instruction(self, *arguments: Any) -> str:
        """The caption for these arguments, with its braces."""
        return self.caption if isinstance(self.caption, str) else self.caption(*arguments)


_SUBJECTS: tuple[Literal["nodes", "links", "MESSAGE"], ...] = ("nodes", "links", "MESSAGE")
