"""When the latest episode of a cluster began, and whether it is over. All its services count the same time."""

from collections import deque
from collections.abc import Sequence
from typing import Protocol

from nodes.faults import Calm
from nodes.world import World
from playground.cluster import changes_nothing
from playground.health import SLOW_THRESHOLD
from playground.narration.live.outcome import Account

MOST_ACTIONS = 5
"""So many actions have a row in the table of costs, and a mark in the strips. More marks would hide those."""

REACTION = 300_000
"""So soon after an action, a service may look well only because it has not noticed yet (us)."""


class Participant(Protocol):
    """What an episode needs of a service's monitor."""

    account: Account
    has_recovered: bool

    def open_account(self, at: int) -> None: ...


class Episode:
    """Tell it of each action, and let it `look` whenever a service has been looked at. Times are microseconds."""

    def __init__(self, world: World, services: Sequence[Participant]) -> None:
        self._world = world
        self._services = services
        self.since: int | None = None
        """The instant of its first action; None if the run has had none."""
        self.until: int | None = None
        """When it was over; None while it goes on."""
        self.acted_at = 0
        """The instant of the latest action."""
        self.actions: deque[int] = deque(maxlen=MOST_ACTIONS)
        """The instants of the run's latest actions. Those that no request can tell apart count as one."""
        self.recovers_from: int | None = None
        """That of the latest action after which the services get their time to recover anew. A further fault of a link
        is none, because it may never meet a packet."""

    def note_action(self, at: int, restarts_recovery: bool = True) -> None:
        """Begin an episode, unless one goes on. An action at time 0 begins one only if it leaves a fault in force."""
        self.acted_at = at
        if not self.actions or at - self.actions[-1] >= SLOW_THRESHOLD:
            self.actions.append(at)
        if restarts_recovery:
            self.recovers_from = at
        if at > 0 and (self.since is None or self.until is not None):
            self.since = at
            self.until = None
            for service in self._services:
                service.open_account(at)

    def look(self) -> None:
        """End the episode once all is well, and open it again if trouble such as a lost write shows late."""
        now = self._world.now
        if now == 0:
            self.since = 0 if self._has_faults() else None
        if self.since is None:
            return
        have_recovered = all(service.has_recovered for service in self._services)
        if self.until is not None and (
            not have_recovered or any(service.account.has_grown for service in self._services)
        ):
            self.until = None
            for service in self._services:
                service.account.reopen()
        if self.until is None and have_recovered and now >= self.acted_at + REACTION and not self._has_faults():
            self.until = now
            for service in self._services:
                service.account.close(now)

    def _has_faults(self) -> bool:
        is_stopping = any(node.is_shutting_down for node in self._world.nodes.values())
        return is_stopping or not changes_nothing(Calm(), self._world)
