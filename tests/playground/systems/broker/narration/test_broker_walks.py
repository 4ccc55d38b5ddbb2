"""Each step of a walk through a fail-over or a rebalance is true of the run, and a walk ends or says what it awaits."""

import re

import pytest
from helpers.tiers import cases
from helpers.walk_claims import CheckedWalk, Claims, names
from helpers.walks import Walk
from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.image import Image
from algorithms.broker.messages import (
    AlterPartitionRequest,
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest,
    ConsumerGroupHeartbeatRequest,
    FetchRequest,
    FetchResponse,
    FindCoordinatorResponse,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    LeaveGroupRequest,
    MetadataQuorum,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchResponse,
    OffsetForLeaderEpochResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.topics import TopicPartition
from algorithms.raft import rules as raft
from nodes.observation import Turn
from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.systems.broker import lookup
from playground.systems.broker.narration.fault_walkthrough.controller import ControllerSteps

pytestmark = pytest.mark.slow

FAULTS = (
    "kill controller(broker)", "kill any 1 of all", "kill n2 n4 n5", "restart all", "restart any 1 of all", "heal",
    "isolate any 1 of all", "partition n1 n2 | rest", "pause any 1 of all", "resume all", "cut n1 -- n2", "calm",
    "cut n3 -> n4", "lose n1 -- * 50%", "slow n2 -- * 80ms", "shut down n3", "disk n2 full", "kill c1", "restart c1",
    "pause c2", "resume c2", "add consumer", "add consumer", "remove consumer", "reassign orders/0 n3 n4 n5",
)  # fmt: skip
SETTINGS = (
    {},
    {"unclean_leader_election_enable": True, "client": {"partition_assignment_strategy": "cooperative_sticky"}},
    {"eligible_leader_replicas_enable": True, "client": {"group_protocol": "consumer"}},
    {"truncation": "kip_101", "controllers": 3, "client": {"static_membership": True}},
    {"truncation": "high_watermark", "min_insync_replicas": 1, "client": {"revoke_time": 0}},
)
EVER = 1 << 40
CLAIMS = Claims()


class BrokerWalk(CheckedWalk):
    """It also keeps each version of the committed metadata."""

    def __init__(self, session):
        super().__init__(session, CLAIMS)
        self.images = [(-1, (lookup.newest_image(self.world, self.service) or Image()).copy())]
        session.world.add_observer(self._keep_image)

    def _keep_image(self, seen):
        image = lookup.newest_image(self.world, self.service) if type(seen) is Turn else None
        if image is not None and image.offset > self.image.offset:
            self.images.append((seen.at, image.copy()))

    @property
    def image(self):
        return self.images[-1][1]

    @property
    def before(self):
        """The metadata before this instant."""
        return next(image for at, image in reversed(self.images) if at < self.world.now)

    @property
    def group(self):
        return lookup.groups(self.world, self.service)["billing"]

    def own_group(self, node):
        return next(each["billing"] for each in self.state(node).groups.coordinated.values() if "billing" in each)

    def client(self, node):
        return lookup.client_of(self.world, node, self.service)


def partitions(text):
    return [TopicPartition(topic, int(number)) for topic, number in re.findall(r"(\w+)/(\d+)", text)]


def is_named(text, found):
    """Whether the text lists these partitions, or counts them."""
    return {*partitions(text)} == {*found} or text == f"{len(found)} partitions"


def heartbeats(walk, controller, broker, within):
    valid = walk.before.brokers[broker].broker_epoch
    heard = walk.got(controller, BrokerHeartbeatRequest, within)
    return [each for source, each in heard if source == broker and each.broker_epoch == valid]


# ---------------------------------------------------------------- the controller


@CLAIMS.of(r"(\w+) hears from no active controller, so it asks the other metadata log voters for votes\.")
def _campaigns(walk, node):
    assert any("Vote" in type(each.message).__name__ for _, each in walk.sent(node, MetadataQuorum))
    assert not walk.state(node).controller


@CLAIMS.of(r"A majority has voted for (\w+) \(Raft\), so it is the active controller of epoch (\d+), and restarts .+")
def _activates(walk, node, epoch):
    state = walk.state(node)
    assert state.active.epoch == int(epoch) in [each["term"] for each in walk.noted(node, raft.WIN, EVER)]
    assert {*state.active.contact.values()} <= {state.now}


@CLAIMS.of(r"(\w+) no longer hears from a majority of the voters, so it steps down as the active controller\.")
def _resigns(walk, node):
    assert walk.noted(node, raft.CHECK_QUORUM)
    assert not walk.state(node).active.epoch


@CLAIMS.of(r"Controller (\w+) has had no BrokerHeartbeat from (.+) for (\d+) ms, but waits, since a session .+")
def _silence(walk, node, brokers, time):
    for name in names(brokers):
        assert not heartbeats(walk, node, name, int(time) * 1000 - 1000)
        assert not walk.state(node).image.brokers[name].is_fenced


@CLAIMS.of(
    r"No BrokerHeartbeat has come from (.+) for 700 ms, so the controller fences \w+(?:, and .+ of (\d+) \w+)?\."
    r"(?: (.+) (?:is|are) silent because of a full disk\.)?"
)
def _fences(walk, brokers, count, full):
    assert all(walk.world.node(name).disk.full for name in names(full or ""))
    for name in names(brokers):
        assert walk.image.brokers[name].is_fenced
        assert not walk.before.brokers[name].is_fenced
        cited = next(
            it for it in reversed(walk.notes) if it.note.words and it.note.words == rules.FENCE.words(broker=name)
        )
        turns = (each for each in walk.recent(cited.node, EVER) if cited.at - 700_000 < each.at < cited.at)
        messages = (getattr(each.event, "message", None) for each in turns)
        assert not any(type(each) is BrokerHeartbeatRequest and each.broker == name for each in messages)
    changed = lookup.changed_partitions(walk.before, walk.image)
    left = [{*old.in_sync_replicas} - {*new.in_sync_replicas} for old, new in changed]
    assert sum(bool(each & names(brokers)) for each in left) == int(count or 0)


@CLAIMS.of(r"(.+) ha(?:s|ve) started, so \w+ registers? with the controller \(BrokerRegistration\), fenced at first\.")
def _registers(walk, brokers):
    assert names(brokers) <= {each.broker for _, each in walk.got(None, BrokerRegistrationRequest, EVER)}


@CLAIMS.of(
    r"A BrokerHeartbeat shows that (.+) ha(?:s|ve) caught up with the metadata, so the controller unfences \w+\."
)
def _unfences(walk, brokers):
    recent = [image for at, image in walk.images if at >= walk.world.now - 1_100_000]
    assert all(any(not image.brokers[name].is_fenced for image in recent) for name in names(brokers))


@CLAIMS.of(r"(\w+) asks in its BrokerHeartbeat to shut down, so the controller moves its work to others\.")
def _shuts_down(walk, node):
    assert any(each.want_shut_down for _, each in walk.sent(node, BrokerHeartbeatRequest, EVER))
    assert all(each.leader != node for each in walk.image.partitions.values())


@CLAIMS.of(
    r"(?:(.+), so (?:the controller|an unclean election)|The controller) (?:picks|returns|makes) ([^:]+): (.+)\."
)
def _elects(walk, why, how, choices):
    why = why or ""
    for leader, name in re.findall(r"(\w+) for (\S+/\d+)", choices):
        old, new = (image.partitions[partitions(name)[0]] for image in (walk.before, walk.image))
        assert old.leader != new.leader == leader
        asked = (it for _, each in walk.got(None, AlterPartitionRequest, 100_000) for it in each.partitions)
        added = (name for each in asked if each.partition == new.partition for name in each.in_sync_replicas)
        assert leader not in old.in_sync_replicas if "No replica" in why else leader in (*old.in_sync_replicas, *added)
        assert "preferred" not in why or leader == new.replicas[0]
        assert "ELR" not in how or leader in (*old.eligible_leader_replicas, *old.in_sync_replicas)
        assert "may lack" not in how or walk.noted(None, rules.ELECT_UNCLEAN, EVER)


@CLAIMS.of(r"No replica in the ISR can lead, so the controller leaves (.+) without a leader\.")
def _offline(walk, which):
    offline = [new for old, new in lookup.changed_partitions(walk.before, walk.image) if old.leader and not new.leader]
    assert is_named(which, [each.partition for each in offline])
    assert not any(walk.image.is_active(name) for each in offline for name in each.in_sync_replicas)


# ---------------------------------------------------------------- the replicas


@CLAIMS.of(r"(\w+) sees its election in the metadata log, so it leads (\S+) from offset (\d+) on, .+ epoch (\d+)\.")
def _leads(walk, node, name, offset, epoch):
    replica = walk.state(node).leading(*partitions(name))
    assert (replica.leader_epoch, replica.leading.epoch_start_offset) == (int(epoch), int(offset))


@CLAIMS.of(r"(\w+) reads in the metadata log that (\w+) is the leader of (\S+), so it sends its Fetch there\.")
def _follows(walk, node, leader, name):
    fetched = [it.partition for to, each in walk.sent(node, FetchRequest) if to == leader for it in each.partitions]
    assert partitions(name)[0] in fetched
    assert walk.state(node).image.partitions[partitions(name)[0]].leader == leader


@CLAIMS.of(r"(\w+) reads in the metadata log that (\w+) has (\S+) in leader epoch (\d+), so it stops leading it\.")
def _deposed(walk, node, leader, name, epoch):
    replica = walk.state(node).replicas[partitions(name)[0]]
    assert (replica.leading, replica.leader, replica.leader_epoch) == (None, leader, int(epoch))


@CLAIMS.of(r"(\w+) truncates (\S+) from offset (\d+) back to (\d+)(?:, which is below .+)?, because (.+)\.")
def _truncates(walk, node, name, before, offset, why):
    assert walk.state(node).replicas[partitions(name)[0]].log.end_offset == int(offset) < int(before)
    said = tuple(map(int, re.findall(r"-?\d+", why)))
    assert all(number >= 0 for number in said), "An undefined epoch is put into words."
    if "Fetch" in why:
        ends = [it.diverging for _, each in walk.got(node, FetchResponse) for it in each.partitions if it.diverging]
        assert said in [(each.epoch, each.end_offset) for each in ends]
    elif said:
        ends = [it for _, each in walk.got(node, OffsetForLeaderEpochResponse) for it in each.partitions]
        assert said in [(each.leader_epoch, each.end_offset) for each in ends]


@CLAIMS.of(
    r"(?:No Fetch from )?(.+?)(?:'s Fetch shows| has reached) .+ (\S+/\d+).*, "
    r"so its leader (\w+) asks the controller to (add|take) .+"
)
def _alters(walk, followers, name, leader, verb):
    asked = {it.partition: it for _, each in walk.sent(leader, AlterPartitionRequest) for it in each.partitions}
    assert all((each in asked[partitions(name)[0]].in_sync_replicas) == (verb == "add") for each in names(followers))
    assert walk.image.partitions[partitions(name)[0]].leader == leader


@CLAIMS.of(r"The controller takes (\w+) out of the ISR of (\S+), as its leader asks\.")
def _dropped(walk, node, name):
    (partition,) = partitions(name)
    assert node not in walk.image.partitions[partition].in_sync_replicas
    asked = (it for _, each in walk.got(None, AlterPartitionRequest, EVER) for it in each.partitions)
    assert any(each.partition == partition and node not in each.in_sync_replicas for each in asked)


@CLAIMS.of(r"The controller has agreed, so (.+) (?:is|are) now in the ISR of all \w+ partitions\.")
def _in_sync(walk, brokers):
    assert all(names(brokers) & {*each.replicas} <= {*each.in_sync_replicas} for each in walk.image.partitions.values())


@CLAIMS.of(r"The ISR of (.+) is now below min\.insync\.replicas, so writes with acks=all are rejected\.")
def _too_few(walk, which):
    small = [key for key, each in walk.image.partitions.items() if len(each.in_sync_replicas) < 2]
    assert small
    assert {*partitions(which)} <= {*small}


# ---------------------------------------------------------------- the classic rebalance


@CLAIMS.of(r"(\w+) now leads (\S+), so it becomes the coordinator of the groups stored there: billing\.")
def _coordinates(walk, node, name):
    assert "billing" in walk.state(node).groups.coordinated[partitions(name)[0]]


@CLAIMS.of(r"FindCoordinator names (\w+) for group billing, so (\w+) turns to it instead of \w+\.")
def _finds(walk, coordinator, node):
    assert coordinator in [each.hint for _, each in walk.got(node, FindCoordinatorResponse, EVER)]


@CLAIMS.of(r"(\w+) sends (JoinGroup|LeaveGroup)(?: again)?, so coordinator (\w+) starts a rebalance of group billing\.")
def _asks(walk, client, message, node):
    assert client in dict(walk.got(node, JoinGroupRequest if message == "JoinGroup" else LeaveGroupRequest))
    assert walk.noted(node, rules.REBALANCE)


@CLAIMS.of(r"Coordinator (\w+) has had no Heartbeat from (\w+) for a whole session, so it removes \2, and starts .+")
def _expires(walk, node, client):
    present = walk.own_group(node).members
    heard = walk.got(node, HeartbeatRequest, 1_199_000)
    refused = {to for to, each in walk.sent(node, HeartbeatResponse, 1_199_000) if each.error is not Error.NONE}
    assert client in refused or all(each.member_id in present for source, each in heard if source == client)


@CLAIMS.of(r"Every member must join again, so (\w+) responds to (\w+)'s Heartbeat with (\w+)\.")
def _calls(walk, node, client, error):
    assert dict(walk.sent(node, HeartbeatResponse))[client].error.name == error


@CLAIMS.of(r"The rebalance is (eager|cooperative), so (\w+) .+ sends JoinGroup(?: again)?\.")
def _rejoins(walk, kind, node):
    assert walk.sent(node, JoinGroupRequest)
    assert bool(walk.client(node).consumer.partition_count) == (kind == "cooperative")


@CLAIMS.of(r"(\w+) has the JoinGroup of (.+), and waits for no other, so it starts generation (\d+), with (\w+) as .+")
def _generation(walk, node, clients, generation, leader):
    answers = {to: each for to, each in walk.sent(node, JoinGroupResponse) if each.generation == int(generation)}
    assert {*answers} == names(clients) or "more" in clients
    assert any(each.members for to, each in walk.sent(node, JoinGroupResponse) if to == leader)


@CLAIMS.of(r"As the group's leader, (\w+) assigns the partitions in its SyncGroup: (.+)\.")
def _assigns(walk, node, shares):
    ((_, request),) = walk.sent(node, SyncGroupRequest)
    for client, share in re.findall(r"(\w+) gets ([^;]+)", shares):
        own = (each for each in request.assignments if re.match(rf"{client}\b", each.member_id))
        assert any(is_named(share, each.partitions) for each in own)


@CLAIMS.of(r"(\w+) has stored the assignment of generation (\d+), so it responds to each SyncGroup with .+")
def _stable(walk, node, generation):
    group = walk.own_group(node)
    assert (group.state, group.generation) == ("Stable", int(generation))
    given = [(each.client, each.assignment) for each in group.members.values()]
    assert all((to, each.partitions) in given for to, each in walk.sent(node, SyncGroupResponse))


@CLAIMS.of(r"(\w+) takes over (\S+), and its OffsetFetch finds (?:no committed .+|that .+ offset (\d+), so .+)")
def _resumes(walk, node, name, offset):
    found = {it.partition: it.offset for _, each in walk.got(node, OffsetFetchResponse) for it in each.offsets}
    assert found.get(partitions(name)[0]) == (offset and int(offset))
    assert partitions(name)[0] in [each.partition for each in walk.client(node).consumer.consumed_view()]


@CLAIMS.of(r"(\w+)'s OffsetCommit is from \w+ (-?\d+), .+ is over, so (\w+) rejects it \((\w+)\)\.")
def _refuses(walk, client, generation, node, error):
    assert dict(walk.got(node, OffsetCommitRequest))[client].generation == int(generation)
    assert dict(walk.sent(node, OffsetCommitResponse))[client].error.name == error


@CLAIMS.of(r"(\w+) learns that its membership is over \(\w+\), so it drops its partitions\.")
def _loses(walk, node):
    assert not walk.client(node).consumer.partition_count


@CLAIMS.of(r"(\w+)(?:'s new assignment lacks| has stopped reading) ([^,]+(?:, \S+/.+?)?), (?:so it|as it was) .+")
def _revokes(walk, node, which):
    assert not {*partitions(which)} & {*walk.client(node).consumer.reading()}


# ---------------------------------------------------------------- the consumer protocol


@CLAIMS.of(
    r"(?:The session of )?(\w+) (joins|says|has expired) .+, so coordinator (\w+) raises the epoch .+ to (\d+)\."
)
def _raises(walk, client, verb, node, epoch):
    assert walk.own_group(node).generation >= int(epoch)
    if verb != "has expired":
        assert dict(walk.got(node, ConsumerGroupHeartbeatRequest))[client].member_epoch == (
            0 if verb == "joins" else -1
        )


@CLAIMS.of(r"Epoch (\d+) needs a new target assignment, so coordinator (\w+) computes it .+")
def _target(walk, epoch, node):
    assert walk.own_group(node).consumer.assignment_epoch == int(epoch)


@CLAIMS.of(r"The target takes (.+) from (\w+), so (\w+) .+")
def _takes(walk, which, client, node):
    members = (each for each in walk.own_group(node).consumer.members if each.client == client)
    assert any(is_named(which, [it.partition for it in each.revoking]) for each in members)


@CLAIMS.of(r"No other member owns (.+), so (\w+) lets (\w+) .+")
def _gives(walk, which, node, client):
    owners = {
        each.client for each in walk.own_group(node).members.values() if {*partitions(which)} & {*each.assignment}
    }
    assert owners <= {client}


@CLAIMS.of(r"Every member has reached its target for epoch (\d+), so group billing is stable\.")
def _reconciled(walk, epoch):
    assert {"group": "billing", "epoch": int(epoch)} in walk.noted(None, rules.RECONCILED)


def noted(*cited):
    """The claim of a sentence that only repeats a note."""

    def claim(walk):
        assert any(walk.noted(None, each) for each in cited)

    return claim


CLAIMS |= {
    r".+ (?:the controlled shutdown|before shutting down).*": noted(rules.SHUTDOWN_ENDS, rules.HAND_OVER),
    r"Controller \w+ \w+ (?:to reassign|the reassignment) .+": noted(rules.REASSIGN, rules.FINISH_REASSIGNMENT),
    r"The static member .+|.+ the static members .+": noted(rules.STATIC_RETURN, rules.STATIC_WAIT),
    r"No member is left, .+": noted(rules.EMPTY_GROUP),
    r"\w+ has sent no (?:Join|Sync)Group .+": noted(rules.NOT_JOINED, rules.REBALANCE),
    r"Coordinator \w+ fences .+": noted(rules.FENCE_MEMBER),
}

# ---------------------------------------------------------------- waits and conclusions


@CLAIMS.of(r"No leader and no ISR can change without a controller: .+ more than (\d+) of the (\d+) voters, .+")
def _no_majority(walk, reach, count):
    brokers, voters = lookup.brokers(walk.world, walk.service), walk.session.spec.nodes[: int(count)]
    assert max(sum(walk.talk(name, each) for each in voters) for name in brokers) == int(reach) <= int(count) // 2


@CLAIMS.of(r"There is no leader for (.+), which must wait for .+")
def _leaderless(walk, which):
    assert is_named(which, [key for key, each in walk.image.partitions.items() if not each.leader])


@CLAIMS.of(
    r"Every partition has a leader, (?:and (.+) stays? out of every ISR for now|but the ISR of (.+) lacks .+|(.+))\."
)
def _concludes(walk, out, short, calm):
    records = walk.image.partitions.values()
    assert all(walk.talk(each.leader, each.leader) for each in records)
    assert not any(names(out or "") & {*each.in_sync_replicas} for each in records)
    assert out or is_named(
        short or "", [each.partition for each in records if {*each.replicas} - {*each.in_sync_replicas}]
    )
    assert not calm or walk.group.state in ("Stable", "Empty")


@CLAIMS.of(r"Writes with acks=all to (.+) are rejected \(NOT_ENOUGH_REPLICAS\): (.+) (?:is|are) out of sync\.")
def _refuses(walk, which, lacking):
    records = walk.image.partitions.values()
    short = [each for each in records if len(each.in_sync_replicas) < 2 and walk.talk(each.leader, each.leader)]
    assert is_named(which, [each.partition for each in short])
    assert names(lacking) <= {name for each in short for name in each.replicas if name not in each.in_sync_replicas}


@CLAIMS.of(r"(.+) stays? fenced for as long as the disk is full\.")
def _fenced_while_full(walk, brokers):
    assert all(walk.world.node(name).disk.full for name in names(brokers))


@CLAIMS.of(r"No other member gets (.+) until (\w+) gives that up, or its session ends\.")
def _withheld(walk, which, client):
    assert all(
        each.client == client for each in walk.group.members.values() if {*partitions(which)} & {*each.assignment}
    )


@CLAIMS.of(r"(.+) stays? in group billing until a whole session passes without a heartbeat\.")
def _lingers(walk, clients):
    assert names(clients) <= {each.client for each in walk.group.members.values()}


@CLAIMS.of(r"(.+) (?:is|are) within the controller's reach, but still fenced\.")
def _still_fenced(walk, brokers):
    known = walk.image.brokers
    assert all(known[name].is_fenced or lookup.has_restarted(walk.state(name), walk.image) for name in names(brokers))


@CLAIMS.of(
    r"No (?:broker is running|controller is in touch .+)|Controller \w+ fences .+ only after .+|.+ ha(?:s|ve) not .+"
    r"|A leader cannot talk .+|The reassignment of .+|Group billing (?:has no|cannot|waits) .+|Not every .+"
    r"|Coordinator \w+ waits for .+|.+ cannot reach \w+, the coordinator of group billing\."
)
def _waits(walk):
    """Something is amiss by the check at the end of a run, or a fault is in force."""
    nodes = [*lookup.brokers(walk.world, walk.service), *lookup.clients(walk.world, walk.service)]
    is_whole = all(walk.talk(one, other) for one in nodes for other in nodes)
    is_disturbed = any(link.is_disturbed for link in walk.world.network.links())
    assert walk.session.state(walk.service).unsettled or is_disturbed or not is_whole


# ---------------------------------------------------------------- the tests


def started(seed=1, client=None, **settings):
    """The dashboard's brokers, with their load and their group."""
    spec = showcase()
    service = next(each for each in spec.services if each.kind == "broker")
    special = tuple(replace(each, settings=replace(each.settings, **client or {})) for each in service.special)
    service = replace(service, settings=replace(service.settings, **settings), special=special)
    load = replace(spec.work(service.name), service="")
    session = Session(replace(spec, services=(service,), workload=load, workloads=()), seed)
    session.run_until(1_500_000)
    return session


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 16)))
def test_each_step_through_the_brokers_is_true_under_random_faults(seed):
    walk = BrokerWalk(started(seed, **SETTINGS[seed % len(SETTINGS)]))
    walk.under_random_faults(seed, FAULTS, count=6, pauses=(2_000, 200_000, 1_000_000, 2_500_000))
    assert walk.follower.is_over or walk.follower.is_resting, "\n".join(walk.texts)


