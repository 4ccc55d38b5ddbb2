"""What a system says about its servers and its messages, for conditions, selectors, reports and the screen."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from algorithms import kv
from algorithms.machine import Record
from nodes.observation import Observation, Turn
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.health import (
    Backlog,
    Deliveries,
    GroupHistory,
    Holders,
    Member,
    Narrator,
    Past,
    ServiceState,
    SummaryValue,
)
from playground.io import BadInput
from playground.model import PlaceSelector
from playground.system_api.service_log import ServiceNotes

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec


class Ledger(Protocol):
    """A session's record of one service. Like a `Checker`, it may declare that it `sees_only_servers`."""

    def observe(self, observation: Observation) -> None:
        """Take one observation."""


class Section(Record, frozen=True):
    """What a report says of one service: lines to display, and a record of facts for programs."""

    service: str
    lines: tuple[str, ...]
    facts: Record
    brief: tuple[str, ...] | None = None
    """What a report shows without -v; by default all `lines`."""

    @property
    def lines_in_brief(self) -> tuple[str, ...]:
        """`brief`, or its default."""
        return self.lines if self.brief is None else self.brief


class Holdings:
    """Which node holds how much at one moment: a table, and lines about it. A system may keep more, to compare."""

    columns: tuple[str, ...] = ()
    rows: tuple[tuple[str, ...], ...] = ()
    lines: tuple[str, ...] = ()
    moved: float = 0.0
    """The share of the earlier moment's data that has gone to other nodes since."""


class Welcome(Record, frozen=True):
    """How a service takes in a new machine."""

    sentence: str
    """What the machine is to the service, for the person who has added it."""
    commands: tuple[str, ...] = ()
    """The lines of the command language that make the service use it."""
    creates_node: bool = False
    """Whether the commands create the machine, so that they must come before those of other services."""


class Farewell(Record, frozen=True):
    """How a service lets go of a machine that is removed."""

    commands: tuple[str, ...] = ()
    """The lines of the command language that make the service do without it."""
    remains: str = ""
    """What the machine still is to the service after them, as a clause."""
    remedy: str = ""
    """The command that would end that, if a person decides so."""
    fixed_role: str = ""
    """What else the machine still is to the service, and no command can change, as a clause."""


class Consumer(Record, frozen=True):
    """A client machine that consumes, or that is down and will consume again after a restart."""

    name: str
    service: str
    group: str
    """Empty if it reads without a group."""
    up: bool
    is_joining: bool = False
    """Whether it is up, and is waiting for an assignment from its group."""


class Removed(Record, frozen=True):
    """The nodes that are out of a service because of this `setting`. Of two accounts, the higher `epoch` is newer."""

    epoch: int
    nodes: tuple[str, ...]
    setting: str


