"""Which systems there are, and what they add to the command language: where a new one is plugged in.

A built-in system has a package of its name with a module `system`, which exports the value `SYSTEM`. A plug-in names
its value by an entry point of the group `cluster_playground.systems`. A system is imported when it is first needed, so
that a run loads only those that are in it.

The command language is made from the `Forms` of the systems. It always has those of the built-in ones, for which the
parser's tables are shipped. Those of a plug-in join when it is first used, so an installed plug-in costs other runs
nothing.

The language and the spec, in whose terms a `System` is defined, look systems up here. All other code uses `registry`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, cast, runtime_checkable

from playground.io import BadInput, brief, nearest
from playground.model.untrusted import BUDGET, Rejected, check_budget

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

    from playground.model.forms import Forms

BUILT_IN = (
    "raft", "ring", "paxos", "synod", "broker", "keeper", "primary_backup", "redis_server", "balancer", "maelstrom",
)  # fmt: skip
"""The built-in systems, in the order of help texts. A cluster that names no service runs the first."""
IMITATIONS = ("broker", "raft", "ring", "keeper")
"""The systems whose settings also have a real system's names."""
SIDE_BY_SIDE = ("raft", "ring", "paxos", "broker", "keeper")
"""The systems with a `Demo.workload`. Loading the others only to ask would delay the first screen."""
FIRST_SYSTEMS = ("ring", "raft", "broker")
"""The systems that scripts run, and that have a tile when the dashboard opens."""
LANGUAGE_PACKAGES = (
    "store",
    "replicated",
    "servers",
    "ring",
    "broker",
    "synod",
    "paxos",
    "keeper",
    "primary_backup",
    "balancer",
)
"""The packages that add commands or questions to the command language, in the order of help texts."""
ANSWERED_BY = {"replicated": ("raft", "paxos"), "ballot": ("synod", "paxos"), "promised": ("synod", "paxos")}
"""The systems that answer a question, or all of a package, where that is not just the package's own system."""
HOSTS = ("trio_program", "program")
"""The systems that have no algorithm, and run the programs that a scenario names. Lists of systems leave them out."""
FOR_LESSONS = ("two_phase",)
"""The systems that have only what a lesson needs. Lists of systems leave them out."""
IN_PROCESSES = (*HOSTS, "redis_server")
"""The systems that start processes, which a browser cannot."""
FOR_LINKS = ("raft", "ring", "paxos", "synod", "broker", "keeper", "primary_backup", "balancer", "two_phase")
"""The systems that a stranger's script may use. Their settings name neither files nor code."""
PROGRAM = "program"
"""The kind of service that runs unchanged Python programs."""
OWN_CODE = "maelstrom"
"""The system whose servers are a person's own code."""
_PACKAGES = {**dict.fromkeys((*HOSTS, OWN_CODE), "usercode.hosts"), "redis_server": "protocols"}
"""The parent package of each system that is not in `playground.systems`."""
GROUP = "cluster_playground.systems"
API_VERSION = 1
"""The version of the plug-in API. A system made for another one is refused."""


@runtime_checkable
class Installed(Protocol):
    """The parts of a `System` that the language and the spec read."""

    machines: Any
    requests: Any
    inspection: Any


class Introduction(NamedTuple):
    """How a newcomer finds a built-in system. It is here so that `playground list` need not load any."""

    summary: str
    scenario: str
    """The scenario to begin with."""
    lesson: str
    """The lesson to begin with."""
    products: tuple[str, ...] = ()
    """Well-known products of the same design, in lower case. People may write them for the system's name."""


