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
import sys
import threading
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from difflib import get_close_matches
from enum import Enum
from functools import cached_property, lru_cache
from io import StringIO
from pathlib import Path
from types import ModuleType
from typing import Any, TypeVar

import msgspec

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import STATUS, WORKLOADS, Body, encode
from cluster_playground.clashes import neighbours_first
from playground.checks.evidence import Remark
from playground.io.errors import BadInput
from playground.io.input_file import read_text
from playground.io.time_limit import TimeLimit
from playground.session.debugging import DEBUGGING
from playground.systems.maelstrom.guests.attributes import Copier, attributes_of
from playground.systems.maelstrom.guests.guest import Guest, Input, Output, log_lines
from playground.systems.maelstrom.guests.machine import MachineNode
from playground.systems.maelstrom.guests.neighbours import neighbours
from playground.systems.maelstrom.guests.surroundings import Misuse, Surroundings

T = TypeVar("T")

MODULE = "own_node"
TURN = 3.0
"""Processor seconds of one turn."""
ROLES = ("leader", "follower", "candidate", "pre_candidate")
TERMS = ("term", "current_term")


class Code:
    """The text of a file at one moment. Creating it runs nothing. Raises BadInput if it is not Python."""

    def __init__(self, path: str, source: str) -> None:
        self.path, self.source = path, source
        self.folder = os.path.dirname(os.path.abspath(path))
        self.modules: list[ModuleType] = []
        """The file and the files beside it that it has imported, as they were executed last."""
        try:
            # Even under `python -O` the asserts stay, or the rules that consist of them would always hold.
            self._compiled = compile(source, path, "exec", dont_inherit=True, optimize=0)
        except SyntaxError as error:
            raise BadInput(f"{path}, line {error.lineno or 1}: {error.msg}") from None
        except (ValueError, RecursionError, MemoryError) as error:
            raise BadInput(f"{path} is not Python: {error}") from None

    @cached_property
    def sources(self) -> tuple[str, ...]:
        """The text of the file, and of the readable files beside it that it imports."""
        found = [self.source]
        for each in neighbours(Path(self.path)):
            with suppress(BadInput):
                found.append(read_text(each))
        return tuple(found)

    @cached_property
    def imports_random(self) -> bool:
        """Whether `random` must be seeded for each turn, which takes longer than most turns."""
        return any(re.search(r"\bimport\b.*random|from random", each) for each in self.sources)

    @cached_property
    def surroundings(self) -> Surroundings:
        return Surroundings(self.sources, self._is_own)

    @cached_property
    def has_breakpoint(self) -> bool:
        return any(re.search(r"\b(breakpoint|set_trace)\(", source) for source in self.sources)

    def stoppable(self, given: Input, remarks: list[Remark]) -> AbstractContextManager[None]:
        """Surrounds a turn in which the debugger may be wanted."""
        from playground.systems.maelstrom.guests import breakpoints  # Python's debugger is slow to import.

        return breakpoints.stoppable(breakpoints.Subject(self.path, self._is_own, TURN_LIMIT.stop), given, remarks)

    def execute(self) -> ModuleType:
        """Raises what the file raises."""
        module = sys.modules[MODULE] = ModuleType(MODULE)
        module.__file__, self.modules = self.path, [module]
        with self._own_imports():
            exec(self._compiled, vars(module))
        return module

    def load(self) -> type:
        """Execute the file, and return the last class in it that can be a server. Raises what the file raises."""
        module = self.execute()
        classes = [each for each in vars(module).values() if isinstance(each, type) and each.__module__ == MODULE]
        for method in ("on_message", "handle"):
            if found := [each for each in classes if hasattr(each, method)]:
                return found[-1]
        raise BadInput(f"{self.path} has no subclass of Node, and no class with a method on_message or handle")

    def checked(self) -> type:
        """The class. Raises BadInput if it cannot be loaded."""
        return self.guarded(self.load)

    def guarded(self, loading: Callable[[], T]) -> T:
        """The result of `load` or `execute`. Whatever goes wrong in it raises BadInput."""
        try:
            with supervised(), self.surroundings.at(0, []):
                return loading()
        except (BadInput, KeyboardInterrupt):
            raise
        except BaseException as error:
            raise BadInput(self.complaint(error).partition("\n")[0].replace("raised", "loading raised", 1)) from None

    @contextmanager
    def _own_imports(self) -> Iterator[None]:
        """Let the file import the files beside it, and forget those afterwards."""
        before = set(sys.modules)
        sys.path.append(self.folder)
        try:
            with neighbours_first(self.folder):
                yield
        finally:
            sys.path.remove(self.folder)
            for name in sys.modules.keys() - before:
                if self._is_own(getattr(sys.modules[name], "__file__", None) or ""):
                    self.modules.append(sys.modules.pop(name))

    def _is_own(self, file: str) -> bool:
        return file == self.path or os.path.dirname(file) == self.folder

    def complaint(self, error: BaseException) -> str:
        """The exception and its place in one line, then the last calls within the learner's own files."""
        frames = [each for each in traceback.extract_tb(error.__traceback__) if self._is_own(each.filename)][-4:]
        lines = dict(enumerate(self.source.split("\n"), 1))
        calls = [
            f"    line {each.lineno}, in {each.name}: "
            f"{lines.get(each.lineno or 0, '').strip() if each.filename == self.path else each.line}"
            for each in frames
        ]
        place = f" ({frames[-1].filename}, line {frames[-1].lineno})" if frames else ""
        return "\n".join([f"{_raised(error)}{place}", *calls])


