"""The rules that a primary and its backups keep even when there are two primaries."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import ClassVar

from algorithms.machine import Received, TimerFired
from algorithms.primary_backup.machine import STATE, PrimaryBackupMachine
from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.observation import Turn
from playground.checks.invariants import Derived, Held, ProtocolInvariants, sent
from playground.systems.primary_backup.checks import Place

SOURCE = "Alsberg and Day 1976"


def _has(turn: Turn, state: PrimaryBackupMachine, disk: Held, message: Acknowledgement | StateUpdate) -> str | None:
    saved = disk.cell(STATE)
    if type(saved) is not StateUpdate or (saved.epoch, saved.version) < (message.epoch, message.version):
        return f"that it has version {message.version} of epoch {message.epoch}, but has not synced that version"
    return None


def _answers(turn: Turn, state: PrimaryBackupMachine, disk: Held, response: ClientResponse) -> str | None:
    """An answer to an earlier request may leave while a later write is being synced."""
    is_new = type(turn.event) is Received and type(turn.event.message) is ClientRequest
    return _has(turn, state, disk, state.state) if is_new and response.status == "ok" else None


class PrimaryBackupInvariants(ProtocolInvariants[PrimaryBackupMachine]):
    """A server's state only grows, and is on its disk before anybody hears of it."""

    machine = PrimaryBackupMachine
    cell = STATE
    claims: ClassVar = {Acknowledgement: _has, StateUpdate: _has, ClientResponse: _answers}

    def state_of(self, machine: PrimaryBackupMachine) -> PrimaryBackupMachine:
        return machine

    def promised(self, state: PrimaryBackupMachine) -> Place:
        return state.state.order

    def promise_in(self, saved: StateUpdate) -> object:
        return saved.order

    def persistent(self, state: PrimaryBackupMachine) -> Mapping[str, object]:
        return {"state": state.state}

    def derived(self, state: PrimaryBackupMachine) -> Iterator[Derived]:
        if state.is_primary:
            yield Derived("state for the backups", state.state.contents, state.state_machine.contents())

    def promise_changed(self, turn: Turn, state: PrimaryBackupMachine, before: Place) -> None:
        now = state.state
        if type(turn.event) is Received and type(turn.event.message) is ClientRequest:
            self._applied(turn, state)
        if turn.event == TimerFired("takeover") and now.epoch <= before[0]:
            self.broken(turn.node, f"takes over without leaving epoch {now.epoch}", SOURCE)
        elif now.order < before:
            self.broken(turn.node, f"goes back to version {now.version} of epoch {now.epoch}", SOURCE)

    def turn(self, turn: Turn, state: PrimaryBackupMachine) -> None:
        if state.is_primary and state.state.primary != turn.node:
            self.broken(turn.node, f"acts as the primary of epoch {state.state.epoch}, which is not its own", SOURCE)

    def _applied(self, turn: Turn, state: PrimaryBackupMachine) -> None:
        """No backup can have a write in the turn that makes it."""
        heard = [name for name, each in state.backups.items() if not each.silent]
        if heard and state.settings.replication == "synchronous" and any(sent(turn, ClientResponse)):
            self.broken(turn.node, f"acknowledges a write without waiting for {heard[0]}", SOURCE)
