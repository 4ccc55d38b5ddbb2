"""Drops the response to a client's write, and lets another client write the same key before the retry.

A server that applies the retry again then overwrites the later write. Random faults almost never produce this order.
Each round of this schedule has these steps:

1. When a client sends a write, cut the links from the servers to it. The request still arrives.
2. Pause the client, so that it does not use up its attempts, until another client has written the same key.
3. In some rounds, restart a server, which loses any request ids that it keeps only in memory.
4. Resume the client, and heal its links when it retries. An earlier heal would let TCP retransmit the response.
5. Wait until the key has been read or written again.

All requests are the workload's own, because a client may not support two concurrent calls. A round therefore exposes
the bug only if reads happen to surround the retry, and a run has many rounds.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass

from algorithms import kv
from algorithms.machine import Answer, Invoke, Ok, Record, Send
from algorithms.units import MS, SECOND
from nodes.observation import Observation, Turn, Watch
from playground.nemesis.choices import Choices
from playground.nemesis.injector import NETWORK, Injector, Lines, Outcome

MOST_ROUNDS = 16
ATTEMPTS_PER_ROUND = 3
"""A call may end before the request that a round waits for."""
FEWEST_ROUNDS = 6
MOST_TURNS = 12_000
"""A run of a busy cluster stops after `FEWEST_ROUNDS` once it has taken this many turns."""
LONGEST_WAIT = 6
"""How long each step waits for the workload, in multiples of the scenario's `gap`."""
LONGEST_PAUSE = 2
"""The same for the other client's write. A call times out after three times `gap`, and may then stop retrying."""
LONGEST_CLIENT_TIMEOUT = 30 * SECOND
"""How long to wait for the retry of a call that has not ended."""
RESTART_ROUNDS = 0.3
EARLIER_REQUEST_ROUNDS = 0.2
"""The fraction of rounds that target any request of a call instead of the last, which may only end a session."""


@dataclass
class Call:
    """A call of one of a client's functions."""

    client: str
    request_id: int
    key: str
    is_write: bool
    requests: int = 0
    """How many of its turns have sent new data. A redirect or a handshake makes that more than one."""
    attempts: int = 0
    """Like `requests`, but opening a connection counts too."""
    server: str = ""
    """The node to which it has last sent data."""
    requested_at: int = 0
    """When it did so."""
    has_ended: bool = False


class Calls:
    """Follows the calls of the workload. Attach `observe` to the turns of the clients."""

    def __init__(self) -> None:
        self.pending: dict[str, Call] = {}
        """By client."""
        self.usual_requests: dict[str, int] = {}
        """How many requests each client's last successful write took."""
        self.reads = Counter[str]()
        self.writes = Counter[str]()
        """The calls that have succeeded, by key. A `cas` counts only if it wrote."""
        self._segments: set[tuple[int, int]] = set()

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        sends = []
        for effect in seen.effects:
            if type(effect) is Invoke and isinstance(command := effect.command, kv.Command):
                is_write = not isinstance(command, kv.Get)
                self.pending[seen.node] = Call(seen.node, effect.request_id, command.key, is_write)
            elif type(effect) is Answer:
                self._end(seen.node, effect)
            elif type(effect) is Send and effect.target != seen.node and self._is_new(effect.message):
                sends.append(effect)

        if sends and (call := self.pending.get(seen.node)):
            call.attempts += 1
            if servers := [send.target for send in sends if getattr(send.message, "data", b"")]:
                call.requests += 1
                call.server = servers[-1]
                call.requested_at = seen.at

    def _end(self, client: str, answer: Answer) -> None:
        call = self.pending.get(client)
        if call is None or call.request_id != answer.request_id:
            return
        del self.pending[client]
        call.has_ended = True
        if not isinstance(answer.result, Ok):
            return
        if not call.is_write:
            self.reads[call.key] += 1
        elif answer.result.value is not False:
            self.writes[call.key] += 1
            self.usual_requests[client] = call.requests

    def _is_new(self, packet: Record) -> bool:
        """Return whether the packet is a datagram, or the first transmission of a TCP segment with a SYN or data."""
        has_data = bool(getattr(packet, "data", b""))
        connection = getattr(packet, "connection", None)
        if connection is None:
            return has_data
        offset = getattr(packet, "place", 0)  # A SYN is at offset 0.
        if (offset and not has_data) or (connection, offset) in self._segments:
            return False
        self._segments.add((connection, offset))
        return True


