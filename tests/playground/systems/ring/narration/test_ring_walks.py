"""Each step of a walk through the ring is true of the run, and a walk ends or says what it waits for."""

import pytest
from helpers.tiers import cases
from helpers.walk_claims import CheckedWalk, Claims, names
from helpers.walks import Walk, started

from algorithms.machine import Erase, Save
from algorithms.ring import rules
from algorithms.ring.messages import (
    Accepted,
    Ack,
    ChangeRequest,
    DeadNodes,
    Differ,
    FetchKeys,
    KeysFetched,
    Ping,
    PingRequest,
    Prepare,
    RangesHeld,
    RingIs,
    Store,
    Stored,
)
from algorithms.ring.ranges import gains
from algorithms.ring.table import names_of, placement
from playground.cluster.digest import Digest
from playground.narration.follow.follower import Follower
from playground.systems.ring import lookup
from playground.systems.ring.narration.fault_walkthrough.hints import HintSteps

pytestmark = pytest.mark.slow

FAULTS = (
    "kill any 1 of all", "kill n2 n4 n5", "restart all", "restart any 1 of all", "isolate any 1 of all", "heal", "calm",
    "partition n1 n2 | rest", "pause any 1 of all", "resume all", "cut n1 -- n2", "cut n3 -> n4", "lose n1 -- * 50%",
    "slow n2 -- * 80ms", "add node", "remove node n4", "remove node n5 --force", "weight n3 2", "disk n2 full",
)  # fmt: skip
SETTINGS = ({}, {"membership": "gossip"}, {"sloppy_quorum": False}, {"placement": "modulo"}, {"remove_dead_after": 0})
EVER = 1 << 40
CLAIMS = Claims()


def states(walk):
    return lookup.servers(walk.world, walk.service)


def working(walk):
    return [each for name, each in states(walk).items() if walk.talk(name, name)]


def ring(walk):
    return lookup.table(walk.world, walk.service)


# ---------------------------------------------------------------- suspicion


@CLAIMS.of(r"(\w+)'s Ping to (\w+) has had no Ack for (\d+) ms, so it asks (.+) to try as well \(PingRequest\).*")
def _probe(walk, node, target, waited, helpers):
    requests = [(to, each) for to, each in walk.sent(node, PingRequest) if each.target == target]
    assert {to for to, _ in requests} == names(helpers)
    sequence = requests[0][1].sequence
    assert sequence not in [each.sequence for _, each in walk.sent(node, Ping, int(waited) * 1000 - 1)]
    assert sequence not in [each.sequence for _, each in walk.got(node, Ack, EVER)]


@CLAIMS.of(r"(\w+)'s Ack arrives (?:late|through (\w+)), so (\w+) considers it alive\.")
def _relayed(walk, peer, helper, node):
    assert (helper or peer, peer) in [(source, each.node) for source, each in walk.got(node, Ack)]
    assert walk.state(node).is_alive(peer)


@CLAIMS.of(r"(\w+)'s probe of (\w+) ends without an Ack, so it suspects \2, and spreads that by gossip\.")
def _suspects(walk, node, peer):
    members = walk.state(node).membership
    assert members.status(peer) == members.news.about[peer].status == "suspected"
    assert any(getattr(each.event, "name", "").startswith("probe-failed") for each in walk.recent(node, 0))


@CLAIMS.of(r"(.+) ha(?:s|ve) had no sign of life in (\d+) ms of suspicion, so (.+) (?:is|are) declared dead\.")
def _dead(walk, declarers, time, dead):
    for peer in names(dead):
        timers = (
            each for each in walk.recent(None, 1_100_000) if getattr(each.event, "name", "") == f"suspicion {peer}"
        )
        assert any(each.node in names(declarers) and _was_silent(walk, each, peer, int(time) * 1000) for each in timers)


def _was_silent(walk, timer, peer, time):
    before = (each for each in walk.recent(timer.node, EVER) if timer.at - time < each.at < timer.at)
    return not any(type(it := getattr(each.event, "message", None)) is Ack and it.node == peer for each in before)


