"""The interface between the playground and a system: one value, `SYSTEM`, for each.

Code that handles several services asks their systems and knows none of them by name. Everything but the machines has a
default, so a small system needs little code. `registry` finds the value when the system is first needed.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from importlib import import_module
from typing import TYPE_CHECKING, Any, NoReturn, Protocol

import msgspec

from algorithms import kv
from algorithms.machine import Append, Record, Save, Trim, type_name
from nodes.dice import Dice
from nodes.node import Factory
from nodes.observation import Observation, Observer
from nodes.world import World
from playground.checks.histories.history import HistoryRecorder, KvReading, Reading
from playground.checks.verdict import CheckResult
from playground.io.errors import BadInput
from playground.io.ranges import Ranges
from playground.session.events.service_log import ServiceLog
from playground.session.language.requests import verb_of
from playground.session.language.sockets import SOCKET_COMMANDS
from playground.session.language.values import Ask, PluginRequest
from playground.session.plugin.changes import Consumer, Welcome
from playground.session.plugin.showing import Showing
from playground.session.workload import KvOperations, Operations, WorkloadSpec

if TYPE_CHECKING:
    from contextlib import AbstractContextManager
    from pathlib import Path

    from nodes.host import Host
    from playground.io.tables import Table
    from playground.session.language.values import PlaceSelector
    from playground.session.plugin.adapter import Adapter
    from playground.session.plugin.faults import ServiceFaults
    from playground.session.session import Session
    from playground.session.spec import PresetSpec, ServiceSpec, Spec

API_VERSION = 1
"""The version of this interface. A system made for another one is refused."""


class Watcher(Protocol):
    """Watches a world and reports violations of invariants at once, for the screen."""

    rules: int
    """The number of rules that are watched."""

    @property
    def violations(self) -> Sequence[object]:
        """The violations in order; `str` gives a sentence."""

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class Ledger(Protocol):
    """A session's record of one service."""

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class Checker(Protocol):
    """Judges a run by one check or by several."""

    @property
    def names(self) -> tuple[str, ...]:
        """The names of its checks, as reports and scenario files have them."""

    @property
    def observe(self) -> Observer | None:
        """Receives the turns of the service and what happens to nodes; None if the judge needs no observations."""

    def look(self, world: World) -> None:
        """Called every tenth of a virtual second, and more often once everything has healed."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        """The verdicts so far, in the order of `names`; what is undecided when `expired()` holds is `unknown`."""


class Settling(Protocol):
    """Waits, after all faults have ended, until a service makes progress and is calm."""

    def look(self) -> str | None:
        """Act if necessary. Returns None while the service is not calm, and then what was found, in words that precede
        "after ..."."""

    def why_not(self) -> str:
        """What is still missing, in words that follow "after ..."."""


class Section(Record, frozen=True):
    """What a report says of one service: lines to display, and a record of facts for programs."""

    service: str
    lines: tuple[str, ...]
    facts: Record


class AtServer(Record, frozen=True):
    """A command that an operator gives on a server's own node, so that it needs neither client nor network."""

    node: str
    command: Record


class Unanswered(Record, frozen=True):
    """A command that reaches the client machine as a message from its own node, and has no outcome."""

    message: Record


class Holdings:
    """Which node holds how much at one moment: a table, and lines about it. A system may keep more, to compare."""

    columns: tuple[str, ...] = ()
    rows: tuple[tuple[str, ...], ...] = ()
    lines: tuple[str, ...] = ()


# ---------------------------------------------------------------- what a system has that says nothing


class NoWatcher:
    """Watches nothing."""

    rules = 0
    violations: Sequence[object] = ()

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class AllUp:
    """Calm as soon as every node is up."""

    def __init__(self, session: Session, service: str) -> None:
        self._world = session.world

    def look(self) -> str | None:
        return None if self._down() else "every node was up"

    def why_not(self) -> str:
        return f"{', '.join(self._down())} is down"

    def _down(self) -> list[str]:
        return [name for name in self._world.names if not self._world.node(name).up]


class NoSettings(Record, frozen=True):
    """Settings of a system that has none."""


def _kv_operations(workload: WorkloadSpec) -> Operations:
    """A function and no lambda, because a node is pickled with what makes its clients."""
    return KvOperations()


def _nothing(*given: Any) -> None:
    """Returns None for any arguments."""


def _none(*given: Any) -> tuple[str, ...]:
    """Returns an empty tuple for any arguments."""
    return ()


def _no_judges(*given: Any) -> tuple[Checker, ...]:
    return ()


def _no_preset(preset: PresetSpec) -> NoReturn:
    raise BadInput("a preset is a log with terms, which this kind of service does not have")


