"""The events that explain a violation: a few out of thousands."""

import re
from collections.abc import Callable, Iterable, Sequence

from msgspec.structs import replace

from playground.checks import Finding
from playground.cluster.event_log.log import merged
from playground.cluster.event_log.sentences import sentence
from playground.model import LogLine, Sort

LAST = 20
"""How many events a report shows for the first violation."""

EVIDENCE = 5
"""The most events that support a finding."""

AT_START_UP = "at start-up"

ROUTINE = (Sort.COMMIT, Sort.CLIENT, Sort.LOST)
"""Events that happen all the time, and seldom explain a failure."""

FAULTS = (Sort.DOWN, Sort.UP, Sort.TROUBLE, Sort.HEALED)

NAME = re.compile(r"[A-Za-z_][\w./-]*\d")
"""A name with a number, such as a node, a key or a partition, in the sentence of a finding."""


def events_before(
    lines: Iterable[LogLine], finding: Finding, service: str = "", limit: int = LAST
) -> Sequence[LogLine]:
    """The last `limit` events before the finding, without routine and without other services than `service`.

    Up to half of them are faults, however long ago, because most failures begin with one. A quarter is for events about
    what the finding names. Of routine only the last commit is shown: what was committed must not be lost.

    Where the violation only begins at its time, half of the events are the first ones after it. If it has no time, they
    are the last ones before the run was checked.
    """
    story = _of_story(lines, finding.at or 0)
    at = story[-1].at if finding.at is None and story else finding.at or 0
    told = merged(line for line in story if not service or line.service in ("", service))
    before = [line for line in reversed(told) if line.at <= at]
    commit = next((line for line in before if line.sort is Sort.COMMIT), None)
    before = [line for line in before if line.sort not in ROUTINE or line is commit]
    names = [
        re.compile(rf"(?<![\w-]){re.escape(name)}(?!\w)") for name in dict.fromkeys(NAME.findall(finding.sentence))
    ]
    if not finding.lasting:
        return _with_start_up(_chosen(before, names, limit))
    after = [line for line in told if line.at > at and line.sort not in ROUTINE]
    return _with_start_up([*_chosen(before, names, limit // 2), *_chosen(after, names, limit - limit // 2)])


def _with_start_up(lines: Iterable[LogLine]) -> list[LogLine]:
    """A cluster with a head start boots before time 0. No step and no strip of a report has such a time."""
    return [replace(line, when=AT_START_UP) if line.at < 0 else line for line in lines]


def _of_story(lines: Iterable[LogLine], at: int) -> Sequence[LogLine]:
    """The lines before the last `calm`, with which a run ends all faults to be checked; all, if that is before `at`."""
    lines = tuple(lines)
    calm = next((line for line in reversed(lines) if line.source == "calm"), None)
    return lines if calm is None or calm.at < at else lines[: lines.index(calm)]


def _chosen(lines: Sequence[LogLine], names: Sequence[re.Pattern[str]], limit: int) -> list[LogLine]:
    """`limit` of the lines, of which the first count most, in the order of time."""

    def is_named(line: LogLine) -> bool:
        if _is_fault(line):
            return False
        return any(name.search(line.text) or name.search(sentence(line)) for name in names)

    shares: tuple[tuple[int, Callable[[LogLine], bool]], ...] = (
        (limit // 2, _is_fault),
        (limit // 4, is_named),
        (limit, lambda line: not _is_fault(line)),
    )
    chosen: dict[int, LogLine] = {}
    for share, wanted in shares:
        fitting = [line for line in lines if line.number not in chosen and wanted(line)]
        chosen |= {line.number: line for line in fitting[: min(share, limit - len(chosen))]}
    return sorted(chosen.values(), key=_number)


def _is_fault(line: LogLine) -> bool:
    return line.sort in FAULTS and not line.service


def _number(line: LogLine) -> int:
    return line.number


def evidence(
    lines: Iterable[LogLine], finding: Finding, service: str, clients: Sequence[str] = ()
) -> Sequence[LogLine]:
    """The few events on the finding's servers that explain it; for a finding without servers, on any node."""
    servers = [node for node in finding.nodes if node not in clients]
    own = [line for line in lines if not servers or not line.node or line.node in servers]
    return events_before(own, finding, service, EVIDENCE) if finding.at is not None else ()
