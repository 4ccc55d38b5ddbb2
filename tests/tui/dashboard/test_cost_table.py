"""The table of costs has a row for each of the latest actions, and says what the report of `run` says of each."""

import random
import re
from contextlib import closing
from itertools import product

import pytest
from helpers.measured import scenario_of
from helpers.play import random_play
from helpers.screen.boards import LOOK, Watched, alone, watching
from helpers.screen.costs import count_in, false_cells, latest_cell, table_of
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import microseconds
from helpers.tiers import cases

from algorithms.machine import Unknown, counted
from algorithms.units import SECOND
from playground.cluster.commands.add_and_remove_nodes import behind_the_wall
from playground.live_report.so_far import incidents_since
from playground.model.spec import Spec
from playground.report import cost_cells
from playground.report.cost_cells import Quantity
from playground.report.results import results_of
from playground.runner.run import played
from playground.text.phrases import lasting
from tui.dashboard import cost_rows
from tui.dashboard.board import Board
from tui.dashboard.cost_table import columns_of
from tui.dashboard.layout import COSTS, PANE, tile_id
from tui.dashboard.regions import regions
from tui.live.pace import AUTOMATIC, UNLIMITED, Pace
from tui.live.runs import new_cluster_run, scenario_run_for_viewer

SYSTEMS = ("ring", "raft", "broker")
BOARDS = ((80, 23), (120, 35), (200, 59))
TIME = r"[\d.]+ m?s"

# ---------------------------------------------------------------- against the report

FAULTS = (
    ("kill {a}", "restart {a}"),
    ("kill leader(raft)", "calm"),
    ("kill {a} {b} {c}", "calm"),
    ("pause {a}", "resume {a}"),
    ("isolate {a}", "heal"),
    ("partition {a} {b} app2 | *", "heal"),
    ("cut {a} -> {b}", "heal"),
    ("add node", ""),
    ("add consumer", ""),
)
"""What the keys do, each with its repair."""


def drawn_sequence(seed):
    """A script of two or three actions on the services that the dashboard shows."""
    chance = random.Random(f"costs {seed}")
    lines = ['use dashboard\nset capacity=0\nset services=["ring", "raft", "broker"]', f"seed {seed}", "wait 1s"]
    faults = chance.sample(FAULTS, 3)
    repair = ""
    for _ in range(chance.randint(2, 3)):
        if repair and chance.random() < 0.5:
            command, repair = repair, ""
        else:
            names = dict(zip("abc", chance.sample(("n1", "n2", "n3", "n4", "n5"), 3), strict=True))
            command, repair = (form.format(**names) for form in faults.pop())
        lines += [command, f"wait {chance.choice((600, 1_000, 1_500))}ms"]
    return "\n".join(lines)


def disagreements(seed):
    """Compare the facts in the cells with the reactions in the report of `playground run`."""
    scenario = scenario_of(drawn_sequence(seed))
    result = played(scenario).result()
    steps = [step for step in results_of(result.overview, result, verbose=True).steps if not step.is_start]
    with closing(Watched(run=scenario_run_for_viewer(scenario, seed, Pace(UNLIMITED)))) as board:
        board.run.run_to(result.overview.until)
        rows = cost_rows.rows_so_far(board.run, SYSTEMS)
        totals = {service: board.run.monitor.services[service].totals() for service in SYSTEMS}

    wrong = list(false_cells(rows, steps))
    for service, total in totals.items():
        figures = result.overview.figures[service]
        if total != (figures.failed, figures.stale_reads, figures.lost_writes, figures.never_read or None):
            wrong.append(("totals", service, total))
    return wrong


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 41)))
def test_each_cell_has_the_numbers_that_the_report_has_under_that_action(seed):
    assert disagreements(seed) == []


@pytest.mark.slow
def test_an_outage_that_is_repeated_under_a_later_action_is_noticed(monkeypatch):
    harms = cost_cells._harms
    outages = []

    def with_earlier_outages(reaction, noun, now):
        own = list(harms(reaction, noun, now))
        earlier = outages.copy()
        outages.extend(fact for fact in own if fact.quantity is Quantity.DOWNTIME)
        return [*own, *earlier]

    monkeypatch.setattr(cost_cells, "_harms", with_earlier_outages)
    assert any(disagreements(seed) for seed in range(1, 9))


@pytest.mark.parametrize(("service", "seed"), cases(slow=[("broker", 1)], long=product(SYSTEMS, range(2, 12))))
def test_the_latest_rows_are_the_same_without_the_earlier_time(service, seed):
    recording = random_play(spec_of(service, ()), seed, moves=12)
    with closing(Watched(run=new_cluster_run(recording.spec, seed, AUTOMATIC, paused=True))) as board:
        for command in recording.interventions:
            board.run.run_to(command.at)
            cheap = cost_rows.rows_so_far(board.run, [service])
            every_row = cost_rows.rows_so_far(board.run, [service], most=100)
            assert cheap == every_row[-cost_rows.MOST_ROWS :]
            board.do(command.text)


# ---------------------------------------------------------------- the cells


