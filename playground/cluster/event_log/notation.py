"""Explains the notations that a text uses, such as the ballot `2.n1`, each with the text's own first example."""

import re
from collections.abc import Iterable, Iterator

_BALLOT = re.compile(r"\bballot ((\d+)\.([A-Za-z]\w*))")
_ZXID = re.compile(r"\b0x([0-9a-f]+)_([0-9a-f]{8})\b")
_SECTION = re.compile(r"\[Raft (\d[\d.]*)")
_VALUE = re.compile(r'(?:(?<!id )"|\bvalue |\brecord )((c\d+)(?:\.(\d+))?\.(\d+))(?=\.*[" ])')
"""What a workload writes: the client, its boot number unless that is 1, and the number of the request."""


class Notations:
    """Explains each notation once, for a text that is printed piece by piece."""

    def __init__(self) -> None:
        self._explained: set[re.Pattern[str]] = set()

    def new_in(self, lines: Iterable[str]) -> list[str]:
        """A clause for each notation that occurs in these lines and in no earlier ones."""
        new = {kind: clause for kind, clause in _clauses("\n".join(lines)) if kind not in self._explained}
        self._explained.update(new)
        return list(new.values())


def _clauses(text: str) -> Iterator[tuple[re.Pattern[str], str]]:
    if found := _VALUE.search(text):
        value, client, boot, request = found.groups()
        after = f" after boot number {boot}" if boot else ""
        yield _VALUE, f"{value} is the value that client {client} wrote in its request number {request}{after}"
    if found := _BALLOT.search(text):
        yield _BALLOT, f"ballot {found[1]} means round {found[2]}, started by {found[3]}"
    if found := _SECTION.search(text):
        yield _SECTION, f"[Raft {found[1]}] cites section {found[1]} of the Raft paper"
    if found := _ZXID.search(text):
        yield _ZXID, f"the zxid {found[0]} means transaction {int(found[2], 16)} of epoch {int(found[1], 16)}"
