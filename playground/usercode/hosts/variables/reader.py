"""Finds a server's variables among live objects, and follows them.

Reading must not change the run, so it runs none of the user's code: no property, no `__getattr__` and no `__eq__`.
That is why this module asks for `type(value)`: `isinstance` would read the `__class__` of a proxy.
"""

import re
import sys
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from enum import Enum
from functools import lru_cache
from types import MemberDescriptorType, ModuleType, SimpleNamespace
from typing import Any

from playground.io import is_own
from playground.usercode.hosts.variables import names
from playground.usercode.hosts.variables.copies import LEFT_OUT, SCALARS, Copier, Fields
from playground.usercode.hosts.variables.names import LOG, NAMES, ROLE, ROLES, TERM, Hints, normal, role_called

Path = tuple[str, ...]
"""The attributes or keys that lead from the holder to a variable."""

DEEPEST_PATH = 3
DEEPEST_VALUE = 8
LARGEST_RECORD = 60
"""A dict with more keys is data, and is not searched for variables."""
MEANINGS = {name: (meaning, rank) for meaning, known in NAMES.items() for rank, name in enumerate(known)}
NUMBERS = (TERM, names.COMMIT, names.APPLIED, names.BASE)
INITIALS = {role[0]: role for role in ROLES}


def is_own_module(module: object) -> bool:
    return type(module) is ModuleType and is_own(vars(module).get("__file__") or "<built in>")


@lru_cache(maxsize=512)
def is_own_class(kind: type) -> bool:
    return not issubclass(kind, Enum) and is_own_module(sys.modules.get(str(kind.__module__)))


@lru_cache(maxsize=512)
def _class_variables(kind: type) -> list[tuple[type, str]]:
    """A process has one server, so a `log = []` in the body of its class works like an attribute."""
    found = ((base, *item) for base in reversed(kind.__mro__) if is_own_class(base) for item in vars(base).items())
    return [(base, name) for base, name, value in found if name[0].islower() and not hasattr(type(value), "__get__")]


def fields_in(value: Any) -> Mapping[Any, Any]:
    """What a dict, a module, a class or an object of the user's holds; nothing for any other value."""
    kind: Any = type(value)
    if issubclass(kind, dict):
        return value if kind is dict else dict(dict.items(value))
    if kind in (ModuleType, SimpleNamespace, type):
        return vars(value)  # type: ignore[no-any-return]
    if not is_own_class(kind):
        return {}
    if kind.__dictoffset__:
        own: dict[str, Any] = object.__getattribute__(value, "__dict__")
        shared = {name: vars(base).get(name) for base, name in _class_variables(kind)}
        return shared | own if shared else own
    slots = {}
    for name, slot in (item for base in kind.__mro__ for item in vars(base).items()):
        if type(slot) is MemberDescriptorType:
            with suppress(AttributeError):
                slots[name] = slot.__get__(value)
    return slots


def role_constants(modules: Iterable[ModuleType]) -> dict[object, str]:
    """The roles by their values, from lines such as `LEADER = 2` in these modules and in their classes."""
    scopes: list[Mapping[str, Any]] = [vars(module) for module in modules]
    scopes += [vars(kind) for scope in scopes for kind in scope.values() if type(kind) is type and is_own_class(kind)]
    for scope in scopes:
        roles = {
            value: role for name, value in scope.items() if type(value) in (int, str) and (role := role_called(name))
        }
        if {names.LEADER, names.FOLLOWER} <= {*roles.values()} and len({*roles.values()}) == len(roles):
            return roles
    return {}


