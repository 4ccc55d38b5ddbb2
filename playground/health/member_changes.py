"""What an operator can observe about the changes that they request, such as those of a service's members."""

from enum import Enum, auto
from typing import NamedTuple


class Obstacle(NamedTuple):
    """A reason to wait before the next membership change, which usually ends without any intervention."""

    awaited: str
    """What to wait for, as in "n3 to be marked up"."""
    is_blocked: bool = False
    """Whether it cannot end while the present faults last."""
    progress: object = None
    """A value that changes for as long as the wait is worthwhile."""


class Caveat(NamedTuple):
    """A consequence of an operator's request that no metric and no check shows."""

    topic: str
    """Its id in JSON."""
    text: str
    """A sentence, without its full stop."""


class ChangeStage(Enum):
    """How far a requested change, such as one of members or replicas, has come."""

    ABSENT = auto()
    MOVING = auto()
    BLOCKED = auto()
    ROLLED_BACK = auto()
    DONE = auto()


class ChangeStatus(NamedTuple):
    """The stage of one change. `reason` is a clause on why it is blocked or was rolled back."""

    stage: ChangeStage
    reason: str = ""
