"""What a system's clients can be asked to do, by commands and by a workload."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from algorithms import kv
from algorithms.machine import Record
from nodes.world import World
from playground.checks import KvTranslator, OperationTranslator
from playground.io import Table, unsupported
from playground.model import Ask, Form, Forms, KvOperations, KvWorkload, Operations, WorkloadSpec, verb_of

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec
    from playground.system_api.running import Running


class AtServer(Record, frozen=True):
    """A command that an operator gives on a server's own node, so that it needs neither client nor network."""

    node: str
    command: Record


class Unanswered(Record, frozen=True):
    """A command that reaches the client machine as a message from its own node, and has no outcome."""

    message: Record


class Requests:
    """Turns commands into requests to the client machine: first `refusal`, then `resolve`, then `request`."""

    verbs: tuple[str, ...] = ()
    """The verbs of the command language that its clients understand, such as `put`."""
    tolerates_resizing = False
    """Whether a node can be added or removed beside it, although it has no `add node`. A cluster without that command
    then creates the node itself, and the service takes it in by `Inspection.welcome` and lets it go by `farewell`."""
    resizes_alone = False
    """The same, but only as a cluster's only service. Beside others, `add node` must keep its recorded form."""
    forms: Forms = Forms()
    """The commands, selectors and questions that a plug-in adds to the language."""
    commands: Mapping[str, type[Record]] = {}
    """A shorthand for commands that follow the name of the service (`token: pass n2 5`) and need no grammar. Each
    becomes this record, whose fields are the arguments in order and whose docstring is the help."""
    reading: OperationTranslator = KvTranslator()
    """How its operations are written in histories."""

    def changes_members(self, spec: Spec) -> bool:
        """Whether it takes `add node` and `remove node` in this cluster, although `verbs` lacks them."""
        return False

    def language(self, system: str) -> Forms:
        """`forms`, with a form for each of `commands`."""
        simple = []
        for verb, record in self.commands.items():
            words = " ".join((verb, *(field.upper() for field in record.__struct_fields__)))
            summary = " ".join((record.__doc__ or "").strip().partition("\n\n")[0].split()).removesuffix(".")
            simple.append(Form(verb, f"SERVICE: {words} [on CLIENT]", summary, f"{system}: {words}"))
        return replace(self.forms, commands=(*self.forms.commands, *simple))

    def refusal(self, ask: Ask, service: str) -> str:
        """A sentence if no service of this kind can ever do what is asked; otherwise empty."""
        verb = verb_of(ask.request)
        known = dict.fromkeys((*self.verbs, *(form.verb for form in self.forms.commands), *self.commands))
        return "" if verb in known else unsupported(service, verb, f"; valid commands: {', '.join(known)}")

    def resolve(self, ask: Ask, service: ServiceSpec, world: World) -> Ask:
        """The same request with whatever was left out. Raises BadInput if it makes no sense now."""
        return ask

    def request(self, ask: Ask, session: Running) -> Record:
        """What the client machine gets for a resolved request; or an `AtServer`."""
        return ask.request

    def as_request(self, command: Record) -> Ask:
        """The inverse of `request`. With it, shrinking writes the operations of a workload as commands."""
        return Ask(command)

    def has_no_result(self, request: Record) -> bool:
        """Whether `answer()` is `done` after this one of `commands`, although its outcome is `Ok(None)`."""
        return False

    def answer(self, outcome: Record) -> kv.Value:
        """What the condition `answer()` compares, for an outcome that is not `Ok`, `Failed` or `Unknown`."""
        return str(outcome)


class SimulationCost(NamedTuple):
    """The resources that it takes to simulate and check a service, as measured on one core of a small cloud server."""

    idle_seconds: float
    """The CPU time of one simulated second without requests."""
    request_seconds: float
    """The CPU time of one operation of the workload."""
    request_bytes: float
    """The memory that one operation occupies until the run ends, in the history and on the servers' disks."""


class Workloads:
    """What clients do by themselves. Without a subclass, they use a store of keys and values."""

    default: WorkloadSpec = KvWorkload()
    """The system's workload record, with the values of an empty table [workload]. Its fields are that table's keys."""
    prerequisite = ""
    """The line that the settings of the service need for that workload to succeed. Reports recommend it."""

    def __init__(self, default: WorkloadSpec | None = None) -> None:
        self.default = default or self.default
        if not self.default.MIX:
            raise TypeError(f"{type(self.default).__name__} must name its operations in `MIX`.")

    def operations(self, workload: Any) -> Operations:
        """Create what turns the workload's draws into requests, for one life of one client."""
        return KvOperations()

    def operations_for(self, workload: Any, settings: Any) -> Callable[[], Operations]:
        """Return a factory for the `operations`, for a system whose requests depend on its servers' `settings`."""
        return partial(self.operations, workload)

    def cost(self, workload: Any, settings: Any, servers: int) -> SimulationCost:
        """Estimate the service's cost; `workload` is None if it has none. By default, every server gets each write."""
        value_size = workload.value_size if workload else 0
        return SimulationCost(0.002 * servers, 0.000_25 + 0.000_07 * servers, 800 + 250 * servers + value_size)

    def why_ineffective(self, workload: Any, name: str) -> str:
        """Why the field of this name does less in the workload than a user would expect; usually empty."""
        return ""

    def validate(self, table: Table, workload: Any, settings: Any, nodes: tuple[str, ...]) -> None:
        """Raise `table.wrong(...)` if the clients cannot run this workload against servers with these settings."""
        if not any(getattr(workload, field) for field in workload.MIX):
            raise table.wrong(
                workload.MIX[0], f"a workload needs a positive weight for one of {', '.join(workload.MIX)}"
            )


class NoWorkloads(Workloads):
    """Refuses every workload, with this reason."""

    default = WorkloadSpec()

    def __init__(self, reason: str = "this service does not support a workload") -> None:
        self._reason = reason

    def validate(self, table: Table, workload: Any, settings: Any, nodes: tuple[str, ...]) -> None:
        raise table.wrong("service", self._reason)
