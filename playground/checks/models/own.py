"""A user's own model: an initial state and a step, as in Porcupine. A history must be linearizable by it.

The search needs states that can be hashed and never change, but people write them as lists and dictionaries and change
them in place. So the search only sees the number of a state, and `step` always gets a copy.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Hashable, Iterator
from copy import deepcopy
from functools import lru_cache
from traceback import walk_tb
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any, NamedTuple, cast

import msgspec

from algorithms.machine import counted
from playground.checks.drawing import describe_operation
from playground.checks.histories.history import Argument, Key, Operation, Process, Value, VerbatimOperation
from playground.checks.histories.values import NO_KEY, plain
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.model import IMPOSSIBLE, atom
from playground.checks.objects import Specification, linearizable
from playground.io import BadInput, brief, empty_module, read_text, visible, written


class OwnModel(NamedTuple):
    """`init()` returns a state. `step(state, op)` returns whether `op` is legal in that state, and the next state."""

    name: str
    init: Callable[[], Any]
    step: Callable[[Any, ModelOperation], tuple[bool, Any]]
    by_key: bool = False
    """Whether each key is an object of its own, which starts as `init()`."""

    def check(self, operations: list[Operation], terms: Terms) -> HistoryResult:
        """Whether the operations on one object are linearizable. Raises BadInput if a function of the model fails."""
        done = [
            VerbatimOperation(*msgspec.structs.astuple(operation))
            for operation in operations
            if operation.outcome != "refused"
        ]
        result = linearizable(_OwnSpecification(self), list[Operation](done), terms)
        if refused := len(operations) - len(done):
            result.notes.append(f"The model is not asked about {counted(refused, 'refused operation')}.")
        return result


class ModelOperation:
    """What `step` is told about an operation. `value` is that of the invocation, and `result` that of the `ok`."""

    __slots__ = ("_result", "f", "key", "process", "unknown", "value")

    def __init__(self, operation: Operation) -> None:
        self.process = operation.process
        self.f = operation.f
        self.value = plain(operation.argument)
        self.key = None if operation.key == NO_KEY else operation.key
        self.unknown = operation.outcome != "ok"
        """Whether the client never learnt the result. The search also tries the orders without this operation."""
        self._result = operation.result

    @property
    def result(self) -> Any:
        """Raises if it is unknown: any stand-in would look like a wrong answer, and cause a false violation."""
        if self.unknown:
            raise _UnknownResult
        return plain(self._result)


class _UnknownResult(BaseException):
    """Not an Exception, so that a model's `except Exception` cannot turn it into a verdict."""


# ---------------------------------------------------------------- loading


def load_model(given: object) -> OwnModel:
    """The model in a Python file, in a pair `(init, step)`, or in any object with these functions. Raises BadInput."""
    if isinstance(given, str | os.PathLike):
        path = os.fspath(given)
        name = visible(path)
        given = _imported(path, os.path.abspath(path), read_text(path))
    else:
        name = "(init, step)" if isinstance(given, tuple) else getattr(given, "__name__", type(given).__name__)
    functions = (
        [*given, None, None] if isinstance(given, tuple) else [getattr(given, f, None) for f in ("init", "step")]
    )
    for function, role in zip(functions, ("init", "step"), strict=False):
        if not callable(function):
            raise BadInput(f'The model {name} has no function "{role}"; a model needs init() and step(state, op).')
    return OwnModel(name, functions[0], functions[1], bool(getattr(given, "by_key", False)))  # type: ignore[arg-type]


@lru_cache(maxsize=1)
def _imported(name: str, path: str, source: str) -> ModuleType:
    """The file as a module. It runs once, however many histories are checked, and can import its neighbours."""
    module = empty_module("_playground_model", path)
    folder = os.path.dirname(path)
    sys.modules[module.__name__] = module  # A dataclass looks for its module there.
    sys.path.insert(0, folder)
    try:
        exec(compile(source, path, "exec", dont_inherit=True), vars(module))
    except (Exception, SystemExit) as error:
        raise BadInput(f"The model {visible(name)} cannot be loaded: it {_raised(error, path)}.") from error
    finally:
        sys.path.remove(folder)
    return module


def _raised(error: BaseException, path: str) -> str:
    """What went wrong, and in which line of the model's file, as a clause without its subject."""
    lines = [line for frame, line in walk_tb(error.__traceback__) if frame.f_code.co_filename == path]
    if isinstance(error, SyntaxError) and error.filename == path:
        return f"has a syntax error in line {error.lineno} ({brief(error.msg)})"
    where = f" in line {lines[-1]}" if lines else ""
    if isinstance(error, _UnknownResult):
        return f"read op.result{where} without first testing op.unknown"
    return f"raised {type(error).__name__}{where}{f' ({brief(str(error), 200)})' if str(error) else ''}"