class Reader:
    """Follows the variables of one holder: Raft's, and those that are `wanted` by their exact names."""

    def __init__(
        self, constants: Mapping[object, str], wanted: tuple[str, ...] = (), hints: Hints | None = None
    ) -> None:
        self._constants = constants
        self._wanted = wanted
        self._hints = hints or Hints()
        self.meanings: dict[str, Path] = {}
        self.others: dict[str, Path] = {}
        self._paths: dict[str, Path] = {}
        """Both together, by their dotted names."""
        self._unset: list[tuple[str, Path]] = []
        """Variables with the right name for a missing meaning, whose values do not fit yet, as in `role = None`."""
        self._copier = Copier(as_data)
        self._log_copier = Copier(as_data)
        self._entries: list[int] | None = None
        """The identities of the log's entries when it was last copied."""

    def locate(self, holder: object) -> Reader:
        """Look for the variables that are still missing. The nearest of several wins. Returns itself."""
        ranked = []
        unset = []
        variables = dict(_variables(holder))
        # Once the server's term is known, whatever else has a term is a message that it has kept, or a peer's record.
        terms = (path for path in variables if path[1:] and normal(path[-1]) in NAMES[TERM])
        foreign = {path[:-1] for path in terms} - {self.meanings[TERM][:-1]} if TERM in self.meanings else set()
        for path, value in variables.items():
            if path[-1] in self._wanted:
                self.others.setdefault(path[-1], path)
            meaning, rank = MEANINGS.get(normal(path[-1]), ("", 0))
            if path[-1] in self._hints.meanings:
                ranked.append((0, len(path), self._hints.meanings[path[-1]], path))
            elif meaning and path[:-1] not in foreign and self._fits(meaning, path[-1], value):
                ranked.append((len(path), rank, meaning, path))
            elif meaning and path[:-1] not in foreign:
                unset.append((meaning, path))
            elif len(path) == 1 and _is_unusual_role(path[0], value):
                ranked.append((DEEPEST_PATH + 1, 0, ROLE, path))
        for _, _, meaning, path in sorted(ranked):
            self.meanings.setdefault(meaning, path)
        self._unset = [(meaning, path) for meaning, path in unset if meaning not in self.meanings]
        of_raft = self.meanings.values() if self.is_raft else ()
        self._paths = {".".join(path): path for path in (*of_raft, *self.others.values())}
        return self

    def can_locate_more(self, fields: Mapping[str, Any]) -> bool:
        return any(self._fits(meaning, path[-1], _at(fields, path)) for meaning, path in self._unset)

    def _fits(self, meaning: str, name: str, value: object) -> bool:
        if meaning == ROLE:
            return bool(self._role_in(name, value))
        if meaning == LOG:
            is_numbered = type(value) is dict and all(type(key) in SCALARS and str(key).isdigit() for key in value)
            return is_numbered or issubclass(type(value), list | deque) or _is_repeated(value)
        return type(value) is int if meaning in NUMBERS else not callable(value)

    def _role_in(self, name: str, value: Any) -> str:
        kind = type(value)
        if self._hints.roles and (kind in (str, int, bool) or issubclass(kind, Enum)):
            return self._hints.roles.get(str(value if kind in SCALARS else value._name_), names.FOLLOWER)
        if "lead" in name.lower():
            return "" if kind is not bool else names.LEADER if value else names.FOLLOWER
        if kind is str:
            return role_called(value) or self._constants.get(value) or INITIALS.get(value.lower(), "")
        if kind is int:
            return self._constants.get(value, "")
        return role_called(value._name_ or "" if issubclass(kind, Enum) else kind.__name__)

    @property
    def is_raft(self) -> bool:
        """A term and a role alone could belong to another algorithm, which may allow two leaders."""
        found = self.meanings.keys()
        return TERM in found and len(found & {*names.ESSENTIAL}) >= 3

    @property
    def names(self) -> dict[str, str]:
        """As `Reading.meanings`."""
        return {meaning: ".".join(path) for meaning, path in self.meanings.items()} if self.is_raft else {}

    def changes(self, holder: object, is_thorough: bool = True) -> list[tuple[str, str]]:
        """As `Copier.changes`, by dotted name. The role comes as `ROLE_WORD`, however the server writes it.

        A long log is costly to compare. Unless this `is_thorough`, a change inside one of its entries is noticed only
        together with the next other change.
        """
        top = fields_in(holder)
        role = self.meanings.get(ROLE)
        values = {name: _at(top, path) for name, path in self._paths.items() if path != role or path[-1] in self.others}
        if role and self.is_raft:
            values[names.ROLE_WORD] = self._role_in(role[-1], _at(top, role))
        name = ".".join(self.meanings.get(LOG, ()))
        if name not in values:
            return self._copier.changes(values)
        log = values.pop(name)
        changed = self._copier.changes(values)
        entries = [*map(id, log)] if type(log) is list else None
        if changed or is_thorough or entries is None or entries != self._entries:
            self._entries = entries
            changed += self._log_copier.changes({name: log})
        return changed

    def role_and_term(self, fields: Mapping[str, Any]) -> tuple[str, Any]:
        """For a caller that has no time for copies. Both must have been found."""
        role = self.meanings[ROLE]
        return self._role_in(role[-1], _at(fields, role)), _at(fields, self.meanings[TERM])


