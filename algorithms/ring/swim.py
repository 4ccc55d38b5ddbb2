"""SWIM finds out which nodes are alive (Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style
Process Group Membership Protocol", DSN 2002).

In each period a node pings one other. If no answer comes, it asks a few helpers to ping the same node, in case only the
direct link is broken. If that fails too, the node is *suspected*, and the suspicion travels with the next pings and
acknowledgements. The suspected node refutes it by raising its incarnation number; if it does not, it counts as dead.
A healthy node that is merely slow thus gets a chance to object, and the load on each node does not grow with the ring.

Here SWIM says only who is alive. The ring's table says who is a member: a dead node still owns its ranges, and others
stand in for it. Dead nodes are probed like all others, so that the sides of a partition find each other again.

Machines have no random numbers; the order of probes comes from a hash.
"""

from __future__ import annotations

from hashlib import blake2b

from algorithms.ring import rules
from algorithms.ring.membership import ALIVE, DEAD, SUSPECTED
from algorithms.ring.messages import Ack, Ping, PingRequest, RingIs, Status, WhichRing
from algorithms.ring.state import State
from algorithms.ring.table import names_of

SEVERITY = {ALIVE: 0, SUSPECTED: 1, DEAD: 2}
RULES = {ALIVE: rules.ALIVE, SUSPECTED: rules.SUSPECTED, DEAD: rules.DEAD}
RUMOURS = {ALIVE: rules.ALIVE, SUSPECTED: rules.SUSPECTED_BY_RUMOUR, DEAD: rules.DEAD_BY_RUMOUR}
MAX_NEWS = 6
"""The most news that one message carries."""


def start(state: State, life: int) -> None:
    """Begin to probe. The life's number is its first incarnation, higher than the first one of any earlier life."""
    state.membership.incarnation = life
    state.membership.news.publish(Status(state.name, ALIVE, life))
    state.set_timer("probe", 0, state.settings.probe_interval)


# ---------------------------------------------------------------- probing: 3.1


def probe(state: State) -> None:
    """Start a protocol period: ping the next node."""
    state.set_timer("probe", state.settings.probe_interval)
    target = _next_target(state)
    if target is None:
        return
    sequence = _next_sequence(state)
    state.membership.probes[sequence] = target
    state.send_at_once(target, _ping(state, sequence, target))
    state.set_timer(f"probe-silent {sequence}", state.settings.probe_timeout)


def echo(state: State, target: str) -> None:
    """Ping a node out of turn. Nothing follows if it does not answer."""
    state.send_at_once(target, _ping(state, _next_sequence(state), target))


def probe_indirectly(state: State, sequence: int) -> None:
    """The target has not answered: ask helpers to ping it."""
    target = state.membership.probes.get(sequence)
    if target is None:
        return
    state.membership.unreachable[target] = None
    others = [name for name in _shuffled(state, sequence) if name != target and state.is_alive(name)]
    for helper in others[: state.settings.indirect_probes]:
        state.send_at_once(helper, PingRequest(sequence, target, _news_for(state, helper)))
    state.set_timer(f"probe-failed {sequence}", 2 * state.settings.probe_timeout)


def probe_failed(state: State, sequence: int) -> None:
    """No helper had an answer either: suspect the target (4.2)."""
    target = state.membership.probes.pop(sequence, None)
    if target is not None and state.membership.status(target) == ALIVE:
        known = state.membership.standing.get(target)
        learn(state, Status(target, SUSPECTED, known.incarnation if known else 0))


def ping(state: State, source: str, message: Ping) -> None:
    """Acknowledge a ping. It also proves that its sender is alive."""
    _take_along(state, source, message.epoch, message.proposer, message.news)
    # Nobody probes an evicted node, so only this answer can tell it that it counts as dead. If it never refuted that,
    # the members would keep passing the news to each other, and would not let it join again.
    if source not in names_of(state.ring.evicted) and state.believes(source, ALIVE):
        _seen_alive(state, source)
    state.send_at_once(source, _ack(state, message.sequence, state.name, source))


def ping_request(state: State, source: str, message: PingRequest) -> None:
    """Ping a node on behalf of another."""
    _learn_all(state, message.news)
    if message.target == state.name:
        state.send_at_once(source, _ack(state, message.sequence, state.name, source))
        return
    sequence = _next_sequence(state)
    state.membership.asked_for[sequence] = (message.target, source, message.sequence)
    state.send_at_once(message.target, _ping(state, sequence, message.target))
    state.set_timer(f"probe-asked {sequence}", 2 * state.settings.probe_timeout)


def forget_request(state: State, sequence: int) -> None:
    """The node pinged for another has not answered. The other's own timer notices that."""
    state.membership.asked_for.pop(sequence, None)


def ack(state: State, source: str, message: Ack) -> None:
    """The node is alive. Pass the acknowledgement on if another node asked for it."""
    _take_along(state, source, message.epoch, message.proposer, message.news)
    if source == message.node or state.believes(message.node, ALIVE):
        _seen_alive(state, message.node)
    if source == message.node:
        _reached(state, source)
    target, asker, theirs = state.membership.asked_for.get(message.sequence, ("", "", 0))
    if target == message.node:
        del state.membership.asked_for[message.sequence]
        state.cancel_timer(f"probe-asked {message.sequence}")
        state.send_at_once(asker, _ack(state, theirs, message.node, asker))
    elif state.membership.probes.get(message.sequence) == message.node:
        del state.membership.probes[message.sequence]
        state.cancel_timer(f"probe-silent {message.sequence}")
        state.cancel_timer(f"probe-failed {message.sequence}")


