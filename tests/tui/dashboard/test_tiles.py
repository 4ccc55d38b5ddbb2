"""What the tiles show of a cluster under faults."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import LOOK, Watched, alone, cluster_for, only, watching
from helpers.screen.pictures import TILE, grid_of, health_of, lags_of, played, text_of
from helpers.screen.started import at_work
from textual.geometry import Size

from algorithms.ring.machine import RingMachine
from playground.model.spec import Spec
from playground.scripts.files.scenario import load, read_scenario
from tui.dashboard.board import Board, paint_part
from tui.dashboard.layout import tile_id
from tui.dashboard.regions import paint_board
from tui.drawing.glyphs import ASCII, in_ascii
from tui.drawing.style import Look
from tui.input.actions import add_machine
from tui.live.pace import AUTOMATIC
from tui.live.runs import scenario_run
from tui.tiles.log_grid import CONFLICT

MS = 1_000


@pytest.fixture
def board(request):
    with closing(Watched(run=at_work(cluster_for(request), then=100 * MS))) as watched:
        yield watched


def held(board, node):
    machine = board.run.session.world.machine(node, "ring")
    assert isinstance(machine, RingMachine)
    return len(machine.state.storage)


def row(text, start):
    return next(line for line in text.splitlines() if line[1:].lstrip().startswith(start))


@pytest.mark.slow
@only("ring")
def test_a_join_shows_the_copies_that_have_really_arrived_and_what_modulo_would_move(board):
    assert "240 keys" in board.text("ring", (100, 30))
    board.do(*add_machine(board.run.session).commands, then=400 * MS)
    assert 0 < held(board, "n6") < 122
    assert f"{held(board, 'n6')} of 122" in board.text("ring")
    board.do(then=3_000 * MS)
    assert re.search(r"n6 .*\++ +0 → 122 ", board.text("ring", (100, 30)))
    position = board.run.session.world.machine("n1", "ring").state.storage.position
    homes = [[{(position(f"k{key}") + step) % n for step in range(3)} for n in (5, 6)] for key in range(1, 241)]
    assert f"({sum(len(new - old) for old, new in homes)} if placed by hash mod 6" in board.text("story", (160, 20))
    assert "17% of replicas moved." in board.text("ring", (27, 14)), "A figure is never cut short."


@pytest.mark.slow
@only("ring")
def test_keys_that_are_written_after_a_join_do_not_count_as_moved(board):
    board.do(*add_machine(board.run.session).commands, then=3_000 * MS)
    board.do(*(f"ring: put later{number} 1" for number in range(20)), then=200 * MS)
    text = board.text("ring", (60, 24))
    assert held(board, "n6") > 122
    assert "17% of replicas moved" in " ".join(" ".join(line[31:-1] for line in text.splitlines()).split())


@pytest.mark.slow
@only("ring")
@pytest.mark.parametrize("action", ["cut n1 n2", "pause n2"])
def test_the_result_of_a_rebalance_gives_way_to_the_next_action(board, action):
    sizes = (40, 20), (67, 40), (120, 24)
    board.do(*add_machine(board.run.session).commands, then=3_000 * MS)
    assert all("moved" in board.text("ring", size) for size in sizes)
    board.do(action, then=10 * MS)
    assert not any(re.search("moved|joined", board.text("ring", size)) for size in sizes)


def test_an_old_picture_that_is_painted_after_a_join_does_not_hide_the_new_node_from_the_next(board):
    films = Board()
    old = films.take(board.run, board.view)
    board.do(*add_machine(board.run.session).commands)
    paint_board(old, Size(200, 60), LOOK)
    new = films.take(board.run, board.view)
    assert "n6" in paint_part(tile_id(board.view.tiles.index("ring")), new, Size(60, 30), LOOK).page.plain()


@pytest.mark.slow
@only("raft")
def test_an_election_shows_the_tally_and_then_the_new_term_in_the_logs(board):
    old = board.run.session.leader("raft")
    board.do(f"kill {old}")
    tallies = []
    while not board.run.session.timelines["raft"].leader:
        board.run.step()
        if "candidate" in [board.run.session.world.view(n, "raft").role for n in ("n1", "n2", "n4", "n5")]:
            tallies += re.findall(r"(\d of \d) votes", board.text("raft"))
    assert list(dict.fromkeys(tallies)) == ["1 of 5", "2 of 5"]
    board.do(then=300 * MS)
    text = board.text("raft")
    assert f"♛{board.run.session.leader('raft')}" in text
    commit = board.run.session.world.view("n1", "raft").commit_index
    grid = grid_of(text)
    assert (grid["n1"][commit], "1" in grid["n1"].values()) == ("2┃", True)
    assert {cell.strip("≠") for cell in grid[old].values()} == {"1"}


@pytest.mark.slow
@only("raft")
def test_entries_of_a_leader_in_the_minority_are_called_uncommitted_until_they_are_dropped(board):
    board.do(f"partition {board.run.session.leader('raft')} app1 app2 | rest", then=900 * MS)
    assert any("uncommitted" in meaning for meaning in board.canvas("raft").marks.legend)
    assert re.search(r"1┃ ≠1 ≠?1 ≠?1", " ".join(grid_of(board.text("raft"))["n3"].values()))
    board.do("heal", then=1_500 * MS)
    assert "≠" not in board.text("raft")


@pytest.mark.slow
@only("broker")
def test_a_rebalance_takes_wires_away_and_gives_each_partition_one_reader(board):
    def readers():
        return re.findall(r"p\d +n.*?(c\d|waits)\s*.$", board.text("broker", (27, 14)), re.MULTILINE)

    assert readers() == ["c1"] * 3 + ["c2"] * 3
    board.do("add consumer")
    seen = []
    for _ in range(80):
        board.do(then=20 * MS)
        seen.append(readers())
    assert any("waits" in each for each in seen)
    assert seen[-1] == ["c1", "c1", "c2", "c2", "c3", "c3"]


@pytest.mark.slow
@only("broker")
def test_a_dead_consumer_keeps_its_wires_while_its_lag_grows(board):
    board.do(then=400 * MS)
    board.do("kill c2", then=900 * MS)
    text = board.text("broker")
    assert "✕c2" in text
    lag = lags_of(board)[5]
    assert lag >= 2
    assert re.search(rf"p5 .* {lag} unread", text_of(board, "broker", TILE))
    board.do(then=1_500 * MS)
    assert not re.search(r"p\d.*✕c2", board.text("broker"))


@only("broker")
def test_a_partition_whose_leader_is_dead_says_so_and_internal_topics_are_hidden(board):
    board.do("kill partition-leader(orders/2)", then=100 * MS)
    assert re.search(r" p2 ✕n\d .* no leader", board.text("broker"))
    assert "__cons" not in board.text("broker")
    board.view.everything = True
    assert "__cons" in board.text("broker")


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill n1 n2 n3 n4", "partition app1 app2 | n1 n2 n3 n4 n5", "pause n1 n2 n3 n4 n5"])
def test_no_tile_is_green_while_its_clients_are_stuck(board, fault):
    board.do(fault, then=1_500 * MS)
    for service in ("ring", "raft", "broker", "paxos", "keeper"):
        page = board.canvas(service).page
        border = {style.color.name for style in (*page.styles[0], *page.styles[-1][-12:])}
        assert LOOK.palette.mint not in border, service
    assert "healthy" not in board.text("header", (120, 1))


def test_the_sides_of_a_partition_are_labelled_and_have_their_clients(board):
    board.do("partition n2 n5 app2 | n1 n3 n4 app1 c1")
    top, names, notes, _ = board.text("machines", (120, 4)).splitlines()
    assert re.findall(r"n\d|app\d|c\d|partition", names) == [
        "n1", "n3", "n4", "app1", "c1", "partition", "n2", "n5", "app2", "c2",
    ]  # fmt: skip
    assert top.index("majority: 3 of 5") < names.index("╳") < top.index("minority: 2 of 5")
    assert notes.index("reach both sides") == names.index("c2")


@pytest.mark.slow
@only("raft")
def test_what_happened_only_scrolls_and_the_tile_keeps_the_election(board):
    board.do("mute n3")
    before = []
    for _ in range(40):
        board.do(then=25 * MS)
        story = board.text("story", (120, 6))
        rows = [row.strip("│ ") for row in story.splitlines()[1:-1] if row.strip("│ ")]
        assert any(" you " in row for row in rows), "The action stays visible."
        rows = [row for row in rows if " you " not in row]
        kept = [row for row in before if row in rows]
        assert kept == before[len(before) - len(kept) :] == rows[: len(kept)]
        before = rows
    assert "leads term 2" in board.text("raft")


def test_a_paused_client_has_its_sign_among_the_machines(board):
    board.do("pause c1")
    assert "‖c1" in board.text("machines", (120, 4))


@only("raft")
def test_a_paused_candidate_shows_no_tally(board):
    board.do("kill n1 n2 n3", then=400 * MS)
    assert "pre-vote" in board.text("raft", (120, 24))
    board.do("pause n4 n5")
    assert not re.search("pre-vote|would vote", board.text("raft", (120, 24)))


SCENARIOS = (
    "raft-leader-crash", "paxos-leader-crash", "keeper-expired-lock-holder", "broker-acks-1-loss",
    "ring-sloppy-quorum-stale-read", "paxos-value-adoption", "file-on-three-nodes",
)  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("name", SCENARIOS)
def test_every_system_has_a_tile_with_all_its_servers_that_ascii_can_show(name):
    scenario = load(name)
    with closing(Watched(run=scenario_run(scenario, scenario.seed, AUTOMATIC, paused=True))) as board:
        for large in ((80, 22), (200, 58)):
            board.do(then=1_200 * MS)
            for size in ((1, 1), (13, 40), (40, 9), large):
                text = board.whole(size, Look(glyphs=ASCII))
                assert [each for each in set(text) if in_ascii(each) == "?" != each] == []
        tile = board.text(scenario.spec.services[0].name, (80, 30))
        assert [node for node in scenario.spec.nodes[:3] if node not in tile] == []


def test_a_running_picture_knows_of_a_new_or_killed_machine_at_once(board):
    board.view.tiles = tuple(board.run.log.displays)
    board.frame((200, 58))
    board.do(*add_machine(board.run.session).commands, "kill n2")
    text = board.frame((200, 58))
    assert "0 keys" in text
    assert "✕n2" in text


@pytest.mark.slow
def test_a_file_that_takes_long_is_no_outage_unless_its_client_is_cut_off():
    with played("file-on-three-nodes-slowly") as board:
        board.do(then=1_300 * MS)
        assert health_of(board.text("ring")) == "✓"
        assert "Writing: " in board.text("ring")
        board.do("partition c1 | A B C", then=1_500 * MS)
        assert "! c1 is waiting for a file chunk" in board.text("ring")


@pytest.mark.slow
def test_with_acks_1_the_tile_shows_that_acknowledged_records_are_lost():
    with played("two-designs-acks-all-and-acks-1") as board:
        board.do(then=1_900 * MS)
        assert "□□□□□" in row(board.text("acks_1"), "♛n1 ")
        assert [board.run.monitor.status(each).health.value for each in board.view.tiles] == ["down", "degraded"]
        board.do(then=2_000 * MS)
        assert ["acknowledged writes lost" in board.text(each) for each in board.view.tiles] == [False, True]


def test_in_a_scenario_the_users_command_is_told_apart_from_a_step():
    scenario = read_scenario('title = "t"\nsteps = """at 10ms kill n1\nwait 1s"""', "t", "t.toml")
    with closing(Watched(run=scenario_run(scenario, 1, AUTOMATIC, paused=True))) as board:
        board.do(then=20 * MS)
        board.do("kill n2")
        assert re.findall(r"(\w+) +Killed (n\d)", board.text("story", (120, 8))) == [("step", "n1"), ("you", "n2")]


def test_requests_in_the_instant_of_a_fault_are_told_in_the_order_of_the_commands(board):
    board.do("raft: put x 1", "kill n1", "add consumer")
    text = board.text("story", (120, 14))
    assert text.index("writes x = 1") < text.index("Killed n1.") < text.index("Added consumer c3.")


def test_a_new_machine_hides_only_the_requests_that_make_room_for_it(board):
    board.do(*add_machine(board.run.session).commands, "add consumer")
    text = board.text("story", (120, 14))
    assert text.index("Added node n6.") < text.index("Added consumer c3.")
    assert " moves orders/" not in text


def test_the_strip_says_what_hinders_a_machine_that_runs_until_that_ends(board):
    board.do("stop raft on n1", "disk n2 full", "slow-node n4 50ms", "disk n5 slow 50ms")
    assert re.search("Raft stopped +disk full .* slow +slow disk", board.text("machines", (120, 4)))
    board.do("calm")
    assert not re.search("stopped|full|slow", board.text("machines", (120, 4)))


@only("raft")
def test_a_server_with_a_full_disk_is_not_healthy_and_its_entries_are_not_drawn_as_stored(board):
    board.do("disk n1 full", then=500_000)
    text = board.text("raft", (120, 32))
    assert "n1 has a full disk" in text
    assert ["(" in row(text, name) for name in ("n1", "n2")] == [True, False]
    board.do("disk n2 n4 full")
    assert "no writes: n1, n2 and n4 have full disks" in board.text("raft", (120, 30))


def test_nobody_waits_once_a_slow_request_has_its_answer():
    with closing(Watched(Spec())) as board:
        board.do("kill leader(raft)", "put x 1")
        while not board.run.monitor.services["raft"].requests.succeeded:
            board.do(then=10 * MS)
        assert "wait" not in board.text("raft")
        assert not board.run.monitor.services["raft"].outcome().is_suffering


def test_a_server_that_has_restarted_does_not_vote_in_an_election_that_is_over(board):
    board.do("restart n1 n2 n4 n5")
    assert not re.search(r"for n3|n3 (needs|lacks|has) \d", board.text("raft"))


@only("ring")
def test_a_key_does_not_live_on_replicas_that_have_never_got_it(board):
    board.view.chosen = {"ring": "x"}
    assert "x belongs on" in board.text("ring")
    board.do("ring: delete x", then=50 * MS)
    assert "x deleted on" in board.text("ring")


@only("raft")
def test_the_key_of_the_logs_gives_the_commit_index_once_its_bar_is_out_of_sight(board):
    board.do("disk n1 n2 n3 full", then=1_500 * MS)
    known = board.run.session.world.machine("n3", "raft").state.commit_index
    assert f"committed up to {known} " in board.text("raft")


def test_the_wall_does_not_speak_for_the_clients_that_stay_behind_it(board):
    board.do("partition app1 n1 | n2 n3 n4 n5")
    assert "some clients pass" in board.text("machines", (130, 4))


@pytest.mark.slow
@only("raft")
def test_a_late_refusal_of_an_earlier_term_is_no_answer_to_the_present_campaign(board):
    board.do("slow n3 -> * 400ms", then=1_000 * MS)
    board.do("lose * -- * 100% of AppendEntries")
    campaigns = 0
    for _ in range(60):
        board.do(then=40 * MS)
        text = board.text("raft", (200, 40))
        state = board.run.session.world.machine("n3", "raft").state
        term = state.current_term
        if state.role != "candidate":
            term += 1  # A pre-candidate has not incremented its term yet.
        if "n3 is requesting" in text:
            campaigns += 1
            assert re.search(rf"n3 is requesting \S+ \w+ term {term}\b", text)
            assert not any(re.search(rf"refuses? n3: \w+ is in term {earlier}\b", text) for earlier in range(term))
    assert campaigns


def test_a_side_does_not_count_a_voter_that_nobody_on_it_hears(board):
    board.do("partition n1 n2", "mute n5")
    assert "minority: 2 of 5 without n5" in board.text("machines", (130, 4))


def test_the_header_says_if_a_harmed_service_has_no_tile(board):
    board.run.monitor.services["keeper"].harm.read_stale("app1")
    assert "1 stale read in the keeper (tile hidden)" in board.text("header", (120, 1))


@only("ring")
def test_extra_copies_of_one_key_do_not_make_up_for_those_that_another_lacks(board):
    board.do("ring: put y 1 --n 5 --w 5", "ring: put z 1 --n 1 --w 1", then=100 * MS)
    assert board.run.monitor.status("ring").sentence == "1 key has fewer than 3 replicas."


def test_a_kill_does_not_put_an_unsynced_entry_on_disk():
    with closing(Watched(Spec())) as board:
        board.do("disk n1 slow 500ms", "put x 5", then=50 * MS)
        board.do("kill n1")
        assert board.text("raft", (120, 30)).count("(1 x=5") == 1


def test_another_fault_does_not_hide_that_a_service_has_lost_data(board):
    board.run.monitor.services["raft"].harm.lost = 1
    board.do("kill follower(raft)")
    text = board.text("raft", (120, 30))
    assert (health_of(text), "1 acknowledged write lost" in text.splitlines()[0]) == ("!", True)
    assert re.search(r"leads term 1, without n\d", text)


@only("raft")
def test_nobody_is_unserved_while_nobody_asks(board):
    board.do("kill app1 app2", then=1_200 * MS)
    board.do("kill all")
    assert not re.search("have waited|Waiting", board.text("raft"))


@pytest.mark.slow
def test_the_timeline_has_a_late_effect_of_a_fault_about_when_the_tile_has():
    with alone("broker") as board:
        board.do("disk n1 n2 n4 full")
        while board.run.monitor.status("broker").headline == "healthy":
            board.do(then=MS)
        seen = board.run.now
        board.do(then=200 * MS)
        assert any(abs(at - seen) < 30 * MS and it.value != "ok" for at, it in board.run.monitor.lane("broker"))


@only("raft")
def test_a_replaced_leader_stays_old_when_its_successor_dies(board):
    board.do("pause leader(raft)", then=600 * MS)
    board.do("kill leader(raft)")
    assert "old leader" in "".join(board.text("raft", (120, 30)).splitlines()[:-2])


@pytest.mark.slow
@only("raft")
def test_no_count_explains_a_shortage_among_servers_that_disagree_on_the_members(board):
    board.do("partition n1 n2", "raft: members n1 n2 --force", then=1_500 * MS)
    assert "no leader: no server can reach enough voters" in board.text("raft", (120, 30))


@only("raft")
def test_an_outage_ends_on_the_timeline_when_it_ends_on_the_tile(board):
    board.do("kill leader(raft)")
    while board.run.monitor.status("raft").health.value == "down":
        board.do(then=MS)
    seen = board.run.now
    board.do(then=200 * MS)
    assert any(seen - MS <= at <= seen for at, _ in board.run.monitor.lane("raft"))


@only("raft")
def test_nobody_catches_up_with_a_restarted_leader_before_it_has_its_log(board):
    board.do("kill n1", then=1_000 * MS)
    board.do("kill n2 n3 n4 n5", "restart n1 n2 n3", "slow * -> n1 40ms")
    ends = [board.run.session.state("raft").everyone[name].stored for name in ("n2", "n3")]
    while not any(it.service == "raft" and "caught up" in it.text for it in board.run.monitor.story):
        board.do(then=10 * MS)
        assert board.run.now < 5_000 * MS
    assert board.run.session.state("raft").everyone["n1"].stored >= min(ends)


def test_a_paused_follower_is_marked_in_the_rows_of_its_partitions(board):
    board.do("pause n2")
    assert re.search(r"p0 .*‖n2 .* waits for n2", board.text("broker"))
    assert re.search(r"p1 ‖n2 .* paused", board.text("broker"))


@only("raft")
def test_a_stored_value_that_is_cut_short_says_so(board):
    board.do(f"raft: put a {'y' * 40}", then=200 * MS)
    assert re.search("store: a=y+…", board.text("raft", (120, 30)))


@pytest.mark.slow
def test_a_write_that_its_coordinator_brings_back_is_no_longer_counted_as_lost():
    with closing(watching("ring")) as board:
        board.do(then=1_000 * MS)
        first, *others = board.run.session.state("ring").states["n1"].homes("x")
        board.do(f"kill {first}", "ring: put x 5", then=20 * MS)
        board.do(f"kill {' '.join(others)}", f"disk {' '.join(others)} wipe", then=30 * MS)
        harm = board.run.monitor.services["ring"].harm
        lost = harm.lost
        board.do(f"restart {first}", then=1_000 * MS)
        assert (harm.regained > 0, harm.lost) == (True, lost - harm.regained)


LARGE_TILE = (66, 38)
"""That of a screen of 200x60."""


@pytest.mark.slow
def test_a_large_tile_counts_the_conflicting_entries_of_a_deposed_leader_that_are_out_of_sight():
    with closing(watching("raft")) as board:
        board.do(f"partition {board.run.session.leader('raft')} app2 | *", "raft: put x 1 on app2", then=5_000 * MS)
        assert re.search(rf"{CONFLICT} last \d+ ", board.text("raft", LARGE_TILE))


@pytest.mark.slow
def test_a_large_tile_says_that_a_replica_on_a_new_node_is_arriving():
    with closing(watching("ring", "broker")) as board:
        board.do(*add_machine(board.run.session).commands)
        seen = ""
        for _ in range(10):
            board.do(then=100 * MS)
            seen += board.text("broker", LARGE_TILE)
        assert re.search("n6.*arriving", seen)
