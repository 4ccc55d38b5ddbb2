"""Every command and step has a caption in English."""

import re

import pytest

from algorithms.machine import Failed, Ok
from playground.cluster.session import Session
from playground.language import parse, parse_step
from playground.language.table import language
from playground.narration.captions.answers import answer_words
from playground.narration.captions.commands import caption
from playground.narration.captions.naming import Naming
from playground.narration.captions.progress import captions_so_far
from playground.narration.captions.steps import step_captions
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load, read_scenario
from playground.scripts.steps.script import Script
from playground.system_api.registry import load_system

CODE = re.compile(r"\w\(|==|->|--|\||[{}]| let ")


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("kill leader(raft)", "Kill the leader of raft."),
        ("restart any 2 of follower(raft)", "Restart 2 followers of raft."),
        ("partition n1 c1 | rest", "Cut n1 and c1 off from the other servers."),
        ("lose n1 -> n2 30% of AppendEntries", "Lose 30% of the AppendEntries messages from n1 to n2."),
        ("slow n1 -> n2 off", "Deliver messages from n1 to n2 normally again."),
        ("partition n1 n2 | n2 n3", "Keep only the links within these groups: n1 and n2; n2 and n3."),
        ("disk n1 n2 full", "Fill the disks of n1 and n2."),
        ("lose all -- all 5%", "Lose 5% of the messages between all servers."),
        ("skew n2 -150ms", "Set the clock of n2 150 ms back."),
        ('ring: put x "a b" --w 3 on c1', 'c1 writes x = "a b" (W=3, in ring).'),
        ('put "{0}" "--x"', 'A client writes "{0}" = --x.'),
        ("topic create t --partitions 1", "Create the topic t (1 partition)."),
        ("group g add c4", "c4 reads the group's topics (in the group g)."),
        ("raft: transfer follower(raft)", "Hand the leadership over to a follower of raft (in raft)."),
    ],
)
def test_a_command_becomes_a_sentence(command, words):
    assert caption(parse(command)) == words


def test_the_only_service_is_not_named():
    assert caption(parse("kill leader(raft)"), Naming(["raft"])) == "Kill the leader."


def test_every_command_of_the_language_has_words_of_its_own():
    examples = [each.example for each in language().commands if not each.help.startswith("real clients")]
    texts = [caption(parse(each)) for each in examples]
    assert [each for each in texts if CODE.search(each) or ' sends "' in each] == []


LINES = ["let old = leader(raft)", "kill old", "wait until leader(raft) and not up(old) within 1s"]
LINES += ["expect value(x) == 1", "let a = follower(raft)", "wait 1s", "restart old", "isolate a", "heal a"]
STEPS = [parse_step(line) for line in LINES]


def test_a_name_is_never_shown_and_expectations_are_left_out():
    assert [(each.place, each.text) for each in step_captions(STEPS, ["raft"])] == [
        (1, "Kill the leader."),
        (2, "Wait until there is a leader and the old leader is down."),
        (5, "Wait 1 s."),
        (6, "Restart the old leader."),
        (7, "Cut the node that was a follower before step 2 off from the other servers."),
        (8, "Restore the links of the node of step 3."),
    ]


def test_a_caption_names_the_node_as_soon_as_it_is_known():
    assert [each.text for each in step_captions(STEPS, ["raft"], {"old": ["n3"], "a": ["n1"]}) if each.acts] == [
        "Kill n3, the leader.",
        "Restart n3, the old leader.",
        "Cut n1 off from the other servers.",
        "Restore the links of n1.",
    ]


def test_a_step_that_is_done_names_what_its_selector_chose_and_not_before():
    steps = "wait 1s\nisolate leader(raft)\nwait 1s\nkill it\npartition minority"
    scenario = read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")
    script = Script(Session(scenario.spec, 1), scenario.lines, "t")
    script.play()
    leader, early = script.session.interventions[1].text.removeprefix("kill "), Session(scenario.spec, 1)
    told = [each.text for each in captions_so_far(scenario.lines, script, script.session, {}) if each.acts]
    assert told[:2] == [f"Cut {leader} (the leader) off from the other servers.", f"Kill {leader}."]
    assert re.fullmatch(r"Cut n\d and n\d off from n\d, n\d and n\d\.", told[2])
    assert captions_so_far(scenario.lines, script, early, {})[1].text.startswith("Cut the leader off")


def test_a_delay_is_told_only_if_it_counts_from_the_numbered_step_before():
    steps = [parse_step(line) for line in ("kill n1", "wait 2s", "after 5ms kill n2")]
    assert step_captions(steps, ["raft"])[-1].text == "Kill n2."


