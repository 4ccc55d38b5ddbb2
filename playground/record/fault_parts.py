"""Records what each command did to each node and link, and for how long. Times are microseconds.

A command's span has one end, but `restart n1` ends `kill n1 n2` for only one of its nodes. Its parts say when each node
was down, paused or starting, and when each link was cut. A node that no part names is running normally.
"""

from collections.abc import Iterator, Sequence

from algorithms.machine import Record
from nodes.touches import Harm, Target
from playground.cluster import GivenCommand, Halt, Place, is_repair
from playground.language import faults_of
from playground.model import Command, OnNodes, SetLoad, names_in


class FaultPart(Record, frozen=True):
    """One kind of harm that some nodes or links had from `since` to `until`. The two are equal if it took no time."""

    target: Target
    harm: Harm
    places: tuple[Place, ...]
    """Each is a node, or the source and target of a link. A service or a message type follows if only that is hit."""
    since: int
    until: int
    is_starting: bool = False
    """Whether the nodes were in their `start_time` after a restart."""
    is_repeated: bool = False
    """Whether it ended only because a later command injected the same fault again."""
    due: int | None = None
    """When the fault's `for` would end it; None if it has none."""

    @property
    def is_blocking(self) -> bool:
        """Whether it stops a process or a link altogether, so that a second such fault adds nothing."""
        return self.target is not Target.DISK and self.harm in (Harm.STOPS, Harm.HOLDS, Harm.BLOCKS)


def parts_of_command(given: GivenCommand, command: Command, until: int) -> Iterator[FaultPart]:
    """Yield the parts of a fault whose span ends at `until`. A request has none."""
    standing = given.standing
    if standing is None or not given.is_fault:
        return
    if not standing.size:
        yield from _momentary_parts(command, standing.at)
        return

    due = standing.at + given.recorded.lasts if given.recorded.lasts else None
    alike: dict[tuple[type, int, bool], list[Place]] = {}
    for part in (*standing.part_ends, *standing.parts):
        kind, place = part
        end = min(until, standing.part_ends.get(part, until))
        alike.setdefault((kind, end, part in standing.repeated_parts), []).append(place)
    for (kind, end, is_repeated), places in alike.items():
        if kind is SetLoad:
            yield FaultPart(Target.CLUSTER, Harm.SLOWS, (), standing.at, end)
        else:
            touch = kind.TOUCH  # type: ignore[attr-defined]
            yield FaultPart(touch.target, touch.harm, tuple(places), standing.at, end, is_repeated=is_repeated, due=due)


def _momentary_parts(command: Command, at: int) -> Iterator[FaultPart]:
    """Yield the part of a fault that leaves nothing in force, such as a restart or a wiped disk."""
    harmful = [fault for fault in faults_of(command) if not is_repair(fault)]
    if harmful and isinstance(command, OnNodes):
        touch = harmful[0].TOUCH
        places = tuple((node,) for node in names_in(command.nodes))
        yield FaultPart(touch.target, touch.harm, places, at, at)


def part_of_halt(halt: Halt, end: int) -> FaultPart:
    """Return the time in which a node had stopped or was starting, in a run that goes up to the instant `end`."""
    until = end if halt.until is None else min(halt.until, end)
    if halt.part is None:
        return FaultPart(Target.PROCESS, Harm.STOPS, ((halt.node,),), halt.since, until, is_starting=halt.is_startup)
    kind, place = halt.part
    touch = kind.TOUCH  # type: ignore[attr-defined]
    return FaultPart(touch.target, touch.harm, (place,), halt.since, until)


def stopped_nodes(parts: Sequence[FaultPart], at: int) -> set[str]:
    """Return the nodes whose process these parts keep down at the instant `at`."""
    active = (part for part in parts if part.since <= at < part.until and not part.is_starting)
    stops = (part for part in active if part.target is Target.PROCESS and part.harm is Harm.STOPS)
    return {node for part in stops for node, *_ in part.places}
