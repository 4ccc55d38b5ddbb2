"""`SYSTEM`: how the playground builds, asks, inspects, checks and disturbs primary-backup replication."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, get_args

from algorithms import kv
from algorithms.machine import Record
from algorithms.primary_backup import PrimaryBackupMachine, PrimaryBackupSettings
from algorithms.primary_backup.messages import Message, StateUpdate
from nodes.node import Factory
from nodes.world import World
from playground.checks import INVARIANTS, HistoryRecorder
from playground.system_api import Checker, Checking, FaultModel, Inspection, Messaging, Requests, System, Workloads
from playground.systems.primary_backup.checks.checker import GUARANTEES, PrimaryBackupChecker
from playground.systems.primary_backup.checks.invariants import PrimaryBackupInvariants
from playground.systems.primary_backup.state import PrimaryBackupState, Settling, views
from playground.systems.primary_backup.story import PrimaryBackupLog, PrimaryBackupNarrator
from playground.systems.replicated import LogMachines, OneCopy

if TYPE_CHECKING:
    from playground.model import ServiceSpec


class PrimaryBackupMachines(LogMachines):
    settings = PrimaryBackupSettings
    variables = ()  # Nobody votes.

    def server(self, name: str, nodes: tuple[str, ...], settings: PrimaryBackupSettings) -> Factory:
        return partial(PrimaryBackupMachine, name, nodes, settings)


class PrimaryBackupRequests(Requests):
    verbs = ("put", "get", "cas", "append")


class PrimaryBackupMessaging(Messaging):
    sayings = "playground.systems.primary_backup.speech"
    types = get_args(Message)
    log = PrimaryBackupLog

    def term_of(self, message: Record) -> int | None:
        """The epoch. Two primaries may have begun the same one."""
        return message.epoch if isinstance(message, StateUpdate) else None


class PrimaryBackupInspection(Inspection):
    roles = ("primary", "backup")
    state = PrimaryBackupState
    narrator = PrimaryBackupNarrator

    def status(self, world: World, service: str) -> tuple[str, ...]:
        return tuple(
            f"{name}: {view.role}, version {view.version} of epoch {view.epoch}"
            for name, view in views(world, service).items()
        )

    def keys(self, world: World, service: str) -> tuple[str, ...]:
        return tuple(pair.key for view in views(world, service).values() for pair in view.store.pairs)

    def value(self, world: World, service: str, key: str, node: str | None) -> kv.Value:
        """The value on the server with the newest state."""
        asked = [view for name, view in views(world, service).items() if node in (None, name)]
        newest = max(asked, key=lambda view: (view.epoch, view.version), default=None)
        return next((pair.value for pair in newest.store.pairs if pair.key == key), None) if newest else None


class PrimaryBackupFaultModel(FaultModel):
    def has_recovered(self, world: World, service: str) -> bool:
        """There is one primary, and it waits for all of its backups."""
        primaries = [view for view in views(world, service).values() if view.role == "primary"]
        return len(primaries) == 1 and not any(backup.given_up for backup in primaries[0].backups)


class PrimaryBackupChecking(Checking):
    names = (*GUARANTEES, INVARIANTS)
    models = "playground.systems.primary_backup.checks.models"
    planted_bugs = "playground.systems.primary_backup.checks.planted_bugs"
    watcher = staticmethod(partial(PrimaryBackupChecker, live=True))
    settling = staticmethod(Settling)

    def checkers(
        self, world: World, service: ServiceSpec, clients: tuple[str, ...], history: HistoryRecorder
    ) -> tuple[Checker, ...]:
        return PrimaryBackupChecker(world, service.name), OneCopy(history), PrimaryBackupInvariants(world, service.name)


SYSTEM = System(
    name="primary_backup",
    guarantee="linearizable as long as silence means a crash; each side of a cut serves every key",
    machines=PrimaryBackupMachines(),
    requests=PrimaryBackupRequests(),
    workloads=Workloads(),
    messaging=PrimaryBackupMessaging(),
    inspection=PrimaryBackupInspection(),
    checking=PrimaryBackupChecking(),
    fault_model=PrimaryBackupFaultModel(),
    following="playground.systems.primary_backup.following",
    adapter="playground.protocols.redis.on_log",
)
