"""What a primary and its backups look like now, and when they count as settled."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any

from algorithms.machine import counted
from algorithms.primary_backup.machine import PrimaryBackupMachine
from algorithms.primary_backup.view import PrimaryBackupView
from nodes.world import World
from playground.health import Health, Member, ServiceState, Status
from playground.text import lasting, listed

if TYPE_CHECKING:
    from playground.system_api import Running


def views(world: World, service: str) -> dict[str, PrimaryBackupView]:
    """The view of each running server."""
    found = {name: world.view(name, service) for name in world.names}
    return {name: view for name, view in found.items() if isinstance(view, PrimaryBackupView)}


class PrimaryBackupState(ServiceState):
    """Two primaries serve their clients well, and are the worst that can happen."""

    title = "primary-backup"
    term_noun = "epoch"
    has_leaders = True

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, PrimaryBackupMachine):
            return None
        role = "primary" if machine.is_primary else "backup"
        return Member(role, machine.state.epoch, machine.state.version, machine.is_primary)

    @classmethod
    def mark(cls, machine: PrimaryBackupMachine) -> object:
        return machine.is_primary and machine.state.epoch

    @classmethod
    def with_role(cls, members: Mapping[str, Member], role: str) -> tuple[str, ...]:
        """In the order of the nodes: no vote makes one primary newer than another."""
        return tuple(name for name, member in members.items() if member.role == role)

    @cached_property
    def machines(self) -> dict[str, PrimaryBackupMachine]:
        """The servers that take part. A machine that was added later does not."""
        found = {name: self.world.machine(name, self.service) for name in self.members}
        return {
            name: machine
            for name, machine in found.items()
            if isinstance(machine, PrimaryBackupMachine) and machine.takeover_delay
        }

    @property
    def primaries(self) -> list[str]:
        """The primaries that run."""
        return sorted(leader.node for leader in self.leaders if leader.works)

    @property
    def unsettled(self) -> str:
        if len(self.leaders) != 1:
            return f"there are {len(self.leaders)} primaries"
        primary = self.leaders[0].node
        versions = {name: (self.members[name].term, self.members[name].progress) for name in self.machines}
        late = [name for name, version in versions.items() if version != versions[primary]]
        return f"{', '.join(late)} did not have the state of {primary}" if late else ""

    @property
    def status(self) -> Status:
        members = self.machines
        primaries = self.primaries
        if len(primaries) > 1:
            sentence = f"{listed(primaries, 3)} each act as primary, on their own data."
            return Status(Health.DEGRADED, "split brain", sentence)
        primary = primaries[0] if primaries else ""
        orphans = [name for name in members if self.servers.runs(name) and not self.servers.hears(name, primary)]
        due, heir = self.servers.first_timer("takeover", orphans)
        left = f"{lasting(due - self.world.now)} left" if due > self.world.now else "run out"
        wait = f"{heir} waits to hear a primary, and its timer has {left}."
        if not primary:
            sentence = wait if heir else f"No {'primary' if self.members else 'server'} is running."
            headline = "primary is paused" if self.leaders else "no primary"
            return Status(Health.DOWN, headline, sentence, "fail-over" if heir else "", due=due)
        if not heir and (full := self.servers.full_disks(members)):
            return Status(Health.DEGRADED, "disk full", f"{primary} is the primary; {full}.")
        if missing := [name for name in members[primary].others if not self.servers.talk(primary, name)]:
            sentence = wait if heir else f"{primary} is the primary; {self.servers.absence(missing)}."
            headline = self.servers.short_absence(missing)
            return Status(Health.DEGRADED, headline, sentence, "fail-over" if heir else "", due=due)
        if silent := [backup.name for backup in members[primary].view().backups if backup.given_up]:
            sentence = f"{primary} is the primary, and has not heard {listed(silent)} lately."
            return Status(Health.DEGRADED, f"{counted(len(silent), 'backup')} silent", sentence)
        others = members[primary].others
        backups = "backups" if len(others) > 1 else "backup"
        rest = f" and copies its state to the {backups}" if others else ", without backups"
        return Status(Health.OK, "healthy", f"{primary} is the primary{rest}.")


class Settling:
    """Waits until there is exactly one primary, and every server has its state."""

    def __init__(self, session: Running, service: str) -> None:
        self._timeline = session.timelines[service]

    def look(self) -> str | None:
        return None if self.why_not() else "every server had the primary's state"

    def why_not(self) -> str:
        return self._timeline.state().unsettled
