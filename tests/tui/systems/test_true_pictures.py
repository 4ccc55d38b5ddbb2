"""Moments at which a picture could say what is not so, most of them from lessons."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, alone
from helpers.screen.pictures import LESSON, SIZES, SMALL_ZOOM, TILE, ZOOM, drawn, grid_of, played, step_until, text_of

from playground.health.values import Health
from playground.scripts.files.scenario import load
from tui.dashboard.layout import TILE as TILE_ZOOM
from tui.dashboard.narrative import lines_of
from tui.live.pace import AUTOMATIC
from tui.live.runs import new_cluster_run

MS = 1_000


@pytest.fixture
def cluster(tmp_path):
    """Opens a cluster without a workload, from the lines of a scenario's table `cluster`."""
    opened = []

    def open_one(*lines):
        path = tmp_path / "cluster.toml"
        path.write_text("\n".join(('title = "A cluster"', 'steps = "wait 1s"', "[cluster]", *lines)), encoding="utf-8")
        opened.append(Watched(run=new_cluster_run(load(str(path)).spec, 1, AUTOMATIC, paused=True)))
        return opened[-1]

    yield open_one
    for each in opened:
        each.close()


def row_of(text, node):
    return next(line for line in text.splitlines() if line.startswith(f"{node} "))


# ---------------------------------------------------------------- logs


def paxos_with_a_hole(cluster):
    board = cluster(
        'services = ["paxos"]', "nodes = 3", "clients = 2", 'network.latency = "5ms"',
        'paxos.client = { try_timeout = "1s", request_timeout = "500ms" }',
    )  # fmt: skip
    board.do("fire election on n1", then=80 * MS)
    board.do("put a 1 on c1", "put b 2 on c2", then=50 * MS)
    board.do("cut n1 -> n2 n3", "put x 3 on c1", then=12 * MS)
    board.do("heal", "cut n2 n3 -> n1", "put y 4 on c2", then=12 * MS)
    board.do("kill n1", then=10 * MS)
    return board


def test_a_value_on_a_quorum_of_disks_is_chosen_before_anybody_knows(cluster):
    text = text_of(paxos_with_a_hole(cluster), "paxos", LESSON)
    assert re.search(r"\[1 x=3\] +1 y=4", row_of(text, "n1"))
    assert "[1 y=4" not in text


def test_a_service_is_not_down_for_requests_that_were_given_up_before_its_new_leader(cluster):
    board = paxos_with_a_hole(cluster)
    step_until(board, lambda: board.run.session.state("paxos").leader)
    board.do(then=20 * MS)
    board.view.zoom = "tile"
    assert board.run.monitor.status("paxos").headline == "recovering"
    assert re.search("leads ballot 2.* but c1 and c2 are not being served", board.text("paxos", (120, 20)))
    board.do(then=800 * MS)
    assert board.run.monitor.status("paxos").headline == "just enough acceptors"
    board.do("calm", then=200 * MS)
    assert board.run.monitor.status("paxos").health is Health.OK


def test_an_entry_that_differs_from_a_committed_one_is_not_committed(cluster):
    """Figure 8 of the Raft paper: the dead server's log ends in the later term."""
    board = cluster(
        "[cluster.raft]", "commit_only_current_term = false", "no_op_on_election = false", "pre_vote = false",
        "[cluster.preset]",
        *(f'n{n} = {{ current_term = 3, terms = [1, 2], commands = ["", "put x red"] }}' for n in range(1, 5)),
        'n5 = { current_term = 4, terms = [1, 3], commands = ["", "put x blue"] }',
    )  # fmt: skip
    board.do("kill n5", "fire election on n1", then=100 * MS)
    for size in (LESSON, SMALL_ZOOM, ZOOM):
        text = text_of(board, "raft", size)
        assert "≠[3 x=blue]" in text, text
        assert text.count(" 2 x=red") == 4


