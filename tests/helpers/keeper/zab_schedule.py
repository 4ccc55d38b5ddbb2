"""Zab under a schedule. The servers check the laws themselves."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.zxid import Zxid
from algorithms.machine import (
    Append,
    Asked,
    Save,
    Torn,
    Trim,
)
from helpers.keeper.zab_carrier import Carrier, Write
from helpers.keeper.zab_laws import Laws, holds
from helpers.schedules import SERVICE, ScheduledWorld, Server


class Schedule(ScheduledWorld):
    """Runs one schedule with `servers` voters and then `observers`."""

    tick = 2_000
    rare_timers = ("zab silence", "zab limit")
    repeats_own_messages = False

    def __init__(self, servers: int = 3, observers: int = 0, **settings: object) -> None:
        self.names = tuple(f"n{number}" for number in range(1, servers + observers + 1))
        self.voters = self.names[:servers]
        self.laws = Laws(servers // 2 + 1, self.holders)
        known = {"snap_count": 6, "keep_transactions": 2, "observers": self.names[servers:], **settings}
        make = partial(Carrier, ensemble=self.names, settings=KeeperSettings(**known), laws=self.laws)
        super().__init__(self.names, make)

    def holders(self, zxid: Zxid) -> list[str]:
        """The voters that would still have a transaction after a power loss."""
        return [name for name in self.voters if holds(self.by_name[name].disk, SERVICE, zxid)]

    def step(self, action: int, server: Server, choice: int) -> None:
        """Mostly messages arrive and disks sync; everything else is rarer."""
        if action < 165:
            self.deliver(choice, keep=action % 16 == 0)
        elif action < 220:
            self.sync(server)
        elif action < 240:
            self.fire(server, choice)
        elif action < 252:
            self.request(server)
        elif action < 253:
            self.lose(choice)
        elif action < 255:
            self.crash(server, after_a_power_loss(server.unsynced, choice) if choice % 3 else server.unsynced)
        else:
            self.split(choice)

    def timer_to_fire(self, timers: Sequence[str], choice: int) -> str | None:
        timer = timers[choice // 7 % len(timers)]
        return timer if timer not in self.rare_timers or choice % 32 == 0 else None

    def request(self, server: Server) -> None:
        self.requests += 1
        self.turn(server, Asked(self.requests, Write(self.requests)))


def after_a_power_loss(writes: list[Save | Append | Trim], choice: int) -> list[Save | Append | Trim]:
    """Only the first few of the unsynced writes survive, and the record after them may be torn."""
    whole = choice % (len(writes) + 1)
    torn = writes[whole] if whole < len(writes) else None
    if isinstance(torn, Append) and torn.records and choice % 2:
        return [*writes[:whole], Append(torn.journal, torn.index, (Torn(),))]
    return writes[:whole]
