"""Says in a few words what one step of a run cost one service, for a cell of the dashboard's table.

A cell is made from the incidents that the step has triggered, so the screen and the report of a run agree.
Each fact has a noun, and a tense that tells whether it is over. Times are microseconds.
"""

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.health import LONG, LONG_UNREAD, SLOW_THRESHOLD, Held, Move, Unread
from playground.io import visible
from playground.record import (
    SHORTEST,
    GroupIncident,
    GroupIncidentKind,
    Period,
    Weight,
    has_open_pause,
    joined,
    total_impact,
    unread_phrases,
    unread_times,
)
from playground.report.incident import Reaction
from playground.text import at_least, in_tenths, lasting, listed

TOO_EARLY = LONG * SLOW_THRESHOLD
"""So soon after an action, a request that it has stopped may not even be slow yet."""

SETTLED = SECOND
"""A step that has ended a fault, or has changed the members, may do harm for so long."""

MOVED_NOUNS = {
    Held.COPIES: ("replica", "replicas"),
    Held.REPLICAS: ("replica", "replicas"),
    Held.SESSIONS: ("session", "sessions"),
    Held.LOCKS: ("lock", "locks"),
}


class Quantity(Enum):
    """What the `size` of a fact measures, if the record of incidents has the same number."""

    OTHER = auto()
    DOWNTIME = auto()
    CLIENT_OUTAGE = auto()
    FAILED = auto()
    STALE = auto()


class Fact(NamedTuple):
    """One thing that followed an action."""

    weight: Weight
    wordings: tuple[str, ...]
    """From long to short."""
    size: int = 0
    """The time or the count that it states."""
    is_open: bool = False
    """Whether it can change although nothing new happens, as the length of an outage does."""
    terse: tuple[str, ...] = ()
    """Wordings without a noun, for a cell that has no room for any other."""
    is_overload: bool = False
    """Whether its `size` is the length of an overload that the step has caused."""
    quantity: Quantity = Quantity.OTHER


class Present(NamedTuple):
    """What a cell must know of the instant at which it is made."""

    now: int
    has_faults: bool
    """Whether a fault of the step is still in force."""
    is_at_work: bool
    """Whether the service's servers are still reacting."""
    is_full: bool = False
    """Whether one of them is asked for more than it can do."""
    is_repair: bool = True
    """Whether the step has ended a fault. Any other step gets no credit for a recovery."""
    has_effect: bool = True
    """False if the step only repairs what is not broken, or breaks what already is."""
    shards_down: int = 0
    """The number of its shards that are down, whatever the cause."""


def cell_of(reaction: Reaction, shard_noun: str, present: Present) -> list[Fact]:
    """Return the facts of a reaction, the worst first. There is always at least one."""
    if not reaction.is_touched:
        words = "not affected" if present.has_effect else "no effect"
        return [Fact(Weight.NOTHING, (words,), size=-1)]

    harms = sorted(_harms(reaction, shard_noun, present), key=lambda fact: -fact.weight)
    if overload := _overload(reaction, present):  # It stands before the failed and slow requests that it explains.
        harms.insert(sum(fact.weight >= Weight.OUTAGE for fact in harms), overload)
    changes = list(_changes(reaction))
    if harms:
        return [*harms, *changes]
    if reaction.back_at is not None and present.is_repair:
        after = lasting(reaction.back_at - reaction.time.start)
        return [Fact(Weight.CHANGE, (f"recovered after {after}", f"back after {after}")), *changes]

    if reaction.contributed:
        wordings = ("contributed to an outage", "part of an outage")
        return [Fact(Weight.CHANGE, wordings), *changes]

    # There was no leader for a while, which only chance has kept from the clients.
    if reaction.elected:
        return changes
    return [*changes, _harmless(reaction, present)]


