"""What runs have tried, and what their checks have seen work. A pass means no more than that.

A check returns its part in `CheckResult.seen`. The parts of all checks and all runs are added up with `plus`, and
`decision.decide` turns the sum into a verdict.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Record, counted

# The kinds of `Seen` that every way of testing shares.
REQUEST = "request"
LEADER = "leader"
PEER_MESSAGE = "peer-message"

SEEN_LABELS = {
    "checks of progress": "progress checks",
    "comparisons of stores": "store comparisons",
    "signs of progress": "progress signals",
    "lines taken for a holder's heartbeat": "lock holder heartbeats",
    "messages between servers": "messages delivered between servers",
}
"""Display labels for some `Seen` names. The names themselves appear in JSON and must not change."""

MOST_REMARKS = 5
"""Of one sum. A program can make up new ones without end."""

MOST_UNUSED_FAULTS = 3
"""A brief report names at most this many kinds of fault that were never injected."""


class Remark(Record, frozen=True):
    """A fact for the reader, and what to do about it. Both are clauses without a full stop.

    Code tells remarks apart by their `kind`, such as `no-handler`.
    """

    kind: str
    fact: str
    advice: str = ""
    ends_with_command: bool = False
    """Whether the advice ends with something to copy, which a full stop would spoil."""

    @property
    def sentence(self) -> str:
        """Both clauses. A name such as `n1` or `on_read` keeps its spelling."""
        text = f"{self.fact}; {self.advice}" if self.advice else self.fact
        if text.partition(" ")[0].isalpha():
            text = text[0].upper() + text[1:]
        return text if self.ends_with_command else f"{text}."

    def facts(self) -> dict[str, str]:
        """For JSON."""
        return {"kind": self.kind, "fact": self.fact, "advice": self.advice}


class Seen(Record, frozen=True):
    """How often a check has seen one thing work, such as a write that was answered."""

    kind: str
    name: str
    """What a report puts before the count: the type of a request, or a plural such as `terms with a leader`."""
    times: int
    tried: int = 0
    """How often it was attempted; 0 if attempts are not counted."""
    if_never: Remark | None = None
    """Set if a pass needs it to have worked at least once, in any of the runs."""

    def __str__(self) -> str:
        attempts = f" of {self.tried:,}" if self.tried else ""
        return f"{SEEN_LABELS.get(self.name, self.name)} ({self.times:,}{attempts})"


def answered(request: str, succeeded: int, made: int) -> Seen:
    """The requests of one type. A refusal that the workload's model explains, such as a missing key, is a success."""
    advice = f"check that your code responds to {request} with the type {request}_ok"
    return Seen(REQUEST, request, succeeded, made, Remark("unanswered", f"no {request} ever succeeded", advice))


NO_LEADER = Remark("no-leader", "no server ever became leader", "check that elections start and votes are counted")


def leaders(terms: int, is_needed: bool = False) -> Seen:
    """The terms that had a leader."""
    return Seen(LEADER, "terms with a leader", terms, if_never=NO_LEADER if is_needed else None)


def heard(arrived: int, sent: int, is_needed: bool = False) -> Seen:
    """The messages between the user's servers. If any was sent, some must have arrived."""
    if sent:
        never = Remark("unheard", "no message between servers was ever received", "compare their addresses and ports")
    else:
        never = Remark("apart", "the servers never sent each other a message", "check each server's list of peers")
    return Seen(PEER_MESSAGE, "messages between servers", arrived, sent, never if sent or is_needed else None)


