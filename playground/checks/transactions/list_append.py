"""Transactions that append to lists and read them.

A list is its own history: the longest read of a key has the order of all appends in it, every other read must be a
prefix of it, and a committed append that it lacks comes after all of them. So the dependencies are known, and the
history is serializable if and only if there is no anomaly. Snapshot isolation also depends on the order among the
appends that no read has.
"""

from collections import Counter
from itertools import pairwise

from playground.checks.histories.history import Operation
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.model import Atom, elements
from playground.checks.transactions.analysis import APPENDS, Analysis
from playground.checks.transactions.cycles import RW, WR, WW

Read = tuple[int, list[Atom]]
"""A transaction and the list that it read."""


def check_lists(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model list-append."""
    analysis = Analysis(operations, APPENDS, terms)
    reads: dict[Atom, list[Read]] = {}
    for place in terms.in_time(range(len(operations))):
        _follow(analysis, place, reads)
    lists = [_List(analysis, key, found) for key, found in reads.items()]
    for key_list in lists:
        key_list.check_reads()
    for key_list in lists:  # Only now is it known which transactions have committed.
        key_list.check_order()
        key_list.add_dependencies()
    seen = {key_list.key: key_list.seen for key_list in lists}
    for key, writers in analysis.writers.items():
        unseen = (place for value, place in writers.items() if value not in seen.get(key, ()))
        analysis.unordered[key] = {place: [] for place in unseen if analysis.committed[place]}
    return analysis.result()


def _follow(analysis: Analysis, place: int, reads: dict[Atom, list[Read]]) -> None:
    """Collect the reads of one transaction, and compare each with the transaction's other steps."""
    appended: dict[Atom, int] = {}
    before: dict[Atom, list[Atom]] = {}
    for is_write, key, value in analysis.steps[place]:
        count = appended.get(key, 0)
        if is_write:
            appended[key] = count + 1
            continue
        found = elements(value, analysis.operations[place])
        own = analysis.written[place].get(key, [])
        reads.setdefault(key, []).append((place, found))
        if not count and key not in before:
            analysis.began_with(place, key, tuple(found[-1:]), found)
        if key in before and found != (expected := before[key] + own[:count]):
            template = "{a} read {1} in key {0}, where its own earlier steps left {2}"
            analysis.report("internal", (place,), template, key, found, expected)
        elif count and found[-count:] != own[:count]:
            template = "{a} read {1} in key {0}, which does not end with its own appends, {2}"
            analysis.report("internal", (place,), template, key, found, own[:count])
        before.setdefault(key, found[: len(found) - count])
        for later in own[count:]:
            if later in found:
                analysis.report("future-read", (place,), "{a} read {1} in key {0} before it appended it", key, later)


class _List:
    """One key. `order` is its longest read without repetitions, and `longest_reader` the transaction that read it."""

    def __init__(self, analysis: Analysis, key: Atom, reads: list[Read]) -> None:
        self.analysis = analysis
        self.key = key
        self.reads = reads
        self.writers = analysis.writers[key]
        self.longest_reader, self.longest = max(reads, key=lambda read: len(read[1]))
        self.order = list(dict.fromkeys(self.longest))
        self.seen: dict[Atom, int] = {}
        """For each element that was read, a transaction that did."""
        self.agreed = len(self.order)
        """The length up to which all reads agree. The order beyond it is not known."""

    def check_reads(self) -> None:
        analysis = self.analysis
        key = self.key
        checked = 0
        for reader, found in analysis.terms.in_time(self.reads):
            new = found
            if found == self.order[: len(found)]:
                new = found[checked:]
                checked = max(checked, len(found))
            else:
                self._check_odd_read(reader, found)
            for value in new:
                self.seen.setdefault(value, reader)
                analysis.saw(reader, key, value)
            if found:
                analysis.saw_last(reader, key, found[-1])

    def _check_odd_read(self, reader: int, found: list[Atom]) -> None:
        counts = Counter(found)
        report = self.analysis.report
        if len(counts) < len(found):
            report(
                "duplicate-elements", (reader,), "{a} read {1} in key {0} {2} times", self.key, *counts.most_common()[0]
            )
        for place, (value, other) in enumerate(zip(counts, self.order, strict=False)):
            if value != other:
                self.agreed = min(self.agreed, place)
                template = "element {1} of key {0} is {2} for {a}, and {3} for {b}"
                report("incompatible-order", (reader, self.longest_reader), template, self.key, place + 1, value, other)
                return

    def check_order(self) -> None:
        """Each transaction's appends are in its own order, and no committed one is on top of an aborted one."""
        analysis = self.analysis
        key = self.key
        counts: Counter[int] = Counter()
        aborted: list[Atom] = []
        for value in self.order:
            if (writer := self.writers.get(value)) is None:
                continue
            due = analysis.written[writer][key][counts[writer]]
            reader = self.seen[value]
            counts[writer] += 1
            if due != value:
                template = "{b} appended {1} and then {2} to key {0}, but {a} read {2} without {1} before it"
                analysis.report("incompatible-order", (self.longest_reader, writer), template, key, due, value)
            if analysis.failed(writer):
                aborted.append(value)
            elif aborted and analysis.operations[writer].outcome == "ok":
                template = "{a} appended {1} to key {0} on top of {2}, whose writer {b} failed; {c} read both"
                places = writer, self.writers[aborted[-1]], reader
                analysis.report("dirty-update", places, template, key, value, aborted[-1])

    def add_dependencies(self) -> None:
        analysis = self.analysis
        key = self.key
        writer = self.writers.get
        order = self.order[: self.agreed]
        unseen = [
            value for value, place in self.writers.items() if value not in self.seen and analysis.committed[place]
        ]
        for earlier, later in pairwise(order):
            why = "{a} appended {1} to key {0}, {b} appended {2}, and {c} read them in this order"
            analysis.depend(writer(earlier), writer(later), WW, why, key, earlier, later, by=self.seen[later])
        for later in unseen if order else ():
            why = "{c} read key {0} with {a}'s {1} and without {b}'s {2}"
            analysis.depend(writer(order[-1]), writer(later), WW, why, key, order[-1], later, by=self.seen[order[-1]])
        why = "{a} read key {0} without {b}'s {1}"
        complete = []
        for reader, found in analysis.terms.in_time(self.reads):
            if found:
                analysis.depend(
                    writer(found[-1]), reader, WR, "{b} read the {1} that {a} appended to key {0}", key, found[-1]
                )
            if found == order:
                complete.append(reader)
            elif found == order[: len(found)]:
                analysis.depend(reader, writer(order[len(found)]), RW, why, key, order[len(found)])
        analysis.missed(complete, {self.writers[value]: (why, (key, value)) for value in unseen})