def _harmless(reaction: Reaction, present: Present) -> Fact:
    """Say "no impact" only where that is known."""
    is_latest = present.now in reaction.time
    age = len(reaction.time)
    if not reaction.has_requests:
        return Fact(Weight.NOTHING, ("too long ago to count", "too long ago"))
    if age < TOO_EARLY:
        words = "too early to tell" if is_latest else "too brief to tell"
        return Fact(Weight.NOTHING, (words,), is_open=is_latest)
    if reaction.is_harmed_already or reaction.back_at is not None:
        return Fact(Weight.NOTHING, ("no new impact",), is_open=is_latest)
    if not reaction.figures.requests:
        return Fact(Weight.NOTHING, ("no requests",), is_open=is_latest)
    if is_latest and (present.has_faults or present.is_at_work or age < SETTLED):
        return Fact(Weight.NOTHING, ("no impact so far", "no impact yet"), is_open=present.is_at_work or age < SETTLED)
    return Fact(Weight.NOTHING, ("no impact",))


# ---------------------------------------------------------------- harm


def _harms(reaction: Reaction, shard_noun: str, present: Present) -> Iterator[Fact]:
    figures = reaction.figures
    wordings: tuple[str, ...]
    if lost := len(reaction.lost):
        yield Fact(Weight.LOSS, (f"{counted(lost, 'write')} lost",), lost)

    begun = figures.periods
    outages = [incident for incident in reaction.incidents if incident.is_outage and not incident.period.client]
    if outages:
        shards_down = present.shards_down if present.now in reaction.time else 0
        fact = _outages([outage.period for outage in outages], shard_noun, shards_down)
        yield fact._replace(size=sum(outage.downtime for outage in outages), quantity=Quantity.DOWNTIME)
    for unavailability in reaction.unavailabilities:
        words = f"{unavailability.work} for {lasting(unavailability.length)}"
        wordings = (f"no offset {words}", f"no {words}") if unavailability.group else (f"no {words}",)
        yield Fact(Weight.OUTAGE, wordings, unavailability.length, is_open=unavailability.until >= present.now)

    if stale := figures.stale_reads:
        yield Fact(Weight.ERRORS, (counted(stale, "stale read"),), stale, quantity=Quantity.STALE)
    if failed := figures.failed + len(reaction.failed_in_outages):
        wordings = (f"{counted(failed, 'request')} failed",)
        yield Fact(Weight.ERRORS, wordings, failed, terse=(f"{failed:,} failed",), quantity=Quantity.FAILED)
    if of_clients := [period for period in begun if period.client]:
        yield _unserved(of_clients)._replace(quantity=Quantity.CLIENT_OUTAGE)

    yield from _group_facts(reaction)

    # An outage says already that requests had to wait.
    if not begun and figures.waiting:
        wordings = (f"{counted(figures.waiting, 'request')} pending",)
        yield Fact(Weight.DELAY, wordings, figures.waiting, is_open=True, terse=(f"{figures.waiting:,} pending",))
    if not begun and figures.slow:
        wordings = (counted(figures.slow, "slow request"),)
        yield Fact(Weight.DELAY, wordings, figures.slow, terse=(f"{figures.slow:,} slow",))


def _overload(reaction: Reaction, present: Present) -> Fact | None:
    """Say whether the step has brought an overload, has left one as it was, or has seen its end."""
    parts = reaction.load.overloads
    if not parts and reaction.later_overload:
        later = "overloaded after a delay", "overloaded later"
        return Fact(Weight.ERRORS, later, reaction.later_overload, is_overload=True)
    if not parts:
        return None
    last = parts[-1]
    length = sum(len(part.overload.within(reaction.time)) for part in parts)
    is_earlier = reaction.inherits_overload or reaction.time.start - parts[0].overload.since >= SHORTEST
    is_latest = present.now in reaction.time

    # An overload stays open for a while after its queues are gone, in case they come back.
    if last.overload.is_open and is_latest and not present.is_full:
        return Fact(Weight.DELAY, ("overload is easing", "easing"), length, is_open=True)
    if last.ends and not last.overload.is_open:
        if not is_earlier:
            time = lasting(sum(part.overload.until - part.overload.since for part in parts))
            return Fact(Weight.ERRORS, (f"was overloaded for {time}", f"{time} overload"), length, is_overload=True)
        after = lasting(last.overload.until - reaction.time.start)
        return Fact(Weight.CHANGE, (f"overload ended after {after}", "overload ended"), length)

    if is_earlier:  # Its length counts for the step that has started it.
        wording = "still overloaded" if is_latest else "stayed overloaded"
        return Fact(Weight.ERRORS, (wording,), is_open=is_latest)
    wordings = ("overloaded",) if is_latest else ("became overloaded", "overloaded")
    return Fact(Weight.ERRORS, wordings, length, is_open=is_latest, is_overload=True)