def _raised(error: BaseException) -> str:
    if isinstance(error, Misuse):
        return str(error)
    what = "failed an assertion" if isinstance(error, AssertionError) else f"raised {type(error).__name__}"
    return f"{what}{': ' if str(error) else ''}{' '.join(str(error).split())[:300]}"


class EndlessTurn(BaseException):
    """Raised in a learner's code that does not return. `except Exception` does not catch it."""


def _interrupt() -> None:
    raise EndlessTurn(f"no return after {TURN:g} s of processor time")


TURN_LIMIT = TimeLimit(_interrupt)
_supervision = threading.local()


@contextmanager
def supervised() -> Iterator[StringIO]:
    """Collect what the block prints. In the main thread, end the outermost such block if it takes too long."""
    streams, printed = (sys.stdout, sys.stderr), StringIO()
    is_outermost = not getattr(_supervision, "is_on", False)
    if is_outermost:
        _supervision.is_on = True
        TURN_LIMIT.start(TURN)
    sys.stdout = sys.stderr = printed
    try:
        yield printed
    finally:
        if is_outermost:
            TURN_LIMIT.stop()
            _supervision.is_on = False
        sys.stdout, sys.stderr = streams


class ClassGuest(Guest):
    """An object of the class in `code`, or of a built-in example."""

    def __init__(self, code: Code | type[Node]) -> None:
        self._code = code
        self._node: Node | MachineNode | None = None
        self._status: list[Any] = [None, None, None]
        self._copier = Copier()

    def react(self, given: Input) -> Output:
        with supervised() as printed:
            output = self.turn(given)
        text = printed.getvalue()
        return output._replace(log=log_lines(text.encode(errors="replace").decode())) if text else output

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
                    lines = self._call(given, remarks)
            else:
                lines = self._call(given, remarks)
            if not remarks and not given.wants_attributes:
                return Output(lines)
            changes = tuple(self._copier.changes(self.subject(), given.named)) if given.wants_attributes else ()
            return Output(lines, remarks=tuple(remarks), attributes=changes)
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            end = code.complaint(error) if isinstance(code, Code) else _raised(error)
            is_assertion = isinstance(error, AssertionError)
            return Output(end=end, remarks=tuple(remarks), is_assertion=is_assertion, exception=type(error).__name__)

    def _call(self, given: Input, remarks: list[Remark]) -> tuple[str, ...]:
        code, message = self._code, msgspec.json.decode(given.line)
        if self._node is None:
            self._node = _node_of(code.load(), code.modules) if isinstance(code, Code) else _node_of(code)
            remarks += code.surroundings.remarks if isinstance(code, Code) else ()
        lines = self._node(message["src"], message["body"], given.now)
        if isinstance(self._node, Node) and (method := Node._missing_handler(self._node)):
            remarks.append(_no_handler(type(self._node), method, message["body"]))
        return (*lines, *self._report())

    def copies(self) -> dict[str, str]:
        """The copies of all attributes as they are now. Use it only if no turn `wants_attributes`."""
        self._copier.changes(self.subject())
        return dict(self._copier.copies)

    def subject(self) -> object:
        """What has the state: the node, or the machine's view."""
        return self._node.view if isinstance(self._node, MachineNode) else self._node

    def _report(self) -> list[str]:
        """A message to the service `status`, if one of the attributes has changed that checks look at."""
        subject = self.subject()
        role, term = getattr(subject, "role", None) or _unnamed_role(subject), getattr(subject, "term", None)
        if term is None:
            term = getattr(subject, "current_term", getattr(subject, "currentTerm", None))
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
        if role and not (getattr(subject, "role", None) and any(hasattr(subject, name) for name in TERMS)):
            body["is_inferred"] = True
        with suppress(TypeError):  # A store that is no JSON is not compared.
            body["store"] = msgspec.Raw(encode(getattr(subject, "store", None)))
        return [encode({"dest": STATUS, "body": body})]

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
    return f"the nearest is {names[close[0]]}" if close else ""


def _no_handler(kind: type, method: str, body: Body) -> Remark:
    what = f'the timer "{body.get("name")}"' if method == "on_timer" else f'the message "{body["type"]}"'
    return Remark(f"no-handler {method}", f"nothing handles {what}: there is no method {method}", _advice(kind, method))


def _node_of(kind: type, modules: Sequence[ModuleType] = ()) -> Node | MachineNode:
    """A class may have both methods. Then it is a machine if its `handle` takes an event and `now`."""
    takes_turns = hasattr(kind, "handle") and "now" in inspect.signature(kind.handle).parameters
    if not issubclass(kind, Node) and (takes_turns or not hasattr(kind, "on_message")):
        return MachineNode(kind, modules)
    node: Node = object.__new__(kind if issubclass(kind, Node) else type(kind.__name__, (kind, Node), {}))
    return node