def test_values_are_whole_at_every_size_that_shows_them():
    with alone("raft") as board:
        board.do(then=1_500 * MS)
        for size in SIZES[2:]:
            text = text_of(board, "raft", size)
            assert len(re.findall(r"k\d=\d\d\b", text)) >= 10, text
            store = board.run.session.world.view(board.view.node, "raft").store.pairs
            assert all(f"{each.key}={each.value}" in text for each in store) or "store" not in text
            assert "…" not in text


def test_a_paused_picture_forgets_a_victory_that_is_long_past(cluster):
    board = cluster("nodes = 3")
    board.frame((120, 36))
    board.do("fire election on n1", then=40 * MS)
    for _ in range(3):
        board.do(then=60 * MS)
        assert "won: 2 of 3" in board.frame((120, 36), seconds=0.2)
    assert "won: 2 of 3" not in board.whole((120, 36))


def test_the_key_for_everything_adds_the_other_services_messages_to_a_zoom():
    with closing(Watched()) as board:
        world = board.run.session.world

        def foreign():
            packets = (each for _, each in world.in_flight() if each.service != "raft" and each.source != each.target)
            return {str(each.number) for each in packets if each.source[0] == each.target[0] == "n"}

        def shown():
            return {each.value for each in drawn(board, "raft").marks.targets if each.kind == "message"}

        step_until(board, foreign)
        board.view.zoom = TILE_ZOOM
        assert not shown() & foreign()
        board.view.everything = True
        assert shown() & foreign()


# ---------------------------------------------------------------- the synod


def test_a_synod_chooses_with_a_quorum_of_disks_in_one_ballot(cluster):
    board = cluster('services = ["synod"]', "nodes = 5")
    board.do("kill n3 n4 n5", "propose red at n1", then=50 * MS)
    assert board.run.monitor.status("synod").sentence == "Quorum is lost (2 of 5 acceptors available, 3 required)."
    board.do("restart n3")
    step_until(board, lambda: board.run.session.state("synod").votes)
    assert not board.run.session.state("synod").chosen
    assert "must adopt red" in text_of(board, "synod")
    step_until(board, lambda: board.run.session.state("synod").chosen)
    assert [*map(len, board.run.session.state("synod").votes.values())] == [3]
    board.do(then=50 * MS)
    told = [each.text for each in board.run.monitor.story]
    assert "n1 has 3 promises and proposes red." in told
    assert any(each.startswith("The value red is chosen: n1, n2 and n3 have accepted it") for each in told)
    board.do("kill n2")
    assert re.search(r"n2 \S+ +red +in \S+, on its disk", text_of(board, "synod"))


@pytest.mark.parametrize(("promises", "is_final"), [(4, True), (3, False)])
def test_a_synod_calls_its_choice_final_only_if_its_quorums_overlap(cluster, promises, is_final):
    quorums = f"synod = {{ phase_1_quorum = {promises}, phase_2_quorum = 2, allow_broken_quorums = true }}"
    board = cluster('services = ["synod"]', "nodes = 5", quorums)
    board.do("propose red at n1", then=50 * MS)
    text = text_of(board, "synod")
    assert ("can only choose" in text, "need not overlap" in text) == (is_final, not is_final)


def test_an_acceptor_that_has_promised_a_higher_ballot_no_longer_shows_its_refusal(cluster):
    board = cluster('services = ["synod"]', "clients = 2", 'network.latency = "10ms"', "synod.backoff = false")
    board.do("cut n2 -> n1", "propose red at n1 on c1", then=8 * MS)
    board.do("propose blue at n2 on c2", then=24 * MS)
    board.frame((120, 36))  # A refusal is shown only if the screen has passed it.
    board.do("pause n2", then=14 * MS)
    assert "no: has 1.n2" in board.text("synod", (70, 30))
    board.do(then=24 * MS)
    assert "no: has" not in board.text("synod", (70, 30))


def test_an_acceptance_that_a_disk_has_refused_is_marked(cluster):
    board = cluster('services = ["synod"]', "nodes = 3", 'network.latency = "10ms"')
    board.do("propose red at n1", then=35 * MS)
    board.do("disk n2 n3 full", then=50 * MS)
    text = text_of(board, "synod")
    assert (text.count("red  in 1.n1"), text.count(", not on disk")) == (3, 2)