def _outages(periods: Sequence[Period], shard_noun: str, shards_down: int) -> Fact:
    """Return one fact for all the outages that a step has triggered. It begins with their total.

    `shards_down` is the number of shards that are down now, if this is the latest step.
    """
    if any(period.lasts for period in periods):
        return _ongoing_outage(periods, shard_noun, shards_down)
    return _ended_outage(periods, shard_noun)


def _ongoing_outage(periods: Sequence[Period], shard_noun: str, shards_down: int) -> Fact:
    ongoing = [period for period in periods if period.lasts]
    subject = _subject_of(ongoing, shard_noun)
    everything = _subject_of(periods, shard_noun)
    time = at_least(max(period.longest for period in ongoing))
    still_down = f"{subject.number}still down"
    down_now = f"{subject.number}down now"  # By itself, "still" would suggest that it was down before the action.
    names = subject.names
    if 0 < subject.total < shards_down:  # The others were down already, and the tile counts them too.
        names = tuple(name.replace(" ", " more ", 1) for name in names)
    wordings: tuple[str, ...] = tuple(f"{name}unavailable for {time} so far" for name in names)
    wordings += (f"{names[-1]}down {time} so far",)
    terse: tuple[str, ...] = (f"{down_now}, {time}", down_now)

    times = _times_of(periods)
    if everything.total > subject.total:
        shards = everything.names[-1]
        wordings = (
            f"{shards}affected, {subject.number}still unavailable after {time}",
            f"{shards}affected, {subject.number}still unavailable",
            f"{shards}affected, {still_down}",
        )
        terse = (f"{everything.number}down, {still_down}", f"{everything.number}down, now {subject.total}")
    elif len(times) > len(_times_of(ongoing)):
        outages = f"{counted(len(times), 'outage')}, {at_least(sum(map(len, times)))}"
        wordings = (f"{outages} total, {subject.names[0]}still unavailable", f"{outages}, ongoing")
        terse = (f"{counted(len(times), 'outage')}, {still_down}", still_down)
    return Fact(Weight.STILL_DOWN, wordings, is_open=True, terse=terse)


def _ended_outage(periods: Sequence[Period], shard_noun: str) -> Fact:
    subject = _subject_of(periods, shard_noun)
    is_open = any(period.is_open for period in periods)
    times = _times_of(periods)
    if len(times) > 1:
        outages = f"{counted(len(times), 'outage')}, {lasting(sum(map(len, times)))}"
        wordings: tuple[str, ...] = (f"{outages} total", outages)
        if subject.total:
            wordings = (f"{subject.names[-1]}affected by {outages} total", f"{subject.names[-1]}in {outages}")
        return Fact(Weight.OUTAGE, wordings, is_open=is_open, terse=(outages,))

    time = downtime_text(periods)
    wordings = tuple(f"{name}{subject.was} unavailable for {time}" for name in subject.names)
    affected = subject.names[-1]
    wordings += (f"{affected}{subject.was} down {time}" if affected else f"{time} outage",)
    terse = (f"{subject.number}{subject.was} down {time}", f"{subject.number}down {time}")
    return Fact(Weight.OUTAGE, wordings, is_open=is_open, terse=terse)


def downtime_text(periods: Sequence[Period]) -> str:
    """Format the duration of some outages. It is a range if it differs between shards, or a total if they are apart."""
    is_open = any(period.is_open for period in periods)
    times = _times_of(periods)
    if len(times) > 1:
        total = sum(map(len, times))
        return f"at least {at_least(total)} in total" if is_open else f"{lasting(total)} in total"

    shortest = min(period.shortest for period in periods if not _is_within_another(period, periods))
    longest = max(period.longest for period in periods)
    upper = f"at least {at_least(longest)}" if is_open else lasting(longest)
    if in_tenths(shortest) == in_tenths(longest):
        return upper
    return f"{lasting(shortest)} to {upper}" if is_open else f"{shortest / SECOND:,.1f}–{in_tenths(longest)}"