@CLAIMS.of(r"(\w+) (?:gets an? (Ping|Ack) from|hears from (\w+) that) (\w+)(?: is alive)?, so it no longer .+")
def _alive(walk, node, message, witness, peer):
    kind = {"Ping": Ping, "Ack": Ack, None: Ping | Ack | PingRequest}[message]
    assert (witness or peer) in [source for source, _ in walk.got(node, kind)]
    assert {"peer": peer} in walk.noted(node, rules.ALIVE)


# ---------------------------------------------------------------- hints


@CLAIMS.of(r"(\w+) has not confirmed the write of (\w+) in time, so (\w+) (keeps .+|asks .+)")
def _unconfirmed(walk, owner, key, node, action):
    assert walk.state(node).is_alive(owner)
    _hint(walk, node, owner, key, action)


@CLAIMS.of(r"(\w+)'s disk is full, and it has not confirmed the write of (\w+) in time, so (\w+) (keeps .+|asks .+)")
def _full(walk, owner, key, node, action):
    assert walk.world.node(owner).disk.full
    _unconfirmed(walk, owner, key, node, action)


@CLAIMS.of(r"The hints for (.+) are kept for as long as the disk is full\.")
def _kept_while_full(walk, targets):
    assert all(walk.world.node(name).disk.full for name in names(targets))


@CLAIMS.of(r"(\w+) believes that (\w+), a replica of (\w+), is down, so it (keeps .+|asks .+)")
def _down(walk, node, owner, key, action):
    assert not walk.state(node).is_alive(owner)
    _hint(walk, node, owner, key, action)


def _hint(walk, node, owner, key, action):
    keeper = action.split()[1] if action.startswith("asks") else node
    assert owner in walk.state(node).homes(key)
    is_sent = (keeper, key, owner) in [(to, each.key, each.hint_for) for to, each in walk.sent(node, Store)]
    assert is_sent or (keeper == node and walk.state(node).hints.get(owner, key))


@CLAIMS.of(r"(\w+) keeps (\d+) hints? for (\w+) and considers it alive, so the hinted handoff begins \(Store\)\.")
def _handoff(walk, node, count, target):
    state = walk.state(node)
    assert len(state.hints.of(target)) == int(count)
    assert state.is_alive(target)
    assert target in [to for to, _ in walk.sent(node, Store)]


@CLAIMS.of(
    r"(.+) ha(?:s|ve) confirmed every hint from the nodes within reach \(Stored\), so those nodes have deleted them\."
)
def _delivered(walk, targets):
    for target in names(targets):
        assert target in [source for source, _ in walk.got(None, Stored, EVER)]
        assert not any(each.hints.of(target) for each in working(walk) if walk.talk(each.name, target))


@CLAIMS.of(r"(\w+) is no longer a member, so (\w+)'s hints for it go to the new owners of their keys\.")
def _former(walk, former, node):
    assert former not in walk.state(node).everyone
    assert not walk.state(node).hints.of(former)


@CLAIMS.of(r"(\w+) compares its Merkle tree with (\w+)'s, and finds keys that differ, so the two exchange them .+")
def _repairs(walk, node, peer):
    assert dict(walk.got(node, Differ))[peer].leaves
    assert any(each.wanted or each.keys for to, each in walk.sent(node, FetchKeys) if to == peer)


# ---------------------------------------------------------------- moves


@CLAIMS.of(
    r"(\w+) is asked to (add|remove|give) (\w+)[ a-z\d]*, so it proposes a new ring to the members \(Prepare\)\."
)
def _asked(walk, node, verb, peer):
    kind = {"add": "AddNode", "remove": "RemoveNode", "give": "SetWeight"}[verb]
    assert (kind, peer) in [(type(each.change).__name__, each.change.node) for _, each in walk.got(node, ChangeRequest)]
    assert {to for to, _ in walk.sent(node, Prepare)} == {*walk.state(node).ring.names}


