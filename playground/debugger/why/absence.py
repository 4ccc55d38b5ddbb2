"""Why a message did not come. Most timeouts are explained by something that failed to happen."""

from collections.abc import Callable, Collection, Iterator
from typing import NamedTuple

from algorithms.machine import Answer, CancelTimer, SetTimer
from nodes import faults
from nodes.agenda import is_of_kind
from nodes.losses import LOSING, NO_CONNECTION, SHED
from nodes.tcp.recovery import RTO_MAX, RTO_MIN
from playground.cluster.event_log import fault_line
from playground.debugger.why.graph import Flight, Graph, Point
from playground.debugger.why.in_force import is_needless
from playground.debugger.why.roles import DOWN, PAUSED
from playground.model import Sort

STALLING = tuple(dict.fromkeys(kind for kinds in LOSING.values() for kind in kinds))
HEALS = (faults.Heal, faults.Calm, faults.HealLink, faults.Release)


class MissingMessages(NamedTuple):
    """A sentence about missing messages, the moment to look at, and the fault behind it if there is one.

    `said` is the sentence for the short form of an answer, if it belongs there. It is about the `nodes`.
    """

    text: str
    point: Point
    fault: Point | None = None
    flights: tuple[Flight, ...] = ()
    said: str = ""
    nodes: tuple[str, ...] = ()


def timer_origin(point: Point) -> tuple[Point | None, int]:
    """The turn that set the point's timer going, and how often that had run out without a remark since."""
    found = point.cause
    repeats = 0
    while found is not None and found.timer == point.timer and not found.notes:
        found = found.cause
        repeats = repeats + 1
    return found, repeats


def first_of_series(point: Point) -> Point:
    """The first of the timeouts that this one only repeats, as a node does that is cut off; else the point itself."""
    while point.timer and point.notes and point.cause is not None:
        if (point.cause.timer, point.cause.notes) != (point.timer, point.notes):
            break
        point = point.cause
    return point


def absences(graph: Graph, point: Point) -> Iterator[MissingMessages]:
    """For a timer that ran out: the messages that its machine was waiting for, and what became of them."""
    origin, repeats = timer_origin(point)
    kinds = graph.resets.get((point.service, point.timer.partition(" ")[0]), {})
    if not point.notes and (repeats or not kinds):
        return  # It is a heartbeat or a pause, and waits for nothing.
    named = _named_peers(graph, point)
    heard = origin.received if origin is not None else None
    # A rumour sets a timer going that waits for its subject, and not for its bearer.
    if heard is not None and heard.kind in kinds and (not named or heard.sender.node in named):
        found = list(_silence(graph, point, heard.sender.node, heard.sender, heard.kind))
        # A check that has run many times does not wait for the message that once set it going.
        if found and (not repeats or any(absence.fault for absence in found)):
            yield from found
            return
    peers = _missed_peers(graph, point)
    if named or not peers[1:]:
        follows_timeout = origin is not None and origin.timer not in ("", point.timer) and not repeats
        for peer in peers:
            yield from _silence(graph, point, peer, _last_heard(point, peer), has_asked=follows_timeout)
    else:
        yield from _missing_quorum(graph, point, peers)


def _last_heard(point: Point, peer: str) -> Point:
    """The peer's turn that sent the last message which the point's machine has taken; else its own first turn."""
    last = point
    for last in point.earlier():
        if last.received and last.received.sender.node == peer:
            return last.received.sender
    return last


def _missing_quorum(graph: Graph, point: Point, peers: list[str]) -> Iterator[MissingMessages]:
    """No single peer is needed, so only the fault that has tipped the balance is named. A repetition has none."""
    found = [it for peer in peers for it in _silence(graph, point, peer, _last_heard(point, peer), has_asked=True)]
    times = [absence.fault.at for absence in found if absence.fault] if first_of_series(point) is point else []
    set_at = point.cause.at if point.cause else point.at
    tipped_at = max((at for at in times if at <= set_at), default=min(times, default=None))
    return (
        absence if absence.fault and absence.fault.at == tipped_at else absence._replace(fault=None, said="")
        for absence in found
    )


def is_about_others(graph: Graph, point: Point, origin: Point) -> bool:
    """Whether an earlier round of the same periodic check has dealt with other peers, and so is no cause."""
    ours = _named_peers(graph, point)
    theirs = _named_peers(graph, origin)
    return origin.timer == point.timer and bool(ours and theirs) and not {*ours} & {*theirs}


def resignation(graph: Graph, point: Point) -> Point | None:
    """The turn in which the peer that a timer has waited for took another role, and so ceased to send."""
    heard = point.cause.received if point.cause else None
    if heard is None or heard.kind not in graph.resets.get((point.service, point.timer.partition(" ")[0]), {}):
        return None
    machine = heard.sender.node, point.service
    times = [at for at, _ in graph.roles.changes.get(machine, [])[1:] if heard.sender.at < at < point.at]
    turns = (turn for at in times[:1] for turn in graph.between(at, at) if (turn.node, turn.service) == machine)
    return next((turn for turn in turns if turn.notes), None)


