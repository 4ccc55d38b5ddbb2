"""Words what has moved in a service, and what is at risk because it has not. Times are microseconds."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.health import Belongings, Held, Move, Shares, UnderReplication
from playground.io import visible
from playground.record.figures import ServiceFigures
from playground.record.measured.moves import added_up, by_holding, expired_sessions
from playground.record.words.labels import value_of
from playground.record.words.outages import instant
from playground.text import join_with_and, lasting, listed, they

FEW = 3
"""So many items, or moves of one step, are told one by one."""
AT_ONCE = 300_000
"""A move that begins so soon after its step needs no time of its own."""
REASSIGNMENT = "reassignment"
"""The topic of the assumption that says who moves Kafka's replicas."""
_GENERIC_NAME = "the broker"


class Dated(NamedTuple):
    """A sentence on something that happened or started at the instant `at`, which the sentence does not repeat."""

    at: int | None
    """None for a state that remained at the end of the run."""
    sentence: str


def with_time(dated: Dated) -> str:
    """Format a sentence for a place that does not show its time."""
    return f"{'At the end' if dated.at is None else f'At {instant(dated.at)}'}: {dated.sentence}"


class MoveOptions(NamedTuple):
    """What the sentences on moves include."""

    verbose: bool = False
    """Whether to include transient under-replication."""
    is_reassignment_known: bool = False
    """Whether the report already states that Kafka moves no replica by itself."""
    compares_modulo: bool = True
    """Whether to add how many replicas hash mod n would move."""
    names_product: bool = True
    """Whether to call the broker "Kafka"."""


def dated_moves(figures: ServiceFigures, of_step: Sequence[Move], time: range, options: MoveOptions) -> Iterator[Dated]:
    """Describe a step's moves, and the under-replication that started in its `time`.

    For a consumer group, this covers only the final assignment. Its rebalances are in the record of incidents.
    """
    product = "Kafka" if options.names_product else _GENERIC_NAME
    for moves in by_holding(of_step):
        for at, sentence in _of_holding(moves, time, options, product):
            yield Dated(at, visible(sentence))
        name = moves[-1].after.name
        if moves[-1] is next(move for move in reversed(figures.moves) if move.after.name == name):
            is_known = options.is_reassignment_known or has_reassignment(moves)
            for sentence in _left_uneven(moves[-1], figures, product, is_reassignment_known=is_known):
                yield Dated(None, visible(sentence))
    for period in figures.shortages:
        if period.copies and period.shrunk_at in time:
            yield Dated(period.shrunk_at, _too_few_copies(period, *period.copies))

    of_nodes = (period for period in figures.shortages if period.nodes)
    periods = [period for period in of_nodes if (period.widened_at if period.is_open else period.since) in time]
    told = [it for it in periods if options.verbose or it.is_open or _has_ended_by_move(it, figures.moves)]
    for period in told[-FEW:]:
        yield Dated(None if period.is_open else period.since, _format_under_replication(period, figures, product))


def _of_holding(moves: Sequence[Move], time: range, options: MoveOptions, product: str) -> Iterator[Dated]:
    kind = moves[0].kind
    if kind in _BY_KIND:
        yield from _BY_KIND[kind](moves)
        return
    if kind not in _OF_DATA:
        return

    is_one_by_one = kind is Held.COPIES and len(moves) <= FEW
    for own in ([move] for move in moves) if is_one_by_one else [moves]:
        since = max(own[0].since, time.start)
        if kind is Held.COPIES:
            sentences = _copies(own, range(since, since), options.compares_modulo)
        else:
            sentences = _replicas(own, range(since, since), not options.is_reassignment_known, product)
        yield from (Dated(since, sentence) for sentence in sentences)


def has_reassignment(of_step: Sequence[Move]) -> bool:
    """Whether the sentences on these moves can say that Kafka moves no replica by itself."""
    moves = [move for move in of_step if move.kind is Held.REPLICAS]
    return any(move.gained for move in moves) and not moves[-1].is_open