@CLAIMS.of(r"(\w+) has considered (\w+) dead for 3 s, and a majority agrees, so \1 proposes a ring without \2.*")
def _evicts(walk, node, peer):
    agreeing = {source for source, each in walk.got(node, DeadNodes, 500_000) if peer in each.nodes}
    assert 2 * len(agreeing) > len(walk.state(node).ring.names)
    assert {"peer": peer} not in walk.noted(node, rules.ALIVE, 3_000_000)


@CLAIMS.of(r"A majority considers (\w+) alive again, so \1 proposes a ring with itself in it.*")
def _rejoins(walk, node):
    agreeing = {source for source, each in walk.got(node, DeadNodes, 500_000) if node not in each.nodes}
    assert 2 * len(agreeing) > len(walk.state(node).ring.names)


@CLAIMS.of(r"(\w+) learns from (\w+) \(RingIs\) that it was declared dead and removed\.")
def _evicted(walk, node, source):
    assert any(node in names_of(each.ring.evicted) for name, each in walk.got(node, RingIs) if name == source)


DECISION = r"(?:[Aa] majority accepts|(\w+) announces) ring epoch (\d+)"


def decided(walk, announcer, epoch):
    """The state of the node that has just decided on this epoch, and its ring before that."""
    node = announcer or next(each.node for each in walk.recent(None, 0) if walk.got(each.node, Accepted))
    saves = (it for each in walk.recent(node, EVER) for it in reversed(each.effects) if type(it) is Save)
    before = next((it.value for it in saves if it.cell == "ring" and it.value.epoch < int(epoch)), walk.first_ring)
    assert walk.state(node).ring.epoch == int(epoch)
    if not announcer:
        accepts = {name for name, it in walk.got(node, Accepted, EVER) if it.epoch == int(epoch) and it.granted}
        assert 2 * len(accepts) > len(before.names)
    return walk.state(node), before


@CLAIMS.of(DECISION + r" \(RingIs\), in which (.+), (?:but no key is stored .+|so (\d+) .+ must move to (.+))\.")
def _begins(walk, announcer, epoch, change, count, targets):
    state, _ = decided(walk, announcer, epoch)
    assert names(change) == {*state.ring.names} ^ {*names_of(state.ring.coming)} or "more" in change
    old, new = (placement(each, state.settings) for each in (state.ring.members, state.ring.coming))
    keys = {key for name in state.everyone for key in lookup.store_of(walk.world, walk.service, name).keys}
    moves = [name for key in keys for name in new.homes(key, 3) if name not in old.homes(key, 3)]
    assert len(moves) == int(count or 0)
    assert names(targets or "") == {*moves} or "more" in targets


@CLAIMS.of(
    r"(Every new owner reports that it is ready \(RangesHeld\), so )?" + DECISION + r": (.+) owns? the keys now\."
)
def _ends(walk, has_copied, announcer, epoch, owners):
    state, before = decided(walk, announcer, epoch)
    assert not state.ring.coming
    assert names(owners) == {*state.ring.names} or "more" in owners
    if has_copied:
        held = {name for name, each in walk.got(None, RangesHeld, EVER) if each.epoch == before.epoch}
        assert held >= {*gains(before.members, state.ring.members, state.settings)}


@CLAIMS.of(DECISION + r", which (removes (.+) by force|cancels the change), .+")
def _undone(walk, announcer, epoch, _, expelled):
    state, before = decided(walk, announcer, epoch)
    assert names(expelled) <= {*state.ring.expelled} if expelled else state.ring.members == before.members


@CLAIMS.of(
    r"(\w+) asks for the keys of a range that it gains \(FetchKeys\), so (\w+) sends it (.+?)(?: as a first batch)?, "
    r"and keeps .+"
)
def _copies(walk, taker, giver, keys):
    assert taker in [source for source, each in walk.got(giver, FetchKeys) if each.wanted]
    sent = next(each.keys for to, each in walk.sent(giver, KeysFetched) if to == taker)
    assert keys == f"{len(sent)} keys" or keys.replace(" and", ",").split(", ") == list(sent)
    assert all(taker in walk.state(taker).coming_list(key) and key in walk.state(giver).storage.keys for key in sent)