class LostResponses:
    """The rounds of one run. `may_restart` returns whether a server may be killed and restarted now."""

    def __init__(self, injector: Injector, random: Choices, may_restart: Callable[[str], bool]) -> None:
        self._injector = injector
        self._random = random
        self._may_restart = may_restart
        self._calls = Calls()
        self._longest_wait = LONGEST_WAIT * injector.chaos.gap
        self._poll_interval = max(MS, injector.chaos.gap // 50)

    def lines(self) -> Outcome:
        """Inject the faults, and return whether any response was dropped."""
        injector = self._injector
        injector.watch(Watch(self._calls.observe, nodes=injector.spec.clients))
        yield from injector.wait(injector.chaos.start)
        rounds = 0
        for _ in range(ATTEMPTS_PER_ROUND * MOST_ROUNDS):
            is_costly = injector.session.world.turns > MOST_TURNS and rounds >= FEWEST_ROUNDS
            if rounds == MOST_ROUNDS or is_costly:
                break
            if not (yield from self._step_until(self._new_writes, 2 * self._longest_wait)):
                break
            call = self._new_writes()[0]
            if (yield from self._wait_for_the_request(call)):
                yield from self._drop_the_response(call)
                rounds += 1
        return rounds > 0

    def _new_writes(self) -> list[Call]:
        """Return the writes that have only just started, of clients whose usual number of requests is known."""
        calls = self._calls
        writes = [call for call in calls.pending.values() if call.is_write and call.client in calls.usual_requests]
        return [call for call in writes if not call.requests or call.requested_at == self._injector.now]

    def _wait_for_the_request(self, call: Call) -> Outcome:
        """Wait until the call has sent the request that is likely to apply the write. Return whether it has."""
        wanted = max(1, self._calls.usual_requests[call.client])
        if self._random.sometimes(EARLIER_REQUEST_ROUNDS):
            wanted = self._random.between(1, wanted)
        yield from self._step_until(lambda: call.requests >= wanted or call.has_ended, self._longest_wait)
        return call.requests >= wanted and not call.has_ended

    def _drop_the_response(self, call: Call) -> Lines:
        injector = self._injector
        calls = self._calls
        key = call.key
        yield from injector.cut(NETWORK, injector.spec.nodes, (call.client,))
        yield from injector.begin("pause", [call.client])
        yield from injector.wait_for(lambda: calls.writes[key], LONGEST_PAUSE * injector.chaos.gap, self._poll_interval)
        if self._random.sometimes(RESTART_ROUNDS) and self._may_restart(call.server):
            yield from self._restart(call.server)

        attempts = call.attempts
        yield from injector.end([call.client])
        yield from self._step_until(lambda: call.attempts > attempts or call.has_ended, LONGEST_CLIENT_TIMEOUT)
        yield from injector.end()
        yield from injector.wait_until(lambda: call.has_ended, self._longest_wait, self._poll_interval)
        yield from injector.wait_for(
            lambda: calls.reads[key] + calls.writes[key], self._longest_wait, self._poll_interval
        )

    def _restart(self, server: str) -> Lines:
        """Restart the server, and wait until the cluster serves reads again."""
        injector = self._injector
        yield from injector.begin("kill", [server])
        yield from injector.wait(MS)
        yield from injector.end([server])
        yield from injector.wait_for(self._calls.reads.total, self._longest_wait, self._poll_interval)

    def _step_until(self, holds: Callable[[], object], within: int) -> Outcome:
        """Test the condition after every event, so that a fault precedes the response even on a fast network."""
        injector = self._injector
        limit = injector.now + within
        while not holds() and injector.now < limit:
            yield from injector.wait_for_the_next_event(limit)
        return bool(holds())