def test_a_controller_that_is_cut_off_is_replaced_and_fenced_and_later_truncates_and_rejoins_the_isr():
    walk = BrokerWalk(started()).do("isolate controller(broker)").run()
    walk.assert_told("for votes", "active controller of", "no BrokerHeartbeat", "fences", "picks", "new leader epoch")
    walk.do("heal").run()
    walk.assert_told("Healed", "stops leading", "unfences", "AlterPartition", "now in the ISR")
    assert walk.follower.is_over


def test_without_a_majority_the_walk_says_that_nothing_can_change():
    walk = BrokerWalk(started()).do("kill n1 n2 n3").run(until="can change without a controller")
    assert walk.follower.is_resting


@pytest.mark.parametrize(
    ("client", "parts"),
    [
        ({}, ("sends JoinGroup", "REBALANCE_IN_PROGRESS", "eager", "starts generation", "in its SyncGroup", "stored")),
        ({"partition_assignment_strategy": "cooperative_sticky"}, ("cooperative", "lacks", "again", "stored")),
        ({"group_protocol": "consumer"}, ("raises the epoch", "target takes", "stopped reading", "No other member")),
    ],
)
def test_a_join_is_told_in_the_messages_of_its_protocol(client, parts):
    walk = BrokerWalk(started(client=client)).do("add consumer").run()
    walk.assert_told(*parts, "OffsetFetch")
    assert walk.follower.is_over


