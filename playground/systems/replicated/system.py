"""The parts of a `System` that Raft and Multi-Paxos share: a key-value store on a replicated log, and its clients.

Nothing here depends on the consensus algorithm. A system subclasses the parts that it needs to extend, and passes them
to `store_on_a_log`, which fills in the rest. The parts' interfaces are documented in `playground.system_api`.

A *voter* is a server that counts towards a majority. By default, adding or removing a node does not change the voters,
so `LogInspection` has notices that show which `members` command would. Raft overrides this for the `production` preset
(see `playground.systems.raft.members`). A server's *view* (from `log_views`) is a read-only summary of its state, with
the same fields for every algorithm. An `Ask` is a parsed client request of the command language. The *settle phase*
ends a run: all faults are healed, and the service must recover.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Any

from algorithms import kv
from algorithms.machine import Record
from algorithms.replicated.client import LogClient, SetEndpoints
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ChangeConfiguration, ClientCommand, NoOp, TransferLeadership
from nodes.node import Factory
from nodes.world import World
from playground.checks import client_of
from playground.health import Timeline
from playground.io import SOME, TIME_OR_NONE, BadInput, Ranges
from playground.language import no_such
from playground.model import Ask, KvWorkload, Named, Reach, names_in
from playground.system_api import (
    VOTERS,
    AtServer,
    Checking,
    Demo,
    Farewell,
    FaultModel,
    Inspection,
    Machines,
    Requests,
    System,
    Variable,
    Welcome,
    Workloads,
    system_of,
)
from playground.systems.replicated.faults import LogFaults
from playground.systems.replicated.language.verbs import Endpoints, Members, Transfer
from playground.systems.replicated.lookup import log_views, survivor, value
from playground.systems.replicated.state import LogSettling
from playground.systems.servers import ShutDown, terminate
from playground.text import they

if TYPE_CHECKING:
    from playground.io import Table
    from playground.model import PresetSpec, ServiceSpec
    from playground.system_api import Running


VERBS = ("put", "get", "cas", "append", "transfer", "members", "endpoints", "shut down")
"""The commands that the clients understand."""

RANGES: Ranges = {
    "max_batch": SOME,
    "snapshot_chunk": SOME,
    "max_sessions": SOME,
    "lease_drift_bound": TIME_OR_NONE,
}
"""The ranges of the servers' common settings. `SOME` means at least 1, and `TIME_OR_NONE` a time that may be 0."""

CLIENT_RANGES: Ranges = dict.fromkeys(("backoff_shortest", "backoff_longest", "busy_backoff"), TIME_OR_NONE)
"""The ranges of the clients' settings."""

DEMO = KvWorkload(keys=3, start=500_000)
"""The workload of the demo, which starts after half a second of virtual time."""

_UNNUMBERED = 0
"""The placeholder for the number of an administrative request, which the client assigns itself."""


def preset_entries(preset: PresetSpec) -> Iterator[tuple[int, int, ClientCommand | NoOp]]:
    """Yield the index, term and payload of each entry of a preset log.

    A *preset* log is one that a scenario puts on a disk before the first boot. Each command is the first request of
    its own client session. Raises BadInput for a command that cannot be in a log.
    """
    for index, term, command in preset.entries():
        if command is None:
            yield index, term, NoOp()
        elif isinstance(command, kv.Put | kv.CompareAndSet | kv.Append):
            yield index, term, ClientCommand(f"preset.{term}.{index}", 1, 1, command)
        else:
            raise BadInput(f"command {index} cannot be in a log; use put, cas, append, or an empty text for a no-op")


def check_election_timeout(table: Table, shortest: int, longest: int) -> None:
    """Raise BadInput if the range from `shortest` to `longest` is empty."""
    if longest < shortest:
        raise table.wrong("election_timeout_longest", "the longest election timeout cannot be below the shortest")