def _has_ended_by_move(period: UnderReplication, moves: Iterable[Move]) -> bool:
    return any(move.kind.is_data and move.gained and period.since <= move.until <= period.until for move in moves)


def _one_of(names: Sequence[str]) -> str:
    """`n1, n2 or n3`."""
    return f"{', '.join(names[:-1])} or {names[-1]}" if len(names) > 1 else "".join(names)


def _format_under_replication(period: UnderReplication, figures: ServiceFigures, product: str = _GENERIC_NAME) -> str:
    if period.copies and not period.nodes:
        return _too_few_copies(period, *period.copies)
    if period.copies:  # Its count is of all keys, and not of those that the nodes lack.
        return f"Keys are also missing a replica on {_one_of(period.nodes)}."
    item = "key" if period.kind is Held.COPIES else "partition"
    subject = counted(period.count, item)
    nodes = period.nodes
    where = _one_of(nodes) if len(nodes) <= FEW else f"at least one of {len(nodes):,} nodes"
    verb = "is" if period.count == 1 else "are"
    if not period.is_open:
        if period.widened_at > period.since:  # The count is the peak.
            subject = f"Up to {subject}"
        return f"{subject} {verb} missing a replica on {where} for {lasting(period.length)}."
    text = f"{subject} {verb} still missing a replica on {where}"
    down = figures.spread.down if figures.spread else ()
    if not any(name in down for name in period.nodes) or any(move.is_open for move in figures.moves):
        return f"{text}."
    if period.replaced_after:
        return f"{text}. A node is not replaced until {lasting(period.replaced_after)} after it is marked as down."
    if period.kind is Held.REPLICAS:
        return f"{text}. {product.capitalize()} does not replace replicas automatically."
    return f"{text}. Replicas are rebuilt elsewhere only if you remove the node."


def _too_few_copies(period: UnderReplication, held: int, wanted: int) -> str:
    share = f"only {held} of its {wanted} replicas"
    if period.is_open:
        return f"Each key now has {share}."
    return f"Each key has {share}; all have {wanted} again by {instant(period.until)}."


def moved_sentence(services: Iterable[ServiceFigures]) -> str:
    """How much data has moved in a whole run, for its headline; empty if none has."""
    parts = []
    for figures in services:
        if not figures.moved_share:
            continue
        whole = added_up([move for move in figures.moves if move.kind.is_data])
        share = value_of(figures, "moved_share")
        if figures.moved_share > 100:
            parts.append(f"{whole.kind.noun} of {figures.title} ({share} of its data, some more than once)")
        elif whole.kind is Held.REPLICAS:
            parts.append(f"{whole.moved:,} of {figures.title}'s {counted(whole.total, 'replica')}")
        else:
            parts.append(f"{share} of {figures.title}'s replicas")
    text = f"{join_with_and(parts)} moved." if parts else ""
    return text[:1].upper() + text[1:]


def expired_sentence(services: Iterable[ServiceFigures]) -> str:
    """How many sessions have expired in a whole run, for its headline; empty if none has."""
    expired = expired_sessions(move for figures in services for move in figures.moves)
    if not expired:
        return ""
    locks = sum(len(handover.belongings.locks) for handover in expired if handover.belongings)
    released = f", which released {counted(locks, 'lock')}" if locks else ""
    return f"{counted(len(expired), 'session')} expired{released}."


def balance_sentences(service: str, figures: ServiceFigures, field: str) -> Iterator[str]:
    """What lies behind one figure of the balance, for a condition that has failed."""
    found: Iterable[str] = ()
    if field == "moved_share":
        data = by_holding(move for move in figures.moves if move.kind.is_data)
        found = (sentence for moves in data for sentence in _OF_DATA[moves[0].kind](moves, range(0)))
    elif field == "under_replicated_for" and figures.shortages:
        found = [_format_under_replication(max(figures.shortages, key=lambda period: period.length), figures)]
    elif field == "busiest_share" and figures.busiest:
        found = [f"{figures.busiest} handled {value_of(figures, field)} of the requests."]
    elif field == "imbalance" and (shares := figures.spread) and shares.total:
        fullest = max(shares.counts, key=shares.counts.__getitem__)
        mean = shares.total / len(shares.counts)
        found = [f"{fullest} has {shares.counts[fullest]:,} of the {shares.kind.noun}, and the mean is {mean:,.1f}."]
    return (f"{service}: {sentence}" for sentence in found)