INTRODUCTIONS = {
    "raft": Introduction("Raft consensus, as in etcd", "raft-leader-crash", "raft-election", ("etcd",)),
    "broker": Introduction(
        "a partitioned log with consumer groups, like Kafka", "broker-leader-crash", "partitions-and-order", ("kafka",)
    ),
    "keeper": Introduction(
        "coordination with sessions, watches and locks, like ZooKeeper",
        "keeper-leader-crash",
        "keeper-tree",
        ("zookeeper",),
    ),
    "ring": Introduction(
        "a leaderless store on a hash ring, like Dynamo and Cassandra",
        "ring-node-joins",
        "quorums-and-hints",
        ("dynamo", "cassandra"),
    ),
    "paxos": Introduction("Multi-Paxos, a replicated log", "paxos-leader-crash", "multi-paxos"),
    "synod": Introduction("single-decree Paxos, which chooses one value", "paxos-happy-path", "paxos-for-one-value"),
    "primary_backup": Introduction(
        "replication without a quorum, like Redis when asynchronous",
        "primary-backup-lost-write",
        "raft-log-replication",
        ("redis",),
    ),
    "redis_server": Introduction(
        "full Redis, with an append-only file, replicas and failover",
        "redis-lock-two-holders",
        "raft-log-replication",
    ),
    "balancer": Introduction("load balancers and their workers", "balancer-policies", "hot-keys"),
    "maelstrom": Introduction("Maelstrom's workloads, for servers that you write", "maelstrom-echo", "your-own-server"),
}
"""In the order of `playground list`."""
SEVERAL = Introduction("Several systems under the same faults", "one-cut-five-reactions", "one-cut-five-reactions")


class PracticeTopic(NamedTuple):
    """Questions for `playground practice`. The module `practice` of the first of the `systems` has their `KINDS`."""

    systems: tuple[str, ...]
    summary: str


PRACTICE = {
    "ring": PracticeTopic(("ring",), "Replicas, moving keys and stale reads"),
    "raft": PracticeTopic(("raft",), "Votes, winners, AppendEntries and commits"),
    "broker": PracticeTopic(("broker",), "High watermarks, lost writes and assignments"),
    "paxos": PracticeTopic(("synod", "paxos"), "An acceptor's answer, and a proposer's value"),
}
"""By the system's name under which a topic is offered."""


def other_names() -> dict[str, str]:
    """The built-in system for each well-known product."""
    return {product: name for name, introduction in INTRODUCTIONS.items() for product in introduction.products}


def system_called(word: str) -> str:
    """The built-in system that a person means by its name or by a product such as `Kafka`; empty if there is none."""
    word = word.casefold().replace("-", "_")
    return word if word in INTRODUCTIONS else other_names().get(word, "")


def kind_called(word: str) -> str:
    """The system for a product such as `kafka`, unless a plug-in has that name. Any other word stays."""
    system = other_names().get(word.casefold())
    return system if system and word not in _from_elsewhere() else word


def service_called(word: str, kinds: Mapping[str, str]) -> str:
    """The service that a product stands for, given the system of each. Any other word stays, as does an unclear one."""
    if word in kinds or (wanted := kind_called(word)) == word:
        return word
    alike = [service for service, kind in kinds.items() if kind == wanted]
    if wanted in alike:
        return wanted
    return alike[0] if len(alike) == 1 else word


@cache
def _from_elsewhere() -> dict[str, EntryPoint]:
    """The systems of installed packages. None takes the place of a built-in one."""
    from importlib.metadata import entry_points  # Slow to import, and no built-in system needs it.

    found = sorted(entry_points(group=GROUP), key=lambda entry_point: entry_point.name)
    return {entry_point.name: entry_point for entry_point in found if entry_point.name not in BUILT_IN}


def _is_for_lessons(name: str) -> bool:
    """A plug-in may have had the name first, and keeps it."""
    return name in FOR_LESSONS and name not in _from_elsewhere()


def names() -> tuple[str, ...]:
    """Every system there is."""
    return (*BUILT_IN, *_from_elsewhere())


@cache
def in_use(name: str) -> Installed:
    """The system of this name, ready for use: the command language now has its forms. Raises BadInput."""
    system = load(name)
    if name not in (*BUILT_IN, *HOSTS) and not _is_for_lessons(name):
        _IN_USE[name] = system
        _JOINED[package_of(name)] = system.requests.language(name)
        _language_changed()
    return system


