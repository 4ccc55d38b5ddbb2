"""The model kafka: the anomalies that Jepsen's checker for Kafka finds, in histories of Jepsen and of Maelstrom.

A history does not show the logs. Their order is put together from the offsets in all polls, including those of
transactions that failed, and from the sends that must have committed. Offsets may have gaps, so a consumer has only
skipped a record if some client has seen one in between.

Two things that Jepsen reports and allows are not looked for: sends of two transactions that interleave, and cycles that
need the order of sends.

Of committed offsets, Maelstrom's workload promises little. A server may keep the latest commit or the highest, and
servers may lag behind each other. So two things are held against what `list_committed_offsets` returns: a consumer that
resumed there would skip a record that nobody has committed, or the server has forgotten a commit that it acknowledged
itself.

| anomalies | meaning |
| --- | --- |
| `lost-write`, `unseen` | No poll returned a committed record. It is lost if polls returned later ones. |
| `duplicate`, `inconsistent-offsets` | A value is at two offsets, or an offset has two values. |
| `aborted-read` (G1a), `unexpected` | A poll returned a record whose send failed, or that nobody sent. |
| `precommitted-read` | A transaction polled a record that it had sent itself. |
| `G1c`, `G1c-realtime` | Transactions polled each other's records, or a record was polled before it was sent. |
| `poll-skip`, `nonmonotonic-poll` | A consumer skipped a record, or went back. |
| `nonmonotonic-send` | A producer's records are out of order. |
| the last three with `int-` in front | That happened within one operation. |
| `uncommitted-offset`, `lost-commit` | A committed offset is too high or too low, as described above. |
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, pairwise
from math import inf
from typing import Any, NamedTuple

from algorithms.machine import counted
from playground.checks.drawing import WITH_STEPS, Proof, abbreviate
from playground.checks.graph import Graph, cycles, link, realtime_order
from playground.checks.histories.edn import key_text
from playground.checks.histories.history import Argument, Operation
from playground.checks.histories.reader import FINAL, OFFSETS, REBALANCED, REWOUND
from playground.checks.histories.values import BadLine, plain, shown
from playground.checks.history_result import Guess, HistoryResult, Terms, from_proofs
from playground.checks.model import Atom, element
from playground.checks.models.logs import OWN_SENDS, check_own_logs
from playground.checks.transactions.analysis import altered_steps
from playground.checks.transactions.cycles import REALTIME, WR

MOVES = ("assign", "subscribe", "crash")
"""Operations that change which keys a consumer reads."""
COMMIT = "commit_offsets"
LISTING = "list_committed_offsets"
OPERATIONS = (*WITH_STEPS, *MOVES, *OWN_SENDS, "read", "debug-topic-partitions", "commit", COMMIT, LISTING)
POLLS = (["poll"], ["poll", None], ["poll", {}])
"""How an invocation writes a poll."""
REBALANCES = "rebalances"
"""The assumption that a consumer's group may move a key away from it and back between two polls."""


class Record(NamedTuple):
    """A record as one operation sent or polled it. `place` is that operation's place in the history."""

    key: str
    value: Atom
    offset: int | None
    place: int

    @property
    def name(self) -> tuple[str, Atom]:
        """What identifies the record: a value is sent to its key once."""
        return self.key, self.value

    def __str__(self) -> str:
        return f"{abbreviate(self.value)} of key {abbreviate(self.key)}"


def _records(operation: Operation, place: int) -> tuple[list[Record], list[Record]]:
    """What an operation sent, and what it polled. Even one that failed may tell some offsets. Raises BadLine."""
    sent: list[Record] = []
    polled: list[Record] = []
    has_ended = operation.result is not None
    steps = plain(operation.result if has_ended else operation.argument) if operation.f in WITH_STEPS else []
    for step in steps if isinstance(steps, list) else [steps]:
        match step:
            case ["send", key, [int() | None as offset, value]] if has_ended:
                sent.append(Record(key_text(key), element(value), offset, place))
            case ["send", key, value]:
                sent.append(Record(key_text(key), element(value), None, place))
            case ["poll", dict(found)] if all(map(_are_records, found.values())):
                for key, pairs in found.items():
                    polled += (Record(key, element(value), offset, place) for offset, value in pairs or ())
            case ["poll"] | ["poll", None] | None:
                pass
            case _:
                forms = '["send", key, value] or ["poll", {key: [[offset, value], ...]}]'
                line = (has_ended and operation.ended) or operation.began
                raise BadLine(line, f"a step is {forms}, not {shown(step)}")
    return sent, polled


