"""Why a group leaves records unread, or cannot get them yet, as records that are read from brokers and consumers."""

from collections.abc import Iterable, Mapping, Sequence
from enum import Enum, auto
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.groups.group import REBALANCING
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition, write_partition
from playground.health import (
    CUT_OFF,
    LEAST_SHARE,
    SLOW_CONSUMER,
    WHOLE,
    Cause,
    LinkGap,
    Missing,
    Reason,
    Unavailability,
    UnavailableNodes,
    Work,
)
from playground.systems.broker.state.groups import GroupState
from playground.systems.broker.state.service import BrokerState
from playground.systems.broker.state.unavailability import AllPartitions


class LagReason(Enum):
    """What the records wait for, while their partition is up."""

    # No member that runs owns the partition.
    NO_MEMBER = auto()
    MEMBERS_STOPPED = auto()
    NO_COORDINATOR = auto()
    OLD_COORDINATOR = auto()
    UNKNOWN_COORDINATOR = auto()
    MEMBER_ABSENT = auto()
    MEMBER_RESTARTED = auto()
    MEMBER_DEPARTED = auto()
    CANNOT_REBALANCE = auto()
    ASSIGNMENT_UNREPLICATED = auto()
    OFFSETS_UNREPLICATED = auto()
    INITIAL_DELAY = auto()
    REBALANCE = auto()
    REBALANCE_AWAITS_BATCH = auto()
    UNKNOWN_PARTITION = auto()
    UNKNOWN_PARTITION_SKIPPED = auto()
    UNOWNED = auto()
    # Its owner does not keep up.
    LEADER_OUT_OF_REACH = auto()
    OLD_LEADER = auto()
    OLD_LEADER_GONE = auto()
    OLD_LEADER_ANSWERS = auto()
    OLD_METADATA_SOURCE = auto()
    FETCH_TIMEOUT = auto()
    FETCH_MIN_BYTES = auto()
    FETCH = auto()
    POLL_TOO_LONG = auto()
    SLOWED = auto()
    BUSY = auto()
    BUSY_WITH_REPEATS = auto()
    # The leader holds the records back.
    HIGH_WATERMARK = auto()
    OPEN_TRANSACTION = auto()


class LagCause(NamedTuple):
    """What keeps a group from the records of one partition. Each `reason` uses only some of the other fields."""

    reason: LagReason
    faults: tuple[UnavailableNodes | LinkGap, ...] = ()
    client: str = ""
    """The consumer that owns the partition, or the producer whose transaction is open."""
    awaited: tuple[str, ...] = ()
    """The members that the group waits for, or the broker that the consumer takes for the leader or coordinator."""
    timeout: str = ""
    """The setting that decides how long it lasts, by its real name and with its value."""
    request_timeout: str = ""
    """Likewise, if it runs out before that one."""
    slowed_to: int | None = None
    """How long the `client` takes for each record, if a fault has set that (us)."""


class Members(NamedTuple):
    """The clients of one group."""

    group: str
    present: Mapping[str, BrokerClient]
    ever: Iterable[str]
    """All that have been in it. A client that is killed no longer knows its group."""
    repeating: set[str]
    """The clients whose last poll had mostly records that their group had read already."""


def first_fault[CauseT: Cause | Unavailability | LagCause](
    samples: Mapping[CauseT, int], first_seen: Mapping[CauseT, int]
) -> tuple[Cause | None, int]:
    """Return the first cause of a lag that names nodes and has a good part of the `samples`, and when it started."""
    least = LEAST_SHARE * sum(samples.values())
    for cause, count in samples.items():
        why = _as_cause(cause)
        if count >= least and why is not None and why.missing:
            return why, first_seen[cause]
    return None, 0


def busy_consumer(cause: Cause | LagCause) -> str:
    """Return the consumer whose processing time is the cause of a lag; empty for any other cause."""
    return cause.client if isinstance(cause, LagCause) and cause.reason is LagReason.BUSY else ""


