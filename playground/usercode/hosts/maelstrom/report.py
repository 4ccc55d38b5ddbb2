"""What a session remembers of a service of guests, and the figures that its report and its targets are about."""

from collections.abc import Iterator

from msgspec.structs import replace

from algorithms.machine import Asked, Record, counted
from algorithms.maelstrom.protocol import encode
from nodes.faults import Pause
from nodes.observation import Injected, Observation, Turn
from nodes.world import World
from playground.checks import HistoryRecorder, Operation
from playground.io import visible, write_duration
from playground.meters import latencies
from playground.record import percentile
from playground.system_api import Section
from playground.usercode.hosts.maelstrom.client import ClientLives, WindDown
from playground.usercode.hosts.maelstrom.evidence import has_succeeded
from playground.usercode.hosts.maelstrom.local_services import contents
from playground.usercode.hosts.maelstrom.server import Lives, Server
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.hosts.maelstrom.workloads import MaelstromTranslator, json_of
from playground.usercode.hosts.program import Tracebacks

SETS = ("broadcast", "g-set")
LONG_FAILURE = 10
"""If so many requests of a type have failed since its last success, that is no accident of the run's end."""
TOO_SLOW = 2
"""With so many real seconds to a virtual one, the programs' own timers no longer mean what they should."""


def servers(world: World, service: str) -> dict[str, Server]:
    """The servers that are up, whether their guests live or not."""
    machines = {name: world.machine(name, service) for name in world.names}
    return {name: each for name, each in machines.items() if isinstance(each, Server)}


def lives(world: World, service: str) -> list[Lives]:
    """The lives of all servers."""
    factories = (node.factories.get(service) for node in world.nodes.values())
    return [factory for factory in factories if isinstance(factory, Lives)]


def overload(world: World, service: str) -> str:
    """A clause if the computer has at some time been too slow for programs in real time; else empty."""
    slowdown = max(each.slowdown for each in lives(world, service))
    if slowdown < TOO_SLOW:
        return ""
    return f"this computer did not keep up, so the programs' own timers ran up to {slowdown:.0f} times too fast"


def excuse(world: World, service: str) -> str:
    """The overload, if it can be why the cluster has not settled: it is still slow, or retries flooded a server."""
    found = servers(world, service).values()
    if any(server.end and not server.has_flooded for server in found):
        return ""
    is_hampered = any(each.end or (each.guest is not None and each.guest.slowdown >= TOO_SLOW) for each in found)
    return overload(world, service) if is_hampered else ""


def repeated_requests(world: World, service: str) -> list[str]:
    """A clause for each request that was delivered twice, in the order of the nodes."""
    machines = (world.machine(name, service) for name in world.names)
    clients = (getattr(getattr(machine, "client", machine), "lives", None) for machine in machines)
    everyone: list[Lives | ClientLives] = [*lives(world, service), *(e for e in clients if isinstance(e, ClientLives))]
    return [clause for each in everyone for clause in each.delivery.repeated]


class Figures(Record, frozen=True):
    """The figures of the requests before the workload was wound down. Times are microseconds; the settings explain the
    names."""

    operations: int
    server_messages: int
    messages_per_operation: float
    median_latency: int
    max_latency: int
    disk_bytes: int
    reproducible: bool = True