# ---------------------------------------------------------------- news: 4.1 and 4.2


def learn(state: State, status: Status, is_rumour: bool = False) -> None:
    """Take a piece of news if it overrides what is known: by a higher incarnation, or a worse status of the same."""
    if status.node == state.name:
        _refute(state, status)
        return
    known = state.membership.standing.get(status.node)
    if known is None or (status.incarnation, SEVERITY[status.status]) > (known.incarnation, SEVERITY[known.status]):
        _believe(state, status, is_rumour)


def suspicion_timed_out(state: State, node: str) -> None:
    """The node has not refuted the suspicion: it counts as dead until it answers again."""
    known = state.membership.standing.get(node)
    if known is not None and known.status == SUSPECTED:
        _believe(state, Status(node, DEAD, known.incarnation))


def _believe(state: State, status: Status, is_rumour: bool = False) -> None:
    before = state.membership.status(status.node)
    state.membership.believe(status)
    state.membership.news.publish(status)
    if status.status == SUSPECTED:
        state.set_timer(f"suspicion {status.node}", state.settings.suspicion_time)
    elif before == SUSPECTED:
        state.cancel_timer(f"suspicion {status.node}")
    if status.status != before:
        _explain_status(state, before, status, is_rumour)


def _explain_status(state: State, before: str, status: Status, is_rumour: bool = False) -> None:
    is_back = before == DEAD and status.status == ALIVE
    rule = (RUMOURS if is_rumour else RULES)[status.status]
    state.explain(rules.ALIVE_AGAIN if is_back else rule, peer=status.node)


def _refute(state: State, status: Status) -> None:
    """Raise the own incarnation above that of the suspicion, and publish it."""
    members = state.membership
    if status.status != ALIVE:
        members.incarnation = max(members.incarnation, status.incarnation + 1)
        if members.news.about.get(state.name) != Status(state.name, ALIVE, members.incarnation):
            state.membership.news.publish(Status(state.name, ALIVE, members.incarnation))


def _seen_alive(state: State, node: str) -> None:
    """The node has answered, which overrides any news. It is not published: only the node itself may refute."""
    known = state.membership.standing.get(node)
    if known is not None and known.status != ALIVE:
        state.membership.believe(Status(node, ALIVE, known.incarnation))
        state.membership.news.withdraw(node)
        state.cancel_timer(f"suspicion {node}")
        _explain_status(state, known.status, state.membership.standing[node])


def _reached(state: State, node: str) -> None:
    """The link to the node works in both directions. If it did not before, what waits for the node is due."""
    if node in state.membership.unreachable:
        del state.membership.unreachable[node]
        for parcels in (state.hints.parcels, state.handover.parcels):
            if node in parcels:
                parcels[node].start_over(state.now)


def _news_for(state: State, target: str) -> tuple[Status, ...]:
    """The news that was sent least often, and any suspicion of `target`, so that it can refute it (4.1)."""
    members = state.membership
    found = members.news.take(MAX_NEWS, 3 * len(state.ring.members).bit_length()) if members.news.about else []
    own = members.standing.get(target)
    if own is not None and own.status != ALIVE and own not in found:
        found.append(own)
    return tuple(found)


def _learn_all(state: State, news: tuple[Status, ...]) -> None:
    standing = state.membership.standing
    for status in news:
        # Nearly all news has been heard before.
        if standing.get(status.node) is not status and state.believes(status.node, status.status):
            learn(state, status, is_rumour=True)


# ---------------------------------------------------------------- the ring's epoch travels along


def _take_along(state: State, source: str, epoch: int, proposer: str, news: tuple[Status, ...]) -> None:
    """Take the news; of two nodes with different tables, the one with the newer sends it to the other."""
    _learn_all(state, news)
    theirs = (epoch, proposer)
    ours = (state.ring.epoch, state.ring.proposer)
    if theirs < ours:
        state.send(source, RingIs(state.ring))
    elif theirs > ours:
        state.send(source, WhichRing(state.ring.epoch))


def _ping(state: State, sequence: int, target: str) -> Ping:
    return Ping(sequence, state.ring.epoch, state.ring.proposer, _news_for(state, target))


def _ack(state: State, sequence: int, node: str, target: str) -> Ack:
    return Ack(sequence, node, state.ring.epoch, state.ring.proposer, _news_for(state, target))


# ---------------------------------------------------------------- the order of probes: 4.3


def _next_sequence(state: State) -> int:
    state.membership.sequence += 1
    return state.membership.sequence


def _next_target(state: State) -> str | None:
    """The next node of the round. Each round probes every node once, which bounds the time to detect a failure."""
    members = state.membership
    while members.order:
        target = members.order.pop()
        if target in state.everyone:
            return target
    members.round += 1
    members.order = _shuffled(state, members.round)
    return members.order.pop() if members.order else None


def _shuffled(state: State, salt: int) -> list[str]:
    start = blake2b(f"{state.name}:{salt}:".encode(), digest_size=8)

    def place(name: str) -> bytes:
        hashed = start.copy()  # That takes half as long as making a new one.
        hashed.update(name.encode())
        return hashed.digest()

    return sorted((name for name in state.everyone if name != state.name), key=place)
