"""What Redis' servers look like now, and when they count as settled."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any

from algorithms.machine import counted
from algorithms.redis_server.machine import DOWN, Replication
from playground.health import Health, Member, ServiceState, Status
from playground.protocols.redis_server.server import RedisServer
from playground.text import lasting, listed

if TYPE_CHECKING:
    from playground.system_api import Running


class RedisState(ServiceState):
    title = "Redis"
    term_noun = "epoch"
    has_leaders = lists_leaders = True
    blocking = ("call",)
    refusals = ("ERR", "WRONGTYPE", "NOSCRIPT", "EXECABORT")

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, RedisServer):
            return None
        view = machine.view()
        return Member(view.role, view.epoch, view.offset, view.role == "primary")

    @classmethod
    def mark(cls, machine: RedisServer) -> object:
        state = machine.replication
        return state is not None and state.is_primary and state.configuration.epoch

    @cached_property
    def replications(self) -> dict[str, Replication]:
        machines = {name: self.world.machine(name, self.service) for name in self.members}
        servers = {name: each.replication for name, each in machines.items() if isinstance(each, RedisServer)}
        return {name: each for name, each in servers.items() if each is not None}

    @property
    def behind(self) -> tuple[str, ...]:
        if (primary := self.replications.get(self.leader)) is None:
            return ()
        end = len(primary.log), primary.log.history_at(len(primary.log))
        logs = ((name, each.log) for name, each in self.replications.items())
        return tuple(name for name, log in logs if (len(log), log.history_at(len(log))) != end)

    @property
    def unsettled(self) -> str:
        if len(self.leaders) != 1:
            return f"there are {len(self.leaders)} primaries"
        return f"{', '.join(self.behind)} did not have the data of {self.leader}" if self.behind else ""

    @property
    def status(self) -> Status:
        servers = self.servers
        primary = self.leader
        if len(primaries := [leader.node for leader in self.leaders if leader.works]) > 1:
            sentence = f"{listed(sorted(primaries), 3)} each act as primary; {primary} has the newest epoch."
            return Status(Health.DEGRADED, "two primaries", sentence)
        orphans = [name for name in self.replications if servers.runs(name) and not servers.hears(name, primary)]
        hopeful = (name for name in orphans if len(servers.reached(name, orphans)) >= self.replications[name].quorum)
        due, heir = servers.first_timer(DOWN, hopeful)
        left = f"{lasting(due - self.world.now)} left" if due > self.world.now else "run out"
        wait = f"{heir} waits to hear a primary, and its timer has {left}."
        if not primary:
            why = "too few replicas are in touch to promote one" if self.settings.failover else "failover is off"
            idle = f"No primary runs, and {why}." if orphans else "No server is running."
            headline = "primary is paused" if self.leaders else "no primary"
            return Status(Health.DOWN, headline, wait if heir else idle, "fail-over" if heir else "", due=due)
        later = [each.node for each in self.timeline.elected if each.term > self.members[primary].term]
        if not heir and later and not servers.runs(later[-1]):
            sentence = f"{primary} acts as primary, but {later[-1]} was promoted in a newer epoch."
            return Status(Health.DEGRADED, "outdated primary", sentence)
        if not heir and (full := servers.full_disks(servers.names)):
            return Status(Health.DEGRADED, "disk full", f"{primary} is the primary; {full}.")
        missing = [name for name in servers.names if not servers.talk(primary, name)]
        if not heir and (count := len(servers) - len(missing) - 1) < (needed := self.settings.min_replicas_to_write):
            sentence = f"{primary} reaches {counted(count, 'replica')}, and needs {needed} to go on taking writes."
            return Status(Health.DEGRADED, "too few replicas", sentence)
        if missing:
            sentence = wait if heir else f"{primary} is the primary; {servers.absence(missing)}."
            return Status(
                Health.DEGRADED, servers.short_absence(missing), sentence, "fail-over" if heir else "", due=due
            )
        rest = " and copies its writes to the replicas" if len(servers.names) > 1 else ", without replicas"
        return Status(Health.OK, "healthy", f"{primary} is the primary{rest}.")


class Settling:
    """Waits until there is exactly one primary, and every replica has had all its writes."""

    def __init__(self, session: Running, service: str) -> None:
        self._timeline = session.timelines[service]

    def look(self) -> str | None:
        return None if self.why_not() else "every server had the primary's data"

    def why_not(self) -> str:
        return self._timeline.state().unsettled
