"""Collects what the checks of one checker find. The first findings of each check are kept, the others only counted."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from playground.checks.verdict import MAX_FINDINGS, CheckResult, Finding, Lead, in_total

if TYPE_CHECKING:  # `playground check` starts faster without the simulator.
    from nodes.world import World


class Excuse(NamedTuple):
    """The evidence that a documented weakness has caused a violation. `Finding` explains the fields."""

    weakness: str
    cause: str
    leads: tuple[Lead, ...]


class FailedCheck(str):
    """The sentence with which a watcher reports a violation. A recording stores the `result` behind it."""

    result: CheckResult

    @classmethod
    def of(cls, result: CheckResult, violation: object) -> FailedCheck:
        """Create the sentence from the check's name and the text of the `violation`."""
        sentence = cls(f"{result.name}: {violation}")
        sentence.result = result
        return sentence


class Findings:
    """A collection of violations (findings), grouped by check. If it has a `world`, a finding without a timestamp gets
    the current simulated time.
    """

    def __init__(self, world: World | None = None) -> None:
        self._world = world
        self._found: dict[str, list[Finding]] = {}
        self._count: dict[str, int] = {}
        self._began_at: dict[str, list[int]] = {}
        self._first_in_topic: dict[str, dict[tuple[str, str], Finding]] = {}
        """By check, and by topic and weakness: the first finding, even if it came too late for `_found`."""

    def add(
        self,
        check: str,
        sentence: str,
        nodes: tuple[str, ...] = (),
        cause: str = "",
        at: int | None = None,
        lasting: bool = False,
        leads: tuple[Lead, ...] = (),
        which: str = "",
        is_minor: bool = False,
        exception: str = "",
        missed: tuple[str, ...] = (),
        is_deadlock: bool = False,
        is_survived: bool = False,
        excuse: Excuse | None = None,
        topic: str = "",
    ) -> None:
        """Add a finding. Its sentence need not repeat the time; `Finding` explains the other fields.

        Findings without an `excuse` come first, so that any number of excused ones cannot hide a bug. For the
        same reason, each topic keeps a finding: a weakness may explain those of one topic and not those of another.
        """
        self._count[check] = self._count.get(check, 0) + 1
        if lasting and at is not None:
            self._began_at.setdefault(check, []).append(at)
        kept = self._found.setdefault(check, [])
        place = len(kept) if excuse else sum(not finding.weakness for finding in kept)
        first_in_topic = self._first_in_topic.setdefault(check, {})
        kind = topic, excuse.weakness if excuse else ""
        is_first_in_topic = bool(topic) and kind not in first_in_topic
        if place >= MAX_FINDINGS and not is_first_in_topic:
            return
        if at is None and self._world is not None:
            at = self._world.now
        details = leads, which, is_minor, exception, missed, is_deadlock, is_survived
        finding = Finding(sentence, at, nodes, cause, lasting, (), *details, topic=topic)
        if excuse:
            finding = replace(finding, weakness=excuse.weakness, cause=excuse.cause, leads=excuse.leads)
        if is_first_in_topic:
            first_in_topic[kind] = finding
        kept.insert(place, finding)
        del kept[MAX_FINDINGS:]

    def count(self, check: str) -> int:
        """The number of findings, including those that were not kept."""
        return self._count.get(check, 0)

    def sentences(self) -> tuple[str, ...]:
        """The first finding of each check."""
        return tuple(FailedCheck.of(self.result(check, ""), kept[0]) for check, kept in self._found.items())

    def result(self, check: str, fine: str) -> CheckResult:
        """The verdict; `fine` is its text if there are no findings."""
        count = self.count(check)
        if not count:
            return CheckResult(check, "pass", fine)
        kept = self._found[check]
        detail = f"{kept[0]}{in_total(count)}"
        later = [finding for finding in self._first_in_topic[check].values() if finding not in kept]
        began_at = tuple(self._began_at.get(check, ()))
        return CheckResult(check, "fail", detail, (*kept, *later), promise=fine, total=count, began_at=began_at)
