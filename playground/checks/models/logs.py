"""The model kafka for histories of `playground run`, which write a record as `orders-0@7 value`.

The checks of `log_anomalies` compare what clients saw with the logs. A file has no logs, so they are put together from
what was polled and acknowledged. These histories lack seeks, aborts and deletions, so only offsets are compared.

A topic that was deleted and created again counts as one.
"""

from __future__ import annotations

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
    places = [OWN_RECORD.fullmatch(str(each)) for each in _listed(plain(operation.result))]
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
        for each in terms.in_time(operations):
            for partition, offset, value in _records(each):
                name = f"{value_text(element(value))} of key {partition}"
                record = (f"process {each.process}", partition, offset, name)
                at = len(self.records)
                is_send = each.f in OWN_SENDS
                self.records.append(Send(*record, each.outcome, at=at) if is_send else Poll(*record, True, True, at))
                self.origins.append(each)

    def logs(self) -> dict[str, Log]:
        """What the partitions must have held. Where a poll and a send disagree, the poll counts."""
        logs: dict[str, dict[int, str]] = {each.partition: {} for each in self.records}
        for each in sorted(self.records, key=lambda each: isinstance(each, Send)):
            logs[each.partition].setdefault(each.offset, each.value)
        return {name: sorted(log.items()) for name, log in logs.items()}

    def proof(self, anomaly: str, finding: Finding) -> Proof:
        """The operation of the finding, with the first ones that bear on its record."""
        at = self._second_copy() if anomaly == DUPLICATE else finding.at or 0
        record = self.records[at]
        others = [each for each in self.records if each.partition == record.partition and each is not record]
        related = [each for each in others if each.value == record.value and each.offset != record.offset][:1]
        related += [each for each in others if each.offset == record.offset and each.value != record.value][:1]
        if anomaly == NONMONOTONIC_SEND:
            own = [each for each in others if each.process == record.process and type(each) is type(record)]
            related = [each for each in own if (each.at or 0) < at][-1:]
        sentence = f"{record.value} is at two offsets" if anomaly == DUPLICATE else finding.sentence
        return Proof.of(anomaly, sentence, *(self.origins[each.at or 0] for each in (record, *related)))

    def _second_copy(self) -> int:
        first: dict[str, int] = {}
        return next(each.at or 0 for each in self.records if first.setdefault(each.value, each.offset) != each.offset)


def check_own_logs(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The verdict is unknown if an acknowledged record was never polled."""
    clients = _Clients(operations, terms)
    findings = find(terms.in_time(clients.records), clients.logs())
    found = [name for name in _shown_by_offsets(operations) if findings.count(name)]
    proofs = [clients.proof(name, findings.result(name, "").findings[0]) for name in found]
    polled = {each.value for each in clients.records if isinstance(each, Poll)}
    unseen = sum(isinstance(each, Send) and each.value not in polled for each in clients.records)
    notes = [f"Never polled: {counted(unseen, 'acknowledged record')}."] if unseen else []
    if not clients.records:
        return HistoryResult(None, vacuous="no record was acknowledged or polled")
    return HistoryResult(False if proofs else None if unseen else True, proofs, [*notes, OWN_NOTE])


def _shown_by_offsets(operations: list[Operation]) -> list[str]:
    """The anomalies that such a history can prove. A scenario may produce a value twice on purpose."""
    values = [str(value) for each in operations if each.f in OWN_SENDS for value in _listed(plain(each.argument))]
    duplicates = [DUPLICATE] if len(set(values)) == len(values) else []
    return [LOST_WRITE, *duplicates, NONMONOTONIC_SEND, INCONSISTENT_OFFSETS]
