"""Transactions that write registers and read them.

A write destroys the value before it, so a history does not show the order of a key's versions. Only the initial null is
known to come first. Any further order follows from assumptions that the caller states, under Elle's names.
"""

from collections.abc import Iterator

from playground.checks.drawing import Proof, abbreviate
from playground.checks.graph import Graph, cycles, link, process_order, realtime_order
from playground.checks.histories.history import Operation
from playground.checks.history_result import HistoryResult, Terms
from playground.checks.model import Atom, element
from playground.checks.transactions.analysis import WRITES, Analysis
from playground.checks.transactions.bundles import Reason
from playground.checks.transactions.cycles import WR, WW

ASSUMPTIONS = {
    "wfr-keys": "a transaction's write to a key follows the version that it read",
    "sequential-keys": "a process never goes back to an older version of a key",
    "linearizable-keys": "each key by itself is linearizable",
    "complete-history": "every write is in the history",
}


def analyse_registers(operations: list[Operation], terms: Terms) -> tuple[HistoryResult, bool]:
    """The result, and whether every read tells which write it saw.

    A read of a value that nobody wrote is an anomaly if anything is assumed. Otherwise it leaves the verdict open.
    """
    analysis = Analysis(operations, WRITES, terms)
    registers = {key: _Register(analysis, key) for key in analysis.writers}
    for place, steps in enumerate(terms.in_time(analysis.steps)):
        for is_write, key, value in steps:
            registers[key].take(place, is_write, element(value))
    for register in terms.in_time(registers.values()):
        register.add_dependencies(terms.assume)
    garbage = None if terms.assume else analysis.proofs.pop("garbage-read", None)
    result = analysis.result()
    result.notes += [f"Assumed: {ASSUMPTIONS[name]} ({name})." for name in terms.assume]
    if garbage is not None:
        result.holds = result.holds and None
        result.notes.append(f"{garbage.sentence} Elle allows that; --assume complete-history does not.")
    return result, not any(None in writers for writers in analysis.writers.values())


class _Register:
    """One key, with the version that each transaction found and the one that it left."""

    def __init__(self, analysis: Analysis, key: Atom) -> None:
        self.analysis = analysis
        self.key = key
        self.writers = analysis.writers[key]
        self.found: dict[int, Atom] = {}
        self.left: dict[int, Atom] = {}

    def take(self, place: int, is_write: bool, value: Atom) -> None:
        """Take the next step on this key."""
        analysis = self.analysis
        key = self.key
        if not is_write:
            if value is not None:
                analysis.saw(place, key, value)
                analysis.saw_last(place, key, value)
            if place not in self.left:
                self.found[place] = value
                analysis.began_with(place, key, value, value)
                if value is not None and self.writers.get(value) == place:
                    analysis.report("future-read", (place,), "{a} read {1} in key {0} before it wrote it", key, value)
            elif self.left[place] != value:
                template = "{a} read {1} in key {0}, where its own earlier steps left {2}"
                analysis.report("internal", (place,), template, key, value, self.left[place])
                return
        self.left[place] = value

    def installed(self) -> dict[Atom, int]:
        """The last write of each committed transaction."""
        written = self.analysis.written
        committed = self.analysis.committed
        return {written[place][self.key][-1]: place for place in self.writers.values() if committed[place]}

    def add_dependencies(self, assume: tuple[str, ...]) -> None:
        depend = self.analysis.depend
        key = self.key
        writer = self.writers.get
        readers: dict[Atom, list[int]] = {}
        for place, value in self.found.items():
            readers.setdefault(value, []).append(place)
            if value is not None:
                depend(writer(value), place, WR, "{b} read the {1} that {a} wrote to key {0}", key, value)
        self.analysis.unordered[key] = {
            place: [] if value is None else readers.get(value, []) for value, place in self.installed().items()
        }
        newer: dict[Atom, dict[int, Reason]] = {}
        for (old, new), (source, _, _) in self._version_order(assume).items():
            why = f"{{1}} in key {{0}}, and {{b}} wrote {{2}}, which is newer ({source})"
            if old is not None:
                depend(writer(old), writer(new), WW, "{a} wrote " + why, key, old, new)
            if new in self.writers:
                newer.setdefault(old, {})[self.writers[new]] = "{a} read " + why, (key, old, new)
        for old, writers in newer.items():
            self.analysis.missed(readers.get(old, ()), writers)

    def _version_order(self, assume: tuple[str, ...]) -> dict[tuple[Atom, Atom], tuple[str, int, int]]:
        """Pairs of an older and a newer version, with the assumption and the two transactions that show it."""
        if None in self.writers:  # Then null is not one version, and nothing follows from reading it.
            return {}
        known: dict[tuple[Atom, Atom], tuple[str, int, int]] = {
            (None, value): ("initial state", place, place) for value, place in self.installed().items()
        }
        order = {(old, new): why for old, new, why in self._assumed(assume) if old != new} | known
        versions = list(dict.fromkeys(version for pair in order for version in pair))
        numbers = {version: number for number, version in enumerate(versions)}
        graph: Graph = [{} for _ in versions]
        for old, new in order:
            link(graph, numbers[old], numbers[new])
        if not (cycle := [versions[number] for number in next(cycles(graph), ())]):
            return order
        pairs = list(zip(cycle, cycle[1:] + cycle[:1], strict=True))
        steps = ", ".join(f"{abbreviate(old)} before {abbreviate(new)} ({order[old, new][0]})" for old, new in pairs)
        places = sorted({place for pair in pairs for place in order[pair][1:]}, reverse=True)
        operations = (self.analysis.operations[place] for place in places)
        proof = Proof.of("cyclic-versions", f"key {abbreviate(self.key)} had {steps}", *operations)
        self.analysis.proofs.setdefault(proof.anomaly, proof)
        return known

    def _assumed(self, assume: tuple[str, ...]) -> Iterator[tuple[Atom, Atom, tuple[str, int, int]]]:
        if "wfr-keys" in assume:
            yield from ((value, self.left[place], ("wfr-keys", place, place)) for place, value in self.found.items())
        places = [place for place in self.left if self.analysis.committed[place]]
        operations = [self.analysis.operations[place] for place in places]
        for name, order in (("sequential-keys", process_order), ("linearizable-keys", realtime_order)):
            for earlier, later in order(operations) if name in assume else ():
                first = places[earlier]
                then = places[later]
                for version in (self.found.get(then, self.left[then]), self.left[then]):
                    yield self.left[first], version, (name, first, then)
