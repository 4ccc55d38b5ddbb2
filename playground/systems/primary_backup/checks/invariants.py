"""The rules that a primary and its backups keep even when there are two primaries."""

from collections.abc import Iterator, Mapping
from typing import ClassVar

from algorithms.machine import Received, Send, TimerFired
from algorithms.primary_backup.machine import STATE, PrimaryBackupMachine
from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.observation import Turn
from nodes.world import World
from playground.checks import Derived, Held, ProtocolInvariants, sent, source_of
from playground.systems.primary_backup.checks.checker import Place

SOURCE = "Alsberg and Day 1976"
LOOK = 200_000
"""The least virtual time between two looks at the timers (us)."""


def _has(turn: Turn, state: PrimaryBackupMachine, disk: Held, message: Acknowledgement | StateUpdate) -> str | None:
    saved = disk.cell(STATE)
    if type(saved) is not StateUpdate or (saved.epoch, saved.version) < (message.epoch, message.version):
        return f"that it has version {message.version} of epoch {message.epoch}, but has not synced that version"
    return None


def _answers(turn: Turn, state: PrimaryBackupMachine, disk: Held, response: ClientResponse) -> str | None:
    """An answer to an earlier request may leave while a later write is being synced."""
    is_new = type(turn.event) is Received and type(turn.event.message) is ClientRequest
    return _has(turn, state, disk, state.state) if is_new and response.status == "ok" else None


class Term:
    """What a primary has heard since its takeover."""

    def __init__(self, backups: tuple[str, ...]) -> None:
        self.versions = dict.fromkeys(backups, 0)
        """By backup: the newest version that it has acknowledged."""
        self.heartbeats = 0
        """How many it has sent. The takeover sends the first."""
        self.heard_at = dict.fromkeys(backups, 0)
        """By backup: that number at its last acknowledgement."""
        self.asked: dict[tuple[str, int], list[int]] = {}
        """By client and sequence: the version on which each answer that is still due will rest."""


class PrimaryBackupInvariants(ProtocolInvariants[PrimaryBackupMachine]):
    """A server's state only grows, and is on its disk before anybody hears of it. Answers wait for the backups."""

    machine = PrimaryBackupMachine
    cell = STATE
    claims: ClassVar = {Acknowledgement: _has, StateUpdate: _has, ClientResponse: _answers}

    def __init__(self, world: World, service: str) -> None:
        self._terms: dict[str, Term] = {}
        self._before: dict[str, StateUpdate] = {}
        """By server: its state after its last turn."""
        self._looked_at = 0
        super().__init__(world, service)
        self.receiving = {StateUpdate: self._is_updated, ClientRequest: self._is_asked, Acknowledgement: self._hears}

    def booted(self, name: str, state: PrimaryBackupMachine) -> None:
        self._terms.pop(name, None)
        self._before[name] = state.state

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
        had = self._before[turn.node]
        self._before[turn.node] = now
        if type(turn.event) is TimerFired:
            self._takes_over(turn.node, state, had)
        if turn.event == TimerFired("takeover") and now.epoch <= before[0]:
            self.broken(turn.node, f"takes over without leaving epoch {now.epoch}", SOURCE)
        elif now.order < before:
            self.broken(turn.node, f"goes back to version {now.version} of epoch {now.epoch}", SOURCE)

    def turn(self, turn: Turn, state: PrimaryBackupMachine) -> None:
        if not state.is_primary:
            return
        if state.state.primary != turn.node:
            self.broken(turn.node, f"acts as the primary of epoch {state.state.epoch}, which is not its own", SOURCE)
        if (term := self._terms.get(turn.node)) is None:
            return
        if type(turn.event) is TimerFired:
            term.heartbeats += 1
        for effect in turn.effects if term.asked else ():
            if type(effect) is Send and type(effect.message) is ClientResponse:
                self._responds(turn.node, state, term, effect.message)

    def _is_updated(self, turn: Turn, state: PrimaryBackupMachine, update: StateUpdate) -> None:
        if state.state is update:
            return
        kept = state.state.order
        offered = update.order
        if kept < offered:
            self.broken(turn.node, f"ignores version {update.version} of epoch {update.epoch}", SOURCE)
        elif kept[:2] != offered[:2] and any(sent(turn, Acknowledgement)):
            self.broken(turn.node, f"acknowledges a state of {update.primary} that it does not keep", SOURCE)

    def _takes_over(self, name: str, state: PrimaryBackupMachine, before: StateUpdate) -> None:
        """The next write would hide a loss from an audit, since it makes the state from the state machine."""
        self._terms[name] = Term(state.others)
        if not before.contents == state.state.contents == state.state_machine.contents():
            self.broken(name, "takes over with other keys or sessions than it had as a backup", SOURCE)

    def _is_asked(self, turn: Turn, state: PrimaryBackupMachine, message: ClientRequest) -> None:
        if not state.is_primary:
            if any(response.status != "not_leader" for response in sent(turn, ClientResponse)):
                self.broken(turn.node, "responds to a request, though it is not the primary", SOURCE)
        elif (term := self._terms.get(turn.node)) is not None:
            term.asked.setdefault((message.request.client_id, message.request.sequence), []).append(state.state.version)

    def _hears(self, turn: Turn, state: PrimaryBackupMachine, message: Acknowledgement) -> None:
        if (term := self._terms.get(turn.node)) is not None and message.epoch == state.state.epoch:
            backup = source_of(turn)
            term.heard_at[backup] = term.heartbeats
            if message.version > term.versions[backup]:
                term.versions[backup] = message.version

    def _responds(self, name: str, state: PrimaryBackupMachine, term: Term, response: ClientResponse) -> None:
        """Reads wait too. A backup that was given up counts again as soon as it is heard."""
        request = (response.client_id, response.sequence)
        settings = state.settings
        if request not in term.asked:
            return
        version = term.asked[request].pop(0)
        if not term.asked[request]:
            del term.asked[request]
        for backup, acknowledged in term.versions.items() if settings.replication == "synchronous" else ():
            silence = (term.heartbeats - term.heard_at[backup]) * settings.heartbeat_interval
            if acknowledged < version and silence <= settings.takeover_timeout:
                self.broken(name, f"acknowledges a request without waiting for {backup}", SOURCE)

    def look(self, world: World) -> None:
        """A primary waits for its next heartbeat and a backup for its takeover, and neither for the other."""
        if world.now < self._looked_at + LOOK:
            return
        self._looked_at = world.now
        for name, state in self.states.items():
            running = [timer for service, timer in world.nodes[name].timers if service == self.service]
            needed = ["heartbeat"] if state.is_primary else ["takeover"] if state.takeover_delay else []
            if world.machine(name, self.service) is state and running != needed:
                role = "the primary" if state.is_primary else "a backup"
                self.broken(name, f"is {role}, but its timers are {' and '.join(running) or 'all stopped'}", SOURCE)
