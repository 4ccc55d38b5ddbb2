"""Checks that a write or a change of members which a client reports as failed has had no effect.

One that may have had some is `unknown`.
"""

from algorithms.machine import Answer, Failed, Received, Send
from algorithms.ring.commands import PutFile
from algorithms.ring.messages import ChangeRequest, RingResponse, WriteRequest
from algorithms.ring.table import Ring
from algorithms.ring.versions import Dot, Versions
from nodes.observation import Turn
from playground.checks import CheckResult, Findings, call_in
from playground.systems.ring.checks.dots import knows
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.sentences import version

FAILURES = "failures-are-true"


class Failures:
    """A copy may be stored before the failure is reported, or after it."""

    def __init__(self, evidence: Evidence) -> None:
        self._evidence = evidence
        self._found = Findings(evidence.world)
        self._open: dict[tuple[str, int], WriteRequest] = {}
        """By client and request id: the writes in progress, without those of files."""
        self._changes: dict[tuple[str, int], ChangeRequest] = {}
        """The same for changes of members."""
        self._failed_changes: dict[ChangeRequest, str] = {}
        """With their clients."""

    def client_turn(self, turn: Turn) -> None:
        """A client may report a failure on a response, or later at its deadline."""
        call = call_in(turn)
        if call is not None:  # A request that a crash has left open may have had the same id.
            self._open.pop((turn.node, call.request_id), None)
        for effect in turn.effects:
            if type(effect) is Send and type(effect.message) is WriteRequest:
                if call is not None and not isinstance(call.command, PutFile):
                    self._open[turn.node, call.request_id] = effect.message
            elif type(effect) is Send and type(effect.message) is ChangeRequest and call is not None:
                self._changes[turn.node, call.request_id] = effect.message
            elif type(effect) is Answer:
                request = self._open.pop((turn.node, effect.request_id), None)
                change = self._changes.pop((turn.node, effect.request_id), None)
                if type(effect.result) is Failed and change is not None:
                    self._failed_changes[change] = turn.node
                    if (ring := self._evidence.tables.newest) is not None:
                        self.table(ring)
                elif type(effect.result) is Failed:
                    self._reported(self._write_of(turn, request))

    def _write_of(self, turn: Turn, request: WriteRequest | None) -> Written | None:
        ledger = self._evidence.ledger
        event = turn.event
        if request is not None:
            return ledger.writes.get(request.key, {}).get(request.version.dot)
        if type(event) is Received and type(event.message) is RingResponse:
            return ledger.write_of(event.message)
        return None

    def _reported(self, written: Written | None) -> None:
        if written is not None:
            written.has_failed = True
            self._check(written)

    def stored(self, node: str, key: str, held: Versions) -> None:
        """A node has written these versions of the key to its disk, as a replica or as a hint."""
        known = self._evidence.ledger.writes.get(key, {})
        for sibling in held.siblings:
            if (written := known.get(sibling.dot)) is not None and not written.first_copy:
                written.first_copy = node
                self._check(written)

    def table(self, ring: Ring) -> None:
        """A node has saved this table. It names the requests that have changed it."""
        for request, client in tuple(self._failed_changes.items()):
            if knows(ring.changes, Dot(request.client_id, request.sequence)):
                del self._failed_changes[request]
                change = f"its membership change for {request.change.node}"
                sentence = f"{client} reported that {change} had failed, but it is part of ring epoch {ring.epoch}"
                self._found.add(FAILURES, sentence, (client, request.change.node))

    def _check(self, written: Written) -> None:
        if written.has_failed and written.first_copy:
            change = version(written.key, written.version)
            sentence = f"{written.client} reported that {change} had failed, but {written.first_copy} has stored it"
            self._found.add(FAILURES, sentence, (written.client, written.first_copy))

    def result(self) -> CheckResult:
        """The verdict so far."""
        return self._found.result(FAILURES, "no write or change that was reported as failed is on any disk")
