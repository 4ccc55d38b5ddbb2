"""The story of a failure as plain data, for whatever shows it step by step.

Recordings store it as JSON, so a later field needs a default. Times are microseconds, and the same as in the recording.
"""

from typing import Any

from msgspec import Struct, field

Attributes = dict[str, Any]
"""All attributes of one server, as JSON. A program has none."""
Timers = dict[str, tuple[int, int]]
"""By name: when a timer was set, and when it runs out at the latest."""

POWER_LOSS = "power-loss"
RESTARTED = "restart"
DUPLICATE = "duplicate"
LATE_MESSAGE = "late-message"
"""These four are the faults that are steps of their own. A power loss is a restart that undoes a save."""


class ToldStep(Struct, frozen=True):
    """One numbered step. Its `attributes`, `timers`, `role` and `term` are those of `node` afterwards."""

    number: int
    at: int
    kind: str
    """`deliver`, `fire`, `ask`, `restart`, `stall`, `members`, `wait` or `calm`. The last two have no `node`."""
    node: str
    text: str
    """Its line in the story, without the number and what was printed."""
    source: str = ""
    """Who has sent the message or the request."""
    message_type: str = ""
    """Or the name of the timer."""
    what: str = ""
    """The message, the request or the event in words."""
    mark: str = ""
    """`late`, `copy` for a duplicate, or empty."""
    sent_in: int = 0
    """The number of the step that sent the message; 0 for the start."""
    changes: tuple[str, ...] = ()
    printed: tuple[str, ...] = ()
    sent: tuple[tuple[str, str, str], ...] = ()
    """Target, type and fate of all that has left the node. The fate is `lost` or empty."""
    attributes: Attributes = field(default_factory=dict)
    timers: Timers = field(default_factory=dict)
    role: str = ""
    term: int | None = None
    fault: str = ""
    """The kind of fault, if the failure may need it. A shortened story still shows this step, and its `sent_in`."""


class Fact(Struct, frozen=True):
    """One of the facts that contradict each other, or what one server of a stuck cluster waits for."""

    text: str
    first_step: int
    last_step: int
    node: str


class FailureDescription(Struct, frozen=True):
    """`node` is the user's file or command. `conclusion` is the last sentence, and `calls` the traceback below it."""

    check: str
    node: str
    servers: tuple[str, ...]
    start: dict[str, Attributes]
    start_timers: dict[str, Timers]
    steps: tuple[ToldStep, ...]
    facts: tuple[Fact, ...]
    conclusion: str
    calls: tuple[str, ...] = ()
    needs: str = ""
    """A sentence about the faults without which these steps do not fail; empty if that is not known."""
