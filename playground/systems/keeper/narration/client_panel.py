"""The keeper's column in the dashboard's client panel."""

from algorithms.keeper.commands import Create, GetData, SetData
from algorithms.keeper.errors import Error
from algorithms.keeper.tree.paths import why_not
from algorithms.machine import Failed, Record
from playground.language import write_key, write_place
from playground.model import Ask
from playground.system_api import Acks, Operation, PanelColumn, Replica
from playground.systems.keeper.lookup import servers


class KeeperColumn(PanelColumn):
    """The key is a znode. The first write creates it, and a read before that fails with NONODE."""

    needs_majority = True

    @property
    def _path(self) -> str:
        return f"/{self.key}"

    def write_command(self, value: str, acks: Acks) -> str:
        verb = "set" if self.replicas() else "create"
        return f"{verb} {self._path} {write_key(value)}"

    def read_command(self) -> str:
        return f"get {self._path}"

    def operation(self, ask: Ask) -> Operation | None:
        match ask.request:
            case Create(path, data) | SetData(path, data) if path == self._path:
                return Operation(data)
            case GetData(path) if path == self._path:
                return Operation()
            case _:
                return None

    def values_read(self, outcome: Record) -> tuple[str, ...] | None:
        if isinstance(outcome, Failed) and outcome.reason.startswith(Error.NONODE.name):
            return ()
        return super().values_read(outcome)

    def replicas(self) -> list[Replica]:
        znodes = {name: state.tree.get(self._path) for name, state in servers(self.world, self.spec.name).items()}
        return [Replica(name, znode.data) for name, znode in znodes.items() if znode is not None]

    def why_unusable(self) -> str:
        if "/" in self.key or why_not(self._path):
            return "it is not a valid name for a znode"
        if write_place(self._path) != self._path:
            return "a path in a command cannot have spaces, quotes or unpaired brackets, or end with , or ;"
        return ""

    def why_acknowledged(self, operation: Operation) -> str:
        return "a majority of the servers stored it"

    def why_stale(self) -> str:
        return "each server serves reads from its own replica, without contacting the leader"

    why_empty = why_stale


COLUMN = KeeperColumn
