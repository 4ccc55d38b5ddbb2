"""Brokers as the controller sees them: registration, fencing, controlled shutdown (KIP-631, KIP-841, KIP-966).

A broker that sends no heartbeat for a session timeout is fenced, and a fenced broker neither leads nor is in
sync. Every life registers anew, and requests from earlier ones are refused.
"""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.broker.controller.draft import Draft
from algorithms.broker.controller.elections import broker_is_down, broker_is_up
from algorithms.broker.errors import Error
from algorithms.broker.image import Image
from algorithms.broker.messages import (
    AdministrationResponse,
    AllocateProducerIdsRequest,
    AllocateProducerIdsResponse,
    AlterBrokerRequest,
    BrokerHeartbeatRequest,
    BrokerHeartbeatResponse,
    BrokerRegistrationRequest,
    BrokerRegistrationResponse,
)
from algorithms.broker.metadata import (
    BrokerConfigRecord,
    BrokerRegistrationChangeRecord,
    ProducerIdsRecord,
    RegisterBrokerRecord,
)
from algorithms.broker.state import Controller

BLOCK = 1_000
"""Producer ids in the block that a broker receives (KIP-730)."""


def register(draft: Draft, request: BrokerRegistrationRequest) -> BrokerRegistrationResponse:
    """Register a new life of a broker. It starts fenced, and other brokers take over what its last life led."""
    broker = request.broker
    header = (request.client_id, request.correlation_id)
    known = draft.image.brokers.get(broker)
    if known is not None and known.incarnation == request.incarnation:
        return BrokerRegistrationResponse(*header, broker_epoch=known.broker_epoch)  # A second copy.
    if known is not None and known.incarnation > request.incarnation:
        return BrokerRegistrationResponse(*header, Error.STALE_BROKER_EPOCH)
    draft.put(RegisterBrokerRecord(broker, request.incarnation, request.rack))
    draft.explain(rules.REGISTER, broker=broker, incarnation=request.incarnation)
    broker_is_down(draft, broker, may_lack=not request.is_clean)
    return BrokerRegistrationResponse(*header, broker_epoch=draft.offset)


def why_stale(image: Image, broker: str, broker_epoch: int) -> Error:
    """The error for a request from an unknown broker, or from an earlier life of a known one."""
    known = image.brokers.get(broker)
    if known is None:
        return Error.BROKER_ID_NOT_REGISTERED
    return Error.NONE if known.broker_epoch == broker_epoch else Error.STALE_BROKER_EPOCH


def changes_something(image: Image, request: BrokerHeartbeatRequest) -> bool:
    """Whether the heartbeat requires a decision."""
    if why_stale(image, request.broker, request.broker_epoch) is not Error.NONE:
        return False
    known = image.brokers[request.broker]
    if request.want_shut_down:
        return not known.is_shutting_down
    return known.is_fenced and request.current_metadata_offset >= known.broker_epoch


def heartbeat(draft: Draft, request: BrokerHeartbeatRequest) -> BrokerHeartbeatResponse:
    """Unfence a broker that has caught up, or begin the shutdown of one that asks for it."""
    if changes_something(draft.image, request):
        known = draft.image.brokers[request.broker]
        fenced = known.is_fenced and request.want_shut_down
        change = BrokerRegistrationChangeRecord(known.name, known.broker_epoch, fenced, request.want_shut_down)
        draft.put(change)
        if request.want_shut_down:
            draft.explain(rules.MOVE_LEADERSHIPS, broker=known.name)
            broker_is_down(draft, known.name)
        else:
            draft.explain(rules.UNFENCE, broker=known.name)
            broker_is_up(draft)
    return status(draft.image, request)


def leave(draft: Draft, request: BrokerHeartbeatRequest, active: Controller) -> BrokerHeartbeatResponse:
    """Kafka's controlled shutdown (BrokerHeartbeatManager.calculateNextBrokerState).

    The broker is fenced, and may stop, once every active broker has reported the metadata in which it leads nothing.
    """
    image = draft.image
    name = request.broker
    if why_stale(image, name, request.broker_epoch) is not Error.NONE:
        return status(image, request)
    if not image.brokers[name].is_shutting_down:
        leads = any(partition.leader == name for partition in image.partitions.values())
        active.handed_over[name] = draft.offset if leads else -1
        heartbeat(draft, request)
    known = image.brokers[name]
    awaited = active.handed_over.get(name, -1)
    if not known.is_fenced:
        if any(active.reported.get(broker, -1) < awaited for broker in image.active_brokers()):
            return replace(status(image, request), should_shut_down=False)
        draft.put(BrokerRegistrationChangeRecord(name, known.broker_epoch, True, True))
    return status(image, request)


def status(image: Image, request: BrokerHeartbeatRequest) -> BrokerHeartbeatResponse:
    """The broker's status, as the answer to its heartbeat."""
    header = request.client_id, request.correlation_id
    stale = why_stale(image, request.broker, request.broker_epoch)
    if stale is not Error.NONE:
        return BrokerHeartbeatResponse(*header, stale)
    known = image.brokers[request.broker]
    caught_up = request.current_metadata_offset >= known.broker_epoch
    leads = known.is_shutting_down and any(partition.leader == known.name for partition in image.partitions.values())
    return BrokerHeartbeatResponse(
        *header,
        is_caught_up=caught_up,
        is_fenced=known.is_fenced,
        should_shut_down=known.is_shutting_down and request.want_shut_down and not leads,
    )


def fence(draft: Draft, broker: str) -> None:
    """Fence a broker whose session has expired. Without `exact_lifecycle`, that also ends a controlled shutdown."""
    known = draft.image.brokers[broker]
    draft.put(BrokerRegistrationChangeRecord(broker, known.broker_epoch, True, known.is_shutting_down))
    draft.explain(rules.FENCE_AFTER_SHUTDOWN if known.is_shutting_down else rules.FENCE, broker=broker)
    broker_is_down(draft, broker)


def allocate(draft: Draft, request: AllocateProducerIdsRequest) -> AllocateProducerIdsResponse:
    """Assign the next block of producer ids."""
    header = request.client_id, request.correlation_id
    stale = why_stale(draft.image, request.broker, request.broker_epoch)
    if stale is not Error.NONE:
        return AllocateProducerIdsResponse(*header, stale)
    first = draft.image.next_producer_id
    draft.put(ProducerIdsRecord(request.broker, first + BLOCK))
    return AllocateProducerIdsResponse(*header, first=first, count=BLOCK)


def alter(draft: Draft, request: AlterBrokerRequest) -> AdministrationResponse:
    """Store the changed settings of a broker."""
    before = draft.image.broker_configs.get(request.broker_id)
    settings = dict((*(before.settings if before else ()), *request.changes))
    kept = tuple((name, text) for name, text in settings.items() if text is not None)
    draft.put(BrokerConfigRecord(request.broker_id, kept))
    return AdministrationResponse(request.client_id, request.correlation_id)
