"""The control API: commands, questions, waits and verdicts of a served run, as JSON over HTTP."""

from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from contextlib import suppress
from http import HTTPStatus
from typing import Any

import msgspec
import trio

from algorithms.units import SECOND
from playground.io import BadInput, brief, read_duration
from playground.serve.http_server import Refused
from playground.serve.remote import HasEnded, Remote
from playground.serve.running import WITHIN
from playground.system_api import Done

LONGEST_REQUEST = 60.0
"""Seconds for which `/do` waits for the outcome of a client's request."""


class Do(msgspec.Struct, forbid_unknown_fields=True):
    """The body of `/do`."""

    command: str


class Ask(msgspec.Struct, forbid_unknown_fields=True):
    """The body of `/ask`."""

    question: str


class Wait(msgspec.Struct, forbid_unknown_fields=True):
    """The body of `/wait`."""

    condition: str
    within: str = WITHIN


class Control:
    """The routes. If it `is_strict`, a command that cannot be carried out also fails the run."""

    def __init__(self, remote: Remote, is_strict: bool) -> None:
        self._remote = remote
        self._is_strict = is_strict
        self._routes: dict[str, tuple[str, Callable[[bytes], Awaitable[Any]]]] = {
            "/do": ("POST", self._do),
            "/ask": ("POST", self._ask),
            "/wait": ("POST", self._wait),
            "/ports": ("GET", self._ports),
            "/verdict": ("GET", self._verdict),
            "/finish": ("POST", self._finish),
        }

    async def handle(self, method: str, path: str, body: bytes) -> Any:
        """What to send as JSON. Raises Refused."""
        if path not in self._routes:
            routes = ", ".join(f"{wanted} {each}" for each, (wanted, _) in self._routes.items())
            raise Refused(HTTPStatus.NOT_FOUND, f'unknown route "{brief(path)}"; valid routes: {routes}')
        wanted, route = self._routes[path]
        if method != wanted:
            raise Refused(HTTPStatus.METHOD_NOT_ALLOWED, f"{path} takes {wanted}, not {brief(method)}")
        try:
            return await route(body)
        except BadInput as mistake:
            raise Refused(HTTPStatus.BAD_REQUEST, str(mistake)) from None
        except TimeoutError as late:
            raise Refused(HTTPStatus.CONFLICT, str(late)) from None
        except HasEnded as ended:
            raise Refused(HTTPStatus.GONE, str(ended)) from None
        except Exception as bug:  # It must neither end the server for the other clients nor go unnoticed.
            self._remote.mistakes.append(sentence := f"{path} met a bug of the playground: {type(bug).__name__}: {bug}")
            raise Refused(HTTPStatus.INTERNAL_SERVER_ERROR, sentence) from None

    async def _call[T](self, function: Callable[[], T]) -> T:
        future = self._remote.submit(function)
        try:
            return await _result(future)
        finally:
            future.cancel()

    async def _do(self, body: bytes) -> Any:
        command = _read(body, Do, '{"command": "kill n1"}').command
        remote = self._remote
        do = remote.when_accepted(command, "the command")

        def carry_out() -> tuple[Done, float]:
            try:
                return do(), remote.session.world.now / SECOND
            except BadInput as mistake:
                if self._is_strict:
                    remote.mistakes.append(f"{brief(command)} ({mistake})")
                raise

        done, at = await self._call(carry_out)
        reply: dict[str, Any] = {"text": done.text, "at": at}
        if done.request_id is None:
            return reply
        outcome = "unknown"
        value = f"it has not ended within {LONGEST_REQUEST:g} s"
        with trio.move_on_after(LONGEST_REQUEST):
            outcome, value = await self._call(lambda: remote.outcome(done))
        return reply | {"outcome": outcome, "value" if outcome == "ok" else "reason": value}

    async def _ask(self, body: bytes) -> Any:
        question = _read(body, Ask, '{"question": "up(n1)"}').question
        value, text = await self._call(lambda: self._remote.ask(question))
        return {"value": value, "text": text}

    async def _wait(self, body: bytes) -> Any:
        wait = _read(body, Wait, '{"condition": "up(n1)", "within": "10s"}')
        value, text = await self._call(self._remote.until(wait.condition, read_duration(wait.within) / SECOND))
        return {"value": value, "text": text}

    async def _ports(self, body: bytes) -> Any:
        return {"ports": await self._call(self._remote.server.ports.listed)}

    async def _verdict(self, body: bytes) -> Any:
        remote = self._remote
        try:
            result = await self._call(lambda: remote.server.verdict_so_far(remote.run, remote.mistakes))
        except HasEnded:
            return await self._final_report()
        return msgspec.json.decode(remote.as_json(result))

    async def _finish(self, body: bytes) -> Any:
        self._remote.is_finishing = True
        return await self._final_report()

    async def _final_report(self) -> Any:
        report = await _result(self._remote.report)
        return msgspec.json.decode(report)


async def _result[T](future: Future[T]) -> T:
    is_done = trio.Event()
    token = trio.lowlevel.current_trio_token()

    def wake(_: object) -> None:
        with suppress(trio.RunFinishedError):
            token.run_sync_soon(is_done.set)

    future.add_done_callback(wake)
    await is_done.wait()
    return future.result()


def _read[T](body: bytes, kind: type[T], example: str) -> T:
    try:
        return msgspec.json.decode(body, type=kind)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise BadInput(f"the body must be JSON such as {example}: {brief(str(error), 200)}") from None
