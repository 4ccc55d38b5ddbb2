"""The tour says only what the cluster shows, and stops at each result. A partition's sides count running voters."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched, cluster_for, only
from helpers.screen.started import at_work
from helpers.tiers import cases

from playground.config.default_cluster import showcase
from tui.dashboard.client_requests import readers, send, write_commands
from tui.dashboard.sides import leader_minority, partition_command
from tui.dashboard.tour import TOUR_ACKS, Phase, Tour
from tui.input.actions import add_machine
from tui.input.keys import KEYS
from tui.live.last_fault import last_fault
from tui.live.what_if import WhatIf, suggestions
from tui.systems.what_if import FaultKind

MS, SECOND = 1_000, 1_000_000


class Toured(Watched):
    def __init__(self, run):
        super().__init__(run=run)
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
            send(self.run, write_commands(responses, self.view.tiles, TOUR_ACKS), [self.tour.writer(self.run)])
        else:
            for client in readers(self.session, "app1"):
                send(self.run, responses.read_commands(self.view.tiles, client), [client])
        for command in self.session.interventions[known:]:
            self.tour.acted(command.text, self.run, command.at)
        return self.result()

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
    with closing(Toured(at_work(cluster_for(request)))) as toured:
        yield toured


@pytest.mark.parametrize(
    ("seed", "victim", "other_end"),
    cases(slow=[(1, 0, 0)], long=[(2, 0, 1), (3, 1, 2), (4, 0, 3), (5, 3, 0)]),
)
def test_each_sentence_waits_until_the_servers_show_what_it_says(seed, victim, other_end):
    """The victim 0 is the leader."""
    with closing(Toured(at_work(showcase(), seed))) as board:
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

        progress = []

        def while_moving(said):
            ring = board.session.state("ring")
            if "It delays" in said:
                assert (dead in ring.ring.names, bool(ring.ring.coming)) == (True, False)
            if ring.ring.coming:
                assert "change owners" in said
                progress.append(ring.copies[0])

        board.tour.go_on(board.run)
        assert f"taken over the keys from {dead}" in board.result(while_moving)
        assert dead not in board.session.state("ring").ring.names
        assert progress[0] < progress[-1]

        assert board.way_on.startswith(f"x: restart {dead}.")
        board.user(f"restart {dead}")
        board.result()
        assert dead in board.session.state("ring").ring.names

        leader = board.leading
        assert board.way_on == f"l: cut one of {leader}'s links."
        apart = board.session.state("raft").in_role("follower")[other_end]
        board.user(f"cut {leader} -- {apart}")
        assert f"{apart} is falling behind (replication lag). Leader {leader} still" in board.result()
        assert board.raft(apart).log.last_index < board.raft(leader).commit_index
        board.user("heal")
        board.result()

        across = board.tour.minority(board.run, board.leading)
        minority = across & {*board.session.spec.nodes}
        assert leader in minority
        board.user(partition_command(board.session, across))
        began = board.run.now
        assert "only the majority side commits" in board.result()
        assert f"{board.leading} has replaced {leader}" in board.said
        assert all(board.raft(name).role != "leader" for name in minority)
        assert board.leading not in minority
        assert all(board.raft(name).commit_index < board.raft(board.leading).commit_index for name in minority)
        assert board.run.now - began >= SECOND

        assert board.tour.writer(board.run) in across
        said = board.use_panel("i")
        assert "The ring and the broker acknowledged" in said
        assert "Raft did not, because it needs a majority" in said
        assert board.tour.writer(board.run) not in across
        assert "The ring, Raft and the broker acknowledged" in board.use_panel("i")
        said = board.use_panel("g")
        assert "The ring stayed available" in said
        assert "In Raft, app2's read failed" in said
        board.user("heal")
        board.result()
        said = board.use_panel("g")
        assert "The ring kept both values" in said
        assert "The broker lost apple" in said
        assert "Raft lost no" in said
        assert board.run.monitor.services["broker"].harm.lost == 1
        board.tour.go_on(board.run)
        assert not board.tour.is_in_partition_steps
        assert board.tour.opened("what_if")
        fault = last_fault(board.session.interventions, board.session.spec)
        assert (fault.kind, {*fault.servers}) == (FaultKind.PARTITION, minority)
        first, *_ = suggestions(board.run, WhatIf(board.session.spec), fault, board.view.tiles)
        assert first.settings == ("broker.client.acks=all",)
        board.tour.closed(board.run)

        assert board.way_on == "u: raise the load."
        board.user("load 3")
        said = board.result()
        assert f"Raft leader {board.leading} gets every request and cannot keep up" in said
        assert "The ring and the broker still can" in said
        assert f"{board.leading} is saturated" in board.text("raft")
        assert board.way_on.startswith("W: ")
        board.user("load 1")
        board.result()
        assert "saturat" not in board.text("raft")
        assert board.tour.is_at_last_step
        assert all(words in board.said for words in ("Arrows select", "Enter zooms", "< goes back", "S saves"))

        for term in ("replicas", "failover", "token ranges", "rebalancing", "a stale read", "saturated"):
            steps = {text.partition(":")[0] for text in board.sentences if f"({term})" in text}
            assert len(steps) == 1, f"Exactly one step must introduce {term}."


@pytest.mark.slow
@only("raft")
def test_without_a_client_on_each_side_the_tour_omits_the_client_panel(board):
    board.user("kill n5", "restart n5", "cut n1 -- n2", "heal", "partition n1 n2 | rest")
    assert "only the majority side commits" in board.result()
    assert board.way_on.startswith("H: heal")


@pytest.mark.slow
def test_a_user_who_heals_without_writing_skips_the_client_panel(board):
    board.user("kill n5", "restart n5", "cut n1 -- n2", "heal", "partition n4 n5 app2 | *", "heal")
    board.result()
    assert board.tour.step.action == "what_if"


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
    assert board.tour.step.action == "links"


def test_a_user_who_tries_something_else_keeps_the_step(board):
    asked = board.said
    board.user("add consumer", "heal")
    assert not board.tour.opened("what_if")
    assert board.said == asked


def test_a_window_that_is_closed_without_a_choice_is_no_partition(board):
    board.user("kill n5", "cut n1 -- n2")
    assert board.tour.opened("partition")
    board.tour.closed(board.run)
    board.user("heal")
    assert board.way_on == "p: partition the network."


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
