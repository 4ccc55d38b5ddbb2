"""The console answers in English, sends requests to the selected service, and suggests only what would work."""

import re
from functools import cache

import pytest
from helpers.tiers import cases

from algorithms.machine import Ok
from playground.cluster.commands.implied_targets import in_view
from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.io.errors import BadInput
from playground.model.forms import Form
from playground.narration.console import carry_out
from playground.scripts.files.scenario import load
from playground.scripts.hints.for_the_console import advise_console
from playground.scripts.hints.help_command import explain
from playground.scripts.hints.situation import Situation

SCREEN = [Form(verb, verb, "", verb) for verb in ("status", "help", "quit")] + [Form("go", "go TIME", "", "go 1s")]


@cache
def started(name):
    session = Session(load(name).spec if name else showcase(), 1)
    session.run_until(1_400_000)
    return session


def console(selected="raft", scenario="", changes=True):
    session = started(scenario).fork() if changes else started(scenario)
    machines = [name for name in session.world.names if not re.fullmatch("c[3-7]", name)]
    return Situation(session, selected, machines, ("ring", "raft", "broker"), SCREEN)


def said(situation, line):
    try:
        return carry_out(situation, line, situation.session.do)
    except BadInput as mistake:
        return advise_console(situation, line, mistake)


def offers(text):
    return re.findall("`([^`]+)`", text)


def recorded(situation):
    return [each.text for each in situation.session.interventions]


@pytest.mark.parametrize(
    ("line", "command", "words", "others"),
    [
        ("disconnect n1 n2", "cut n1 n2 -- n3 n4 n5", "between n1 and n2 is not cut", ["cut n1 n2"]),
        ("partition n1 n2", "partition n1 n2 | n3 n4 n5", "between n1 and n2 is not cut", ["cut n1 n2"]),
        ("cut n1 from n2", "cut n1 -- n2", "Cut the link between n1 and n2.", []),
        ("reconnect n2", "keeper: reconnect n2 on app1", "command of the keeper, whose tile is not", ["heal"]),
        ("set x 1", "raft: put x 1 on app1", "Sent to Raft: app1 writes x = 1.", []),
        ("delete x", "ring: delete x on app1", "Raft does not support this request, so it was sent to the ring.", []),
        (
            "ring: remove n3",
            "ring: remove node n3 on app1",
            "only to the ring, not to Raft, the broker",
            ["remove node n3"],
        ),
        (
            "ring: add n6",
            "ring: add node n6 on app1",
            "in Raft, the broker, Paxos and the keeper",
            ["add node"],
        ),
        ("get /a", "keeper: get /a on app1", "was sent to the keeper, whose tile is not on the screen", []),
        ("keeper: get /a", "keeper: get /a on app1", "reads /a.\nThe tile of the keeper is not on the screen.", []),
        ("resume n1", "resume n1", "Nothing changed: n1 is running.", []),
        ("start raft on n1", "start raft on n1", "Nothing changed: Raft is already started on n1.", []),
    ],
)
def test_the_answer_tells_what_happened_and_how_to_get_the_other_meaning(line, command, words, others):
    situation = console()
    answer = said(situation, line)
    assert (recorded(situation), words in answer, offers(answer)) == ([command], True, others)


def test_healing_a_node_names_no_client_that_is_out_of_sight():
    said(situation := console(), "cut n1 n2")
    assert said(situation, "heal n1").splitlines()[0] == "Healed all of n1's links."


def test_a_node_is_removed_and_shut_down_as_one_machine():
    situation = console("raft")
    said(situation, "remove node n3")
    said(situation, "shut down n2")
    assert {line.partition(" ")[0] for line in recorded(situation)[:-1]} == {"ring:", "broker:"}
    assert recorded(situation)[-1] == "shut down n2 --whole"


def test_healing_says_that_it_revives_nobody():
    situation = console()
    said(situation, "kill n1")
    assert offers(said(situation, "heal")) == ["restart n1"]


@pytest.mark.slow
@pytest.mark.parametrize("selected", ["ring", "raft", "paxos"])
def test_a_request_goes_to_the_selected_service_and_means_the_same_in_a_file(selected):
    situation, other = console(selected), console().session
    said(situation, "put x 5")
    [kept] = situation.session.interventions
    assert kept.text == other.do(kept.typed or kept.text).text == f"{selected}: put x 5 on app1"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "words", "suggested"),
    [
        ("unpartition", 'Unknown command "unpartition"', ["heal"]),
        ("unmute n1", 'Unknown command "unmute"', ["heal n1", "heal"]),
        ("unkill n1", "n1 is running", []),
        ("kill n9", "Valid nodes: n1, n2, n3, n4, n5, app1, app2, c1 and c2.", []),
        ("kil node 3", "Did you mean", ["kill n3"]),
        ("kill all followers", "all but the leader", ["kill all but leader(raft)"]),
        ("elect n2", "a command of the broker", ["raft: transfer n2"]),
        ("kill leader of ring", "The ring has no leader", ["kill leader(raft)"]),
        ("produce orders 5 --acks 1", "a key and a value", ["produce orders k 5 --acks 1"]),
        ("kill n1, n2 then heal", "one command at a time", ["kill n1 n2"]),
        ("kafka produce orders k v", "Did you mean", ["broker: produce orders k v"]),
        ("put x 1 in ring", "Did you mean", ["ring: put x 1"]),
        ("set x to 5", "Did you mean", ["set x 5"]),
        ("put x", "The command is incomplete. Write put KEY VALUE", ["put x 1"]),
        ("sleep 5", "let 5s pass", ["go +5s"]),
        ("speed 2", 'Unknown command "speed"', ["help"]),
        ("add partition", "how many partitions", ["add 3 partitions orders", "partition minority"]),
    ],
)
def test_a_wrong_line_gets_its_reason_and_a_line_with_the_same_intent(line, words, suggested):
    situation = console(changes=False)
    answer = said(situation, line)
    assert (words in answer, offers(answer), recorded(situation)) == (True, suggested, []), answer


