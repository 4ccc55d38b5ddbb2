"""Elections and followed writes when servers run and reach each other, and yet something is in their way."""

import pytest
from helpers.screen.hunting import MS, Hunt, spec_of
from msgspec.structs import replace

from nodes.observation import Watch
from playground.cluster.session import Session
from playground.meters.recorder.live import LiveRecorder
from playground.narration.follow.follower import Follower
from playground.narration.live.monitor import Monitor
from playground.runner.run import Run
from playground.scripts.files.scenario import load


def after(*commands, then=0, kind="raft", **settings):
    """n3 leads Raft at the beginning."""
    hunt = Hunt(kind, **settings)
    hunt.do(*commands, then=then * MS)
    assert not hunt.wrong
    return hunt


def story(hunt):
    return " ".join(line.text for line in hunt.monitor.story)


def story_of_scenario(name):
    run = Run(load(name), 1)
    monitor = Monitor(LiveRecorder.unchecked(run.session))
    run.play_to(400 * MS)
    return " ".join(line.text for line in monitor.story)


def followed(hunt, command=None):
    hunt.follow(command)
    hunt.run(100 * MS)
    return " ".join(step.text for step in hunt.follower.steps), {step.tone for step in hunt.follower.steps}


def test_full_disks_stay_the_cause_after_the_leader_has_stepped_down():
    hunt = after("disk n1 full", "kill n2 n4", then=800)
    assert hunt.monitor.status("raft").sentence == "n1 has a full disk, and too few others can commit."
    assert "n3 times out waiting for a majority and steps down." in story(hunt)
    assert "enough" not in story(hunt)


def test_the_time_in_which_a_server_led_is_no_silence():
    hunt = after("deafen n3", then=700)
    hunt.do("kill n1 n2", "restart n4 n5", "heal", "fire election on n3", then=5 * MS)
    assert "n3 has not heard from a leader and starts a pre-vote." in story(hunt)


def test_votes_that_no_disk_has_saved_are_not_split():
    assert "split" not in story(after("disk all slow 2s", "kill n3", then=600))


@pytest.mark.parametrize(
    ("command", "why"), [("members n1 n2 n4", "is no longer a voter"), ("transfer n1", "learns of the newer term 2")]
)
def test_a_leader_that_worked_until_it_stepped_down_says_why(command, why):
    assert f"n3 {why} and steps down." in story(after(command, then=100))


def test_a_leader_whose_messages_are_lost_does_not_reach_all():
    assert (
        after("cut n3 -> * of AppendEntries").monitor.status("raft").sentence
        == "n3 leads term 1; a link or server fault is active."
    )


def test_a_paused_client_does_not_wait_for_the_service():
    hunt = after("put x 1 on app1", then=1)
    hunt.do("pause app1", then=500 * MS)
    assert hunt.monitor.status("raft").headline == "healthy"


def test_servers_that_have_missed_a_change_of_members_are_not_counted_as_the_new_members():
    run = Run(load("paxos-reconfiguration"), 1)
    monitor = Monitor(LiveRecorder.unchecked(run.session))
    sentences = set()

    def note(*_):
        sentences.add(monitor.services["paxos"].latest.sentence)

    run.session.world.add_observer(Watch(note, "paxos", after_faults=note))
    run.play_to(400 * MS)
    assert any(" cannot reach enough of its known acceptors (n1, n2, n3)." in sentence for sentence in sentences)


def test_two_votes_against_two_are_split():
    assert "The votes in term 1 are split, so " in story_of_scenario("raft-split-vote")


def test_a_learner_that_is_down_copies_nothing():
    assert "the log from" not in story_of_scenario("raft-forced-recovery")


def test_a_fault_of_several_disks_is_one_sentence():
    assert "Filled the disks of n1 and n2." in story(after("disk n1 n2 full"))


def test_a_write_on_lying_disks_gets_no_tick():
    text, tones = followed(after("disk all lie"))
    assert ("whose disks lie" in text, "is safe" in text, "good" in tones) == (True, False, False)


