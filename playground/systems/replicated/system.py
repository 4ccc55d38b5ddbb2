"""What Raft and Multi-Paxos have in common as systems of the playground: a store on a replicated log, and its clients.

Nothing here depends on the consensus algorithm.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.client import LogClient, SetEndpoints
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ChangeConfiguration, ClientCommand, NoOp, TransferLeadership
from nodes.node import Factory
from nodes.world import World
from playground.checks.calls import client_of
from playground.io.errors import BadInput
from playground.io.ranges import SOME, TIME_OR_NONE, Ranges
from playground.session.language.names import no_such
from playground.session.language.values import Ask, Named, Reach, names_in
from playground.session.plugin.inspection import Farewell
from playground.session.plugin.machines import VOTERS, Variable
from playground.session.plugin.registry import system_of
from playground.session.plugin.system import (
    AtServer,
    Checking,
    Demo,
    FaultModel,
    Inspection,
    Machines,
    Requests,
    System,
    Welcome,
    Workloads,
)
from playground.session.workload import KvWorkload
from playground.status.timeline import Timeline
from playground.status.words import they
from playground.systems.replicated.faults import LogFaults
from playground.systems.replicated.language.verbs import Endpoints, Members, Transfer
from playground.systems.replicated.lookup import log_views, survivor, value
from playground.systems.replicated.state import LogSettling
from playground.systems.servers.language.verbs import ShutDown, terminate

if TYPE_CHECKING:
    from playground.io.tables import Table
    from playground.session.plugin.running import Running
    from playground.session.spec import PresetSpec, ServiceSpec


VERBS = ("put", "get", "cas", "append", "transfer", "members", "endpoints", "shut down")

RANGES: Ranges = {
    **dict.fromkeys(("max_batch", "snapshot_chunk", "max_sessions"), SOME),
    "lease_drift_bound": TIME_OR_NONE,
}
"""The ranges of the settings common to all servers of replicated logs."""
CLIENT_RANGES: Ranges = dict.fromkeys(("backoff_shortest", "backoff_longest"), TIME_OR_NONE)
"""The ranges of the clients' settings."""
DEMO = KvWorkload(keys=3, start=500_000)


def preset_entries(preset: PresetSpec) -> Iterator[tuple[int, int, ClientCommand | NoOp]]:
    """Index, term and payload of each entry. Every command has a session of its own. Raises BadInput."""
    for index, its_term, command in preset.entries():
        if command is None:
            yield index, its_term, NoOp()
        elif isinstance(command, kv.Put | kv.CompareAndSet | kv.Append):
            yield index, its_term, ClientCommand(f"preset.{its_term}.{index}", 1, 1, command)
        else:
            raise BadInput(f"command {index} cannot be in a log; use put, cas, append, or an empty text for a no-op")


def check_election_timeout(table: Table, shortest: int, longest: int) -> None:
    """Raise BadInput if the range from `shortest` to `longest` is empty."""
    if longest < shortest:
        raise table.wrong("election_timeout_longest", "the longest election timeout cannot be below the shortest")


class LogMachines(Machines):
    """The clients of a replicated log. A subclass adds the server."""

    client_settings = LogClientSettings
    client_ranges = CLIENT_RANGES
    variables: tuple[Variable, ...] = (VOTERS,)

    def client(self, name: str, nodes: tuple[str, ...], settings: LogClientSettings) -> Factory:
        return partial(LogClient, name, nodes, settings)

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        if not isinstance(settings, LogClientSettings):
            return
        if settings.stick_to not in (None, *nodes):
            name = settings.stick_to or ""
            raise table.wrong("stick_to", no_such("node", name, nodes, nodes))
        if settings.backoff_longest < settings.backoff_shortest:
            raise table.wrong("backoff_longest", "the longest back-off cannot be below the shortest")


class LogRequests(Requests):
    verbs = VERBS
    tolerates_resizing = True

    def refusal(self, ask: Ask, service: str) -> str:
        quorums = f"{service} has no --n, --r and --w: a majority of its voters takes part in everything"
        return super().refusal(ask, service) or (quorums if ask.reach != Reach() else "")

    def request(self, ask: Ask, session: Running) -> Record:
        """A client numbers administrators' requests itself, so they come without a number."""
        match ask.request:
            case Transfer(Named(target)):
                return TransferLeadership(0, target)
            case Endpoints(servers):
                return SetEndpoints(names_in(servers))
            case ShutDown():
                return terminate(ask.request)
            case Members(voters, force):
                names = tuple(sorted(names_in(voters)))
                change = ChangeConfiguration(0, names, force=force)
                node = survivor(session.world, ask.service or "", names) if force else None
                return change if node is None else AtServer(node, change)
            case kv.Put() | kv.Get() | kv.CompareAndSet() | kv.Append():
                return ask.request
            case _:
                raise AssertionError(f"{ask} has not been resolved for a replicated log.")