def test_a_value_that_every_server_has_forgotten_is_lost(cluster):
    board = cluster('services = ["synod"]', "nodes = 3")
    board.do("propose red", then=50 * MS)
    board.do("kill all", "disk n1 n2 wipe", "restart n1 n2", then=MS)
    assert board.run.monitor.status("synod").sentence.startswith("The value red is chosen")
    board.do("disk n3 wipe", then=MS)
    assert board.run.session.state("synod").status.headline == "value lost"
    assert "red" not in text_of(board, "synod")


def test_a_ballot_that_only_finds_out_is_told_as_such(cluster):
    board = cluster('services = ["synod"]', "clients = 2")
    board.do("cut n1 -> n3 n4 n5 of Accept", "propose red at n1 on c1", then=30 * MS)
    board.do("kill n1", "learn at n3 on c2", then=150 * MS)
    told = [each.text for each in board.run.monitor.story]
    assert "n3 begins ballot 2.n3 to find out whether a value is chosen." in told


# ---------------------------------------------------------------- the other systems


def test_a_client_whose_session_has_ended_only_believes_that_it_holds_the_lock(cluster):
    board = cluster('services = ["keeper"]', "nodes = 3", "clients = 2", 'keeper.client.server = "n1"')
    board.do("lock /l on c1", then=300 * MS)
    assert "c1 holds it" in text_of(board, "keeper")
    board.do("partition n1 c1 | n2 n3 c2", "lock /l on c2", then=2_000 * MS)
    text = text_of(board, "keeper")
    assert ("c1 holds it" in text, "(c1 only believes so)" in text) == (False, True)


def test_a_worker_is_out_of_rotation_at_one_balancer_of_two(cluster):
    board = cluster('services = ["balancer"]', "balancer.balancers = 2")
    board.do("cut n2 -- n3", then=500 * MS)
    assert board.run.monitor.status("balancer").sentence == "n3 is out of rotation at n2."


def test_a_worker_is_cut_off_from_its_balancer_and_not_from_the_majority(cluster):
    board = cluster('services = ["balancer"]', "nodes = 5")
    board.do("partition n1 n2 | n3 n4 n5", then=1 * MS)
    assert re.findall(r"(n\d) .* cut off", text_of(board, "balancer")) == ["n3", "n4", "n5"]
    board.do("heal", "kill n1")
    text = text_of(board, "balancer")
    assert re.match(r"✕n1 +routes nothing", text)
    assert "spare" not in text


def test_a_ring_that_began_with_some_of_the_nodes_has_not_changed(cluster):
    board = cluster('services = ["ring"]', "nodes = 5", 'ring.members = ["n1", "n2", "n3"]')
    board.do("put x 1", then=100 * MS)
    assert not re.search(r"\d→\d|move", text_of(board, "ring"))


def test_a_replica_that_is_behind_shows_its_value_beside_a_lesson(cluster):
    board = cluster('services = ["ring"]', "nodes = 3")
    board.do("put x old --w 3", then=100 * MS)
    board.do("isolate n3", "put x new --w 2", then=50 * MS)
    board.view.chosen = {"ring": "x"}
    text = text_of(board, "ring", LESSON)
    assert '… has only "old"' in text, text


def test_a_small_zoom_of_the_broker_has_a_partitions_logs():
    with alone("broker") as board:
        board.do(then=500 * MS)
        assert "high watermark" in text_of(board, "broker", (76, 12))


def test_a_vote_of_an_election_that_is_over_is_not_shown_after_a_restart(cluster):
    board = cluster("nodes = 3")
    board.do("fire election on n1", then=100 * MS)
    board.do("restart all", then=1 * MS)
    assert "votes for" not in text_of(board, "raft")


def test_a_tile_with_hundreds_of_tokens_shows_a_key_and_its_replicas(cluster):
    board = cluster('services = ["ring"]', "nodes = 5")
    board.do("put x 1 --w 3", then=100 * MS)
    text = text_of(board, "ring", TILE)
    assert "320 tokens" in text
    assert re.search(r"◉ x walks clockwise to( n\d✓){3}", text), text


