"""Failure detection: SWIM finds out which nodes are alive.

Section numbers refer to Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group
Membership Protocol", DSN 2002.

In each period a node pings one other. If no answer comes, it asks a few helpers to ping the same node, in case only the
direct link is broken. If that fails too, the node is *suspected*, and the suspicion travels with the next pings and
acknowledgements. The suspected node refutes it by raising its incarnation number; if it does not, it counts as dead.
A healthy node that is merely slow thus gets a chance to object, and the load on each node does not grow with the ring.

A probe runs through `probe`, `probe_indirectly`, `probe_failed` and `suspicion_timed_out`, unless `ack` ends it. *News*
are the statuses of nodes that ride along on these messages, and `learn` decides which of them to believe.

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
"""Of two statuses with the same incarnation number, the more severe one wins."""
RULES = {ALIVE: rules.ALIVE, SUSPECTED: rules.SUSPECTED, DEAD: rules.DEAD}
"""By status: the rule that explains it, if this node has found it out itself."""
RUMOURS = {ALIVE: rules.ALIVE, SUSPECTED: rules.SUSPECTED_BY_RUMOUR, DEAD: rules.DEAD_BY_RUMOUR}
"""By status: the rule that explains it, if it came as news."""
MAX_NEWS = 6
"""The most news that one message carries."""
RETRANSMIT_FACTOR = 3
"""In a ring of n members, a node passes each piece of news on about this many times log2(n) (4.1)."""


def start(state: State, life: int) -> None:
    """Begin to probe, and announce that this node is alive.

    `life` counts the node's boots. It is the first incarnation number, higher than the first of any earlier boot.
    """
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
    sequence = _next_sequence(state)
    state.send_at_once(target, _ping(state, sequence, target))


def probe_indirectly(state: State, sequence: int) -> None:
    """Ask helpers to ping a target that has not answered the direct ping."""
    target = state.membership.probes.get(sequence)
    if target is None:
        return
    state.membership.unreachable[target] = None

    candidates = [name for name in _shuffled(state, sequence) if name != target and state.is_alive(name)]
    for helper in candidates[: state.settings.indirect_probes]:
        state.send_at_once(helper, PingRequest(sequence, target, _news_for(state, helper)))
    # The way through a helper takes two round trips.
    state.set_timer(f"probe-failed {sequence}", 2 * state.settings.probe_timeout)


def probe_failed(state: State, sequence: int) -> None:
    """Suspect a target that has not answered any helper either (4.2)."""
    target = state.membership.probes.pop(sequence, None)
    if target is None or state.membership.status(target) != ALIVE:
        return

    known = state.membership.standing.get(target)
    incarnation = known.incarnation if known else 0
    learn(state, Status(target, SUSPECTED, incarnation))


def ping(state: State, source: str, message: Ping) -> None:
    """Acknowledge a ping. It also proves that its sender is alive."""
    _take_gossip(state, source, message.epoch, message.proposer, message.news)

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
    """Drop a ping on behalf of another node that got no answer. That node's own timer notices the silence."""
    state.membership.asked_for.pop(sequence, None)


def ack(state: State, source: str, message: Ack) -> None:
    """Take an acknowledgement as a sign of life. It ends this node's probe, or goes on to the node that asked."""
    membership = state.membership
    node = message.node
    sequence = message.sequence
    _take_gossip(state, source, message.epoch, message.proposer, message.news)

    if source == node:
        _seen_alive(state, node)
        _reached(state, node)
    elif state.believes(node, ALIVE):  # A helper has passed it on.
        _seen_alive(state, node)

    target, asker, askers_sequence = membership.asked_for.get(sequence, ("", "", 0))
    if target == node:
        del membership.asked_for[sequence]
        state.cancel_timer(f"probe-asked {sequence}")
        state.send_at_once(asker, _ack(state, askers_sequence, node, asker))
    elif membership.probes.get(sequence) == node:
        del membership.probes[sequence]
        state.cancel_timer(f"probe-silent {sequence}")
        state.cancel_timer(f"probe-failed {sequence}")


# ---------------------------------------------------------------- news: 4.1 and 4.2


def learn(state: State, status: Status, is_rumour: bool = False) -> None:
    """Take a piece of news if it overrides what is known: by a higher incarnation, or a worse status of the same."""
    if status.node == state.name:
        _refute(state, status)
        return

    known = state.membership.standing.get(status.node)
    if known is None:
        overrides = True
    elif status.incarnation == known.incarnation:
        overrides = SEVERITY[status.status] > SEVERITY[known.status]
    else:
        overrides = status.incarnation > known.incarnation

    if overrides:
        _believe(state, status, is_rumour)


def suspicion_timed_out(state: State, node: str) -> None:
    """Declare a node dead that has not refuted its suspicion. It counts as dead until it answers again."""
    known = state.membership.standing.get(node)
    if known is not None and known.status == SUSPECTED:
        _believe(state, Status(node, DEAD, known.incarnation))


