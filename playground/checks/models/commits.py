"""The committed offsets of Maelstrom's workload kafka: what `list_committed_offsets` may return.

The workload promises little. A server may keep the latest commit or the highest, and servers may lag behind each other.
So two things are held against a listing: a consumer that resumed there would skip a record that nobody has committed,
or the server has forgotten a commit that it acknowledged itself.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping, Sequence
from math import inf

from playground.checks.drawing import Proof, short
from playground.checks.histories.edn import key_text
from playground.checks.histories.history import Argument, Operation
from playground.checks.histories.values import BadLine, plain, shown
from playground.checks.history_result import Terms

COMMIT, LISTING = "commit_offsets", "list_committed_offsets"


def _offsets(value: Argument, operation: Operation) -> dict[str, int]:
    found = {} if value is None else plain(value)
    if not isinstance(found, dict) or not all(isinstance(each, int | None) for each in found.values()):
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
    relevant = [each for each in operations if each.f in (COMMIT, LISTING) and each.outcome != "fail"]
    marks = [(each.began, each) for each in relevant]
    marks += [(each.ended or 0, each) for each in relevant if each.outcome == "ok"]
    keys: dict[str, _Key] = {}
    due: dict[int, dict[str, Operation | None]] = {}
    for position, each in terms.in_time(sorted(marks, key=lambda mark: mark[0])):
        if each.f == COMMIT:
            for key, offset in _offsets(each.argument, each).items():
                if position == each.began:
                    keys.setdefault(key, _Key()).begin(each, offset)
                else:
                    keys[key].end(each)
        elif position == each.began:
            asked = plain(each.argument)
            names = map(key_text, asked if isinstance(asked, list) else ())
            due[position] = {key: keys.setdefault(key, _Key()).acknowledged.get(_server(each)) for key in names}
        else:
            listed = _offsets(each.result, each)
            for key, commit in due.pop(each.began).items():
                yield from _ahead(each, key, listed.get(key), keys[key], logs.get(key, ()))
                if commit is not None and listed.get(key, -inf) < keys[key].lowest_since(commit):
                    found = f"offset {listed[key]}" if key in listed else "no offset"
                    committed = _offsets(commit.argument, commit)[key]
                    clause = f"a server listed {found} for key {short(key)} after it had committed {committed}"
                    yield Proof.of("lost-commit", clause, each, commit)


def _ahead(listing: Operation, key: str, listed: int | None, commits: _Key, log: Sequence[int]) -> Iterator[Proof]:
    highest, *evidence = commits.highest or (-1,)
    place = bisect_right(log, highest)
    if listed is not None and place < len(log) and log[place] < listed:
        committed = f"the highest commit was {highest}" if evidence else "nothing had been committed"
        clause = f"a server listed offset {listed} for key {short(key)} when {committed}"
        yield Proof.of("uncommitted-offset", f"{clause}, so a consumer would skip {log[place]}", listing, *evidence)
