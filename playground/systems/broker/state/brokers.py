"""Which brokers can do their work."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import FetchRequest, Request
from playground.status.servers import CUT_OFF, Servers, hindrance

NO_SPACE = "out of disk space"


class Brokers(Servers):
    """A broker whose full disk has refused a write serves nobody until there is room, so it counts as not running."""

    def runs(self, name: str) -> bool:
        return super().runs(name) and not self.is_out_of_space(name)

    def is_out_of_space(self, name: str) -> bool:
        disk = self.world.nodes[name].disk
        return disk.full and self.service in disk.files and bool(disk.files[self.service].blocked)

    def is_shut_down(self, name: str) -> bool:
        """Such a broker serves no partition, but still votes on the metadata."""
        machine = self.world.machine(name, self.service)
        return isinstance(machine, BrokerMachine) and machine.state.is_shut_down

    def trouble(self, name: str) -> str:
        if (trouble := super().trouble(name)) != CUT_OFF:
            return trouble
        return "shut down" if self.is_shut_down(name) else NO_SPACE if self.is_out_of_space(name) else trouble

    def may_yet_hear(self, listener: str, names: Sequence[str]) -> bool:
        """Whether a request of theirs is under way that may renew a session, so that a countdown would start again."""
        if hindrance(self.world.node(listener)) == "slow":  # Their requests and its own timers wait in its inbox.
            return True
        ways = {(name, listener, self.service) for name in names}
        coming = (it.message for _, it in self.world.in_flight() if (it.source, it.target, it.service) in ways)
        return any(isinstance(each, Request) and not isinstance(each, FetchRequest) for each in coming)

    def by_clock(self, name: str, whose: str = "its") -> str:
        """Words for a timeout that this broker has measured. A clock that jumps or drifts ends it too early."""
        return f" by {whose} clock" if name in self.world.nodes and self.world.nodes[name].clock.wrong else ""

    def short_absence(self, names: Sequence[str]) -> str:
        return super().short_absence(names).replace(NO_SPACE, "out of space")