@pytest.fixture
def board():
    with closing(Watched(spec_of("raft", ()))) as watched:
        watched.do(then=300 * MS)
        yield watched


def test_failed_stale_and_lost_stand_there_before_any_action_and_at_every_size():
    with closing(Watched()) as board:
        board.do(then=500 * MS)
        for size in BOARDS:
            table = table_of(board, regions(*size, board.view)[PANE].width - 2)
            assert table.rows == []
            assert table.totals["ring"] == table.totals["raft"] == {"failed": 0, "stale": 0, "lost": 0}
            assert table.totals["broker"] == {"failed": 0, "lost": 0}


def test_an_outage_changes_its_tense_when_it_ends_and_stays_under_its_action(board):
    board.do("kill n1 n2 n3", then=600 * MS)
    assert re.match(r"unavailable for [56]\d\d ms so far", latest_cell(board, "raft"))
    board.do("restart n1 n2 n3", then=SECOND)
    figures = board.run.monitor.services["raft"].meter.figures(board.run.now)
    (outage,) = incidents_since(board.run.recorder, "raft", board.run.session.interventions[0].at)
    kill, restart = table_of(board).rows
    assert (kill["action"][6:], restart["action"][6:]) == ("killed n1, n2 and n3", "restarted n1, n2 and n3")
    assert outage.period.longest == pytest.approx(figures.longest_outage, abs=50 * MS)
    assert re.match(rf"was (unavailable for|down) {lasting(outage.period.longest)}", kill["raft"])
    assert re.match(rf"recovered after {TIME}; n\d elected", restart["raft"])


def test_no_harm_is_said_only_once_that_is_known(board):
    follower = next(name for name in ("n1", "n2") if name != board.run.session.leader("raft"))
    board.do(f"kill {follower}", then=50 * MS)
    assert latest_cell(board, "raft") == "too early to tell"
    board.do(then=2 * SECOND)
    assert latest_cell(board, "raft") == "no impact so far"
    board.do(f"restart {follower}", then=2 * SECOND)
    assert [row["raft"] for row in table_of(board).rows] == ["no impact", "no impact"]


@pytest.mark.parametrize("command", ["heal", "load 1", "resume n1", "cut n1 -- n2"])
def test_a_step_that_changes_nothing_has_no_effect(board, command):
    board.do("cut n1 -- n2" if "cut" in command else "kill n5", then=200 * MS)
    board.do(command, then=200 * MS)
    assert latest_cell(board, "raft") == "no effect"


def test_an_election_that_no_request_has_met_is_not_called_harmless(board):
    board.do("load 0.01", then=SECOND)
    board.do("kill leader", then=600 * MS)
    assert re.fullmatch(r"n\d elected", latest_cell(board, "raft"))


def test_no_outage_is_denied_while_nobody_asks(board):
    board.do("kill app1 app2", "kill n1", then=2 * SECOND)
    assert latest_cell(board, "raft") == "no requests"


def test_a_fault_at_the_very_start_has_its_row():
    with closing(Watched(run=new_cluster_run(spec_of("raft", ()), 1, AUTOMATIC, paused=True))) as board:
        board.do("kill n1 n2 n3", then=1_500 * MS)
        board.do("calm", then=500 * MS)
        assert re.match(r"was unavailable for 1\.\d s", table_of(board).rows[0]["raft"])


def test_requests_whose_outcome_is_unknown_count_as_failed():
    with closing(Watched(Spec())) as board:
        board.do("put x 0", then=200 * MS)
        board.do("cut * -> c1")  # The write is carried out, and its answer is lost.
        number = board.run.do("put x 1 on c1").request_id
        while (result := board.run.session.outcome(number)) is None:
            board.do(then=500 * MS)
        assert isinstance(result, Unknown)
        assert table_of(board).totals["raft"]["failed"] == 1
        assert "1 request failed" in latest_cell(board, "raft").split("; ")


def test_a_lost_write_stands_under_the_action_after_which_it_was_found():
    with alone("ring") as board:
        board.do("pause n1", then=500 * MS)
        board.do("kill n1 n2 n3 n4 n5", "disk n1 n2 n3 n4 n5 wipe", "restart n1 n2 n3 n4 n5", then=2 * SECOND)
        table = table_of(board)
        lost = board.run.monitor.services["ring"].harm.lost
    assert lost
    pause, wipe = (row["ring"] for row in table.rows)
    assert "lost" not in pause
    assert f"{counted(lost, 'write')} lost" in wipe.split("; ")
    assert table.totals["ring"]["lost"] == lost


def test_a_client_that_is_cut_off_is_named(board):
    board.do("isolate app1", then=3_500 * MS)
    assert re.search(r"(unavailable to app1 for|app1 still waiting,) 3\.\d s", latest_cell(board, "raft"))
    assert not re.search("down|unavailable for|outage", latest_cell(board, "raft"))


