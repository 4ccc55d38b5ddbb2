"""The record that describes a kind of fault: its command, and the sentences about it."""

from collections.abc import Callable
from typing import Any, Literal, NamedTuple

from nodes.faults import Fault
from nodes.network import Link
from nodes.node import Node
from nodes.touches import Touch
from playground.model import Form, Sort


class Wording(NamedTuple):
    """All phrases about one case of a fault.

    A phrase may name in braces the fault's fields, `{time}`, and its probability as `{share}`, or as `{share_or_no}`
    to get "no" for 0%. A fault of links names them as `{links}`, but as `{messages}` in the caption. For agreement in
    number, `short` has `{s}` and `{its}` for a verb on links, and `caption` has `{s}` for a noun on nodes.
    """

    sort: Sort
    """DOWN and TROUBLE break something; UP and HEALED mend it."""
    short: str
    """The field `what` of its event, without the nodes or links. Programs match it, because a fault cites no rule."""
    event: str
    """For the event log, in the signs of `algorithms/wording.py`. `@` is the node."""
    story: str
    """For the story, `why` and the console's answer, as something that the user did."""
    caption: str = ""
    """For walkthroughs and the steps of a scenario, as an instruction."""
    label: str = ""
    """For the headings, tables and plots of a report. Empty if the command is clear as it is written."""
    time: str = ""
    """The field that `{time}` puts into words, without its sign. It holds microseconds or a `Latency`."""
    narrow: str = ""
    """For a fault of links in a narrow column of the dashboard, without its amount."""
    participle: str = ""
    """Completes "n1 was" or "the link was", for the faults that the dashboard asks a "what if" about."""
    future: str = ""
    """Follows the node in a trigger that is set. Without it, the trigger uses the `event`."""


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
    caption: str = ""
    """As in `Wording`, for a command that has no fault of its own."""
    make: Callable[..., Fault] | None = None
    """Makes the fault from a node, the two ends of a link or a message's number, followed by the arguments. Needed only
    if that is not the class of the `samples`."""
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
    implied: str = ""
    """An ending of the written line that a script need not have, and that reports omit."""

    @property
    def fault(self) -> Callable[..., Fault] | None:
        """The function that makes its fault; None if `resolve` or `faults_of` takes care of that."""
        return self.make or (type(self.samples[0]) if self.grammar and self.samples else None)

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


_SUBJECTS: tuple[Literal["nodes", "links", "MESSAGE"], ...] = ("nodes", "links", "MESSAGE")