# ---------------------------------------------------------------- searching

_Call = tuple[Process, str, Key, Argument, str, Value]


class _OwnSpecification(Specification):
    """The two functions as the search needs them. Each transition is computed once."""

    name = "object"
    is_opaque = True

    def __init__(self, model: OwnModel) -> None:
        self._model = model
        self._states: list[Any] = []
        self._numbers: dict[Hashable, int] = {}
        """The place of each state in `_states`, by its frozen form."""
        self._sentinels: dict[int, object] = {}
        """Each `object()` in a state, by id. It means nothing but its identity, so it must not be copied."""
        self._operations: dict[_Call, Operation] = {}
        self._transitions: dict[tuple[int, _Call], Hashable] = {}
        self._changes: dict[_Call, bool] = {}
        """For each call that was ever legal: whether it has changed a state."""
        try:
            state = model.init()
        except (Exception, SystemExit) as error:
            raise self._failure("init", _raised(error, _file_of(model.init))) from error
        self.initial = self._number(state, "init")

    def call(self, operation: Operation) -> _Call:
        argument = operation.argument
        argument = (atom(argument[0]), atom(argument[1])) if isinstance(argument, tuple) else atom(argument)
        call = operation.process, operation.f, operation.key, argument, operation.outcome, atom(operation.result)
        self._operations.setdefault(call, operation)
        return call

    def after(self, state: Any, call: Any) -> Hashable:
        following = self._transitions.get((state, call))
        if following is None:
            following = self._transitions[state, call] = self._step(state, self._operations[call])
            if following is not IMPOSSIBLE:
                self._changes[call] = self._changes.get(call, False) or following != state
        return following

    def removable(self, operations: list[Operation]) -> list[list[Operation]]:
        """The model does not say which operations only read, so these are the ones that never changed a state."""
        return [[operation] for operation in operations if not self._changes.get(self.call(operation))]

    def describe(self, state: Any) -> str:
        try:
            return brief(msgspec.json.encode(self._states[state], order="deterministic").decode())
        except TypeError, ValueError:  # The state is more than JSON can say.
            return ""

    def _step(self, state: int, operation: Operation) -> Hashable:
        try:
            answer: Any = self._model.step(
                deepcopy(self._states[state], {**self._sentinels}), ModelOperation(operation)
            )
        except (Exception, SystemExit, _UnknownResult) as error:
            raise self._failure("step", _raised(error, _file_of(self._model.step)), operation, state) from error
        if not (isinstance(answer, tuple) and len(answer) == 2 and isinstance(answer[0], bool)):
            what = f"must return True or False and the next state, but returned {written(answer)}"
            raise self._failure("step", what, operation, state)
        return self._number(answer[1], "step") if answer[0] else IMPOSSIBLE

    def _number(self, state: Any, function: str) -> int:
        try:
            number = self._numbers.setdefault(self._frozen(state), len(self._states))
        except (TypeError, RecursionError) as error:
            what = "returned a state that cannot be copied; use values such as numbers, lists and dictionaries"
            raise self._failure(function, what) from error
        if number == len(self._states):
            self._states.append(state)
        return number

    def _frozen(self, value: Any) -> Hashable:
        """A hashable form that two values share only if no model can tell them apart, even by the order of keys."""
        kind = type(value)
        if kind is str or kind is int or value is None or isinstance(value, type | FunctionType | BuiltinFunctionType):
            return cast(Hashable, value)
        if kind is object:
            return self._sentinels.setdefault(id(value), value)
        if kind in (bool, float, bytes):
            return cast(Hashable, (kind, value))
        if kind in (list, tuple, dict):
            return kind, *map(self._frozen, value.items() if kind is dict else value)
        if kind in (set, frozenset):
            return kind, frozenset(map(self._frozen, value))
        # Anything else consists of the parts from which `deepcopy` builds it again.
        return kind, *(self._frozen([*part] if isinstance(part, Iterator) else part) for part in value.__reduce_ex__(4))

    def _failure(self, function: str, what: str, operation: Operation | None = None, state: int = 0) -> BadInput:
        if operation is not None:
            what += f", for {describe_operation(operation)} (line {operation.began} of the history)"
            what += f" in the state {shown}" if (shown := self.describe(state)) else ""
        return BadInput(f"In the model {self._model.name}, {function} {what}.")


def _file_of(function: object) -> str:
    return getattr(getattr(function, "__code__", None), "co_filename", "")
