"""Loads the rules, requests and model of a class and of a lab. This code runs in the process that does the checking."""

import ast
import inspect
import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple, get_args

import msgspec

from algorithms.maelstrom.invariants import MARK, When
from algorithms.maelstrom.protocol import ADDRESSING, OWN
from playground.checks import OwnModel, load_model
from playground.io import BadInput, consent, nearest, read_text, visible, written
from playground.model import Spec
from playground.scripts.files import LABS, lab_rules
from playground.usercode.hosts.maelstrom.guests.access import access_to
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.rules.declared import (
    ASSERTIONS,
    MOST_FIELDS,
    Choices,
    Declared,
    Name,
    Statement,
)
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings
from playground.usercode.hosts.maelstrom.specs import settings_of, with_settings

PARAMETERS = ("servers", "self", "members", "requests", "memory")
TAKEN = (
    "no-crash", "protocol", "one-leader", "same-store", "consistency", "availability", "targets", "liveness", "steps",
    "exercised", ASSERTIONS,
)  # fmt: skip
"""The names of the other checks of a run."""
MOST_CHOICES = 1_000
EXAMPLE = '{"push": {"value": int}, "pop": {}}'

LabFiles = tuple[tuple[str, str], ...]
"""The path and the text of each `rules.py` of a test, that of the whole lab first."""


class Home(NamedTuple):
    """Where a rule was written: its file, the classes there by name, and the class of the servers if it is there."""

    code: Code
    classes: Mapping[str, type]
    server: type | None


class Rule(NamedTuple):
    """`asserts` says whether the function has an `assert`, so that it holds if it returns nothing."""

    statement: Statement
    function: Callable[..., object]
    parameters: tuple[str, ...]
    asserts: bool
    home: Home


class Rulebook:
    """Executes the files anew, so the rules share no variable with any server. Raises BadInput.

    `own` is the file of a class that is trusted. What a lab states replaces what the class does.
    """

    def __init__(self, own: Code | None, lab: LabFiles, has_own_workload: bool) -> None:
        self.own = own
        self.lab = lab
        self.rules: dict[str, Rule] = {}
        """By check."""
        self.named: set[str] = set()
        """What the rules mention that may be an attribute of a server."""
        self.requests: dict[str, dict[str, Choices]] = {}
        self.model: OwnModel | None = None
        self._has_own_workload = has_own_workload
        if own is not None:
            code = Code(own.path, own.source)
            server = code.checked()
            self._read(code, {name: inspect.getattr_static(server, name) for name in dir(server)}, server)
            self.named.update(_named(part for rule in filter(is_rule, _parts(code)) for part in ast.walk(rule)))
        for path, source in lab:
            code = Code(path, source)
            self._read(code, vars(code.guarded(code.execute)))
            self.named.update(_named(_parts(code)))

    def _read(self, code: Code, names: Mapping[str, Any], server: type | None = None) -> None:
        """`names` are those of the class or of the lab's file. Rules may also stand beside a class."""
        modules = code.modules.by_name
        values = [*(value for module in modules.values() for value in vars(module).values()), *names.values()]
        classes = {kind.__name__: kind for kind in values if isinstance(kind, type) and kind.__module__ in modules}
        for function in (getattr(value, "__func__", value) for value in values):
            if inspect.isfunction(function) and hasattr(function, MARK):
                rule = _rule(function, Home(code, classes, server))
                self.rules[rule.statement.check] = rule
        if self._has_own_workload and isinstance(names.get("workload"), dict):
            self.requests = _requests(names["workload"], visible(code.path))
            self.model = _model(names.get("model"), code)


def _rule(function: Any, home: Home) -> Rule:
    parameters = tuple(inspect.signature(function).parameters)
    for name in parameters or ("",):
        if name not in PARAMETERS:
            place = f"{visible(function.__code__.co_filename)}, line {function.__code__.co_firstlineno}"
            wrong = f'cannot get "{name}"' if name else "has no parameter"
            hint = nearest(name, PARAMETERS) or f"; a rule takes any of {', '.join(PARAMETERS)}"
            raise BadInput(f"{place}: the rule {function.__name__} {wrong}{hint}")
    check = function.__name__.strip("_<>").replace("_", "-")
    check = f"{check}-rule" if check in ("", *TAKEN) else check
    meaning = " ".join((function.__doc__ or "").split())
    definitions = (part for part in _parts(home.code) if getattr(part, "name", "") == function.__name__)
    asserts = any(_asserts(ast.walk(definition)) for definition in definitions)
    return Rule(Statement(check, getattr(function, MARK), meaning), function, parameters, asserts, home)


def _parts(code: Code) -> Iterator[ast.AST]:
    for source in code.sources:
        with suppress(SyntaxError, ValueError, RecursionError):
            yield from ast.walk(ast.parse(source))


def _named(parts: Iterable[ast.AST]) -> Iterator[str]:
    """The names after a dot, and the strings that `getattr` may be given."""
    for part in parts:
        if isinstance(part, ast.Attribute):
            yield part.attr
        elif isinstance(part, ast.Constant) and isinstance(part.value, str) and part.value.isidentifier():
            yield part.value


def _requests(workload: dict[Any, Any], path: str) -> dict[str, dict[str, Choices]]:
    found = {}
    for kind, fields in workload.items():
        where = f"{path}: the request {written(kind)} of the workload"
        if not _fits([kind, *fields] if isinstance(fields, dict) else None, list[Name]):
            raise BadInput(f"{where} needs a word as its name, and a dict of fields, as in {EXAMPLE}")
        if len(fields) > MOST_FIELDS:
            raise BadInput(f"{where} has {len(fields)} fields; the maximum is {MOST_FIELDS}")
        if taken := next((name for name in fields if name in ADDRESSING), None):
            raise BadInput(f'{where} cannot have a field "{taken}", because that name is reserved')
        found[kind] = {name: _choices(values, f'{where}: "{name}"') for name, values in fields.items()}
    return found