def _missed_peers(graph: Graph, point: Point) -> list[str]:
    """A periodic check says whom it misses, and the timeout of a request misses those that were asked."""
    asked = [flight.target for flight in point.cause.sent] if point.cause else []
    named = _named_peers(graph, point)
    peers = [peer for peer in named if peer in asked] or named or [*dict.fromkeys(asked)]
    if not peers and any(since == point.at for since, _, _ in graph.bands(point.node, point.service)):
        # A leader that steps down names nobody, and misses any of the servers.
        peers = [node for node in graph.nodes if node not in (point.node, *graph.recording.spec.clients)]
    return peers


def _named_peers(graph: Graph, point: Point) -> list[str]:
    """The peers in the first kind of note that names any. Later notes draw conclusions, and may name a successor."""
    for rule in dict.fromkeys(note.rule for note in point.notes):
        mentioned = graph.mentioned_in(note for note in point.notes if note.rule == rule)
        if peers := [node for node in mentioned if node != point.node]:
            return peers
    return [] if point.notes else _asked_in_last_try(point)


def _asked_in_last_try(point: Point) -> list[str]:
    """If a deadline ends a request: whom its last try has asked. That try has set a timer which is now cancelled."""
    effects = point.turn.effects if point.turn else ()
    if not any(type(effect) is Answer for effect in effects):
        return []
    cancelled = {effect.name for effect in effects if type(effect) is CancelTimer} - {point.timer}
    for earlier in point.earlier():
        if _sets_any(earlier, cancelled):
            return list(dict.fromkeys(flight.target for flight in earlier.sent))
        if earlier is point.cause:
            break
    return []


def _sets_any(point: Point, timers: Collection[str]) -> bool:
    effects = point.turn.effects if point.turn else ()
    return any(type(effect) is SetTimer and effect.name in timers for effect in effects)


def has_older_silence(graph: Graph, point: Point) -> bool:
    """Whether a timeout misses a running peer whose last message to it is older than the graph."""
    heard = {turn.cause.node for turn in point.earlier() if turn.received and turn.cause}
    silent = (peer for peer in _missed_peers(graph, point) if peer not in heard)
    return not all(graph.roles.is_stopped(peer, point.service, point.at) for peer in silent)


def _silence(
    graph: Graph, point: Point, peer: str, last: Point, kind: str = "", has_asked: bool = False
) -> Iterator[MissingMessages]:
    """What became of the messages of `peer` after its turn `last`; else of those that it was to answer.

    If the node `has_asked`, its lost questions come first, since the peer's lost messages are then about other things.
    """
    turns = [turn for turn in graph.points[last.number + 1 : point.number] if turn.service == point.service]
    missing = [
        flight
        for turn in turns
        for flight in turn.sent
        if flight.receiver is None or flight.receiver.number > point.number
    ]
    coming = [flight for flight in missing if (flight.sender.node, flight.target) == (peer, point.node)]
    found = list(fates(graph, [flight for flight in coming if kind in ("", flight.kind)], point.at))
    # Further messages would be late too.
    is_late = any(absence.fault and not absence.flights[0].loss for absence in found)
    for since, until, state in graph.bands(peer, point.service):
        if state in (DOWN, PAUSED) and since <= point.at and until > last.at and not is_late:
            fault = stopped_by(graph, peer, since, state, point.service)
            text = f"{peer} sent no further {kind or 'messages'} because it was {state}"
            is_stopped = fault is not None and any(type(action) is faults.StopService for action in fault.faults)
            be = "is" if until >= point.at else "was"
            how = f"where {point.service} {be} stopped" if is_stopped else f"which {be} {state}"
            said = f"{point.node} stops receiving messages from {peer}, {how}."
            if fault is None:  # It is older than the graph, so the line's time is not when the silence began.
                said = f"{point.node} still receives no messages from {peer}, where {point.service} {be} {state}."
            found.append(MissingMessages(text, fault or last, fault, said=said, nodes=(point.node, peer)))
            break
    going = [flight for flight in missing if (flight.sender.node, flight.target) == (point.node, peer)]
    found = [it for it in found if not (it.fault and is_needless(graph, it.fault, peer, point.node, point.at))]
    unheard = [
        it
        for it in fates(graph, going, point.at)
        if it.fault and not is_needless(graph, it.fault, point.node, peer, point.at)
    ]
    if has_asked and unheard and all(absence.flights for absence in found):
        found = unheard
    yield from found or unheard


