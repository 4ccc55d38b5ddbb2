"""The event log as text for people, and as JSON lines for programs."""

from collections.abc import Iterable, Iterator

import msgspec

from algorithms.machine import Record
from playground.cluster.event_log.log import merged
from playground.cluster.event_log.sentences import reason_for_all_attempts, repeats, sentence
from playground.io import visible, visible_sentence
from playground.model import LogLine, Sort

TIME_WIDTH = 11
"""The columns of an event's time. Two spaces and its sentence follow."""


class Event(Record, frozen=True, omit_defaults=True):
    """An event for programs. `at` is virtual time in microseconds, `why` the paper's section or the command.

    Programs match a note by its `rule`, because `what` is its `sentence` without the subject, and may be reworded.
    Events without a rule, such as faults, have a short fixed text in `what`.
    """

    at: int
    nodes: tuple[str, ...]
    service: str
    sort: str
    what: str
    why: str
    rule: str
    messages: tuple[int, ...]
    sentence: str = ""


def event(line: LogLine) -> Event:
    """The line as a value for programs."""
    nodes = tuple(line.node.split())
    sort = line.sort.value
    said = sentence(line)
    return Event(line.at, nodes, line.service, sort, line.text, line.source, line.rule, line.messages, said)


def json_lines(lines: Iterable[LogLine]) -> bytes:
    """One JSON object for each line."""
    objects = (msgspec.json.encode(msgspec.structs.asdict(event(line))) for line in lines)
    return b"".join(payload + b"\n" for payload in objects)


def text_lines(lines: Iterable[LogLine], services: int = 1, rules: bool = True) -> Iterator[str]:
    """A sentence for each event; nodes that say the same share one.

    Of several services each line names its own. Without `rules` it has the section, but neither the id of the rule
    nor the numbers of the messages.
    """
    return _with_author(_text(line, services > 1, rules) for line in merged(lines))


def _with_author(texts: Iterator[str]) -> Iterator[str]:
    """The first line that cites the dissertation says whose it is."""
    for text in texts:
        yield text.replace("[dissertation ", "[Ongaro's dissertation ")
        if "[dissertation " in text:
            yield from texts


def _text(line: LogLine, named: bool, rules: bool) -> str:
    service = f"{line.service}: " if named and line.service else ""
    reasons = ", ".join(filter(None, (line.brief_source or line.source, line.rule if rules else "")))
    why = f"  [{visible(reasons)}]" if reasons else ""
    numbers = "".join(f"  #{number}" for number in line.messages) if rules else ""
    mark = "✗ " if line.sort is Sort.WRONG else ""
    said = visible_sentence(reason_for_all_attempts(sentence(line)))
    when = line.when or f"{line.at / 1e6:.6f}"
    return f"{when:>{TIME_WIDTH}}  {mark}{service}{said}{repeats(line)}{why}{numbers}"
