"""The planted bugs of all systems, found by name and described.

The systems' rules are correct as far as their checks know. The museum tells how far that is: it plants bugs, one at a
time, and `hunt` finds out whether random faults and the checks reveal them.
"""

from collections.abc import Iterable
from contextlib import AbstractContextManager, nullcontext
from functools import cache
from importlib import import_module
from typing import NamedTuple

from playground.io import BadInput, nearest
from playground.model.catalogue import BUILT_IN, system_called
from playground.system_api.planted_bugs.mutation import Collection, Mutation, diff, planted, planted_now
from playground.system_api.registry import from_elsewhere, system_of


class PlantedBug(NamedTuple):
    """A planted bug, the system that it is for, and the scenario that has to find it."""

    system: str
    chaos_scenario: str
    mutation: Mutation
    in_benchmark: bool = False


@cache
def all_planted_bugs() -> dict[str, PlantedBug]:
    """Every planted bug by its name, in the order of the systems."""
    found: dict[str, PlantedBug] = {}
    for system in (*map(system_of, BUILT_IN), *from_elsewhere()):
        if not system.checking.planted_bugs:
            continue
        collection: Collection = import_module(system.checking.planted_bugs).COLLECTION
        for mutation in collection.mutations:
            assert mutation.name not in found, f"two planted bugs are called {mutation.name}"
            found[mutation.name] = PlantedBug(
                system.name,
                mutation.chaos_scenario or collection.chaos_scenario,
                mutation,
                mutation.name in collection.benchmark,
            )
    return found


def planted_bug(name: str) -> PlantedBug:
    """The planted bug of this name. Raises BadInput."""
    known = all_planted_bugs()
    if name not in known:
        hint = nearest(name, known) or '; run "playground museum" to list the bugs'
        raise BadInput(f'unknown planted bug "{name}"{hint}')
    return known[name]


def with_bug(name: str | None) -> AbstractContextManager[object]:
    """A context in which the bug of this name is planted, if a name is given. Raises BadInput."""
    return planted(planted_bug(name).mutation) if name and name != planted_now() else nullcontext()


def chosen(names: Iterable[str]) -> tuple[str, ...]:
    """The bugs that these names mean, each of a bug, a system or `benchmark`; without names, all. Raises BadInput."""
    known = all_planted_bugs()
    systems = dict.fromkeys(bug.system for bug in known.values())
    found: dict[str, None] = {}
    for name in tuple(names) or systems:
        meant = system_called(name) or name
        own = [bug for bug, entry in known.items() if meant in (entry.system, entry.in_benchmark and "benchmark")]
        found.update(dict.fromkeys(own or [planted_bug(name).mutation.name]))
    return tuple(found)


def catalogue() -> str:
    """All planted bugs by system: name, what is forgotten, source."""
    found = all_planted_bugs().values()
    width = max(len(bug.mutation.name) for bug in found)
    systems = dict.fromkeys(bug.system for bug in found)
    return "\n\n".join(_of_system(system, found, width) for system in systems)


def _of_system(system: str, among: Iterable[PlantedBug], width: int) -> str:
    own = [bug.mutation for bug in among if bug.system == system]
    return "\n".join(
        [system, *(f"  {mutation.name:<{width}}  {mutation.forgets} [{mutation.source}]" for mutation in own)]
    )


def description(name: str) -> str:
    """What the bug is, who should notice, how to see it, and its diff. Raises BadInput."""
    system, chaos_scenario, bug, _ = planted_bug(name)
    scenario = f" --scenario {bug.scenario}" if bug.scenario else ""
    return "\n".join(
        [
            f"{bug.name}: {bug.forgets}",
            f"  breaks  {bug.breaks}",
            f"  source  {bug.source}",
            f"  rule    {bug.rule.source or system} ({bug.rule.id})",
            f"  checks  {', '.join(bug.checks)}",
            f"  chaos   {chaos_scenario}",
            f"  see it  playground museum run {bug.name}{scenario}",
            *([f"  harmless here: {bug.equivalent}"] if bug.equivalent else []),
            "",
            diff(bug),
        ]
    )
