"""The ways in which a run can be made smaller. Each returns another recording, and plays nothing."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from itertools import chain
from typing import Any, NamedTuple

from msgspec.structs import asdict, replace

from algorithms.machine import Record
from algorithms.units import SECOND
from nodes.draws import Draw, typical
from nodes.faults import Constant, Exponential, Uniform
from playground.cluster import Intervention, Recording
from playground.config import cluster_table, spec_of, workload_table
from playground.io import BadInput
from playground.language import CHANCES, parse, write_command
from playground.model import Ask, Calm, Command, HealAll, OnLinks, OnPoint, Spec, WorkloadSpec, is_wire_line
from playground.nemesis import BY_VERB, ending

STRUCTURE = ("nodes", "clients", "services", "kind", "quiet", "draws", "only")
"""Keys of a scenario's tables that are no settings: without them a run would not be smaller."""
LARGE_COUNT = 10
SIZE_SETTING = re.compile("bytes|chunk|size")
KEY = re.compile(r"(?:\b|(?<=\ba))k[1-9][0-9]*\b")
"""A key of a workload, also in `/k3` and in `ak3`, which is appended to."""


@lru_cache(maxsize=20_000)
def command_of(text: str) -> Command:
    """`parse`, for texts that come back in every attempt."""
    return parse(text, "the recording")


def is_request(intervention: Intervention) -> bool:
    """Whether a client is asked for something. All other commands are faults."""
    return isinstance(command_of(intervention.text), Ask)


def words(text: str) -> list[str]:
    """The verbs, nodes, keys and values of a text."""
    return re.findall(r"\b[A-Za-z]\w*(?:[-.]\w+)*", text)


# ---------------------------------------------------------------- lists of things that can be left out


class Items(NamedTuple):
    """One kind of thing in a run."""

    of: Callable[[Recording], Sequence[Any]]
    without: Callable[[Recording, Iterable[Any]], Recording]


def _places(run: Recording, requests: bool) -> list[int]:
    return [place for place, command in enumerate(run.interventions) if is_request(command) == requests]


def _without_places(run: Recording, places: Iterable[int]) -> Recording:
    gone = set(places)
    return replace(
        run, interventions=tuple(command for place, command in enumerate(run.interventions) if place not in gone)
    )


def _without_draws(run: Recording, draws: Iterable[Draw]) -> Recording:
    gone = set(draws)
    return with_spec(run, draws=tuple(draw for draw in run.spec.draws if draw not in gone))


def _listed(run: Recording) -> list[tuple[str, str]]:
    return [(service, operation) for service, work in workloads(run.spec).items() for operation in work.only]


def _skipping(run: Recording, operations: Iterable[tuple[str, str]]) -> Recording:
    gone = set(operations)
    for service, work in workloads(run.spec).items():
        if work.only:
            run = with_only(run, service, [operation for operation in work.only if (service, operation) not in gone])
    return run


def whole_faults(run: Recording) -> list[tuple[int, ...]]:
    """The place of each fault, with that of the command that ends it and no other fault, if there is one."""
    found: dict[int, tuple[int, ...]] = {}
    awaited: dict[int, Command] = {}
    for place, intervention in enumerate(run.interventions):
        command = command_of(intervention.text)
        if is_request(intervention) and not is_wire_line(intervention.text) and ending(command) is None:
            continue
        over = [begin for begin, end in awaited.items() if _is_end(command, end)]
        for begin in over:
            del awaited[begin]
        if len(over) == 1:
            found[over[0]] += (place,)
        else:
            found[place] = (place,)
            if (end := ending(command)) is not None:
                awaited[place] = end
    return [*found.values()]


def _is_end(command: Command, end: Command) -> bool:
    return command == end or isinstance(command, Calm) or (isinstance(command, HealAll) and isinstance(end, OnLinks))


COMMANDS = Items(lambda run: range(len(run.interventions)), _without_places)
FAULTS = Items(lambda run: _places(run, False), _without_places)
WHOLE_FAULTS = Items(whole_faults, lambda run, faults: _without_places(run, chain.from_iterable(faults)))
REQUESTS = Items(lambda run: _places(run, True), _without_places)
DRAWS = Items(lambda run: run.spec.draws, _without_draws)
OPERATIONS = Items(_listed, _skipping)


def with_command(run: Recording, place: int, text: str) -> Recording:
    commands = list(run.interventions)
    commands[place] = Intervention(commands[place].at, text)
    return replace(run, interventions=tuple(commands))