# ---------------------------------------------------------------- data


def _copies(moves: Sequence[Move], time: range, compares_modulo: bool = True) -> Iterator[str]:
    if len(moves) > FEW:
        whole = added_up(moves)
        yield f"In {len(moves):,} moves, {whole.moved:,} replicas change nodes (the ring holds {whole.total:,})."
        return
    for move in moves:
        if not move.gained:
            yield from (f"{clause}, and no replicas need to move." for clause in _members(move))
            continue
        beside = list(_least(move))
        if compares_modulo and move.by_modulo:
            beside.append(f"hash mod n would move {move.by_modulo:,}")
        text = _transfer(move, time)
        if len(move.joined) + len(move.left) > 1:  # A second change has come before the first move ended.
            changes = ((move.left, "leaves", "leave"), (move.joined, "joins", "join"))
            clauses = [they(names, one, several) for names, one, several in changes if names]
            text = f"{' and '.join(clauses)} in one move: {text}"
        yield f"{text} ({'; '.join(beside)})." if beside else f"{text}."


def _replicas(
    moves: Sequence[Move], time: range, is_explained: bool = False, product: str = _GENERIC_NAME
) -> Iterator[str]:
    move = added_up(moves)
    if move.gained:
        text = _transfer(move, time)
        if is_explained and not move.is_open:
            text += f" through an explicit reassignment ({product} does not move replicas automatically)"
        yield f"{text}."
    elif move.hand_overs and not move.is_open:
        yield f"A reassignment drops {counted(len(move.hand_overs), 'replica')}."


def _transfer(move: Move, time: range) -> str:
    """`122 of 720 replicas move to n6 in 1.1 s`."""
    takers = [name for name in move.after.counts | move.gained if name in move.gained]
    whence = f" from {listed(move.left)}" if move.left and not move.joined else ""
    way = f"{whence} to {listed(takers) if len(takers) <= FEW + 1 else counted(len(takers), 'node')}"
    planned = sum(move.gained.values())
    subject = f"{planned:,} of {move.total:,} {move.kind.noun}"
    if move.is_open:
        verb = "is" if planned == 1 else "are"
        if move.moved == planned:
            return f"{subject} {verb} copied{way}, but the change has not completed"
        if move.kind is Held.REPLICAS:  # A replica may have caught up, while its reassignment waits for the ISR.
            return f"{subject} {verb} reassigned{way}, and the reassignment of {move.pending:,} has not completed"
        arrived = f"{move.moved:,} {'has' if move.moved == 1 else 'have'} arrived"
        return f"{subject} {verb} reassigned{way}, and {arrived} so far"
    text = f"{subject} {'moves' if planned == 1 else 'move'}{way} {_when(move, time)}"
    return f"{text}, but {move.pending:,} must still be copied" if move.pending else text


def _when(move: Move, time: range) -> str:
    if move.since < time.start:  # It has begun under an earlier step, when it had another goal.
        return f"by {instant(move.until)}"
    if move.until > move.since and move.since - time.start < AT_ONCE:
        return f"in {lasting(move.until - move.since)}"
    since = instant(move.since)
    until = instant(move.until)
    return f"at {since}" if since == until else f"between {since} and {until}"


def _least(move: Move) -> Iterator[str]:
    """What any placement must move: all that a leaving node has, and an even share for a new one."""
    if move.left:
        yield f"{listed(move.left)} held {sum(move.before.counts[name] for name in move.left):,}"
    if move.joined:
        yield f"an even share would be {round(move.total * len(move.joined) / len(move.after.counts)):,}"