def _are_records(pairs: Any) -> bool:
    return pairs is None or (
        isinstance(pairs, list)
        and all(isinstance(pair, list) and len(pair) == 2 and isinstance(pair[0], int | None) for pair in pairs)
    )


def _by_key(records: list[Record]) -> dict[str, list[Record]]:
    found: dict[str, list[Record]] = {}
    for record in records:
        if record.offset is not None:
            found.setdefault(record.key, []).append(record)
    return found


class _Logs:
    """What all clients together know about the logs."""

    def __init__(self, operations: list[Operation], terms: Terms) -> None:
        self.operations = operations
        self.terms = terms
        records = [_records(operation, place) for place, operation in enumerate(terms.in_time(operations))]
        self.sent = [sent for sent, _ in records]
        self.polled = [polled for _, polled in records]
        self.read = {record.name: record for record in self._all(self.polled) if self._outcome(record) == "ok"}
        self.senders: dict[tuple[str, Atom], list[Record]] = {}
        for record in self._all(self.sent):
            self.senders.setdefault(record.name, []).append(record)
        self.committed = [
            operation.outcome == "ok" or (operation.outcome == "info" and any(map(self._was_read_from, sent)))
            for operation, sent in zip(operations, self.sent, strict=True)
        ]
        self.placed = [
            record
            for (sent, polled), committed in zip(records, self.committed, strict=True)
            for record in (sent + polled if committed else polled)
            if record.offset is not None
        ]
        self.at: dict[str, dict[int, Record]] = {record.key: {} for record in self._all(self.sent + self.polled)}
        self.first: dict[tuple[str, Atom], Record] = {}
        for record in terms.in_time(self.placed):
            self.at[record.key].setdefault(record.offset or 0, record)
            self.first.setdefault(record.name, record)
        self.offsets = {key: sorted(log) for key, log in self.at.items()}

    def _all(self, records: list[list[Record]]) -> Iterator[Record]:
        return chain.from_iterable(self.terms.in_time(records))

    def _outcome(self, record: Record) -> str:
        return self.operations[record.place].outcome

    def _was_read_from(self, send: Record) -> bool:
        return send.name in self.read and len(self.senders[send.name]) == 1

    def _proof(self, anomaly: str, clause: str, *records: Record) -> Proof:
        return Proof.of(anomaly, clause, *(self.operations[record.place] for record in records))

    def _located(self, send: Record) -> Record:
        """The send with the offset at which it was polled, if it did not learn one itself."""
        if send.offset is None and send.name in self.first and len(self.senders[send.name]) == 1:
            return send._replace(offset=self.first[send.name].offset)
        return send

    # ------------------------------------------------------------ records

    def contradictions(self) -> Iterator[Proof]:
        """Offsets with two values, and values at more offsets than they were sent."""
        offsets: dict[tuple[str, Atom], set[int | None]] = {}
        for record in self.terms.in_time(self.placed):
            other = self.at[record.key][record.offset or 0]
            known = offsets.setdefault(record.name, set())
            if record.offset in known:
                continue
            known.add(record.offset)
            if other.value != record.value:
                both = f"both {abbreviate(other.value)} and {abbreviate(record.value)}"
                clause = f"offset {record.offset} of key {abbreviate(record.key)} holds {both}"
                yield self._proof("inconsistent-offsets", clause, record, other)
            if len(known) > max(1, len(self.senders.get(record.name, ()))):
                first = self.first[record.name]
                yield self._proof(
                    "duplicate", f"{record} is at offsets {first.offset} and {record.offset}", record, first
                )

    def dirty_reads(self) -> Iterator[Proof]:
        """Polls of records that were never sent, were aborted, or were not yet committed."""
        for record in self._all(self.polled):
            senders = self.senders.get(record.name, [])
            if not senders:
                yield self._proof("unexpected", f"{record} was polled but never sent", record)
            elif self._outcome(record) == "ok" and all(self._outcome(send) == "fail" for send in senders):
                yield self._proof("aborted-read", f"{record} was polled, but its send failed (G1a)", record, senders[0])
            elif all(send.place == record.place for send in senders):
                yield self._proof(
                    "precommitted-read", f"a transaction polled its own {record} before it committed", record
                )

    def missing(self) -> tuple[list[Proof], list[Record]]:
        """The records that polls have passed without seeing them, and the acknowledged ones that no poll reached."""
        furthest: dict[str, Record] = {}
        for record in self.read.values():
            if record.offset is not None and record.offset >= (furthest.setdefault(record.key, record).offset or 0):
                furthest[record.key] = record
        lost = []
        unseen = []
        for record in map(self._located, self._all(self.sent)):
            if not self.committed[record.place] or record.name in self.read:
                continue
            last = furthest.get(record.key)
            if last is not None and record.offset is not None and record.offset <= (last.offset or 0):
                clause = (
                    f"{record} was written at offset {record.offset}, but polls up to offset {last.offset} missed it"
                )
                lost.append(self._proof("lost-write", clause, record, last))
            elif self._outcome(record) == "ok":
                unseen.append(record)
        return lost, unseen

    def cycle(self) -> Iterator[Proof]:
        """A cycle of transactions that each polled what the one before sent, or began after it had ended."""
        graph: Graph = [{} for _ in self.operations]
        for record in self._all(self.polled):
            senders = self.senders.get(record.name, [])
            if len(senders) == 1 and "fail" not in (self._outcome(record), self._outcome(senders[0])):
                link(graph, senders[0].place, record.place, WR)
        for first, then in self.terms.in_time(realtime_order(self.operations)):
            link(graph, first, then, REALTIME)
        for anomaly, kinds, clause in (
            ("G1c", WR, "each of these transactions polled a record that another of them had not yet committed"),
            ("G1c-realtime", WR | REALTIME, "a record was polled before it could have been sent"),
        ):
            if places := next(cycles(graph, kinds, WR), None):
                edges = [graph[at][to] & WR for at, to in zip(places, places[1:] + places[:1], strict=True)]
                ends = [place for step, place in enumerate(places) if edges[step] or edges[step - 1]]
                yield Proof.of(anomaly, clause, *(self.operations[place] for place in ends))
                return

    # ------------------------------------------------------------ each client's order

    def _poll_step(self, last: Record, record: Record, prefix: str) -> Iterator[Proof]:
        """The anomaly, if a consumer may not get this record directly after the last."""
        low = last.offset or 0
        high = record.offset or 0
        offsets = self.offsets[record.key]
        went = f"from offset {low} to {high} of key {abbreviate(record.key)}"
        if high <= low:
            yield self._proof(f"{prefix}nonmonotonic-poll", f"a consumer went back {went}", record, last)
        elif (following := offsets[bisect_right(offsets, low)]) < high:
            clause = f"a consumer went {went} and skipped {following}"
            yield self._proof(f"{prefix}poll-skip", clause, record, last, self.at[record.key][following])

    def disordered_polls(self) -> Iterator[tuple[Proof, bool]]:
        """Polls that go back or skip a record, each with whether an unrecorded rebalance would explain it."""
        positions: dict[object, dict[str, Record]] = {}
        subscribed: set[object] = set()
        for operation, polled in zip(self.terms.in_time(self.operations), self.polled, strict=True):
            if operation.f == "subscribe" and operation.outcome != "fail":
                subscribed.add(operation.process)
            kept = positions[operation.process] = _still_read(positions.get(operation.process, {}), operation)
            for key, records in _by_key(polled).items():
                if REBALANCED not in operation.details:
                    for last, record in pairwise(records):
                        yield from ((proof, False) for proof in self._poll_step(last, record, "int-"))
                if key in kept:
                    for proof in self._poll_step(kept[key], records[0], ""):
                        yield proof, operation.process in subscribed
                if operation.outcome == "ok":  # After any other end, the consumer must return to where it was.
                    kept[key] = records[-1]

    def disordered_sends(self) -> Iterator[Proof]:
        """Records that are in the log before one that their producer sent earlier."""
        positions: dict[object, dict[str, Record]] = {}
        for place, operation in enumerate(self.terms.in_time(self.operations)):
            kept = positions[operation.process] = _still_assigned(positions.get(operation.process, {}), operation)
            sent = [self._located(record) for record in self.sent[place]] if self.committed[place] else []
            for key, records in _by_key(sent).items():
                for last, record in zip([kept.get(key), *records], records, strict=False):
                    if last is not None and (record.offset or 0) <= (last.offset or 0):
                        anomaly = "int-nonmonotonic-send" if last.place == record.place else "nonmonotonic-send"
                        clause = f"{record} was sent after {abbreviate(last.value)}, but is not after it in the log"
                        yield self._proof(anomaly, clause, record, last)
                if operation.outcome == "ok":
                    kept[key] = records[-1]


