"""A Python class as a guest in this process: a `Node`, or a machine with `handle`.

The file is executed anew for every life of every server. So global variables and class attributes belong to one life,
as they would in a process of its own.
"""

from __future__ import annotations

import inspect
import os
import random
import re
import reprlib
import traceback
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext, suppress
from difflib import get_close_matches
from enum import Enum
from functools import cached_property, lru_cache
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import msgspec

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import STATUS, WORKLOADS, Body, encode
from playground.checks import Remark
from playground.cluster import DEBUGGING
from playground.config import is_sandboxed
from playground.io import (
    BadInput,
    Mask,
    OverLimit,
    Source,
    empty_module,
    is_own,
    long_limit,
    own_sources,
    use_environment,
)
from playground.usercode.hosts.maelstrom.guests.attributes import attributes_of, with_properties
from playground.usercode.hosts.maelstrom.guests.guest import Guest, Input, Output, log_lines
from playground.usercode.hosts.maelstrom.guests.machine import MachineNode
from playground.usercode.hosts.maelstrom.guests.own_modules import Folder, OwnModules
from playground.usercode.hosts.maelstrom.guests.real_io import RealIO, Untestable
from playground.usercode.hosts.maelstrom.guests.supervision import SUPERVISOR, TURN_LIMIT, supervised
from playground.usercode.hosts.maelstrom.guests.surroundings import Misuse, Surroundings
from playground.usercode.hosts.variables import Copier, Reader, fields_of, role_constants
from playground.usercode.hosts.variables.names import ROLE, may_be_raft

MODULE = "own_node"
ROLES = ("leader", "follower", "candidate", "pre_candidate")
TERMS = ("term", "current_term")


class Code:
    """The text of a file at one moment. Creating it runs nothing. Raises BadInput if it is not Python."""

    modules: OwnModules
    """The file and the user's modules that it has imported, as they were executed last."""

    def __init__(self, path: str, source: str) -> None:
        self.path = path
        self.source = source
        self.folder = os.path.dirname(os.path.abspath(path))
        try:
            # Even under `python -O` the asserts stay, or the rules that consist of them would always hold.
            self._compiled = compile(source, path, "exec", dont_inherit=True, optimize=0)
        except SyntaxError as error:
            if not is_sandboxed():  # This would run the interpreter of a `.venv` in the submission.
                use_environment(Path(path))  # It says so if the project has a newer Python.
            raise BadInput(f"{path}, line {error.lineno or 1}: {error.msg}") from None
        except (ValueError, RecursionError, MemoryError) as error:
            raise BadInput(f"{path} is not Python: {error}") from None

    @cached_property
    def files(self) -> list[Source]:
        """The file, and the readable files beside it that it imports."""
        return own_sources([Path(self.path)], {Path(self.path): self.source.encode()})

    @cached_property
    def sources(self) -> tuple[str, ...]:
        """The texts of `files`."""
        return self.source, *(file.content.decode("utf-8-sig", "replace") for file in self.files[1:])

    @cached_property
    def imports(self) -> Folder:
        return Folder(self.folder, self.files, self._is_own)

    @cached_property
    def imports_random(self) -> bool:
        """Whether `random` must be seeded for each turn, which takes longer than most turns."""
        return any("random" in file.packages for file in self.files)

    @cached_property
    def surroundings(self) -> Surroundings:
        return Surroundings(self.files, self._is_own)

    @cached_property
    def has_breakpoint(self) -> bool:
        return any(re.search(r"\b(breakpoint|set_trace)\(", source) for source in self.sources)

    def stoppable(self, given: Input, remarks: list[Remark]) -> AbstractContextManager[None]:
        """Surrounds a turn in which the debugger may be wanted."""
        from playground.usercode.hosts.maelstrom.guests import breakpoints  # Python's debugger is slow to import.

        return breakpoints.stoppable(breakpoints.Subject(self.path, self._is_own, TURN_LIMIT.stop), given, remarks)

    def execute(self) -> ModuleType:
        """Raises what the file raises."""
        module = empty_module(MODULE, self.path)
        self.modules = OwnModules(self.imports, module)
        with self.modules:
            exec(self._compiled, vars(module))
        return module

    def load(self) -> type:
        """Execute the file, and return the last class in it that can be a server. Raises what the file raises."""
        module = self.execute()
        classes = [each for each in vars(module).values() if isinstance(each, type) and each.__module__ == MODULE]
        for method in ("on_message", "handle"):
            if found := [candidate for candidate in classes if hasattr(candidate, method)]:
                return found[-1]
        raise BadInput(f"{self.path} has no subclass of Node, and no class with a method on_message or handle")

    def checked(self) -> type:
        """The class. Raises BadInput if it cannot be loaded."""
        if is_sandboxed():
            raise BadInput(f"this command would run {self.path} outside the sandbox, so it does not support --sandbox")
        use_environment(Path(self.path))
        long_limit()  # A mistake in its variable must not pass for the class's own exception.
        return self.guarded(self.load)

    def guarded[T](self, loading: Callable[[], T]) -> T:
        """The result of `load` or `execute`. Whatever goes wrong in it raises BadInput."""
        try:
            with supervised(), self.surroundings.at(0, []):
                return loading()
        except BadInput, KeyboardInterrupt:
            raise
        except RealIO as error:
            raise self.refusal(error) from None
        except BaseException as error:
            raise BadInput(self.complaint(error).partition("\n")[0].replace("raised", "loading raised", 1)) from None

    def _is_own(self, file: str) -> bool:
        return file == self.path or os.path.dirname(file) == self.folder or (file.endswith(".py") and is_own(file))

    def refusal(self, error: RealIO) -> Untestable:
        action = self.complaint(error).partition("\n")[0]
        return Untestable(f"{self.path} {action}, which a test does not allow; {error.args[1]}")

    def complaint(self, error: BaseException) -> str:
        """The exception and its place in one line, then the last calls within the learner's own files."""
        frames = [each for each in traceback.extract_tb(error.__traceback__) if self._is_own(each.filename)][-4:]
        lines = dict(enumerate(self.source.split("\n"), 1))
        calls = [
            f"    line {frame.lineno}, in {frame.name}: "
            f"{lines.get(frame.lineno or 0, '').strip() if frame.filename == self.path else frame.line}"
            for frame in frames
        ]
        place = f" ({frames[-1].filename}, line {frames[-1].lineno})" if frames else ""
        return "\n".join([f"{_raised(error)}{place}", *calls])