class LogMachines(Machines):
    """The settings and the factory for the clients of a replicated log. A subclass adds the server."""

    client_settings = LogClientSettings
    client_ranges = CLIENT_RANGES
    variables: tuple[Variable, ...] = (VOTERS,)

    def client(self, name: str, nodes: tuple[str, ...], settings: LogClientSettings) -> Factory:
        """Return the factory for a client whose initial endpoints are `nodes`."""
        return partial(LogClient, name, nodes, settings)

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        """Raise BadInput if client settings name an unknown node or an empty back-off range."""
        if not isinstance(settings, LogClientSettings):
            return
        if settings.stick_to not in (None, *nodes):
            name = settings.stick_to or ""
            raise table.wrong("stick_to", no_such("node", name, words=nodes, known=nodes))
        if settings.backoff_longest < settings.backoff_shortest:
            raise table.wrong("backoff_longest", "the longest back-off cannot be below the shortest")


class LogRequests(Requests):
    """The translation of commands into requests for the client of a replicated log.

    A session calls `refusal` first, then the inherited `resolve`, and then `request`, which expects plain node names.
    """

    verbs = VERBS
    tolerates_resizing = True  # Nodes may be added or removed, although there are no verbs for that.

    def refusal(self, ask: Ask, service: str) -> str:
        """Return why the service can never execute this request, or an empty string if it can."""
        if reason := super().refusal(ask, service):
            return reason
        has_quorum_options = ask.reach != Reach()
        if has_quorum_options:
            return f"{service} has no --n, --r and --w: a majority of its voters takes part in everything"
        return ""

    def request(self, ask: Ask, session: Running) -> Record:
        """Return the record that the client machine receives for a resolved request.

        A forced membership change recovers from the loss of a quorum, so it bypasses the client (`AtServer`) and goes
        to the `survivor`: the new voter with the newest log. There is none while a quorum remains anywhere, or unless
        most of the new voters are running. The change then goes through the client as usual.
        """
        match ask.request:
            case Transfer(Named(target)):
                return TransferLeadership(_UNNUMBERED, target)
            case Endpoints(servers):
                return SetEndpoints(names_in(servers))
            case ShutDown():
                return terminate(ask.request)
            case Members(voters, force):
                names = tuple(sorted(names_in(voters)))
                change = ChangeConfiguration(_UNNUMBERED, names, force=force)
                if not force:
                    return change
                node = survivor(session.world, ask.service or "", names)
                return change if node is None else AtServer(node, change)
            case kv.Put() | kv.Get() | kv.CompareAndSet() | kv.Append():
                return ask.request
            case _:
                raise AssertionError(f"{ask} has not been resolved for a replicated log.")


