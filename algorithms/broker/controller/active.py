"""The active controller: it decides on committed metadata, and answers when its own records are committed (KIP-631).

The controllers are a Raft group whose log holds the metadata, and the leader of that group is the active one. It works
on one draft at a time: it carries out all waiting requests on a copy of the metadata, and proposes the records that
this takes as one log entry. Requests that arrive in the meantime go into the next draft.

A controller is active only after it has applied everything that its predecessors committed. When it loses the
leadership, nothing uncommitted counts.
"""

from __future__ import annotations

from typing import assert_never

from algorithms.broker import rules
from algorithms.broker.controller import brokers, partitions, topics
from algorithms.broker.controller.draft import Draft
from algorithms.broker.controller.elections import broker_is_up, give_back_to_preferred
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AdminRequest,
    AllocateProducerIdsRequest,
    AllocateProducerIdsResponse,
    AlterBrokerRequest,
    AlterPartitionReassignmentsRequest,
    AlterPartitionRequest,
    AlterPartitionResponse,
    AlterTopicRequest,
    BrokerHeartbeatRequest,
    BrokerHeartbeatResponse,
    BrokerRegistrationRequest,
    BrokerRegistrationResponse,
    ControllerRequest,
    CreateTopicsRequest,
    DeleteTopicsRequest,
    ElectLeadersRequest,
    Response,
)
from algorithms.broker.metadata import MetadataRecords
from algorithms.broker.quorum import admit, hand_over
from algorithms.broker.state import Controller, State
from algorithms.machine import Answer, Ok
from algorithms.replicated.messages import Carried
from algorithms.units import SECOND

REMEMBERED = 1_000
"""How many requests of administrators the active controller recognises if they arrive again."""
QUORUM_SHUTDOWN_TIMEOUT = 5 * SECOND
"""How long the leader of the quorum waits for a successor when its process is to end (KafkaRaftClientDriver)."""


def controller_request(state: State, source: str, request: ControllerRequest) -> None:
    """Queue the request for the next draft. Most heartbeats change nothing and are answered at once."""
    active = state.active
    if not _is_active(state):
        state.send(source, refusal(request, Error.NOT_CONTROLLER, state.controller))
    elif isinstance(request, BrokerRegistrationRequest) and state.lifecycle.has_other_session(state, request):
        state.explain(rules.REFUSE_REGISTRATION, broker=request.broker)
        state.send(source, refusal(request, Error.DUPLICATE_BROKER_REGISTRATION, ""))
    elif isinstance(request, BrokerHeartbeatRequest) and not _needs_decision(state, request):
        _record_contact(state, request)
        state.send(source, brokers.status(state.image, request))
    else:
        if isinstance(request, BrokerRegistrationRequest):
            _admit(state, request.broker)
            state.lifecycle.on_registration(state, request.broker)
        elif isinstance(request, BrokerHeartbeatRequest):
            _record_contact(state, request)
        active.queue.append((source, request))
        decide(state)


def _needs_decision(state: State, request: BrokerHeartbeatRequest) -> bool:
    return state.lifecycle.must_wait_to_leave(request) or brokers.changes_something(state.image, request)


def _record_contact(state: State, request: BrokerHeartbeatRequest) -> None:
    if brokers.why_stale(state.image, request.broker, request.broker_epoch) is Error.NONE:
        state.active.contact[request.broker] = state.now
        state.active.reported[request.broker] = request.current_metadata_offset


def _admit(state: State, broker: str) -> None:
    """A node that the metadata quorum does not know becomes a learner there, so that it receives the metadata."""
    leading = state.raft.leading
    configuration = state.raft.configuration
    known = (*configuration.voters, *configuration.learners)
    if broker not in known and leading is not None and not configuration.old_voters:
        state.explain(rules.ADMIT, broker=broker)
        state.effects += admit(state.quorum, broker, state.now)


def _is_active(state: State) -> bool:
    leading = state.raft.leading
    return leading is not None and state.active.epoch == state.raft.current_term


# ---------------------------------------------------------------- becoming and ceasing to be active


def look_at_leadership(state: State) -> None:
    """After each turn of the quorum: become active, cease to be, or answer what is now committed."""
    active = state.active
    raft = state.raft
    if raft.leading is None or (active.epoch and active.epoch != raft.current_term):
        if active.epoch:
            _resign(state)
    elif not active.epoch and raft.last_applied >= raft.leading.term_start:
        _activate(state)
    elif active.deciding and raft.last_applied >= active.deciding:
        _committed(state)