class LogInspection(Inspection):
    """`title` is the algorithm's name in sentences."""

    value = staticmethod(value)

    def __init__(self, title: str) -> None:
        self._title = title

    def in_role(self, world: World, service: str, role: str) -> tuple[str, ...]:
        """The view of any replicated log has a role and a term, so this serves one without a `state` too."""
        return self.state.with_role(self.state.members_in(world, service), role)

    def term(self, world: World, service: str, node: str) -> int | None:
        return self._member(world, service, node).term

    def keys(self, world: World, service: str) -> Iterable[str]:
        return (pair.key for view in log_views(world, service).values() for pair in view.store.pairs)

    def welcome(self, world: World, service: str, node: str) -> Welcome:
        return welcome(self._title, world, service, node)

    def left_outside(
        self, world: World, service: str, added: Collection[str], removed: Collection[str]
    ) -> tuple[str, str]:
        voters = _voters(world, service)
        outside = [name for name in added if name not in voters]
        if not (voters and outside):
            return "", ""
        clause = f"{they(outside, 'was added but is not a voter', 'were added but are not voters')} in {self._title}"
        members = (name for name in (*voters, *outside) if name not in removed)
        return clause, f"{service}: members {' '.join(members)}"

    def farewell(self, world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
        """No vote is taken unasked, just as none is given."""
        if node not in (voters := _voters(world, service)):
            return None
        others = " ".join(name for name in voters if name not in removed)
        gone = [name for name in voters if name in removed]
        remains = (
            f"{they(gone, 'was removed but is still a voter', 'were removed but are still voters')} in {self._title}"
        )
        return Farewell((), remains, others and f"{service}: members {others}")


def _voters(world: World, service: str) -> tuple[str, ...]:
    """The voters by the newest log; none if no server runs."""
    newest = max(log_views(world, service).values(), key=lambda view: (view.term, view.last_index), default=None)
    return newest.voters if newest is not None else ()


def welcome(title: str, world: World, service: str, node: str) -> Welcome:
    """A machine is not made a voter unasked: one more voter can raise the majority without tolerating another fault."""
    members = " ".join((*voters, node)) if (voters := _voters(world, service)) else "NODES"
    return Welcome(f'In {title}, {node} is not a voter until you type "{service}: members {members}".')


class LogChecking(Checking):
    settling = staticmethod(LogSettling)

    def last_resort(self, session: Running, service: str) -> bool:
        """Give the present voters to each client that knows none of them, as the operator who replaced them would."""
        world = session.world
        leaders = session.state(service).leaders
        kind = next(spec.kind for spec in session.spec.services if spec.name == service)
        if not leaders or "endpoints" not in system_of(kind).requests.verbs:  # A plug-in may have its own verbs.
            return False
        voters = log_views(world, service)[leaders[0].node].voters
        clients = {name: client_of(world, name, service) for name in session.spec.clients}
        stranded = [
            name for name, client in clients.items() if isinstance(client, LogClient) and client.is_stranded(voters)
        ]
        for name in stranded:
            session.do(f"{service}: endpoints {' '.join(voters)} on {name}", "the settle phase")
        return bool(stranded)


class LogFaultModel(FaultModel):
    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> LogFaults:
        return LogFaults()

    def rare_faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> LogFaults:
        return LogFaults(is_drastic=True)

    def has_recovered(self, world: World, service: str) -> bool:
        """There is a leader, no change of members is half done, and every voter has applied what is committed."""
        views = log_views(world, service)
        for leader in (views[claimant.node] for claimant in Timeline.of(world, service).state().leaders[:1]):
            applied = (views[name].last_applied if name in views else -1 for name in leader.voters)
            return len(leader.electorates) == 1 and min(applied) >= leader.commit_index
        return False


def store_on_a_log(title: str, **own: Any) -> System:
    """A system with these parts of its own. The others are those of any store on a replicated log."""
    usual: dict[str, Any] = {
        "guarantee": "linearizable; only the side with a majority of the servers stays available",
        "machines": LogMachines(),
        "requests": LogRequests(),
        "workloads": Workloads(),
        "inspection": LogInspection(title),
        "checking": LogChecking(),
        "fault_model": LogFaultModel(),
        "demo": Demo(workload=DEMO),
        "adapter": "playground.extras.protocols.redis.on_log",
    }
    return System(**{**usual, **own})