class Inspection:
    """Reads the state of a service, and never changes it."""

    roles: tuple[str, ...] = ()
    """The roles of its servers; empty if they are all alike."""
    role_aliases: tuple[str, ...] = ()
    """The names of `roles` that `in_role` understands, but `current_role` never returns."""
    stand_ins: Mapping[str, Callable[[World, str], tuple[str, ...]]] = {}
    """Roles that it lacks but people ask for, with the nodes that they mean. Only commands and conditions know them."""
    selectors: tuple[str, ...] = ()
    """The selectors that `select` resolves, such as `owner` in `owner(x)`."""
    questions: Mapping[str, Callable[[World, str], kv.Value]] = {}
    """Simple questions, which conditions ask as `NAME(SERVICE)`. Each function gets the world and the service."""
    is_sharded = False
    """Whether the nodes hold different data, which `holdings` then describes."""
    recovery: tuple[str, ...] = ()
    """The kinds of work that `recovery_in` finds, as plurals. Elections and changes of leaders are always counted."""
    state: type[ServiceState] = ServiceState
    """Says what a service looks like now: its members, its leaders and its health.

    Without one, `current_role` and `term` describe the members, and those with the role "leader" lead.
    """
    narrator: type[Narrator] = Narrator
    """Tells what a service goes through."""

    def current_role(self, world: World, service: str, node: str) -> str | None:
        """The server's role now; None if it is down."""
        return self._member(world, service, node).role

    def in_role(self, world: World, service: str, role: str) -> tuple[str, ...]:
        """The nodes whose server has this role. Of several leaders, the newest comes first."""
        if self.state is not ServiceState:
            return self.state.with_role(self.state.members_in(world, service), role)
        # Without a state, a subclass may have overridden `current_role` and `term` instead.
        names = [name for name in world.names if self.current_role(world, service, name) == role]
        return tuple(sorted(names, key=lambda name: self.term(world, service, name) or 0, reverse=True))

    def _member(self, world: World, service: str, node: str) -> Member:
        machine = world.machine(node, service)
        return (self.state.member(machine) if machine is not None else None) or Member()

    def meant_by(self, world: World, service: str, role: str) -> tuple[str, ...]:
        """The nodes that `ROLE(SERVICE)` means in a command or a condition."""
        return self.stand_ins[role](world, service) if role in self.stand_ins else self.in_role(world, service, role)

    def term(self, world: World, service: str, node: str) -> int | None:
        """The newest term that the server knows; None if there is no such thing."""
        return self._member(world, service, node).term

    def select(self, placed: PlaceSelector, service: str, world: World, rng: RandomStream, taken: Sequence[str]) -> str:
        """The node that one of `selectors` means now. A random choice avoids `taken`. Raises BadInput."""
        raise BadInput(f"{service} has no {placed.place}()")

    def status(self, world: World, service: str) -> tuple[str, ...]:
        """A line for each server that is up."""
        return ()

    def keys(self, world: World, service: str) -> Iterable[str]:
        """The keys that some node holds, without the parts of files."""
        return ()

    def count_keys(self, world: World, service: str, node: str) -> int | None:
        """What `keys(NODE)` answers where there is no ring."""
        return None

    def value(self, world: World, service: str, key: str, node: str | None) -> kv.Value:
        """The value of the key on this node or, for None, on all nodes together."""
        return None

    def completions(self, world: World, service: str, what: str) -> Iterable[str]:
        """The names that the console offers for a placeholder in the form of a command, such as `TOPIC`."""
        return ()

    def declared(self, service: ServiceSpec, workload: Any, what: str) -> Iterable[str] | None:
        """The names for a placeholder such as `TOPIC` that can exist although no command gives them, the likeliest
        first. With None, a script may ask for any name."""
        return None

    def declared_topics(self, service: ServiceSpec, spec: Spec) -> Iterable[str]:
        """Describe each topic for a report, if the settings of any differ from the defaults."""
        return ()

    def why_clock_is_ignored(self, service: ServiceSpec) -> str:
        """If a wrong clock on a server does less than people expect: what it does not do and why, as a predicate."""
        return ""

    def holdings(self, world: World, service: str, before: Holdings | None) -> Holdings | None:
        """Which node holds how much, compared with an earlier moment; None if there is no server to ask."""
        return None

    def holders(self, session: Any, service: str) -> Holders:
        """Create what reads who holds what. Without one, the service has no figures on moves and balance."""
        return Holders()

    def welcome(self, world: World, service: str, node: str) -> Welcome | None:
        """How the service takes in a machine that is about to be added."""
        return None

    def left_outside(
        self, world: World, service: str, added: Collection[str], removed: Collection[str]
    ) -> tuple[str, str]:
        """A clause on the `added` machines that the service does not use, and the command for that; or empty texts."""
        return "", ""

    def farewell(self, world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
        """How the service does without a machine that another one has removed, along with all that are `removed`."""
        return None

    def consumers(self, world: World, service: ServiceSpec) -> tuple[Consumer, ...]:
        """The clients that consume from the service."""
        return ()

    def ledger(self, world: World, service: str, clients: tuple[str, ...]) -> Ledger | None:
        """Create what a session remembers of the service, for questions about the past."""
        return None

    def recovery_in(self, turn: Turn) -> Iterable[str]:
        """One of `recovery` for each piece of such work in a server's turn."""
        return ()

    def recovery_finished_in(self, turn: Turn) -> Iterable[str]:
        """Return the kinds of `recovery` of which a server's turn finishes a piece that had to wait, such as a hint."""
        return ()

    def recovery_pending(self, world: World, service: str) -> Mapping[str, int]:
        """Count the pieces of each kind of `recovery` that are still waiting on running servers."""
        return {}

    def removed_in(self, turn: Turn) -> Removed | None:
        """The nodes that the service has removed by itself, if a server has learnt of a change in this turn."""
        return None

    def backlog(self, timeline: Past) -> Backlog | None:
        """Create what follows the records that wait for the service's consumers; None if it has no consumers."""
        return None

    def deliveries(self, session: Any, service: str, is_bounded: bool) -> Deliveries | None:
        """Create what finds the records that a group never gets, or gets twice; None if there are no consumers.

        With `is_bounded`, its size must not grow with the length of the run.
        """
        return None

    def recovery_recorded(self, ledger: Any) -> Mapping[str, int]:
        """Count those kinds of `recovery` that the service's `ledger` records, in place of `recovery_in`."""
        return {}

    def group_histories(self, ledger: Any) -> Iterable[GroupHistory]:
        """Return the history of each consumer group, from the service's `ledger`."""
        return ()

    def section(self, world: World, service: str, ledger: Any) -> Section | None:
        """What a report says of this service, beyond what it says of every service."""
        return None

    def summary(self, world: World, service: str, ledger: Any) -> Iterable[SummaryValue]:
        """Return the system's own rows for a report's summary. A row replaces a standard row with the same label.

        This is called at the last step, before the final checks clear the faults.
        """
        return ()


class Messaging:
    """Describes the messages, for the event log, for statistics and for faults that concern one type of message."""

    types: tuple[type[Record], ...] = ()
    """The messages that its machines send. With none, a fault may name any type."""
    log: Callable[[], ServiceNotes] = ServiceNotes
    """Creates what the event log remembers of one service: which notes are important."""
    sayings = ""
    """The module whose `SAYINGS` puts the messages into words. Without one, they show their types and fields."""

    def payload(self, message: Record) -> Record | None:
        """The message without its envelopes; None if they are empty. Its type names the message."""
        return message

    def term_of(self, message: Record) -> int | None:
        """The term, round or epoch in which the sender leads; None if the message does not prove that it leads."""
        return None