def _is_within_another(period: Period, periods: Sequence[Period]) -> bool:
    """Return whether its shards were down for longer anyway, as when reads fail briefly during an outage of writes."""
    longer = [it for it in periods if it.longest > period.longest and it.since <= period.since < it.until]
    return any(not other.shards or (period.shards and {*period.shards} <= {*other.shards}) for other in longer)


def _times_of(periods: Sequence[Period]) -> Sequence[range]:
    return joined(range(period.since, period.until) for period in periods)


class _Subject(NamedTuple):
    """What was down. Each wording ends with a space, and is empty for a whole service."""

    names: tuple[str, ...]
    """From long to short."""
    was: str
    """The verb that agrees with them."""
    number: str = ""
    total: int = 0
    """The number of shards; 0 for a service without any."""


def _subject_of(periods: Sequence[Period], shard_noun: str) -> _Subject:
    kinds = {period.only for period in periods}
    only = kinds.pop() if len(kinds) == 1 else ""
    total = max(period.shard_count for period in periods)
    if not total:
        return _Subject((f"{only} ",), "were", f"{only} ") if only else _Subject(("",), "was")

    is_partial = all(period.shards for period in periods)
    named = {shard for period in periods for shard in period.shards}
    count = len(named) if is_partial else total
    shards = f"{counted(count, shard_noun)} "
    names = (f"{shards}({only}) ", shards) if only else (shards,)
    return _Subject(names, "was" if count == 1 else "were", f"{count} ", count)


def _unserved(periods: Sequence[Period]) -> Fact:
    """Sum up the outages that single clients had while the others were served."""
    clients = sorted({period.client for period in periods})
    who = listed(clients) if len(clients) == 1 else counted(len(clients), "client")
    length = max(period.longest for period in periods)
    if any(period.lasts for period in periods):
        wordings = (
            f"unavailable to {who} for {at_least(length)} so far",
            f"{who} still waiting, {at_least(length)}",
            f"{who} still waiting",
        )
        return Fact(Weight.ERRORS, wordings, length, is_open=True)
    time = lasting(length)
    return Fact(Weight.ERRORS, (f"was unavailable to {who} for {time}", f"{who} waited {time}"), length)


def _group_facts(reaction: Reaction) -> Iterator[Fact]:
    """Yield the facts of each consumer group, starting with the worst group."""
    by_group: dict[str, list[GroupIncident]] = {}
    for incident in reaction.group_incidents:
        by_group.setdefault(incident.group, []).append(incident)
    severities = {group: total_impact(it.impact for it in own).severity for group, own in by_group.items()}

    for group in sorted(by_group, key=severities.__getitem__, reverse=True):
        for fact in _of_group(by_group[group]):
            if reaction.has_several_groups:
                named = [f"{visible(group)}: {wording}" for wording in fact.wordings]
                fact = fact._replace(wordings=tuple(named), terse=fact.wordings[-1:])
            yield fact