def _activate(state: State) -> None:
    active = state.active
    active.epoch = state.raft.current_term
    active.ticked_at = state.now
    active.contact = dict.fromkeys(state.lifecycle.inherited_sessions(state), state.now)
    active.rebalance_at = state.now + state.settings.leader_imbalance_check_interval
    state.explain(rules.ACTIVATE, epoch=active.epoch)
    state.timer("controller", state.lifecycle.tick_interval(state))


def _resign(state: State) -> None:
    """Refuse the queued requests. The draft that was proposed is not answered: it may still be committed."""
    queue = state.active.queue
    state.active = Controller()
    state.explain(rules.RESIGN)
    state.cancel("controller")
    for source, request in queue:
        state.send(source, refusal(request, Error.NOT_CONTROLLER, state.controller))


def _committed(state: State) -> None:
    active = state.active
    answers = active.answers
    active.answers = []
    active.deciding = 0
    for target, response in answers:
        state.send(target, response)
    state.lifecycle.after_commit(state)
    decide(state)


def tick(state: State) -> None:
    """Timer `controller`: look for silent brokers, and for leaders to give back."""
    if _is_active(state):
        state.active.was_stalled = _is_tick_overdue(state)
        state.active.ticked_at = state.now
        state.timer("controller", state.lifecycle.tick_interval(state))
        decide(state)
        if state.is_shut_down:
            _hand_over(state)


def _hand_over(state: State) -> None:
    """A broker that was shut down hands the controller's role to the active voter with the longest log.

    It finishes its draft first. Without such a voter it stays the controller.
    """
    leading = state.raft.leading
    if leading is None or leading.transfer is not None or state.active.deciding:
        return
    if able := _successors(state):
        successor = max(able, key=lambda name: leading.progress[name].match_index)
        state.explain(rules.HAND_OVER, successor=successor)
        state.effects += hand_over(state.quorum, successor, state.now)


def _successors(state: State) -> list[str]:
    """The voters that could take over from this leader of the quorum. One that is a broker too must be active."""
    return [name for name in _led_voters(state) if state.settings.separate_controllers or state.image.is_active(name)]


def _led_voters(state: State) -> list[str]:
    """Return the other voters that respond to this node as their leader; none if it does not lead the quorum."""
    leading = state.raft.leading
    voters = state.raft.configuration.voters
    if leading is None:
        return []
    return [name for name, progress in leading.peers if name in voters and progress.is_reachable]


def end_when_relieved(state: State) -> None:
    """Agree to end the process once the broker has stopped, and no other node needs its controller."""
    if state.is_shut_down and not _awaits_successor(state) and not _serves_shutdowns(state):
        state.effects += [Answer(request_id, Ok()) for request_id in state.terminating]
        state.terminating = []


def _awaits_successor(state: State) -> bool:
    """Whether it leads the quorum, and another voter may still take over (KafkaRaftClient.maybeCompleteShutdown)."""
    return bool(_led_voters(state)) and state.now < state.stopped_at + QUORUM_SHUTDOWN_TIMEOUT


def _serves_shutdowns(state: State) -> bool:
    """Whether its controller stays for one heartbeat of the brokers that may be shutting down at the same time.

    Kafka closes a node's broker before its controller (KafkaRaftServer.shutdown), which takes about that long. Without
    that delay, the first nodes to exit would take the quorum with them, and the others would wait to be killed.
    """
    is_combined = state.is_broker and state.name in state.raft.configuration.voters
    if not is_combined or state.now >= state.stopped_at + state.settings.broker_heartbeat_interval:
        return False
    others = (broker for broker in state.image.brokers.values() if broker.name != state.name)
    return state.raft.leading is not None or any(broker.is_shutting_down and not broker.is_fenced for broker in others)


# ---------------------------------------------------------------- deciding


def decide(state: State) -> None:
    """Make a draft of all that waits, unless one is under way or another controller is about to take over."""
    active = state.active
    leading = state.raft.leading
    if (
        active.deciding
        or (leading is not None and leading.transfer is not None)
        or not (active.queue or _silent(state) or _is_time_to_rebalance(state) or _lacks_topics(state))
    ):
        return
    draft = Draft(state.image, state.raft.log.last_index + 1, state.settings, state.nodes)
    draft.is_starting = not _has_waited(state)
    draft.placement_seed = state.placement_seed
    for broker in _silent(state):
        brokers.fence(draft, broker)
    if _is_time_to_rebalance(state):
        active.rebalance_at = state.now + state.settings.leader_imbalance_check_interval
        broker_is_up(draft)  # A topic may have allowed unclean elections since its last replica returned.
        if state.settings.auto_leader_rebalance_enable:
            give_back_to_preferred(draft)
    queue = active.queue
    active.queue = []
    if _lacks_topics(state):
        topics.create_initial(draft, [request for _, request in queue], _has_waited(state))
    answers = [(source, _carry_out_once(state, draft, request)) for source, request in queue]
    if draft.records:
        _propose(state, draft, answers)
    else:
        for target, response in answers:
            state.send(target, response)


