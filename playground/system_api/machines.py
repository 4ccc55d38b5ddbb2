"""What a system is made of: its settings, its machines, and the code of users that it may run."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Any, NamedTuple

from algorithms.machine import Append, Record, Save, Trim
from algorithms.zoning import Zoning
from nodes.node import Factory
from nodes.world import World
from playground.io import BadInput, Ranges, Table

if TYPE_CHECKING:
    from pathlib import Path

    from nodes.host import Host
    from playground.model import PresetSpec, ServiceSpec, Spec, WorkloadSpec


class NoSettings(Record, frozen=True):
    """Settings of a system that has none."""


class Variable(NamedTuple):
    """A setting that the form "what if" offers: a number, or one of `choices`."""

    key: str
    """Of the servers, or `client.NAME`. `members` stands for the number of nodes that the service begins with."""
    label: str
    help: str
    choices: tuple[str, ...] = ()
    one_per_machine: bool = False
    """Whether it counts something of which a machine has one at most, so that it shrinks with the cluster."""
    flag: str = ""
    """The option with which a command overrules it."""
    doubled: str = ""
    """Another setting of the servers that gets twice this time, such as the upper end of a range."""


VOTERS = Variable("members", "voters", "Number of voting nodes. A majority (quorum) must agree.", one_per_machine=True)


class Machines:
    """Creates the servers and the clients. Every system implements `server` and `client`."""

    settings: type[Record] = NoSettings
    """The servers' settings: a record whose fields have defaults."""
    client_settings: type[Record] = NoSettings
    ranges: Ranges = {}
    """The ranges of numeric settings that differ from the usual ones."""
    client_ranges: Ranges = {}
    variables: tuple[Variable, ...] = ()
    """The few settings that are worth trying out on the screen."""
    shorthands: tuple[str, ...] = ()
    """Names that `set` takes in place of several settings, such as `consumers`; see `spelt_out`."""
    shorthand_prefixes: tuple[str, ...] = ()
    """Every name that starts with one of these, such as `topic.`, is a shorthand too."""

    def server(self, name: str, nodes: tuple[str, ...], settings: Any) -> Factory:
        """What makes the server at each boot. `nodes` are the first members; any other node has been added."""
        raise NotImplementedError("A system needs a server.")

    def client(self, name: str, nodes: tuple[str, ...], settings: Any) -> Factory:
        """What makes the client at each boot, from the client settings."""
        raise NotImplementedError("A system needs a client.")

    def contacts(self, nodes: tuple[str, ...], settings: Any) -> tuple[str, ...]:
        """The first members that clients are told of. With none, clients know all nodes."""
        return ()

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        """Complete what `server` or `client` returned, if machines need the whole cluster or a seed of their own."""
        return factory

    def own_zones(self, settings: Any, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """The zone of each node, if the servers' own settings name zones. Empty for one that they leave out."""
        return ()

    def in_zones(self, settings: Any, zoning: Zoning) -> Any:
        """The settings of servers that spread their replicas over these zones, if they can."""
        return settings

    def validate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
        """Raise `table.wrong(...)` if the settings of servers or of clients contradict each other or these nodes."""

    def implied(
        self, service: ServiceSpec, work: WorkloadSpec | None, nodes: tuple[str, ...], asked: Mapping[str, Any]
    ) -> Iterable[str]:
        """Settings, as `--set` takes them, that must follow if the service gets these nodes and the `asked` settings.

        The values in `asked` have not been validated.
        """
        return ()

    def spelt_out(
        self, service: ServiceSpec, work: WorkloadSpec | None, clients: tuple[str, ...], asked: Table
    ) -> Iterable[str]:
        """The settings, as `--set` takes them, that the `shorthands` in `asked` stand for. Raises BadInput.

        `asked` also has `clients` if the user has chosen those, so that no others may be added.
        """
        return ()

    def check_shorthands(self, service: ServiceSpec, asked: Table) -> None:
        """Raise BadInput if other settings have given the service something that contradicts the shorthands `asked`."""

    def preset(self, preset: PresetSpec) -> Sequence[Save | Append | Trim]:
        """The writes that put this log on a disk before the first boot. Raises BadInput if there can be no such log."""
        raise BadInput("this kind of service does not support a preset log with terms")

    def preload(self, members: tuple[str, ...], settings: Any) -> Iterable[tuple[str, Save]]:
        """The data that the settings put on the first members' disks before the first boot, each with its node."""
        return ()

    def after_wipe(self, world: World, service: str, node: str) -> Factory | None:
        """How an operator starts a server whose disk was just wiped; None for as before.

        A server cannot tell an empty disk from its first boot, and might found a second cluster.
        """
        return None


class UserCode:
    """What the playground must know of a system that runs its users' programs."""

    has_sockets = False
    """Whether it implements `sockets`."""

    def locate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> Record:
        """The settings of servers or of clients, with the paths of the files that they name. Raises BadInput."""
        return settings

    def files(self, service: ServiceSpec) -> Iterable[Path]:
        """The files whose content decides the service's runs."""
        return ()

    def fingerprint(self, service: ServiceSpec) -> tuple[dict[str, str], dict[str, str]]:
        """Hashes of the programs' files and versions of their libraries, so that a replay can tell what changed."""
        return {}, {}

    def portable(self, service: ServiceSpec) -> ServiceSpec:
        """The service as a file stores it: without absolute paths."""
        return service

    def programs(self, service: ServiceSpec) -> Iterable[str]:
        """The command lines that the settings start. `locate` must require consent for each."""
        return ()

    def complete(self, table: Table, service: ServiceSpec, spec: Spec) -> Spec:
        """The cluster that was read from `table`, with whatever else this service needs in it. Raises BadInput."""
        return spec

    def connect(self, world: World, service: ServiceSpec, spec: Spec) -> None:
        """Give a new world the `wiring` that the programs need, before its nodes boot."""

    def recorded(self, world: World, service: ServiceSpec) -> ServiceSpec | None:
        """The service as a recording has it, if a replay needs more than its settings."""
        return None

    def sockets(self, host: Host, service: str, here: Callable[[], str]) -> AbstractContextManager[None]:
        """Inside the block, the tasks of a test get simulated sockets. `here` returns the calling task's node."""
        return nullcontext()
