"""The end of a run: the workload stops, and the servers are asked for everything that they have.

Maelstrom sleeps for ten seconds before its final reads. Here the reads are repeated until they are right, so a good
node is done at once, and a slow one has all the time that the scenario allows. The setting `recovery` gives Maelstrom's
way, in which a wrong read gets no second chance. With the setting `lasting`, a user's servers must then answer again
every type of request that they have answered before, and go on doing so.
"""

from __future__ import annotations

from collections.abc import Generator, Iterable, Iterator
from itertools import count, islice
from typing import TYPE_CHECKING

from algorithms.machine import Failed, Record, Unknown
from algorithms.maelstrom.protocol import CONVERGENT, OWN, encode
from playground.model import Ask, PluginRequest
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.consistency import consistency
from playground.usercode.hosts.maelstrom.report import Ledger, lives, servers
from playground.usercode.hosts.maelstrom.retrying import (
    Demand,
    Words,
    allowance,
    attempts,
    demands_of,
    is_served,
    own_words,
    possible_holders,
)
from playground.usercode.hosts.maelstrom.server import HANDSHAKE
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE
from playground.usercode.hosts.maelstrom.workloads import json_of, positions_after

if TYPE_CHECKING:
    from nodes.world import World
    from playground.model import Spec
    from playground.system_api import Running

# The time between two rounds of requests, in microseconds.
ROUND = 250_000
LONGEST_ROUND = 1_000_000

GRACE = 2_000_000
"""How long the workload's last requests are waited for (us), unless a share of all requests must succeed."""
PROBE_TIMEOUT = 1_000_000
"""How long a probe waits for the other servers once one has replied (us)."""
MOST_KEYS = 10
"""How many keys of a store are read, and how many logs are polled at once."""
PER_RECORD = 5_000
"""How long a server may take for each record of the final polls (us), since it may fetch each from a service."""

ROUNDS = 8
"""How often the requests are repeated while progress must last, at most."""
FIRST_VALUE = 2_000_000_000
"""Of those that are written here. Clients write smaller ones."""

PROBES = {"echo": ("echo", "still there?"), "unique-ids": ("generate",), "lock": ("release",)}


def repair_time(world: World, service: str) -> int:
    """The time for recovery and for reading long logs after it, or for timers to run out and progress to last (us)."""
    first, *_ = everyone = lives(world, service)
    settings = first.setup.settings
    if settings.workload != "kafka" or not settings.recovery:
        return settings.recovery + 2 * _lasting(world, service)
    return settings.recovery + PER_RECORD * len(everyone) * sum(each.sends for each in everyone)


def _lasting(world: World, service: str) -> int:
    """How long the servers must go on serving (us); 0 if one answer is enough."""
    settings = lives(world, service)[0].setup.settings
    if not (settings.node and settings.lasting) or settings.recovery:
        return 0
    timers = (pair for name in servers(world, service) for pair in world.node(name).timers.items())
    lengths = [timer.due - timer.set_at for (owner, name), timer in timers if owner == service and name != HANDSHAKE]
    return max(settings.lasting, allowance(max(lengths, default=0)))


def _own_clients(spec: Spec, service: str) -> dict[str, str]:
    """By server: the first client that stays with it."""
    nodes = spec.members(service)
    settings = next(service_spec for service_spec in spec.services if service_spec.name == service)
    pairs = zip(nodes, spec.clients, strict=False)
    return {
        node: client
        for node, client in pairs
        if client != SERVICES_NODE and getattr(settings.client_settings(client), "server", "") == "own"
    }


def _is_success(outcome: Record) -> bool:
    return not isinstance(outcome, Failed | Unknown)