def _still_assigned(positions: dict[str, Record], operation: Operation) -> dict[str, Record]:
    """A client's positions without those in the keys that this operation takes from it."""
    if operation.f not in MOVES or operation.outcome == "fail":
        return positions
    keys = plain(operation.argument)
    return {key: positions[key] for key in map(key_text, keys if isinstance(keys, list) else ()) if key in positions}


def _still_read(positions: dict[str, Record], operation: Operation) -> dict[str, Record]:
    """The positions from which a consumer must continue in this operation."""
    has_lost_track = operation.f in ("poll", "txn") and operation.outcome == "info" and operation.result is None
    if has_lost_track or REWOUND in operation.details or REBALANCED in operation.details:
        return {}
    for key, offset in (plain(dict(operation.details).get(OFFSETS)) or {}).items():
        if key in positions and offset != (positions[key].offset or 0) + 1:
            del positions[key]
    return _still_assigned(positions, operation)


def _polls(operation: Operation) -> bool:
    steps = plain(operation.argument) if operation.f == "txn" else None
    return operation.f == "poll" or (isinstance(steps, list) and any(step in POLLS for step in steps))


def _reads_to_the_end(polls: list[Operation]) -> bool:
    """Jepsen's and Maelstrom's clients always try to. Ours, whose processes are like c1/0, mark such polls as final."""
    if any("/" in str(poll.process) for poll in polls):
        return any(FINAL in poll.details and poll.outcome == "ok" for poll in polls)
    return bool(polls)


