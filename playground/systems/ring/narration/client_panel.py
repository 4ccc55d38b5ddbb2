"""The ring's column in the dashboard's client panel."""

from algorithms import kv
from algorithms.machine import Record
from algorithms.ring.commands import Found
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import placement
from algorithms.ring.versions import Versions, live_values
from playground.system_api import Operation, PanelColumn, Placement, Replica
from playground.systems.ring.checks.translator import plain
from playground.systems.ring.lookup import servers, table


class RingColumn(PanelColumn):
    """A read can return several siblings, and a server can hold a value as a hint for another one."""

    @property
    def _settings(self) -> RingSettings:
        assert isinstance(self.spec.settings, RingSettings), "A ring is set by RingSettings."
        return self.spec.settings

    def values_read(self, outcome: Record) -> tuple[str, ...] | None:
        if not isinstance(outcome, Found):
            return None
        return tuple(kv.text_of(plain(value)) for value in outcome.values)

    def replicas(self) -> list[Replica]:
        replicas = []
        for name, state in servers(self.world, self.spec.name).items():
            replicas += _replicas_in(name, state.storage.get(self.key))
            for target in state.hints.targets():
                if (hint := state.hints.get(target, self.key)) is not None:
                    replicas += _replicas_in(name, hint.versions, "hint")
        return replicas

    def placement(self) -> Placement | None:
        ring = table(self.world, self.spec.name)
        if ring is None:
            return None
        settings = self._settings
        replicas = placement(ring.members, settings).homes(self.key, settings.n)
        future = placement(ring.goal, settings).homes(self.key, settings.n)
        incoming = tuple(name for name in future if name not in replicas)
        outgoing = tuple(name for name in replicas if name not in future)
        return Placement(tuple(replicas), incoming, outgoing)

    def why_acknowledged(self, operation: Operation) -> str:
        if self._settings.sloppy_quorum:
            return "any reachable nodes can store it, with or without a majority (sloppy quorum)"
        return "enough of the key's replicas stored it (write quorum)"

    def why_stale(self) -> str:
        return "the nodes that responded did not have it yet"


def _replicas_in(server: str, versions: Versions, state: str = "") -> list[Replica]:
    return [Replica(server, kv.text_of(plain(value)), state) for value in live_values(versions)]


COLUMN = RingColumn
