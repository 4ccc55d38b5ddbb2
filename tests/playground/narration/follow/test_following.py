"""The steps of a followed request come from what really happened, and following changes nothing."""

import random
from contextlib import suppress
from functools import cache

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.narration.follow.follower import Follower, sample

KINDS = ("ring", "raft", "paxos", "keeper", "broker", "primary_backup")


@cache
def _started(kind, settings):
    service = next((each for each in showcase().services if each.kind == kind), None) or service_of(kind)
    service = replace(service, settings=replace(service.settings, **dict(settings)))
    session = Session(Spec(clients=("app1", "c1", "c2"), services=(replace(service, special=service.special[:2]),)), 1)
    session.run_until(1_500_000)
    return session


def started(kind, **settings):
    return _started(kind, tuple(settings.items())).fork()


def run_to(session, follower, words=None, within=5_000_000):
    """Run until a new step has these words, or until the story is over or rests."""
    end, known = session.world.now + within, len(follower.steps)
    while session.world.now < end and not follower.is_over:
        session.run_until(session.world.next_at())
        follower.look()
        if any(words in each.text for each in follower.steps[known:]) if words else follower.is_resting:
            return
    assert words is None, [each.text for each in follower.steps]


def follow(session, command, words=None):
    follower = Follower(session, session.do(command).request_id)
    run_to(session, follower, words)
    return follower


def assert_told(follower, *parts):
    """Each part is in a later step than the one before."""
    texts = [each.text for each in follower.steps]
    left = iter(texts)
    assert all(any(part in text for text in left) for part in parts), "\n".join(texts)


@pytest.mark.parametrize("kind", ["raft", "paxos"])
def test_a_write_goes_from_the_client_over_leader_disks_and_majority_to_the_answer(kind):
    session = started(kind)
    leader = session.leader(kind)
    follower = follow(session, "put x 5", "commits")
    followed = follower.followed()
    assert followed.index == session.world.view(leader, kind).commit_index
    assert followed.remark(leader).text == "3 of 5 confirmed"
    assert "ok" in [each.label for each in followed.carriers]
    run_to(session, follower)
    assert_told(follower, "app1 sends", "not safe yet", "to its disk", "2 of 5", "3 of 5", "its response", "applied")
    assert follower.followed().is_over
    assert {each.text for each in follower.followed().remarks if each.node != "app1"} == {"applied x=5"}
    counts = [step.text for step in follower.steps if " of 5" in step.text]
    confirming = [node for node in session.spec.nodes if any(text.startswith(f"{node} ") for text in counts)]
    assert len({leader, *confirming}) == 3
    assert sorted(follower.followed().holders) == list(session.spec.nodes)


@pytest.mark.parametrize("kind", ["raft", "paxos"])
def test_a_write_that_followers_have_survives_its_leader(kind):
    session = started(kind)
    follower = follow(session, "put x 5", "to its disk")
    session.do("kill leader")
    run_to(session, follower)
    assert_told(follower, "Killed", "does not reach", "commit it", "Now the write is safe", "ok")


def test_a_lost_message_is_told_from_its_sender_to_its_receivers():
    session = started("raft")
    follow(session, "put y 1")
    leader = session.leader("raft")
    one, other, *_ = session.state("raft").in_role("follower")
    session.do(f"kill {one} {other}")
    (loss,) = (each for each in follow(session, "put x 5").steps if "does not reach" in each.text)
    assert loss.text == f'The message "x=5" from {leader} does not reach {one} and {other}: {one} and {other} are down.'
    assert loss.nodes == (leader, one, other)


def test_a_write_that_only_a_deposed_leader_has_is_dropped():
    session = started("raft")
    session.do("put y 1")
    session.run_until(session.world.now + 100_000)
    leader = session.leader("raft")
    session.do(f"isolate {leader}")
    follower = follow(session, "put x 5", "not safe yet")
    session.do("kill app1")
    run_to(session, follower, "does not have the write")
    session.do("heal")
    run_to(session, follower)
    assert_told(follower, "app1 is down, and does not know the outcome", "wins the election", f"{leader} drops entry")
    assert (follower.followed().answer, follower.followed().holders, follower.is_over) == ("unknown", (), True)