def _members(move: Move, place: str = "") -> Iterator[str]:
    """At most one clause: `c3 joins, and c1 leaves the group`."""
    changes = ((move.joined, "joins", "join"), (move.left, "leaves", "leave"))
    if clauses := [they(names, one, several) for names, one, several in changes if names]:
        yield f"{', and '.join(clauses)} {place}".rstrip()


# ---------------------------------------------------------------- what has one holder


def _leaders(moves: Sequence[Move]) -> Iterator[Dated]:
    """Describe the leader changes. A partition without a leader is reported as an outage."""
    by_time: dict[str, tuple[int, dict[str, str]]] = {}
    count = 0
    for move in moves:
        for handover in move.hand_overs:
            if handover.new not in ("", handover.old):
                # Of two changes of a partition at one displayed time, only the second has lasted.
                _, leaders = by_time.setdefault(instant(move.until), (move.until, {}))
                leaders[handover.item] = handover.new
                count += 1
    if len(by_time) <= FEW:
        yield from (Dated(at, _new_leaders(leaders)) for at, leaders in by_time.values())
        return
    (first, _), *_, (last, _) = by_time.values()
    yield Dated(first, f"Partition leaders change {count:,} times, last at {instant(last)}.")


def _new_leaders(leaders: Mapping[str, str]) -> str:
    """Describe the new leaders of one instant, which are given by partition."""
    partitions: dict[str, list[str]] = {}
    for partition in sorted(leaders, key=lambda name: (len(name), name)):
        partitions.setdefault(leaders[partition], []).append(partition)
    if len(leaders) > FEW:
        nodes = sorted(partitions, key=lambda node: (len(node), node))
        return f"{they(nodes, 'takes', 'take')} over leadership of {len(leaders):,} partitions."
    clauses = [f"{node} now leads {listed(own)}" for node, own in partitions.items()]
    return f"{', and '.join(clauses) if len(clauses) < FEW else join_with_and(clauses)}."


def _left_uneven(last: Move, figures: ServiceFigures, product: str, *, is_reassignment_known: bool) -> Iterator[str]:
    """What the last move of a holding has left undone. Missing replicas say already that leaders are amiss."""
    lacks_replicas = any(period.is_open for period in figures.shortages)
    shares = next((holding for holding in figures.holdings if holding.name == last.after.name), last.after)
    unused = [name for name in last.joined if name in shares.idle]
    if shares.kind is Held.LEADERS and shares.unpreferred and not lacks_replicas:
        verb = "has" if shares.unpreferred == 1 else "have"
        idle = f"; {they(shares.idle, 'leads', 'lead')} no partitions" if shares.idle else ""
        yield f"{counted(shares.unpreferred, 'partition')} still {verb} a non-preferred leader{idle}."
    elif shares.kind is Held.REPLICAS and not last.is_open and unused:
        why = "" if is_reassignment_known else f" because {product} does not move them automatically"
        yield f"{they(unused, 'receives', 'receive')} no replicas{why}."
    elif shares.kind is Held.PARTITIONS and shares.unheld and shares.counts:
        count = len(shares.unheld)
        yield f"{counted(count, 'partition')} {'is' if count == 1 else 'are'} not being consumed."
    elif has_spare_consumers(shares):
        yield f"{idle_words(shares)}."
    elif shares.kind is Held.PARTITIONS and shares.idle:
        yield f"{they(shares.idle, 'has', 'have')} not been assigned any partitions."


def has_spare_consumers(group: Shares) -> bool:
    """Return whether no partition is left for some consumers, as opposed to their waiting for a rebalance."""
    if group.kind is not Held.PARTITIONS or group.unheld or not group.total or not group.idle:
        return False
    reading = len(group.counts) - len(group.down) - len(group.idle)
    return reading >= (group.widest_topic or group.total)