class Evidence(Record, frozen=True):
    """The evidence of one check, of one run, or of many."""

    faults: tuple[tuple[str, int], ...] = ()
    """Each kind that the cluster could have had, and how often it was injected."""
    requests: int = 0
    succeeded: int = 0
    wants_faults: bool = False
    """Whether random faults were asked for."""
    wants_work: bool = False
    """Whether there were clients that should make requests."""
    which: str = ""
    """The words that say which requests were counted."""
    seen: tuple[Seen, ...] = ()
    runs: int = 0
    broken_off: int = 0
    """The runs that were given up before their end, and so were not checked."""
    steps: int = 0
    """The steps of the schedule search."""
    doubts: tuple[Remark, ...] = ()
    """Each forbids a pass, whatever the other runs have seen: for example, a failure that did not repeat."""
    remarks: tuple[Remark, ...] = ()
    """These are shown and decide nothing: for example, a thread of a library that has died."""
    saves: int = 0
    """How often a user's server has saved state, which shows that it is built for restarts."""
    pending: int = 0
    """The requests that had no known outcome when the counting ended."""
    wants_property: bool = False
    """Whether a pass needs a property of the user's programs, because a deadlocked program does not crash either."""
    has_property: bool = False
    """Whether something other than the absence of crashes was required of those programs, or they all exited."""

    def plus(self, other: Evidence) -> Evidence:
        faults = Counter(dict(self.faults))
        faults.update(dict(other.faults))
        return Evidence(
            faults=tuple(faults.items()),
            requests=self.requests + other.requests,
            succeeded=self.succeeded + other.succeeded,
            wants_faults=self.wants_faults or other.wants_faults,
            wants_work=self.wants_work or other.wants_work,
            which=self.which or other.which,
            seen=_added((*self.seen, *other.seen)),
            runs=self.runs + other.runs,
            broken_off=self.broken_off + other.broken_off,
            steps=self.steps + other.steps,
            doubts=_first_of_each_kind((*self.doubts, *other.doubts)),
            remarks=_first_of_each_kind((*self.remarks, *other.remarks)),
            saves=self.saves + other.saves,
            pending=self.pending + other.pending,
            wants_property=self.wants_property or other.wants_property,
            has_property=self.has_property or other.has_property,
        )

    def without_needs(self) -> Evidence:
        """For a scenario that means to serve nothing. Doubts still count."""
        seen = tuple(replace(part, if_never=None) for part in self.seen)
        return replace(self, seen=seen, wants_faults=False, wants_work=False, wants_property=False)

    @property
    def injected(self) -> Mapping[str, int]:
        """The most frequent kind comes first."""
        return {kind: times for kind, times in Counter(dict(self.faults)).most_common() if times}

    @property
    def never(self) -> list[str]:
        return [kind for kind, times in self.faults if not times]

    def fault_lines(self, is_brief: bool = False) -> list[str]:
        """Report the kinds of fault that were injected, and the others. A brief report only counts many others."""
        if not self.injected:
            return ["faults injected: none"]
        counts = ", ".join(f"{kind} ({times:,})" for kind, times in self.injected.items())
        lines = [f"faults injected: {counts}"]
        if is_brief and len(self.never) > MOST_UNUSED_FAULTS:
            lines.append(f"never injected: {len(self.never)} other fault types (use -v to list them)")
        elif self.never:
            lines.append(f"never injected: {', '.join(self.never)}")
        return lines

    def lines(self, is_brief: bool = False) -> list[str]:
        """For a report."""
        lines = [*self.fault_lines(is_brief), *self.work_lines(), *self.seen_lines()]
        return [*lines, *(remark.sentence for remark in self.remarks)]

    def work_lines(self) -> list[str]:
        work = f"workload: {self.succeeded:,} of {counted(self.requests, 'request')} succeeded{self.which}"
        if self.pending:
            work += f" ({self.pending:,} pending or unknown)"
        return [work] if self.requests or self.wants_work else []

    def seen_lines(self) -> list[str]:
        """A line for the requests by type, and one for everything else that has worked."""
        requests = [str(seen) for seen in self.seen if seen.kind == REQUEST]
        others = [str(seen) for seen in self.seen if seen.kind != REQUEST and seen.times]
        return [
            f"{label}: {', '.join(parts)}"
            for label, parts in (("successful requests", requests), ("observed", others))
            if parts
        ]

    def facts(self) -> dict[str, Any]:
        """For JSON."""
        return {
            "faults": self.injected,
            "never": self.never,
            "requests": self.requests,
            "succeeded": self.succeeded,
            "seen": [
                {"kind": seen.kind, "name": seen.name, "times": seen.times, "of": seen.tried} for seen in self.seen
            ],
            "remarks": [remark.facts() for remark in self.remarks],
        }


def _added(parts: Iterable[Seen]) -> tuple[Seen, ...]:
    sums: dict[tuple[str, str], Seen] = {}
    for part in parts:
        if before := sums.get((part.kind, part.name)):
            part = replace(
                before,
                times=before.times + part.times,
                tried=before.tried + part.tried,
                if_never=before.if_never or part.if_never,
            )
        sums[part.kind, part.name] = part
    return tuple(sums.values())


def _first_of_each_kind(remarks: Iterable[Remark]) -> tuple[Remark, ...]:
    """A thousand runs with the same trouble differ only in their numbers."""
    by_kind: dict[str, Remark] = {}
    for remark in remarks:
        by_kind.setdefault(remark.kind, remark)
    return tuple(by_kind.values())[:MOST_REMARKS]
