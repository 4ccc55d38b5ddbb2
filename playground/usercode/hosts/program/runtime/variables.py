"""Tells the machine how the program's variables have changed, whenever all its threads wait."""

from __future__ import annotations

import asyncio
import gc
import os
import sys
import threading
import weakref
from collections.abc import Callable, Iterator
from contextlib import suppress
from types import ModuleType
from typing import Any

from playground.usercode.hosts.program.calls import Bytes, Launch, Packet, Protobuf, Variables
from playground.usercode.hosts.program.runtime import switches
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.threads import Lock, RLock
from playground.usercode.hosts.program.runtime.tree import TREE
from playground.usercode.hosts.variables import (
    Reader,
    as_data,
    fields_in,
    is_own_class,
    is_own_module,
    role_constants,
    written,
)
from playground.usercode.hosts.variables.names import AUTO, ESSENTIAL, ROLE, Hints, read_hints, role_called

MOST_OF_A_CLASS = 10
"""A class with more objects is one of entries or messages."""
LONGEST_UPDATE = 100_000
"""Microseconds. A server that holds a lock for longer, and sends meanwhile, acts on its variables as they are."""

_is_traced = False


class Watcher:
    """Finds the object, module or dict that holds the variables, and reads it."""

    def __init__(self, hints: Hints, wanted: tuple[str, ...]) -> None:
        self._hints = hints
        self._name = hints.holder
        self._wanted = wanted
        self._reader = Reader({})
        self._holder: Callable[[], object] = lambda: None
        self._title = ""
        self._locks: list[Any] = []
        self._rests = self._size = 0
        self._is_midway = False
        self._locked_at: int | None = None
        """Since when a lock has been held at every look."""

    def look(self) -> None:
        self._rests += 1
        is_due = self._rests.bit_count() == 1  # A search is costly, and most programs are complete at their first rest.
        # Without a role, the holder may be only the saved part of a server that was still being built.
        is_incomplete = self._holder() is None or (self._reader.is_raft and ROLE not in self._reader.meanings)
        if (is_incomplete and is_due) or (self._size and self._holder() is None):
            self._search()
        if (holder := self._holder()) is None:
            return
        if len(fields := fields_in(holder)) != self._size or is_due or self._reader.can_locate_more(fields):
            self._locate(holder)
        before = self._is_midway, self._locked_at is not None
        changes = self._reader.changes(holder, is_thorough=any(before) or bool(self._wanted))
        if changes or any(before):
            self._look_at_threads(has_changed=bool(changes))
            if (now := (self._is_midway, self._locked_at is not None)) != before or changes:
                SCHEDULER.calls.append(Variables(self._title, self._reader.names, changes, *now))

    def _look_at_threads(self, has_changed: bool) -> None:
        """Decide whether an update may be half done. A lock that is never free must not switch the checks off."""
        is_interrupted = TREE.is_syncing or switches.is_stalled() or (has_changed and SCHEDULER.is_pausing)
        if not any(lock.locked() for lock in self._locks):
            self._is_midway = is_interrupted
            self._locked_at = None
            return
        if self._locked_at is None:
            self._locked_at = SCHEDULER.now
        has_sent = any(type(call) in (Bytes, Packet) for call in SCHEDULER.calls)
        has_acted = has_sent and SCHEDULER.now - self._locked_at >= LONGEST_UPDATE
        self._is_midway = is_interrupted or has_changed or (self._is_midway and not has_acted)

    def _search(self) -> None:
        """Choose the holder with the most variables. Two that are alike may be shards, so neither is chosen."""
        modules = [*{id(module): module for module in sys.modules.values() if is_own_module(module)}.values()]
        constants = role_constants(modules)
        self._size = 0
        found = []
        for title, holder in self._candidates(modules):
            reader = Reader(constants, self._wanted, self._hints).locate(holder)
            paths = [path for meaning, path in reader.meanings.items() if meaning in ESSENTIAL and reader.is_raft]
            if paths := [*paths, *reader.others.values()]:
                found.append(((-len(paths), sum(map(len, paths))), title, holder, reader))
        found.sort(key=lambda candidate: candidate[:2])
        if found and not any(other[:2] == found[0][:2] for other in found[1:]):
            _, self._title, best, self._reader = found[0]
            self._holder = weakref.ref(best) if type(best).__weakrefoffset__ else lambda: best

    def _candidates(self, modules: list[ModuleType]) -> Iterator[tuple[str, object]]:
        by_class: dict[type, list[object]] = {}
        for value in gc.get_objects():
            by_class.setdefault(type(value), []).append(value)
        with_objects = {kind.__name__ for kind in by_class}
        for module in modules:
            file = os.path.basename(module.__file__ or "")
            if self._name in (AUTO, file, file.removesuffix(".py")):
                yield f"the globals of {file}", module
            if self._name != AUTO and self._name in vars(module) and self._name not in with_objects:
                yield f"{self._name} in {file}", vars(module)[self._name]
        for kind, objects in by_class.items():
            # An object of a class such as `Follower` is replaced when the role changes, so its owner is the holder.
            if is_own_class(kind) and self._name in (AUTO, kind.__name__) and not role_called(kind.__name__):
                yield from ((f"the {kind.__name__} object", value) for value in objects[:MOST_OF_A_CLASS])

    def _locate(self, holder: object) -> None:
        self._reader.locate(holder)
        fields = fields_in(holder)
        self._size = len(fields)
        module = sys.modules.get(type(holder).__module__)
        self._locks = [lock for value in (*fields.values(), *fields_in(module).values()) if (lock := _lock_in(value))]


def _lock_in(value: Any) -> Any:
    """The plain lock behind a value; None if it is no kind of lock."""
    if type(value) in (threading.Condition, asyncio.Condition):
        return _lock_in(value._lock)
    return value._block if type(value) is RLock else value if type(value) in (Lock, asyncio.Lock) else None


def describe(message: object, body: bytes) -> None:
    """Tell the machine the fields of a protobuf, which it cannot read from the bytes."""
    if _is_traced:
        fields = getattr(as_data(message), "__dict__", {})
        SCHEDULER.calls.append(Protobuf(body, " ".join(f"{name}={written(value)}" for name, value in fields.items())))


def begin(launch: Launch) -> None:
    global _is_traced
    _is_traced = launch.is_traced
    if launch.holder:
        earlier = SCHEDULER.at_each_rest
        watcher = Watcher(read_hints(launch.holder), launch.wanted)

        def at_rest() -> None:
            earlier()
            with suppress(RecursionError, TypeError, ValueError):  # A value that we cannot copy must not crash it.
                watcher.look()

        SCHEDULER.at_each_rest = at_rest