def _as_cause(cause: Cause | Unavailability | LagCause) -> Cause | None:
    if isinstance(cause, Cause):
        return cause
    if isinstance(cause, Unavailability):
        return cause.why

    missing: list[Missing] = []
    for fault in cause.faults:
        if isinstance(fault, LinkGap):
            missing.append(Missing(fault.node, CUT_OFF, fault.others))
        else:
            missing += [Missing(node, fault.trouble) for node in fault.nodes]
    if cause.reason is LagReason.MEMBER_RESTARTED:
        missing += [Missing(member, "down") for member in cause.awaited]
    if cause.slowed_to is not None:
        missing.append(Missing(cause.client, SLOW_CONSUMER))
    return Cause(Reason.STATED, tuple(missing))


def why_unread(state: BrokerState, members: Members, partition: TopicPartition) -> Cause | LagCause:
    """What keeps a group from readable records. If their partition is down, that is the cause of its outage."""
    down = state.causes[True]
    if cause := down.get(WHOLE) or down.get(write_partition(partition)):
        return cause
    servers = state.servers
    running = list(filter(servers.runs, members.present))
    if not running:
        stopped = servers.absences([name for name in members.ever if not servers.runs(name)])
        return LagCause(LagReason.MEMBERS_STOPPED if stopped else LagReason.NO_MEMBER, stopped)
    for name in running:
        consumer = members.present[name].consumer
        if partition in consumer.reading():
            if consumer.is_revoking:
                return LagCause(LagReason.REBALANCE, timeout=state.timeline.timeout("client.revoke_time", name))
            return _why_slow(state, members, name, partition)
    return _why_unowned(state, members, running, partition)


def _why_unowned(state: BrokerState, members: Members, running: Sequence[str], partition: TopicPartition) -> LagCause:
    servers = state.servers
    timeout = state.timeline.timeout
    known = state.groups.get(members.group)
    if known is None or known.coordinator in state.gone:
        return LagCause(LagReason.NO_COORDINATOR, servers.absences(state.gone))
    if cause := _awaited_session(state, known):
        return cause
    if known.cannot_rebalance:
        return LagCause(LagReason.CANNOT_REBALANCE, servers.absences(state.gone))
    if known.group.is_writing and (faults := servers.absences(state.unfenced)):
        return LagCause(LagReason.ASSIGNMENT_UNREPLICATED, faults, timeout=timeout(state.isr_timeout))
    if known.group.join_opens > state.states[known.coordinator].now:
        return LagCause(LagReason.INITIAL_DELAY, timeout=timeout("group_initial_rebalance_delay"))
    if cause := _awaited_old_coordinator(state, members, running, known.coordinator):
        return cause
    clients = [members.present[name] for name in running]
    if _is_rebalancing(known, clients):
        return _why_rebalancing(state, members, running, known)
    if _awaits_metadata(clients, partition):
        skips = clients[0].session.settings.auto_offset_reset == "latest"
        reason = LagReason.UNKNOWN_PARTITION_SKIPPED if skips else LagReason.UNKNOWN_PARTITION
        return LagCause(reason, timeout=timeout("client.metadata_max_age", running[0]))
    return LagCause(LagReason.UNOWNED)


def _awaited_old_coordinator(
    state: BrokerState, members: Members, running: Sequence[str], coordinator: str
) -> LagCause | None:
    """Return the cause if a consumer still sends its group requests to a former coordinator that cannot respond."""
    servers = state.servers
    for name in running:
        assumed = members.present[name].session.known_coordinator("GROUP", members.group)
        if assumed in ("", coordinator) or servers.talk(name, assumed) or servers.refuses(assumed):
            continue
        fault = servers.gap_of(name, assumed) if servers.runs(assumed) else servers.absence_of([assumed])
        timeout = state.timeline.timeout("client.request_timeout", name)
        return LagCause(LagReason.OLD_COORDINATOR, (fault,), client=name, awaited=(assumed,), timeout=timeout)
    return None


def _is_rebalancing(known: GroupState, clients: Sequence[BrokerClient]) -> bool:
    """From the first member's wish to join until the last has found out where to read."""
    if known.group.state in REBALANCING or known.is_sending_assignments or known.is_finding_offsets:
        return True
    return any(client.consumer.state_word != "stable" or client.consumer.is_revoking for client in clients)


