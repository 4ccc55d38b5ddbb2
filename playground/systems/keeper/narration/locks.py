"""Records when clients believed that they held a lock, and summarizes that in a report's row "locks".

The leadership of an election counts as a lock, because it is the same recipe. Times are microseconds of true time.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from operator import attrgetter

from algorithms.keeper.client.state import Client
from algorithms.keeper.recipes.lock import LockRecipe
from algorithms.machine import counted
from nodes.world import World
from playground.health import SummaryValue
from playground.io import visible
from playground.record import instant
from playground.systems.keeper.lookup import client_of
from playground.text import lasting

LABEL = "locks"
MAX_TEXT = 24
"""The maximum length of the row's text, without its details."""


@dataclass(eq=False)
class Tenure:
    """An interval in which a client believed that it held a lock."""

    client: str
    recipe: LockRecipe
    session_id: int
    since: int
    until: int | None = None
    suspended_at: int | None = None
    """When the client last lost its connection, from which time on it knew that its lock was in doubt."""
    reconnected_at: int | None = None
    """When that suspension ended with the session intact."""
    expired_at: int | None = None
    """When the servers expired the session, of which the client may be unaware."""
    saw_expiry: bool = False
    has_stopped: bool = False
    """Whether the interval ended with the client's process."""
    successor: Tenure | None = None

    @property
    def lock(self) -> tuple[str, str]:
        """The recipe's name and path."""
        return self.recipe.name, self.recipe.path

    @property
    def is_lost(self) -> bool:
        """Whether the lock was taken from its holder, instead of being released."""
        return self.expired_at is not None or self.saw_expiry or self.has_stopped

    @property
    def is_suspended(self) -> bool:
        return self.suspended_at is not None and self.reconnected_at is None


class LockHistory:
    """The locks of one service as its clients saw them. Of ended tenures, it keeps only totals and examples."""

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self.active: list[Tenure] = []
        self.acquired = 0
        self.handovers = 0
        """How often an exclusive lock was acquired by another client than its previous holder."""
        self.lost = 0
        self.most_holders = 0
        """The most clients that believed they held one lock, while that was more than the lock permits."""
        self.has_real_clients = False
        """Whether programs use the service through a gateway. Their recipes are not visible."""
        self.examples: dict[str, Tenure] = {}
        """The first tenure to which each of these happened: `overlap`, `loss`, `handover` and `suspension`."""
        self._latest: dict[tuple[str, str], Tenure] = {}
        """The tenure with the highest fencing token of each exclusive lock."""
        self._overlap_since: int | None = None
        self._past_overlap = 0
        self._fault_at: int | None = None

    @property
    def is_overlapping(self) -> bool:
        """Whether more clients believe that they hold some lock than it permits."""
        return self._overlap_since is not None

    def overlap(self, now: int) -> int:
        """Return the total time for which `is_overlapping` was true."""
        if self._overlap_since is None:
            return self._past_overlap
        return self._past_overlap + now - self._overlap_since

    def note_fault(self, at: int) -> None:
        """Remember a fault. It is observed before it takes effect, so `end_stopped_clients` must follow later."""
        self._fault_at = at

    def end_stopped_clients(self) -> None:
        """End the tenures of the clients that the last fault has stopped."""
        at = self._fault_at
        if at is None:
            return
        self._fault_at = None
        for tenure in list(self.active):
            machine = client_of(self._world, tenure.client, self._service)
            if machine is None or machine.state is not tenure.recipe.client:
                self._note_loss(tenure)
                tenure.has_stopped = True
                self._end(tenure, at)

    def note_expiry(self, session_id: int, at: int) -> None:
        """Record that the servers have expired a session."""
        for tenure in self.active:
            if tenure.session_id == session_id:
                self._note_loss(tenure)
                tenure.expired_at = at

    def read_client(self, name: str, at: int) -> None:
        """Update the tenures of a client that has just handled an event."""
        machine = client_of(self._world, name, self._service)
        if machine is None:
            self.has_real_clients = True
            return
        client = machine.state
        if not client.recipes and not self.active:
            return

        recipes = client.recipes.values()
        held = [recipe for recipe in recipes if isinstance(recipe, LockRecipe) and recipe.state == recipe.inside]
        for tenure in [tenure for tenure in self.active if tenure.client == name]:
            if tenure.recipe in held:
                held.remove(tenure.recipe)
                self._read_connection(tenure, client, at)
                continue
            was_in_doubt = tenure.is_suspended or tenure.expired_at is not None
            if was_in_doubt and client.session_id != tenure.session_id:
                self._note_loss(tenure)
                tenure.saw_expiry = True
            self._end(tenure, at)
        for recipe in held:
            self._start(Tenure(name, recipe, client.session_id, at))

    def _read_connection(self, tenure: Tenure, client: Client, at: int) -> None:
        is_connected = client.status == "connected"  # A read-only server does not keep a session alive.
        if is_connected and tenure.is_suspended:
            tenure.reconnected_at = at
        elif not is_connected and not tenure.is_suspended:
            tenure.suspended_at = at
            tenure.reconnected_at = None
            self.examples.setdefault("suspension", tenure)

    def _note_loss(self, tenure: Tenure) -> None:
        if not tenure.is_lost:
            self.lost += 1
            self.examples.setdefault("loss", tenure)

    def _start(self, tenure: Tenure) -> None:
        self.acquired += 1
        self.active.append(tenure)
        self._update_overlap(tenure.since)
        if tenure.recipe.shared or tenure.recipe.permits > 1:
            return
        previous = self._latest.get(tenure.lock)
        if previous is not None and previous.recipe.token > tenure.recipe.token:
            return  # A paused client receives its grant after the lock has already passed on.
        self._latest[tenure.lock] = tenure
        if previous is not None and previous.client != tenure.client:
            self.handovers += 1
            previous.successor = replace(tenure)  # A copy has no successor, so the history keeps no chain of tenures.
            self.examples.setdefault("handover", previous)

    def _end(self, tenure: Tenure, at: int) -> None:
        tenure.until = at
        self.active.remove(tenure)
        self._update_overlap(at)

    def _update_overlap(self, at: int) -> None:
        self._past_overlap = self.overlap(at)
        self._overlap_since = None
        for tenure in self.active:
            holders = [other for other in self.active if other.lock == tenure.lock]
            are_readers = all(holder.recipe.shared for holder in holders)
            if not are_readers and len(holders) > min(holder.recipe.permits for holder in holders):
                self._overlap_since = at
                self.most_holders = max(self.most_holders, len(holders))
                self.examples.setdefault("overlap", min(holders, key=attrgetter("recipe.token")))


