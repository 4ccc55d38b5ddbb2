"""Changes of members: from a client's request to the next epoch, and to the end of the move that it starts.

A change takes two epochs. The first one names the new members as `coming`: ranges start to move, and writes go to both
sets of owners. When every node that gains ranges has them on disk, the second epoch makes `coming` the `members`. So no
node owns a range before it holds it. Only a forced removal skips the move (`expulsion`).

Dynamo (4.8.1) leaves changes to an administrator and spreads them by gossip, so two sides of a partition may hold
different tables of one epoch. Here the members of each epoch agree on the next one (`agreement`), as in Cassandra since
CEP-21. The setting `membership = "gossip"` shows the old way.
"""

from __future__ import annotations

from functools import lru_cache, reduce

import msgspec

from algorithms.placement.ring import Member
from algorithms.ring import agreement, anti_entropy, coordinator, expulsion, leaving, range_transfer, rules
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.messages import Accepted, ChangeRequest, RangesHeld, RingIs, RingResponse
from algorithms.ring.proposal import PendingChange
from algorithms.ring.state import State
from algorithms.ring.table import Ring, zone_of
from algorithms.ring.versions import NOTHING, Dot, add, covers

Change = AddNode | RemoveNode | SetWeight
PATIENCE = 500_000
"""How long a server pursues a change (us). The client soon asks another server, where the change may be made and then
reverted; this server must not make it again after that."""


# ---------------------------------------------------------------- requests


def change_request(state: State, source: str, message: ChangeRequest) -> None:
    """Start the change, or refuse it at once if it is impossible."""
    if _is_done(state.ring, message):
        _answer(state, source, message, "ok", "")
        return
    refusal = _refusal(state, message.change) or _why_it_cannot_join(state, message.change)
    if refusal:
        _answer(state, source, message, "refused", refusal)
        return
    if any(each.request == message for each in state.transition.pending):
        return  # The network delivered the request twice.
    state.transition.pending.append(PendingChange(source, message, state.now + PATIENCE))
    if state.proposal is None:
        propose_next(state)


def _is_done(ring: Ring, request: ChangeRequest) -> bool:
    """Whether the ring already has the requested change, or once had it because of this request."""
    return _is_so(ring, request.change) or covers(ring.changes, _dot_of(request))


def _dot_of(request: ChangeRequest) -> Dot:
    return Dot(request.client_id, request.sequence)


def _is_so(ring: Ring, change: Change) -> bool:
    """Whether the change is already part of the members after the current move."""
    found = next((member for member in ring.goal if member.name == change.node), None)
    match change:
        case AddNode():
            return found is not None
        case RemoveNode(node, force=True) if node in ring.names:
            return False
        case RemoveNode(node):  # An evicted node would join again, unless it is also removed on request.
            return found is None and all(member.name != node for member in ring.evicted)
        case SetWeight(_, weight):
            return found is not None and found.weight == weight


def _refusal(state: State, change: Change) -> str:
    """Why the change cannot be made, "" if it can."""
    names = [member.name for member in state.ring.goal]
    match change:
        case RemoveNode(node, force=True) if state.ring.names == (node,):
            return f"{node} is the only node that owns ranges and cannot be removed by force"
        case RemoveNode(node) if node not in names:
            return ""
        case RemoveNode(node) if len(names) == 1:
            return f"{node} is the last node of the ring and cannot be removed"
        case RemoveNode(node) if len(names) - 1 < max(state.settings.r, state.settings.w):
            asked = max(state.settings.r, state.settings.w)
            return f"removing {node} would leave {len(names) - 1} nodes, and a request needs {asked}"
        case SetWeight(node, _) if node not in names:
            return f"{node} is not in the ring"
        case AddNode(node, weight) | SetWeight(node, weight) if weight <= 0:
            return f"the weight of {node} must be above 0, not {weight:g}"
        case _:
            return ""


def _why_it_cannot_join(state: State, change: Change) -> str:
    if not isinstance(change, AddNode):
        return ""
    down = state.missing_source(Member(change.node, change.weight, zone_of(change.node, state.settings)))
    return f"{change.node} cannot join, because it needs ranges from {down}, which does not answer" if down else ""


def _answer(state: State, source: str, request: ChangeRequest, status: str, reason: str) -> None:
    everyone = state.ring.everyone
    state.send(source, RingResponse(request.client_id, request.sequence, status, NOTHING, reason, everyone))


