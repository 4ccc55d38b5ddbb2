"""Narrates one request to the ring step by step: the key's hash, its replicas, the quorum, hints and read repair.

`FOLLOWING` creates a *tracer* for the request that the user follows. The tracer sees each *turn* (one machine's
handling of one event), and appends sentences to a `Trail`. It never changes the cluster. `RingTracer` covers what reads
and writes have in common, and `WriteTracer` and `ReadTracer` add the rest.

The *coordinator* is the server that receives the request and contacts the key's replicas. It starts a numbered
*operation* for each attempt. A *hint* is a write that a node keeps for an unreachable replica, and a *stand-in* is a
fallback node that takes such a replica's place. *Read repair* sends the newest versions to a replica that returned
older ones. Dictionaries whose values are None serve as ordered sets.

Each sentence is a *step*, at which the dashboard stops time, so repetitions must be avoided. The trail's methods are:

- `tell(text, *nodes)` adds a step about these nodes;
- `tell_once(subject, text, *nodes)` adds it only the first time for that subject, which `has_told` looks up;
- `tell_write` adds a step for a disk write, or reports that the disk has rejected it;
- `machine(node)` returns the node's state machine, or None while it is down.
"""

from collections.abc import Sequence
from itertools import chain
from typing import NamedTuple

from algorithms.machine import Asked, Received, Record, counted
from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.commands import AddNode, Delete, Found, Read, RemoveNode, SetWeight, Write
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import (
    READ_TIMEOUT,
    UNAVAILABLE,
    WRITE_TIMEOUT,
    Fetch,
    Fetched,
    ReadRequest,
    RingResponse,
    Store,
    Stored,
    WriteRequest,
)
from algorithms.ring.operation import Operation
from algorithms.ring.rules import FORMER_OWNER
from algorithms.ring.state import State
from algorithms.ring.storage import PREFIX as KEY_CELL
from algorithms.ring.versions import Version, Versions, covers, join, live_values
from nodes.observation import Turn
from playground.health import cites
from playground.system_api import Following, Reaction, Remark, Tone, Tracer, Trail, sends, shown
from playground.systems.ring.lookup import newest
from playground.systems.ring.narration.fault_walkthrough.walk import RingReaction
from playground.systems.ring.workload import unpadded
from playground.text import lasting, listed, they

_MOST_LISTED = 5
"""The number of nodes that a sentence names before it abbreviates the list."""
_SUPERSEDED = "loses"
"""The subject under which the trail remembers that another version has won over the write."""
_RESPONDED = "answers"
"""Together with a coordinator's name, the subject under which the trail remembers its successful response."""


class _OperationId(NamedTuple):
    """One attempt at the request: its coordinator, and the coordinator's number for the operation."""

    coordinator: str
    number: int


_NO_OPERATION = _OperationId(coordinator="", number=0)
"""The placeholder until a coordinator has started the first operation."""


class _Reply(NamedTuple):
    """A replica's response to the coordinator."""

    replica: str
    message: Stored | Fetched


def values_of(versions: Versions) -> str:
    """Format the values that a client sees, such as `5`, `5 and 6` or `nothing`."""
    return listed([shown(unpadded(value)) for value in live_values(versions)]) or "nothing"


def content_of(versions: Versions) -> str:
    """Format the versions that a node stores. Unlike `values_of`, this includes tombstones."""
    return listed([_format_version(version) for version in versions.siblings]) or "nothing"


def _format_version(version: Version) -> str:
    return "a tombstone" if version.deleted else shown(unpadded(version.value))