@pytest.mark.parametrize(
    ("reads", "words"),
    [("read_index", "Enough servers have confirmed"), ("lease", "holds a lease"), ("log", "commits entry")],
)
def test_a_read_tells_why_its_answer_is_fresh_and_shows_it(reads, words):
    session = started("raft", reads=reads)
    follow(session, "put x 5")
    follower = follow(session, "get x")
    assert_told(follower, words, ": 5.")
    assert follower.followed().answer == "5"


def test_a_stale_read_that_the_keeper_allows_is_a_warning_and_never_green():
    session = started("keeper")
    follow(session, "create /x 1 on c1")
    follow(session, "get /x on c2")
    session.do("hold leader -> server-of(c2)")
    follow(session, "set /x 2 on c1", "its response")
    follower = follow(session, "get /x on c2")
    assert_told(follower, "without asking another server", "stale", ": 1.")
    assert follower.steps[-1].tone == "waiting"


def test_the_keepers_sample_read_sets_the_watch_that_its_next_write_fires():
    session = started("keeper")
    follow(session, sample(session, "keeper", True, 1))
    follow(session, sample(session, "keeper", False, 1))
    assert_told(follow(session, sample(session, "keeper", True, 2)), "forwards", "commits", "watch on /x fires")


def test_a_write_to_the_ring_names_the_keys_true_replicas():
    session = started("ring")
    follower = follow(session, "put x 5")
    assert_told(follower, "hashes x", "clockwise", "W=2", "1 of W=2", "W=2 is reached", "ok")
    assert follower.followed().replicas == session.world.machine("n1", "ring").state.preference_list("x")


def test_a_hint_is_followed_until_it_is_delivered():
    session = started("ring")
    (dead,) = session.do("kill replica(x, 3)").nodes
    follower = follow(session, "put x 5")
    assert follower.is_resting
    session.do("calm")
    run_to(session, follower, f"{dead.name} ")
    assert_told(follower, "as a hint", f"{dead.name} lacks the write", "Cleared all process, network and disk faults")
    assert dead.name in follower.followed().holders


def test_a_read_repairs_the_replica_that_missed_a_write():
    session = started("ring", hinted_handoff=False, anti_entropy=False)
    session.do("cut * -> replica(x, 3) of Store")
    follow(session, "put x 5")
    session.do("heal")
    assert_told(follow(session, "get x"), "read repair", "now has 5")


def test_a_record_goes_from_its_key_to_the_committed_offset():
    session = started("broker")
    follower = follow(session, sample(session, "broker", True, 5))
    parts = ("hashed the key", "acks=all", "offset 0", "Follower", "Follower", "high watermark", "commits offset 1")
    assert_told(follower, *parts)
    assert_told(follower, "high watermark", "Consumer")
    assert_told(follow(session, sample(session, "broker", False, 5)), "asks", "returns 1 record", "x=5")


def test_a_record_that_only_its_leader_has_acknowledged_is_told_as_lost():
    session = started("broker")
    leader = follow(session, "produce orders x 1").followed().replicas[0]
    session.do(f"isolate {leader}")
    follower = follow(session, "produce orders x 2 --acks 1", "was told ok, and the write is lost")
    assert_told(follower, "does not wait", "would lose it", "does not have the record", "is lost")
    assert [each.tone for each in follower.steps if "app1 gets" in each.text or "is lost" in each.text] == ["bad"] * 2


def test_a_primary_says_that_it_answers_alone():
    follower = follow(started("primary_backup", replication="asynchronous"), "put x 5")
    assert_told(follower, "sets x to 5", "no backup has the write")


