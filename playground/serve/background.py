"""A served cluster in a thread of its own, for tests of programs that use real client libraries.

with serving("raft") as served:
    store = redis.Redis(*served.addresses("raft")["n1"])
    store.set("x", 1)
    served.do("kill n2")
    served.until("leader(raft)")
    assert store.get("x") == b"1"
    assert served.finish().verdict == "pass"
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any, overload

from msgspec.structs import replace

from playground.cluster import Session
from playground.config import varied
from playground.io import NODES, BadInput, brief
from playground.model import Spec, with_gateways
from playground.record import RunRecord
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.serve.chaos import chaos_for
from playground.serve.cluster import (
    allowing,
    for_real_clients,
    served_scenario,
    with_real_timings,
    without_steps,
)
from playground.serve.control_port import ControlPort
from playground.serve.ports import Binding, Limits, Ports
from playground.serve.remote import HasEnded, NotYet, Remote
from playground.serve.server import Server, script_check, warm_up, with_checks
from playground.system_api import Done


class Served:
    """A cluster that is serving real clients, as returned by `serve_cluster`. Its methods may be called from any
    thread. If an exception has ended the run, they raise it.
    """

    def __init__(self, run: Run, ports: Ports, thread: ThreadPoolExecutor, chaos: str = "") -> None:
        self.run = run
        """Only for use after `finish`; until then, `look`."""
        self.server = Server(ports, run.play_to)
        if chaos:
            self.server.disturb(run, chaos_for(run.session.spec, chaos))
        self.result: RunRecord | None = None
        """What `finish` has returned."""
        self._remote = Remote(run, self.server)
        self._control: ControlPort | None = None
        self._verdict: RunRecord | None = None
        self._is_over = False
        self._life = thread.submit(self._serve)

    def _serve(self) -> None:
        with closing(self._remote), closing(self.server.ports) as ports:
            while not self._is_over and not self._remote.is_finishing:
                self.server.step()
                ports.wait(self.server.leisure)
            ports.hang_up()
        if self._remote.is_finishing:
            self._checked()

    def _call[T](self, function: Callable[[], T]) -> T:
        try:
            return self._remote.submit(function).result()
        except HasEnded:
            self._life.result()
        try:
            return function()
        except NotYet:
            raise TimeoutError("the condition cannot come true, because the run has ended") from None

    def look[T](self, function: Callable[[Session], T]) -> T:
        """Call `function` with the session while the simulation is paused, and return its result."""
        return self._call(lambda: function(self.run.session))

    def do(self, command: str) -> Done:
        """Execute one command of the script language. Raises BadInput if the command is invalid."""
        return self._call(self._remote.when_accepted(command, "console"))

    def ask(self, question: str) -> Any:
        """Evaluate a script-language query such as `leader(raft)`, and return a name, a number, a boolean, a list or
        None.
        """
        return self._call(lambda: self._remote.ask(question))[0]

    @overload
    def until(self, condition: str, within: float = ...) -> Any: ...

    @overload
    def until[T](self, condition: Callable[[Session], T], within: float = ...) -> T: ...

    def until(self, condition: str | Callable[[Session], Any], within: float = 120.0) -> Any:
        """Wait until a condition is true, and return its value. The condition is a script-language query such as
        `leader(raft)`, or a function that takes the session. Raises TimeoutError after `within` seconds.
        """
        if isinstance(condition, str):
            return self._call(self._remote.until(condition, within))[0]
        end = time.monotonic() + within
        while not (found := self.look(condition)):
            if time.monotonic() > end:
                raise TimeoutError(f"the condition did not come true within {within:g} s")
        return found

    def addresses(self, service: str, client: str = "") -> dict[str, tuple[str, int]]:
        """Return the host and port of each server, by name. If several client nodes have gateways for real clients,
        `client` selects one of them.
        """
        return self.look(lambda _: {each.server: each.address for each in self.server.ports.of(service, client)})

    def hosts(self, service: str, client: str = "") -> str:
        """Return the addresses as a connection string for client libraries, such as `127.0.0.1:2181,127.0.0.1:2182`."""
        return self.look(lambda _: ",".join(map(str, self.server.ports.of(service, client))))

    def environment(self) -> dict[str, str]:
        """Return the environment variables with which another process can find the ports and the control API. The first
        call starts the control API.
        """
        self._control = self._control or ControlPort(self._remote, is_strict=True)
        return self._call(self.server.ports.variables) | self._control.variables

    def stop(self) -> None:
        """Close the ports and stop the simulation. It is safe to call this more than once."""
        self._is_over = True
        try:
            self._life.result()
        finally:
            if self._control is not None:
                self._control.close()

    def finish(self) -> RunRecord:
        """Stop serving, heal all faults, run all checks, and return the result."""
        self.stop()
        self.result = self._checked()
        return self.result

    def _checked(self) -> RunRecord:
        if self._verdict is None:
            self._verdict = with_checks(self.server.run_checks(self.run), *script_check(self._remote.mistakes))
            self._remote.report.set_result(self._remote.as_json(self._verdict))
        return self._verdict


@contextmanager
def serving(
    cluster: str | Sequence[str] | Spec | Scenario,
    seed: int | str = 1,
    limits: Limits | None = None,
    *,
    nodes: int | None = None,
    settings: Mapping[str, object] | None = None,
    chaos: str = "",
    real_timings: bool = False,
    may_fail: Sequence[str] = (),
) -> Iterator[Served]:
    """Serve a cluster on free loopback ports until the end of the block. `cluster` names systems or a scenario, as for
    `playground serve`, or is a `Spec` or a `Scenario`. `nodes`, `settings`, `chaos`, `real_timings` and `may_fail`
    correspond to `--nodes`, `--set`, `--chaos`, `--real-timings` and `--allow`.

    A scenario's steps happen in real time. Raises BadInput.
    """
    if type(real_timings) is not bool:
        raise BadInput(f"real_timings must be True or False, not {brief(repr(real_timings))}")
    scenario = allowing(_scenario(cluster, nodes), _names(may_fail))
    if real_timings:
        scenario = with_real_timings(scenario)
    if settings:
        written = [f"{key}={value if isinstance(value, str) else json.dumps(value)}" for key, value in settings.items()]
        scenario = replace(scenario, spec=varied(scenario.spec, written))
    if chaos:
        chaos_for(scenario.spec, chaos)  # A mistyped profile is refused before any port is open.
    run = Run(replace(scenario, spec=with_gateways(scenario.spec), chaos=None if chaos else scenario.chaos), seed)
    warm_up(run)
    with ThreadPoolExecutor(1, "playground") as thread:
        served = Served(run, Ports(run.session, Binding(), limits or Limits(), lambda sentence: None), thread, chaos)
        try:
            yield served
        finally:
            served.stop()


def _names(checks: object) -> Sequence[str]:
    names = [checks] if isinstance(checks, str) else checks
    if not isinstance(names, list | tuple | set) or not all(isinstance(name, str) for name in names):
        raise BadInput(f'may_fail must be a list of checks, such as ["duplicate"], not {brief(repr(checks))}')
    return sorted(names)


def _scenario(cluster: str | Sequence[str] | Spec | Scenario, nodes: int | None) -> Scenario:
    if nodes is not None and (type(nodes) is not int or nodes not in NODES):
        raise BadInput(f"nodes must be a number between {NODES.least} and {NODES.most}, not {nodes}")
    if not isinstance(cluster, Spec | Scenario):
        return served_scenario([cluster] if isinstance(cluster, str) else cluster, nodes, (), lambda sentence: None)
    if nodes is not None:
        raise BadInput("nodes is for systems that are named; a Spec or a scenario has its own")
    if isinstance(cluster, Spec):
        return without_steps(cluster)
    return replace(cluster, spec=for_real_clients(cluster.spec, only_limits=True))
