"""The figures of a service in words: the same sentences wherever they are shown."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.figures.diagnosis import NEARLY_ALL
from playground.figures.measures import written
from playground.figures.record import Outage, ServiceFigures
from playground.io.escaping import brief, visible
from playground.status.backlog import LONG_UNREAD, NEVER_READ, READ_TWICE, Unread
from playground.status.phases import SHORTEST
from playground.status.stoppage import Stoppage, Work
from playground.status.words import lasting, listed

LONGEST_ERROR = 100
MOST_CAUSES = 2
MOST_STOPPAGES = 3


def extent_of(outage: Outage, noun: str) -> str:
    """What was down, as in `4 of 6 partitions` or `writes only`; empty if all was. `noun` is that of a shard."""
    shards = f"{len(outage.shards):,} of {counted(outage.shard_count, noun)}" if outage.shards else ""
    if outage.only:
        return f"{outage.only} to {shards}" if shards else f"{outage.only} only"
    return shards


def what_is_down(outage: Outage, noun: str) -> str:
    """`4 of 6 partitions down`, `writes down`, or just `down`."""
    return f"{extent_of(outage, noun).removesuffix(' only')} down".lstrip()


def what_stopped(stoppage: Stoppage, noun: str) -> str:
    """`writes`, `writes to 4 of 6 partitions`, or `commits of the group "billing"`. `noun` is that of a shard."""
    if stoppage.group:
        return f'{stoppage.work} of the group "{visible(stoppage.group)}"'
    if not stoppage.shards:
        return str(stoppage.work)
    shards = f"{len(stoppage.shards):,} of {counted(stoppage.shard_count, noun)}"
    return f"{stoppage.work} {'from' if stoppage.work is Work.READS else 'to'} {shards}"


# ---------------------------------------------------------------- sentences


def sentences_of(service: str, figures: ServiceFigures, *, is_brief: bool = False) -> Iterator[str]:
    """What a service that has suffered went through, and why. Clients and consumers that fared worse follow.

    A brief account leaves out the troubles that have ended and only add to the main outage.
    """
    yield from (trouble.sentence for trouble in troubles(service, figures, is_brief=is_brief))
    for stoppage in untold_stoppages(figures):
        if is_brief and figures.outage and stoppage not in figures.stayed_down:
            continue
        yield of_stoppage(service, stoppage, figures)
    yield from of_lag(service, figures)
    yield from of_held_back(service, figures)
    for kind in (NEVER_READ, READ_TWICE):
        yield from of_misread(service, figures, kind)


class Trouble(NamedTuple):
    """A sentence on requests, and the outage that it tells of, if it does."""

    sentence: str
    outage: Outage | None = None


def of_requests(service: str, figures: ServiceFigures) -> Iterator[str]:
    """The sentences of its `troubles`."""
    return (trouble.sentence for trouble in troubles(service, figures))


def troubles(service: str, figures: ServiceFigures, *, is_brief: bool = False) -> Iterator[Trouble]:
    """Its outages, its slow and failed requests, and then the clients that fared worse than the others."""
    outages = sorted(filter(None, (figures.outage, figures.wider_outage)), key=lambda one: one.since)
    for _, alike in groupby(outages, _causes):
        first, *later = alike
        times = [f"{what_is_down(first, figures.shard_noun)} {_time_of(first)}"]
        times += (f"{extent_of(each, figures.shard_noun) or 'all'} {_time_of(each)}" for each in later)
        longest = max((first, *later), key=lambda one: one.length)
        yield Trouble(f"{service}: {', and '.join(times)}{_because(_causes(first), figures)}", longest)
    told = {_causes(outage) for outage in outages}
    for outage in figures.further_outages:
        if is_brief and not outage.is_open:
            continue
        why = ", for the same reason." if _causes(outage) in told else _because(_causes(outage), figures)
        sentence = f"{service}: also {what_is_down(outage, figures.shard_noun)} {_time_of(outage)}{why}"
        yield Trouble(sentence, outage)
        told = {_causes(outage)}
    has_waited_long = figures.why_slow and (figures.longest_wait or 0) >= SECOND
    is_troubled = figures.failed or figures.waiting or (figures.slow and (figures.hindrance or has_waited_long))
    is_long_hindered = figures.hindered_for >= max(SECOND, 2 * (figures.total_outage or 0))
    if is_troubled and not outages and not figures.cut_off:
        yield Trouble(f"{service}: no outage, but {_setbacks(figures)}")
    elif figures.why_failed and figures.why_failed not in _told_causes(figures):
        if not is_brief:
            yield Trouble(f"{service}: also, {_setbacks(figures)}")
    elif figures.slow + figures.waiting and outages and is_long_hindered:
        yield Trouble(f"{service}: also, {_late(figures)}{_because(figures.hindrance, figures)}")
    for client, own in figures.cut_off.items():
        extent = extent_of(own, figures.shard_noun)
        what = f"unserved ({extent})" if extent else "unserved"
        yield Trouble(f"{service}: {client} {what} {_time_of(own)}{_because(_causes(own), figures)}", own)


def _told_causes(figures: ServiceFigures) -> set[str]:
    outages = (*figures.told_outages, *figures.cut_off.values())
    return {outage.cause for outage in outages} | {phase.cause for outage in outages for phase in outage.phases}


def _setbacks(figures: ServiceFigures) -> str:
    """The failed and the slow requests, apart if their causes differ."""
    why_slow = figures.why_slow or figures.hindrance
    if not figures.failed:
        return _troubled(figures) + _because(why_slow, figures)
    if why_slow in ("", figures.why_failed) or not figures.slow + figures.waiting:
        return _troubled(figures) + _because(figures.why_failed, figures)
    failed = f"{counted(figures.failed, 'request')} failed{_because(figures.why_failed, figures)}"
    return f"{failed} Also, {_late(figures)}: {visible(why_slow)}."


def untold_stoppages(figures: ServiceFigures) -> list[Stoppage]:
    """The few longest that no timeout ends and no other sentence tells of, with those that stayed first."""
    ended = sorted(figures.came_back, key=lambda stoppage: -stoppage.length)
    long = (each for each in (*figures.stayed_down, *ended) if each.lack and each.length >= SHORTEST)
    told = {group.held_back.cause for group in figures.groups.values() if group.held_back}
    return [each for each in long if each.cause not in told and not is_told_as_outage(each, figures)][:MOST_STOPPAGES]


def is_told_as_outage(stoppage: Stoppage, figures: ServiceFigures) -> bool:
    """Whether requests have met it for nearly all of its time, and up to the last step if it stayed."""
    if stoppage.work not in (Work.WRITES, Work.READS):
        return False
    outages = (each for each in figures.told_outages if each.is_open or stoppage not in figures.stayed_down)
    return any(each.overlap(stoppage.since, stoppage.until) >= NEARLY_ALL * stoppage.length for each in outages)


def of_stoppage(service: str, stoppage: Stoppage, figures: ServiceFigures) -> str:
    """What the servers could not do, when, and why."""
    what = f"no {what_stopped(stoppage, figures.shard_noun)}"
    if stoppage.work is Work.COMMITS:
        what = f'the group "{visible(stoppage.group)}" cannot commit or rebalance'
    elif stoppage.shards and figures.shard_noun == "partition":  # The name of a ring's range tells a reader nothing.
        what += f" ({visible(listed(stoppage.shards))})"
    until = "on" if stoppage in figures.stayed_down else f"for {lasting(stoppage.length)}"
    return f"{service}: {what} from {_instant(stoppage.since)} {until}: {visible(stoppage.cause)}."


def of_stayed_down(service: str, figures: ServiceFigures) -> Iterator[str]:
    """All that was down at the last step."""
    return (of_stoppage(service, stoppage, figures) for stoppage in figures.stayed_down)


def of_held_back(service: str, figures: ServiceFigures) -> Iterator[str]:
    """For each group: the longest time in which acknowledged records were not readable."""
    for name, group in figures.groups.items():
        if wait := group.held_back:
            what = f'acknowledged records of {visible(wait.shard)} are held back from the group "{visible(name)}"'
            why = f": {visible(wait.cause)}." if wait.cause else "."
            yield f"{service}: {what} {_time_of(wait)}{why}"


def of_lag(service: str, figures: ServiceFigures) -> Iterator[str]:
    """The group that was furthest behind, unless an outage explains that."""
    if (unread := figures.unread) and _is_news(unread, figures.outage):
        yield of_unread(service, unread, figures)


def of_unread(service: str, unread: Unread, figures: ServiceFigures) -> str:
    """The time around this wait in which its group was behind."""
    behind = figures.groups[unread.group].behind or unread
    longest = written("unread_for", unread.length, "unread_for" in figures.at_least)
    until = f"on, by {longest}" if behind.is_open else f"to {_instant(behind.until)}, by up to {longest}"
    why = f": {visible(_causes(behind))}." if behind.cause else "."
    return f'{service}: the group "{visible(unread.group)}" is behind from {_instant(behind.since)} {until}{why}'


def of_misread(service: str, figures: ServiceFigures, kind: str) -> Iterator[str]:
    """For each group: the records that it never gets, or that it gets twice, with the commonest causes."""
    misread = [each for each in figures.misread if each.kind == kind]
    for group in dict.fromkeys(each.group for each in misread):
        own = [each for each in misread if each.group == group]
        records = counted(sum(each.count for each in own), "record")
        what = f"never gets {records}" if kind == NEVER_READ else f"gets {records} twice"
        causes = [f"{each.count:,} because {each.cause}" for each in own[:MOST_CAUSES] if each.cause]
        why = own[0].cause if len(own) == 1 else "; ".join(causes)
        yield f'{service}: the group "{visible(group)}" {what}{f": {visible(why)}" if why else ""}.'


def _instant(at: int) -> str:
    return f"{at / SECOND:,.1f} s"


def _time_of(stretch: Outage | Unread) -> str:
    since = f"from {_instant(stretch.since)}"
    return f"{since} on" if stretch.is_open else f"{since} for {lasting(stretch.length)}"


def _causes(stretch: Outage | Unread) -> str:
    """Each cause for its own time."""
    if not stretch.phases:
        return stretch.cause
    *earlier, last = stretch.phases
    return "; ".join([*(f"until {_instant(phase.until)}, {phase.cause}" for phase in earlier), f"then {last.cause}"])


def _because(cause: str, figures: ServiceFigures) -> str:
    """The cause that the servers' state gave, or else that of the errors."""
    cause = cause or (figures.error and f'clients get "{_error(figures)}"')
    return f": {visible(cause)}." if cause else "."


def _error(figures: ServiceFigures) -> str:
    return visible(brief(figures.error, LONGEST_ERROR))


def _troubled(figures: ServiceFigures) -> str:
    if not figures.slow + figures.waiting:
        return f"{counted(figures.failed, 'request')} failed"
    return f"{_late(figures)} and {figures.failed:,} failed" if figures.failed else _late(figures)


def _late(figures: ServiceFigures) -> str:
    late = figures.slow + figures.waiting
    verb = "was" if late == 1 else "were"
    state = "slow" if figures.slow else "not answered"
    return f"{counted(late, 'request')} {verb} {state}"


def _is_news(unread: Unread, outage: Outage | None) -> bool:
    """Records lie unread during an outage too, and its sentence has the reason for that."""
    explained = outage.overlap(unread.since, unread.until) if outage else 0
    return unread.length - explained >= LONG_UNREAD