@pytest.mark.parametrize(
    ("commands", "name"),
    [
        (["isolate n2"], "partitioned n2"),
        (["cut n2 -- n1 n3 n4 n5"], "partitioned n2"),
        (["partition n2 n5 | n1 n3 n4"], "partitioned n2, n5"),
        (["cut n5 -> n1"], "cut link n5→n1"),
        (["cut n1 -- n2 n3"], "cut n1's links"),
        (["kill n3", "kill n1"], "killed n3 and n1"),
        (["kill n3", "pause n1"], "paused n1 +1 more"),
    ],
)
def test_an_action_is_named_in_plain_words_that_fit(board, commands, name):
    board.view.tiles = ("raft",) * 3  # The columns are as narrow as on the default screen.
    board.do(*commands, then=10 * MS)
    assert table_of(board, 120).rows[0]["action"].partition(" s ")[2] == name


def test_a_zero_is_dim_and_an_outage_is_red(board):
    board.do("kill n1 n2 n3", then=500 * MS)
    page = board.canvas(COSTS, (80, 3)).page
    lines = page.plain().splitlines()
    inks = [page.styles[y][lines[y].index(words)].color.name for y, words in ((1, "unavailable"), (2, "0 lost"))]
    assert inks == [LOOK.palette.vermilion, LOOK.palette.dim]


# ---------------------------------------------------------------- the layout


@pytest.mark.slow
def test_each_column_begins_under_its_own_tile_and_the_tiles_stay_as_rows_arrive():
    with closing(watching()) as board:
        tiles = {size: set() for size in BOARDS}
        for command in ("cut n1 -- n2", "heal", "pause n4", "resume n4", "kill n5", "restart n5"):
            for size in BOARDS:
                board.whole(size)
                placed = regions(*size, board.view)
                own = tuple(placed[tile_id(place)] for place in range(3))
                tiles[size].add(own)
                for column, tile in zip(columns_of(size[0], SYSTEMS), own, strict=True):
                    assert tile.x <= column.x < tile.right
            board.do(command, then=150 * MS)
    assert all(len(own) == 1 for own in tiles.values())


# ---------------------------------------------------------------- while time runs


@pytest.mark.parametrize(
    "fault", cases(slow=["kill n3"], long=["pause n2", "isolate n1", "cut n3 -> n1", "kill n1 n2"])
)
def test_in_every_frame_the_line_and_the_table_count_the_same_partitions_as_down(fault):
    with alone("broker") as board:
        board.do(fault)
        counts = set()
        for _ in range(80):
            board.do(then=25 * MS)
            screen = board.frame((120, 35))
            in_table = count_in(
                screen,
                r"(?:partitions? )?(?:still (?:down|unavailable)|(?:down|unavailable) (?:now|for \S+ m?s so far))",
            )
            assert count_in(screen, r"of 6 (?:partitions )?(?:is |are )?unavailable") == in_table
            counts.add(in_table)
    assert max(counts) > 0


def test_the_rows_are_not_made_again_while_nothing_can_change_them(board, monkeypatch):
    made = []
    rows_so_far = cost_rows.rows_so_far
    monkeypatch.setattr(cost_rows, "rows_so_far", lambda *arguments: made.append(1) or rows_so_far(*arguments))
    films = Board()

    def builds_in(frames, step, seconds):
        made.clear()
        for _ in range(frames):
            board.do(then=step)
            films.take(board.run, board.view, seconds).costs()
        return len(made)

    assert builds_in(10, 50 * MS, 0.1) == 0
    board.do("kill leader")
    assert 0 < builds_in(40, 50 * MS, 0.1) <= 40 * 0.1 / cost_rows.STAYS + 2
    assert builds_in(20, 50 * MS, 0.1) == 0
    assert builds_in(10, 0, None) == 1


def times_that_fell(service, seed):
    """The frames in which the outage of a kill is shorter than in the one before."""
    chance = random.Random(seed)
    fallen = []
    with alone(service) as board:
        board.do(f"kill {' '.join(chance.sample(board.run.session.spec.nodes, 4))}")
        longest = 0
        for _ in range(40):
            board.do(then=40 * MS)
            time = max(
                map(
                    microseconds,
                    re.findall(rf"(?:down|unavailable)(?: for| now,|,)? ({TIME})", latest_cell(board, service)),
                ),
                default=0,
            )
            if time < longest:
                fallen.append((board.run.now, longest, time))
            longest = time
        assert longest
    return fallen


@pytest.mark.parametrize(
    ("service", "seed"), cases(slow=[(name, 1) for name in SYSTEMS], long=[(name, 2) for name in SYSTEMS])
)
def test_a_duration_only_grows(service, seed):
    assert times_that_fell(service, seed) == []


@pytest.mark.slow
def test_a_duration_that_falls_is_noticed(monkeypatch):
    monkeypatch.setattr(cost_cells, "at_least", lambda time: f"{time % 300_000 // MS + 1} ms")
    assert times_that_fell("raft", 1)


def test_a_node_that_is_added_behind_a_wall_gives_its_row_the_name_and_not_the_cuts_that_keep_it_there():
    with alone("ring") as board:
        board.do("isolate n4", then=500 * MS)
        board.do("add node n6", *behind_the_wall(board.run.session, "n6", "n3"), then=100 * MS)
        for width, _ in BOARDS:
            assert re.search("added (the )?(node )?n6", table_of(board, width).rows[-1]["action"]), width
