"""What a server expects of its guest, and which guests may run in this process."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

from algorithms.maelstrom.protocol import STATUS, encode
from playground.checks import Remark
from playground.io import Mask
from playground.usercode.hosts.variables import VariableSnapshot

MOST_LOG_LINES = 15
"""How many of the lines that a guest logs are kept as its last words."""
MOST_OF_A_TURN = 1_000
"""How many are kept of one turn."""
LONGEST_LOG_LINE = 300
"""Characters."""
LOG_TAIL = 1_000_000
"""The characters at the end of a turn's log in which those lines are sought."""


class Input(NamedTuple):
    """A line for the guest at local time `now` (us); an empty one only asks what it has written meanwhile.

    `key` is a hash of the seed, the node and all inputs of this life so far.
    """

    line: str
    now: int
    key: int
    wants_attributes: bool = False
    """Whether the output should have the attributes of a class."""
    named: tuple[str, ...] = ()
    """The names that rules mention. Properties and class variables of these names count as attributes."""
    wall_offset: int = 0
    """How far the node's wall clock is ahead of `now`."""


class Output(NamedTuple):
    """The lines of one turn on standard output and on standard error. `end` says how the guest died, if it did."""

    lines: tuple[str, ...] = ()
    log: tuple[str, ...] = ()
    end: str = ""
    real_time: bool = False
    """Whether the guest may write at any moment, so that it must be asked again soon."""
    may_wake: bool = False
    """Whether the guest could have timers that nobody knows of, so that it must be asked now and then."""
    wake: int | None = None
    """For a program in virtual time: the local time (us) at which it wants a turn, if no line comes before."""
    has_unread: bool = False
    """Whether such a program polls, and has yet to act on its last line."""
    errors: tuple[str, ...] = ()
    """What has ended one of its threads or tasks, while it lives on. Each sentence follows the node's name."""
    refusal: str = ""
    """In the first turn in real time of a program in Python: why it does not run in virtual time."""
    remarks: tuple[Remark, ...] = ()
    """What the code did that its author should hear of, such as a message without a handler."""
    attributes: tuple[tuple[str, str], ...] = ()
    """The attributes that have changed, each with its copy from `variables.copies`; an empty one if it was deleted."""
    is_assertion: bool = False
    """Whether `end` is a failed `assert`."""
    exception: str = ""
    """The name of the exception that `end` tells of; empty if the guest has ended otherwise."""


def log_lines(text: str) -> tuple[str, ...]:
    """The last lines of what a guest has logged."""
    lines = text[-LOG_TAIL:].splitlines()
    return tuple(line[:LONGEST_LOG_LINE] for line in lines if line.strip())[-MOST_OF_A_TURN:]


def masked_unless_message(line: str, mask: Mask) -> str:
    """Mask a line of standard output that is no message, which an error will quote. A message must arrive intact."""
    return line if line.lstrip().startswith("{") else mask(line)


def status_lines(before: VariableSnapshot, now: VariableSnapshot) -> list[str]:
    """The message to the service `status` that a server with these variables could have written, if there is news.

    A leader whose term grows has not won that term, so that is no news.
    """
    if (now.role, now.term) == (before.role, before.term) or (now.leads and before.leads):
        return []
    body = {"type": "status", "role": now.role, "term": now.term, "is_inferred": True}
    return [encode({"dest": STATUS, "body": body})]


class Guest:
    """One life of a server's code. Its process, if it has one, ends when the object is dropped."""

    slowdown = 1.0
    """For a program in real time: the real seconds that a virtual second has taken lately."""
    has_own_timers = False
    """For a program in lockstep: whether it has been given real time because a timer might wake it."""

    def react(self, given: Input) -> Output:
        """Take one turn. It raises only if the code does what cannot be simulated."""
        raise NotImplementedError

    def recall(self, given: Input) -> None:
        """Take a turn whose output is known already."""
        self.react(given)

    def pause(self) -> None:
        """Do nothing until the next turn."""

    def close(self) -> None:
        """End its process now, if it has one. It takes no more turns."""

    def variables(self) -> dict[str, Any]:
        """The attributes of a class, or the variables of Raft in a program. Do not change them."""
        return {}

    def facts(self) -> tuple[tuple[str, str], ...]:
        """What the screen can show of its state, by name."""
        return ()


ADMITTED: dict[str, Callable[[], Guest]] = {}
"""What makes a guest, by the setting `node`.

Scenarios and recordings may come from anywhere, so code that only they name is added only with the user's consent.
"""
