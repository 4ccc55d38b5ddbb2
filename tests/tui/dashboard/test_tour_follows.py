"""The tour says only what the cluster shows, and stops at each result. A partition's sides count running voters."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched, cluster_for, only
from helpers.screen.started import at_work, showing, unsaved
from helpers.tiers import cases

from tui.dashboard.client_requests import readers, send, write_commands
from tui.dashboard.sides import leader_minority, partition_command
from tui.dashboard.tour import Phase, Tour
from tui.input.actions import add_consumer, add_machine
from tui.input.keys import KEYS

MS, SECOND = 1_000, 1_000_000


class Toured(Watched):
    def __init__(self, run):
        super().__init__(run=unsaved(run))
        self.session, self.tour = self.run.session, Tour("raft", {key.action: key.shown for key in KEYS})
        self.run.watched = self.view.tiles
        self.sentences = set()
        self.leader = self.session.leader("raft")
        self.followers = self.session.state("raft").in_role("follower")

    def user(self, *commands):
        for command in commands:
            self.tour.acted(self.run.do(command).text, self.run, self.run.now)

    def result(self, check=lambda said: None):
        """Let time pass until the tour asks for a key, and return its text. `check` gets each text on the way."""
        while self.tour.phase is Phase.WATCHING:
            check(self.said)
            self.do(then=40 * MS)
            self.tour.advance_on_result(self.run)
        return self.said

    def use_panel(self, key):
        """Do what the client panel's key does, which the tour must be asking for, and return the result's text."""
        assert self.way_on.startswith(f"{key}: ")
        responses = self.view.client_panel.responses(self.run)
        known = len(self.session.interventions)
        if key == "i":
            send(self.run, write_commands(responses, self.view.tiles, "all"), [self.tour.writer(self.run)])
        else:
            for client in readers(self.session, "app1"):
                send(self.run, responses.read_commands(self.view.tiles, client), [client])
        for command in self.session.interventions[known:]:
            self.tour.acted(command.text, self.run, command.at)
        return self.result()

    def partition(self):
        """Cut the leader off as the tour proposes, check its description, and return the machines on that side."""
        leader = self.leading
        across = self.tour.minority(self.run, leader)
        minority = across & {*self.session.spec.nodes}
        assert len(minority) == 2
        self.user(partition_command(self.session, across))
        began = self.run.now
        assert "only the majority side commits" in self.result()
        assert f"{self.leading} has replaced {leader}" in self.said
        assert all(self.raft(name).role != "leader" for name in minority)
        assert self.leading not in minority
        assert all(self.raft(name).commit_index < self.raft(self.leading).commit_index for name in minority)
        assert self.run.now - began >= SECOND
        return across

    @property
    def said(self):
        text = self.tour.text(self.run)
        self.sentences.add(text)
        return text

    @property
    def way_on(self):
        return self.tour.next_key_prompt(self.run, self.tour.node_to_select(self.run))

    def raft(self, name):
        return self.session.world.machine(name, "raft").state

    @property
    def leading(self):
        """The server that leads in the newest term."""
        up = [name for name in self.session.spec.nodes if self.session.world.node(name).up]
        leaders = [name for name in up if self.raft(name).role == "leader"]
        return max(leaders, key=lambda name: self.raft(name).current_term, default="")


@pytest.fixture
def board(request):
    with closing(Toured(at_work(cluster_for(request) if hasattr(request, "param") else showing()))) as toured:
        yield toured


@pytest.mark.parametrize(("seed", "victim"), cases(slow=[(1, 0)], long=[(2, 0), (3, 1), (4, 0), (5, 3)]))
def test_each_sentence_waits_until_the_servers_show_what_it_says(seed, victim):
    """The victim 0 is the leader."""
    with closing(Toured(at_work(showing(), seed))) as board:
        dead = (board.leader, *board.followers)[victim]
        board.user(f"kill {dead}")

        def while_electing(said):
            assert ("has lost its leader" in said) == (board.leading == "")

        said = board.result(while_electing)
        assert f"{board.leading} {'still leads' if victim else 'has won'}" in said
        assert ("not found it yet" in said) == board.run.monitor.services["raft"].outcome().is_unserved
        assert "d: sequence diagram" in board.tour.next_key_prompt(board.run, dead)

        def while_failing_over(said):
            records = board.session.state("broker").partitions
            assert board.tour.spotlight(board.run).service == "broker"
            assert (f"Writes that need {dead} wait" in said) == any(dead in each.in_sync_replicas for each in records)

        board.tour.go_on(board.run)
        assert f"continues without {dead}" in board.result(while_failing_over)
        assert all(each.leader not in ("", dead) for each in board.session.state("broker").partitions)

        assert board.way_on.startswith(f"x: restart {dead}.")
        board.user(f"restart {dead}")
        board.result()
        assert dead in board.session.state("ring").ring.names

        progress = []

        def while_moving(said):
            ring = board.session.state("ring")
            if "fetches their keys" in said:
                assert board.tour.spotlight(board.run).service == "ring"
                progress.extend(ring.copies[:1] if ring.ring.coming else ())
            if "has received" in said:
                assert ("n6" in ring.ring.names, bool(ring.ring.coming)) == (True, False)

        board.user(*add_machine(board.session).commands)
        assert "n6 has received" in board.result(while_moving)
        assert progress[0] < progress[-1]
        assert {node for _, node in board.session.timelines["ring"].memory.movement.moves} == {"n6"}

        board.partition()
        board.user("heal")
        board.result()

        def share_of(client):
            members = board.session.state("broker").groups["billing"].group.members.values()
            return [key for member in members if member.client == client for key in member.assignment]

        board.user(add_consumer(board.session))
        assert not share_of("c3")
        assert "to include c3" in board.result()
        assert len(share_of("c3")) == 2
        assert not board.tour.is_complete
        board.tour.go_on(board.run)
        assert (board.tour.is_complete, board.tour.is_at_ending) == (True, True)

        across = board.partition()
        assert board.tour.writer(board.run) in across
        assert "The ring acknowledged" in board.use_panel("i")
        assert board.tour.writer(board.run) not in across
        assert "The ring, Raft and the broker acknowledged" in board.use_panel("i")
        said = board.use_panel("g")
        assert "The ring stayed available" in said
        assert "app2's read failed" in said
        board.user("heal")
        board.result()
        said = board.use_panel("g")
        assert "The ring kept both values" in said
        assert "Raft and the broker lost no" in said
        assert board.run.monitor.services["broker"].harm.lost == 0
        board.tour.go_on(board.run)
        assert not board.tour.is_in_partition_steps

        assert board.way_on == "u: raise the load."
        board.user("load 3")
        said = board.result()
        assert f"Raft leader {board.leading} gets every request and cannot keep up" in said
        assert "The ring and the broker still can" in said
        assert f"{board.leading} is saturated" in board.text("raft")
        board.user("load 1")
        board.result()
        assert "saturat" not in board.text("raft")
        assert board.tour.is_at_ending
        assert all(words in board.said for words in ("Arrows select", "Enter zooms", "< goes back", "S saves"))

        for term in ("replicas", "failover", "token ranges", "rebalancing", "a stale read", "saturated"):
            steps = {text.partition(":")[0] for text in board.sentences if f"({term})" in text}
            assert len(steps) == 1, f"Exactly one step must introduce {term}."


def hurry_to_part_2(board):
    board.user("kill n5", "restart n5", "add node", "partition n1 | rest", "heal", "add consumer")
    board.do(then=3 * SECOND)


@pytest.mark.slow
def test_without_a_client_on_each_side_the_tour_omits_the_client_panel(board):
    hurry_to_part_2(board)
    board.user("partition n1 n2 | rest")
    assert board.tour.is_complete
    assert "only the majority side commits" in board.result()
    assert board.way_on.startswith("H: heal")


@pytest.mark.slow
def test_a_user_who_heals_without_writing_skips_the_client_panel(board):
    hurry_to_part_2(board)
    board.user("partition n4 n5 app2 | *", "heal")
    board.result()
    assert board.tour.step.action == "more_load"


def test_all_tiles_are_lit_until_the_user_has_acted(board):
    assert board.tour.spotlight(board.run).service == ""
    board.user(f"kill {board.leader}")
    assert board.tour.spotlight(board.run).service == "raft"
    board.user("add consumer")
    assert board.tour.spotlight(board.run).service == ""


def test_a_result_is_taken_back_once_it_is_no_longer_true(board):
    board.user(f"kill {board.leader}")
    assert "has won" in board.result()
    board.user(f"kill {board.leading}")
    assert "has lost its leader" in board.said


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["disk n1 n2 n4 full", "kill n1 n2", "partition n1 n2 | n3 n4 | n5"])
def test_the_tour_promises_no_election_that_cannot_come_and_still_goes_on(board, fault):
    board.do(fault)
    board.user(f"kill {board.leader}")
    assert "Watch Raft's tile" in board.result()
    assert board.way_on.startswith("Space: continue")


def test_without_a_leader_the_first_step_names_a_way_to_get_one(board):
    board.user(f"isolate {board.leader}")
    assert "no leader now. C: end all faults" in board.way_on


def test_the_key_of_a_later_step_skips_the_watching(board):
    board.user(f"kill {board.leader}", f"restart {board.leader}")
    assert (board.tour.step.action, board.tour.phase) == ("restart", Phase.WATCHING)


@pytest.mark.slow
def test_a_repair_is_left_out_if_there_is_nothing_to_undo(board):
    board.user(f"kill {board.followers[0]}", "calm")
    board.result()
    while board.tour.step.action == "pause":
        board.tour.go_on(board.run)
        board.result()
    assert board.tour.step.action == "grow"


def test_a_user_who_tries_something_else_keeps_the_step(board):
    asked = board.said
    board.user("add consumer", "heal")
    assert not board.tour.open_partition_window()
    assert board.said == asked


def test_a_window_that_is_closed_without_a_choice_is_no_partition(board):
    board.user("kill n5", "restart n5", "add node")
    assert board.tour.open_partition_window()
    assert (board.tour.step.action, board.tour.phase) == ("partition", Phase.ASKING)
    assert board.way_on.startswith("p: ")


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
    assert (f"minority: 2 of 5 without {dead}" in strip, "majority" in strip, "clients can cross" in strip) == (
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