def fates(graph: Graph, flights: list[Flight], now: int) -> Iterator[MissingMessages]:
    """One sentence for all messages with the same fate."""
    groups: dict[str, list[Flight]] = {}
    for flight in flights:
        groups.setdefault(flight.loss if flight.lost_at <= now else "", []).append(flight)
    for loss, group in groups.items():
        fate = f"lost ({loss})" if loss else "still in flight"
        first = group[0]
        numbers = " ".join(f"#{flight.number}" for flight in group[:3]) + (
            f" and {len(group) - 3} more" if len(group) > 3 else ""
        )
        kinds = ", ".join(dict.fromkeys(flight.kind for flight in group))
        fault = lost_by(graph, first) if loss else delayed_by(graph, first, now)
        text = f"{kinds} {numbers} from {first.sender.node} to {first.target}: {fate}"
        ending = f"lost: {first.loss}" if loss else "delayed"
        # The line has the time of the first message, at which a count of all would be false.
        noun, verb = ("messages", "are") if group[1:] else ("message", "is")
        said = f"{first.sender.node}'s {noun} to {first.target} ({kinds}) {verb} {ending}."
        yield MissingMessages(text, first.sender, fault, tuple(group), said if fault else "", first.ends)


# ---------------------------------------------------------------- the fault behind it


def lost_by(graph: Graph, flight: Flight) -> Point | None:
    """The fault that lost the message; None if it is older than the graph, or a full server has dropped it."""
    if flight.loss == NO_CONNECTION:
        return stalled_by(graph, flight, flight.lost_at)
    if flight.loss == SHED:
        return None
    kinds = LOSING.get(flight.loss)
    if kinds is None:
        return stopped_by(graph, flight.target, flight.lost_at, DOWN, flight.sender.service)
    return _last(graph, flight.lost_at, lambda fault: _hits(fault, kinds, flight))


def delayed_by(graph: Graph, flight: Flight, now: int) -> Point | None:
    """The fault that has held up the message until `now`, on its link or at its target; None if there is none."""
    for since, until, state in graph.bands(flight.target, flight.sender.service):
        if state == PAUSED and since <= now and until > flight.at:
            return stopped_by(graph, flight.target, since, PAUSED, flight.sender.service)
    if stalling := stalled_by(graph, flight, now):
        return stalling
    found = _last(graph, now, lambda fault: _hits(fault, faults.DELAYING, flight))
    healed = _last(graph, flight.at, lambda fault: _hits(fault, HEALS, flight))
    if found and fault_line(found.faults[0])[0] is Sort.HEALED:  # Such as `slow ... off`.
        return None
    return None if found and healed and healed.number > found.number else found


def stalled_by(graph: Graph, flight: Flight, now: int) -> Point | None:
    """The fault for which TCP has held up the message, by losing it, an earlier one, or their acknowledgements."""
    if not flight.has_tcp or not (flight.setbacks or now - flight.at >= RTO_MIN):
        return None
    for way in (flight.ends, flight.ends[::-1]):
        concerning = [fault for fault in graph.faults if fault.at <= now and _concerns(fault, flight, way)]
        healed_at = now
        for fault in reversed(concerning):
            if fault_line(fault.faults[0])[0] is Sort.HEALED:
                healed_at = fault.at
            elif flight.at - healed_at <= min(healed_at - fault.at + RTO_MIN, RTO_MAX):
                return fault  # TCP doubles its wait, which so outlasts a fault by at most the fault's own length.
    return None


def _concerns(point: Point, flight: Flight, way: tuple[str, ...]) -> bool:
    """Whether the point begins or ends losses on the link `way`."""
    return any(_hits(fault, (*STALLING, *HEALS), flight, way) for fault in point.faults)


def stopped_by(graph: Graph, node: str, at: int, state: str, service: str) -> Point | None:
    """The fault because of which the node's service was `DOWN` or `PAUSED` at this instant."""
    if state == PAUSED:
        return _last(graph, at, lambda fault: fault == faults.Pause(node))
    return graph.last_end(node, service, at)


def _last(graph: Graph, at: int, wanted: Callable[[faults.Fault], bool]) -> Point | None:
    return next((fault for fault in reversed(graph.faults) if fault.at <= at and any(map(wanted, fault.faults))), None)


def _hits(
    fault: faults.Fault, kinds: tuple[type[faults.Fault], ...], flight: Flight, way: tuple[str, ...] = ()
) -> bool:
    """Whether the fault is of these kinds and on the flight's link, or else on the link `way`."""
    source, target = way or flight.ends
    if isinstance(fault, faults.OfKind):
        return is_of_kind(flight.message, fault.kind) and _hits(fault.fault, kinds, flight, way)
    if type(fault) not in kinds:
        return False
    if isinstance(fault, faults.LinkFault):
        return (fault.source, fault.target) == (source, target)
    if isinstance(fault, faults.Mute | faults.Deafen):
        return fault.node == (source if isinstance(fault, faults.Mute) else target)
    return not isinstance(fault, faults.MessageFault) or fault.number == flight.number
