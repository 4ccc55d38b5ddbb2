"""Context managers that warn of a forgotten `async with`, as a coroutine does of a forgotten `await`.

Without `async with`, `cluster.killed("n1")` kills nothing, and the test would pass in silence. But a correct test may
prepare several blocks and enter one. So a block warns only if it is thrown away at once, or if its test enters none.
"""

from __future__ import annotations

import sys
import warnings
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from functools import wraps
from itertools import islice
from opcode import opmap
from traceback import walk_stack
from types import CodeType, FrameType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

DEEPEST_CALLER = 8
"""Through how many functions a block may be returned to the statement that throws it away."""


class _Call(NamedTuple):
    """A call that was in progress when a block was made. A frame would keep the test's variables alive."""

    code: CodeType
    offset: int
    line: int
    is_ours: bool

    def is_discarded_by(self, frame: FrameType) -> bool:
        """Whether the frame is dropping the result of this call, as a statement does that is only a call.

        The line cannot tell that from `{"a": killed(), "b": paused()}[kind]`, so this reads the instructions.
        """
        if frame.f_code is not self.code:
            return False
        since = self.code.co_code[self.offset + 2 : frame.f_lasti + 2 : 2]
        return [opcode for opcode in since if opcode != opmap["CACHE"]] == [opmap["POP_TOP"]]


class BlockUse:
    """What has become of the blocks of one cluster and its clients."""

    def __init__(self) -> None:
        self.first: tuple[str, _Call] | None = None
        """The warning for the first block that was made, and its place."""
        self.is_settled = False
        """Whether a block has been entered, or has warned by itself."""

    def warn_if_none_was_entered(self) -> None:
        if self.first is not None and not self.is_settled:
            sentence, call = self.first
            warnings.warn_explicit(sentence, RuntimeWarning, call.code.co_filename, call.line)


_USES: WeakKeyDictionary[object, BlockUse] = WeakKeyDictionary()


def block_use_in(session: object) -> BlockUse:
    """The record that a cluster shares with its clients, which know only its session."""
    return _USES.setdefault(session, BlockUse())


class WatchedBlock[T](AbstractAsyncContextManager[T]):
    """What `asynccontextmanager` has made, with the warning. `call` is its name there."""

    def __init__(self, manager: Any, call: str, use: BlockUse | None = None) -> None:
        self._manager = manager
        self._warning = f"the block {call} was never entered, so it had no effect; write `async with` before it"
        self._is_used = False
        self._calls = [
            _Call(frame.f_code, frame.f_lasti, line, is_ours=frame.f_globals.get("__package__") == __package__)
            for frame, line in islice(walk_stack(sys._getframe()), DEEPEST_CALLER)
        ]
        self._use = use or BlockUse()
        if self._use.first is None:
            self._use.first = self._warning, next(caller for caller in self._calls if not caller.is_ours)

    async def __aenter__(self) -> T:
        self._is_used = True
        self._use.is_settled = True
        value: T = await self._manager.__aenter__()
        return value

    async def __aexit__(self, *error: object) -> None:
        await self._manager.__aexit__(*error)

    def __call__[F](self, function: F) -> F:
        """Decorate an async function, so that each call runs in such a block."""
        self._is_used = True
        self._use.is_settled = True
        decorated: F = self._manager(function)
        return decorated

    def __del__(self) -> None:
        frame = None if self._is_used else sys._getframe().f_back
        if frame is not None and any(call.is_discarded_by(frame) for call in self._calls):
            self._use.is_settled = True
            warnings.warn(self._warning, RuntimeWarning, stacklevel=2)


def block[**P, T](function: Callable[P, AsyncIterator[T]]) -> Callable[P, WatchedBlock[T]]:
    """Like `asynccontextmanager`, for a block that users enter and that swallows no exception.

    The block of a method reports to the `_block_use` of its object.
    """
    make_manager = asynccontextmanager(function)

    @wraps(function)
    def make_block(*arguments: P.args, **keywords: P.kwargs) -> WatchedBlock[T]:
        texts = ", ".join(repr(argument) for argument in arguments if isinstance(argument, str))
        use = getattr(arguments[0], "_block_use", None) if arguments else None
        return WatchedBlock(make_manager(*arguments, **keywords), f"{function.__name__}({texts})", use)

    return make_block