class Ledger:
    """It keeps a history of its own unless it is given that of the run."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], history: HistoryRecorder | None = None
    ) -> None:
        self._world = world
        self._service = service
        self._records = history is None
        self.settings = lives(world, service)[0].setup.settings
        self.history = history or HistoryRecorder(service, clients, MaelstromTranslator())
        self.end: tuple[int, int] | None = None
        """The numbers of operations and of messages when the workload was wound down."""

    def observe(self, observation: Observation) -> None:
        """Take one observation. A machine is not told that it is paused, so its process is stopped from here."""
        if self._records:
            self.history.observe(observation)
        if type(observation) is Turn:
            if type(observation.event) is Asked and type(observation.event.command) is WindDown:
                self.end = len(self.history.operations), self._messages()
        elif isinstance(observation, Injected) and isinstance(observation.fault, Pause):
            server = self._world.machine(observation.fault.node, self._service)
            if isinstance(server, Server) and server.guest is not None:
                server.guest.pause()

    def _messages(self) -> int:
        return sum(each.messages for each in lives(self._world, self._service))

    @property
    def operations(self) -> tuple[Operation, ...]:
        """The operations of the workload. Until it is wound down, only those that have ended."""
        found = self.history.operations
        return found[: self.end[0]] if self.end else tuple(each for each in found if each.ended is not None)

    def figures(self) -> Figures:
        """The figures so far."""
        operations = self.operations
        messages = self.end[1] if self.end else self._messages()
        if self.settings.recovery:  # Maelstrom counts to the very end, and so includes the gossip of idle servers.
            operations = self.history.operations
            messages = self._messages()
        times = (staleness(operations) if self.settings.workload in SETS else latencies(operations)) or [0]
        saved = (self._world.node(each.name).disk.saved(self._service) for each in lives(self._world, self._service))
        disk = max((len(encode(each)) for each in map(contents, saved) if each), default=0)
        share = round(messages / max(1, len(operations)), 2)
        return Figures(len(operations), messages, share, percentile(times, 50), times[-1], disk)


def staleness(operations: tuple[Operation, ...]) -> list[int]:
    """For each value added to a set: the time from its request to that of the last read without it (us), ascending."""
    done = [operation for operation in operations if operation.outcome == "ok"]
    added = {encode(json_of(each.argument)): each.invoked_at or 0 for each in done if each.f != "read"}
    missed = dict(added)
    for read in (each for each in done if each.f == "read"):
        for value in added.keys() - map(encode, json_of(read.result)):
            missed[value] = max(missed[value], read.invoked_at or 0)
    return sorted(missed[value] - added[value] for value in added)


def rounded(duration: int) -> str:
    """Microseconds for a report."""
    return write_duration(round(duration, -3 if duration > 10_000 else -2))


def section(world: World, service: str, ledger: Ledger) -> Section:
    """What ran, and what it cost."""
    figures = ledger.figures()
    settings = ledger.settings
    reproducible, timing = _timing(world, service, settings)
    what = "time until every read has a value" if settings.workload in SETS else "latency"
    cost = (
        f"{figures.messages_per_operation:g} messages between servers per operation "
        f"({figures.server_messages:,} messages for {figures.operations:,} operations)",
        f"{what}: median {rounded(figures.median_latency)}, longest {rounded(figures.max_latency)}",
    )
    lines = [*_unavailabilities(ledger.history.operations), *_tracebacks(world, service), timing]
    lines += cost if latencies(ledger.operations) else ()
    if too_slow := overload(world, service):
        lines.append(f"{too_slow}; use fewer nodes, a lower rate, or the service timer")
    return Section(service, tuple(lines), replace(figures, reproducible=reproducible))


def _unavailabilities(operations: tuple[Operation, ...]) -> Iterator[str]:
    """The types of requests that have worked at first, and then never again. No outage shows them while others work."""
    for kind in dict.fromkeys(operation.f for operation in operations):
        made = [(place, operation) for place, operation in enumerate(operations, 1) if operation.f == kind]
        last = max((place for place, operation in made if has_succeeded(operation)), default=0)
        failed = sum(place > last for place, _ in made)
        if last and failed >= LONG_FAILURE:
            name = {"get": "read", "put": "write"}.get(kind, kind)
            yield f"no {name} succeeded after request {last:,} of {len(operations):,}, and {failed:,} more were made"


def _tracebacks(world: World, service: str) -> Iterator[str]:
    """How many the servers have logged, and the first of one of them."""
    logged = {server.name: Tracebacks() for server in lives(world, service)}
    for server in lives(world, service):
        for output in server.transcript.values():
            for line in output.log:
                logged[server.name].take(line)
    if name := next((name for name, tracebacks in logged.items() if tracebacks.first), None):
        count = counted(sum(tracebacks.count for tracebacks in logged.values()), "traceback")
        yield f"the servers logged {count}; the first on {name}: {visible(logged[name].first)}"


def _timing(world: World, service: str, settings: MaelstromSettings) -> tuple[bool, str]:
    """Whether the seed alone repeats the run, and a sentence about that."""
    node = visible(settings.node)
    if not node:
        return True, "the built-in example ran; --node runs your own program or class"
    if settings.mode == "class":
        return True, f"the class in {node} ran"
    outputs = (output for server in lives(world, service) for output in server.transcript.values())
    if refusal := next((output.refusal for output in outputs if output.refusal), ""):
        return False, f"{visible(refusal)}; so it ran in real time: not reproducible by seed; use --save"
    if settings.mode == "virtual-time":
        return True, f"{node} ran in simulated time: the seed reproduces this run"
    if settings.mode == "real-time":
        return False, f"{node} ran in real time: not reproducible by seed; use --save or --lockstep"
    if any(output.real_time for each in lives(world, service) for output in each.transcript.values()):
        return (
            False,
            f"{node} has timers of its own, so it ran in real time: not reproducible without the service timer",
        )
    if any(each.has_own_timers for each in lives(world, service)):
        paced = f"{node} ran in lockstep, but no faster than real time, because it may have timers of its own"
        return False, f"{paced}: not reproducible if they change its state"
    return True, f"{node} ran in lockstep: the seed repeats this run, if the program only reacts to its input"
