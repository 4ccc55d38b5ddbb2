"""Under random faults, each sentence of a status, the story and a followed write agrees with the machines and links."""

from itertools import product

import pytest
from helpers.screen.hunting import MS, Hunt
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.health.servers import Servers
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live import actions
from playground.narration.live.monitor import Monitor
from playground.protocols.redis_server import following as redis
from playground.scripts.files.scenario import load
from playground.systems.broker.narration import request_walkthrough as broker
from playground.systems.broker.state.service import BrokerState
from playground.systems.primary_backup.following import PrimaryTracer
from playground.systems.raft.narration.request_walkthrough import RaftLogs
from playground.systems.ring.narration import what_happened
from playground.systems.ring.state import RingState
from playground.text.phrases import listed

SERVICES = {
    **{
        kind: (kind, {})
        for kind in ("ring", "raft", "paxos", "keeper", "broker", "primary_backup", "balancer", "synod")
    },
    "hasty operator": ("ring", {"remove_dead_after": 200 * MS, "suspicion_time": 200 * MS, "preloaded_keys": 40}),
    "hash mod n": ("ring", {"placement": "modulo"}),
    "asynchronous": ("primary_backup", {"replication": "asynchronous"}),
    "redis": ("redis_server", {"failover": True}),
}


@pytest.mark.parametrize(
    ("name", "seed", "rounds"),
    cases(
        quick=[("raft", 1, 2)],
        slow=[(name, 1, 2) for name in SERVICES if name != "raft"],
        long=product(SERVICES, [2, 3], [6]),
    ),
)
def test_every_sentence_is_true_under_random_faults(name, seed, rounds):
    kind, settings = SERVICES[name]
    hunt = Hunt(kind, seed, **settings).at_random(rounds)
    assert not hunt.wrong, (hunt.wrong[:5], [each.text for each in hunt.session.interventions])
    assert hunt.claims.total() > 30


@pytest.mark.parametrize(
    ("name", "seed"), cases(slow=product(["raft", "broker", "ring"], [1]), long=product(SERVICES, [2, 3]))
)
def test_every_sentence_is_true_under_faults_of_disks_clocks_and_slow_links(name, seed):
    kind, settings = SERVICES[name]
    hunt = Hunt(kind, seed, **settings).at_random(4, subtle=True)
    assert not hunt.wrong, (hunt.wrong[:5], [each.text for each in hunt.session.interventions])
    assert hunt.claims.total() > 30


# ---------------------------------------------------------------- cases, by their actions

THREE_SIDES = "partition n1 n2 | n3 n4 | n5"


def story_of(hunt):
    return " ".join(line.text for line in hunt.monitor.story)


def steps_of(hunt):
    return " ".join(step.text for step in hunt.follower.steps)


def split(kind, **settings):
    hunt = Hunt(kind, **settings)
    hunt.do(THREE_SIDES, then=2_500 * MS)
    return hunt


def joined(**settings):
    hunt = Hunt("ring", **settings)
    hunt.do("add node n6")
    for _ in range(150):
        hunt.run(2 * MS)
    return hunt


def leader_killed_with_answers_under_way():
    hunt = Hunt("broker")
    hunt.follow("produce orders {} v --acks 1")
    hunt.run(100 * MS, until="appends the record")
    while sum(each.label.startswith("zq") for each in hunt.follower.carriers()) < 2:
        hunt.run(50)
    hunt.do(f"kill {hunt.follower.followed().holders[0]}", then=50 * MS)
    return hunt


def lost_in_a_fail_over(name="asynchronous"):
    kind, settings = SERVICES[name]
    hunt = Hunt(kind, **settings)
    hunt.do("cut n1 -- n2 n3 n4 n5")
    hunt.follow()
    hunt.run(100 * MS, until="gets its response")
    assert hunt.follower.steps[-1].tone != "good" or hunt.wrong
    hunt.do("kill n1", then=3_000 * MS)
    return hunt


