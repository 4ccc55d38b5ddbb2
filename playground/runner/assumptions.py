"""Says what a run of `production` has assumed, and where it is on untested ground.

Each system lists its own assumptions beside its settings (`Production.assumptions`). Those that all share are here.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cluster import ASSUMED, UNTESTED, StepWarning
from playground.config import as_options, parts_of
from playground.io import write_duration
from playground.record import ServiceFigures
from playground.runner.run_facts import ProductionRun
from playground.system_api import CUTS, STARTS, STOPS, Assumption, Hit, Production, ServiceFacts
from playground.text import lasting, listed

COMPARED = ("kill", "pause", "shut down", "restart", "add consumer", "remove consumer", "lose", *CUTS)
"""The kinds of fault that `tests/bench/beside_real.py` has applied to the real systems."""
MOST_NAMED = 3
USUAL_SERVERS = ("n1", "n2", "n3", "n4", "n5")
SUGGESTED_START = 5 * SECOND
"""The `start_time` to try if that of the real system has not been measured."""


def _cut_off_from_peers(run: ServiceFacts) -> tuple[str, ...]:
    """The servers that the first isolation or partition cuts off, unless the script cuts clients off too."""
    cuts = run.of_kind(*CUTS)
    if any(hit.clients for hit in cuts):
        return ()
    return next((hit.servers for hit in cuts if hit.kind == "partition" or "isolate" in hit.words), ())


def _depends_on_node_count(run: ServiceFacts) -> bool:
    """Return whether faults hit several of the default servers, and nothing shows that the user expects five."""
    if run.servers != USUAL_SERVERS or run.names("n5"):
        return False
    placements = (run.stated.get(name) for name in ("zones", "racks"))
    if any(isinstance(zones, list | tuple) and len(zones) == len(run.servers) for zones in placements):
        return False
    return len(run.zones) != len(run.servers) and 1 < run.most_hit < len(run.servers)


CLIENT_LINKS = Assumption(
    "client-links",
    "Assumes that clients can still reach every server",
    lambda run: run.is_harmed and _cut_off_from_peers(run),
    purpose="partition the clients too",
    command="partition {servers} | *",
    values=lambda run: {"servers": " ".join(_cut_off_from_peers(run))},
)
SHARED = (
    Assumption(
        "nodes",
        "Assumes 5 servers because nodes is not set",
        _depends_on_node_count,
        unless_stated=("nodes",),
    ),
    CLIENT_LINKS,
    Assumption(
        "capacity",
        "Assumes a fixed processing time per event, so the run does not show how much load real servers can handle",
        lambda run: run.of_kind("load"),
        unless_stated=("capacity",),
        purpose="simulate overload",
        settings=("capacity=100",),
    ),
    Assumption(
        "heartbeats",
        "Assumes that overload never delays heartbeats. An overloaded real server can also lose its leadership or "
        "be marked down",
        lambda run: run.is_overloaded,
    ),
)


def assumptions(played: ProductionRun, figures: Mapping[str, ServiceFigures]) -> tuple[StepWarning, ...]:
    """A remark for each assumption that applies to this run, and then those on untested ground."""
    runs = [
        (part, played.circumstances(service, part, figures.get(service.name)))
        for service, part in parts_of(played.spec)
    ]
    if not runs:
        return ()
    remarks = list(_instant_start(played, [run for _, run in runs]))
    for part, run in runs:
        remarks += _remarks(ASSUMED, part.assumptions, run)
    for _, run in runs:
        remarks += _remarks(ASSUMED, SHARED, run)
    for part, run in runs:
        remarks += _differences(part, run)
    remarks += untested(played)
    return tuple(first_of_each_topic(remarks))


def first_of_each_topic(remarks: Iterable[StepWarning]) -> list[StepWarning]:
    """Keep the first remark on each topic. It is minor only if all on its topic are."""
    by_topic: dict[str, StepWarning] = {}
    for remark in remarks:
        first = by_topic.setdefault(remark.topic, remark)
        if first.is_minor and not remark.is_minor:
            by_topic[remark.topic] = replace(first, is_minor=False)
    return list(by_topic.values())


def _remarks(kind: str, candidates: Iterable[Assumption], run: ServiceFacts) -> Iterator[StepWarning]:
    for assumption in candidates:
        if run.stated.keys().isdisjoint(assumption.unless_stated) and assumption.matters(run):
            values = assumption.values(run) if assumption.values else {}
            options = as_options([setting.format_map(values) for setting in assumption.settings])
            remedy = options.strip() or assumption.command.format_map(values)
            text = assumption.text.format_map(values)
            is_minor = assumption.decides is not None and not assumption.decides(run)
            yield _remark(kind, assumption.topic, text, assumption.purpose, remedy, is_minor=is_minor)


def _differences(part: Production, run: ServiceFacts) -> Iterator[StepWarning]:
    if not isinstance(part.differences, Mapping):
        return _remarks(UNTESTED, part.differences, run)
    return (_remark(UNTESTED, clause, clause) for kind, clause in part.differences.items() if run.of_kind(kind))


def _remark(
    kind: str, topic: str, text: str, purpose: str = "", remedy: str = "", *, is_minor: bool = False
) -> StepWarning:
    return StepWarning(0, 0, kind, text, purpose=purpose, remedy=remedy, topic=topic, is_minor=is_minor)


def _instant_start(played: ProductionRun, runs: Sequence[ServiceFacts]) -> Iterator[StepWarning]:
    """All processes have one `start_time`, so the slowest system gives the example."""
    restarts = [hit for hit in played.hits if hit.kind == "restart"]
    if not restarts or played.spec.start_time or "start_time" in played.asked:
        return
    text = "Assumes that restarts are instantaneous"
    slowest = max((part for _, part in parts_of(played.spec)), key=lambda part: part.measured_start)
    start_time = slowest.measured_start or SUGGESTED_START
    is_minor = not any(_is_restart_urgent(restart, start_time, run) for restart in restarts for run in runs)
    if slowest.measured_start and any(hit.servers for hit in restarts):
        text += f". With almost no data, {slowest.product} took {lasting(slowest.measured_start)} to start"
        option = f"--set start_time={write_duration(slowest.measured_start)}"
        yield _remark(ASSUMED, "start-time", text, "simulate this", option, is_minor=is_minor)
    else:
        option = f"--set start_time={write_duration(SUGGESTED_START)}"
        yield _remark(ASSUMED, "start-time", text, f"try {lasting(SUGGESTED_START)}", option, is_minor=is_minor)


def _is_restart_urgent(restart: Hit, start_time: int, run: ServiceFacts) -> bool:
    """Return whether a restart that took `start_time` could cause or prolong an outage."""
    at = restart.since
    if any(time.start <= at <= time.stop for time in run.downtimes):
        return True

    nodes = {*restart.servers, *restart.clients}
    faults = [hit for hit in run.hits if hit.kind not in STARTS]
    stops = [hit for hit in faults if hit.kind in STOPS and hit.since < at <= hit.until]
    was_running = not nodes <= {node for hit in stops for node in (*hit.servers, *hit.clients)}
    meets_fault = any(hit.servers and at <= hit.since < at + start_time for hit in faults)
    return was_running or meets_fault or bool(restart.clients)


def untested(played: ProductionRun) -> Iterator[StepWarning]:
    """The remarks on faults whose figures nobody should take for measured ones, whatever the system."""
    kinds = dict.fromkeys(hit.kind for hit in played.hits if hit.kind not in ("", "load", "start"))
    compared = [(*COMPARED, *part.also_compared) for _, part in parts_of(played.spec)]
    if unknown := [f'"{kind}"' for kind in kinds if any(kind not in kind_list for kind_list in compared)]:
        text = f"The simulation of {listed(unknown, MOST_NAMED)} has not been validated against the real systems"
        yield _remark(UNTESTED, "never-compared", text, is_minor=True)
