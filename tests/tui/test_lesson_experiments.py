"""The caption of an experiment says what the reader's last command has changed."""

from __future__ import annotations

from contextlib import closing
from itertools import groupby

import pytest
from helpers.screen.readers import written
from helpers.tiers import cases

from playground.io.errors import BadInput
from playground.teaching.lessons.plain import converse
from playground.teaching.lessons.player import is_step
from tui.input.actions import add_consumer, consumers
from tui.live.answer_line import answer_line
from tui.live.lesson import LessonRun, LessonScript
from tui.live.pace import Pace

KEEPER = 'services = ["keeper"]\nnodes = 1\nclients = ["Ada", "Bob"]\nkeeper.client.session_timeout = "600ms"'
QUEUE = "wait 1s\ncreate /l on Ada\nwait 100ms\nlock /l on Ada\nwait 100ms\nlock /l on Bob\nwait 100ms"
DIAGRAM = "```show\nsequence Ada Bob keeper\n```\n"
STOPPED = 'nodes = 3\nraft = { election_timeout_shortest = "1h", election_timeout_longest = "2h" }'
ELECTED = "fire election on n1\nwait 200ms"


@pytest.fixture(autouse=True)
def _own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def sitting(cluster, setup, blocks=""):
    return written(f"```setup\n{setup}\n```\nLook.\n{blocks}", f"[cluster]\n{cluster}\n")


def running(cluster, setup, blocks=""):
    return closing(LessonRun(LessonScript(sitting(cluster, setup, blocks)), Pace(1)))


def caption_after(run, line):
    (run.take_step if is_step(line) else run.do)(line)
    run.arrive()
    return run.taught.experiment.caption(*run.session.timelines)


def test_a_hand_over_is_told_until_the_next_command_that_is_carried_out():
    with running(KEEPER, QUEUE) as run:
        assert "Bob now has the lock /l." in caption_after(run, "kill Ada")
        with pytest.raises(BadInput):
            run.do("kill Eve")
        assert "Bob now has the lock /l." in caption_after(run, "wait 100ms")
        assert "lock" not in caption_after(run, "restart Ada")


def test_the_plain_dialogue_has_the_caption_too():
    said = []
    converse(sitting(KEEPER, QUEUE), ["kill Ada"], said.append)
    assert "Bob now has the lock /l." in "".join(said)


@pytest.mark.slow
def test_a_consumer_takes_over_only_what_it_did_not_read():
    joins = "".join(f"consume t --group g on {name}\nwait 1s\n" for name in ("c1", "c2"))
    setup = f"wait 1s\ntopic create t --partitions 2\nwait 500ms\n{joins}"
    with running('services = ["broker"]\nnodes = 3\nclients = 2', setup) as run:
        (orphan,) = run.session.world.machine("c1", "broker").consumer.reading()
        assert caption_after(run, "kill c1") == f"c2 has taken over t/{orphan.partition}."


def test_a_lost_write_counts_only_for_the_command_that_it_follows():
    setup = "wait 1s\ntopic create t --partitions 1\nwait 500ms"
    with running('services = ["broker"]\nnodes = 3', setup) as run:
        (partition,) = run.session.state("broker").partitions
        with run.one_action():
            run.do(f"isolate {partition.leader}")
            run.do("produce t k v --acks 1")
        assert "lost since your command: 1." in caption_after(run, "wait 2s")
        assert "lost" not in caption_after(run, "kill c1")


@pytest.mark.parametrize(("line", "is_said"), [("kill n1", True), ("isolate n1", True), ("kill n2", False)])
def test_stopped_timers_are_named_when_an_election_is_due(line, is_said):
    with running(STOPPED, ELECTED) as run:
        assert ("stopped the election timers" in caption_after(run, line)) == is_said


SPLIT = "partition n1 n2 c1 | n3\nwait 100ms"
BEHIND = {
    "ring": ("put seat free", "put seat Ada"),
    "raft": ("put seat free", "put seat Ada"),
    "paxos": ("put seat free", "put seat Ada"),
    "keeper": ("create /seat free", "set /seat Ada"),
}


@pytest.mark.parametrize("system", cases(quick=["raft"], slow=["ring", "paxos", "keeper"]))
def test_the_caption_names_the_replica_whose_value_has_changed_and_no_other(system):
    first, second = BEHIND[system]
    setup = f"wait 2s\n{first}\nwait 500ms\n{SPLIT}\nwait 2s\n{second}\nwait 2s"
    with running(f'services = ["{system}"]\nnodes = 3', setup) as run:
        assert "seat on n3 is now Ada." in caption_after(run, "heal") + caption_after(run, "wait 5s")


