"""What a system assumes in `production`, and the facts of a run that tell whether that can decide its answer."""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any, NamedTuple

from algorithms.machine import Record
from playground.health import MissingResource

CUTS = ("cut", "isolate", "partition", "mute", "deafen")
STARTS = ("restart", "start")
STOPS = ("kill", "power-loss", "shut down", "stop", "pause")


class Hit(NamedTuple):
    """A fault, a restart or a change of members. Its `kind` is what scripts call it."""

    kind: str
    servers: tuple[str, ...] = ()
    """The servers that it hits. Of a fault of links, those on the smaller side."""
    clients: tuple[str, ...] = ()
    """The clients that it hits, or whose links it does."""
    since: int = 0
    until: int = 0
    is_open: bool = False
    """Whether it is still in force at the last step."""
    words: Collection[str] = ()
    """The words of the command as it was typed."""

    @property
    def length(self) -> int:
        return self.until - self.since


class ServiceFacts(NamedTuple):
    """What a script says about one service, what it does to it, and what has come of that."""

    settings: Any
    workload: Any
    servers: tuple[str, ...]
    zones: tuple[str, ...]
    stated: Mapping[str, Any]
    """The values that the user has given, as written. The service's own settings are under their paths."""
    requests: Sequence[Record]
    hits: Sequence[Hit]
    lacks: Collection[MissingResource]
    """What the servers have lacked at some time."""
    ends_down: bool
    """Whether its longest outage has lasted until the last step."""
    is_harmed: bool
    """Whether requests were slow, have failed or still wait, or writes were lost."""
    client: Any = None
    """The settings of its clients."""
    is_overloaded: bool = False
    """Whether the load has exceeded the capacity of a server."""
    has_lost_writes: bool = False
    has_duplicates: bool = False
    """Whether consumers have read a record twice."""
    has_failures: bool = False
    """Whether requests have ended with an error or an unknown outcome."""
    downtimes: Sequence[range] = ()
    """The times in which it could not do some of its work (us)."""
    service: Any = None
    """Its `ServiceSpec`, which has the settings of the clients that override `client`."""
    clients: tuple[str, ...] = ()
    """The cluster's client nodes."""

    def of_kind(self, *kinds: str) -> list[Hit]:
        return [hit for hit in self.hits if hit.kind in kinds]

    def hit_by(self, *kinds: str) -> set[str]:
        """The servers that faults of these kinds have hit."""
        return {server for hit in self.of_kind(*kinds) for server in hit.servers}

    def names(self, word: str) -> bool:
        """Whether a fault was typed with this word."""
        return any(word in hit.words for hit in self.hits)

    @property
    def most_hit(self) -> int:
        """The most servers that were hit at one time."""

        def count(at: int) -> int:
            in_force = (hit for hit in self.hits if hit.since == at or hit.since < at < hit.until)
            return len({server for hit in in_force for server in hit.servers})

        return max((count(hit.since) for hit in self.hits), default=0)


class Assumption(NamedTuple):
    """Something that a real cluster may have otherwise. A report says it if it `matters` to the run."""

    topic: str
    """Its id in JSON. Of several with one topic, a run gets only the first that matters."""
    text: str
    """Sentences, without the last full stop."""
    matters: Callable[[ServiceFacts], object]
    unless_stated: tuple[str, ...] = ()
    """Whoever gives one of these settings has made the choice."""
    purpose: str = ""
    settings: tuple[str, ...] = ()
    """What serves the `purpose`, as `--set` takes it."""
    command: str = ""
    """The line of a script that serves it, if no setting does."""
    values: Callable[[ServiceFacts], Mapping[str, object]] | None = None
    """Fills the braces in `text`, `settings` and `command`."""
    decides: Callable[[ServiceFacts], object] | None = None
    """Whether it could change the answer of a run to which it `matters`; by default, always.

    A report prints it below the headline if so, and otherwise at its end.
    """


NO_BATCHING = Assumption(
    "batching",
    "Assumes that each write costs the same at any load. Real servers batch more writes as the load rises, so they "
    "saturate later",
    lambda run: run.is_overloaded,
)
"""The assumption of the systems that replicate a log."""


def data_size(copies_data: Callable[[ServiceFacts], object]) -> Assumption:
    """The assumption of every system that its servers are nearly empty."""
    text = "Assumes that servers hold only this run's data. Larger data sets take longer to copy"
    return Assumption("data-size", text, copies_data, decides=_depends_on_copy_time)


def _depends_on_copy_time(run: ServiceFacts) -> bool:
    """Return whether a longer copy would prolong some impact, compete with the load, or meet a fault."""
    has_fault = any(hit.servers for hit in run.hits)
    return run.is_harmed or has_fault or bool(run.stated.get("capacity"))