def _is_unusual_role(name: str, value: Any) -> bool:
    """Whether the value is a role, under a name that is no constant's, and does not speak of another time or server."""
    word = value._name_ if issubclass(type(value), Enum) else value
    is_current = not (name.isupper() or role_called(name) or re.search("prev|old|last|init|default|peer", name.lower()))
    return type(word) is str and is_current and bool(role_called(word))


def _at(fields: Mapping[str, Any], path: Path) -> Any:
    """None if the variable is gone."""
    for step in path[:-1]:
        fields = fields_in(fields.get(step))
    return fields.get(path[-1])


def _variables(holder: object) -> Iterator[tuple[Path, object]]:
    """The holder's own variables, and then those of the objects and dicts in them."""
    waiting = deque[tuple[Path, object]]([((), holder)])
    seen = {id(holder)}
    while waiting:
        path, owner = waiting.popleft()
        fields = fields_in(owner)
        if type(owner) is dict and len(fields) > LARGEST_RECORD:
            continue
        for name, value in fields.items():
            if type(name) is not str or name.startswith("__") or type(value) is ModuleType or callable(value):
                continue
            yield (*path, name), value
            if len(path) + 1 < DEEPEST_PATH and type(value) not in SCALARS and id(value) not in seen:
                seen.add(id(value))
                waiting.append(((*path, name), value))


def as_data(value: Any, outer: tuple[int, ...] = ()) -> Any:
    """The value in built-in types, which are safe to copy. `outer` identifies the values that contain it."""
    kind: Any = type(value)
    if kind in SCALARS or kind is bytes or issubclass(kind, Enum):
        return value
    if len(outer) > DEEPEST_VALUE or id(value) in outer or callable(value) or kind is ModuleType:
        return LEFT_OUT
    outer = (*outer, id(value))
    if issubclass(kind, dict):
        return {as_data(key, outer): as_data(item, outer) for key, item in dict.items(value)}
    if _is_repeated(value):
        return [as_data(item, outer) for item in value]
    for base in (list, tuple, set, frozenset, deque):
        if issubclass(kind, base):
            items = [as_data(item, outer) for item in base.__iter__(value)]
            return tuple.__new__(kind, items) if base is tuple and hasattr(kind, "_fields") else base(items)
    fields = _protobuf_fields(value) if hasattr(kind, "ListFields") else fields_in(value)
    return Fields(**{name: as_data(item, outer) for name, item in fields.items()}) if fields else LEFT_OUT


def _is_repeated(value: object) -> bool:
    """Whether it is protobuf's kind of list. A follower may take that from a request as its log."""
    return type(value).__name__.startswith("Repeated") and type(value).__module__.startswith("google.")


def _protobuf_fields(message: Any) -> Mapping[str, Any]:
    """Also those that are 0 or false, which protobuf does not list. A message that is not set could nest for ever."""
    scalars = (field.name for field in message.DESCRIPTOR.fields if field.message_type is None)
    return {name: getattr(message, name) for name in (*scalars, *(field.name for field, _ in message.ListFields()))}
