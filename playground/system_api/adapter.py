"""What a system provides so that real clients can reach it over its real protocol."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple, Protocol, runtime_checkable

from algorithms.machine import Machine
from nodes.node import Factory
from nodes.observation import Observation
from nodes.world import World
from playground.system_api.vocabulary import Vocabulary


class ProtocolObserver(Protocol):
    """Counts what only one protocol has, from the turns of its gateways."""

    def observe(self, seen: Observation) -> None:
        """Take one observation."""

    def counts(self, world: World) -> Mapping[str, Counter[str]]:
        """By client: `duplicates`, `rebalances`, `skipped` and `read_twice`."""


@runtime_checkable
class WithClients(Protocol):
    """A gateway, as the screen sees it."""

    def clients(self) -> dict[str, list[str]]:
        """By the name of each real client that is connected: the servers of its connections."""

    def was_used(self) -> bool:
        """Whether a real client has made a request."""


@runtime_checkable
class WithWarnings(Protocol):
    """A gateway, as a report sees it."""

    def stuck_clients(self) -> Iterable[str]:
        """A sentence for each error that a real client has kept getting until now."""

    def unreal_timeouts(self) -> Iterable[str]:
        """A sentence for each client that has got a timeout which the real system would not give it."""


class Adapter(NamedTuple):
    """How real clients reach a system. The module that `System.adapter` names has one as `ADAPTER`."""

    protocol: str
    """As people call it: `Redis`."""
    port: int
    """The protocol's usual port. The first server gets it, and the others those after it."""
    gateway: Callable[[str, tuple[str, ...], Any], Factory]
    """(client node, nodes, client settings): makes the gateway at each boot of its node."""
    example: str
    """A shell command that tries it, with `{host}` and `{port}` of one server or the `{addresses}` of all."""
    timed: tuple[str, ...] = ()
    """The system's checks that can fail because a timeout has run out, which a slow host may cause."""
    settings: Mapping[str, Any] = {}
    """Settings of the servers that suit real clients better than the defaults. A scenario has its own."""
    is_serving: Callable[[Machine], bool] = lambda server: True
    """Whether the port of a server is open. One that has been shut down may still have a machine."""
    vocabulary: Vocabulary = Vocabulary()
    """What faults at the wire can name."""
    variables: Mapping[str, str] = {}
    """Environment variables that tell a program where to connect. Their values are written like `example`."""
    witness: Callable[[str], ProtocolObserver] | None = None
    """(service): what adds to the report on each client."""
    durable: Mapping[str, Any] = {}
    """Further settings with which three or more servers lose nothing that they have acknowledged."""
    lossy: Mapping[str, Any] = {}
    """Settings with which it can lose acknowledged writes, as the real system usually can, for `test --lossy`."""
    route: Callable[[World, str], str] | None = None
    """(world, service): the server to which every port leads now, if clients know only one address."""
    servers: int = 3
    """How many servers `playground test` starts for it."""
    larger: str = ""
    """A system that serves more of the same protocol."""
    remedies: Mapping[str, str] = {}
    """By check: how a client keeps it from failing, as a clause that begins with a verb."""

    def environment(self, addresses: Sequence[str]) -> dict[str, str]:
        """The `variables` for servers at these addresses, each of which is `host:port`."""
        host, port = addresses[0].rsplit(":", 1)
        known = {"host": host, "port": port, "addresses": ",".join(addresses)}
        return {name: value.format(**known) for name, value in self.variables.items()}