def _raised(error: BaseException) -> str:
    if isinstance(error, Misuse | RealIO):
        return str(error.args[0])
    what = "failed an assertion" if isinstance(error, AssertionError) else f"raised {type(error).__name__}"
    return f"{what}{': ' if str(error) else ''}{' '.join(Mask()(str(error)).split())[:300]}"


class ClassGuest(Guest):
    """An object of the class in `code`, or of a built-in example."""

    def __init__(self, code: Code | type[Node]) -> None:
        self._code = code
        self._node: Node | MachineNode | None = None
        self._status: list[Any] = [None, None, None]
        self._copier = Copier()
        self._modules: AbstractContextManager[None] = nullcontext()

    def react(self, given: Input) -> Output:
        with supervised() as printed:
            try:
                output = self.turn(given)
                if not output.end:
                    SUPERVISOR.look()  # Memory may also leak in turns that are too short for the timer.
            except OverLimit as error:
                output = Output(end=_raised(error), exception=type(error).__name__)
        text = printed.getvalue()
        return output._replace(log=log_lines(self._mask(text).encode(errors="replace").decode())) if text else output

    @cached_property
    def _mask(self) -> Mask:
        return Mask()

    def turn(self, given: Input) -> Output:
        """`react` for a caller that is `supervised`."""
        code = self._code
        remarks: list[Remark] = []
        if isinstance(code, Code) and (code.has_breakpoint or DEBUGGING.get() is not None):
            with code.stoppable(given, remarks):
                return self._turn(given, remarks)
        return self._turn(given, remarks)

    def _turn(self, given: Input, remarks: list[Remark]) -> Output:
        code = self._code
        if isinstance(code, Code) and code.imports_random:
            random.seed(given.key)
        try:
            if isinstance(code, Code) and code.surroundings.are_needed:
                with code.surroundings.at(given.now, remarks):
                    output = self._call(given, remarks)
            else:
                output = self._call(given, remarks)
            return output._replace(remarks=tuple(remarks)) if remarks else output
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            if isinstance(error, RealIO) and isinstance(code, Code):
                raise code.refusal(error) from None
            end = code.complaint(error) if isinstance(code, Code) else _raised(error)
            is_assertion = isinstance(error, AssertionError)
            return Output(end=end, remarks=tuple(remarks), is_assertion=is_assertion, exception=type(error).__name__)

    def _call(self, given: Input, remarks: list[Remark]) -> Output:
        message = msgspec.json.decode(given.line)
        if self._node is None:
            self._node = self._boot(remarks)
        with self._modules:
            lines = self._node(message["src"], message["body"], given.now)
            if isinstance(self._node, Node) and (method := Node._missing_handler(self._node)):
                remarks.append(_no_handler(type(self._node), method, message["body"]))
            written = (*lines, *self._report())
            if not given.wants_attributes:
                return Output(written)
            changes = self._copier.changes(with_properties(self.subject(), given.named))
            return Output(written, attributes=tuple((name, self._mask.of_json(copy)) for name, copy in changes))

    def _boot(self, remarks: list[Remark]) -> Node | MachineNode:
        if not isinstance(code := self._code, Code):
            return _node_of(code)
        node = _node_of(code.load(), code.modules.by_name.values())
        self._modules = code.modules
        remarks += code.surroundings.remarks
        return node

    def copies(self) -> dict[str, str]:
        """The copies of all attributes as they are now. Use it only if no turn `wants_attributes`."""
        self._copier.changes(attributes_of(self.subject()))
        return {name: self._mask.of_json(copy) for name, copy in self._copier.copies.items()}

    def subject(self) -> object:
        """What has the state: the node, or the machine's view."""
        return self._node.view if isinstance(self._node, MachineNode) else self._node

    @cached_property
    def _reader(self) -> Reader | None:
        """For a Raft whose role and term are not where the manual puts them."""
        if not isinstance(code := self._code, Code) or not may_be_raft(code.sources):
            return None
        reader = Reader(role_constants(code.modules.by_name.values())).locate(SimpleNamespace(**self.variables()))
        return reader if ROLE in reader.names else None

    def _report(self) -> list[str]:
        """A message to the service `status`, if one of the attributes has changed that checks look at."""
        subject = self.subject()
        role = getattr(subject, "role", None) or _unnamed_role(subject)
        term = getattr(subject, "term", None)
        if term is None:
            term = getattr(subject, "current_term", getattr(subject, "currentTerm", None))
        reader = self._reader if term is None or not role or type(role) is int else None
        if reader is not None:
            role, term = reader.role_and_term(fields_of(subject) or {})
        status = [role, term, applied := getattr(subject, "last_applied", None)]
        if status == self._status:
            return []
        self._status = status
        body: dict[str, object] = {
            "type": "status",
            "role": _word(role),
            "term": term if type(term) is int else None,
            "last_applied": applied if type(applied) is int else None,
        }
        if role and (reader or not (getattr(subject, "role", None) and any(hasattr(subject, name) for name in TERMS))):
            body["is_inferred"] = True
        with suppress(TypeError):  # A store that is no JSON is not compared.
            body["store"] = msgspec.Raw(encode(getattr(subject, "store", None)))
        return [encode({"dest": STATUS, "body": body})]

    def variables(self) -> dict[str, Any]:
        return attributes_of(self.subject())

    def facts(self) -> tuple[tuple[str, str], ...]:
        shown = ((name, value) for name, value in attributes_of(self.subject()).items() if not name.startswith("_"))
        return tuple((name, reprlib.repr(value).replace("'", "")) for name, value in shown)


