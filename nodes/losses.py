"""Why packets are lost. The world reports one of these reasons, and every reader takes it from here by its name."""

from __future__ import annotations

from typing import Literal

from nodes.faults import Cut, Fault, Limit, Partition, kinds_that
from nodes.touches import Harm, Target

# On the link. "Is" means that the packet could not leave, and "was" that it was under way when the fault began.
IS_CUT = "the link is cut"
WAS_CUT = "the link was cut"
IS_PARTITIONED = "the network is partitioned"
WAS_PARTITIONED = "the network was partitioned"
BY_CHANCE = "lost in transit"
DROPPED = "it was dropped"
QUEUE_FULL = "the link's queue is full"

# At the target.
IS_DOWN = "the node is down"
WENT_DOWN = "the node went down"
NO_SERVICE = "the node has no such service"
SERVICE_STOPPED = "the service was stopped"
NO_TARGET = "the target does not exist"
NO_CONNECTION = "the connection has ended"
SHED = "the server is overloaded"

_CUTTING = tuple(kind for kind in kinds_that(Target.LINKS, Harm.BLOCKS) if kind is not Partition)
LOSING: dict[str, tuple[type[Fault], ...]] = {
    IS_CUT: _CUTTING,
    WAS_CUT: _CUTTING,
    IS_PARTITIONED: (Partition,),
    WAS_PARTITIONED: (Partition,),
    BY_CHANCE: kinds_that(Target.LINKS, Harm.LOSES),
    DROPPED: kinds_that(Target.MESSAGE, Harm.LOSES),
    QUEUE_FULL: kinds_that(Target.LINKS, Harm.THROTTLES),
}
"""By the reason for which a link loses a packet: the faults behind it."""
SENT_AGAIN = {reason: f"{reason}, but TCP will try again" for reason in LOSING} | {
    BY_CHANCE: "the link loses packets, but TCP will try again"
}
"""By those reasons: the one that is reported if only the packet is lost, and its message is late."""

LossCause = Literal["cut", "loss", "full queue", "dead"]
"""The groups in which lost packets are counted."""


def _cause_on_link(reason: str) -> LossCause:
    faults = LOSING[reason]
    if Cut in faults or Partition in faults:
        return "cut"
    return "full queue" if Limit in faults else "loss"


CAUSES: dict[str, LossCause] = {
    **{reason: _cause_on_link(reason) for reason in LOSING},
    **{with_tcp: _cause_on_link(reason) for reason, with_tcp in SENT_AGAIN.items()},
    **dict.fromkeys((IS_DOWN, WENT_DOWN, NO_SERVICE, SERVICE_STOPPED, NO_TARGET, NO_CONNECTION), "dead"),
    SHED: "full queue",
}
"""The group of every reason. There is no default, which would count a forgotten reason in the wrong group."""