class LogInspection(Inspection):
    """Read-only access to a replicated log's state. `title` is the algorithm's name as sentences show it.

    The inherited `state` is the system's `ServiceState` class, and `_member` returns one server's role and term.
    """

    value = staticmethod(value)

    def __init__(self, title: str) -> None:
        self._title = title

    def in_role(self, world: World, service: str, role: str) -> tuple[str, ...]:
        """Return the servers that have this role, newest term first.

        Every replicated log's view has a role and a term, so this also works for a system without its own `state`.
        """
        return self.state.with_role(self.state.members_in(world, service), role)

    def term(self, world: World, service: str, node: str) -> int | None:
        """Return the newest term that the server knows, or None if it is down."""
        return self._member(world, service, node).term

    def keys(self, world: World, service: str) -> Iterable[str]:
        """Return the keys in the stores of all running servers. A key appears once for each server that has it."""
        views = log_views(world, service).values()
        pairs = chain.from_iterable(view.store.pairs for view in views)
        return (pair.key for pair in pairs)

    def welcome(self, world: World, service: str, node: str) -> Welcome:
        """Return the notice for a newly added node, which explains how to make it a voter."""
        return welcome(self._title, world, service, node)

    def left_outside(
        self, world: World, service: str, added: Collection[str], removed: Collection[str]
    ) -> tuple[str, str]:
        """Return a clause about the `added` nodes that are not voters, and the command that makes them voters.

        Both strings are empty if there are no such nodes, or if no server is running.
        """
        voters = _voters(world, service)
        non_voters = [name for name in added if name not in voters]
        if not voters or not non_voters:
            return "", ""

        clause = they(non_voters, "was added but is not a voter", "were added but are not voters")
        members = " ".join(name for name in (*voters, *non_voters) if name not in removed)
        return f"{clause} in {self._title}", f"{service}: members {members}"

    def farewell(self, world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
        """Return the notice that a removed node is still a voter, or None if it is not one.

        By default, voters are neither added nor removed automatically, so the notice only suggests a command.
        """
        voters = _voters(world, service)
        if node not in voters:
            return None

        removed_voters = [name for name in voters if name in removed]
        clause = they(removed_voters, "was removed but is still a voter", "were removed but are still voters")
        remaining = " ".join(name for name in voters if name not in removed)
        remedy = f"{service}: members {remaining}" if remaining else ""
        return Farewell(remains=f"{clause} in {self._title}", remedy=remedy)


def _voters(world: World, service: str) -> tuple[str, ...]:
    """Return the voters according to the most up-to-date server; none if no server is running."""
    views = log_views(world, service).values()
    newest = max(views, key=lambda view: (view.term, view.last_index), default=None)
    return newest.voters if newest is not None else ()


def welcome(title: str, world: World, service: str, node: str) -> Welcome:
    """Return the notice that tells the user how to make a newly added node a voter.

    This is not done automatically, because one more voter can enlarge the majority without tolerating another fault.
    """
    voters = _voters(world, service)
    members = " ".join((*voters, node)) if voters else "NODES"  # A placeholder while no server is running.
    return Welcome(f'In {title}, {node} is not a voter until you type "{service}: members {members}".')


class LogChecking(Checking):
    """The recovery rules that replicated logs share. A subclass adds the checkers."""

    settling = staticmethod(LogSettling)

    def last_resort(self, session: Running, service: str) -> bool:
        """Point each client that knows none of the current voters at them, and return whether there was such a client.

        An operator who had replaced all the servers would do the same.
        """
        world = session.world
        leaders = session.state(service).leaders
        kind = next(spec.kind for spec in session.spec.services if spec.name == service)
        if not leaders:
            return False
        if "endpoints" not in system_of(kind).requests.verbs:  # A plug-in may have its own verbs.
            return False

        voters = log_views(world, service)[leaders[0].node].voters
        stranded = []
        for name in session.spec.clients:
            client = client_of(world, name, service)
            if isinstance(client, LogClient) and client.is_stranded(voters):
                stranded.append(name)

        endpoints = " ".join(voters)
        for name in stranded:
            session.do(f"{service}: endpoints {endpoints} on {name}", "the settle phase")
        return bool(stranded)


class LogFaultModel(FaultModel):
    """The random faults that are specific to replicated logs, and the test for recovery from them."""

    def faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> LogFaults:
        """Return the service's own faults, in addition to those of nodes and links."""
        return LogFaults()

    def rare_faults(self, service: ServiceSpec, asked: Sequence[Ask], clients: tuple[str, ...]) -> LogFaults:
        """Return the more drastic version of `faults`, which some profiles of random testing use instead."""
        return LogFaults(is_drastic=True)

    def has_recovered(self, world: World, service: str) -> bool:
        """Return whether there is a leader, no membership change is half done, and every voter has caught up."""
        views = log_views(world, service)
        leaders = Timeline.of(world, service).state().leaders
        if not leaders:
            return False

        leader = views[leaders[0].node]
        is_changing_members = len(leader.electorates) != 1  # A joint configuration has two groups of voters.
        if is_changing_members:
            return False
        return all(name in views and views[name].last_applied >= leader.commit_index for name in leader.voters)


def store_on_a_log(title: str, **own: Any) -> System:
    """Build the `System` for a store on a replicated log.

    `title` is the algorithm's name in sentences. `own` holds fields of `System`, which override the shared defaults.
    """
    defaults: dict[str, Any] = {
        "guarantee": "linearizable; only the side with a majority of the servers stays available",
        "machines": LogMachines(),
        "requests": LogRequests(),
        "workloads": Workloads(),
        "inspection": LogInspection(title),
        "checking": LogChecking(),
        "fault_model": LogFaultModel(),
        "demo": Demo(workload=DEMO),
        "adapter": "playground.protocols.redis.on_log",
    }
    return System(**(defaults | own))
