"""A served cluster in a thread of its own, for tests of programs that use real client libraries.

with serving(Spec()) as served:
    store = redis.Redis(*served.addresses("raft")["n1"])
    store.set("x", 1)
    served.do("kill n2")
    assert store.get("x") == b"1"
    assert served.finish().verdict == "pass"
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import closing, contextmanager
from queue import SimpleQueue
from typing import Any, TypeVar

from msgspec.structs import replace

from playground.runs.result import RunResult
from playground.runs.run import Run
from playground.runs.scenario import Scenario
from playground.serving.ports import Binding, Limits, Ports
from playground.serving.server import Server, warm_up
from playground.session.session import Done, Session
from playground.session.spec import Spec, with_gateways

T = TypeVar("T")


class Served:
    """A cluster that serves. Its methods may be called from any thread; they raise what has ended the run, if any."""

    def __init__(self, run: Run, ports: Ports, thread: ThreadPoolExecutor) -> None:
        self.run = run
        """Only for use after `finish`; until then, `look`."""
        self.server = Server(ports, run.play_to)
        self._calls: SimpleQueue[tuple[Callable[[Session], Any], Future[Any]]] = SimpleQueue()
        self._is_over = False
        self._life = thread.submit(self._serve)

    def _serve(self) -> None:
        with closing(self.server.ports) as ports:
            while not self._is_over:
                self.server.step()
                if not self._calls.empty():
                    self._call(*self._calls.get())
                ports.wait(self.server.leisure)
            ports.hang_up()

    def _call(self, function: Callable[[Session], T], future: Future[T]) -> None:
        try:
            result = function(self.run.session)
        except Exception as error:
            future.set_exception(error)
        else:
            self.server.ports.exchange()  # When `do("kill n1")` returns, the port refuses.
            future.set_result(result)

    def look(self, function: Callable[[Session], T]) -> T:
        """Call `function` while the world stands still."""
        future: Future[Any] = Future()
        self._calls.put((function, future))
        wait((future, self._life), return_when=FIRST_COMPLETED)
        if not future.done():
            self._life.result()
            return function(self.run.session)
        result: T = future.result()
        return result

    def do(self, command: str) -> Done:
        """Carry out a line of the command language. Raises BadInput."""
        return self.look(lambda session: session.do(command))

    def until(self, condition: Callable[[Session], T], within: float = 120.0) -> T:
        """Wait until the condition's value is true, and return it. Raises TimeoutError after `within` seconds."""
        end = time.monotonic() + within
        while not (found := self.look(condition)):
            if time.monotonic() > end:
                raise TimeoutError(f"the condition did not come true within {within:g} s")
        return found

    def addresses(self, service: str, client: str = "") -> dict[str, tuple[str, int]]:
        """Host and port by server. `client` chooses among several client nodes with gateways."""
        return self.look(lambda _: {each.server: each.address for each in self.server.ports.of(service, client)})

    def hosts(self, service: str, client: str = "") -> str:
        """The same as client libraries take it: `127.0.0.1:2181,127.0.0.1:2182`."""
        return self.look(lambda _: ",".join(map(str, self.server.ports.of(service, client))))

    def stop(self) -> None:
        """Close the ports, and let time stand still. Stopping twice is fine."""
        self._is_over = True
        self._life.result()

    def finish(self) -> RunResult:
        """Stop, heal everything, and judge the run by all checks."""
        self.stop()
        return self.server.judge(self.run)


@contextmanager
def serving(cluster: Spec | Scenario, seed: int | str = 1, limits: Limits | None = None) -> Iterator[Served]:
    """Serve a cluster on free loopback ports until the end of the block. A scenario's steps happen in real time."""
    if isinstance(cluster, Spec):
        run = Run.of(with_gateways(cluster), seed)
    else:
        run = Run(replace(cluster, spec=with_gateways(cluster.spec)), seed)
    warm_up(run)
    with ThreadPoolExecutor(1, "playground") as thread:
        served = Served(run, Ports(run.session, Binding(), limits or Limits(), lambda sentence: None), thread)
        try:
            yield served
        finally:
            served.stop()