def _no_workload(table: Table, workload: WorkloadSpec, settings: Any, nodes: tuple[str, ...]) -> None:
    raise table.wrong("service", "the clients of this service do nothing by themselves")


def _as_it_is(ask: Ask, service: ServiceSpec, world: World) -> Ask:
    return ask


def _nowhere(placed: PlaceSelector, service: str, world: World, dice: Dice, taken: Sequence[str]) -> str:
    raise BadInput(f"{service} has no {placed.place}()")


def _itself(message: Record) -> Record:
    return message


def _wish(ask: Ask, session: Session) -> Record:
    return ask.wish


def _role(world: World, service: str, node: str) -> str | None:
    role: str | None = getattr(world.view(node, service), "role", None)
    return role


def _in_role(world: World, service: str, role: str) -> tuple[str, ...]:
    return tuple(name for name in world.names if _role(world, service, name) == role)


def _no_watcher(world: World, service: str) -> Watcher:
    return NoWatcher()


class System(msgspec.Struct, frozen=True, kw_only=True):
    """One system. Its functions get the world and the service's name, for a cluster may run several of them."""

    name: str
    """The word for it in a cluster's `kind`, and the name of its rooms."""
    guarantee: str = ""
    """The guarantee for its clients, and its price, in one line."""
    glossary: Mapping[str, str] = {}
    """The terms that only this system uses, each with its meaning in one line."""
    seam: int = API_VERSION

    # ------------------------------------------------------------ what it is made of

    server: Callable[[str, tuple[str, ...], Any], Factory]
    """(node, nodes, settings): makes the machine of this node at each of its boots. `nodes` are the first ones; a node
    that is none of them has been added."""
    client: Callable[[str, tuple[str, ...], Any], Factory]
    """(client, nodes, client settings): makes the client machine at each of its boots."""
    contacts: Callable[[tuple[str, ...], Any], tuple[str, ...]] = _none
    """(first members, settings): the nodes that clients are told of; with none, they know all."""
    settings: type[Record] = NoSettings
    """The servers' settings: a record whose fields have defaults."""
    client_settings: type[Record] = NoSettings
    ranges: Ranges = {}
    """The ranges of numeric settings that differ from the defaults."""
    client_ranges: Ranges = {}
    check: Callable[[Table, Record, tuple[str, ...]], None] = _nothing
    """Raises BadInput (by `table.wrong`) if settings of either sort contradict each other, or these nodes."""
    preset: Callable[[PresetSpec], Sequence[Save | Append | Trim]] = _no_preset
    """What is on the node's disk before its first boot. Raises BadInput if there can be no such thing."""
    preload: Callable[[tuple[str, ...], Any], Iterable[tuple[str, Save]]] = lambda members, settings: ()
    """(first members, settings): the data that the settings put on disks before the first boot, each with its node."""
    after_wipe: Callable[[World, str, str], Factory | None] = _nothing
    """How an operator starts this service on this node, whose disk was just wiped; None for as before. A server cannot
    tell an empty disk from its first boot, and might found a second cluster."""
    recorded: Callable[[World, ServiceSpec], ServiceSpec | None] = _nothing
    """The service as a recording has it, if a replay needs more than its settings."""

    # ------------------------------------------------------------ if it runs other people's programs

    locate: Callable[[Table, Record, tuple[str, ...]], Record] = lambda table, settings, nodes: settings
    """Settings of either sort, with the paths of the files that they name. Raises BadInput like `check`."""
    files: Callable[[ServiceSpec], Iterable[Path]] = lambda service: ()
    """The files whose content decides the service's runs."""
    programs: Callable[[ServiceSpec], Iterable[str]] = lambda service: ()
    """The command lines that its settings start. A scenario announces them, and a lesson asks first."""
    situate: Callable[[Factory, ServiceSpec, Spec, str], Factory] = lambda factory, service, spec, seed: factory
    """What `server` or `client` has returned, for machines that need the whole cluster and a seed of their own."""
    sockets: Callable[[Host, str, Callable[[], str]], AbstractContextManager[None]] | None = None
    """(host, service, the calling task's node): inside the block, the tasks of a test get simulated sockets."""

    # ------------------------------------------------------------ what clients do

    usual_workload: WorkloadSpec = WorkloadSpec()
    """The default workload."""
    check_workload: Callable[[Table, WorkloadSpec, Any, tuple[str, ...]], None] = _no_workload
    """Raises BadInput (by `table.wrong`) if its clients cannot do this."""
    operations: Callable[[WorkloadSpec], Operations] = _kv_operations
    """The workload's operations, for one life of one client."""
    demo_workload: WorkloadSpec | None = None
    """What its clients do in the cluster that opens when no scenario is named, at a rate that one can follow. None
    leaves the system out of that cluster."""
    demo_settings: Mapping[str, Any] = {}
    """Settings of its servers there that are not the default ones."""
    showing: Showing | None = None
    """Its part of the cluster that `playground` opens, if that differs from `demo_workload` and `demo_settings`."""
    reading: Reading = KvReading()
    """How its operations are written in histories."""
    verbs: tuple[str, ...] = ()
    """The commands that its clients understand, as `verb_of` has them."""
    commands: Mapping[str, type[Record]] = {}
    """For packages of others: verbs that follow the name of the service (`token: pass n2 5`) and reserve no words. Each
    becomes this record, whose fields are the arguments in order."""
    refusal: Callable[[Ask, str], str] | None = None
    """A sentence if no service of this kind can ever do what is asked, else empty. By default `verbs` decide."""
    resolve: Callable[[Ask, ServiceSpec, World], Ask] = _as_it_is
    """The same request with whatever was left out. Raises BadInput if it makes no sense now."""
    request: Callable[[Ask, Session], Record] = _wish
    """The command for the client machine, of a resolved request; or an `AtServer`."""
    as_request: Callable[[Record], Ask] = Ask
    """The inverse of `request`, for the operations of a workload. Shrinking writes them as commands where it can."""
    answer: Callable[[Record], kv.Value] = str
    """What the condition `answer()` compares, for an outcome that is not `Ok`, `Failed` or `Unknown`."""
    term_of: Callable[[Record], int | None] = _nothing
    """The number (a term, a ballot's round, an epoch) under which the sender of a message leads; None if the message
    does not prove that it does."""
    carried: Callable[[Record], Record | None] = _itself
    """What a message carries, without its envelopes; None if there is nothing in them. Its type names the message in
    the event log and in statistics."""
    log: Callable[[], ServiceLog] = ServiceLog
    """Creates what the event log remembers of one service: who leads, and which notes are important."""
    messages: tuple[type[Record], ...] = ()
    """The messages that its machines send, for faults that concern one type only. With none, any name is accepted."""
    of_leaders: tuple[type[Record], ...] = ()
    """Messages with a `term` that only a leader sends: the report lists the leaders of each term by them. Systems whose
    section lists their leaders need none."""
    adapter: str = ""
    """The module whose `ADAPTER` speaks a real protocol to real clients. Only a cluster with gateways imports it."""
    earlier_gateway: Mapping[str, Any] = {}
    """Client settings with which its gateways act as they did before these settings existed, for stored runs."""

    # ------------------------------------------------------------ how it is doing

    roles: tuple[str, ...] = ()
    """The roles of its machines; empty if they are all alike."""
    role: Callable[[World, str, str], str | None] = _role
    """(world, service, node): what the machine is now, by default what its view calls `role`; None if it is down."""
    in_role: Callable[[World, str, str], tuple[str, ...]] = _in_role
    """(world, service, role): the nodes whose machine has this role; of several leaders the newest comes first."""
    term: Callable[[World, str, str], int | None] = _nothing
    """(world, service, node): the newest term that the machine knows; None if there is no such thing."""
    places: tuple[str, ...] = ()
    """Its selectors that name a node by something else than a role: `owner(x)`, `partition-leader(orders/0)`."""
    place: Callable[[PlaceSelector, str, World, Dice, Sequence[str]], str] = _nowhere
    """The node that such a selector means now; dice choose none of `taken`. Raises BadInput if there is none."""
    status: Callable[[World, str], tuple[str, ...]] = _none
    """How each server that is up is doing, a line each."""
    reporter: str = ""
    """The module whose `REPORTER`, a subclass of `runs.status.reporter.Reporter`, gives the service's health,
    episodes and story. Only a monitor imports it."""
    keys: Callable[[World, str], Iterable[str]] = _none
    """The keys that some node holds, parts of files left out."""
    names: Callable[[World, str, str], Iterable[str]] = _none
    """For the console's completion: what a word in capitals stands for in the forms of its commands, as `TOPIC`."""
    questions: Mapping[str, Callable[[World, str], kv.Value]] = {}
    """For packages of others: questions that conditions ask as `NAME(SERVICE)`, answered by (world, service)."""
    value: Callable[[World, str, str, str | None], kv.Value] = _nothing
    """(world, service, key, node): what the store holds of the key, as this node says or, for None, all together."""
    holdings: Callable[[World, str, Holdings | None], Holdings | None] | None = None
    """Which node holds how much now, compared with an earlier moment; None if there is no server to ask. A system has
    none if every node holds everything."""
    welcome: Callable[[World, str, str], Welcome | None] = _nothing
    """(world, service, node): how the service takes in a machine that is about to be added."""
    consumers: Callable[[World, ServiceSpec], tuple[Consumer, ...]] = lambda world, service: ()
    """The clients that consume from it."""
    ledger: Callable[[World, str, tuple[str, ...]], Ledger | None] = _nothing
    """(world, service, clients): what a session remembers of the service, for questions about the past."""
    section: Callable[[World, str, Any], Section | None] = _nothing
    """(world, service, ledger): what a report says of it beyond what it says of every service."""

    # ------------------------------------------------------------ whether it is right

    watcher: Callable[[World, str], Watcher] = _no_watcher
    """Watches from now on what must always hold of the service."""
    checks: tuple[str, ...] = ()
    """The names of the checks of all its judges, in order."""
    judges: Callable[[World, ServiceSpec, tuple[str, ...], HistoryRecorder], tuple[Checker, ...]] = _no_judges
    """(world, service, clients, history): the judges of a run, in the order of a report."""
    storm: Callable[[ServiceSpec, Sequence[Ask], tuple[str, ...]], ServiceFaults | None] = _nothing
    """(service, requests of the scenario's steps, clients): what a storm does to the service, besides what it does to
    nodes and links."""
    variations: tuple[tuple[str, ...], ...] = ()
    """Settings under which it keeps its guarantee, for a swarm to draw from. Each tuple has alternatives to the
    default, such as `("reads=log", "reads=lease lease_drift_bound=50ms")` or `("client.linger=5ms",)`."""
    unfair_with: tuple[tuple[str, str], ...] = ()
    """A kind of misfortune, and a setting of `variations` under which the system does not claim to survive it."""
    errands: tuple[str, ...] = ()
    """Steps with requests that no workload makes, for a swarm to throw in. `{service}` stands for its name."""
    budget: Callable[[Any], int | None] = _nothing
    """(settings): how many servers may be out while it still serves all clients; None for any minority."""
    election_timeout: Callable[[Any], int | None] = _nothing
    """(settings): the longest one (us), if any healthy majority serves clients, whatever the other servers do."""
    models: str = ""
    """The module whose function `models` returns the small worlds for exhaustive search, by name."""
    settling: Callable[[Session, str], Settling] = AllUp
    """Waits until the service is calm again, once everything has healed."""
    repair_time: Callable[[World, str], int] = lambda world, service: 0
    """How much longer than the scenario's `settle` that may take (us), if it depends on the damage."""
    excuse: Callable[[World, str], str] = lambda world, service: ""
    """A clause if it is not the service's fault that it has not settled. Liveness is then unknown."""
    mutations: str = ""
    """The module whose `COLLECTION` has the system's planted bugs. Only the museum imports it."""

    def message_name(self, message: Record) -> str:
        """What a message is called: the type of what it carries."""
        return type_name(self.carried(message) or message)

    def load_adapter(self) -> Adapter:
        """Import the adapter. Raises BadInput if it needs a library that is not installed."""
        try:
            adapter: Adapter = import_module(self.adapter).ADAPTER
        except ModuleNotFoundError as error:
            how = "install it with: pip install 'cluster-playground[serve]'"
            raise BadInput(f"real clients of {self.name} need the package {error.name}; {how}") from None
        return adapter

    @property
    def _own_commands(self) -> Mapping[str, type[Record]]:
        return {**self.commands, **SOCKET_COMMANDS} if self.adapter else self.commands

    def refuses(self, ask: Ask, service: str) -> str:
        """Why no service of this kind can ever do what is asked; empty if it can."""
        if isinstance(ask.wish, PluginRequest) and ask.wish.verb in self._own_commands:
            return self._misfit(ask.wish)
        if self.refusal is not None:
            return self.refusal(ask, service)
        verb, known = verb_of(ask.wish), (*self.verbs, *self.commands)
        return "" if verb in known else f'{service} has no command "{verb}"; it has {", ".join(known)}'

    def _misfit(self, said: PluginRequest) -> str:
        """Why the arguments do not fit the command; empty if they do."""
        try:
            self._command(said)
        except (msgspec.ValidationError, ValueError) as error:
            fields = " ".join(each.upper() for each in self._own_commands[said.verb].__struct_fields__)
            return f'"{said.verb}" is said as {said.verb} {fields}'.rstrip() + f" ({error})"
        return ""

    def _command(self, said: PluginRequest) -> Record:
        kind = self._own_commands[said.verb]
        given = dict(zip(kind.__struct_fields__, said.arguments, strict=False))
        if len(given) < len(said.arguments):
            raise ValueError(f"{len(said.arguments)} arguments, and {len(given)} at most")
        found: Record = msgspec.convert({"type": kind.__name__, **given}, type=kind)
        return Unanswered(found) if said.verb in SOCKET_COMMANDS else found

    def command_of(self, ask: Ask, session: Session) -> Record:
        """The command for the client machine, of a resolved request."""
        return self._command(ask.wish) if isinstance(ask.wish, PluginRequest) else self.request(ask, session)
