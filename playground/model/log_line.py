"""The lines of the event log, and who led when."""

from enum import Enum

import msgspec

from algorithms.machine import Words, word_text_lazily
from nodes.faults import Fault


class Sort(Enum):
    """What kind of event it is."""

    NOTE = "note"
    ELECTION = "election"
    LEADER = "leader"
    COMMIT = "commit"
    EPOCH = "epoch"
    MOVE = "move"
    SUSPICION = "suspicion"
    CLIENT = "client"
    COMMAND = "command"
    """Something that was asked of a client from outside."""
    DOWN = "down"
    UP = "up"
    TROUBLE = "trouble"
    HEALED = "healed"
    LOST = "lost"
    WRONG = "wrong"


QUIET = (Sort.NOTE, Sort.CLIENT, Sort.COMMAND, Sort.COMMIT, Sort.LOST)


class LogLine(msgspec.Struct, frozen=True):
    """A line of the event log. `number` counts from 1 over the whole run.

    `node` is empty, one name, or several names separated by spaces if the nodes said the same.
    """

    number: int
    at: int
    sort: Sort
    node: str
    text: str
    """The field `what` in JSON: the `predicate` of a note, or the short text of a fault, a command or a loss."""
    source: str = ""
    """The paper and section that the text refers to; for a fault, the command that caused it."""
    more: int = 0
    """The number of similar lines of the same node that were merged into this one."""
    service: str = ""
    """The service whose machine wrote it; empty if the line is about a whole node or the network."""
    rule: str = ""
    """The id of the rule that the machine followed, or of the check that failed."""
    messages: tuple[int, ...] = ()
    """The numbers of the messages that caused it, as commands such as `drop #48` name them."""
    system: str = ""
    """The kind of the service, which knows whether the event is routine."""
    words: Words | None = None
    """The sentence for people; None for a plain text."""
    brief_source: str = ""
    """The `source` for people, if it is a command that names every node: with `*` in their place."""
    when: str = ""
    """What stands in place of its time, if a number would only puzzle the reader."""
    faults: tuple[Fault, ...] = ()
    """The faults that the line reports. The same fault of several links shares a line."""

    @property
    def loud(self) -> bool:
        """Whether the event is also marked on the timeline."""
        return self.sort not in QUIET


word_text_lazily(LogLine)