# ---------------------------------------------------------------- the next table


def _with_change(state: State, change: Change) -> Ring:
    """The next table with the change among its `coming` members. If these equal the present ones, nothing moves."""
    ring = state.ring
    others = tuple(member for member in ring.goal if member.name != change.node)
    match change:
        case AddNode(node, weight):
            goal = (*ring.goal, Member(node, weight, zone_of(node, state.settings)))
        case RemoveNode():
            goal = others
        case SetWeight(node, weight):
            goal = (*others, Member(node, weight, zone_of(node, state.settings)))
    goal = tuple(sorted(goal, key=lambda member: member.name))
    changed = Ring(ring.epoch + 1, ring.members, () if goal == ring.members else goal, state.name, ring.departed)
    expelled = tuple(name for name in ring.expelled if name != change.node)
    changed = msgspec.structs.replace(changed, expelled=expelled)
    if isinstance(change, RemoveNode) and change.force:
        changed = expulsion.without(changed, change.node)
    done = [each.request for each in state.transition.pending if _is_so(changed, each.request.change)]
    changes = reduce(add, map(_dot_of, done), ring.changes)
    evicted = tuple(member for member in ring.evicted if member.name != change.node)
    return msgspec.structs.replace(changed, changes=changes, evicted=evicted)


def _with_automatic_change(state: State, change: Change) -> Ring:
    """Like `_with_change`, but the table remembers a member that is removed, with its weight."""
    changed = _with_change(state, change)
    removed = tuple(member for member in state.ring.goal if member not in changed.goal)
    return msgspec.structs.replace(changed, evicted=changed.evicted + removed)


def _settled(state: State) -> Ring:
    """The next table with the `coming` members as its members: the end of the move."""
    ring = state.ring
    stay = [member.name for member in ring.coming]
    departed = tuple(sorted(name for name in dict.fromkeys((*ring.departed, *ring.names)) if name not in stay))
    return Ring(ring.epoch + 1, ring.coming, (), state.name, departed, ring.changes, ring.evicted, ring.expelled)


def _next_ring(state: State) -> Ring | None:
    """The table to propose: the end of the move comes first, then the oldest pending change, then the operator's."""
    if state.transition.settling and state.transition.waits_until <= state.now:
        return _settled(state)
    if state.transition.pending:
        return _with_change(state, state.transition.pending[0].request.change)
    if (plan := state.transition.plan) and plan.is_confirmed:
        return _with_automatic_change(state, plan.change)
    return None


def propose_next(state: State) -> None:
    """Propose the next table, if there is a reason for one."""
    state.proposal = None
    ring = _next_ring(state)
    if ring is None:
        return
    if state.settings.membership == "gossip":
        adopt(state, ring)
        _spread(state, ring, ring.everyone)
    else:
        agreement.propose(state, ring)


def proposal_timed_out(state: State) -> None:
    """No majority has answered. Give up the changes whose time is over, and try again for the others.

    The proposal stays until the next one takes its place, since it knows the highest ballot.
    """
    for each in [each for each in state.transition.pending if each.until <= state.now]:
        state.transition.pending.remove(each)
        reason = f"a majority of {', '.join(state.ring.names)} did not agree in time"
        _answer(state, each.source, each.request, "uncertain", reason)
    ring = _next_ring(state)
    if ring is not None:
        agreement.propose(state, ring)
    else:
        state.proposal = None


def accepted(state: State, source: str, message: Accepted) -> None:
    """Adopt the ring if this acceptance makes it chosen, and send it to all nodes of the old and the new table."""
    ring = agreement.accepted(state, source, message)
    if ring is not None:
        concerned = (*state.ring.everyone, *ring.everyone)
        adopt(state, ring)
        _spread(state, ring, tuple(dict.fromkeys(concerned)))


def _spread(state: State, ring: Ring, nodes: tuple[str, ...]) -> None:
    for node in nodes:
        if node != state.name:
            state.send(node, RingIs(ring))


# ---------------------------------------------------------------- a new epoch


def ring_is(state: State, source: str, message: RingIs) -> None:
    """Adopt a newer table. With gossip there may be two of one epoch; then the higher proposer's name wins."""
    theirs = message.ring
    ours = state.ring
    agreed = state.settings.membership == "agreed"
    assert not agreed or theirs.epoch != ours.epoch or theirs == ours, (
        f"epoch {ours.epoch} was agreed twice: {ours} and {theirs}"
    )
    if (theirs.epoch, theirs.proposer) > (ours.epoch, ours.proposer):
        adopt(state, theirs)


