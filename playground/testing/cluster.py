"""A cluster for your own programs and tests, under Trio and in virtual time.

    async def main():
        async with open_cluster(nodes=3, seed=7) as cluster:
            async with cluster.killed(await cluster.raft.leader()):
                await cluster.raft.put("x", 1)

    run(main)

Times are virtual seconds, as in Trio. Everything that a test does is recorded in the session, so a failing test can be
saved and replayed.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AbstractContextManager, ExitStack, asynccontextmanager, nullcontext, suppress
from contextvars import ContextVar
from functools import cached_property, partial, wraps
from importlib import import_module
from random import Random
from typing import TYPE_CHECKING, Any, cast, overload

import trio

from algorithms.machine import Machine, Ok, Record
from algorithms.units import SECOND
from nodes.host import Host, Pace, SteppingClock, open_host
from nodes.host.batches import seeded_batches
from nodes.world import World
from playground.cluster import Session, carry_out, is_shutting_down, removed_nodes, until_accepted
from playground.config import time_to_settle
from playground.io import BadInput
from playground.language import IT, STEPS, bind, no_such, parse, parse_step
from playground.meters import LOOK, full_recorder_of
from playground.model import Command, Group, catalogue, is_one_command
from playground.runner import Run
from playground.scripts.conditions import Inquiry, TextQuestion, names_now
from playground.scripts.files import SETTLE, read_steps, without_comments
from playground.scripts.steps import LONGEST_WAIT, Script, failed_steps, until_elected
from playground.system_api import load_system
from playground.testing.balance import Holdings, Move, holdings_of, moves_of
from playground.testing.events import EventKind, EventSource, EventStream
from playground.testing.on_demand import OnDemandRun
from playground.testing.reports import HtmlReport, report_data, report_markdown, report_page, report_text
from playground.testing.task_faults import TaskFaults
from playground.typed_clients import (
    Caller,
    FaultBlocks,
    Figures,
    TypedFaults,
    block,
    block_use_in,
    in_seconds,
    outcome_of,
)

_NODE: ContextVar[str] = ContextVar("node")
"""The node on which the calling task was spawned."""

BLOCK_HAS_ENDED = "the cluster's block has ended"


class NoClient(BadInput, AttributeError):
    """Raised for an attribute such as `cluster.broker` that this cluster cannot offer, so that `hasattr` says no."""


class Cluster(TypedFaults):
    """A running cluster. Nodes are named as in the spec: servers `n1`, `n2`, ... and clients `c1`, `c2`, ... The
    attributes `raft`, `ring`, `broker` and `keeper` are clients for those systems, which run on the calling task's
    client node.
    """

    host: Host

    def __init__(self, session: Session, on_demand: OnDemandRun | None = None) -> None:
        self.session = session
        self._names: dict[str, Group] = {}
        """The names given by `let`, and `it`."""
        self._blocks = FaultBlocks(session)
        self._task_faults = TaskFaults(session)
        self._block_use = block_use_in(session)
        self._checked = on_demand or full_recorder_of(session)
        self._event_source: EventSource | None = None
        self._is_closed = False

    def __repr__(self) -> str:
        services = ", ".join(service.name for service in self.session.spec.services)
        return f"<cluster of {services}, seed {self.session.seed}>"

    # A system brings its own client, so no attribute can be declared here. `playground.Cluster` does that for type
    # checkers, which would accept every misspelt name if they saw this method.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            __tracebackhide__ = True
            try:
                return self._client_of(name)
            except BadInput as error:
                raise NoClient(*error.args) from None

    def _client_of(self, system: str) -> object:
        __tracebackhide__ = True
        module = load_system(system).typed_client if system in catalogue.names() else ""
        if not module:
            raise AttributeError(f"a cluster has no attribute {system!r}", name=system, obj=self)
        if "host" not in vars(self):
            remedy = "use it there, or in an async fixture that pytest-trio runs"
            raise BadInput(f"cluster.{system} exists only while the test runs; {remedy}")
        clients = self.session.spec.clients
        if not clients:
            raise BadInput(f"cluster.{system} needs a client node; give the cluster clients=1")
        node = self.here if self.here in clients else clients[0]
        return import_module(module).CLIENT(self.session, self.host, node)

    @asynccontextmanager
    async def opened(self) -> AsyncIterator[None]:
        """Run the cluster on Trio's clock for the duration of the block. If a service offers sockets, tasks use the
        simulated network.
        """
        offers = ((self.session.system(service.name).user_code, service.name) for service in self.session.spec.services)
        sockets = (code.sockets(self.host, name, lambda: self.here) for code, name in offers if code.has_sockets)
        self._is_closed = False
        try:
            with self._seeded_tasks():
                async with open_host(self.world) as self.host:
                    self.host.closed_error = partial(BadInput, f"{BLOCK_HAS_ENDED}; await the cluster inside it")
                    if self._checked is not None:
                        self.host.look_every(LOOK, self._checked.look)
                    with next(sockets, nullcontext()):
                        yield
        finally:
            self._is_closed = True
            if self._event_source is not None:
                self._event_source.close()
        self._block_use.warn_if_none_was_entered()

    def _seeded_tasks(self) -> AbstractContextManager[None]:
        """Let the cluster's seed decide the order of tasks that can run at the same moment."""
        return seeded_batches(Random(self.session.seed))

    @property
    def nodes(self) -> tuple[str, ...]:
        """The names of the cluster's initial servers."""
        return self.session.spec.nodes

    @property
    def current_nodes(self) -> tuple[str, ...]:
        """The names of the current servers, including added or stopped ones and excluding removed ones."""
        if "current_nodes" in vars(self):
            return cast("tuple[str, ...]", vars(self)["current_nodes"])
        self.session.answers.copy_outcomes_from(self.world)
        excluded = {*self.session.spec.clients, *removed_nodes(self.session)}
        return tuple(name for name in self.world.names if name not in excluded)

    @current_nodes.setter
    def current_nodes(self, value: tuple[str, ...]) -> None:
        vars(self)["current_nodes"] = value  # A test may already use this name for its own attribute.

    # Tests keep their own attributes on a cluster. Unlike a property, a cached one gives way to them.
    @cached_property
    def clients(self) -> tuple[str, ...]:
        """The names of the client nodes."""
        return self.session.spec.clients

    @property
    def here(self) -> str:
        """The node on which the calling task runs. The test itself runs on the first client node."""
        return _NODE.get(self.session.spec.clients[0])

    @property
    def world(self) -> World:
        """The underlying simulation (a `World`), for inspection."""
        return self.session.world

    @property
    def now(self) -> float:
        """The simulated time in seconds, unaffected by any node's clock skew or drift."""
        return self.world.now / SECOND

    @cached_property
    def in_chaos(self) -> bool:
        """Whether the random faults of the pytest marker `chaos` are still being injected."""
        return False

    async def outlast_chaos(self) -> None:
        """Wait until the random faults are over, every node is up and every link is healed."""
        await trio.lowlevel.checkpoint()

    def figures(self, service: str) -> Figures:
        """Return the service's metrics so far, such as availability, latency and recovery work. Raises BadInput for an
        unknown service.
        """
        name = Inquiry(self.session).service(service)
        return in_seconds(self._measured().figures(name)[name])

    def holdings(self, service: str, kind: str | None = None, *, group: str | None = None) -> Holdings:
        """Return which nodes currently hold the service's items of one `kind`, or the partitions of one consumer
        `group`.
        """
        name = Inquiry(self.session).service(service)
        return holdings_of(self._measured(), name, kind, group)

    def moves(self, service: str, kind: str | None = None) -> list[Move]:
        """Return the service's data movements and ownership changes, oldest first. A long run keeps only the most
        recent ones.
        """
        name = Inquiry(self.session).service(service)
        return moves_of(self._measured().services[name].balance, kind, self.world.now)

    def events(self, service: str | Sequence[str] = (), kind: EventKind | Sequence[EventKind] = ()) -> EventStream:
        """Return a stream of the events that occur after this call, filtered by `service` and `kind` (default: all
        events).
        """
        if self._is_closed:
            raise BadInput(f"{BLOCK_HAS_ENDED}; call `events` inside it, before what you want to see")
        if self._event_source is None:
            # A fixture may call this before the cluster has its host.
            self._event_source = EventSource(self.session, lambda readers: self.host.wake_onlookers(readers))
        return self._event_source.stream(service, kind)

    def report(self, *, verbose: bool = False) -> str:
        """Return the text report of the run so far. If it is called after the cluster's block has ended, it first heals
        all faults, and the report includes every check.
        """
        return report_text(self._reported(), verbose)

    def html_report(self) -> HtmlReport:
        """Return the `report` as an HTML page with plots."""
        return report_page(self._reported())

    def markdown_report(self) -> str:
        """Return the `report` as Markdown, to paste into a design review."""
        return report_markdown(self._reported())

    def report_data(self) -> dict[str, Any]:
        """Return the headline, phases, summary and client recovery of the `report`, as in `playground run --json`."""
        return report_data(self._reported())

    def _reported(self) -> Run:
        if isinstance(self._checked, OnDemandRun):
            return self._checked.reported(ends=self._is_closed)
        running = self._measured()
        if self._is_closed and not running.has_ended:
            running.play()
        return running

    def _measured(self) -> Run:
        if isinstance(self._checked, OnDemandRun):
            return self._checked.measured(is_polling=False)
        if not isinstance(self._checked, Run):
            raise BadInput("a cluster around a bare Session measures nothing; make it with open_cluster")
        return self._checked

    async def do(self, line: str) -> Any:
        """Execute a command, or several lines of a script. Returns the outcome if `line` is a single request, and
        otherwise None. The only falsy outcomes are `Failed` and `Unknown`. A `cas` whose comparison fails returns
        `Ok(False)`, so check its `value`. As in a script, a Cassandra membership change first waits for the previous
        one.

        Raises BadInput for a mistake, and AssertionError if an `expect`, a `wait until` or another step fails.
        """
        __tracebackhide__ = True
        if self._is_script(line):
            await self._play(line)
            return None
        command: str | Command = line
        if self.session.spec.script_rules:
            command = parse(line, "do", names=names_now(self.session, self._names))
            await self._until_accepted(command)
            await self._until_elected(command)
        elif parsed := self.session.among_nodes(line, self._names):
            await self._until_accepted(parsed)
        with self._task_faults.checking(self.host):
            done = carry_out(self.session, command, "do", self._names)
        if done.nodes:
            self._names[IT] = done.nodes
        if is_shutting_down(self.session, done):
            longest = 2 * self.session.world.grace
            await self.host.until(lambda: not is_shutting_down(self.session, done), longest, "the shutdown")
            return Ok()
        if done.request_id is None:
            await trio.lowlevel.checkpoint()
            return None
        return await outcome_of(self.session, self.host, done.request_id)

    @block
    async def fault(self, line: str) -> AsyncIterator[None]:
        """Inject a fault that is written as a script command, such as `disk n1 full`, and clear it when the block
        exits, even by an exception. Like the other fault blocks, it leaves other faults active. A command or a random
        fault can clear it early.
        """
        command = parse(line, "the block", names=names_now(self.session, self._names))
        await trio.lowlevel.checkpoint()
        await self._until_elected(command)
        with ExitStack() as fault_block:
            with self._task_faults.checking(self.host):
                fault_block.enter_context(self._blocks.holding(command, self._names))
            yield

    async def _until_accepted(self, command: Command) -> None:
        for at in until_accepted(lambda: self.session, command):
            await self.host.sleep(at - self.world.now)

    async def _until_elected(self, command: Command) -> None:
        for at in until_elected(self.session, bind(command, self._names)):
            await self.host.sleep(at - self.world.now)

    def _is_script(self, text: str) -> bool:
        """Whether the text is more than one plain command. A mistake counts if a script's advice can help with it."""
        if len(text.strip().split("\n")) > 1:
            return True
        try:
            step = parse_step(text, names=names_now(self.session, self._names))
        except BadInput:
            return self.session.spec.script_rules or any(text.split()[:1] == [form.verb] for form in STEPS)
        return not is_one_command(step)

    async def _play(self, text: str) -> None:
        """Return when the steps have ended, and also what they began with `every`. `at` counts from this call."""
        __tracebackhide__ = True
        names = names_now(self.session, self._names)
        lines = tuple(read_steps(without_comments(text.splitlines()), self.session.spec, "do", names))
        if not lines:
            raise BadInput('do: the command is empty; write one such as "kill n1"')
        script = Script(self.session, lines, "do", names=self._names)
        self._blocks.share_with(script)
        while (at := script.next_at()) is not None and all(claim.held for claim in script.claims):
            await self.host.sleep(at - self.world.now)
            with self._task_faults.checking(self.host):
                self._blocks.advance(script)
        if all(claim.held for claim in script.claims):
            await self._await_responses(script)
        if wrong := [claim for claim in script.checked_claims() if not claim.held]:
            raise AssertionError(failed_steps(wrong, "do")[0])

    async def _await_responses(self, script: Script) -> None:
        """Wait for administrative commands, and for requests that are marked `refused`, whose steps depend on them."""
        answers = self.session.answers
        request_ids = [
            *script.changes.request_ids,
            *(request.request_id for request in script.asked if request.refused),
        ]

        def have_ended() -> bool:
            answers.copy_outcomes_from(self.world)
            return all(answers.outcome(request_id) is not None for request_id in request_ids)

        with suppress(TimeoutError):  # A request that is still pending fails its step.
            await self.host.until(have_ended, LONGEST_WAIT + time_to_settle(self.session.spec, SETTLE))
        script.fail_changes_beside()

    @overload
    def ask(self, question: str) -> Any: ...

    @overload
    def ask[T](self, question: str, kind: type[T]) -> T: ...

    def ask(self, question: str, kind: type | None = None) -> Any:
        """Evaluate a script-language query such as `leader(raft)`, and return a name, a number, a boolean, a list or
        None. Times are in milliseconds. If `kind` is a type such as `int`, the test fails unless the result has that
        type.
        """
        __tracebackhide__ = True
        answer, text = TextQuestion(question, self.session, self._names).answer()
        if kind is float and type(answer) is int:
            return float(answer)
        if kind is not None and not isinstance(answer, kind):
            raise AssertionError(f"{question} is {text}, which is no {kind.__name__}")
        return answer

    async def call(
        self, service: str, command: Record, client: str | None = None, n: int = 0, r: int = 0, w: int = 0
    ) -> Any:
        """Send `command` to `service` from the client node `client` (default: the first one), and return the outcome.

        `n`, `r` and `w` set the quorums of a request to a ring; 0 uses its settings. The result is `Ok`, `Failed` or
        `Unknown`, and `Found` for reads from a ring. Raises BadInput if there is no such client or service.
        """
        caller = Caller(self.session, self.host, client or self.session.spec.clients[0], service)
        return await caller.outcome(caller.send(command, n=n, r=r, w=w))

    async def sleep(self, seconds: float) -> None:
        """Let simulated time pass. A task of a node measures it with that node's clock."""
        await self.host.sleep_by_own_clock(round(seconds * SECOND))

    async def until(
        self, condition: str | Callable[[], bool], within: float = 10.0, what: str = "the condition"
    ) -> Any:
        """Wait until a condition holds, checking it every simulated millisecond. The condition is a function, or a
        script-language query such as `leader(raft)`, whose result is returned. Raises TimeoutError after `within`
        seconds.
        """
        if isinstance(within, str):
            raise BadInput("within is a number of seconds, as in within=2")
        if callable(condition):
            return await self.host.until(condition, round(within * SECOND), what)
        if not isinstance(condition, str):
            raise BadInput(f'until takes a function, or a text such as "leader(raft)", not the value {condition!r}')
        question = TextQuestion(condition, self.session, self._names)
        try:
            await self.host.until(question.holds, round(within * SECOND))
        except TimeoutError:
            raise question.timeout(within) from None
        question.refuse_if_impossible()
        return question.answer()[0]

    async def spawn[*Ts](self, node: str, task: Callable[[*Ts], Awaitable[object]], *args: *Ts) -> None:
        """Start a task on `node`. A crash of the node cancels it. The task and its children follow the node's
        monotonic clock, and wait while the node is paused.
        """
        await self.host.spawn(node, self._on(node, partial(task, *args)))

    async def install[*Ts](self, node: str, task: Callable[[*Ts], Awaitable[object]], *args: *Ts) -> None:
        """Start a task on `node` at every boot, like a server."""
        if self.host.is_closed:
            raise self.host.closed_error()
        self.host.spawn_at_boot(node, self._on(node, partial(task, *args)))
        await trio.lowlevel.checkpoint()

    def _on(self, node: str, task: partial[Awaitable[object]]) -> Callable[[], Awaitable[None]]:
        if node not in self.world.names:
            raise BadInput(no_such("node", node, self.world.names, self.world.names))
        self._task_faults.check_new_task(node)

        @wraps(task.func)  # Trio names a task after its function.
        async def placed() -> None:
            _NODE.set(node)
            await task()

        return placed

    def machine(self, node: str, service: str) -> Machine | None:
        """Return the state machine that runs `service` on `node`, or None while the node is down."""
        return self.world.machine(node, Inquiry(self.session).service_called(service))

    def leader(self, service: str) -> str | None:
        """Return the running leader with the highest term, or None if there is none."""
        return self.session.leader(Inquiry(self.session).service(service))


def run[*Ts, T](main: Callable[[*Ts], Awaitable[T]], *args: *Ts, pace: Pace | None = None) -> T:
    """Run `main` like `trio.run`, but in simulated time: at full speed, or at a `pace` such as `Pace(1,
    time.monotonic)`.
    """
    with seeded_batches(Random(0)):  # Tasks may race before a cluster with its own seed is open.
        return trio.run(main, *args, clock=SteppingClock(pace=pace))