def _awaits_metadata(clients: Sequence[BrokerClient], partition: TopicPartition) -> bool:
    """With the classic protocol a member assigns the partitions, so one that its metadata lack goes to nobody."""
    classic = (client for client in clients if client.session.settings.group_protocol != "consumer")
    known = (client.session.partitions(partition.topic) for client in classic)
    return any(partitions and partition not in partitions for partitions in known)


def _awaited_session(state: BrokerState, known: GroupState) -> LagCause | None:
    """The cause if the group counts on a member that is gone, until its session ends."""
    servers = state.servers
    awaited = tuple(known.absent or known.restarted or known.departed)
    if not awaited:
        return None
    if state.timeline.spec.client_settings(awaited[0]).group_protocol == "consumer":
        timeout = state.timeline.timeout("group_consumer_session_timeout")
    else:
        timeout = state.timeline.timeout("client.session_timeout", awaited[0])
    if not known.absent:
        reason = LagReason.MEMBER_RESTARTED if known.restarted else LagReason.MEMBER_DEPARTED
        return LagCause(reason, awaited=awaited, timeout=timeout)
    stopped = [name for name in awaited if not servers.runs(name)]
    faults = servers.absences(stopped) or (servers.gap_of(known.coordinator, *awaited),)
    return LagCause(LagReason.MEMBER_ABSENT, faults, awaited=awaited, timeout=timeout)


def _why_rebalancing(state: BrokerState, members: Members, running: Sequence[str], known: GroupState) -> LagCause:
    """Return what delays a rebalance. The members' heartbeats set its pace only if nothing else holds them up."""
    timeout = state.timeline.timeout
    for name in running:
        consumer = members.present[name].consumer
        if consumer.is_revoking:
            return LagCause(LagReason.REBALANCE, timeout=timeout("client.revoke_time", name))
        if consumer.is_delaying_rebalance:
            if (slowed_to := _slowed_to(members.present[name])) is not None:
                return LagCause(LagReason.REBALANCE_AWAITS_BATCH, client=name, awaited=(name,), slowed_to=slowed_to)
            process_time = timeout("client.process_time", name)
            return LagCause(LagReason.REBALANCE_AWAITS_BATCH, awaited=(name,), timeout=process_time)
    if faults := state.servers.absences([name for name in state.unfenced if name in known.awaited_replicas]):
        return LagCause(LagReason.OFFSETS_UNREPLICATED, faults, timeout=timeout(state.isr_timeout))
    for name in running:
        if members.present[name].session.known_coordinator("GROUP", members.group) != known.coordinator:
            return LagCause(LagReason.UNKNOWN_COORDINATOR)
    if known.group.state not in REBALANCING and not known.is_sending_assignments:
        return LagCause(LagReason.REBALANCE)  # The members have their partitions, and are looking up offsets.
    return LagCause(LagReason.REBALANCE, timeout=timeout(_pace_of_rebalance(members.present[running[0]]), running[0]))


def _pace_of_rebalance(member: BrokerClient) -> str:
    """The setting that makes a rebalance slow. Members learn of it, and of each further round, by a heartbeat."""
    settings = member.session.settings
    if settings.group_protocol == "consumer":
        return "group_consumer_heartbeat_interval"
    is_eager = settings.partition_assignment_strategy != "cooperative_sticky"
    if is_eager and settings.revoke_time > settings.heartbeat_interval:
        return "client.revoke_time"
    return "client.heartbeat_interval"