def adopt(state: State, ring: Ring) -> None:
    """Enter a new epoch: save the table, and start again what the old epoch left unfinished."""
    before = state.ring
    expelled = expulsion.newly_expelled(before, ring)
    if state.name in expelled:
        expulsion.discard_data(state)
    state.set_ring(ring)
    range_transfer.keep_unheard(state)
    state.save("ring", ring)
    if expelled:
        state.explain(rules.EXPELLED, epoch=ring.epoch, members=expelled)
    _explain_epoch(state, before, ring)
    state.proposal = None
    state.cancel_timer("proposal")
    state.transition.held = {}
    state.transition.settling = False
    state.transition.plan = None
    state.tombstones.ring_changed()
    anti_entropy.drop_all(state)
    range_transfer.ring_changed(state)
    coordinator.restart_all(state)
    state.hints.passing = None  # Members refuse what was sent in the past epoch.
    leaving.pass_on(state)
    _answer_settled_requests(state)
    settle_if_all_hold(state)
    if state.proposal is None:
        propose_next(state)


def _answer_settled_requests(state: State) -> None:
    """Answer the requests that the new table has fulfilled or made impossible."""
    waiting = state.transition.pending
    state.transition.pending = []
    for each in waiting:
        refusal = _refusal(state, each.request.change)
        if _is_done(state.ring, each.request):
            _answer(state, each.source, each.request, "ok", "")
        elif refusal:
            _answer(state, each.source, each.request, "refused", refusal)
        else:
            state.transition.pending.append(each)


def _explain_epoch(state: State, before: Ring, ring: Ring) -> None:
    if ring.coming:
        change = _difference(ring.members, ring.coming)
        rule = rules.EPOCH_OF_CHANGE if change else rules.EPOCH_OF_NEW_SHARES
        state.explain(rule, epoch=ring.epoch, change=change, changed=_changed(ring.members, ring.coming))
    else:
        is_reverted = before.coming and ring.members == before.members
        state.explain(rules.EPOCH_REVERTED if is_reverted else rules.EPOCH, epoch=ring.epoch, members=tuple(ring.names))


@lru_cache(maxsize=16)
def _changed(old: tuple[Member, ...], new: tuple[Member, ...]) -> tuple[str, ...]:
    """The nodes that join, leave or get another weight."""
    before = {member.name: member.weight for member in old}
    after = {member.name: member.weight for member in new}
    return tuple(name for name in before | after if before.get(name) != after.get(name))


@lru_cache(maxsize=16)
def _difference(old: tuple[Member, ...], new: tuple[Member, ...]) -> str:
    """`n6 joins, n2 leaves, n3 gets weight 2`. Every node asks for the same."""
    before = {member.name: member for member in old}
    after = {member.name: member for member in new}
    words = [f"{name} joins" for name in after if name not in before]
    words += [f"{name} leaves" for name in before if name not in after]
    words += [
        f"{name} gets weight {member.weight:g}"
        for name, member in after.items()
        if name in before and before[name].weight != member.weight
    ]
    return ", ".join(words)


# ---------------------------------------------------------------- the end of a move


def ranges_held(state: State, source: str, message: RangesHeld) -> None:
    """A node has everything on disk that it gains in this epoch."""
    if message.epoch == state.ring.epoch and state.ring.coming:
        state.transition.held[source] = None
        settle_if_all_hold(state)


def settle_if_all_hold(state: State) -> None:
    """If all nodes hold what they gain, propose to end the move, after a random time so that not all do it at once."""
    if not state.ring.coming or state.transition.settling:
        return
    concerns_us = state.transition.held or state.name in range_transfer.settlers(state)
    if concerns_us and all(node in state.transition.held for node in range_transfer.gainers(state)):
        state.transition.settling = True
        state.set_timer("settle", 0, state.settings.exchange_timeout)


def settle(state: State) -> None:
    """The timer of `settle_if_all_hold` ran out."""
    if state.transition.settling and state.transition.waits_until > state.now:
        state.set_timer("settle", state.transition.waits_until - state.now)
    elif state.transition.settling and state.proposal is None:
        propose_next(state)
