"""Code of a person's own as the servers of a cluster: a Python class, or a program in any language.

One system hosts such code. This module is how the layers below it reach it: scenarios, recordings and labs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple, Protocol

from playground.config.sandboxing import is_sandboxed
from playground.io import as_argument
from playground.model.catalogue import OWN_CODE, module_of
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.model import Spec


ONLY_READING = ContextVar("ONLY_READING", default=False)
"""Set while a cluster is read that will not run. Its programs then need not exist, and nobody has to trust them."""


class Hosting(Protocol):
    """The module `hosting` in the package of that system. Its functions raise BadInput."""

    def with_node(
        self, spec: Spec, node: str, source: str | None = None, lockstep: bool = False, real_time: bool = False
    ) -> Spec:
        """The cluster with this command or Python file as its servers. The code may run in this process from now on.

        A program in Python runs in virtual time, unless `real_time` is asked for or the runtime refuses it. `lockstep`
        applies to programs that run as ordinary processes. Within `sandboxed`, a class is confined instead, and a
        program needs consent.
        """

    def is_class(self, node: str) -> bool:
        """Whether this is a file with a class, which the sandbox can confine. Nothing is run."""

    def confined(self, path: str) -> AbstractContextManager[Callable[[Spec], Spec]]:
        """Like `with_node`, for a class that is not trusted: it runs in a sandbox, until the end of the block.

        It needs consent if the sandbox cannot filter system calls here.
        """

    def declared(self, node: str, changes: str = "") -> tuple[str, str]:
        """The built-in scenario that this file or command asks for, and its changes to it.

        The workload is the one in the user's `changes`, or the one that a class states, or else it is found by trying.
        """

    def workload_of(self, spec: Spec) -> str:
        """The name of what the clients of those servers ask for."""

    def varied[Scenario](self, scenario: Scenario, changes: str, node: str = "") -> Scenario:
        """The scenario with changes like `nodes=25,faults=partition`, for the code `node` if that is known."""

    def with_defaults(self, spec: Spec) -> Spec:
        """The cluster of a scenario, whose clients act as Maelstrom's do unless it says otherwise."""

    def class_file(self, spec: Spec) -> str:
        """The file of the class that runs in this cluster; empty if none does."""

    def simulated_node(self, spec: Spec) -> str:
        """The class's file or the command of servers whose runs repeat, so that they can be searched; else empty."""

    def safety_rules(self, spec: Spec) -> tuple[str, ...]:
        """The checks of the rules that the class or its lab says must hold, always or in the end."""

    def validate_lab_rules(self, parts: Mapping[Path, Sequence[Spec]]) -> None:
        """Raise BadInput if a rule or model of these tests, which are by folder, would check nothing."""

    def validate_request(self, spec: Spec, request: object, servers: tuple[str, ...]) -> None:
        """Raise BadInput for an `rpc` that goes to none of these servers, or does not fit the workload."""

    def is_real_time(self, spec: Spec) -> bool:
        """Whether programs run in this cluster whose timers follow the wall clock."""

    def without_transcript(self, spec: Spec) -> Spec:
        """The cluster of a recording, without what its servers wrote."""

    def check_transcripts(self, spec: Spec, size: int) -> None:
        """Refuse transcripts that are damaged, or too large for a file or line of `size` bytes."""

    def dismiss(self) -> None:
        """Forget what the servers have written, and read their files again, which may have been edited."""


def hosting() -> Hosting:
    """It is imported when it is first needed."""
    return import_module(module_of(OWN_CODE, "hosting"))


def is_hosted(spec: Spec) -> bool:
    """Whether the cluster has a service that can run such code."""
    return any(service.kind == OWN_CODE for service in spec.services)


def node_of(spec: Spec) -> str:
    """The file or command of the user's servers in this cluster; empty if it has none."""
    return next((getattr(service.settings, "node", "") for service in spec.services if service.kind == OWN_CODE), "")


def programs_of(spec: Spec) -> list[str]:
    """The command lines that this cluster starts by itself, outside the sandbox."""
    return [
        *dict.fromkeys(
            line for service in spec.services for line in system_of(service.kind).user_code.programs(service)
        )
    ]


def runs_user_code(spec: Spec) -> bool:
    """Return whether the cluster runs the user's code, which cannot run in two threads at once."""
    return is_hosted(spec) or bool(programs_of(spec))


def with_node(spec: Spec, node: str, source: str | None = None) -> Spec:
    """The cluster with the class in the file `node` as its servers, as it is now or as in `source`. Raises BadInput."""
    return hosting().with_node(spec, node, source)


class NodeOptions(NamedTuple):
    """`--node`, `--lockstep`, `--with` and `--real-time`."""

    node: str = ""
    lockstep: bool = False
    changes: str = ""
    real_time: bool = False

    def __str__(self) -> str:
        """As they are typed, with a space before each."""
        flags = ""
        if self.node:
            flags += f" --node {as_argument(self.node)}"
        if self.node and is_sandboxed():
            flags += " --sandbox"
        if self.real_time:
            flags += " --real-time"
        if self.lockstep:
            flags += " --lockstep"
        if self.changes:
            flags += f" --with {as_argument(self.changes)}"
        return flags


NO_OPTIONS = NodeOptions()
OPTIONS = ContextVar("OPTIONS", default=NO_OPTIONS)
"""The options of the command that is running. They hold for every scenario that it loads."""


@contextmanager
def node_options(options: NodeOptions) -> Iterator[None]:
    """Let these options hold for every scenario that the block loads."""
    before = OPTIONS.set(options)
    try:
        yield
    finally:
        OPTIONS.reset(before)