def _choices(values: Any, where: str) -> Choices:
    if values is int or values is str:
        return "int" if values is int else "str"
    is_short = isinstance(values, list | tuple | range) and not values[MOST_CHOICES:]
    if not (is_short and _fits(list(values), Choices)):
        raise BadInput(f"{where} must be int, str, or a list or range of 1 to {MOST_CHOICES:,} numbers or strings")
    return list(values)


def _fits(value: object, schema: Any) -> bool:
    try:
        msgspec.convert(value, schema)
    except msgspec.ValidationError:
        return False
    return True


def _model(given: object, code: Code) -> OwnModel | None:
    if given is None:
        return None
    if isinstance(given, str):
        return load_model(os.path.join(os.path.dirname(code.path), given))
    return load_model(given)._replace(name=f"of {visible(os.path.basename(code.path))}")


# ---------------------------------------------------------------- which rules may run here

_TRUSTED: dict[str, Code | None] = {}
"""By the setting `node`, for all code that was admitted: its class, unless that must stay in a sandbox."""
_BOOKS: dict[tuple[str, str, str], Rulebook] = {}


def with_declarations(spec: Spec, code: Code | None, is_trusted: bool) -> Spec:
    """The cluster with what its code and its lab declare. `code` is None for a program. Raises BadInput."""
    settings = settings_of(spec)
    parts = [*_parts(code)] if code else []
    has_mark = code is not None and any(mark in source for source in code.sources for mark in get_args(When))
    declares = has_mark or settings.workload == OWN  # Otherwise the file need not be executed again.
    _TRUSTED[settings.node] = code if is_trusted and declares else None
    for key in [key for key in _BOOKS if key[0] == settings.node]:
        del _BOOKS[key]
    book = rulebook(settings)
    assert book is not None, "The code has just been admitted."
    if code is None and book.rules:
        raise BadInput(
            f"the rules of this lab read the attributes of a Python class, but {settings.node} is not a class"
        )
    declared = Declared(
        rules=tuple(rule.statement for rule in book.rules.values()),
        requests=book.requests,
        has_model=book.model is not None,
        has_assertions=_asserts(parts) > sum(_asserts(ast.walk(rule)) for rule in filter(is_rule, parts)),
        handles_members=_handles_members(parts),
    )
    return with_settings(spec, declared=declared.text)


def _handles_members(parts: list[ast.AST]) -> bool:
    """Whether the class has the hook. A method of its name may also handle a message, or be the class's own helper."""
    name = "on_members_changed"
    is_called = any(isinstance(part, ast.Call) and ast.unparse(part.func) == f"self.{name}" for part in parts)
    for method in (part.args for part in parts if isinstance(part, ast.FunctionDef) and part.name == name):
        parameters = [parameter.arg for parameter in (*method.posonlyargs, *method.args)]
        takes_two = len(parameters) - len(method.defaults) == 3 or method.vararg
        if "epoch" in parameters[2:] or (takes_two and not is_called):
            return True
    return False


def is_rule(part: ast.AST) -> bool:
    marks = getattr(part, "decorator_list", ())
    return any(ast.unparse(mark).rpartition(".")[2] in get_args(When) for mark in marks)


def _asserts(parts: Iterable[ast.AST]) -> int:
    return sum(isinstance(part, ast.Assert) for part in parts)


def rulebook(settings: MaelstromSettings) -> Rulebook | None:
    """None in a recording, and whenever the servers' code has not been admitted. Raises BadInput."""
    if settings.transcript or settings.node not in _TRUSTED:
        return None
    if _key(settings) not in _BOOKS:
        require_lab_rules([settings.lab])
        lab = tuple((str(path), read_text(path)) for path in lab_rules(settings.lab))
        _BOOKS[_key(settings)] = Rulebook(_TRUSTED[settings.node], lab, settings.workload == OWN)
    return _BOOKS[_key(settings)]


def require_lab_rules(parts: Iterable[str]) -> None:
    """Obtain consent for the rules of these parts of a lab, unless it is built in. Raises BadInput without it."""
    files = dict.fromkeys(str(path) for part in parts for path in lab_rules(part))
    own_files = [file for file in files if not consent.is_inside(file, LABS)]
    consent.allow([access_to(file) for file in own_files], "the lab", "")


def _key(settings: MaelstromSettings) -> tuple[str, str, str]:
    return settings.node, settings.lab, settings.workload


class Sources(NamedTuple):
    """What another process needs to have the same rulebook, even if it cannot read the lab's folder."""

    own: tuple[str, str] | None = None
    lab: LabFiles = ()

    @classmethod
    def of(cls, settings: MaelstromSettings) -> Sources:
        book = rulebook(settings)
        return cls((book.own.path, book.own.source) if book.own else None, book.lab) if book else cls()

    def admit(self, settings: MaelstromSettings) -> None:
        """Let `rulebook` find these rules in this process. Raises BadInput."""
        book = _BOOKS.get(_key(settings))
        if any(self) and (book is None or self != Sources.of(settings)):
            own = _TRUSTED[settings.node] = Code(*self.own) if self.own else None
            _BOOKS[_key(settings)] = Rulebook(own, self.lab, settings.workload == OWN)
