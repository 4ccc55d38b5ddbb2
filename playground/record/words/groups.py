"""Names a consumer group, and words its partitions' pauses, for every view. Times are microseconds."""

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import accumulate

from playground.health import LaneState, Pause
from playground.io import visible
from playground.record.incidents.group_record import unread_times
from playground.text import at_least, lasting

SIMILAR = 0.9
"""Pauses share one duration if the shortest is at least this fraction of the longest."""


def unread_phrases(
    pauses: Sequence[Pause], total: int, verb: str = "", *, with_noun: bool = True, marks_sums: bool = False
) -> list[str]:
    """Describe the pauses of `total` partitions, as in "all 6 partitions unread for 772 ms"; empty without any.

    Partitions that paused less than half as long, or only briefly for their owner's listener, get a second phrase.
    `verb` is "are" or "were", if one is wanted. With `marks_sums`, a time that adds up several pauses is "in total".
    """
    times = unread_times(pauses)
    if not times:
        return []
    longest = max(times.values())
    released = {pause.partition for pause in pauses if pause.state is not LaneState.BLOCKED}
    long = {}
    for partition, time in times.items():
        least_share = 0.5 if partition in released else SIMILAR
        if time >= least_share * longest:
            long[partition] = time
    short = {partition: time for partition, time in times.items() if partition not in long}
    unended = {pause.partition for pause in pauses if not pause.successor}

    subject = f"{len(long):,} of {total:,}"
    if 1 < total == len(long):
        subject = "both" if total == 2 else f"all {total:,}"
    if with_noun:
        subject += " partition" if total == 1 else " partitions"
    if verb:
        subject += f" {_singular(verb) if len(long) == 1 else verb}"
    at_once = _most_at_once([pause for pause in pauses if pause.partition in long])
    in_turn = f" ({at_once:,} at a time)" if at_once < len(long) else ""
    summed = _paused_repeatedly(pauses) if marks_sums else set()
    phrases = [f"{subject} unread {unread_duration(long, unended, summed)}{in_turn}"]
    if short:
        phrases.append(f"{len(short):,} more {unread_duration(short, unended, summed)}")
    return phrases


def _paused_repeatedly(pauses: Sequence[Pause]) -> set[str]:
    counts = Counter(pause.partition for pause in pauses if pause.length)
    return {partition for partition, count in counts.items() if count > 1}


def _most_at_once(pauses: Sequence[Pause]) -> int:
    """Count the most pauses that overlap."""
    changes = sorted(change for pause in pauses for change in ((pause.since, 1), (pause.until, -1)))
    return max(accumulate(step for _, step in changes))


def _singular(verb: str) -> str:
    return "is" if verb == "are" else "was"


def unread_duration(times: dict[str, int], unended: set[str], summed: Collection[str] = ()) -> str:
    """Format the unread `times` of partitions, as in "for up to 2 s". The `summed` ones have paused several times."""
    longest = max(times.values())
    in_total = " in total" if any(partition in summed for partition in times) else ""
    if min(times.values()) < SIMILAR * longest:
        return f"for up to {lasting(longest)}{in_total}{' so far' if unended.intersection(times) else ''}"
    if unended.intersection(times):
        return f"for at least {at_least(min(times.values()))}{in_total}"
    return f"for {lasting(longest)}{in_total}"


def group_title(group: str) -> str:
    """Name a group within a sentence."""
    return f'the group "{visible(group)}"'