@pytest.mark.parametrize(("fault", "repair"), [("kill n2", "restart n2"), ("pause n2", "resume n2")])
def test_a_server_that_returns_with_the_value_it_had_is_no_change(fault, repair):
    with running(STOPPED, f"{ELECTED}\nput x 1\nwait 200ms") as run:
        assert caption_after(run, fault) == f"n2 is {'down' if 'kill' in fault else 'paused'}. n1 is still the leader."
        assert "value" not in caption_after(run, repair)


def test_a_leader_that_regains_its_majority_is_not_a_new_leader():
    with running(STOPPED, f"{ELECTED}\nkill n2 n3\nwait 10ms") as run:
        assert caption_after(run, "restart n2").startswith("n1 is still the leader")


@pytest.mark.parametrize("system", cases(quick=["raft"], slow=["paxos", "keeper"]))
def test_a_lost_quorum_is_stated_with_the_words_majority_and_server(system):
    with running(f'services = ["{system}"]\nnodes = 5', "wait 2s") as run:
        caption = caption_after(run, "kill n1 n2 n3")
        assert "no majority (quorum): 2 of 5 servers available, 3 needed" in caption


@pytest.mark.slow
@pytest.mark.parametrize(
    ("producing", "workload"), [("produce t k v on shop\n", ""), ("", '\n[workload]\nclients = ["shop"]')]
)
def test_the_key_for_a_consumer_takes_the_producer_only_if_no_other_client_is_free(producing, workload):
    cluster = f'services = ["broker"]\nnodes = 1\nclients = ["shop", "c1", "c2"]{workload}'
    setup = f"wait 1s\ntopic create t\nwait 200ms\n{producing}consume t --group g on c1\nwait 200ms"
    with running(cluster, setup) as run:
        for expected in ({"c1", "c2"}, {"c1", "c2", "shop"}):
            caption_after(run, add_consumer(run.session))
            assert {consumer.name for consumer in consumers(run.session)} == expected


def test_only_a_command_with_the_same_effect_stands_for_the_wanted_key():
    with running(STOPPED, ELECTED, "```show\npress x\n```\n```run\nkill n1\n```\n") as run:
        lines = ["kill n1", "kill leader", "kill n2", "kill n1 n2", "pause n1", "kill n1 for 1s", "kill n9", "?"]
        assert list(filter(run.taught.player.asks_for, lines)) == ["kill n1", "kill leader"]


@pytest.mark.parametrize("line", ["kill keeper", "kill keeper for 100ms"])
def test_the_name_of_a_column_stands_for_its_servers(line):
    with running(KEEPER, QUEUE, DIAGRAM) as run:
        caption_after(run, line)
        assert "kill n1" in [each.text for each in run.session.interventions]


def test_a_message_to_a_paused_node_is_drawn_before_the_node_resumes():
    steps = "```run\npause n1\ncreate /a on Ada\nwait 100ms\nresume n1\nwait 50ms\n```\nEnd.\n"
    with running(KEEPER, QUEUE, DIAGRAM + steps) as run:
        run.go_on()
        run.taught.player.run_on()
        rows = list(run.scene.conversation.layout(run.session.recording(), 80).sentences())
        subjects = (each.split()[0] for each in rows)  # Ada tries more than once.
        assert [subject for subject, _ in groupby(subjects)] == ["Paused", "Ada", "Resumed", "keeper"]


def test_the_console_gives_a_token_as_epoch_and_counter():
    with running(KEEPER, QUEUE) as run:
        caption_after(run, "lock /l on Ada")
        ((number, _, outcome),) = run.requests.pop_completed()
        epoch, counter = divmod(outcome.value, 2**32)
        assert answer_line(run, number, outcome)[0].endswith(f"token {epoch:x}_{counter:x}")


def test_the_plain_dialogue_has_each_response_of_the_client_panel_once():
    blocks = "```show\nbelow clients seat\n```\n```run\nput seat Ada\nput other 1\nwait 100ms\n```\nEnd.\n"
    said = []
    converse(sitting(STOPPED, ELECTED, blocks), ["", "get seat"], said.append)
    responses = [line for line in said if line.startswith("raft: ") and line.count(": ") == 2]
    assert [line.split()[1:3] + line.split()[-1:] for line in responses] == [
        ["put", "seat", "done"],
        ["get", "seat", "Ada"],
    ]


def test_the_plain_dialogue_has_the_table_that_a_question_is_about():
    table = "```show\ncase system | Ada | Bob\ncase Raft | books | waits\n```\n"
    said = []
    converse(sitting(STOPPED, ELECTED, f"{table}```quiz\nWho?\n- Ada. {{right}}\n- Bob.\n```\n"), [], said.append)
    assert "Raft. Ada: books; Bob: waits" in "".join(said)