@CLAIMS.of(r"(.+) ha(?:s|ve) deleted ([\d,]+) replicas? of other nodes' keys, now that every owner has .+")
def _deleted(walk, nodes, count):
    erased = [each.node for each in walk.turns for it in each.effects if type(it) is Erase and it.cell[:4] == "key/"]
    assert names(nodes) <= {*erased}
    assert int(count.replace(",", "")) <= len(erased)
    assert all(each.name in each.homes(key) for each in working(walk) for key in each.storage.keys)


@CLAIMS.of(r"(?:Before leaving the ring, )?(\w+) (?:asks other nodes to keep|drops|discards|gives up copying) .+")
def _as_noted(walk, node):
    assert any(walk.noted(node, each) for each in (rules.HINTS_PASSED_ON, rules.EXPELLED, rules.LOST_RANGE))


# ---------------------------------------------------------------- waits and conclusions


@CLAIMS.of(r"(?:(.+) (?:is|are) not removed: [^.]+\. ?)?(?:The hints for (.+) are kept until \w+ can be reached\.)?")
def _held_back(walk, dead, targets):
    assert names(dead or "") <= {*ring(walk).everyone} & {it for each in working(walk) for it in each.membership.dead}
    for target in names(targets or ""):
        keepers = [each.name for each in working(walk) if each.hints.of(target)]
        assert keepers
        assert not any(walk.talk(name, target) for name in keepers)


@CLAIMS.of(r"(\w+) stays a member until it has counted as dead for 3 s, and the others agree\.")
def _countdown(walk, peer):
    assert peer in ring(walk).everyone
    assert any(each.transition.plan and each.transition.plan.change.node == peer for each in working(walk))


@CLAIMS.of(r"(?:Ring|The move of ring) epoch (\d+) (?:cannot end: .+|ends once all new owners have their replicas\.)")
def _moving(walk, epoch):
    assert (ring(walk).epoch, bool(ring(walk).coming)) == (int(epoch), True)


@CLAIMS.of(r"A new ring needs a majority of the (\d+) members, and no node reaches more than (\d+), itself included\.")
def _no_majority(walk, count, reach):
    assert int(count) == len(ring(walk).names) >= 2 * int(reach)
    assert int(reach) == max(sum(walk.talk(each, name) for name in ring(walk).names) for each in states(walk))


@CLAIMS.of(r"(.+) (?:is|are) [^,]+, but still in the ring, so no key gets a new owner\.")
def _absent(walk, absent):
    assert names(absent) <= {*ring(walk).names}
    assert not ring(walk).coming


@CLAIMS.of(r"The ring consists of (.+), and no running node has a hint or an old replica\.")
def _calm(walk, members):
    assert names(members) == {*ring(walk).names} or "more" in members
    assert not any(each.hints.targets() for each in working(walk))
    assert all(each.name in each.homes(key) for each in working(walk) for key in each.storage.keys)


def some(test):
    """The claim that some working node passes the test."""

    def claim(walk):
        assert any(test(walk, each) for each in working(walk))

    return claim


CLAIMS |= {
    r"(?:Some hints have not been|The hints for a former) .+": some(lambda _, each: each.hints.targets()),
    r"Anti-entropy has not compared .+": some(lambda _, each: each.settings.anti_entropy),
    r"The old replicas of keys are kept .+": some(lambda _, each: each.ownership.strays),
    r"No majority has accepted the proposed ring yet\.": some(lambda _, each: each.proposal),
    r".+ but not back in the ring yet\.": some(lambda walk, each: each.name in names_of(ring(walk).evicted)),
    r"Not every member has heard of .+": some(lambda walk, each: each.ring != ring(walk)),
    r"Some nodes have not heard yet .+": some(lambda walk, each: not all(map(each.is_alive, states(walk)))),
    r"\w+ is still waiting for an Ack from \w+\.": some(lambda _, each: each.membership.probes),
}


@CLAIMS.of(r"No member of the ring is running\.")
def _nobody(walk):
    assert not any(each.name in ring(walk).everyone for each in working(walk))