def test_a_client_whose_session_has_ended_behind_its_back_stays_in_the_picture(cluster):
    board = cluster('services = ["keeper"]', "nodes = 3")
    board.do("lock /l on c1", then=600 * MS)
    assert "does not know" not in text_of(board, "keeper")
    board.do("pause c1", then=2_500 * MS)
    assert "session c1 has ended (its client does not know)" in text_of(board, "keeper")


def test_a_partition_without_a_leader_shows_no_outdated_watermark():
    with alone("broker") as board:
        board.do(then=500 * MS)
        board.do(f"kill {board.run.session.state('broker').partitions[1].leader}")
        text = text_of(board, "broker")
        assert not re.search(r"watermark \d", text)
        assert re.search(r"p1 .*no leader +\d+ +\d+ +c1", text), "The row has an end and a lag, but no watermark."


def test_what_a_dead_leader_has_committed_stays_committed_even_if_a_rule_is_switched_off():
    with played("raft-figure-8-counting-any-term") as board:
        step_until(board, lambda: any("replaces its committed" in line.text for line in board.run.monitor.story))
        assert re.search(r"n1 +1 no-op +≠? 2 no-op", text_of(board, "raft", ZOOM))


@pytest.mark.slow
def test_a_group_has_a_lag_before_its_first_assignment():
    with played("broker-static-leader-returns") as board:
        step_until(board, lambda: board.run.session.state("broker").groups)
        board.do(then=200 * MS)
        group = board.run.session.state("broker").groups["g"]
        assert (group.group.generation, group.lag > 0) == (0, True)


def test_a_consumer_that_takes_the_name_of_another_causes_no_rebalance():
    with played("broker-shared-instance-id") as board:
        board.do(then=2_000 * MS)
        story = " ".join(line.text for line in board.run.monitor.story)
        assert ('c3 replaces c2 in the group "g".' in story, "rebalances" in story) == (True, False)


@pytest.mark.slow
def test_a_request_of_a_scenario_names_its_machine():
    with played("leaders-shut-down") as board:
        board.do(then=2_000 * MS)
        told = [line.text for line in lines_of(board.run, ())][::-1]
        assert told[-2:] == ["c1 shuts n5 down in an orderly way (in the keeper).", "Stopped keeper on n5."]


def test_a_torn_entry_does_not_count_and_a_wiped_disk_shows_at_once():
    with alone("raft") as board:
        board.do("disk n2 lie", then=2_000 * MS)
        board.do("power-loss n2", then=1_000 * MS)
        last = max(grid_of(board.text("raft"))["n2"])
        leader = board.run.session.world.machine(board.run.session.leader("raft"), "raft")
        assert re.search(rf"n2.* {leader.state.log.last_index - last} behind", board.text("raft"))
        board.do("disk n2 wipe")
        assert re.search("n2 +empty", board.text("raft"))


def test_a_keeper_that_is_down_is_shown_with_the_log_on_its_disk(cluster):
    board = cluster('services = ["keeper"]', "nodes = 3")
    board.do("create /a 1", then=500 * MS)
    board.do("kill n1", then=10 * MS)
    assert re.search(r"n1 .*1 /a=1.*\n(.*\n)?.*n2 .*1 /a=1", text_of(board, "keeper", ZOOM))


def test_a_log_that_is_only_shorter_is_behind_even_if_its_end_is_uncommitted():
    with alone("raft") as board:
        board.do(then=1_000 * MS)
        board.do("disk n1 n2 n3 full", then=3_000 * MS)
        text = board.text("raft")
        assert (text.count(" behind"), "≠" in text) == (2, False)


@pytest.mark.slow
def test_keys_that_were_deleted_after_a_move_are_said_to_be_of_that_time():
    with alone("ring") as board:
        board.do("add node", then=3_000 * MS)
        assert "of that time" not in text_of(board, "ring", ZOOM)
        board.do(*(f"delete k{number}" for number in range(200, 220)), then=4_000 * MS)
        assert re.search(r"\d+ of \d+ replicas of that time", text_of(board, "ring", ZOOM))