class RingTracer(Tracer):
    """The part of tracing that reads and writes share: the client's attempts, and the search for the replicas.

    The request passes through these states, all driven by `take`:

    1. The client sends it, which sets `_request`.
    2. A coordinator starts an operation, which sets `_operation` and `_quorum`. Each retry starts another one.
    3. Replicas respond, and the subclass adds them to `_responders`.
    4. The coordinator responds, which on success sets `_has_succeeded`. Late responses and repairs may still follow.

    Several operations can be in progress, but only one is narrated at a time: the one that was last started or resumed.

    The dashboard reads these attributes of `Tracer`: `key`, `label` (the request's text on a message in flight),
    `is_write`, and the key's `position` and `replicas`, which are unset until state 2.
    """

    noun = ""
    """What sentences call the request: "read" or "write"."""

    def __init__(self, trail: Trail, command: Read | Write | Delete) -> None:
        super().__init__(trail)
        self.key = command.key
        self._request: ReadRequest | WriteRequest | None = None
        """The client's message; None until it is sent."""
        self._sent_at = 0
        """When the client first sent the request (us)."""

        self._operation = _NO_OPERATION
        """The operation that is being narrated."""
        self._quorum = 0
        """The number of responses that the coordinator needs: R or W."""
        self._syncs_periodically = False
        """Whether the replicas acknowledge a write before they sync it."""
        self._responders: dict[str, None] = {}
        """The nodes that have responded to it. This is an entry of `_responders_by_operation`, and not a copy."""
        self._has_succeeded = False
        """Whether a coordinator has reported success since the latest operation started."""

        self._responders_by_operation: dict[tuple[str, int], dict[str, None]] = {}
        """By operation: the nodes that have responded. The coordinator of an earlier attempt may still succeed."""
        self._rounds: dict[_OperationId, list[tuple[str, ...]]] = {}
        """By operation: the nodes contacted at first, and then those contacted after each timeout."""

    def _state(self, node: str) -> State:
        """Return the internal state of the server on `node`, which must be running."""
        state: State = self.trail.machine(node).state
        return state

    def _is_response(self, message: Record) -> bool:
        """Return whether this message is a coordinator's response to the traced request."""
        if not isinstance(message, RingResponse) or self._request is None:
            return False
        return (message.client_id, message.sequence) == (self._request.client_id, self._request.sequence)

    def take(self, turn: Turn) -> None:
        """Add the steps for whatever this turn does with the request."""
        if turn.node == self.trail.client:
            self._on_client_turn(turn)
        elif isinstance(self.trail.machine(turn.node), RingMachine):
            # These two choose the narrated operation, so they must precede everything that counts responses to it.
            self._track_operation(turn.node)
            self._resume_operation(turn)
            self._on_server_turn(turn)
            for _, response in sends(turn, RingResponse):
                if self._is_response(response):
                    self._narrate_response(turn.node, response)

    def _on_client_turn(self, turn: Turn) -> None:
        """Record the request when the client first sends it, and narrate that attempt and its retries."""
        client = turn.node
        for target, message in sends(turn, Record):
            is_first_attempt = self._request is None and type(turn.event) is Asked
            if is_first_attempt and isinstance(message, ReadRequest | WriteRequest):
                self._request = message
                self._sent_at = turn.at
                text = f"{client} sends the {self.noun} to {target}. There is no leader: any node can coordinate."
                self.trail.tell(text, client, target)
            elif message == self._request:
                waited = lasting(turn.at - self._sent_at)
                text = f"{client} has had no success for {waited}, so it sends the same {self.noun} to {target}."
                self.trail.tell_once(("retry", target), text, client, target, tone="waiting")

    def _track_operation(self, node: str) -> None:
        """Narrate any progress of the node's operation for the request.

        A coordinator starts a new operation for each attempt, and whenever the ring changes.
        """
        operations = self._state(node).operations.values()
        operation = next((candidate for candidate in operations if candidate.request == self._request), None)
        if operation is None:
            return
        if _OperationId(node, operation.number) in self._rounds:
            self._narrate_next_round(node, operation)
        else:
            self._start_operation(node, operation)

    def _start_operation(self, node: str, operation: Operation) -> None:
        """Switch to a new operation, and narrate which nodes its coordinator contacts."""
        self._operation = _OperationId(node, operation.number)
        self._quorum = operation.wanted
        self._responders = self._responders_by_operation.setdefault(self._operation, {})
        self._has_succeeded = False
        self._rounds[self._operation] = [tuple(operation.asked)]

        state = self._state(node)
        self._narrate_placement(node, state, operation.owners)
        self._narrate_skipped(node, state, operation)

        targets = listed(list(operation.asked), _MOST_LISTED)
        action = f"sends the write to {targets}" if self.is_write else f"asks {targets}"
        awaited = "the key's old replicas, and as many of its new ones," if operation.next_owners else "them"
        self.trail.tell(f"{node} {action}, and waits for {self._quorum_label} of {awaited} to respond.", node)

    @property
    def _quorum_label(self) -> str:
        """The required number of responses, such as `W=2`."""
        letter = "W" if self.is_write else "R"
        return f"{letter}={self._quorum}"

    def _narrate_skipped(self, node: str, state: State, operation: Operation) -> None:
        """Narrate which replicas the coordinator skips because it considers them down, and their fallback nodes."""
        replicas = dict.fromkeys(operation.owners)
        if self.is_write:
            replicas.update(dict.fromkeys(operation.next_owners))
        skipped = [name for name in replicas if name not in operation.asked and not state.is_alive(name)]
        if not skipped:
            return

        text = f"{node} does not ask {listed(skipped)}, which it considers down."
        if operation.stand_ins:
            text += f" {they(list(operation.stand_ins), 'stands', 'stand')} in."
        self.trail.tell_once(text, text, node)

    def _narrate_next_round(self, node: str, operation: Operation) -> None:
        """Narrate that the coordinator has contacted more nodes after a timeout, if it has."""
        rounds = self._rounds[_OperationId(node, operation.number)]
        contacted = set(chain.from_iterable(rounds))
        new_targets = tuple(name for name in operation.asked if name not in contacted)
        if not new_targets:
            return
        rounds.append(new_targets)

        labels = [name for name in new_targets if name != node]
        if node in new_targets:
            labels.insert(0, "itself")
        text = f"{node} has too few responses in time, so it turns to {listed(labels, _MOST_LISTED)}."
        self.trail.tell(text, node, *new_targets)

    def _resume_operation(self, turn: Turn) -> None:
        """Switch to this node's latest operation if the turn receives a reply to it or responds to the client.

        Otherwise the responses to one coordinator would be counted for another.
        """
        numbers = [number for coordinator, number in self._responders_by_operation if coordinator == turn.node]
        if not numbers:
            return
        latest = _OperationId(turn.node, numbers[-1])

        message = turn.event.message if type(turn.event) is Received else None
        is_reply = isinstance(message, Stored | Fetched) and message.operation == latest.number
        if is_reply or self._sends_response(turn):
            self._operation = latest
            self._responders = self._responders_by_operation[latest]

    def _sends_response(self, turn: Turn) -> bool:
        """Return whether this turn sends the client a response to the request."""
        return any(self._is_response(response) for _, response in sends(turn, RingResponse))

    def _is_waiting(self) -> bool:
        """Return whether the coordinator still needs responses from replicas before it can respond to the client."""
        coordinator, number = self._operation
        if not coordinator or not self.trail.machine(coordinator):
            return False
        operation = self._state(coordinator).operations.get(number)
        return operation is not None and operation.request == self._request and not operation.answered

    def _narrate_placement(self, node: str, state: State, owners: tuple[str, ...]) -> None:
        """Record the key's position and replicas, and narrate how the coordinator finds them."""
        key = shown(self.key)
        ring = state.hash_ring
        self.position = ring.position(self.key)
        self.replicas = owners
        self._syncs_periodically = state.settings.syncs_periodically

        role = "its replica" if len(owners) == 1 else f"its N={len(owners)} replicas"
        replicas = f"{listed(owners, _MOST_LISTED)}: {role}"
        if len(owners) != len(state.preference_list(self.key)):
            replicas += f" for this request (the store has N={state.settings.n})"

        if state.settings.placement == "modulo":
            bucket = ring.range_of(self.position)
            is_unweighted = all(member.weight == 1 for member in ring.members)
            rule = f" modulo {len(ring.nodes)} nodes" if is_unweighted else ""
            hash_step = f"{node} hashes {key} into bucket {bucket} of {len(ring.bounds)}."
            walk_step = f"Bucket {bucket}{rule} leads to {replicas}."
        else:
            fraction_of_ring = self.position / TOP
            hash_step = f"{node} hashes {key} to a point {fraction_of_ring:.0%} of the way round the ring."
            walk_step = f"Walking clockwise from there, it meets {replicas}."
        self.trail.tell_once("hashed", hash_step, node)
        self.trail.tell_once(("walked", owners), walk_step, *owners)

    def _find_reply(self, turn: Turn) -> _Reply | None:
        """Return the reply to the narrated operation that this turn receives, if any."""
        event = turn.event
        if type(event) is not Received or not isinstance(event.message, Stored | Fetched):
            return None
        if (turn.node, event.message.operation) != self._operation:
            return None
        return _Reply(event.source, event.message)

    def _narrate_response(self, node: str, response: RingResponse) -> None:
        """Narrate the coordinator's response to the client, whether it is a success or a failure."""
        if response.status == "ok":
            self._has_succeeded = True
            self._narrate_success(node, response)
            return

        if response.error == UNAVAILABLE:
            settings = self._state(node).settings
            is_sloppy = settings.sloppy_quorum and (settings.hinted_handoff or not self.is_write)
            replicas = "replicas and stand-ins" if is_sloppy else "replicas"
            text = f"{node} sees too few {replicas} alive and rejects the {self.noun}."
        elif response.error in (READ_TIMEOUT, WRITE_TIMEOUT):
            text = f"{node} stops waiting: too few of the replicas that it needs have responded."
        else:
            text = f"{node} rejects the {self.noun}: {response.reason}."
        self.trail.tell_once(text, text, node, tone="waiting")

    def _on_server_turn(self, turn: Turn) -> None:
        """Narrate the part of a server's turn that is specific to reads or to writes."""
        raise NotImplementedError

    def _narrate_success(self, node: str, response: RingResponse) -> None:
        """Narrate the successful response of the coordinator `node`."""
        raise NotImplementedError

    def _format_progress(self) -> str:
        """Return a suffix such as " That is 1 of W=2.", or an empty string if such a count would mislead."""
        if not self._do_all_responses_count():
            return ""
        return f" That is {len(self._responders)} of {self._quorum_label}."

    def _do_all_responses_count(self) -> bool:
        """Return whether the number of responses shows the progress towards the quorum.

        It does not while the key is moving, which needs a quorum of its old replicas and one of its new ones. Nor does
        it once the coordinator has needed more responses than the quorum.
        """
        state = self._state(self._operation.coordinator)
        next_replicas = state.coming_list(self.key, len(self.replicas))
        if set(next_replicas) - set(self.replicas):
            return False

        least_needed = len(self._responders)
        if self._is_waiting():
            least_needed += 1
        return least_needed <= self._quorum

    def _format_pending(self) -> str:
        """Return a suffix that names the nodes of the last round that have not responded; empty if all have."""
        rounds = self._rounds.get(self._operation)
        last_round = rounds[-1] if rounds else ()
        pending = [replica for replica in last_round if replica not in self._responders]
        return f" without waiting for {listed(pending)}" if pending else ""

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return a short label for a message in flight, or None if it does not belong to the request."""
        if message == self._request:
            return self.label
        if isinstance(message, RingResponse) and self._is_response(message):
            if message.status != "ok":
                return "refused"
            return "ok" if self.is_write else values_of(message.versions)
        return None

    def ahead(self) -> Sequence[str]:
        """Return the steps that are still to come if nothing goes wrong."""
        if self.trail.outcome is not None:
            return []
        steps = []
        if not self.replicas:
            steps.append("The coordinator hashes the key to find its replicas.")
        if not self._has_succeeded:
            steps.append("The coordinator waits until enough replicas have responded.")
        steps.append("The client receives the response.")
        return steps


class WriteTracer(RingTracer):
    """The tracer for a write or a delete.

    A server *has* the write once its vector clock for the key covers the write's *dot*, the ID of its version.
    """

    noun = "write"

    def __init__(self, trail: Trail, command: Write | Delete) -> None:
        super().__init__(trail, command)
        key = shown(command.key)
        self.label = f"{key}={shown(command.value)}" if isinstance(command, Write) else f"del {key}"
        self._holders: dict[str, None] = {}
        """The servers that had the write in their own storage at their last turn."""
        self._hints: dict[str, list[str]] = {}
        """By server: the replicas for which it keeps the write as a hint."""

    def _is_covered_by(self, versions: Versions) -> bool:
        """Return whether the clock of these versions covers the write, even if another version has superseded it."""
        return isinstance(self._request, WriteRequest) and covers(versions.clock, self._request.version.dot)

    def _on_server_turn(self, turn: Turn) -> None:
        """Narrate changes to the server's storage and hints, and any confirmation that it receives as coordinator."""
        self._track_storage(turn)  # First, because the sentences about hints depend on `_holders`.
        self._track_hints(turn)

        reply = self._find_reply(turn)
        if reply is None or reply.replica in self._responders:
            return
        replica = reply.replica
        self._responders[replica] = None
        if self._is_waiting() and self.trail.outcome is None:  # The coordinator of an earlier attempt may resume later.
            has_only_hint = replica in self._hints and replica not in self._holders
            confirmed = "hint" if has_only_hint else "write"
            self.trail.tell(f"{replica} confirms the {confirmed}.{self._format_progress()}", replica, turn.node)

    def _track_storage(self, turn: Turn) -> None:
        """Narrate that the node has gained or lost the write in this turn, and update `_holders`."""
        node = turn.node
        state = self._state(node)
        versions = state.storage.get(self.key)
        has_write = self._is_covered_by(versions)
        had_write = node in self._holders

        if had_write and not has_write:
            del self._holders[node]
            if node in state.homes(self.key):
                self.trail.tell(f"{node} no longer has the write.", node, tone="waiting")
        elif has_write and not had_write:
            self._holders[node] = None
            event = turn.event
            if type(event) is Received:
                self._narrate_conflict(node, versions)
                text = self._describe_arrival(node, event.source, event.message) if self._is_kept(versions) else ""
                self.trail.tell_write(turn, text, event.source)

    def _is_kept(self, versions: Versions) -> bool:
        """Return whether the write is one of these versions, and so has not been superseded."""
        return isinstance(self._request, WriteRequest) and self._request.version in versions.siblings

    def _narrate_conflict(self, node: str, versions: Versions) -> None:
        """Narrate that the write loses to another version on this node, or is kept as a sibling of others."""
        if not self._is_kept(versions):
            text = f"{node} has a version that wins over this write, and keeps that one."
            self.trail.tell_once(_SUPERSEDED, text, node, tone="waiting")
        elif len(versions.siblings) > 1:
            quantifier = "both" if len(versions.siblings) == 2 else "all"
            text = f"{node} has a version that the writer had not seen, and keeps {quantifier}: {content_of(versions)}."
            self.trail.tell_once("siblings", text, node, tone="waiting")

    def _describe_arrival(self, node: str, source: str, message: Record) -> str:
        """Describe how the write reached the node; empty if a waiting coordinator sent it, as its steps cover that."""
        if not isinstance(message, Store):
            action = "takes over keys from" if self._state(node).moving is not None else "compares its keys with"
            return f"{node} {action} {source}, and copies the write."
        if (source, message.operation) in self._responders_by_operation:
            return f"{node} now gets the write too." if self._has_succeeded else ""
        if node in self._hints.get(source, ()):
            return f"{source} delivers its hint, so {node} has the write."
        return f"{node} gets the write from {source}, as a repair."

    def _hint_targets(self, node: str) -> list[str]:
        """Return the replicas for which the node currently keeps the write as a hint."""
        hints = self._state(node).hints
        targets = []
        for target in hints.targets():
            hint = hints.get(target, self.key)
            if hint and self._is_covered_by(hint.versions):
                targets.append(target)
        return targets

    def _track_hints(self, turn: Turn) -> None:
        """Narrate the hints for the write that the node has created in this turn, and update `_hints`."""
        node = turn.node
        targets = self._hint_targets(node)
        for target in targets:
            if target in self._hints.get(node, ()):
                continue
            if node not in self._holders:  # If the disk rejects only the hint, the node still has its own copy.
                self.trail.note_write(turn)
            self.trail.tell_once(("hint", node, target), self._describe_hint(node, target), node, tone="waiting")

        if targets:
            self._hints[node] = targets
        else:
            self._hints.pop(node, None)

    def _describe_hint(self, node: str, target: str) -> str:
        """Describe the hint that `node` has just created for the replica `target`."""
        if not self.trail.can_write(node):
            return f"{node} should keep a hint for {target}, but cannot store it on disk."
        if target in self.holders():
            return f"{node} keeps a hint for {target}, and does not know that {target} has the write."
        return f"{target} lacks the write, and {node} keeps it for {target} as a hint."

    def _narrate_success(self, node: str, response: RingResponse) -> None:
        """Narrate that the write has reached its quorum."""
        responders_have = they(list(self._responders), "has", "have")
        text = (
            f"{responders_have} confirmed it: W={self._quorum} is reached, so {node} responds{self._format_pending()}."
        )
        self.trail.tell_once((_RESPONDED, node), text, node, *self._responders, tone="good")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return the label for a message that carries the write to a node without it, or that acknowledges it."""
        if self._carries_write(message):
            return None if target in self._holders else self.label
        if isinstance(message, Stored) and (target, message.operation) == self._operation:
            return "ack"
        return super().carried(source, target, message)

    def success(self, outcome: Record) -> tuple[str, str]:
        """Return the client's result, and a sentence about how durable the write is."""
        if self.trail.has_told(_SUPERSEDED):
            return "ok", "But another version has superseded it."
        if self._syncs_periodically:
            return "ok", f"That promises {counted(self._quorum, 'replica')}, not yet synced to disk."
        if self._quorum < 2:
            return "ok", "W=1 promises only one replica on disk."
        return "ok", f"That promises {self._quorum} replicas on disk, enough to survive the loss of {self._quorum - 1}."

    def assurance(self) -> Tone:
        """Return `good` if the write survives the loss of a node and has not been superseded, or else `waiting`."""
        return "waiting" if self._quorum < 2 or self.trail.has_told(_SUPERSEDED) else "good"

    def loss(self) -> str:
        """Return why the write is lost; empty while a node, a coordinator or a message in flight still has it."""
        if any(self._still_has_write(node) for node in (*self._holders, *self._hints)):
            return ""
        for node in self.trail.running(RingMachine):
            operations = self._state(node).operations.values()
            if any(operation.request == self._request for operation in operations):
                return ""
        for _, packet in self.trail.world.in_flight():
            if self._carries_write(packet.message):
                return ""
        return "no node has it"

    def _carries_write(self, message: Record) -> bool:
        """Return whether the message asks a server to store the write, or a version that has superseded it."""
        return isinstance(message, Store) and message.key == self.key and self._is_covered_by(message.versions)

    def _still_has_write(self, node: str) -> bool:
        """Return whether a node that had the write, or a hint for it, still does.

        A running node is tracked turn by turn. A stopped node takes no turns, but its disk can still lose the write.
        """
        if self.trail.machine(node):
            return True
        for cell in self.trail.world.node(node).disk.saved(self.trail.service).cells:
            if not cell.name.endswith(f"/{self.key}"):
                continue
            versions = getattr(cell.value, "versions", cell.value)  # A hint wraps its versions.
            if isinstance(versions, Versions) and self._is_covered_by(versions):
                return True
        return False

    def holders(self) -> tuple[str, ...]:
        """Return the servers that store the write. Hints and writes that a disk has rejected do not count."""
        return tuple(name for name in self._holders if self._still_has_write(name) and not self.trail.is_refused(name))

    def remarks(self) -> Sequence[Remark]:
        """Return the labels to show beside the running servers that are involved in the write."""
        involved = dict.fromkeys((*self.replicas, *self._holders, *self._hints, self._operation.coordinator))
        running = [name for name in involved if name and self.trail.machine(name)]
        remarks = map(self._remark_for, running)
        return [remark for remark in remarks if remark is not None]

    def _remark_for(self, node: str) -> Remark | None:
        """Return the label for one server.

        It is read from the server's current state, because labels stay on the screen after the last step.
        """
        if self.trail.is_syncing(node):
            text = "writing to disk" if self.trail.can_write(node) else "not on disk"
            return Remark(node, text, "waiting")

        state = self._state(node)
        versions = state.storage.get(self.key)
        if self._is_covered_by(versions):
            if self._is_kept(versions):
                place = "stored" if state.settings.syncs_periodically else "on disk"
                return Remark(node, f"{self.label} {place}", "good")
            return Remark(node, "superseded")

        if targets := self._hint_targets(node):
            text = f"as {len(targets)} hints" if len(targets) > 1 else f"hint for {targets[0]}"
            return Remark(node, text, "waiting")
        if node in self.replicas and node in state.homes(self.key):
            return Remark(node, "replica")

        if node == self._operation.coordinator and self._is_waiting():
            needed = f" of {self._quorum}" if self._do_all_responses_count() else ""
            return Remark(node, f"{len(self._responders)}{needed} confirmed", "waiting")
        if self.trail.has_told((_RESPONDED, node)):
            return Remark(node, "has responded")
        return None

    def unfinished(self) -> str:
        """Describe the replicas that are still missing the write; empty if none is, or if no node has the write."""
        replicas = self.replicas
        state = newest(self.trail.world, self.trail.service)
        if replicas and state is not None:
            # A membership change may have moved the key to other replicas in the meantime.
            replicas = state.hash_ring.homes(self.key, len(replicas))

        missing = [name for name in replicas if name not in self.holders()]
        if not missing or not (self._holders or self._hints):
            return ""

        hint_holders = []
        for name, targets in self._hints.items():
            if not set(targets).isdisjoint(missing) and self._still_has_write(name):
                hint_holders.append(name)
        text = f"{they(missing, 'lacks', 'lack')} the write."
        if hint_holders:
            text += f" {they(hint_holders, 'keeps', 'keep')} it as a hint."
        return text