def committed_by_the_next_leader():
    hunt = Hunt("raft")
    old = hunt.session.leader("raft")
    hunt.follow()
    hunt.run(100 * MS, until="gets entry")
    hunt.do(f"kill {old}", then=600 * MS)
    return hunt


def clients_on_three_sides():
    hunt = Hunt("raft")
    hunt.do("partition n1 | n2 | n3 n4 n5 app1 app2 c1 c2 c3")
    return hunt


@pytest.mark.slow
def test_no_side_speaks_for_the_ring():
    hunt = split("ring", remove_dead_after=0)
    status = hunt.monitor.status("ring")
    assert (hunt.wrong, status.headline) == ([], "network is split")
    assert status.sentence.startswith("Hints kept on each side: ")
    assert "the sides consider each other dead" in story_of(hunt)
    assert "declared dead" not in story_of(hunt)


@pytest.mark.slow
def test_sides_that_a_single_link_joins_have_not_handed_over_their_hints():
    hunt = Hunt("ring")
    hunt.do("cut n1 n2 n4 -- n3 n5", then=2_500 * MS)
    hunt.do("heal n1 -- n3", then=2_500 * MS)
    assert "has healed" not in story_of(hunt)
    assert "have reconnected" not in story_of(hunt)
    hunt.do("heal", then=2_000 * MS)
    assert (hunt.wrong, "has healed, and the hints have been replayed" in story_of(hunt)) == ([], True)


@pytest.mark.slow
def test_brokers_without_a_majority_say_why_nothing_commits():
    hunt = split("broker")
    status = hunt.monitor.status("broker")
    assert (hunt.wrong, status.headline) == ([], "6 of 6 blocked")
    assert status.sentence == "No controller has a majority of the voters (n1, n2, n3, n4 and n5)."


@pytest.mark.slow
def test_hash_mod_n_is_no_ring():
    hunt = joined(placement="modulo")
    assert not hunt.wrong
    assert "n6 joins: hash mod 5 becomes hash mod 6, so " in story_of(hunt)
    assert "ring" not in story_of(hunt)


@pytest.mark.parametrize(
    ("acks", "order"),
    [("1", ["acknowledgement", "watermark"]), ("all", ["watermark", "acknowledgement"]), ("0", ["watermark"])],
)
def test_the_coming_steps_are_in_the_order_of_their_acks(acks, order):
    hunt = Hunt("broker")
    hunt.follow(f"produce orders {{}} v --acks {acks}")
    hunt.do()
    ahead = hunt.follower.followed().ahead
    assert [word for text in ahead for word in ("acknowledgement", "watermark") if word in text] == order


def test_a_dead_leader_waits_for_nothing_and_its_messages_had_left_before():
    hunt = leader_killed_with_answers_under_way()
    after = [each.text for each in hunt.follower.steps if each.text.startswith("Follower")]
    assert (hunt.wrong, len(after)) == ([], 2)
    assert all(each.endswith("before it went down.") and "waits" not in each and "again" not in each for each in after)


@pytest.mark.parametrize("name", ["asynchronous", "redis"])
def test_the_story_of_a_write_that_a_fail_over_loses_ends_with_the_loss(name):
    hunt = lost_in_a_fail_over(name)
    followed = hunt.follower.followed()
    assert (hunt.wrong, followed.is_over, followed.answer) == ([], True, "lost")
    assert followed.steps[-1].text.startswith("c1 was told ok, and the write is lost: ")
    assert "good" not in [each.tone for each in followed.steps]


@pytest.mark.slow
def test_a_resting_write_says_what_holds_now():
    hunt = Hunt("raft")
    one, other = hunt.session.state("raft").in_role("follower")[:2]
    hunt.do(f"kill {one} {other}")
    hunt.follow()
    hunt.run(1_500 * MS)
    assert hunt.follower.followed().latest.text.startswith(f"{one} and {other} have not applied")
    hunt.do(f"restart {one}", then=3_000 * MS)
    assert (hunt.wrong, hunt.follower.followed().latest.text.split(" the")[0]) == ([], f"{other} has not applied")


