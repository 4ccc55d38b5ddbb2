"""What a walk through the brokers still waits for. Each sentence stays the same for as long as its cause does."""

from collections.abc import Iterator, Mapping

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.groups.group import COMPLETING, PREPARING, REBALANCING, Group, Member
from algorithms.broker.image import Image
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.state import State
from algorithms.broker.topics import OFFSETS_TOPIC
from playground.system_api import Trail, shown
from playground.systems.broker import lookup
from playground.systems.broker.narration.fault_walkthrough.wording import several
from playground.systems.broker.narration.record_copies import format_partition
from playground.text import are_needed, listed, they


def controller_with_majority(trail: Trail) -> State | None:
    """The active controller, if it can commit its decisions."""
    states = (trail.machine(name).state for name in lookup.controllers(trail.world, trail.service))
    return next((state for state in states if 2 * _reach(trail, state) > len(state.raft.configuration.voters)), None)


def _reach(trail: Trail, state: State) -> int:
    return sum(trail.can_talk(state.name, name) for name in state.raft.configuration.voters)


def overdue(controller: State) -> dict[str, int]:
    """By active broker that has missed a heartbeat: for how long it has been silent (us)."""
    now = controller.now
    contact = controller.active.contact
    silences = {name: now - contact.get(name, now) for name in controller.image.active_brokers()}
    return {name: time for name, time in silences.items() if time > 2 * controller.settings.broker_heartbeat_interval}


def outside_the_isr(trail: Trail) -> list[str]:
    """The unfenced brokers that can reach the leader of a partition, and are not in its ISR."""
    image = lookup.newest_image(trail.world, trail.service) or Image()
    outside = {
        name
        for record in image.partitions.values()
        for name in record.replicas
        if name not in record.in_sync_replicas and image.is_active(name) and trail.can_talk(name, record.leader)
    }
    return [name for name in image.brokers if name in outside]


# ---------------------------------------------------------------- the brokers


def of_brokers(trail: Trail, failed_over: PartitionRecord | None) -> Iterator[str]:
    """What is open in a fail-over, the earliest stage first."""
    states = {
        name: state for name, state in lookup.brokers(trail.world, trail.service).items() if trail.is_working(name)
    }
    controller = controller_with_majority(trail)
    if controller is None:
        yield _why_no_controller(trail, states)
        return
    image = controller.image
    near = [state for state in states.values() if trail.can_talk(controller.name, state.name)]
    silent = overdue(controller)
    if lost := [name for name in image.active_brokers() if name in silent or not trail.can_talk(controller.name, name)]:
        yield f"Controller {controller.name} fences {listed(lost)} only after a whole session without a heartbeat."
    if fenced := [state.name for state in near if state.is_broker and _is_starting(state, image)]:
        yield _why_fenced(trail, fenced)
    if stopping := [state.name for state in near if state.is_shutting_down and not state.is_shut_down]:
        yield f"{they(stopping, 'has', 'have')} not finished shutting down."
    if failed_over is not None and (unaware := [state.name for state in near if _is_unaware(state, failed_over)]):
        yield f"{they(unaware, 'has', 'have')} not yet learned who leads {format_partition(failed_over.partition)}."
    if outside := outside_the_isr(trail):
        yield f"{they(outside, 'has', 'have')} not caught up with every partition yet."
    led = [record for record in image.partitions.values() if trail.is_working(record.leader)]
    if any(not trail.can_talk(record.leader, name) for record in led for name in record.in_sync_replicas):
        yield "A leader cannot talk to one of its followers, which stays in the ISR until it lags for too long."
    for record in image.partitions.values():
        lacking = [name for name in record.replicas if name not in (*record.in_sync_replicas, *record.removing)]
        if lacking and (record.adding or record.removing):
            partition_name = format_partition(record.partition)
            yield f"The reassignment of {partition_name} ends once {they(lacking, 'is', 'are')} in sync."
    if offline := [record for record in image.partitions.values() if not record.leader]:
        able = {name for record in offline for name in (*record.in_sync_replicas, *record.eligible_leader_replicas)}
        awaited = listed([name for name in image.brokers if name in able]) or "the last leader"
        leaderless = several(record.partition for record in offline)
        yield f"There is no leader for {leaderless}, which must wait for {awaited}."
    if controller.active.deciding:
        yield f"Controller {controller.name} has not committed its last decision yet."


def _why_fenced(trail: Trail, names: list[str]) -> str:
    if full := [name for name in names if trail.world.node(name).disk.full]:
        return f"{they(full, 'stays', 'stay')} fenced for as long as the disk is full."
    return f"{they(names, 'is', 'are')} within the controller's reach, but still fenced."