def test_a_full_disk_takes_no_entry():
    assert "n1 gets entry 11, but cannot store it on disk." in followed(after("disk n1 n2 n4 full"))[0]


@pytest.mark.parametrize("command", ["cas {} 1 2", "get {}"])
def test_what_goes_through_the_log_and_changes_nothing_is_no_write(command):
    text, _ = followed(after(reads="log"), command)
    assert (" commits entry " in text, "the write" in text, "safe" in text) == (True, False, False)


def test_a_fault_of_all_links_does_not_count_those_of_hidden_clients():
    assert "Made all links among n1, n2, n3, n4, n5 and their clients lose" in story(after("lose * -- * 5%"))


def test_a_voter_that_reaches_only_servers_without_a_vote_is_wholly_cut_off():
    hunt = after("members n1 n2 n3", then=100)
    hunt.do("partition n2 n3 | n1 n4 n5")
    assert hunt.monitor.status("raft").sentence == "n3 leads term 1; n1 is cut off."


def test_two_cuts_are_two_sentences_and_the_leader_is_not_blamed_for_them():
    hunt = after("isolate app1", "cut app2 -- n3", then=700)
    assert story(hunt).endswith("Cut the link between app2 and n3. n3 leads, but app1 and app2 cannot reach it.")


def test_clients_whose_answers_are_lost_still_reach_the_leader():
    hunt = after("cut n3 -> app1 app2", then=500)
    assert hunt.monitor.status("raft").sentence == "n3 leads, but app1 and app2 cannot hear it."


def test_a_leader_sends_no_new_entry_to_a_server_that_is_far_behind():
    assert "and sends it to n1, n4 and n5 with AppendEntries." in followed(after("kill n2", then=1_500))[0]


def test_a_leader_that_wins_with_two_and_needs_four_to_commit_is_not_cut_off():
    hunt = Hunt("paxos", phase_1_quorum=2, phase_2_quorum=4)
    hunt.do("kill n1 n2")
    assert hunt.monitor.status("paxos").sentence == "Quorum is lost (3 of 5 acceptors available, 4 required)."


def test_voters_that_are_all_down_are_not_counted():
    hunt = after("members n1 n2 n3", then=100, kind="paxos")
    hunt.do("kill n1 n2 n3")
    assert (hunt.wrong, hunt.monitor.status("paxos").sentence) == ([], "No acceptor is running.")


def test_a_server_that_names_a_leader_knows_of_one_even_if_the_client_stays():
    spec = spec_of("raft", ())
    service = replace(spec.services[0], client=replace(spec.services[0].client, stick_to="n1"))
    session = Session(replace(spec, services=(service,)), 1)
    session.run_until(300 * MS)
    follower = Follower(session, session.do("put x 1").request_id)
    session.run_until(320 * MS)
    assert follower.steps[1].text.startswith("n1 is not the leader, and points to n3. app1 waits briefly")


def test_a_follower_that_times_out_with_the_whole_log_is_not_behind():
    hunt = after("fire election on n2")
    hunt.run(1)
    assert (hunt.wrong, hunt.monitor.status("raft").sentence) == ([], "n3 leads term 1; n2 is not following.")


@pytest.mark.slow
def test_a_controller_with_a_full_disk_is_no_vacancy():
    hunt = after(kind="broker")
    controller = hunt.session.state("broker").leader
    hunt.do(f"disk {controller} full", then=2_000 * MS)
    assert not hunt.wrong
    state = hunt.session.state("broker")
    assert (state.leader, state.gone, state.unfenced) == (controller, [controller], [])


def test_a_leader_has_no_quorum_again_before_one_follows_it():
    hunt = after(kind="keeper")
    leader = hunt.session.leader("keeper")
    others = [name for name in hunt.session.spec.nodes if name != leader][:3]
    hunt.do(f"kill {' '.join(others)}", then=10 * MS)
    hunt.do(f"restart {others[0]}")
    assert "quorum again" not in " ".join(line.text for line in hunt.monitor.story)


