"""The tour stops at each outcome of what the user has really done. The sides of a partition count voters that run."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, cluster_for, only
from helpers.screen.started import at_work

from tui.dashboard.sides import leader_minority, partition_command
from tui.dashboard.tour import STEPS, Phase, Tour
from tui.input.actions import add_machine
from tui.input.keys import KEYS

MS, SECOND = 1_000, 1_000_000


class Toured(Watched):
    def __init__(self, run):
        super().__init__(run=run)
        self.session, self.tour = self.run.session, Tour("raft", {key.action: key.shown for key in KEYS})
        self.leader = self.session.leader("raft")
        self.followers = self.session.state("raft").in_role("follower")

    def user(self, *commands):
        for command in commands:
            self.tour.acted(self.run.do(command).text, self.run, self.run.now)

    def outcome(self):
        """Let time pass until the tour stops, and return its sentence. The text before it must stay meanwhile."""
        text = self.tour.text
        self.tour.look(self.run)
        while self.tour.phase is Phase.WATCHING:
            self.do(then=20 * MS)
            self.tour.look(self.run)
        assert (self.tour.phase, self.tour.text) == (Phase.STOPPED, text)
        return self.tour.outcome

    def go_on(self):
        self.tour.go_on(self.run)

    @property
    def way_on(self):
        return self.tour.way_on(self.run, self.tour.subject(self.run))


@pytest.fixture
def board(request):
    with closing(Toured(at_work(cluster_for(request)))) as toured:
        yield toured


@pytest.mark.slow
def test_each_step_stops_at_the_outcome_of_its_own_action_even_for_a_user_who_never_waits(board):
    old = board.leader
    board.user(f"kill {old}")
    assert re.search(r"(n\d) wins term", board.outcome())[1] == board.session.leader("raft") != old
    board.go_on()
    heir = re.search(r"picks (n\d) to lead", board.outcome())[1]
    assert heir != old
    assert board.tour.spotlight(board.run).service == "broker"

    board.go_on()
    assert board.way_on == f"x: restart {old}."
    board.user(f"restart {old}")
    assert f"{old} follows" in board.outcome()

    board.go_on()
    minority = leader_minority(board.session, board.session.leader("raft"))
    board.user(partition_command(board.session, minority))
    assert re.search(r"(n\d) wins term", board.outcome())[1] == board.session.leader("raft") not in minority
    board.go_on()
    board.user("heal")
    assert re.search(r"(n\d) (drops its uncommitted|.*follow)", board.outcome())[1] in minority

    board.go_on()
    board.user(*add_machine(board.session).commands)
    assert "has 6 nodes now" in board.outcome()
    assert len(board.session.state("ring").ring.members) == 6
    board.go_on()
    assert board.tour.opened("what_if")
    board.tour.closed()
    assert board.tour.is_at_last_step


def test_nothing_changes_while_the_user_reads(board):
    asked = board.tour.text
    board.do(then=50 * MS)
    board.tour.look(board.run)
    assert (board.tour.text, board.tour.outcome) == (asked, "")
    board.user(f"kill {board.leader}")
    stop = board.outcome(), board.tour.text
    board.do(then=600 * MS)
    board.tour.look(board.run)
    assert (board.tour.outcome, board.tour.text) == stop


def test_only_the_loss_of_the_leader_brings_an_election(board):
    board.user(f"kill {board.followers[0]}")
    assert f"{board.leader} leads" in board.outcome()


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["disk n1 n2 n4 full", "kill n1 n2", "partition n1 n2 | n3 n4 | n5"])
def test_the_tour_says_why_no_election_comes_and_still_goes_on(board, fault):
    board.do(fault)
    board.user(f"kill {board.leader}")
    assert board.outcome().endswith(board.run.monitor.status("raft").sentence)
    assert (board.session.state("raft").leader, "wins" in board.tour.outcome) == ("", False)
    assert board.way_on.startswith("Space: go on.")


def test_without_a_leader_the_first_step_names_a_way_to_get_one(board):
    board.user(f"isolate {board.leader}")
    assert "no leader now. C: end all faults" in board.way_on


def test_the_key_of_the_next_step_skips_the_watching(board):
    board.user(f"kill {board.leader}", f"restart {board.leader}")
    assert (board.tour.step.action, board.tour.phase) == ("restart", Phase.WATCHING)


@pytest.mark.slow
def test_a_step_is_left_out_if_there_is_nothing_to_undo(board):
    board.user(f"kill {board.followers[0]}", "calm")
    for _ in range(2):
        board.outcome()
        board.go_on()
    assert board.tour.step.action == "partition"


def test_a_user_who_tries_something_else_keeps_the_step_and_sees_all_tiles(board):
    asked = board.tour.text
    assert board.tour.spotlight(board.run).service == "raft"
    board.user("add consumer", "heal")
    assert not board.tour.opened("what_if")
    assert (board.tour.text, board.tour.spotlight(board.run).service) == (asked, "")


def test_a_window_that_is_closed_without_a_choice_is_no_partition(board):
    board.user("kill n5", "restart n5")
    assert board.tour.opened("partition")
    board.tour.closed()
    board.user("heal")
    assert board.way_on == "p: cut the network."


def test_what_is_said_while_watching_leaves_a_row_of_80_columns_for_the_outcome():
    assert [step.watch for step in STEPS if len(f" Tour, 1 of 6: {step.watch} ") > 80] == []


@pytest.mark.slow
@only("raft")
def test_the_proposed_partition_leaves_a_majority_that_runs(board):
    board.do(f"kill {board.leader}", then=3 * SECOND)
    leader = board.session.leader("raft")
    across = leader_minority(board.session, leader)
    assert {board.leader, leader} <= across
    board.do(partition_command(board.session, across), then=SECOND)
    assert board.session.state("raft").leader not in ("", leader)


@pytest.mark.slow
@only("raft")
def test_a_side_with_a_dead_voter_is_no_majority(board):
    dead, one, other, _ = board.followers
    board.do(f"kill {dead}", then=3 * SECOND)
    board.do(f"partition {dead} {one} {other} | rest", then=10 * MS)
    strip = board.text("machines", (120, 4))
    assert ("minority: 2 of 5, 1 down" in strip, "majority" in strip, "clients can cross" in strip) == (
        True,
        False,
        True,
    )


@pytest.mark.slow
def test_machines_without_a_vote_do_not_count(board):
    for _ in range(2):
        board.do(*add_machine(board.session).commands, then=300 * MS)
    board.do(partition_command(board.session, {"n1", "n2", "n3"}))
    strip = board.text("machines", (160, 4))
    assert "majority: 3 of 5 Raft voters" in strip
    assert "minority: 2 of 5 Raft voters" in strip
    assert "nothing crosses" in strip


def test_a_bridge_names_its_links(board):
    board.do("cut n1 n2 -- n4 n5")
    assert "n4 and n5 cannot talk to n1 and n2" in board.text("ring", (60, 20))