def _why_slow(state: BrokerState, members: Members, name: str, partition: TopicPartition) -> LagCause:
    client = members.present[name]
    record = state.image.partitions.get(partition)
    leader = record.leader if record else ""
    asked = client.session.leader(partition)
    if leader and not state.servers.talk(name, leader):
        return LagCause(LagReason.LEADER_OUT_OF_REACH, (state.servers.gap_of(name, leader),))
    if leader and asked not in ("", leader):
        return _why_misdirected(state, name, client, asked, leader)
    if not client.consumer.is_busy:
        return _why_unfetched(state, name)
    slowed_to = _slowed_to(client)
    if client.consumer.is_overrunning:
        cause = LagCause(LagReason.POLL_TOO_LONG, timeout=state.timeline.timeout("client.max_poll_interval", name))
        return cause if slowed_to is None else cause._replace(client=name, slowed_to=slowed_to)
    if slowed_to is not None:
        return LagCause(LagReason.SLOWED, client=name, slowed_to=slowed_to)
    reason = LagReason.BUSY_WITH_REPEATS if name in members.repeating else LagReason.BUSY
    return LagCause(reason, client=name, timeout=state.timeline.timeout("client.process_time", name))


def _slowed_to(client: BrokerClient) -> int | None:
    """Return a consumer's time for each record if a fault has raised it; otherwise None."""
    process_time = client.consumer.process_time
    return process_time if process_time > client.session.settings.process_time else None


def _why_misdirected(state: BrokerState, name: str, client: BrokerClient, asked: str, leader: str) -> LagCause:
    """The cause if a consumer asks a broker that no longer leads, with the timeout that makes it leave."""
    servers = state.servers
    timeout = state.timeline.timeout
    cause = LagCause(LagReason.OLD_LEADER, client=name, awaited=(asked,))
    if asked in state.gone:
        cause = cause._replace(reason=LagReason.OLD_LEADER_GONE, faults=(servers.absence_of([asked]),))
    elif asked in state.states and not servers.talk(asked, leader):
        cause = cause._replace(faults=(servers.gap_of(asked, leader),))
    if servers.refuses(asked):
        return cause._replace(timeout=timeout("client.retry_backoff_max", name))
    if not servers.talk(name, asked):
        return cause._replace(timeout=timeout("client.request_timeout", name))
    if asked not in state.gone:
        return cause
    # Its fetches get no error, so it asks only when its metadata are old. It then picks the least loaded of the
    # brokers that it is connected to (NetworkClient.leastLoadedNode), which may be this one again.
    if all(source in state.gone for source in client.session.metadata_sources()):
        return cause._replace(reason=LagReason.OLD_METADATA_SOURCE)  # No interval would be short enough.
    return cause._replace(reason=LagReason.OLD_LEADER_ANSWERS, timeout=timeout("client.metadata_max_age", name))


def _why_unfetched(state: BrokerState, name: str) -> LagCause:
    settings = state.timeline.spec.client_settings(name)
    max_wait = state.timeline.timeout("client.fetch_max_wait", name)
    if settings.request_timeout <= settings.fetch_max_wait:
        request_timeout = state.timeline.timeout("client.request_timeout", name)
        return LagCause(LagReason.FETCH_TIMEOUT, client=name, timeout=max_wait, request_timeout=request_timeout)
    if settings.fetch_min_bytes > 1:
        return LagCause(LagReason.FETCH_MIN_BYTES, client=name, timeout=max_wait)
    return LagCause(LagReason.FETCH, client=name)


def why_held_back(
    state: AllPartitions, partition: TopicPartition, replica: Replica, readable: int, producers: Mapping[int, str]
) -> Unavailability | LagCause:
    """Why a leader hands out nothing from the offset `readable` on. `producers` has the clients by producer id."""
    unfinished = replica.producers.open_transactions() if readable < replica.high_watermark else ()
    for unavailability in state.unavailabilities():
        if write_partition(partition) in unavailability.shards or (
            unfinished and unavailability.work is Work.TRANSACTIONS
        ):
            return replace(unavailability, shards=())  # It is the same cause, whichever other partitions share it.
    if not unfinished:
        return LagCause(LagReason.HIGH_WATERMARK)
    name = producers.get(unfinished[0].producer_id)
    if name is None:
        return LagCause(LagReason.OPEN_TRANSACTION)
    faults = () if state.servers.runs(name) else state.servers.absences([name])
    timeout = state.timeline.timeout("client.transaction_timeout", name)
    return LagCause(LagReason.OPEN_TRANSACTION, faults, client=name, timeout=timeout)
