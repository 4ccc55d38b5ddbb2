"""The model kafka for histories of `playground run`, which write a record as `orders-0@7 value`.

The checks of `log_anomalies` compare what clients saw with the logs. A file has no logs, so they are put together from
what was polled and acknowledged. These histories lack seeks, aborts and deletions, so only offsets are compared.

A topic that was deleted and created again counts as one.
"""

import re
from collections.abc import Iterator
from typing import Any

from algorithms.machine import counted
from playground.checks.drawing import Proof
from playground.checks.histories.history import Operation
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.log_anomalies import (
    DUPLICATE,
    INCONSISTENT_OFFSETS,
    LOST_WRITE,
    NONMONOTONIC_SEND,
    Log,
    Poll,
    Send,
    find,
)
from playground.checks.model import element, value_text
from playground.checks.verdict import Finding

OWN_SENDS = ("produce", "transact")
OWN_RECORD = re.compile(r"(\S+?-[0-9]+)@([0-9]{1,18})(?: (.*))?", re.DOTALL)
OWN_NOTE = "This history lacks seeks, aborts and deletions, so only offsets are compared; `playground run` checks more."


def _records(operation: Operation) -> Iterator[tuple[str, int, Any]]:
    """Partition, offset and value of the records that an operation sent or polled, without tombstones."""
    places = [OWN_RECORD.fullmatch(str(entry)) for entry in _listed(plain(operation.result))]
    if operation.f in OWN_SENDS:
        sent = zip(places, _listed(plain(operation.argument)), strict=False)
        yield from ((place[1], int(place[2]), value) for place, value in sent if place and value)
    elif operation.f != "commit":
        polled = (place for place in places if place and place[3] not in (None, "", "None"))
        yield from ((place[1], int(place[2]), place[3]) for place in polled)


def _listed(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


class _Clients:
    """The sends and polls of a history. The time of each is its place in `records`, so a finding points to it."""

    def __init__(self, operations: list[Operation], terms: Terms) -> None:
        self.records: list[Send | Poll] = []
        self.origins: list[Operation] = []
        for operation in terms.in_time(operations):
            for partition, offset, value in _records(operation):
                name = f"{value_text(element(value))} of key {partition}"
                record = (f"process {operation.process}", partition, offset, name)
                at = len(self.records)
                is_send = operation.f in OWN_SENDS
                self.records.append(
                    Send(*record, operation.outcome, at=at) if is_send else Poll(*record, True, True, at)
                )
                self.origins.append(operation)

    def logs(self) -> dict[str, Log]:
        """What the partitions must have held. Where a poll and a send disagree, the poll counts."""
        logs: dict[str, dict[int, str]] = {record.partition: {} for record in self.records}
        for record in sorted(self.records, key=lambda entry: isinstance(entry, Send)):
            logs[record.partition].setdefault(record.offset, record.value)
        return {name: sorted(log.items()) for name, log in logs.items()}

    def proof(self, anomaly: str, finding: Finding) -> Proof:
        """The operation of the finding, with the first ones that bear on its record."""
        at = self._second_copy() if anomaly == DUPLICATE else finding.at or 0
        record = self.records[at]
        others = [other for other in self.records if other.partition == record.partition and other is not record]
        related = [other for other in others if other.value == record.value and other.offset != record.offset][:1]
        related += [other for other in others if other.offset == record.offset and other.value != record.value][:1]
        if anomaly == NONMONOTONIC_SEND:
            own = [other for other in others if other.process == record.process and type(other) is type(record)]
            related = [other for other in own if (other.at or 0) < at][-1:]
        sentence = f"{record.value} is at two offsets" if anomaly == DUPLICATE else finding.sentence
        return Proof.of(anomaly, sentence, *(self.origins[entry.at or 0] for entry in (record, *related)))

    def _second_copy(self) -> int:
        first: dict[str, int] = {}
        return next(
            record.at or 0 for record in self.records if first.setdefault(record.value, record.offset) != record.offset
        )


def check_own_logs(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The verdict is unknown if an acknowledged record was never polled."""
    clients = _Clients(operations, terms)
    findings = find(terms.in_time(clients.records), clients.logs())
    found = [name for name in _shown_by_offsets(operations) if findings.count(name)]
    proofs = [clients.proof(name, findings.result(name, "").findings[0]) for name in found]
    polled = {record.value for record in clients.records if isinstance(record, Poll)}
    unseen = sum(isinstance(record, Send) and record.value not in polled for record in clients.records)
    notes = [f"Never polled: {counted(unseen, 'acknowledged record')}."] if unseen else []
    if not clients.records:
        return HistoryResult(None, vacuous="no record was acknowledged or polled")
    return HistoryResult(False if proofs else None if unseen else True, proofs, [*notes, OWN_NOTE])


def _shown_by_offsets(operations: list[Operation]) -> list[str]:
    """The anomalies that such a history can prove. A scenario may produce a value twice on purpose."""
    values = [
        str(value)
        for operation in operations
        if operation.f in OWN_SENDS
        for value in _listed(plain(operation.argument))
    ]
    duplicates = [DUPLICATE] if len(set(values)) == len(values) else []
    return [LOST_WRITE, *duplicates, NONMONOTONIC_SEND, INCONSISTENT_OFFSETS]