def test_a_new_leader_commits_an_older_entry_along_with_its_own():
    hunt = committed_by_the_next_leader()
    assert not hunt.wrong
    assert ", and with it entry " in steps_of(hunt)


def test_no_pair_speaks_for_all_who_cannot_hear_a_node():
    hunt = Hunt("ring")
    hunt.do("mute n3")
    assert hunt.monitor.status("ring").sentence.startswith("n1, n2, n4 and n5 cannot hear n3")


@pytest.mark.slow
def test_a_node_that_has_restarted_suspects_by_itself():
    hunt = Hunt("ring")
    hunt.do("kill n2 n3 n4 n5", then=2_500 * MS)
    hunt.do("restart n1")
    while "has suspected" not in (sentence := hunt.monitor.status("ring").sentence):
        hunt.run(50 * MS)
    assert (hunt.wrong, sentence.startswith("n1 has suspected ")) == ([], True)


def test_a_stale_read_is_told_before_the_next_command():
    hunt = Hunt("primary_backup", replication="asynchronous")
    hunt.do("cut n1 -- n2 n3 n4 n5", "put x 1", then=50 * MS)
    hunt.do("kill n1", then=1_500 * MS)
    hunt.session.do("get x")
    while not hunt.monitor.services["primary_backup"].harm.stale:
        hunt.session.run_until(hunt.world.next_at())
    assert "has read stale data" in story_of(hunt)
    assert "stops waiting" not in story_of(hunt)


def test_a_write_that_began_while_all_were_down_knows_of_the_backups():
    hunt = Hunt("primary_backup", replication="asynchronous")
    hunt.do("kill all")
    hunt.follow()
    hunt.run(50 * MS)
    hunt.do("restart all", then=1_000 * MS)
    assert (hunt.wrong, "gets its response" in steps_of(hunt)) == ([], True)


def test_an_isolation_is_one_step_although_it_drops_packets():
    hunt = Hunt("raft")
    hunt.follow()
    hunt.run(100 * MS, until="appends the write")
    hunt.do(f"isolate {hunt.session.leader('raft')}")
    assert (steps_of(hunt).count("Partitioned "), "one way" in steps_of(hunt)) == (1, False)


@pytest.mark.slow
def test_a_coordinator_does_not_wait_only_for_those_that_it_has_asked():
    hunt = Hunt("ring")
    hunt.do("kill n2", then=1_500 * MS)
    for _ in range(4):
        hunt.follow()
        hunt.run(300 * MS, until="gets its response")
        assert "without waiting for n2" not in steps_of(hunt)


def test_a_fault_names_only_the_nodes_that_it_changes():
    hunt = Hunt("raft")
    hunt.do("pause n1", "resume all", "kill n2", then=MS)
    hunt.do("kill n2 n4")
    assert "Resumed n1." in story_of(hunt)
    assert "Killed n4. n3 remains leader without n2 and n4: " in story_of(hunt)


def test_a_single_voter_is_told_in_whole_sentences():
    hunt = Hunt("raft")
    leader = hunt.session.leader("raft")
    hunt.do(f"members {leader}", then=200 * MS)
    assert hunt.monitor.status("raft").sentence.endswith(" have no vote.")
    assert story_of(hunt).endswith(f"now {leader}; 1 is needed.")


@pytest.mark.slow
def test_nobody_stands_in_for_a_node_that_has_left_the_ring():
    hunt = Hunt("ring")
    hunt.do("kill n4", then=1_500 * MS)
    hunt.do("remove node n4", then=4_000 * MS)
    assert "hinted handoff" not in story_of(hunt).partition("The store now has 4 nodes")[2]
    assert "The store now has 4 nodes" in story_of(hunt)


