"""The settings of servers that people write themselves, and of their clients."""

from typing import Literal

import msgspec

from algorithms.machine import Microseconds, Record
from algorithms.maelstrom.protocol import MALFORMED
from playground.checks import level_named
from playground.io import PERCENT, TIME_OR_NONE, BadInput, Range, Ranges, Table

NAME = "maelstrom"
SERVICES_NODE = "services"

Workload = Literal[
    "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "kafka", "lin-kv", "txn-list-append",
    "txn-rw-register", "lock", "election", "own",
]  # fmt: skip
Mode = Literal["class", "real-time", "lockstep", "virtual-time"]
REPEATABLE = ("class", "virtual-time")
"""The modes in which the same inputs give the same outputs."""


class MaelstromSettings(Record, frozen=True):
    """A performance goal of 0 is none."""

    workload: Workload = "echo"
    """The Maelstrom workload, which determines the requests that clients send. With `own`, your node class or the lab
    declares the request types.
    """
    consistency: str = "strict-serializable"
    """The consistency model that transactions are checked against, such as `read-committed`. Join several models with
    `+`.
    """
    topology: Literal["grid", "line", "total", "tree2", "tree3", "tree4"] = "grid"
    """The network topology that the `broadcast` workload suggests to the servers in its `topology` message."""
    shared_services: bool = True
    """Whether servers may use Maelstrom's shared services: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`."""
    init: str = "{}"
    """A JSON object with additional fields for the `init` message that each server receives at startup."""
    availability: float = 0.0
    """The percentage of requests that must succeed."""
    messages_per_operation: float = 0.0
    """Performance target: the maximum number of messages among servers and shared services per client request, on
    average. 0 means no target.
    """
    median_latency: Microseconds = 0
    """Performance target: the highest acceptable median request latency. In the `broadcast` and `g-set` workloads,
    latency is the time until a value appears in every read. 0 means no target.
    """
    max_latency: Microseconds = 0
    """Performance target: the highest acceptable latency of any request, measured as for `median_latency`. 0 means no
    target.
    """
    disk_bytes: int = 0
    """Performance target: the maximum bytes of JSON on a server's disk at the end of the run. 0 means no target."""
    duplicates: Literal["", "never", "possible"] = ""
    """Whether packet duplication can deliver a client request, or a request to a shared service, twice. An empty value
    means `never` in a scenario, and `possible` in a lesson or a recording.
    """
    recovery: Microseconds = 0
    """How long to wait after all faults are healed before the final reads. With 0, the final reads are retried until
    they return the expected data.
    """
    lasting: Microseconds = 0
    """How long your own servers must keep serving every type of request after they have recovered from the faults. It
    is extended to twice their longest timer (counted as at most 60 s) if that is longer. With 0, or if `recovery` is
    set, one response is enough.
    """
    max_txn_length: int = 4
    """The maximum number of reads and writes in one transaction."""
    key_life: Microseconds = 0
    """How often the transaction and `kafka` workloads retire a key and start using a new one. 0 means every 2 s for
    transactions, and never for `kafka`.
    """
    max_writes_per_key: int = 0
    """The number of writes after which the transaction and `kafka` workloads retire a key and start using a new one.
    Unless it is 0, it overrides `key_life`.
    """
    node: str = ""
    """The file or command that implements the servers. Set by `--node`; a scenario or a recording cannot start this
    code without that option.
    """
    mode: Mode = "class"
    """How the code in `node` is run. Set by `--node`, `--lockstep` and `--real-time`."""
    transcript: str = ""
    """All output of the servers' code, so that a run can be replayed without that code. Set in recordings."""
    attributes: bool = False
    """Whether a recording includes the attributes of your node class after each event that it handles."""
    lab: str = ""
    """The directory of the lab test that is being run. Set if the lab has a `rules.py`, whose rules are checked only
    with `--node`.
    """
    declared: str = ""
    """The rule names and request types that your node class or the lab declares. Set by `--node`."""
    waits_for_lock: bool = False
    """Whether a client keeps waiting for a pending `acquire` at the end of a run. If off, it cancels the request by
    sending `release`, which may break a deadlock.
    """
    latency_to_itself: Microseconds = 0
    """The maximum latency of a message that a server sends to itself. Such messages may be reordered. With 0, they
    arrive immediately.
    """


class MaelstromClientSettings(Record, frozen=True):
    """A client never repeats a request whose outcome is unknown."""

    timeout: Microseconds = 5_000_000
    """How long a client waits for a reply."""
    find_leader: bool = False
    """Keep using a server as long as it responds, and retry at the next one after error 11 (temporarily unavailable).
    Overrides `server`.
    """
    server: Literal["", "own", "any"] = ""
    """The server that receives a client's requests. With `own`, the first client always uses the first server, the
    second client the second server, and so on. With `any`, each request goes to a random server. An empty value means
    `own` in a scenario, and `any` in a lesson or a recording.
    """


RANGES: Ranges = {
    "availability": PERCENT,
    "max_txn_length": Range(1, 1_000),
    "max_writes_per_key": Range(0, 1_000_000),
    **dict.fromkeys(("median_latency", "max_latency", "recovery", "lasting", "key_life"), TIME_OR_NONE),
    "latency_to_itself": TIME_OR_NONE,
}


def check(table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
    """Raise BadInput if `init` is not a JSON object, or a consistency model does not exist."""
    if isinstance(settings, MaelstromSettings):
        try:
            msgspec.json.decode(settings.init, type=dict)
        except MALFORMED:
            raise table.wrong("init", '"init" must be a JSON object, like \'{"max_log": 20}\'') from None
        try:
            for each in settings.consistency.split("+"):
                level_named(each)
        except BadInput as error:
            raise table.wrong("consistency", str(error)) from None


class Setup(Record, frozen=True):
    """What a machine knows of its run."""

    settings: MaelstromSettings
    client: MaelstromClientSettings
    clients: tuple[str, ...]
    seed: int | str

    @property
    def services_node(self) -> str:
        """Where the shared services live: on the client node `services`, or else on the first one."""
        return SERVICES_NODE if SERVICES_NODE in self.clients else self.clients[0]
