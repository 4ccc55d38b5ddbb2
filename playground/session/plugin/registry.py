"""The systems that a cluster can run, by name: where a new one is plugged in.

A system of this package has a room of its name with a module `system`, which exports the value `SYSTEM`. Packages of
others name theirs by an entry point of the group `cluster_playground.systems`. A system is imported when it is first
needed, so that a run loads only those that are in it.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING

from playground.io.errors import BadInput, nearest

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

    from playground.session.plugin.forms import Forms
    from playground.session.plugin.system import System

BUILT_IN = ("raft", "ring", "paxos", "synod", "broker", "keeper", "primary_backup", "balancer", "maelstrom")
"""The rooms of this package, in the order of help texts. A cluster that names no service runs the first."""
SIDE_BY_SIDE = ("raft", "ring", "paxos", "broker", "keeper")
"""Those with a `demo_workload`. Loading the others only to ask would delay the first screen."""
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
"""The rooms that add commands or questions to the command language, in the order of help texts."""
HOSTS = ("trio_program",)
"""The rooms that have no algorithm, and run the programs that a scenario names. Lists of systems leave them out."""
OWN_CODE = "maelstrom"
"""The system whose servers are a person's own code."""
GROUP = "cluster_playground.systems"


@cache
def _from_elsewhere() -> dict[str, EntryPoint]:
    """Those of installed packages. None takes the place of a built-in one."""
    from importlib.metadata import entry_points  # Slow to import, and no built-in system needs it.

    found = sorted(entry_points(group=GROUP), key=lambda each: each.name)
    return {each.name: each for each in found if each.name not in BUILT_IN}


def command_packages() -> tuple[str, ...]:
    """The rooms with commands of their own."""
    return tuple(name for name, room in forms().items() if room.commands)


@cache
def forms() -> dict[str, Forms]:
    """What each room adds to the command language, by the room's name."""
    return {name: import_module(f"playground.systems.{name}.forms").FORMS for name in LANGUAGE_PACKAGES}


def names() -> tuple[str, ...]:
    """Every system there is."""
    return (*BUILT_IN, *_from_elsewhere())


@cache
def system_of(name: str) -> System:
    """The system of this name. Raises BadInput."""
    if name in BUILT_IN or name in HOSTS:
        found: System = import_module(f"playground.systems.{name}.system").SYSTEM
        return found
    if name not in _from_elsewhere():
        hint = nearest(name, (*names(), *HOSTS)) or f"; there are {', '.join(names())}"
        raise BadInput(f'there is no service of kind "{name}"{hint}')
    return _loaded(_from_elsewhere()[name])


def from_elsewhere() -> tuple[System, ...]:
    """The systems of other packages, except those that cannot be loaded."""
    found = []
    for name in _from_elsewhere():
        with suppress(BadInput):
            found.append(system_of(name))
    return tuple(found)


def _loaded(entry: EntryPoint) -> System:
    """A system of another package, which may have been made for another version of the playground."""
    from playground.session.plugin.system import API_VERSION, System

    try:
        found = entry.load()
    except Exception as error:
        raise BadInput(f"the system {entry.name} ({entry.value}) cannot be loaded: {error}") from error
    seam = getattr(found, "api_version", getattr(found, "seam", None))
    if seam != API_VERSION or not isinstance(found, System):
        raise BadInput(
            f"the system {entry.name} ({entry.value}) was made for seam {seam}, and this is seam {API_VERSION}"
        )
    return found
