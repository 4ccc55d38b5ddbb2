"""What the search has in place of the simulator's node: one server with its timers and its disk."""

from collections.abc import Sequence

from msgspec import Struct

from algorithms.machine import Effect, Save, Send
from nodes.disk import Image
from playground.usercode.hosts.maelstrom.search.steps import WRITES, Write
from playground.usercode.hosts.maelstrom.server import Lives, Server


class Timer(Struct, frozen=True, order=True, gc=False):
    """When a timer may run out, when it would have without a pause, and when it was set (us)."""

    earliest: int
    latest: int
    set_at: int


class Host:
    """A server with its timers and its disk."""

    def __init__(self, lives: Lives) -> None:
        self.lives = lives
        self.name = lives.name
        self.server = Server(lives)
        self.status = self.server.status
        """The server's last status that was checked."""
        self.timers: dict[str, Timer] = {}
        self.disk = Image()
        self.unsynced: list[Write] = []
        self.is_stalled = self.is_fenced = False
        """Whether its disk has stopped syncing, and whether its messages wait for a sync."""
        self.idle_since: int | None = None
        """For a program whose last wake-up was idle: when it last did something."""

    def write(self, write: Write) -> None:
        self.unsynced.append(write)
        if write.sync and self.is_stalled:
            self.is_fenced = True
        elif write.sync:
            self.keep(len(self.unsynced))

    def keep(self, count: int) -> None:
        """Make the first of the unsynced writes durable, and lose the others."""
        for write in self.unsynced[:count]:
            self.disk.do("", write)
        self.unsynced.clear()

    def gaps(self, effects: Sequence[Effect], after_sending: bool) -> range:
        """How many unsynced writes a power loss may spare, to tear this turn.

        It then fails between two changes of the disk, or with `after_sending` between a message and the first change.
        """
        writes = [effect for effect in effects if type(effect) in WRITES]
        before = effects[: effects.index(writes[0])] if writes and after_sending else ()
        sends_first = any(type(effect) is Send for effect in before)
        if len(writes) + sends_first < 2:
            return range(0)
        changes = [
            count
            for count, write in enumerate(writes, len(self.unsynced) + 1)
            if type(write) is not Save or self.disk.cells.get(("", write.cell)) != write.value
        ]
        return range(changes[0] - sends_first, changes[-1]) if changes else range(0)

    def close(self) -> None:
        if self.server.guest is not None:
            self.server.guest.close()

    @property
    def has_data(self) -> bool:
        return bool(self.disk.cells or self.disk.journals or self.unsynced)