def check_system(kind: str) -> None:
    """Raise Rejected if a confined script may not use this system. Call it before reading the system's settings."""
    check_budget()  # Settings are read many times for a comparison or an error message, before any run starts.
    if BUDGET.get() is not None and kind not in FOR_LINKS:
        reason = f'a link may not start programs or load code, so it cannot use the system "{brief(kind)}"'
        raise Rejected(f"{reason}; valid systems: {', '.join(FOR_LINKS)}")


def module_of(system: str, part: str) -> str:
    """The import path of a part of one of our own systems, such as its `checks`."""
    package = _PACKAGES.get(system, "systems")
    return f"playground.{package}.{system}.{part}"


def load(name: str) -> Installed:
    """The system of this name, only to look at. Raises BadInput."""
    if name in BUILT_IN or name in HOSTS or _is_for_lessons(name):
        found: Installed = import_module(module_of(name, "system")).SYSTEM
        return found
    if name not in _from_elsewhere():
        meant = nearest(system_called(name) or name, (*names(), *HOSTS, *other_names()))
        hint = meant or f"; valid kinds: {', '.join(names())}"
        raise BadInput(f'unknown service kind "{name}"{hint}')
    return _loaded(_from_elsewhere()[name])


def plugins() -> tuple[Installed, ...]:
    """The systems of other packages, except those that cannot be loaded."""
    found = []
    for name in _from_elsewhere():
        with suppress(BadInput):
            found.append(load(name))
    return tuple(found)


def _loaded(entry: EntryPoint) -> Installed:
    """A system of another package, which may have been made for another version of the playground."""
    if BUDGET.get() is not None:  # Hints for a mistyped word load every plug-in, and skip those that raise this.
        raise BadInput(f"a link may not start programs or load code, so it cannot use the plug-in {entry.name}")
    try:
        found = entry.load()
    except Exception as error:
        raise BadInput(f"the system {entry.name} ({entry.value}) cannot be loaded: {error}") from error
    version = getattr(found, "api_version", getattr(found, "seam", None))
    if version != API_VERSION or not isinstance(found, Installed):
        made = f"requires version {version} of the plug-in API, but this release provides version {API_VERSION}"
        raise BadInput(f"the system {entry.name} ({entry.value}) {made}")
    return found


# ---------------------------------------------------------------- the command language


_IN_USE: dict[str, Installed] = {}
_JOINED: dict[str, Forms] = {}
_CACHES: list[Any] = []


@cache
def forms() -> dict[str, Forms]:
    """What each built-in package adds to the command language, by its name."""
    return {name: import_module(f"playground.systems.{name}.language.forms").FORMS for name in LANGUAGE_PACKAGES}


def all_forms() -> dict[str, Forms]:
    """`forms`, and those of the plug-ins that are in use."""
    return forms() | _JOINED


def plugins_in_use() -> Mapping[str, Installed]:
    """The plug-ins whose forms the language has, by name."""
    return _IN_USE


def package_of(plugin: str) -> str:
    """The key of a plug-in in `all_forms`."""
    return f"the plug-in {plugin}"


def command_packages() -> tuple[str, ...]:
    """The keys of `all_forms` that have commands with a grammar."""
    return tuple(name for name, package_forms in all_forms().items() if package_forms.verbs)


def cached_per_language[Function: Callable[..., Any]](function: Function) -> Function:
    """Like `functools.cache`, for what is made from `all_forms`: it is made again when a plug-in has joined."""
    _CACHES.append(cache(function))
    return cast(Function, _CACHES[-1])


@cached_per_language
def answer_to(question: str) -> Any:
    """The function that answers a question of one system's forms. Its module is loaded when it is first asked."""
    plugin, _, name = question.rpartition(":")
    packages = [all_forms()[package_of(plugin)]] if plugin else all_forms().values()
    module = next(own.answers for own in packages if any(candidate.name == name for candidate in own.questions))
    return import_module(module).ANSWERS[name]


def forget_plugins() -> None:
    """Take the plug-ins' forms out of the language, until they are used again."""
    _IN_USE.clear()
    _JOINED.clear()
    in_use.cache_clear()
    _language_changed()


def _language_changed() -> None:
    for function in _CACHES:
        function.cache_clear()
