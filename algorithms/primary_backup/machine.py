"""One server: as the primary it copies its state to the backups, as a backup it takes over when it hears nothing.

One rule decides between two states: the greater one is kept (`StateUpdate.order`), whatever has been acknowledged. It
brings a backup up to date, makes one of two primaries give way, and loses the writes that only that one had.

The timers are a backup's `takeover` and a primary's `heartbeat`.
"""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

from algorithms import kv
from algorithms.listing import ListKeys, page_of_keys
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Explaining,
    Failed,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from algorithms.primary_backup import rules
from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from algorithms.primary_backup.settings import PrimaryBackupSettings
from algorithms.primary_backup.view import BackupView, PrimaryBackupView
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse
from algorithms.replicated.state_machine import Applied, StateMachine

MAX_SESSIONS = 1_000
"""Client sessions that are kept; the least recently used one expires first."""
STATE = "state"
"""The cell on disk that holds the newest `StateUpdate`."""


class Backup:
    """What a primary knows of one backup."""

    __slots__ = ("silent", "version")

    def __init__(self) -> None:
        self.version = 0
        """The newest it has acknowledged in this epoch."""
        self.silent = 0
        """Heartbeats since its last acknowledgement."""


class Waiting(NamedTuple):
    """A response that must not leave before the backups have this version."""

    version: int
    client: str
    response: ClientResponse


