"""What a search may do to a node. A plan is plain data, so that it can be sent to a worker or into a sandbox."""

from collections.abc import Collection

from msgspec.structs import replace

from algorithms.machine import Record
from playground.usercode.hosts.maelstrom.rules.rulebook import Sources
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings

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

    @classmethod
    def only(cls, faults: Collection[str]) -> Tolerance:
        return cls(*(fault in faults for fault in cls.__struct_fields__))

    @property
    def faults(self) -> set[str]:
        """The names of the fields that are true."""
        return {fault for fault in self.__struct_fields__ if getattr(self, fault)}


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
    ignores_crashes: bool = False
    """Whether a run goes on after an exception in the background, and is given up when a server dies."""
    may_fail: tuple[str, ...] = ()
    """A failure of one of these checks ends its run, and does not count."""

    @property
    def small_logs(self) -> list[str]:
        """The `inits` with a `max_log` that a run can reach."""
        return [init for init in self.inits if init != self.settings.init]

    def for_run(self, setting: Setting) -> Plan:
        """Without faults no request is lost, so no client has a reason to give up."""
        if not setting.is_faultless:
            return self
        return replace(self, tolerance=Tolerance.only(()), settings=replace(self.settings, waits_for_lock=True))


class Setting(Record, frozen=True):
    """What one run has drawn. `seed` is that of the simulator, which decides what `random` and the services do."""

    nodes: tuple[str, ...]
    init: str
    seed: int
    is_faultless: bool = False