def test_a_node_that_reaches_nobody_is_not_partly_cut_off():
    hunt = after("cut n1 n3", "isolate n5", then=1_000)
    assert hunt.monitor.status("raft").sentence == "n3 leads term 1; n1 and n5 are out of reach."


def test_a_follower_that_lags_is_not_named_as_the_cause_of_an_outage():
    hunt = after("lose n3 -- n1 90%", "lose n3 -- n2 90%", "lose n3 -- n4 90%", "postpone election on all by 5s")
    seen = set()
    for _ in range(50):
        hunt.run(10 * MS)
        status = hunt.monitor.status("raft")
        seen.add((status.health.value, status.headline))
    assert ("degraded", "requests stalled") in seen
    assert {headline for health, headline in seen if health == "down"} <= {"outage"}


def test_a_server_that_is_killed_after_it_has_stepped_down_is_not_the_leader():
    hunt = after("isolate n3", "postpone election on n1 n2 n4 n5 by 5s", then=800)
    hunt.do("kill n3")
    assert hunt.monitor.status("raft").sentence.startswith("The old leader n3 is down")


def test_removed_voters_that_nobody_has_told_are_said_to_be_mistaken():
    sentence = after("members n1 n2 n3", then=500).monitor.status("raft").sentence
    assert sentence == "n3 leads term 1; n4 and n5 have no vote, but think they do."


def test_a_client_that_has_a_new_session_loses_only_an_old_one():
    hunt = after("create /a 1 on app1", then=100, kind="keeper")
    hunt.do("restart app1", "create /b 1 on app1", "kill app2", then=3_000 * MS)
    assert "An old session of app1 expires" in story(hunt)
    assert "The session of app2 expires" in story(hunt)


@pytest.mark.slow
def test_hints_are_not_named_as_the_cause_of_an_outage():
    status = after("slow * -- * 200ms", then=3_000, kind="ring").monitor.status("ring")
    assert (status.health.value, status.headline) == ("down", "outage")


def test_the_time_in_which_no_client_asks_is_no_part_of_an_outage():
    hunt = after("isolate app1 app2", then=600)
    hunt.do("kill app1 app2", "heal", then=1_500 * MS)
    hunt.do("restart app1", then=500 * MS)
    assert story(hunt).endswith("A request from app1 succeeds.")


def test_a_leader_of_an_idle_cluster_is_said_to_step_down_at_the_instant_at_which_it_does():
    run = Run(load("raft-change-to-a-dead-majority"), 1)
    monitor = Monitor(LiveRecorder.unchecked(run.session))
    run.play_to(4_000 * MS)
    ends = [each.since for each in run.session.timelines["raft"].leaderships if not each.node]
    assert [line.at for line in monitor.story if "steps down" in line.text] == ends[1:]


def test_a_removed_server_gets_no_count_of_votes_among_the_voters_that_it_remembers():
    hunt = after("members n1 n2 n3", then=1_000)
    hunt.do("partition n1 n3", then=1_000 * MS)
    assert not hunt.wrong
    assert "cannot win an election" in story(hunt)


def test_the_repair_that_ends_an_outage_is_not_followed_by_news_of_that_outage():
    run = Run(load("raft-deposed-leader-read-index"), 1)
    monitor = Monitor(LiveRecorder.unchecked(run.session))
    run.play_to(2_400 * MS)
    assert "not been served" not in " ".join(line.text for line in monitor.story).split("Healed")[1]


def test_a_cut_between_two_groups_names_both_groups():
    servers = after("cut n1 n2 -- n4 n5").session.state("raft").servers
    assert servers.broken_link(servers.names) == "n4 and n5 cannot talk to n1 and n2"


def test_only_a_heal_that_mends_something_is_told():
    assert story(after("heal", "cut n1 n2", "heal", "heal")).count("Healed the network.") == 1