def test_a_request_without_a_tracer_is_told_by_its_messages(monkeypatch):
    monkeypatch.setattr("playground.systems.synod.following.SynodFollowing.tracer", lambda self, trail: None)
    session = started("synod")
    follower = follow(session, "propose red")
    assert_told(follower, "sends Prepare", "sends Promise", "sends Accept", ": red.")
    with pytest.raises(BadInput, match="no usual write"):
        sample(started("balancer"), "balancer", True, 1)


def test_the_request_of_a_client_that_is_down_has_an_end():
    session = started("raft")
    session.do("kill c1")
    follower = follow(session, "put x 1 on c1")
    assert (follower.followed().answer, follower.is_over) == ("failed", True)


FAULTS = (
    "kill random", "restart random", "power-loss random", "isolate random", "pause random", "partition minority",
    "lose * -- * 30%", "duplicate * -- * 50%", "disk random fail", "restart app1", "calm", "calm",
)  # fmt: skip


def under_faults(kind, seed, is_followed):
    session, digest, chosen = started(kind), Digest(), random.Random(seed)
    session.world.add_observer(digest.observe)
    followers = []
    for number in range(6):
        request_id = session.do(sample(session, kind, number % 3 != 2, number)).request_id
        followers += [Follower(session, request_id)] if is_followed else []
        for pause in (chosen.randrange(6_000), chosen.randrange(300_000)):
            session.run_until(session.world.now + pause)
            with suppress(BadInput):  # There may be no node to restart.
                session.do(chosen.choice(FAULTS))
            for follower in followers:
                follower.look()
                follower.followed()
    return digest.hexdigest(), followers, session


@pytest.mark.parametrize("seed", cases(quick=[0], slow=[1], long=[2]))
@pytest.mark.parametrize("kind", KINDS)
def test_following_under_any_fault_keeps_the_history_and_tells_the_true_outcome(kind, seed):
    digest, followers, session = under_faults(kind, seed, is_followed=True)
    assert digest == under_faults(kind, seed, is_followed=False)[0]
    for follower in followers:
        outcome, answer = session.answers.outcome(follower.request_id), follower.followed().answer
        expected = {"NoneType": "", "Failed": "failed", "Unknown": "unknown"}.get(type(outcome).__name__)
        assert answer == expected if expected is not None else answer not in ("", "failed", "unknown")
        assert [each.at for each in follower.steps] == sorted(each.at for each in follower.steps)


def test_a_long_label_gives_way_to_the_news_beside_a_server():
    session = started("raft")
    follower = follow(session, "put configuration 12345", "confirms that")
    texts = {each.text for each in follower.followed().remarks}
    assert "waiting" in texts
    assert not any(each.endswith("...") for each in texts)


def test_a_new_primary_does_not_take_its_dead_predecessor_for_a_backup():
    session = started("primary_backup", replication="asynchronous")
    follower = follow(session, "put x 5", "saves its state")
    session.do("kill n1")
    run_to(session, follower, "gets its response")
    assert_told(follower, "n2 hears no primary", "n2 decides to respond although no backup has the write")


@pytest.mark.parametrize("kind", KINDS)
def test_the_time_to_the_answer_is_the_difference_of_the_times_beside_the_steps(kind):
    session = started(kind)
    for number in range(3):
        steps = follow(session, sample(session, kind, True, number)).steps
        answer = next(each for each in steps if "gets its response" in each.text)
        first, last = (round(float(f"{each.at / 1e6:.3f}") * 1_000) for each in (steps[0], answer))
        assert f"after {last - first} ms" in answer.text


def test_a_packet_is_not_marked_before_the_step_that_sends_it_is_shown():
    follower = follow(started("ring"), "put x 5", "waits for W=2")
    assert follower.followed(len(follower.steps) - 1).carriers == ()
    assert {each.label for each in follower.followed().carriers} == {"x=5"}


@pytest.mark.parametrize(("flush", "words"), [(0, "no broker waited for its disk"), (1, "3 synced to disk")])
def test_an_acknowledgement_says_whether_the_record_is_on_disk(flush, words):
    follower = follow(started("broker", flush_messages=flush), "produce orders x 5")
    assert_told(follower, "in-sync followers", "confirm by fetching", "high watermark", words)