class PrimaryBackupMachine(Explaining):
    """One of `servers`. A server that is not among them never takes over, and nobody sends it anything."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: PrimaryBackupSettings) -> None:
        self.name = name
        self.settings = settings
        self.others = tuple(server for server in servers if server != name)
        self.takeover_delay = settings.takeover_timeout * (servers.index(name) + 1) if name in servers else 0
        """How long it waits for a heartbeat; 0 is for ever."""
        self.state = StateUpdate()
        """The newest that it has made as the primary, or received as a backup. It is on disk, too."""
        self.is_primary = False
        # The rest is the primary's.
        self.state_machine = StateMachine(MAX_SESSIONS)
        self.backups: dict[str, Backup] = {}
        self.waiting: deque[Waiting] = deque()
        self.effects: list[Effect] = []

    def handle(self, event: Event, now: int) -> list[Effect]:
        """One turn. It never asks what time it is: silence is measured by timers."""
        self.effects = []
        match event:
            case Received(source, message):
                self._receive(source, message)
            case TimerFired("heartbeat"):
                self._heartbeat()
            case TimerFired("takeover"):
                self._take_over()
            case Started(saved):
                self._boot(saved)
            case Asked(request_id):
                self.effects.append(Answer(request_id, Failed("a server takes requests as messages")))
            case _:
                raise AssertionError(f"a server of a primary and its backups has no {event}")
        return self.effects

    def _receive(self, source: str, message: Record) -> None:
        match message:
            case StateUpdate():
                self._state_update(source, message)
            case Acknowledgement(epoch, version):
                self._acknowledgement(source, epoch, version)
            case ClientRequest(request):
                self._client_request(source, request)
            case ListKeys():
                self.effects.append(
                    Send(source, page_of_keys(message, (pair.key for pair in self.state.contents.store.pairs)))
                )
            case _:
                raise AssertionError(f"{source} sent {message}, which is for another system")

    # ------------------------------------------------------------ backups

    def _boot(self, saved: Saved) -> None:
        """A server that was the primary boots as a backup, too: another one may have taken over."""
        state = saved.cell(STATE)
        if isinstance(state, StateUpdate):
            self.state = state
        self._wait_for_heartbeat()

    def _wait_for_heartbeat(self) -> None:
        if self.takeover_delay:
            self.effects.append(SetTimer("takeover", self.takeover_delay, self.takeover_delay))

    def _state_update(self, source: str, update: StateUpdate) -> None:
        """A primary lives, and this is its state.

        A smaller state comes from a primary that does not know yet that it has been replaced, or was overtaken on its
        way. It is no sign of life.
        """
        if update.order < self.state.order:
            return
        if self.is_primary:
            self._give_way(update)
        if update.order > self.state.order:
            self._save(update)
        self.effects.append(Send(source, Acknowledgement(update.epoch, update.version)))
        self._wait_for_heartbeat()

    def _take_over(self) -> None:
        """The primary is silent, so it is taken for dead.

        That is the flaw: a cut link is silent, too, and then there are two primaries. Raft and Paxos ask a majority
        before they act, and there are never two majorities.
        """
        silent = self.state.primary if self.state.primary != self.name else ""
        rule = rules.TAKE_OVER if silent else rules.TAKE_OVER_FROM_NOBODY
        epoch = self.state.epoch + 1
        self.explain(rule, epoch=epoch, primary=silent, milliseconds=self.takeover_delay // 1_000)
        self.is_primary = True
        self.state_machine.restore(self.state.contents)
        self.backups = {name: Backup() for name in self.others}
        self._save(StateUpdate(epoch, self.name, self.state.version, self.state.contents))
        self._heartbeat()

    # ------------------------------------------------------------ the primary

    def _heartbeat(self) -> None:
        """Show the backups that the primary lives, and bring up to date those that have missed something."""
        self.effects.append(SetTimer("heartbeat", self.settings.heartbeat_interval, self.settings.heartbeat_interval))
        for name, backup in self.backups.items():
            given_up = self._is_given_up(backup)
            backup.silent += 1
            if self._is_given_up(backup) and not given_up:
                self.explain(rules.GIVE_UP, backup=name)
        self._replicate()
        self._acknowledge()

    def _is_given_up(self, backup: Backup) -> bool:
        return backup.silent * self.settings.heartbeat_interval > self.settings.takeover_timeout

    def _replicate(self) -> None:
        self.effects += [Send(name, self.state) for name in self.others]

    def _give_way(self, update: StateUpdate) -> None:
        """Of two primaries, the one with the smaller state becomes a backup of the other.

        The clients of `waiting` hear nothing: the other primary may have what they asked for, or not.
        """
        self.explain(rules.GIVE_WAY, primary=update.primary, epoch=update.epoch)
        self.is_primary = False
        self.waiting.clear()
        self.effects.append(CancelTimer("heartbeat"))

    def _client_request(self, client: str, request: ClientCommand) -> None:
        """Only the primary answers. It applies a command at once, and a command that is sent again only once."""
        if not self.is_primary:
            hint = self.state.primary if self.state.primary not in ("", self.name) else None
            response = ClientResponse(request.sequence, "not_leader", None, hint, client_id=request.client_id)
            self.effects.append(Send(client, response))
            return
        applied = self._apply(request)
        if applied.status != "over":
            response = ClientResponse(request.sequence, applied.status, applied.value, client_id=request.client_id)
            self.waiting.append(Waiting(self.state.version, client, response))
            self._acknowledge()

    def _apply(self, request: ClientCommand) -> Applied:
        if isinstance(request.command, kv.Get):
            return Applied("ok", self.state_machine.store.apply(request.command))
        version = self.state.version + 1
        applied = self.state_machine.apply(request, version)
        self._save(StateUpdate(self.state.epoch, self.name, version, self.state_machine.contents()))
        if self.settings.replication == "synchronous":
            self._replicate()
        return applied

    def _acknowledgement(self, source: str, epoch: int, version: int) -> None:
        if self.is_primary and epoch == self.state.epoch:
            backup = self.backups[source]
            backup.version = max(version, backup.version)
            backup.silent = 0
            self._acknowledge()

    def _acknowledge(self) -> None:
        """Answer the requests whose state is where it has to be: on the primary's disk and, if replication is
        synchronous, on that of every backup that is not given up. Reads wait as well, since what they have seen could
        still be lost with the primary."""
        safe = self.state.version
        if self.settings.replication == "synchronous":
            heard = [backup.version for backup in self.backups.values() if not self._is_given_up(backup)]
            safe = min(heard, default=safe)
        while self.waiting and self.waiting[0].version <= safe:
            _, client, response = self.waiting.popleft()
            self.effects.append(Send(client, response))

    # ------------------------------------------------------------ acting, and being looked at

    def _save(self, state: StateUpdate) -> None:
        """Keep the new state. Whatever is sent after it waits for the disk."""
        self.state = state
        self.effects.append(Save(STATE, state))

    def view(self) -> PrimaryBackupView:
        """The machine's picture for onlookers."""
        backups = self.backups.items() if self.is_primary else ()
        return PrimaryBackupView(
            self.name,
            "primary" if self.is_primary else "backup",
            self.state.epoch,
            self.state.primary,
            self.state.version,
            len(self.waiting),
            tuple(BackupView(name, backup.version, self._is_given_up(backup)) for name, backup in backups),
            self.state.contents.store,
        )
