"""On the default dashboard, the load can overload a system. Gauges, lines, cells and `W` tell it."""

import random
import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, watching
from helpers.screen.costs import latest_cell, table_of
from helpers.screen.started import at_work, showing, unsaved
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.config.default_cluster import showcase, unlimited_showcase
from playground.config.variation import varied
from playground.live_report.so_far import overview_so_far
from tui.input.actions import add_machine
from tui.live.answering import answer_to
from tui.live.last_fault import last_fault
from tui.live.what_if import WhatIf, suggestions

SMALLEST_TILE = (26, 11)


def board_of(*services, seed=1, may_go_back=False):
    spec = showing(*dict.fromkeys(services))
    return closing(Watched(run=unsaved(at_work(spec, seed, then=SECOND)), may_go_back=may_go_back))


def gauges(board, service, size=(120, 20)):
    border = board.text(service, size).splitlines()[0]
    return {name: int(share) for name, share in re.findall(r"(n\d+) [■□]+ (\d+)%", border)}


def line(board, service, size=(120, 20)):
    return board.text(service, size).splitlines()[-2]


def is_load_reported(board, service):
    return overview_so_far(board.run.recorder, [service]).figures[service].shows_load


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2, 3, 4]))
def test_a_calm_screen_has_no_gauge_and_no_slow_request(seed):
    with closing(Watched(run=at_work(showcase(), seed))) as board:
        for _ in range(15):
            board.do(then=150 * MS)
            assert not any(gauges(board, service) for service in board.view.tiles)
        assert not any(watched.meter.troubled for watched in board.run.monitor.services.values())


def test_a_full_leader_is_named_until_it_has_worked_off_its_queue():
    with board_of("raft") as board:
        leader = board.run.session.leader("raft")
        assert not is_load_reported(board, "raft")
        board.do("load 3", then=3_500 * MS)
        # Of 60 requests a second, three in four are writes, which the leader passes to four followers for 0.2 each.
        expected = 100 * 60 * (1 + 0.75 * 4 * 0.2) / 80
        assert gauges(board, "raft", SMALLEST_TILE) == {leader: pytest.approx(expected, rel=0.15)}
        assert f"! {leader} is saturated" in line(board, "raft", SMALLEST_TILE)
        assert f"! the leader {leader} is saturated" in line(board, "raft")
        assert latest_cell(board, "raft").startswith("overloaded; ")
        assert is_load_reported(board, "raft")

        board.do("load 1", then=600 * MS)
        assert "is draining its queue" in line(board, "raft")
        assert latest_cell(board, "raft").startswith("overload is easing")

        board.do(then=3 * SECOND)
        assert not gauges(board, "raft")
        raised, lowered = (row["raft"] for row in table_of(board).rows)
        assert [row["action"] for row in table_of(board, 40).rows] == ["load up to 3x", "load down to 1x"]
        assert raised.startswith("became overloaded")
        assert lowered.startswith("overload ended after")


def test_a_client_whose_request_is_merely_in_progress_is_not_called_unserved():
    with board_of("raft") as board:
        board.do("cut app2 -- *", then=SECOND)
        for _ in range(10):
            board.do(then=20 * MS)
            assert "app2 is not being served" in line(board, "raft")


def test_a_server_that_is_killed_is_not_full():
    with board_of("raft") as board:
        board.do("load 6", then=SECOND)
        board.do("kill leader")
        assert not gauges(board, "raft")
        assert "saturat" not in line(board, "raft")


@pytest.mark.parametrize(
    ("service", "seed"), cases(slow=[("ring", 1)], long=[("ring", 2), ("broker", 1), ("broker", 2)])
)
def test_new_nodes_end_the_overload_of_a_sharded_system(service, seed):
    with board_of("ring", service, seed=seed) as board:  # Only the ring can create a node.
        board.do("load 6", then=5 * SECOND)
        assert re.search("(is|are) saturated", line(board, service))
        for _ in range(2):
            board.do(*add_machine(board.run.session).commands, then=3 * SECOND)
        for _ in range(10):
            if latest_cell(board, service).startswith(("still overloaded", "overload is easing")):
                board.do(then=SECOND)
        assert any("overload ended" in row[service] for row in table_of(board).rows)


@pytest.mark.slow
def test_the_one_gauge_of_a_narrow_tile_is_of_a_server_that_its_line_names():
    with board_of("ring", "broker") as board:
        board.do("load 6", then=4 * SECOND)
        board.do(*add_machine(board.run.session).commands, then=2 * SECOND)
        for _ in range(12):
            board.do(then=250 * MS)
            if re.search(r"n\d", text := line(board, "broker")):
                (shown,) = gauges(board, "broker", SMALLEST_TILE)
                assert shown in text
                shares = gauges(board, "broker")
                if shares[shown] < max(shares.values()):
                    return
    pytest.fail("The server that the line names has always been the busiest.")


@pytest.mark.parametrize(("seed", "length"), cases(slow=[(0, 1)], long=[(seed, 3) for seed in range(6)]))
def test_the_table_has_each_overload_that_a_tile_names(seed, length):
    chance = random.Random(seed)
    moves = ("load 1", "load 3", "load 6", "kill any 1 of all", "isolate any 1 of all", "calm")
    named = 0
    with closing(watching(seed=seed)) as board:
        nodes = board.run.session.spec.nodes
        for command in ("load 6", *chance.sample(moves, 3)[:length]):
            board.do(command)
            for _ in range(4):
                board.do(then=chance.randrange(400 * MS, 800 * MS))
                for service in board.view.tiles:
                    text = line(board, service)
                    for node in (node for node in nodes if re.search(rf"{node} (is|are) saturated", text)):
                        named += 1
                        assert gauges(board, service)[node] >= 100
                        assert re.search(r"(^|; |still )overloaded", latest_cell(board, service))
    assert named


@pytest.mark.slow
def test_raft_serves_fewer_requests_with_more_nodes_and_more_without_retries():
    with board_of("raft", may_go_back=True) as board:
        run = board.run
        board.do("load 3", then=SECOND)
        run.update_branch()
        spec = run.session.spec
        questions = suggestions(run, WhatIf(spec), last_fault(run.session.interventions, spec), ["raft"])
        more_nodes, no_retries = (
            answer_to(question, varied(spec, question.settings), run.session, run.branches, ["raft"])
            for question in questions[:2]
        )
    assert more_nodes.question.words == "Raft had 7 nodes instead of 5"
    assert more_nodes.sentence.startswith("Throughput is lower")
    assert no_retries.sentence.startswith("Throughput is higher")
    assert no_retries.stated[0].new.value == pytest.approx(80 / 1.6, rel=0.1)


def test_keyframes_share_the_samples_of_the_load():
    with board_of("raft", may_go_back=True) as board:
        run = board.run
        run.save_keyframe()
        _, (_, restored) = run.branches.keyframes.kept[-1].restore()
        now, then = (monitor.services["raft"].meter.load_log(run.now) for monitor in (run.monitor, restored))
        assert then.samples[0] is now.samples[0]


@pytest.mark.parametrize("cluster", [showcase, unlimited_showcase])
def test_the_options_that_the_form_prints_give_its_cluster(cluster):
    asked = WhatIf(cluster(), ("nodes=7",))
    typed = varied(unlimited_showcase(), asked.options.split(" --set ")[1:])
    assert replace(typed, script_rules=False) == asked.applied()