def test_a_delay_after_a_request_counts_from_its_sending():
    lines = ["get x", "after 5ms kill n1", "after 1s restart n1"]
    assert [each.text for each in step_captions([parse_step(line) for line in lines], ["raft"])][1:] == [
        "5 ms after that request is sent, kill n1.",
        "After 1 s, restart n1.",
    ]


@pytest.mark.slow
def test_no_caption_of_a_built_in_scenario_is_code():
    for scenario in map(load, built_in_scenarios()):
        found = step_captions([each.step for each in scenario.lines], [each.name for each in scenario.spec.services])
        assert [each.text for each in found if CODE.search(each.text) and ' sends "' not in each.text] == []


def test_a_leader_is_not_old_while_it_may_still_lead():
    steps = [parse_step(each) for each in ("let old = leader(raft)", "mute old", "kill old", "restart old")]
    texts = [each.text for each in step_captions(steps, ["raft"], {"old": ["n3"]})]
    assert texts[1:] == ["Kill n3.", "Restart n3, the old leader."]


@pytest.mark.parametrize(
    ("command", "outcome", "words"),
    [
        ("set /a 2", Ok(1), "ok, version 1"),
        ("lock /l", Ok(7), "granted, with token 7"),
        ("create /a", Ok("/a"), "ok"),
        ("get /a", Ok(1), "1"),
        ("get /a", Failed("NONODE"), "refused"),
        ("get /a", Failed("no server answers"), "it fails"),
    ],
)
def test_an_answer_says_what_its_value_is(command, outcome, words):
    assert answer_words(parse(command), outcome, load_system("keeper"))[0] == words


def test_a_step_that_names_two_machines_does_not_stand_for_one_of_them():
    steps = [line.step for line in load("keeper-observer").lines]
    assert [each.text for each in step_captions(steps, ("keeper",)) if each.acts][-2:] == [
        "Kill the leader and a follower.",
        "Restart the node that was a follower before step 6.",
    ]


def test_a_step_that_could_not_be_carried_out_says_so():
    scenario = read_scenario('title = "t"\nsteps = """kill leader(raft)\nkill n1"""', "t", "t")
    script = Script(Session(scenario.spec, 1), scenario.lines, "t")
    script.play()
    told = [(each.text, each.is_skipped) for each in captions_so_far(scenario.lines, script, script.session, {})]
    assert told == [("Kill the leader.", True), ("Kill n1.", False)]


def test_a_role_after_a_list_belongs_to_its_last_node_only():
    steps = [parse_step(each) for each in ("let a = leader(raft)", "kill n1 a")]
    assert step_captions(steps, ["raft"], {"a": ["n3"]})[0].text == "Kill n1 and n3 (the leader)."


def test_an_acl_is_either_read_or_set():
    assert [caption(parse(f"acl /a{each}")).split()[2] for each in ("", ' --acl "world:anyone:r"')] == ["reads", "sets"]


@pytest.mark.parametrize(
    ("condition", "words"),
    [
        ("lost(orders) == 0", "orders has lost no acknowledged records"),
        ("lost(cut) == 0", "the network has lost no packets (cut)"),
        ("not chosen(n3)", "no value is chosen, as far as n3 knows"),
        ("leader(raft) != n1", "a node other than n1 is the leader"),
        ("count(acceptors(red)) == 2", "red is accepted by 2 acceptors"),
        ("not broken(linearizable)", "the check linearizable does not fail"),
    ],
)
def test_a_condition_is_told_as_what_it_tests(condition, words):
    assert step_captions([parse_step(f"wait until {condition} within 1s")], ["raft"])[0].text == f"Wait until {words}."


@pytest.mark.parametrize(("step", "end"), [("kill a", "ill n3, the leader."), ("after 1s kill a", "ill n3.")])
def test_a_node_is_given_its_role_only_at_the_instant_of_its_choice(step, end):
    lines = read_scenario(f'title = "t"\nsteps = """let a = leader(raft)\n{step}"""', "t", "t").lines
    assert step_captions([each.step for each in lines], ["raft"], {"a": ["n3"]})[0].text.endswith(end)


def test_a_node_with_two_names_is_listed_once():
    steps = [parse_step(line) for line in ("let a = leader(raft)", "reassign orders/0 a n1 n2")]
    assert step_captions(steps, ["broker"], {"a": ["n1"]})[0].text.count("n1") == 1
