"""Context managers that warn if nobody enters them, as a coroutine does if nobody awaits it.

Without `async with`, `cluster.killed("n1")` kills nothing, and the test would pass in silence.
"""

from __future__ import annotations

import warnings
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from functools import wraps
from typing import Any, ParamSpec, TypeVar

F = TypeVar("F")
P = ParamSpec("P")
T = TypeVar("T")


class WatchedBlock(AbstractAsyncContextManager[T]):
    """What `asynccontextmanager` has made, with the warning. `call` is its name there."""

    def __init__(self, manager: Any, call: str) -> None:
        self._manager = manager
        self._call = call
        self._is_used = False

    async def __aenter__(self) -> T:
        self._is_used = True
        value: T = await self._manager.__aenter__()
        return value

    async def __aexit__(self, *error: object) -> None:
        await self._manager.__aexit__(*error)

    def __call__(self, function: F) -> F:
        """Decorate an async function, so that each call runs in such a block."""
        self._is_used = True
        decorated: F = self._manager(function)
        return decorated

    def __del__(self) -> None:
        if not self._is_used:
            sentence = f"the block {self._call} was never entered, so it had no effect; write `async with` before it"
            warnings.warn(sentence, RuntimeWarning, stacklevel=2)


def block(function: Callable[P, AsyncIterator[T]]) -> Callable[P, WatchedBlock[T]]:
    """Like `asynccontextmanager`, for a block that users enter and that swallows no exception."""
    make_manager = asynccontextmanager(function)

    @wraps(function)
    def make_block(*arguments: P.args, **keywords: P.kwargs) -> WatchedBlock[T]:
        texts = ", ".join(repr(each) for each in arguments if isinstance(each, str))
        return WatchedBlock(make_manager(*arguments, **keywords), f"{function.__name__}({texts})")

    return make_block