def _why_no_controller(trail: Trail, states: dict[str, State]) -> str:
    if not states:
        return "No broker is running."
    best = max(states.values(), key=lambda state: _reach(trail, state))
    reach = _reach(trail, best)
    voters = len(best.raft.configuration.voters)
    if 2 * reach > voters:
        return "No controller is in touch with a majority of the voters, and no election has succeeded yet."
    count = f"no broker reaches more than {reach} of the {voters} voters, and {are_needed(voters // 2 + 1)}"
    return f"No leader and no ISR can change without a controller: {count}."


def _is_starting(state: State, image: Image) -> bool:
    known = image.brokers.get(state.name)
    return not state.is_shutting_down and (known is None or known.is_fenced or known.incarnation != state.incarnation)


def _is_unaware(state: State, record: PartitionRecord) -> bool:
    replica = state.replicas.get(record.partition)
    return replica is not None and not state.is_shut_down and replica.leader_epoch < record.leader_epoch


# ---------------------------------------------------------------- the groups


def of_groups(trail: Trail, addressed: Mapping[str, str]) -> Iterator[str]:
    """What is open in a rebalance. `addressed` has the broker that each client takes for its coordinator."""
    world = trail.world
    service = trail.service
    clients = {name: client for name, client in lookup.clients(world, service).items() if trail.is_working(name)}
    wanted = {client.consumer.group for client in clients.values() if client.consumer.group}
    for name in sorted({*wanted, *lookup.groups(world, service)}):
        found = lookup.group_and_coordinator(world, service, name)
        if found is None or not trail.is_working(found[1]):
            yield f"Group {shown(name)} has no working coordinator."
        else:
            consumers = {node: client for node, client in clients.items() if client.consumer.group == name}
            yield from _of_group(trail, *found, consumers)
            if any(addressed.get(node, found[1]) != found[1] for node in consumers):
                yield f"Not every consumer of group {shown(name)} has found the coordinator {found[1]} yet."


def _of_group(trail: Trail, group: Group, coordinator: str, consumers: dict[str, BrokerClient]) -> Iterator[str]:
    name = shown(group.name)
    members = group.members.values()
    if group.state in REBALANCING and not _can_store(trail.machine(coordinator).state, group):
        yield f"Group {name} cannot finish its rebalance: too few replicas of {OFFSETS_TOPIC} are in sync."
    gone = [member for member in members if _is_gone(trail, member, coordinator)]
    for consumer in (member.consumer for member in gone if member.consumer is not None):
        if owed := [it.partition for it in consumer.held if it not in consumer.target]:
            yield f"No other member gets {several(owed)} until {consumer.client} gives that up, or its session ends."
    if absent := sorted(member.client for member in gone):
        yield f"{they(absent, 'stays', 'stay')} in group {name} until a whole session passes without a heartbeat."
    if group.state == PREPARING:
        yield f"Coordinator {coordinator} waits for the JoinGroup of every member of group {name}."
    elif group.state == COMPLETING:
        yield f"Group {name} waits until its leader's SyncGroup has come, and the assignment is stored."
    elif group.state in REBALANCING:
        yield f"Not every member of group {name} has reached its target assignment yet."
    if not _is_all_assigned(trail.machine(coordinator).state.image, group):
        yield f"Not every partition has an owner in group {name} yet."
    if cut_off := [node for node in consumers if not trail.can_talk(node, coordinator)]:
        yield f"{listed(cut_off)} cannot reach {coordinator}, the coordinator of group {name}."
    if not all(_is_at_work(group, client) for client in consumers.values()):
        yield f"Not every consumer of group {name} is reading its partitions yet."


def _can_store(coordinator: State, group: Group) -> bool:
    """Whether the group's partition of the offsets topic takes writes."""
    homes = (key for key, groups in coordinator.groups.coordinated.items() if group.name in groups)
    return all(coordinator.enough_in_sync(coordinator.replicas[key]) for key in homes)


def _is_all_assigned(image: Image, group: Group) -> bool:
    """Between the two rounds of a cooperative rebalance, the group is stable while some partitions have no owner."""
    topics = {topic for member in group.members.values() for it in member.protocols for topic in it.subscription.topics}
    return {record.partition for topic in topics for record in image.of_topic(topic)} <= {*group.assigned()}


def _is_gone(trail: Trail, member: Member, coordinator: str) -> bool:
    """Whether the member's process has ended or is out of reach. A real program's gateway shows only the latter."""
    if not trail.can_talk(member.client, coordinator):
        return True
    client = lookup.client_of(trail.world, member.client, trail.service)
    return client is not None and client.session.client_id != member.client_id


def _is_at_work(group: Group, client: BrokerClient) -> bool:
    consumer = client.consumer
    member = group.members.get(consumer.member_id)
    return member is not None and consumer.state_word == "stable" and {*consumer.reading()} == {*member.assignment}