def test_the_picture_gets_the_message_that_a_step_names_and_following_changes_no_run():
    sessions, digests = [started(), started()], [Digest(), Digest()]
    for session, digest in zip(sessions, digests, strict=True):
        session.world.add_observer(digest.observe)
    walk = Walk(sessions[0]).do("add consumer").run(until="in its SyncGroup").run(100)
    followed = walk.follower.followed()
    assert "SyncGroup" in [each.label for each in followed.carriers]
    assert followed.remark("c3").text in ("joining", "syncing")
    sessions[1].do("add consumer")
    sessions[1].run_until(walk.run().session.world.now)
    assert digests[0].hexdigest() == digests[1].hexdigest()


def test_a_walk_that_takes_an_unclean_election_for_a_clean_one_is_caught(monkeypatch):
    def steps():
        walk = BrokerWalk(started(unclean_leader_election_enable=True))
        leader, *followers = walk.image.partitions[TopicPartition("orders", 0)].replicas
        walk.do(*(f"cut {leader} -- {name}" for name in followers)).run(2_000_000, stops_at_end=False)
        return walk.do(f"kill {leader}").run(until="unclean election")

    steps()
    monkeypatch.setattr(ControllerSteps, "_rule_of", lambda *_: rules.ELECT)
    with pytest.raises(AssertionError, match=r"untrue .* picks a new leader from the ISR"):
        steps()