def with_one_key(run: Recording, places: Iterable[int], key: str) -> Recording:
    """The run in which the requests in these places, and all listed operations, use one of a workload's keys."""
    commands = list(run.interventions)
    for place in places:
        commands[place] = Intervention(commands[place].at, KEY.sub(key, commands[place].text))
    for service, work in workloads(run.spec).items():
        run = _with_workload(
            run, service, replace(work, only=tuple(KEY.sub(key, operation) for operation in work.only))
        )
    return replace(run, interventions=tuple(commands))


def kind_of(fault: Intervention) -> str:
    """The word that a fault shares with the command that ends it, such as `restart` for a kill."""
    verb = fault.text.partition(" ")[0]
    return BY_VERB[verb].end if verb in BY_VERB and BY_VERB[verb].end not in ("", "heal") else verb


# ---------------------------------------------------------------- time


def ended(run: Recording, at: int) -> Recording:
    """The run up to this instant. Workloads end a second later, because a settle phase may wait for them."""
    for service, work in workloads(run.spec).items():
        run = _with_workload(run, service, replace(work, until=min(work.until, at + 1_000_000)))
    return run.up_to(at)


def without_time(run: Recording, since: int, until: int) -> Recording:
    """Cut out a stretch of time (us). Its commands happen together where it was, and workloads skip it as well."""

    def moved(at: int) -> int:
        return at if at <= since else max(since, at - (until - since))

    for service, work in workloads(run.spec).items():
        only = dict(_moved_operation(operation, work, moved) for operation in work.only)
        ends = work.until and max(moved(work.until), moved(work.start) + 1)
        shorter = replace(work, start=moved(work.start), until=ends, only=tuple(map(" ".join, only.items())))
        run = _with_workload(run, service, shorter)
    return _retimed(run, moved)


def _moved_operation(listed: str, work: WorkloadSpec, moved: Callable[[int], int]) -> tuple[str, str]:
    """A listed operation has a number and no time, so it gets the number that comes up at about its new time."""
    name, _, what = listed.partition(" ")
    client, *life, number = name.split(".")
    gap = SECOND // work.rate if work.kind == "open" else work.think
    if life or not gap:
        return name, what
    return f"{client}.{max(1, (moved(work.start + int(number) * gap) - moved(work.start)) // gap)}", what


