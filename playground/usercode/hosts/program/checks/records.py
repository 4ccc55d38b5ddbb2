"""The records that were acknowledged and processed: is none lost, doubled or out of order?"""

from playground.checks import Findings
from playground.io import brief
from playground.usercode.hosts.program.checks import AT_MOST_ONCE, IN_ORDER
from playground.usercode.hosts.program.checks.statements import Report


class Records:
    """Adds what it finds at once to `findings`. Whether a record is lost or only late is for the caller to say."""

    def __init__(self, findings: Findings, exactly_once: bool, in_order: bool) -> None:
        self._findings = findings
        self._exactly_once = exactly_once
        self._in_order = in_order
        self.acknowledged: dict[str, Report] = {}
        self.processed: dict[str, Report] = {}
        """The first time for each record."""
        self.waiting: dict[str, Report] = {}
        """The records that are acknowledged and not processed, oldest first."""
        self.repeats = 0
        self.comparisons = 0
        """How often the order of two records was checked."""
        self._turn: dict[str, int] = {}
        """By record: how many others were processed before it."""
        self._before: dict[str, str] = {}
        self._after: dict[str, str] = {}
        """By record: its neighbours among the records of the same key and sender; empty before the first."""
        self._latest: dict[tuple[object, str | None], str] = {}

    def send(self, record: str, key: str | None, sender: object) -> None:
        """Put the record behind the others of its key. Only the records of one `sender` have an order."""
        if record not in self._before:
            earlier = self._before[record] = self._latest.get((sender, key), "")
            self._after[earlier] = self._latest[sender, key] = record

    def acknowledge(self, record: str, report: Report) -> None:
        """Take a record that was sent. After a lost answer, its successor may have been acknowledged first."""
        if record in self.acknowledged:
            return
        self.acknowledged[record] = report
        if record not in self.processed:  # A consumer can be quicker than the answer to the producer.
            self.waiting[record] = report
        self._compare(self._before[record])
        self._compare(record)

    def process(self, record: str, report: Report) -> None:
        if (first := self.processed.get(record)) is not None:
            self.repeats += 1
            if self._exactly_once:
                sentence = (
                    f'"{brief(record)}" was processed again; {first.node} first processed it at {first.at / 1e6:.3f} s'
                )
                nodes = tuple(dict.fromkeys((report.node, first.node)))
                self._findings.add(AT_MOST_ONCE, sentence, nodes, leads=(report.lead, first.lead))
            return
        self.processed[record] = report
        self._turn[record] = len(self._turn)
        self.waiting.pop(record, None)
        self._compare(self._before.get(record, ""))
        self._compare(record)

    def _compare(self, earlier: str) -> None:
        pair = earlier, self._after.get(earlier, "")
        if not self._in_order or not all(each in self._turn and each in self.acknowledged for each in pair):
            return
        self.comparisons += 1
        if self._turn[pair[1]] < self._turn[earlier]:
            sentence = f'"{brief(earlier)}" was processed after "{brief(pair[1])}", but was sent before it'
            reports = [self.processed[record] for record in pair]
            nodes = tuple(dict.fromkeys(report.node for report in reports))
            self._findings.add(IN_ORDER, sentence, nodes, leads=tuple(report.lead for report in reports))
