"""Makes the guests of a search. For a class, a life is too short to pay for executing the user's file anew."""

import re
from collections.abc import Iterator
from contextlib import AbstractContextManager, nullcontext
from enum import Enum
from types import BuiltinFunctionType, CellType, FunctionType, ModuleType

from playground.usercode.hosts.maelstrom.guests.guest import Guest, Input, Output
from playground.usercode.hosts.maelstrom.guests.python_class import ClassGuest, Code
from playground.usercode.hosts.maelstrom.guests.python_program import PythonProgram, invocation_of
from playground.usercode.hosts.maelstrom.guests.supervision import SUPERVISOR, supervised
from playground.usercode.hosts.maelstrom.guests.transcript import Transcript

PLAIN = (str, bytes, int, float, type(None), Enum, range, re.Pattern)
DEFINITIONS = (type, FunctionType, BuiltinFunctionType, ModuleType, property, staticmethod, classmethod)
SUPERVISED_TOGETHER = 32
"""So many turns of one server share the limits of one turn."""


class Guests:
    """Makes the lives of one user's code."""

    def guest(self) -> Guest:
        """A life like those in the simulator. What it prints is kept."""
        raise NotImplementedError

    def quick_guest(self) -> Guest:
        """A life that takes its turns only within `supervision`."""
        return self.guest()

    def supervision(self) -> AbstractContextManager[object]:
        return nullcontext()

    def was_tainted(self) -> bool:
        """Whether lives may have influenced each other since the last call. They share nothing from then on."""
        return False


def guests_of(node: str, source: str | None) -> Guests:
    """The guests of a user's code. `source` is the text of a class, and None for the command of a program."""
    return _Programs(node) if source is None else _Classes(SharedCode(node, source))


class _Programs(Guests):
    """Each life is a process. Its turns raise Refused if it cannot stay in virtual time."""

    def __init__(self, command: str) -> None:
        invocation = invocation_of(command)
        assert invocation is not None, "It was admitted as a program in Python."
        self._program = PythonProgram(command, invocation)
        self._outputs: Transcript = {}

    def guest(self) -> Guest:
        return self._program.simulated()

    def quick_guest(self) -> Guest:
        return _Remembered(self.guest(), self._outputs)


class _Remembered(Guest):
    """Starts its process only when it gets an input that no earlier life has had. While a failure is shrunk, most
    servers never do, and a process costs as much as fifty turns."""

    def __init__(self, guest: Guest, outputs: Transcript) -> None:
        self._guest = guest
        self._outputs = outputs
        self._skipped: list[Input] = []

    def react(self, given: Input) -> Output:
        if given.key in self._outputs:
            self._skipped.append(given)
        else:
            for earlier in self._skipped:
                self._guest.recall(earlier)
            self._skipped.clear()
            self._outputs[given.key] = self._guest.react(given)
        return self._outputs[given.key]

    def close(self) -> None:
        self._guest.close()


class _Classes(Guests):
    def __init__(self, code: SharedCode) -> None:
        self._code = code

    def guest(self) -> Guest:
        return ClassGuest(self._code)

    def quick_guest(self) -> Guest:
        return BareGuest(self._code)

    def supervision(self) -> AbstractContextManager[object]:
        return supervised()

    def was_tainted(self) -> bool:
        return self._code.was_tainted()


class SharedCode(Code):
    """All lives share one execution of the file, as long as none of them changes a global or a class, or has files."""

    def __init__(self, path: str, source: str) -> None:
        super().__init__(path, source)
        self._loaded: type | None = None
        self._globals = ""
        self._is_shared = True

    def load(self) -> type:
        if self._loaded is None or not self._is_shared:
            self._loaded = super().load()
            self._globals = self._describe() if self._is_shared else ""
        return self._loaded

    def was_tainted(self) -> bool:
        if not self._is_shared or self._loaded is None:
            return False
        if self._globals and self._globals == self._describe() and not self.modules.has_files:
            return False
        self._is_shared = False
        return True

    def _describe(self) -> str:
        """The variables of the user's modules and classes. It is empty if one of them may change unnoticed."""
        values = [*self._variables()]
        return repr(values) if _is_plain(values) else ""

    def _variables(self) -> Iterator[object]:
        for module in self.modules.by_name.values():
            kinds = (
                member for member in vars(module).values() if isinstance(member, type) and not issubclass(member, Enum)
            )
            for owner in (module, *(kind for kind in kinds if kind.__module__ == module.__name__)):
                for name, value in vars(owner).items():
                    function = value.__func__ if isinstance(value, staticmethod | classmethod) else value
                    if isinstance(function, FunctionType):
                        yield from filter(None, self._state_of(function))
                    elif not (name.startswith(("__", "_abc_")) or _is_definition(value)):
                        yield name, value

    def _state_of(self, function: FunctionType) -> tuple[object, ...]:
        if function.__closure__ and not self._is_own(function.__code__.co_filename):  # As the methods of a dataclass.
            return (function.__defaults__,)
        enclosed = [cell.cell_contents for cell in function.__closure__ or () if cell != CellType()]
        return function.__defaults__, function.__kwdefaults__, vars(function), enclosed


def _is_definition(value: object) -> bool:
    """Whether the value holds no state: a class, function, module or slot, or an export of `typing` or `__future__`."""
    kind = type(value)
    is_of_the_language = kind.__module__ in ("typing", "types", "__future__") and kind.__name__ != "SimpleNamespace"
    return isinstance(value, DEFINITIONS) or is_of_the_language or hasattr(kind, "__set__")


def _is_plain(value: object) -> bool:
    if isinstance(value, dict):
        return all(map(_is_plain, value.items()))
    if isinstance(value, list | tuple | set | frozenset):
        return all(map(_is_plain, value))
    return isinstance(value, PLAIN) or _is_definition(value)


class BareGuest(ClassGuest):
    """A guest whose caller supervises a whole run, because that takes longer than a turn."""

    _turns = 0

    def react(self, given: Input) -> Output:
        self._turns += 1
        if self._turns % SUPERVISED_TOGETHER == 0:
            SUPERVISOR.renew()
        return self.turn(given)
