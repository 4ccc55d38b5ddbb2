"""The kinds of random faults in any cluster. A system may add its own (`FaultModel.faults`)."""

from __future__ import annotations

from enum import StrEnum


class FaultKind(StrEnum):
    """The kinds of faults, by their names in scenarios."""

    KILL = "kill"
    KILL_LEADER = "kill-leader"
    POWER_LOSS = "power-loss"
    BOUNCE = "bounce"
    PAUSE = "pause"
    PAUSE_LEADER = "pause-leader"
    SLOW_NODE = "slow-node"
    SKEW = "skew"
    DRIFT = "drift"
    SLOW_DISK = "slow-disk"
    FAILING_DISK = "failing-disk"
    LYING_DISK = "lying-disk"
    HALVES = "halves"
    LEADER_IN_MINORITY = "leader-in-minority"
    BRIDGE = "bridge"
    ISOLATE = "isolate"
    DEAF_LEADER = "deaf-leader"
    CUT = "cut"
    ONE_WAY_CUT = "one-way-cut"
    SLOW_LINK = "slow-link"
    DELAY = "delay"
    LOSE = "lose"
    DUPLICATE = "duplicate"
    REORDER = "reorder"
    LIMIT = "limit"


OF_LEADERS = (FaultKind.KILL_LEADER, FaultKind.PAUSE_LEADER, FaultKind.LEADER_IN_MINORITY, FaultKind.DEAF_LEADER)
"""These require a service with a leader."""

OF_ALL = tuple(each for each in FaultKind if each not in OF_LEADERS)
"""These are possible in every cluster."""