def _believe(state: State, status: Status, is_rumour: bool = False) -> None:
    """Record another node's status, pass it on as news, and start or stop the timer of its suspicion."""
    old_status = state.membership.status(status.node)
    state.membership.believe(status)
    state.membership.news.publish(status)

    if status.status == SUSPECTED:
        state.set_timer(f"suspicion {status.node}", state.settings.suspicion_time)
    elif old_status == SUSPECTED:
        state.cancel_timer(f"suspicion {status.node}")

    if status.status != old_status:
        _explain_status(state, old_status, status, is_rumour)


def _explain_status(state: State, old_status: str, status: Status, is_rumour: bool = False) -> None:
    """Note that a node's status has changed, and how this node knows."""
    if old_status == DEAD and status.status == ALIVE:
        rule = rules.ALIVE_AGAIN
    elif is_rumour:
        rule = RUMOURS[status.status]
    else:
        rule = RULES[status.status]
    state.explain(rule, peer=status.node)


def _refute(state: State, status: Status) -> None:
    """Contradict news that this node is suspected or dead, by publishing a higher incarnation number (4.2)."""
    if status.status == ALIVE:
        return

    membership = state.membership
    membership.incarnation = max(membership.incarnation, status.incarnation + 1)
    refutation = Status(state.name, ALIVE, membership.incarnation)
    if membership.news.about.get(state.name) != refutation:
        membership.news.publish(refutation)


def _seen_alive(state: State, node: str) -> None:
    """Count a node that has answered as alive, whatever the news say.

    This is not published: only the node itself may refute a suspicion.
    """
    known = state.membership.standing.get(node)
    if known is not None and known.status != ALIVE:
        state.membership.believe(Status(node, ALIVE, known.incarnation))
        state.membership.news.withdraw(node)
        state.cancel_timer(f"suspicion {node}")
        _explain_status(state, known.status, state.membership.standing[node])


def _reached(state: State, node: str) -> None:
    """Record that the link to the node works both ways. If it did not before, the data that waits for it is due."""
    if node in state.membership.unreachable:
        del state.membership.unreachable[node]
        for parcels in (state.hints.parcels, state.handover.parcels):
            if node in parcels:
                parcels[node].start_over(state.now)


def _news_for(state: State, target: str) -> tuple[Status, ...]:
    """Pick the news for a message: what was sent least often, and any suspicion of `target` (4.1)."""
    membership = state.membership
    if membership.news.about:
        retransmissions = RETRANSMIT_FACTOR * len(state.ring.members).bit_length()
        news = membership.news.take(MAX_NEWS, retransmissions)
    else:
        news = []

    # The target can only refute what it hears of.
    about_target = membership.standing.get(target)
    if about_target is not None and about_target.status != ALIVE and about_target not in news:
        news.append(about_target)
    return tuple(news)


def _learn_all(state: State, news: tuple[Status, ...]) -> None:
    """Learn the news that a message has carried."""
    standing = state.membership.standing
    for status in news:
        # Nearly all news has been heard before.
        if standing.get(status.node) is not status and state.believes(status.node, status.status):
            learn(state, status, is_rumour=True)


# ---------------------------------------------------------------- the ring's epoch travels along


def _take_gossip(state: State, source: str, epoch: int, proposer: str, news: tuple[Status, ...]) -> None:
    """Learn a message's news, and compare tables: the node with the newer one sends it to the other."""
    _learn_all(state, news)

    theirs = (epoch, proposer)
    ours = (state.ring.epoch, state.ring.proposer)
    if theirs < ours:
        state.send(source, RingIs(state.ring))
    elif theirs > ours:
        state.send(source, WhichRing(state.ring.epoch))


def _ping(state: State, sequence: int, target: str) -> Ping:
    """Build a ping for `target`, with this node's epoch and news."""
    return Ping(sequence, state.ring.epoch, state.ring.proposer, _news_for(state, target))


def _ack(state: State, sequence: int, node: str, target: str) -> Ack:
    """Build the acknowledgement that tells `target` that `node` has answered."""
    return Ack(sequence, node, state.ring.epoch, state.ring.proposer, _news_for(state, target))


# ---------------------------------------------------------------- the order of probes: 4.3


def _next_sequence(state: State) -> int:
    state.membership.sequence += 1
    return state.membership.sequence


def _next_target(state: State) -> str | None:
    """Take the next node to probe. Each round probes every node once, which bounds the time to detect a failure."""
    membership = state.membership
    while membership.order:
        target = membership.order.pop()
        if target in state.everyone:  # It may have left the ring since the round began.
            return target

    membership.round += 1
    membership.order = _shuffled(state, membership.round)
    return membership.order.pop() if membership.order else None


def _shuffled(state: State, salt: int) -> list[str]:
    """List the other nodes in an order that looks random, and depends only on this node's name and `salt`."""
    prefix_hash = blake2b(f"{state.name}:{salt}:".encode(), digest_size=8)

    def hash_of(name: str) -> bytes:
        name_hash = prefix_hash.copy()  # That takes half as long as making a new one.
        name_hash.update(name.encode())
        return name_hash.digest()

    others = [name for name in state.everyone if name != state.name]
    return sorted(others, key=hash_of)