class Settling:
    """Its steps are generators that yield what is still missing."""

    def __init__(self, session: Running, service: str) -> None:
        ledger = session.ledgers[service]
        assert isinstance(ledger, Ledger), "The system keeps one."
        self._session = session
        self._service = service
        self._ledger = ledger
        self._shared = lives(session.world, service)[0].shared
        changes = self._shared.referee.declared.handles_members
        self._nodes = self._shared.members if changes else session.spec.members(service)
        self._own_clients = _own_clients(session.spec, service)
        self._silent: list[str] = []
        """The servers that left the last probe unanswered."""
        self._lasting = _lasting(session.world, service)
        self._values = count(FIRST_VALUE)
        self._first = self._nodes[0]
        """The server that has last answered a demand."""
        self._steps = self._settle()
        self._missing = "no server had received a request"

    def look(self) -> str | None:
        dead = [name for name, each in servers(self._session.world, self._service).items() if each.end]
        self._missing = f"{', '.join(dead)} had died" if dead and self._ledger.end else next(self._steps, "")
        if self._missing:
            return None
        workload = self._ledger.settings.workload
        if workload in CONVERGENT:
            return "every server responded" if self._ledger.settings.recovery else "every server had all the data"
        return "there was one leader" if workload == "election" else "the servers responded"

    def why_not(self) -> str:
        return self._missing

    def _settle(self) -> Iterator[str]:
        world = self._session.world
        workload = self._ledger.settings.workload
        clients = self._session.spec.clients
        for client in clients:
            self._session.do(Ask(PluginRequest("wind-down", ()), client, self._service), "the settle phase")
        began = world.now
        settings = self._ledger.settings
        timeout = lives(world, self._service)[0].setup.client.timeout
        for missing in self._wait(timeout if settings.availability else GRACE, "requests were still in progress"):
            if not any(getattr(world.view(client, self._service), "outstanding", 0) for client in clients):
                break
            yield missing
        if workload in (*CONVERGENT, "kafka"):
            yield from self._wait(began + settings.recovery - world.now, "the recovery period had not ended")
        yield from self._last_requests()
        if self._lasting:  # Not earlier, because a new write may repair or hide what the faults have done.
            yield from self._agree()
            yield from self._keep_serving()
        if workload in CONVERGENT and not settings.recovery:
            yield from self._ask("final-read", self._nodes, (), "a server had not responded to a read")
        yield from self._agree()

    def _agree(self) -> Iterator[str]:
        while missing := self._disagreement():
            yield missing

    def _last_requests(self) -> Iterator[str]:
        settings = self._ledger.settings
        workload = self._ledger.settings.workload
        if workload in CONVERGENT:
            yield from self._read_once() if settings.recovery else self._converge()
        elif workload == "kafka":
            yield from self._read_logs()
        elif workload == "lin-kv":
            for key in list(dict.fromkeys(operation.key for operation in self._ledger.operations))[:MOST_KEYS] or [0]:
                yield from self._probe(("read", key))
        elif workload == "lock" and settings.node:  # A lock may refuse a release by a client that does not hold it.
            yield from self._demand(Demand("acquire"), 'no "acquire" had been granted')
        elif workload not in ("election", OWN):
            yield from self._probe(PROBES.get(workload, ("txn", '[["r",0,null]]')))

    def _wait(self, duration: int, missing: str) -> Iterator[str]:
        end = self._session.world.now + duration
        while self._session.world.now < end:
            yield missing

    def _ask(self, verb: str, nodes: Iterable[str], words: Words, missing: str) -> Generator[str, None, list[Record]]:
        """Ask these servers at once. Returns the outcomes that are successes."""
        outcomes = []
        for each in [self._send(verb, node, words) for node in nodes]:
            while (outcome := self._session.outcome(each)) is None:
                yield missing
            outcomes.append(outcome)
        return [outcome for outcome in outcomes if _is_success(outcome)]

    def _send(self, verb: str, node: str, words: Words, client: str | None = None) -> int:
        """Returns the request's id."""
        ask = Ask(PluginRequest(verb, (node, *words)), client or self._own_clients.get(node), self._service)
        return self._session.do(ask, "the settle phase").request_id or 0

    def _keep_serving(self) -> Iterator[str]:
        """Demand all that has worked, again and again. The last round begins when the time `lasting` is over."""
        world = self._session.world
        workload = self._ledger.settings.workload
        since = None
        demands = demands_of(workload, self._ledger.history.operations)
        while True:
            is_last = since is not None and world.now >= since + self._lasting
            for demand in demands:
                when = "before" if since is None else "after the faults too"
                yield from self._demand(demand, f"no {demand} had succeeded, although that had worked {when}")
            if workload in CONVERGENT:
                yield from self._converge()
            if is_last:
                return
            since = world.now if since is None else since
            yield from self._wait(self._lasting // ROUNDS, "the servers had not been available for long enough")

    def _demand(self, demand: Demand, missing: str) -> Iterator[str]:
        """Ask one server after another, until any of these requests succeeds."""
        world = self._session.world
        settings = self._ledger.settings
        asked = dict[int, str]()
        for attempt, (node, wait, rest) in enumerate(attempts(self._nodes, self._first)):
            if settings.workload == "lock":
                yield from self._release_locks(attempt, wait, missing)
            elif settings.workload == OWN and attempt >= len(self._nodes):  # It may be waiting for another request.
                self._send("rpc", node, own_words(settings, "", next(self._values)))
            asked[request := self._send("rpc", node, demand.words(settings, next(self._values)))] = node
            timeout = world.now + wait
            end = world.now + wait + rest
            while world.now < end:
                for server, outcome in self._take_outcomes(asked):
                    if is_served(settings.workload, demand.request, outcome):
                        self._first = server
                        return
                if request not in asked and world.now < timeout:
                    timeout = world.now
                    end = world.now + rest
                yield missing

    def _release_locks(self, attempt: int, wait: int, missing: str) -> Iterator[str]:
        """Each client that may hold the lock tries its own server first, and the next one at each further attempt."""
        clients = self._session.spec.clients
        nodes = self._nodes
        asked = dict[int, str]()
        operations = self._ledger.history.operations
        if self._ledger.settings.waits_for_lock:
            operations = tuple(operation for operation in operations if operation.ended is not None)
        for client, granter in possible_holders(operations).items():
            node = nodes[((nodes.index(granter) if granter in nodes else clients.index(client)) + attempt) % len(nodes)]
            asked[self._send("rpc", node, ("release",), client)] = node
        for _ in self._wait(wait, missing):
            self._take_outcomes(asked)
            if not asked:
                return
            yield missing

    def _take_outcomes(self, asked: dict[int, str]) -> list[tuple[str, Record]]:
        """Remove the requests that have ended from `asked`, which has their servers by their ids."""
        outcomes = {request: self._session.outcome(request) for request in asked}
        return [(asked.pop(request), outcome) for request, outcome in outcomes.items() if outcome is not None]

    def _probe(self, words: Words) -> Iterator[str]:
        """Ask all servers until one succeeds. A deposed leader may never reply, so no single server is waited for."""
        missing = f'no server had responded to the "{words[0]}" request'
        asked: dict[str, int] = {}
        while True:
            asked = {node: asked[node] if node in asked else self._send("rpc", node, words) for node in self._nodes}
            outcomes = yield from self._replies(asked, missing)
            self._silent = [node for node in asked if isinstance(outcomes.get(node), Unknown | None)]
            if any(map(_is_success, outcomes.values())):
                return
            asked = {node: each for node, each in asked.items() if node not in outcomes}
            yield from self._wait(ROUND, missing)

    def _replies(self, asked: dict[str, int], missing: str) -> Generator[str, None, dict[str, Record]]:
        """The outcomes by server, `PROBE_TIMEOUT` after the first at the latest."""
        world = self._session.world
        end = None
        ended = dict[str, Record]()
        while True:
            for node, each in asked.items():
                if (outcome := self._session.outcome(each)) is not None:
                    ended[node] = outcome
            has_succeeded = any(map(_is_success, ended.values()))
            awaited = [node for node in asked if node not in ended and not (has_succeeded and node in self._silent)]
            if ended and end is None:
                end = world.now + PROBE_TIMEOUT
            if not awaited or (end is not None and world.now >= end):
                return ended
            yield f"{join_with_and(awaited)} had not responded" if has_succeeded else missing

    def _converge(self) -> Iterator[str]:
        missing = "a server had not responded to a read"
        pause = ROUND
        while True:
            if len((yield from self._ask("rpc", self._nodes, ("read",), missing))) == len(self._nodes):
                if consistency(self._ledger.settings, self._ledger.history.operations).verdict != "fail":
                    break
                missing = "the reads were still wrong"
            yield from self._wait(pause, missing)
            if self._ledger.settings.mode == "real-time":  # Each check of the history holds the programs up.
                pause = min(2 * pause, LONGEST_ROUND)

    def _read_once(self) -> Iterator[str]:
        for node in self._nodes:
            missing = f"{node} had not responded to a read"
            while not (yield from self._ask("final-read", (node,), (), missing)):
                yield from self._wait(ROUND, missing)

    def _read_logs(self) -> Iterator[str]:
        """Poll every server from the beginning, up to the last message that was acknowledged."""
        ends: dict[str, int] = {}
        for each in self._ledger.history.operations:
            if (each.f, each.outcome) == ("send", "ok"):
                ((_, key, (offset, _)),) = json_of(each.result)
                ends[key] = max(ends.get(key, 0), offset)
        for node in self._nodes:
            positions = dict.fromkeys(ends, 0)
            while left := {key: at for key, at in positions.items() if at <= ends.get(key, -1)}:
                key = next(iter(left))
                left = dict(islice(left.items(), MOST_KEYS))
                missing = f"no poll of {node} had reached offset {ends[key]} of the log {encode(key)}"
                polled = yield from self._ask("rpc", (node,), ("poll", encode(left)), missing)
                before = positions
                positions = positions | positions_after(json_of(polled[0]) if polled else {})
                yield from self._wait(ROUND if positions == before else 0, missing)

    def _disagreement(self) -> str:
        """What is missing among servers that report their status, or for the user's rules."""
        if unmet := self._shared.referee.unmet():
            return unmet[0].sentence
        former = {name for members in self._shared.epochs for name in members} - {*self._shared.members}
        up = servers(self._session.world, self._service)
        reported = {name: server.status for name, server in up.items() if name not in former}
        leaders = sum(each.role == "leader" for each in reported.values())
        if self._ledger.settings.workload == "election" and leaders != 1:
            return f"there were {leaders} leaders"
        applied = {name: each.last_applied for name, each in reported.items() if each.last_applied is not None}
        most = max(applied.values(), default=0)
        return ", ".join(f"{name} had applied {own} of {most} entries" for name, own in applied.items() if own < most)