class ReadTracer(RingTracer):
    """The tracer for a read. The result merges the versions of R replicas, and outdated replicas are repaired."""

    noun = "read"
    is_write = False

    def __init__(self, trail: Trail, command: Read) -> None:
        super().__init__(trail, command)
        self.label = f"{shown(command.key)}?"
        self._initial_versions = {name: self._stored_versions(name) for name in trail.world.names}
        """By node: its versions of the key before the read started, for recognizing a stale result."""
        self._repairing: dict[str, None] = {}
        """The replicas to which a read repair was sent, until they receive it."""

    def _stored_versions(self, node: str) -> Versions:
        """Return the key's versions on the node's disk, merged with its hints if the node is running."""
        saved = self.trail.world.node(node).disk.durable.cells.get((self.trail.service, KEY_CELL + self.key))
        on_disk = saved if isinstance(saved, Versions) else Versions()
        if not isinstance(self.trail.machine(node), RingMachine):
            return on_disk
        state = self._state(node)
        in_hints = state.hinted(self.key)
        return join(on_disk, in_hints, state.last_write_wins)

    def _on_server_turn(self, turn: Turn) -> None:
        """Narrate a replica that declines to respond, a reply that the coordinator receives, and any read repair."""
        event = turn.event
        # Without a target, `carried` matches the coordinator's requests, but not the replicas' replies.
        if type(event) is Received and cites(turn, FORMER_OWNER) and self.carried(event.source, "", event.message):
            text = f"{turn.node} does not respond: a former owner of the key may have writes that it lacks."
            self.trail.tell_once(text, text, turn.node, tone="waiting")

        reply = self._find_reply(turn)
        if reply is not None:
            self._on_reply(turn, reply)

        for target, message in sends(turn, Store):
            if (turn.node, message.operation) == self._operation:
                self._repairing[target] = None
                text = f"{target} was behind, so {turn.node} sends it what it lacked (read repair)."
                self.trail.tell_once(("repair", target), text, turn.node, target)
        if type(event) is Received and turn.node in self._repairing:
            self._narrate_repair(turn, event.source, event.message)

    def _on_reply(self, turn: Turn, reply: _Reply) -> None:
        """Process a replica's versions, or its confirmation of a repair. Only replies that count are narrated."""
        replica, message = reply
        if isinstance(message, Stored):
            self._repairing.pop(replica, None)
        elif replica not in self._responders:
            self._responders[replica] = None
            if self._is_waiting() or self._sends_response(turn):
                self.trail.tell(
                    f"{replica} has {content_of(message.versions)}.{self._format_progress()}", replica, turn.node
                )

    def _narrate_repair(self, turn: Turn, source: str, message: Record) -> None:
        """If `message` is the read repair, remove the replica from `_repairing` and narrate that it applies it."""
        if isinstance(message, Store) and (source, message.operation) == self._operation:
            del self._repairing[turn.node]
            held = content_of(self._state(turn.node).storage.get(self.key))
            self.trail.tell_write(turn, f"{turn.node} applies the repair and now has {held}.")

    def _narrate_success(self, node: str, response: RingResponse) -> None:
        """Narrate the result of the read, and point out if it is stale."""
        result = response.versions
        if not result.siblings:
            action = "finds no version"
        elif len(result.siblings) == 1:
            action = "takes the newest of these versions"
        else:
            action = "finds versions of which none is the newest"
        text = f"{node} {action}, and returns {values_of(result)}{self._format_pending()}."
        self.trail.tell_once((_RESPONDED, node), text, node)
        self._narrate_staleness(node, result)

    def _narrate_staleness(self, node: str, result: Versions) -> None:
        """Point out a stale result: one whose values change if it is merged with what a node had before the read."""
        last_write_wins = self._state(node).last_write_wins
        newer_nodes = []
        for name, versions in self._initial_versions.items():
            merged = join(result, versions, last_write_wins)
            if live_values(merged) != live_values(result):
                newer_nodes.append(name)
        if newer_nodes:
            text = f"That response misses a write that {listed(newer_nodes)} had before the read began."
            self.trail.tell_once("stale", text, *newer_nodes, tone="bad")

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return the label for a message that fetches the key, returns it, or repairs a replica."""
        if isinstance(message, Fetch | Store) and (source, message.operation) == self._operation:
            return self.label if isinstance(message, Fetch) else "repair"
        if isinstance(message, Fetched) and (target, message.operation) == self._operation:
            return values_of(message.versions)
        return super().carried(source, target, message)

    def success(self, outcome: Record) -> tuple[str, str]:
        """Return the values that the client received, and an explanation if there are several."""
        values = outcome.values if isinstance(outcome, Found) else ()
        result = listed([shown(unpadded(value)) for value in values]) or "nothing"
        explanation = "These writes were concurrent, so the client must choose." if len(values) > 1 else ""
        return result, explanation

    def remarks(self) -> Sequence[Remark]:
        """Return a label for each running replica, with its versions of the key."""
        remarks = []
        for name in self.replicas:
            if self.trail.machine(name):
                versions = self._state(name).storage.get(self.key)
                remarks.append(Remark(name, f"has {content_of(versions)}"))
        return remarks

    def unfinished(self) -> str:
        """Describe the repairs or late responses that are still outstanding; empty if there are none."""
        if self._repairing:
            return f"The repair has not reached {listed(list(self._repairing))}."

        coordinator, number = self._operation
        if not coordinator or self.trail.machine(coordinator) is None:
            return ""
        operation = self._state(coordinator).operations.get(number)
        if operation is None or not operation.silent:
            return ""
        return f"{coordinator} still waits for {listed(operation.silent)}, to repair any stale replicas."


class RingFollowing(Following):
    """The factory for the ring's tracers."""

    def tracer(self, trail: Trail) -> Tracer | None:
        """Return the tracer for a write, a read or a membership change, or None for any other command."""
        if isinstance(trail.command, Write | Delete):
            return WriteTracer(trail, trail.command)
        if isinstance(trail.command, AddNode | RemoveNode | SetWeight):
            return RingReaction(trail)
        if isinstance(trail.command, Read):
            return ReadTracer(trail, trail.command)
        return None

    def reaction(self, trail: Trail) -> Reaction:
        """Return the tracer that narrates how the ring reacts to a fault."""
        return RingReaction(trail)


FOLLOWING = RingFollowing()