@pytest.mark.parametrize("acks", ["all", "1"])
def test_only_a_leader_that_has_not_answered_is_said_to_wait(acks):
    follower = follow(started("broker"), f"produce orders x 5 --acks {acks}")
    assert any("waits for" in each.text for each in follower.steps) == (acks == "all")


def test_the_try_that_reaches_a_new_leader_is_told():
    session = started("raft")
    old = session.leader("raft")
    follower = follow(session, "put x 1", "appends the write")
    session.do(f"isolate {old}")
    run_to(session, follower, "gets its response")
    new, texts = session.leader("raft"), [each.text for each in follower.steps]
    before = texts[: next(place for place, text in enumerate(texts) if text.startswith(f"{new} appends"))]
    tries = [text for text in before if " sends the " in text or " asks " in text]
    assert new != old
    assert tries[-1].endswith(f" {new}.")


def test_a_retry_at_another_index_is_not_found_there_in_the_old_leaders_log():
    session = started("raft")
    old = session.leader("raft")
    session.do(f"isolate {old}")
    follower = follow(session, "put x 5", "not safe yet")
    first = follower.followed().index
    assert follower.followed().is_at(old, first)
    run_to(session, follower, "gets its response")
    followed = follower.followed()
    assert (followed.index != first, old in followed.holders) == (True, True)
    assert (followed.is_at(session.leader("raft"), followed.index), followed.is_at(old, followed.index)) == (
        True,
        False,
    )


def test_a_replica_that_is_passed_over_is_named_before_its_stand_in():
    session = started("ring")
    dead = follow(session, "put x 1").followed().replicas[-1]
    session.do(f"kill {dead}")
    session.run_until(session.world.now + 2_000_000)
    assert_told(follow(session, "put x 2"), f"does not ask {dead}, which it considers down", "waits for W=2")


def test_a_joint_configuration_counts_its_old_and_its_new_members_apart():
    session = started("raft")
    follow(session, "put y 1")
    leader = session.leader("raft")
    others = [name for name in session.spec.nodes if name != leader]
    session.do(f"slow {leader} -- {' '.join(others[:2])} 10ms")
    session.do(f"slow {leader} -- {' '.join(others[2:])} 30ms")
    session.do(f"members {leader} {' '.join(others[2:])}")
    while not session.world.machine(leader, "raft").state.configuration.old_voters:
        session.run_until(session.world.next_at())
    follower = follow(session, "put x 5")
    waits = "3 of 5 old members and 1 of 3 new ones, and a majority of each is needed"
    assert_told(follower, waits, f"{others[2]} confirms it: 2 of 3", "the loss of any 1 of the 3")


@pytest.mark.slow
def test_a_server_that_has_committed_lost_entries_is_not_said_to_apply_the_write_in_their_place():
    session = started("raft")
    *liars, honest = sorted(session.spec.nodes, key=lambda name: name != session.leader("raft"))
    session.do(f"disk {' '.join(liars)} lie")
    for number in range(20):
        follow(session, f"put y {number}", "its response")
    for command in (f"isolate {honest}", f"power-loss {' '.join(liars)}", f"restart {' '.join(liars)}"):
        session.do(command)
    follower = follow(session, "put x 5", "not safe yet")
    session.do("heal")
    run_to(session, follower)
    assert session.world.view(honest, "raft").commit_index > follower.followed().index
    assert follower.steps[-1].text == f"{honest} has not applied the write yet."


def test_the_refusal_of_a_retry_does_not_speak_for_the_other_tries():
    session = started("broker")
    leader, *followers = follow(session, "produce orders x 1").followed().replicas
    session.do(f"kill {' '.join(followers)}")
    session.run_until(session.world.now + 1_500_000)
    follower = follow(session, "produce orders x 2", "responds: fewer replicas are in sync")
    session.run_until(follower.began + 2_700_000)
    session.do(f"cut {leader} -> app1")
    run_to(session, follower, "gives up")
    assert_told(follower, "cannot know the outcome: NOT_ENOUGH_REPLICAS: fewer")
    assert not any("nothing was written" in each.text for each in follower.steps)