WRONG = (
    "kill|restart|kill 2|kill master|elect n2|election|new leader|rebalance|send hello|produce|add server|join n9|"
    "slow n1|cut n1|partition|get|create a|ls|lose 5%|timeout n2|kill consumer|kill ring|revive|transfer|members"
)


@pytest.mark.parametrize(("scenario", "selected"), cases(slow=[("", "raft"), ("file-on-three-nodes", "ring")]))
def test_whatever_is_suggested_is_carried_out(scenario, selected):
    situation = console(selected, scenario)
    situation.session.do(f"kill {situation.servers[1]}")
    answers = [said(situation, line) for line in WRONG.split("|")]
    answers += [explain(situation, word) for word in ("", "kill", "put", "produce", "drop", "transfer")]
    lines = {line for answer in answers for line in offers(answer) if not situation.is_the_screens(line)}
    assert len(lines) > 10
    for line in sorted(lines):
        situation.session.fork().do(in_view(situation.session, line, selected))


@pytest.mark.parametrize("fault", ["kill app1", "pause app1"])
def test_the_next_client_takes_the_place_of_the_first(fault):
    session = console().session
    session.do(fault)
    done = session.do(in_view(session, "raft: put x 1", "raft"))
    session.run_until(session.world.now + 100_000)
    assert done.text.endswith(" on app2")
    assert isinstance(session.outcome(done.request_id), Ok)


@pytest.mark.parametrize(
    ("fault", "line"),
    [
        ("kill app2", "put x 1"),
        ("kill app1", "put x 1 on app1"),
        ("kill app1", "add consumer"),
        ("kill app1", "nothing: put x 1"),
        ("kill app1 app2 c1 c2 c3 c4 c5 c6 c7", "put x 1"),
    ],
)
def test_any_other_line_stays_as_it_was_typed(fault, line):
    session = console().session
    session.do(fault)
    assert in_view(session, line, "ring") == line


@pytest.mark.parametrize("line", ["start raft on n2", "stop raft on n2", "pause n2"])
def test_nothing_is_said_to_happen_on_a_machine_that_is_down(line):
    situation = console()
    said(situation, "kill n2")
    assert said(situation, line).startswith("Nothing changed: n2 is down.")


def test_a_request_with_the_right_words_is_refused_with_its_real_reason():
    assert "n1 is already a member" in said(console(), "add node n1")


def test_a_timer_that_the_selected_service_lacks_on_one_machine_is_not_taken_from_another_service():
    situation = console()
    leader = situation.session.leader("raft")
    assert said(situation, f"fire election on {leader}") == f'The timer "election" of raft is not set on {leader}.'
    assert not recorded(situation)


def test_a_partition_says_that_it_ends_the_earlier_one_only_if_a_link_opens():
    situation = console()
    lines = ("partition n1 | n2 n3 n4 n5", "partition n1 | n2 | n3 n4 n5", "partition n4 | n1 n2 n3 n5")
    assert ["ends the earlier partition" in said(situation, each) for each in lines] == [False, False, True]


def test_a_restart_says_so_if_the_machine_crashes_at_once():
    situation = console()
    assert "crashed" not in said(situation, "restart n2")
    said(situation, "disk n2 unreadable")
    assert said(situation, "restart n2").endswith("n2 crashed immediately: reading the disk failed.")


def test_a_service_that_cannot_start_says_that_its_machine_crashes():
    situation = console()
    *_, answer = (said(situation, each) for each in ("stop raft on n2", "disk n2 unreadable", "start raft on n2"))
    assert "n2 crashed immediately" in answer


@pytest.mark.parametrize(("line", "idle"), [("kill raft", "stop raft on n1"), ("elect n1", "raft: transfer n1")])
def test_nothing_is_suggested_for_a_service_that_is_stopped(line, idle):
    said(situation := console(), "stop raft on n1")
    assert idle not in offers(said(situation, line))


def test_the_end_of_a_fault_is_suggested_for_the_machine_that_it_hits():
    assert said(console(), "kill leader for 2s").endswith("`kill n3` first, then go +2s, then restart n3.")


def test_a_share_is_not_rounded_to_all_or_nothing():
    assert "99.9%" in said(console(), "lose n1 -- n2 99.9%")


def test_stop_is_offered_as_a_shutdown_and_as_a_crash():
    assert offers(said(console(changes=False), "stop n1")) == ["shut down n1", "kill n1"]


@pytest.mark.parametrize("line", ["set min.insync.replicas=2", "election-timeout=500"])
def test_a_real_setting_is_not_taken_for_a_write(line):
    situation = console()
    assert said(situation, line).endswith(f"--set {line.removeprefix('set ')}")
    assert not recorded(situation)