@pytest.mark.slow
def test_no_kill_gets_the_blame_for_what_the_sides_think_of_each_other():
    hunt = Hunt("ring")
    hunt.do("partition n1 | n2 n3 n4 n5")
    while not hunt.facts.believes("n1", "dead") or not hunt.facts.believes("n2", "dead", ["n1"]):
        hunt.run(20 * MS)
    hunt.do("kill n3 n4 n5")
    assert hunt.monitor.story[-1].text.startswith("Killed")


def test_a_service_with_two_leaders_is_not_healthy_although_every_link_works():
    hunt = Hunt("raft")
    old = hunt.session.leader("raft")
    hunt.do(f"slow {old} -- {' '.join(name for name in hunt.facts.servers if name != old)} 1s")
    while not hunt.monitor.story[-1].is_outcome:
        hunt.session.run_until(hunt.world.next_at())
    assert hunt.session.state("raft").status.sentence.endswith(f"{old} still acts as leader.")


@pytest.mark.parametrize(("fault", "headline"), [("isolate", "leader is cut off"), ("pause", "leader is paused")])
def test_a_leader_that_still_wears_its_crown_is_not_called_no_leader(fault, headline):
    hunt = Hunt("raft")
    hunt.do(f"{fault} {hunt.session.leader('raft')}", then=20 * MS)
    assert (hunt.wrong, hunt.monitor.status("raft").headline) == ([], headline)


def test_a_ring_does_not_guess_the_figure_of_a_store_with_hash_mod_n_beside_it():
    session = Session(load("two-designs-ring-and-buckets").spec, 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.run_until(1_000 * MS)
    session.do("ring: add node n9")
    session.run_until(3_000 * MS)
    assert next(each.text for each in monitor.story if "store now has" in each.text).endswith(" created.")


def test_each_of_three_sides_is_named():
    assert "3 groups: n1; n2; n3, n4, n5 and their clients." in story_of(clients_on_three_sides())


def _all_have_arrived(state):
    return (state.timeline.memory.movement.moved,) * 2


def _one_side(servers, among):
    return [[name for name in among if name not in servers.missing(among)]]


PLANTED = {
    "all copies have arrived too early": (
        RingState, "copies", property(_all_have_arrived), joined, "All <#>",
    ),
    "hash mod n joins a ring": (
        what_happened, "_describe_change", lambda *_, **__: "n6 joins the ring", lambda: joined(placement="modulo"),
        "replicas must move",
    ),
    "one side declares the others dead": (Servers, "sides", _one_side, lambda: split("ring"), "declared dead"),
    "one side keeps the hints": (Servers, "sides", _one_side, lambda: split("ring"), "The others hold"),
    "only some partitions are stuck": (
        BrokerState, "blocked", lambda state: state.partitions[2:5], lambda: split("broker"), "blocked",
    ),
    "a dead leader waits": (
        broker.Copies, "_how_confirmed", lambda *_: " Followers confirm by fetching again.",
        leader_killed_with_answers_under_way, "Followers confirm",
    ),
    "a copy is left out": (
        broker.Copies, "_how_confirmed", lambda *_: " It is on n1.", leader_killed_with_answers_under_way, "It is on",
    ),
    "an early tick": (PrimaryTracer, "assurance", lambda _: "good", lost_in_a_fail_over, "a tick is deserved"),
    "a lost write stays ok": (PrimaryTracer, "loss", lambda _: "", lost_in_a_fail_over, "a lost write is corrected"),
    "a write that Redis has lost stays ok": (
        redis.WriteTracer, "loss", lambda _: "", lambda: lost_in_a_fail_over("redis"), "a lost write is corrected",
    ),
    "an older entry commits by its copies": (
        RaftLogs, "deciding", lambda _, __, place: place, committed_by_the_next_leader, "commits entry",
    ),
    "a side is 5 more": (actions, "_side", lambda names, _: listed(names), clients_on_three_sides, "names all sides"),
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("name", PLANTED)
def test_a_planted_falsehood_is_noticed(name, monkeypatch):
    owner, attribute, planted, case, words = PLANTED[name]
    assert not case().wrong
    monkeypatch.setattr(owner, attribute, planted)
    assert any(words in each for each in case().wrong)
