"""Which brokers can do their work."""

from collections.abc import Sequence

from algorithms.broker.machine import BrokerMachine
from playground.health import CUT_OFF, NO_SPACE, Servers


class Brokers(Servers):
    """A broker whose full disk has refused a write serves nobody until there is room, so it counts as not running."""

    def runs(self, name: str) -> bool:
        return super().runs(name) and not self.is_out_of_space(name)

    def is_out_of_space(self, name: str) -> bool:
        disk = self.world.nodes[name].disk
        return disk.full and bool(disk.peek(self.service).blocked)

    def is_shut_down(self, name: str) -> bool:
        """Such a broker serves no partition, but still votes on the metadata."""
        machine = self.world.machine(name, self.service)
        return isinstance(machine, BrokerMachine) and machine.state.is_shut_down

    def trouble(self, name: str) -> str:
        trouble = super().trouble(name)
        if trouble == "stopped" and self.world.transport is not None and self.world.nodes[name].disk.full:
            return NO_SPACE  # That is why it has halted.
        if trouble != CUT_OFF:
            return trouble
        return "shut down" if self.is_shut_down(name) else NO_SPACE if self.is_out_of_space(name) else trouble

    def describe_session_timer(
        self, role: str, name: str, awaited: str, deadline: int, timeout: int
    ) -> tuple[str, int]:
        """The reading of a session's timer at this broker, and the true time of its `deadline`; 0 if that is past."""
        clock = self.world.node(name).clock
        now = self.world.now
        left = deadline - clock.read(now)
        who = f"By its clock, {name}" if clock.wrong else f"{role} {name}"
        part = f"{max(0, timeout - left) // 1_000:,} of" if left >= 0 else "over"
        whose = "its broker" if awaited == name else awaited
        sentence = f"{who} has waited {part} {timeout // 1_000:,} ms for {whose}'s heartbeat."
        return sentence, now + clock.duration(left) if left > 0 else 0

    def by_clock(self, name: str, whose: str = "its") -> str:
        """Words for a timeout that this broker has measured. A clock that jumps or drifts ends it too early."""
        return f" by {whose} clock" if name in self.world.nodes and self.world.nodes[name].clock.wrong else ""

    def short_absence(self, names: Sequence[str]) -> str:
        return super().short_absence(names).replace(NO_SPACE, "out of space")