def _of_group(incidents: Sequence[GroupIncident]) -> Iterator[Fact]:
    by_kind = {kind: [it for it in incidents if it.kind is kind] for kind in GroupIncidentKind}
    records = {kind: sum(incident.records for incident in own) for kind, own in by_kind.items()}
    if skipped := records[GroupIncidentKind.SKIPPED]:
        yield Fact(Weight.LOSS, (f"{counted(skipped, 'record')} skipped", f"{skipped:,} skipped"), skipped)

    if stopped := sorted({member for it in by_kind[GroupIncidentKind.STOPPED_MEMBER] for member in it.members}):
        who = stopped[0] if len(stopped) == 1 else counted(len(stopped), "consumer")
        yield Fact(Weight.ERRORS, (f"{who} stopped after a fatal error", f"{who} stopped"), len(stopped))

    pauses = [pause for incident in incidents for pause in incident.pauses]
    unread_for = max(unread_times(pauses).values(), default=0)
    waits = [incident.wait for incident in incidents if incident.wait is not None]
    wait = max(waits, key=lambda wait: wait.length, default=None)
    if unread_for:
        total = max(incident.partition_count for incident in incidents)
        is_open = has_open_pause(pauses)
        verb = "" if is_open else "were"
        wordings: tuple[str, ...] = (unread_phrases(pauses, total, verb)[0], unread_phrases(pauses, total)[0])
        terse = (unread_phrases(pauses, total, with_noun=False)[0], f"{len(unread_times(pauses)):,} unread")
        yield Fact(Weight.DELAY, wordings, unread_for, is_open, terse=terse)
    if wait is not None and wait.length - unread_for >= LONG_UNREAD:  # A pause implies a lag of its own length.
        yield _backlog(wait)

    if stall := max(by_kind[GroupIncidentKind.STALLED_COMMITS], key=lambda it: it.length, default=None):
        time = at_least(stall.length) if stall.lasts else lasting(stall.length)
        yield Fact(Weight.DELAY, (f"commits stalled for {time}", "commits stalled"), stall.length, stall.lasts)
    if duplicates := records[GroupIncidentKind.DUPLICATES]:
        wordings = (f"{counted(duplicates, 'record')} consumed twice", counted(duplicates, "duplicate"))
        yield Fact(Weight.DELAY, wordings, duplicates)
    if missed := records[GroupIncidentKind.LATE_START]:
        yield Fact(Weight.DELAY, (f"{counted(missed, 'earlier record')} missed", f"{missed:,} missed"), missed)
    if replayed := records[GroupIncidentKind.REPLAY]:
        yield Fact(Weight.CHANGE, (f"{counted(replayed, 'record')} replayed", f"{replayed:,} replayed"), replayed)


def _backlog(unread: Unread) -> Fact:
    if unread.is_open:
        time = at_least(unread.length)
        wordings = (f"consumers lagging for {time}", f"lagging for {time}")
        return Fact(Weight.DELAY, wordings, unread.length, is_open=True)
    time = lasting(unread.length)
    return Fact(Weight.DELAY, (f"consumers lagged for {time}", f"lagged for {time}"), unread.length)


# ---------------------------------------------------------------- changes that are no harm


def _changes(reaction: Reaction) -> Iterator[Fact]:
    if reaction.elected:
        yield Fact(Weight.CHANGE, (f"{reaction.elected[-1].node} elected",))
    if reassigned := len({name for incident in reaction.group_incidents for name in incident.reassigned}):
        yield Fact(Weight.CHANGE, (f"{counted(reassigned, 'partition')} reassigned", f"{reassigned} reassigned"))
    for kind in Held:
        moves = [move for move in reaction.moves if move.kind is kind]
        if fact := _moved(kind, moves):
            yield fact


def _moved(kind: Held, moves: Sequence[Move]) -> Fact | None:
    planned = sum(sum(move.gained.values()) for move in moves)
    moved = sum(move.moved for move in moves)
    if not planned:
        return None
    takers = list(dict.fromkeys(node for move in moves for node in move.gained))
    if kind is Held.LEADERS:
        leaders = "new leader" if len(takers) == 1 else "new leaders"
        return Fact(Weight.CHANGE, (f"{leaders} {listed(takers)}", counted(planned, "new leader")), planned)
    if kind is Held.VOTES:
        return Fact(Weight.CHANGE, (counted(planned, "new voter"),), planned)
    if kind not in MOVED_NOUNS:
        return None

    items = counted(planned, *MOVED_NOUNS[kind])
    if moved < planned:  # The tile counts them in every frame, so a count here would lag behind it.
        # The tile's count is of what is left, or includes the moves of earlier actions.
        in_progress = (f"this action moves {items} in total", f"this moves {items}")
        return Fact(Weight.CHANGE, in_progress, planned, is_open=True, terse=(f"moves {planned:,}",))
    wordings = (f"{items} moved to {listed(takers)}", f"{items} moved")
    return Fact(Weight.CHANGE, wordings, moved, terse=(f"{moved:,} moved",))