def check_kafka(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model kafka."""
    if any(operation.f in OWN_SENDS for operation in operations):
        return check_own_logs(operations, terms)
    logs = _Logs(operations, terms)
    polls = [operation for operation in operations if _polls(operation)]
    lost, unseen = logs.missing()
    notes = []
    if _reads_to_the_end(polls):
        clause = "{} was acknowledged, but no poll ever returned it"
        lost += (Proof.of("unseen", clause.format(record), operations[record.place], polls[-1]) for record in unseen)
    elif unseen:
        notes.append(f"Never polled: {counted(len(unseen), 'acknowledged record')}.")
    disorder = list(logs.disordered_polls())
    proofs = [
        *lost,
        *logs.contradictions(),
        *logs.dirty_reads(),
        *logs.cycle(),
        *logs.disordered_sends(),
        *(proof for proof, may_be_moved in disorder if not may_be_moved),
        *wrong_listings(operations, logs.offsets, terms),
        *altered_steps(terms.in_time(operations)),
    ]
    moves = [proof for proof, may_be_moved in disorder if may_be_moved]
    guess = None
    if moves and (REBALANCES in terms.assume or any(REBALANCED in operation.details for operation in operations)):
        notes.append(f"Subscribers went back or skipped {counted(len(moves), 'time')}, which rebalances allow.")
    elif moves:
        guess = None if proofs else Guess("no rebalance took place", True, f"--assume {REBALANCES} allows them")
        proofs += moves
    result = from_proofs(proofs, *notes)
    result.keys = len(logs.at)
    result.guess = guess
    if result.holds and not any(poll.outcome == "ok" for poll in polls):
        result.holds = None
        result.vacuous = "no poll succeeded"
    elif result.holds and not logs.placed:
        result.holds = None
        result.vacuous = "no record was acknowledged or polled"
    return result


def _offsets(value: Argument, operation: Operation) -> dict[str, int]:
    found = {} if value is None else plain(value)
    if not isinstance(found, dict) or not all(isinstance(offset, int | None) for offset in found.values()):
        raise BadLine(operation.began, f"{operation.f} needs a map from keys to offsets, not {shown(found)}")
    return {key: offset for key, offset in found.items() if offset is not None}


def _server(operation: Operation) -> object:
    """Who answered. Where the history does not say, a process is known to stay with one server."""
    return dict(operation.details).get("node", operation.process)


class _Key:
    """The commits of one key that have begun so far."""

    def __init__(self) -> None:
        self.highest: tuple[int, Operation] | None = None
        self.acknowledged: dict[object, Operation] = {}
        """By server: of the commits that it has acknowledged, the one that began last."""
        self._open: dict[int, int] = {}
        self._unknown: float = inf
        """The lowest offset of a commit that never ends."""
        self._rivals: dict[int, float] = {}
        """By position of a commit: the lowest offset of those that were under way when it began."""
        self._lows: list[tuple[int, int]] = []
        """Position and offset of each commit that no later one is lower than."""

    def begin(self, commit: Operation, offset: int) -> None:
        if self.highest is None or offset > self.highest[0]:
            self.highest = offset, commit
        while self._lows and self._lows[-1][1] >= offset:
            self._lows.pop()
        self._lows.append((commit.began, offset))
        if commit.outcome == "ok":
            self._open[commit.began] = offset
            self._rivals[commit.began] = min(self._unknown, *self._open.values())
        else:
            self._unknown = min(self._unknown, offset)

    def end(self, commit: Operation) -> None:
        del self._open[commit.began]
        if self.acknowledged.setdefault(_server(commit), commit).began < commit.began:
            self.acknowledged[_server(commit)] = commit

    def lowest_since(self, commit: Operation) -> float:
        """The lowest offset of this commit and of all that may have replaced it."""
        return min(self._rivals[commit.began], self._lows[bisect_left(self._lows, (commit.began,))][1])


def wrong_listings(operations: list[Operation], logs: Mapping[str, Sequence[int]], terms: Terms) -> Iterator[Proof]:
    """The listings that are ahead or behind. `logs` has the known offsets of each key, in order. Raises BadLine."""
    relevant = [
        operation for operation in operations if operation.f in (COMMIT, LISTING) and operation.outcome != "fail"
    ]
    marks = [(operation.began, operation) for operation in relevant]
    marks += [(operation.ended or 0, operation) for operation in relevant if operation.outcome == "ok"]
    keys: dict[str, _Key] = {}
    due: dict[int, dict[str, Operation | None]] = {}
    for position, operation in terms.in_time(sorted(marks, key=lambda mark: mark[0])):
        if operation.f == COMMIT:
            for key, offset in _offsets(operation.argument, operation).items():
                if position == operation.began:
                    keys.setdefault(key, _Key()).begin(operation, offset)
                else:
                    keys[key].end(operation)
        elif position == operation.began:
            asked = plain(operation.argument)
            names = map(key_text, asked if isinstance(asked, list) else ())
            due[position] = {key: keys.setdefault(key, _Key()).acknowledged.get(_server(operation)) for key in names}
        else:
            listed = _offsets(operation.result, operation)
            for key, commit in due.pop(operation.began).items():
                yield from _ahead(operation, key, listed.get(key), keys[key], logs.get(key, ()))
                if commit is not None and listed.get(key, -inf) < keys[key].lowest_since(commit):
                    found = f"offset {listed[key]}" if key in listed else "no offset"
                    committed = _offsets(commit.argument, commit)[key]
                    clause = f"a server listed {found} for key {abbreviate(key)} after it had committed {committed}"
                    yield Proof.of("lost-commit", clause, operation, commit)


def _ahead(listing: Operation, key: str, listed: int | None, commits: _Key, log: Sequence[int]) -> Iterator[Proof]:
    highest, *evidence = commits.highest or (-1,)
    place = bisect_right(log, highest)
    if listed is not None and place < len(log) and log[place] < listed:
        committed = f"the highest commit was {highest}" if evidence else "nothing had been committed"
        clause = f"a server listed offset {listed} for key {abbreviate(key)} when {committed}"
        yield Proof.of("uncommitted-offset", f"{clause}, so a consumer would skip {log[place]}", listing, *evidence)
