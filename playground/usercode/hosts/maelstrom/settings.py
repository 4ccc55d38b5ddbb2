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
    """What the clients ask for. With `own`, the class or the lab says it."""
    consistency: str = "strict-serializable"
    """The consistency model of transactions, such as `read-committed`. Several are joined by `+`."""
    topology: Literal["grid", "line", "total", "tree2", "tree3", "tree4"] = "grid"
    """The neighbours that `broadcast` suggests to each server."""
    shared_services: bool = True
    """Whether servers may use `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`."""
    init: str = "{}"
    """A JSON object with further fields for the message `init`."""
    availability: float = 0.0
    """The percentage of requests that must succeed."""
    messages_per_operation: float = 0.0
    """A goal: the most messages between servers and services for each request of a client."""
    median_latency: Microseconds = 0
    """A goal: the median time of a request; in `broadcast` and `g-set`, the time until all reads have a value."""
    max_latency: Microseconds = 0
    """A goal: the longest such time."""
    disk_bytes: int = 0
    """A goal: the most bytes of JSON on a server's disk at the end."""
    duplicates: Literal["", "never", "possible"] = ""
    """Whether a link that duplicates packets delivers a client's request twice, or a request to a shared service. Empty
    means `never` in a scenario, and `possible` in a lesson or a recording."""
    recovery: Microseconds = 0
    """How long the healed cluster is left alone before its final reads. With 0, they are repeated until right."""
    lasting: Microseconds = 0
    """How long your own servers must keep serving every type of request once they have recovered, or twice their
    longest timer if that is more. With 0, one response is enough."""
    max_txn_length: int = 4
    """The most reads and writes of a transaction."""
    key_life: Microseconds = 0
    """After this time, transactions and logs leave one key for a new one. With 0, that is 2 s for transactions, and
    never for logs."""
    max_writes_per_key: int = 0
    """After this many writes, transactions and logs leave a key for a new one. Unless 0, it overrides `key_life`."""
    node: str = ""
    """Set by `--node`: the file or command of the servers. No scenario or recording can start it by itself."""
    mode: Mode = "class"
    """Set by `--node`, `--lockstep` and `--real-time`: how that code runs."""
    transcript: str = ""
    """Set in recordings: everything that the code wrote, so that a replay does not need it."""
    attributes: bool = False
    """Whether a recording has the attributes of a class after every turn."""
    lab: str = ""
    """Set for a test of a lab that has a `rules.py`: the folder of the test. The rules run only with `--node`."""
    declared: str = ""
    """Set by `--node`: the names of the rules and the types of request that the class or the lab has declared."""
    waits_for_lock: bool = False
    """Whether a client goes on waiting for its `acquire` at the end of a run. Otherwise it gives up with a `release`,
    which may end a deadlock."""
    latency_to_itself: Microseconds = 0
    """The longest that a server's message to itself takes; a later one may overtake it. With 0, it arrives at once."""


class MaelstromClientSettings(Record, frozen=True):
    """A client never repeats a request whose outcome is unknown."""

    timeout: Microseconds = 5_000_000
    """How long a client waits for a reply."""
    find_leader: bool = False
    """Stay with a server that responds, and after the error 11 try the next one. It overrides `server`."""
    server: Literal["", "own", "any"] = ""
    """With `own`, the first client always asks the first server, the second the second, and so on. With `any`, each
    request goes to a random server. Empty means `own` in a scenario, and `any` in a lesson or a recording."""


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