def locks_row(history: LockHistory, now: int) -> SummaryValue:
    """Summarize the locks of a run. The details describe the first instance of the worst thing that happened."""
    history.end_stopped_clients()
    examples = history.examples
    if history.most_holders:
        duration = lasting(history.overlap(now))
        text = f"{history.most_holders} holders for {duration}"
        details = tuple(_events(examples["overlap"]))
        if history.is_overlapping:
            details = ("ongoing at the end", *details)
        headline = f"For {duration}, {history.most_holders} clients believed that they held the same lock."
        return SummaryValue(LABEL, text, history.most_holders, details, headline=headline)
    if history.lost:
        details = (*_events(examples["loss"]), "no concurrent holders")
        return SummaryValue(LABEL, f"{history.lost:,} lost", history.lost, details)
    if history.handovers:
        events = _events(examples["handover"]) if history.handovers == 1 else ()
        details = (*events, "no concurrent holders")
        return SummaryValue(LABEL, counted(history.handovers, "handover"), history.handovers, details)
    if not history.acquired:
        return SummaryValue(LABEL, "not measured") if history.has_real_clients else SummaryValue(LABEL, "none held", 0)

    details = tuple(_events(examples["suspension"])) if "suspension" in examples else ()
    if history.acquired > 1 or not history.active:
        return SummaryValue(LABEL, f"{history.acquired:,} acquired, 0 lost", history.acquired, details)
    tenure = history.active[0]
    holding = f"{tenure.client} holds {visible(tenure.recipe.path)}"
    text = f"{holding} throughout"
    if len(text) <= MAX_TEXT:
        return SummaryValue(LABEL, text, details=details)
    return SummaryValue(LABEL, "1 held throughout", 1, (holding, *details))


def _events(tenure: Tenure) -> Iterator[str]:
    """Describe how a tenure ended, and when its client learned that the lock was in doubt."""
    client = tenure.client
    path = visible(tenure.recipe.path)
    if successor := tenure.successor:
        yield f"{path} passes from {client} to {successor.client} at {instant(successor.since)}"
    elif tenure.expired_at is not None:
        yield f"{client} loses {path} at {instant(tenure.expired_at)}"

    if tenure.suspended_at is not None:
        yield f"{client} sees its connection suspended at {instant(tenure.suspended_at)}"
    if tenure.reconnected_at is not None:
        yield f"{client} reconnects at {instant(tenure.reconnected_at)}"

    if tenure.until is None:
        if tenure.expired_at is not None:
            yield f"{client} has not seen its session expire"
    elif tenure.saw_expiry:
        yield f"{client} sees its session expire at {instant(tenure.until)}"
    elif tenure.has_stopped:
        yield f"{client} stops at {instant(tenure.until)} while holding {path}"