def idle_words(group: Shares) -> str:
    """A clause on the consumers that read no partition, with the reason if the assignor is to blame."""
    running = len(group.counts) - len(group.down)
    sizes = f"{counted(running, 'consumer')} for {counted(group.total, 'partition')}"
    text = f"{they(group.idle, 'is', 'are')} idle, with {sizes}"
    if 0 < group.widest_topic < running and running - len(group.idle) < group.total:
        limit = counted(group.widest_topic, "partition")
        text += f": the range assignor assigns each topic separately, and no topic has more than {limit}"
    return text


def _sessions(moves: Sequence[Move]) -> Iterator[Dated]:
    """Sessions that took something with them are told one by one, if they are few."""
    ends = [replace(move, hand_overs=(handover,)) for move in moves for handover in move.hand_overs]
    costly = [end for end in ends if end.hand_overs[0].belongings]
    apart = costly if len(costly) <= FEW else []
    yield from (_expiry([end]) for end in apart)
    if others := [end for end in ends if end not in apart]:
        yield _expiry(others)


def _expiry(moves: Sequence[Move]) -> Dated:
    expired = expired_sessions(moves)
    if len(expired) == 1:
        sentence = f"The session of {expired[0].old} expires"
    else:
        clients = join_with_and(sorted({handover.old for handover in expired}))
        sentence = f"{len(expired):,} sessions of {clients} expire, the last at {instant(moves[-1].until)}"
    if lost := _lost([handover.belongings for handover in expired if handover.belongings]):
        sentence += f", which removes {lost}"
    return Dated(moves[0].until, f"{sentence}.")


def _lost(belongings: Sequence[Belongings]) -> str:
    """`the lock /a and the ephemeral znode /b`; empty without any."""
    locks = {path for owned in belongings for path in owned.locks}
    queues = {path for owned in belongings for path in owned.queues}
    ephemerals = {path for owned in belongings for path in owned.ephemerals}
    kinds = {
        ("the lock", "the locks"): locks,
        ("the pending lock request for", "the pending lock requests for"): queues,
        ("the ephemeral znode", "the ephemeral znodes"): ephemerals,
    }
    parts = [f"{many if len(own) > 1 else one} {listed(sorted(own))}" for (one, many), own in kinds.items() if own]
    return join_with_and(parts) if parts else ""


def _locks(moves: Sequence[Move]) -> Iterator[Dated]:
    changes = [(handover, move.until) for move in moves for handover in move.hand_overs]
    if len(changes) > FEW:
        if count := added_up(moves).moved:
            times = f"{counted(count, 'time')} until {instant(moves[-1].until)}"
            yield Dated(moves[0].until, f"A lock passes to another client {times}.")
        return
    for handover, at in changes:
        if not handover.new:
            yield Dated(at, f"{handover.old} no longer holds the lock {handover.item}.")
        elif handover.new == handover.old:
            yield Dated(at, f"{handover.new} reacquires the lock {handover.item}.")
        else:
            yield Dated(at, f"The lock {handover.item} passes from {handover.old} to {handover.new}.")


# ---------------------------------------------------------------- members


def _votes(moves: Sequence[Move]) -> Iterator[Dated]:
    move = added_up(moves)
    for clause in _members(move, "the voter set"):
        yield Dated(move.until, f"{clause} (now {counted(len(move.after.counts), 'voter')}).")


def _workers(moves: Sequence[Move]) -> Iterator[Dated]:
    if len(moves) > FEW:
        times = f"{len(moves):,} times, last at {instant(moves[-1].until)}"
        yield Dated(moves[0].until, f"The workers in rotation change {times}.")
        return
    for move in moves:
        yield from (Dated(move.until, f"{clause}.") for clause in _members(move, "the rotation"))


_OF_DATA: dict[Held, Callable[[Sequence[Move], range], Iterator[str]]] = {
    Held.COPIES: _copies,
    Held.REPLICAS: _replicas,
}
_BY_KIND: dict[Held, Callable[[Sequence[Move]], Iterator[Dated]]] = {
    Held.LEADERS: _leaders,
    Held.VOTES: _votes,
    Held.SESSIONS: _sessions,
    Held.LOCKS: _locks,
    Held.WORKERS: _workers,
}