def _word(role: object) -> str:
    return str(role.name if isinstance(role, Enum) else role or "").lower()


def _unnamed_role(subject: object) -> str | None:
    """The role of a class without the attribute `role`. Its `state` or `status` may also be something else."""
    for name in ("state", "status"):
        if isinstance(value := getattr(subject, name, None), str | Enum) and _word(value) in ROLES:
            return _word(value)
    leads = getattr(subject, "is_leader", None)
    return "leader" if leads is True else "follower" if leads is False else None


@lru_cache(maxsize=64)
def _advice(kind: type, method: str) -> str:
    """Suggests only a method that is no handler of a workload, since those are all in use."""
    taken = {*vars(Node), *(f"on_{request}" for requests in WORKLOADS.values() for request in requests)}
    methods = [name for name in dir(kind) if name not in taken and inspect.isfunction(getattr(kind, name))]
    names = {name.removeprefix("on_"): name for name in methods}
    close = get_close_matches(method.removeprefix("on_"), names, n=1)
    return f"the closest match is {names[close[0]]}" if close else ""


def _no_handler(kind: type, method: str, body: Body) -> Remark:
    what = f'the timer "{body.get("name")}"' if method == "on_timer" else f'the message "{body["type"]}"'
    return Remark(
        f"no-handler {method}", f"no handler for {what}: method {method} is not defined", _advice(kind, method)
    )


def _node_of(kind: type, modules: Iterable[ModuleType] = ()) -> Node | MachineNode:
    """A class may have both methods. Then it is a machine if its `handle` takes an event and `now`."""
    takes_turns = hasattr(kind, "handle") and "now" in inspect.signature(kind.handle).parameters
    if not issubclass(kind, Node) and (takes_turns or not hasattr(kind, "on_message")):
        return MachineNode(kind, tuple(modules))
    node: Node = object.__new__(kind if issubclass(kind, Node) else type(kind.__name__, (kind, Node), {}))
    return node
