"""Lets a test with a cluster run under Trio in a project that also uses pytest-asyncio or anyio.

Their auto modes and anyio's marker claim async tests without asking for asyncio in particular, so such a test is ours.
One that does ask for asyncio is told of the conflict. Tests without our fixture never come here.
"""

import inspect
import re
from collections.abc import Iterator

import pytest
import trio

from playground.io import BadInput

BACKEND = "anyio_backend"
FOR_ASYNCIO = "for asyncio code, use the marker `simulated` or the fixture `served_cluster`"
WITHOUT_ASYNCIO = re.compile("no (running|current) event loop|received unrecognized yield message")
"""How asyncio and Trio report asyncio code under Trio. Their errors have no type or field that tells it."""


def for_trio(items: list[pytest.Function]) -> list[pytest.Function]:
    """The cases of one test function, without anyio's copies for other backends or pytest-asyncio's way to run them."""
    on_trio = [item for item in items if _backend(item) == "trio"]
    return [_as_written(item) if item.get_closest_marker("asyncio") else item for item in on_trio or items]


def _backend(item: pytest.Function) -> object:
    """The name of anyio's backend, if the test is parametrized by that."""
    backend = item.callspec.params.get(BACKEND) if hasattr(item, "callspec") else None
    return backend[0] if isinstance(backend, tuple) else backend


def _as_written(item: pytest.Function) -> pytest.Function:
    """A plain item, which has only the markers in the user's source."""
    return pytest.Function.from_parent(
        item.parent,
        name=item.name,
        originalname=item.originalname,
        callspec=getattr(item, "callspec", None),
        fixtureinfo=item._fixtureinfo,
    )


def refuse_asyncio(item: pytest.Function) -> None:
    """Raise BadInput if the test asks for asyncio."""
    conflict = f"{item.originalname} asks for asyncio, but the fixture `cluster` runs under Trio"
    has_pytest_asyncio = hasattr(item.config.option, "asyncio_mode")
    if has_pytest_asyncio and item.get_closest_marker("asyncio"):
        raise BadInput(f"{conflict}; take the marker `asyncio` off it and its class or module, or, {FOR_ASYNCIO}")
    names_backend = any(BACKEND in marker.args[0] for marker in item.iter_markers("parametrize") if marker.args)
    if names_backend and _backend(item) == "asyncio":
        raise BadInput(f'{conflict}; make its {BACKEND} "trio", or, {FOR_ASYNCIO}')


def refuse_second_trio(item: pytest.Function) -> None:
    """Fail the test if Trio runs already, as it does while an async fixture of anyio is open."""
    try:
        trio.lowlevel.current_trio_token()
    except RuntimeError:
        return
    conflict = f"{item.originalname} needs a Trio of its own for `cluster`, but an async fixture keeps anyio's running"
    pytest.fail(f"{conflict}; make that fixture a context manager that the test enters", pytrace=False)


def advice_on_error(error: BaseException | None) -> Iterator[str]:
    """The conflict and its cure, if a test has failed because it has called asyncio."""
    if error is not None and BaseExceptionGroup("", [error]).subgroup(_is_from_asyncio):
        yield "the test calls asyncio, but the fixture `cluster` runs it under Trio"
        yield f"write trio.sleep for asyncio.sleep and a nursery for gather, or, {FOR_ASYNCIO}"


def _is_from_asyncio(error: BaseException) -> bool:
    return isinstance(error, RuntimeError | TypeError) and bool(WITHOUT_ASYNCIO.search(str(error)))


def advice_on_setup(item: pytest.Function) -> Iterator[str]:
    """The same for a failed setup. Only pytest-trio runs an async fixture together with the test."""
    for name, (*_, fixture) in item._fixtureinfo.name2fixturedefs.items():
        function = inspect.unwrap(fixture.func)
        is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
        if is_async and "cluster" in fixture.argnames:
            yield (
                f"the async fixture `{name}` can use `cluster` only if pytest-trio runs it, not pytest-asyncio or "
                "anyio; otherwise make it a function that the test awaits"
            )
