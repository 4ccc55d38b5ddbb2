"""Which lines of the event log a person wants to see."""

import re
from collections.abc import Collection, Iterable, Sequence

from playground.cluster.event_log.mentions import names_in_fields, quoted_texts
from playground.cluster.event_log.sentences import is_routine, sentence
from playground.model import LogLine, Sort


class Selection:
    """Lines that match `words`: names of services, names of nodes, and other words, in any case.

    A line must match one word of each of these three kinds that is given, so `raft,n1,n3,leader` selects what
    concerns Raft, one of the two nodes, and a leader. A word with a minus, as in `-commit`, leaves lines out.
    Words are looked for in the sentence, the `text`, the sort and the rule. Violations are always selected.
    """

    def __init__(self, words: Iterable[str], services: Collection[str], nodes: Collection[str]) -> None:
        typed = [word.strip() for word in words if word.strip()]
        given = [word for word in typed if not word.startswith("-")]
        self.unwanted = [word[1:].lower() for word in typed if word.startswith("-") and word != "-"]
        self.services = [word for word in given if word in services]
        self.nodes = [re.compile(rf"\b{re.escape(word)}\b") for word in given if word in nodes]
        self._node_names = {word for word in given if word in nodes}
        self.others = [word.lower() for word in given if word not in services and word not in nodes]

    def __call__(self, line: LogLine) -> bool:
        return line.sort is Sort.WRONG or (self._is_of(line) and self._says(line))

    def hides(self, line: LogLine) -> bool:
        """Whether a selected line is routine that nobody has asked for. A search for words finds routine too."""
        return not self.others and is_routine(line)

    def _is_of(self, line: LogLine) -> bool:
        """Whether it concerns the services and nodes. What happens to a node concerns all its services."""
        if self.services and line.service and line.service not in self.services:
            return False
        if not self._node_names:
            return True
        # A search of our own sentences would find a node called `a` or `leader` in nearly all of them.
        if self._node_names & names_in_fields(line):
            return True
        return any(pattern.search(text) for text in quoted_texts(line) for pattern in self.nodes)

    def _says(self, line: LogLine) -> bool:
        if not self.others and not self.unwanted:
            return True
        text = f"{line.sort.value} {line.text} {sentence(line)} {line.source} {line.rule}".lower()
        if any(word in text for word in self.unwanted):
            return False
        return not self.others or any(word in text for word in self.others)


def around(lines: Sequence[LogLine], at: int, time: int) -> list[LogLine]:
    """The lines up to `time` before and after the instant `at` (microseconds)."""
    return [line for line in lines if abs(line.at - at) <= time]