@CLAIMS.of(r"The probes of (.+) have not led to a verdict on (.+) yet\.")
def _undecided(walk, watchers, peers):
    for name in names(watchers):
        assert not any(walk.talk(name, peer) or peer in walk.state(name).membership.dead for peer in names(peers))


# ---------------------------------------------------------------- the tests


def checked(seed=1, **settings):
    walk = CheckedWalk(started("ring", seed, until=400_000, **settings), CLAIMS)
    walk.first_ring = ring(walk)
    return walk


@pytest.mark.parametrize("seed", cases(slow=[2], long=[1, *range(3, 11)]))
def test_each_step_through_the_ring_is_true_under_random_faults(seed):
    walk = checked(seed, **SETTINGS[seed % len(SETTINGS)])
    if seed % 2:  # A removal takes seconds, in which nothing else may go wrong.
        walk.do(f"{('kill', 'isolate', 'pause')[seed % 3]} any 1 of all").run(4_200_000, stops_at_end=False)
    walk.under_random_faults(seed, FAULTS, count=4, pauses=(2_000, 200_000, 1_500_000, 2_500_000))
    assert walk.follower.is_over or walk.follower.is_resting, "\n".join(walk.texts)


def test_a_dead_node_is_suspected_and_removed_and_joins_again_when_it_is_back():
    walk = checked().do("kill n3").run()
    walk.assert_told(
        "PingRequest", "suspects n3", "declared dead", "without n3", "n3 leaves", "FetchKeys", "RangesHeld"
    )
    walk.assert_told("as a hint", "hints for it go to the new owners")
    walk.do("restart n3").run()
    walk.assert_told("Restarted", "declared dead and removed", "with itself in it", "n3 joins", "RangesHeld", "deleted")
    assert walk.follower.is_over


def test_hints_wait_for_their_node_and_are_handed_over_when_it_is_back():
    walk = checked(remove_dead_after=0).do("kill n3").run(until="until it can be reached")
    assert any(each.text.endswith("hints") for each in walk.follower.followed().remarks)
    walk.do("restart n3").run()
    walk.assert_told("as a hint", "Restarted", "no longer considers it dead", "handoff", "confirmed every hint")


def test_without_hints_anti_entropy_brings_a_node_up_to_date():
    walk = checked(hinted_handoff=False).do("isolate n3").run(1_000_000, stops_at_end=False)
    walk.do("heal").run().assert_told("Healed", "Merkle tree")


def test_one_cut_link_leads_to_no_suspicion_and_the_picture_gets_the_message_that_the_step_names():
    walk = checked().do("cut n1 -- n2").run(until="PingRequest")
    assert {each.label for each in walk.run(100).follower.carriers()} == {"PingRequest"}
    walk.run(until="arrives through")


def test_a_join_is_told_alike_as_a_request_and_as_an_action_and_following_changes_no_run():
    sessions = [started("ring", until=400_000) for _ in range(3)]
    digests = [Digest() for _ in sessions]
    for session, digest in zip(sessions, digests, strict=True):
        session.world.add_observer(digest.observe)
    walk = Walk(sessions[0]).do("add node").run(3_000_000, stops_at_end=False)
    follower = Follower(sessions[1], sessions[1].do("add node").request_id)
    follower.run_until(sessions[0].world.now)
    sessions[2].do("add node")
    sessions[2].run_until(sessions[0].world.now)
    walk.assert_told("asked to add n6", "n6 joins", "FetchKeys", "RangesHeld", "deleted")
    assert {*walk.texts} <= {each.text for each in follower.steps}
    assert walk.follower.is_over
    assert follower.is_over
    assert len({each.hexdigest() for each in digests}) == 1


def test_a_walk_that_calls_the_handoff_complete_after_the_first_node_is_caught(monkeypatch):
    monkeypatch.setattr(HintSteps, "_owed", lambda self: [])
    walk = checked(remove_dead_after=0).do("kill n3").run(1_500_000, stops_at_end=False)
    with pytest.raises(AssertionError, match=r"untrue .* confirmed every hint"):
        walk.do("restart n3").run()