def _propose(state: State, draft: Draft, answers: list[tuple[str, Response]]) -> None:
    active = state.active
    state.effects += draft.notes
    active.deciding = draft.offset
    active.answers = answers
    effects, result = state.quorum.ask(Carried(MetadataRecords(tuple(draft.records))), state.now)
    state.effects += effects
    assert result == Ok(draft.offset), f"the metadata quorum put records of offset {draft.offset} at {result}"
    look_at_leadership(state)


def _silent(state: State) -> list[str]:
    """Brokers that are not fenced and have sent no heartbeat for a session timeout."""
    known = state.image.brokers
    contact = state.active.contact
    timeout = state.settings.broker_session_timeout
    silent = [
        name
        for name, broker in known.items()
        if not broker.is_fenced and state.now - contact.get(name, state.now) > timeout
    ]
    return [] if silent and is_catching_up(state) else silent


def is_catching_up(state: State) -> bool:
    """Whether the only controller has just stood still. It fences nobody until its next tick, because the heartbeats
    that it has missed may wait in its queue. One of several controllers is deposed by such a stall."""
    return len(state.raft.configuration.voters) == 1 and (state.active.was_stalled or _is_tick_overdue(state))


def _is_tick_overdue(state: State) -> bool:
    longest = max(state.settings.broker_heartbeat_interval, 2 * state.lifecycle.tick_interval(state))
    return state.now - state.active.ticked_at > longest


def _lacks_topics(state: State) -> bool:
    """Whether the `initial_topics` are still to be created. They come first, so a deleted one does not come back."""
    return bool(state.settings.initial_topics) and not state.image.has_had_topics


def _has_waited(state: State) -> bool:
    """Whether a broker that has not appeared yet must be assumed to be down."""
    return state.now > 2 * state.settings.broker_session_timeout


def _is_time_to_rebalance(state: State) -> bool:
    return state.now >= state.active.rebalance_at


def _carry_out_once(state: State, draft: Draft, request: ControllerRequest) -> Response:
    """A copy of an administrator's request gets the first one's answer. Carried out again, it would be refused for what
    it has done itself, or undo a later request."""
    active = state.active
    if isinstance(request, BrokerHeartbeatRequest) and state.lifecycle.must_wait_to_leave(request):
        return brokers.leave(draft, request, active)
    if not isinstance(request, AdminRequest):
        return carry_out(draft, request)
    if request in active.carried_out:
        return active.carried_out[request]
    response = carry_out(draft, request)
    if response.error is Error.NONE:
        active.carried_out[request] = response
        if len(active.carried_out) > REMEMBERED:
            del active.carried_out[next(iter(active.carried_out))]
    return response


def carry_out(draft: Draft, request: ControllerRequest) -> Response:
    """Put the records that the request takes into the draft. The response is sent when they are committed."""
    match request:
        case BrokerHeartbeatRequest():
            return brokers.heartbeat(draft, request)
        case AlterPartitionRequest():
            return partitions.alter_partition(draft, request)
        case BrokerRegistrationRequest():
            return brokers.register(draft, request)
        case AllocateProducerIdsRequest():
            return brokers.allocate(draft, request)
        case CreateTopicsRequest():
            return topics.create(draft, request)
        case DeleteTopicsRequest():
            return topics.delete(draft, request)
        case AlterTopicRequest():
            return topics.alter(draft, request)
        case AlterPartitionReassignmentsRequest():
            return partitions.reassign(draft, request)
        case ElectLeadersRequest():
            return partitions.elect_leader(draft, request)
        case AlterBrokerRequest():
            return brokers.alter(draft, request)
        case _:
            assert_never(request)


def refusal(request: ControllerRequest, error: Error, hint: str) -> Response:
    """The response that belongs to the request, with an error."""
    header = request.client_id, request.correlation_id
    match request:
        case BrokerHeartbeatRequest():
            return BrokerHeartbeatResponse(*header, error, hint=hint)
        case AlterPartitionRequest():
            return AlterPartitionResponse(*header, error, hint=hint)
        case BrokerRegistrationRequest():
            return BrokerRegistrationResponse(*header, error, hint=hint)
        case AllocateProducerIdsRequest():
            return AllocateProducerIdsResponse(*header, error, hint=hint)
        case _:
            return AdministrationResponse(*header, error, hint=hint)