def test_a_leader_that_hands_over_is_not_said_to_be_no_leader():
    session = started("raft")
    follow(session, "put y 1")
    leader = session.leader("raft")
    session.do(f"isolate {leader}")
    session.do("transfer n1")
    session.run_until(session.world.now + 5_000)
    assert_told(follow(session, "put x 5", "asks"), f"the leader, {leader}", f"{leader} has rejected the write")


def test_the_first_retry_that_is_left_out_says_so():
    session = started("raft")
    session.do("kill all")
    assert sum("omitted" in each.text for each in follow(session, "put x 5", "gives up").steps) == 1


def test_a_leader_shows_no_old_count_while_the_client_waits():
    session = started("raft")
    follower = follow(session, "put x 5", "not safe yet")
    session.do("pause app1")
    run_to(session, follower, "applied")
    assert follower.followed().remark(session.leader("raft")).text == "applied x=5"


@pytest.mark.parametrize(("erased", "answer"), [("n1 n2 n3", "ok"), ("all", "lost")])
def test_an_erased_disk_is_no_copy(erased, answer):
    session = started("raft")
    follower = follow(session, "put x 5", "commits")
    session.do(f"kill {erased}")
    session.do(f"disk {erased} wipe")
    run_to(session, follower, "its response")
    assert follower.followed().answer == answer
    assert not any("survives" in each.text for each in follower.steps)


def test_a_client_that_restarts_does_not_give_up():
    session = started("raft")
    follower = follow(session, "put x 5", "not safe yet")
    session.do("restart app1")
    run_to(session, follower)
    assert_told(follower, "app1 has restarted, and does not know")


def test_a_single_voter_needs_no_confirmation_of_a_read():
    session = started("raft")
    follow(session, f"members {session.leader('raft')}", "its response")
    assert_told(follow(session, "get x"), "is the only voter")


def test_the_commit_that_ends_a_joint_configuration_is_not_counted_by_the_new_members_alone():
    session = started("raft")
    follow(session, "put y 1")
    session.do("members n1 n2 n4")
    session.run_until(session.world.now + 4_000)
    follower = follow(session, "put x 5", "to its disk")
    session.do("kill leader")
    run_to(session, follower)
    assert_told(follower, "a majority of each is needed", "Enough servers have confirmed it. So")


def test_a_retry_that_goes_into_a_snapshot_is_not_said_to_be_dropped():
    session = started("raft", snapshot_after=1, keep_entries=3)
    follower = follow(session, "put x 5", "to its disk")
    session.do("kill leader")
    run_to(session, follower, "its response")
    for number in range(12):
        follow(session, f"put y {number}", "its response")
    assert not any("drops" in each.text for each in follower.steps)


def test_a_leader_that_crashes_at_its_append_sends_nothing():
    session = started("raft")
    session.do("disk leader fail")
    follower = follow(session, "put x 5", "crashes")
    assert not follower.carriers()
    assert not any("and sends it" in each.text for each in follower.steps)


def test_a_dead_leader_does_not_learn_of_its_own_commit():
    session = started("raft")
    old = session.leader("raft")
    follower = follow(session, "put x 5", "commits")
    session.do("pause app1")
    session.do("kill leader")
    run_to(session, follower, "learned of the commit")
    assert old not in follower.steps[-1].text


def test_a_loss_has_the_time_of_its_cause_however_seldom_the_screen_looks():
    session = started("primary_backup", replication="asynchronous")
    session.do("cut n1 -- n2 n3 n4 n5")
    follower = follow(session, "put x 1", "gets its response")
    session.do("kill n1")
    session.run_until(session.world.now + 3_000_000)
    follower.look()
    assert (follower.is_lost, follower.steps[-1].at) == (True, follower.steps[-2].at)
