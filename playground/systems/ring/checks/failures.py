"""Checks that a write which a client reports as failed has had no effect. One that may have had some is `unknown`."""

from __future__ import annotations

from algorithms.ring.messages import RingResponse
from algorithms.ring.versions import Versions
from playground.checks.findings import Findings
from playground.checks.verdict import CheckResult
from playground.systems.ring.checks.evidence import Evidence
from playground.systems.ring.checks.ledger import Written
from playground.systems.ring.checks.sentences import version

FAILURES = "failures-are-true"


class Failures:
    """A copy may be stored before the failure is reported, or after it."""

    def __init__(self, evidence: Evidence) -> None:
        self._evidence = evidence
        self._found = Findings(evidence.world)

    def reported(self, response: RingResponse) -> None:
        """A client has answered "failed" because of this response."""
        if (written := self._evidence.ledger.write_of(response)) is not None:
            written.has_failed = True
            self._check(written)

    def stored(self, node: str, key: str, held: Versions) -> None:
        """A node has written these versions of the key to its disk, as a replica or as a hint."""
        known = self._evidence.ledger.writes.get(key, {})
        for each in held.siblings:
            if (written := known.get(each.dot)) is not None and not written.first_copy:
                written.first_copy = node
                self._check(written)

    def _check(self, written: Written) -> None:
        if written.has_failed and written.first_copy:
            change = version(written.key, written.version)
            sentence = f"{written.client} reported that {change} had failed, but {written.first_copy} has stored it"
            self._found.add(FAILURES, sentence, (written.client, written.first_copy))

    def result(self) -> CheckResult:
        """The verdict so far."""
        return self._found.result(FAILURES, "no write that was reported as failed is on any disk")
