"""What a search may do to a node. A plan is plain data, so that it can be sent to a worker or into a sandbox."""

from __future__ import annotations

from collections.abc import Collection

from algorithms.machine import Record
from playground.systems.maelstrom.rules.rulebook import Sources
from playground.systems.maelstrom.settings import MaelstromSettings

LOSING = (
    "halves", "leader-in-minority", "bridge", "isolate", "deaf-leader", "cut", "one-way-cut", "lose", "limit",
)  # fmt: skip
PAUSING = ("pause", "pause-leader", "slow-node")
DELAYING = ("slow-link", "delay", "reorder", *PAUSING)
RESTARTING = ("kill", "kill-leader", "bounce", "power-loss", "failing-disk")


class Tolerance(Record, frozen=True):
    """The faults that a node is built to survive."""

    loses: bool
    delays: bool
    """Whether a message may still be under way when a timer runs out."""
    reorders: bool
    copies: bool
    pauses: bool
    """Whether timers may be late. They are never early."""
    restarts: bool
    loses_power: bool
    """Whether a restart may undo the writes that the disk has not synced."""

    @classmethod
    def of(cls, kinds: Collection[str]) -> Tolerance:
        """What these kinds of random faults amount to."""
        groups = (LOSING, DELAYING, ("reorder",), ("duplicate",), PAUSING, RESTARTING, ("power-loss",))
        return cls(*(any(kind in kinds for kind in group) for group in groups))


class Plan(Record, frozen=True):
    """Each run draws one of the `clusters`, and one of the `inits` for the setting `init`."""

    service: str
    settings: MaelstromSettings
    tolerance: Tolerance
    clusters: tuple[tuple[str, ...], ...]
    inits: tuple[str, ...]
    has_cas: bool
    settle: int
    """How long servers may take to recover once the faults have ended (us)."""
    checks_progress: bool = True
    rules: Sources = Sources()


class Setting(Record, frozen=True):
    """What one run has drawn. `seed` is that of the simulator, which decides what `random` and the services do."""

    nodes: tuple[str, ...]
    init: str
    seed: int