def rounded(run: Recording, grid: int) -> Recording:
    """The run with its times rounded up to multiples of `grid` (us)."""
    return _retimed(run, lambda at: -(-at // grid) * grid)


def stretched(run: Recording, factor: int) -> Recording:
    """The run with all pauses this many times as long."""
    return _retimed(run, lambda at: at * factor)


def _retimed(run: Recording, time: Callable[[int], int]) -> Recording:
    moved = tuple(replace(command, at=time(command.at)) for command in run.interventions)
    return replace(run, interventions=moved, until=time(run.until))


# ---------------------------------------------------------------- the cluster


def with_spec(run: Recording, **changes: Any) -> Recording:
    return replace(run, spec=replace(run.spec, **changes))


def workloads(spec: Spec) -> dict[str, WorkloadSpec]:
    return {service.name: work for service in spec.services if (work := spec.work(service.name))}


def with_only(run: Recording, service: str, only: Sequence[str]) -> Recording:
    """The run in which the service's workload makes only these operations. With none, the workload goes."""
    clients = tuple(sorted({operation.partition(".")[0] for operation in only}))
    smaller = replace(workloads(run.spec)[service], only=tuple(only), clients=clients)
    return _with_workload(run, service, smaller if only else None)


def _with_workload(run: Recording, service: str, smaller: WorkloadSpec | None) -> Recording:
    spec = run.spec
    work = workloads(run.spec)[service]
    first, *rest = (smaller if workload is work else workload for workload in (spec.workload, *spec.workloads))
    return with_spec(run, workload=first, workloads=tuple(filter(None, rest)))


def renamed(text: str, names: Mapping[str, str]) -> str:
    """The command with other nodes. An empty name leaves a node out; if the command needs it, the result is empty."""
    if not any(word in names for word in words(text)):
        return text
    with suppress(BadInput, LookupError):
        written = write_command(_renamed(command_of(text), names))
        if (
            write_command(command_of(written)) == written
        ):  # A partition with one side left would be read as a short form.
            return written
    return ""


def _renamed(value: Any, names: Mapping[str, str]) -> Any:
    """Raises LookupError if nothing is left of the value."""
    if isinstance(value, tuple):
        kept = []
        for item in value:
            with suppress(LookupError):
                kept.append(_renamed(item, names))
        if value and not kept:
            raise LookupError(value)
        return tuple(kept)
    if isinstance(value, Record):
        return replace(value, **{field: _renamed(item, names) for field, item in asdict(value).items()})
    if isinstance(value, str) and value in names:
        if not names[value]:
            raise LookupError(value)
        return names[value]
    return value


def with_names(run: Recording, names: Mapping[str, str]) -> Recording:
    """The run with every command `renamed`."""
    commands = (Intervention(command.at, renamed(command.text, names)) for command in run.interventions)
    return replace(run, interventions=tuple(command for command in commands if command.text))


def without_names(run: Recording, names: Sequence[str]) -> Recording:
    """The run without these nodes, clients or services; unchanged if there can be no such cluster."""
    draws = (draw for draw in run.spec.draws if {*names} & {*asdict(draw.occasion).values()})
    operations = (operation for operation in _listed(run) if operation[1].partition(".")[0] in names)
    rest = with_names(_skipping(_without_draws(run, draws), operations), dict.fromkeys(names, ""))
    with suppress(BadInput):
        return replace(rest, spec=spec_of(_pruned(_tables(rest.spec), names), ""))
    return run


def _tables(spec: Spec) -> dict[str, Any]:
    return {"cluster": cluster_table(spec), "workload": workload_table(spec)}


def _pruned(value: Any, names: Sequence[str]) -> Any:
    if isinstance(value, dict):
        return {key: _pruned(item, names) for key, item in value.items() if key not in names}
    return [item for item in value if item not in names] if isinstance(value, list | tuple) else value


def settings(run: Recording) -> list[tuple[str, ...]]:
    """The paths of the settings that a scenario of this run states."""
    return list(_paths(_tables(run.spec)))


def _paths(table: dict[str, Any]) -> Iterator[tuple[str, ...]]:
    for key, value in table.items():
        if isinstance(value, dict) and key != "preset":
            yield from ((key, *rest) for rest in _paths(value))
        elif key not in STRUCTURE:
            yield (key,)


def with_lower_counts(run: Recording) -> Recording:
    """The run with a tenth of each large count that its services state, such as the entries between two snapshots.

    Quorums and other counts on which safety rests are small. The run is unchanged if its systems refuse the result.
    """
    tables = _tables(run.spec)
    for service in run.spec.services:
        table = tables["cluster"][service.name]
        counts = (key for key, value in table.items() if type(value) is int and not SIZE_SETTING.search(key))
        table |= {key: max(2, table[key] // 10) for key in counts if table[key] >= LARGE_COUNT}
    with suppress(BadInput):
        return replace(run, spec=spec_of(tables, ""))
    return run


def with_default(run: Recording, path: tuple[str, ...]) -> Recording:
    """The run with the default of one of its `settings`; unchanged if the others do not allow that."""
    table = tables = _tables(run.spec)
    with suppress(BadInput, KeyError):
        for key in path[:-1]:
            table = table[key]
        del table[path[-1]]
        return replace(run, spec=spec_of(tables, ""))
    return run


# ---------------------------------------------------------------- chance


def quietened(run: Recording, draws: Sequence[Draw] = (), certain: bool = False) -> Recording:
    """The run in a quiet world with these draws.

    Random latencies become their mean. Faults with a probability are left out, or with `certain` hit every packet.
    """
    fixed = ((command.at, _without_chance(command_of(command.text), certain)) for command in run.interventions)
    commands = tuple(Intervention(at, write_command(command)) for at, command in fixed if command is not None)
    return with_spec(replace(run, interventions=commands), quiet=True, draws=tuple(draws), shuffle_ties=False)


def _without_chance(command: Any, certain: bool) -> Any:
    match command:
        case OnPoint():
            fault = _without_chance(command.fault, certain)
            return fault and replace(command, fault=fault)
        case OnLinks(fault="delay", arguments=(Uniform() | Exponential() as latency,)):
            return replace(command, arguments=(Constant(typical(latency)),))
        case OnLinks(fault=fault, arguments=(share,)) if certain and fault in CHANCES:
            return replace(command, arguments=(float(bool(share)),))
        case OnLinks(fault=fault) if fault in CHANCES:
            return None
    return command
