"""Checks that no consumer group misses an acknowledged record without choosing to.

Kafka allows each such skip, so every finding names a weakness, which a scenario can accept as it can a lost write. A
group has chosen the records before its first offset, and those that it passes with a seek or a commit.

Unlike the package `checks`, it tests no guarantee of the brokers, and so may read the state behind `never-read()`.
"""

from collections.abc import Callable, Iterator, Sequence

from algorithms.machine import counted
from nodes.world import World
from playground.checks import CheckResult, Finding
from playground.system_api import Weakness
from playground.systems.broker.checks.checker import GUARANTEES, SKIPPED_RECORD
from playground.systems.broker.state.deliveries import GroupDeliveries, Skip, SkipKind

GUARANTEE = GUARANTEES[SKIPPED_RECORD]
_EXPLANATIONS = {
    SkipKind.DELETED: ("records are deleted even if a consumer group has not read them", ""),
    SkipKind.RESET: (
        "with auto.offset.reset=latest, a group without a valid offset skips to the end of the log",
        "client.auto_offset_reset=earliest",
    ),
    SkipKind.TRUNCATED: ("a group skips the records that reuse offsets which it read before a truncation", ""),
}
"""By kind of skip: why Kafka allows it, and the setting that prevents it."""


def skipping_weaknesses() -> Iterator[Weakness]:
    """Yield a weakness for each kind of skip. Each explains only the findings that name it."""
    for kind, (explanation, prevention) in _EXPLANATIONS.items():
        yield Weakness((SKIPPED_RECORD,), explanation, prevention, name=kind.value, needs_evidence=True)


class SkippedRecords:
    """The checker of `skipped-record`. It observes nothing itself, because the `deliveries` do that."""

    names = (SKIPPED_RECORD,)
    observe = None

    def __init__(self, deliveries: GroupDeliveries) -> None:
        self._deliveries = deliveries

    def look(self, world: World) -> None:
        """Do nothing, since skips are counted on demand."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        """Return the verdict so far, with one finding for each group, topic and cause. Its total counts records."""
        skips = self._deliveries.unchosen_skips()
        if not skips:
            return (CheckResult(SKIPPED_RECORD, "pass", GUARANTEE),)

        alike: dict[tuple[str, str, str], list[Skip]] = {}
        for skip in skips:
            alike.setdefault((skip.group, skip.record.partition.topic, skip.cause), []).append(skip)
        findings = tuple(map(_finding, alike.values()))
        detail = str(findings[0])
        if len(findings) > 1:
            detail += f" ({len(skips):,} records in total)"
        return (CheckResult(SKIPPED_RECORD, "fail", detail, findings, promise=GUARANTEE, total=len(skips)),)


def _finding(skips: Sequence[Skip]) -> Finding:
    """Describe the records of one topic that a group has skipped for one cause."""
    first = skips[0]
    topic = first.record.partition.topic
    return Finding(
        f'the group "{first.group}" skipped {counted(len(skips), "acknowledged record")} of {topic}',
        at=min((skip.at for skip in skips if skip.at is not None), default=None),
        nodes=(first.member,) if first.member else (),
        cause=first.cause,
        weakness=str(first.kind),
        topic=topic,
        group=first.group,
        records=len(skips),
    )
