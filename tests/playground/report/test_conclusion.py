"""A scenario's conclusion comes from its run, and lost or stale data is never green."""

import re
from functools import cache

import pytest
from helpers.measured import figures_after, toml_scenario
from msgspec.structs import replace

from playground.checks.harm import Harm
from playground.checks.histories.history import Operation
from playground.checks.stale_reads import stale_reads
from playground.cluster.session import Session
from playground.live_report.conclusion import conclude
from playground.live_report.ending import Ending
from playground.record.words.labels import value_of
from playground.scripts.files.scenario import load, read_scenario
from playground.scripts.files.what_if import edited
from playground.scripts.steps.script import Script


def concluded(scenario):
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    return conclude(Ending.of(scenario, script))


@cache
def of(name):
    return concluded(load(name))


def text_of(conclusion):
    return " ".join(" ".join(line.plain for line in conclusion.lines(200)).split())


def figure(conclusion, name):
    return [value_of(figures, name) for figures in conclusion.result.figures.values()]


@pytest.mark.slow
def test_two_designs_stand_side_by_side_and_an_expected_loss_is_still_a_loss():
    conclusion = of("two-designs-acks-all-and-acks-1")
    assert conclusion.sentence.text.startswith("Data was lost: 11 acknowledged writes in acks_1.")
    assert conclusion.sentence.tone == "bad"
    assert "lost writes 0 11" in text_of(conclusion)
    assert conclusion.harm == {"acks_1": "11 acknowledged writes lost"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("two-designs-ring-and-modulo", "data on six nodes: ring replicas: n1 "),
        ("file-on-three-nodes", "came back whole, SHA-256"),
        ("raft-deposed-leader-read", "Clients got 1 stale read in Raft."),
        ("paxos-happy-path", "red"),
        ("ring-node-dies", "n4 kept 1 write for n1 while n1 was down"),
        ("broker-lost-response", "number of duplicate records: 4"),
    ],
)
def test_the_result_tells_what_the_scenario_is_about(name, words):
    assert words in text_of(of(name))


def test_the_result_names_the_leaders_of_this_very_run():
    scenario = replace(load("raft-leader-crash"), seed=4)
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    old, new = script.names["old"][0].name, script.session.leader("raft")
    assert re.search(rf"{old} is the leader .* {new} is elected", text_of(conclude(Ending.of(scenario, script))))


@pytest.mark.slow
def test_the_wait_of_one_client_counts_although_another_is_served():
    raft, primary = figure(of("two-designs-raft-and-primary-backup"), "longest_wait")
    assert (raft[-2:], primary[-3:]) == (" s", " ms")


def test_a_file_that_did_not_come_back_is_not_green():
    steps = "file put input as f\nwait until answer() == done within 60s\nkill all\nfile get f refused\nwait 30s"
    conclusion = concluded(
        read_scenario(f'title = "t"\nsteps = """{steps}"""\n[cluster]\nservices = ["ring"]', "t", "t")
    )
    assert conclusion.sentence.tone != "good"


@pytest.mark.parametrize(
    "name",
    ["keeper-stale-read-and-sync", "raft-deposed-leader-read", "ring-sloppy-quorum-stale-read", "ring-resurrection"],
)
def test_a_stale_read_is_never_green_whether_or_not_a_check_forbids_it(name):
    assert of(name).sentence.tone != "good"
    assert "1 stale read in" in of(name).sentence.text


def test_a_run_without_harm_is_green():
    assert of("raft-leader-crash").sentence.tone == "good"


def test_a_step_that_does_not_come_true_is_told():
    conclusion = concluded(read_scenario('title = "t"\nsteps = "expect value(x) == 1"', "t", "t"))
    assert conclusion.sentence.tone == "bad"
    assert ("At 0.00 s, the scenario expected that x is 1.", "bad") in conclusion.notes


def test_a_service_that_serves_nothing_is_not_green_and_its_error_is_told():
    text = 'title = "t"\nsteps = "wait 2s"\n[cluster]\nservices = ["broker"]\nnodes = 3\n[workload.broker]\nrate = 5'
    conclusion = concluded(read_scenario(text, "t", "t"))
    assert conclusion.sentence.tone == "waiting"
    assert "there is no topic orders" in text_of(conclusion)


def test_a_request_that_is_still_open_at_the_end_counts_as_a_wait():
    steps = "wait 1s\nput x 1\nwait 100ms\npause n1 n2 n3 n4 n5\nput x 2 refused\nwait 400ms"
    assert figure(concluded(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")), "longest_wait") == [
        "≥ 400 ms"
    ]


def test_a_scenario_that_does_not_go_as_it_expects_leaves_out_its_own_sentence():
    steps = 'show up(n1) "it is {} that n1 runs"\nexpect '
    good, bad = (
        concluded(read_scenario(f"title = 't'\nsteps = '''{steps}{each}'''", "t", "t"))
        for each in ("up(n1)", "not up(n1)")
    )
    assert good.notes[0].text == "It is true that n1 runs."
    assert [each.text for each in (bad.sentence, *bad.notes) if "n1 runs" in each.text] == []


def test_a_client_does_not_wait_while_it_is_down():
    steps = "wait 1s\nput x 1 on c1 refused\nkill c1\nwait 2s\nrestart c1\nput x 2 on c1\nwait 500ms"
    conclusion = concluded(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t"))
    assert figure(conclusion, "longest_wait")[0].endswith(" ms")


def of_steps(steps, rest=""):
    return concluded(read_scenario(f"title = 't'\nsteps = '''{steps}'''\n{rest}", "t", "t"))


@pytest.mark.parametrize(
    ("steps", "note"),
    [
        ("let a = n2\nwait until not up(a) within 10ms", "At 0.01 s, the scenario expected that n2 is down."),
        ("let a = leader(raft)", "At 0.00 s, the scenario could not find the leader."),
        ("put x 1 refused\nwait 600ms", "This step did not go as expected: A client writes x = 1."),
    ],
)
def test_a_step_that_is_left_open_is_told_in_english(steps, note):
    assert note in [each.text for each in of_steps(steps).notes]


@pytest.mark.parametrize(("steps", "median"), [("wait 1s", r"\d+ ms"), ("wait 600ms\nkill all\nwait 1s", r"≥ \d+ ms")])
def test_a_median_includes_the_requests_that_wait(steps, median):
    assert re.fullmatch(median, figure(of_steps(steps, "[workload]\nrate = 25"), "latency_p50")[0])


def test_a_failure_that_a_scenario_arranges_is_told_in_its_words_and_a_wait_for_a_lock_counts():
    conclusion = of("keeper-expired-lock-holder")
    assert (conclusion.notes[0].text[:15], conclusion.sentence.tone) == ("The ledger took", "bad")
    assert figure(conclusion, "longest_wait") == ["1.3 s"]


def test_a_note_keeps_the_spelling_of_a_name():
    assert ". n2 came back" in text_of(of("paxos-acceptor-amnesia"))


def operation(f, value, began, ended, outcome="ok"):
    argument, result = (None, value) if f == "get" else (value, None)
    return Operation("c", f, "x", argument, outcome, result, began, ended)


@pytest.mark.parametrize(
    ("others", "is_stale"),
    [
        ([operation("put", 2, 2, 3)], True),
        ([operation("put", 2, 2, 9)], False),
        ([operation("put", 2, 2, 3, "info")], False),
        ([operation("put", 2, 2, 3), operation("put", 1, 4, None, "info")], False),
        ([operation("put", 2, 2, 3), operation("cas", (2, 1), 4, 5)], False),
    ],
)
def test_a_read_is_stale_only_if_its_value_was_certainly_replaced(others, is_stale):
    read = operation("get", 1, 7, 8)
    assert stale_reads([operation("put", 1, 0, 1), *others, read]) == ([read] if is_stale else [])


def test_a_request_that_still_waits_is_not_among_all_that_were_answered():
    steps = 'title = "t"\nsteps = """\nput x 1\nwait 1s\nkill n1 n2 n3\nput x 2\nwait 300ms\n"""'
    conclusion = concluded(read_scenario(steps, "waiting", "waiting.toml"))
    assert "put x 2 → ok, after all faults were cleared" in text_of(conclusion)
    assert conclusion.sentence == ("At the end, Raft is still unavailable. No guarantee was broken.", "waiting")


def test_a_scenario_with_other_settings_does_not_state_the_point_of_its_own():
    assert "counted once" in text_of(of("raft-retry-once"))
    assert "counted once" not in text_of(concluded(edited(load("raft-retry-once"), ["nodes=3"])))


def hosted(workload):
    cluster = 'services = ["maelstrom"]\nnodes = 1\nclients = ["c1", "services"]'
    return f'[cluster]\n{cluster}\n[cluster.maelstrom]\nworkload = "{workload}"\n[workload]\nrate = 20'


def test_a_failed_check_of_the_whole_run_is_harm():
    steps = "wait 200ms\ncreate /a\nwait 100ms\nkill all\ndisk all wipe\nrestart all"
    conclusion = of_steps(steps, '[cluster]\nservices = ["keeper"]\nnodes = 3')
    assert (conclusion.sentence.tone, conclusion.harm[""]) == ("bad", "the check liveness fails")


def test_a_poll_counts_where_it_is_answered_at_once():
    counts = [figures_after(toml_scenario("wait 1s", hosted(each)))["maelstrom"].served for each in ("kafka", "echo")]
    assert counts[0] == counts[1]


def test_the_longest_wait_lasts_until_the_end_if_the_client_still_waits():
    scenario = load("maelstrom-lock")
    lines = read_scenario('title = "t"\nsteps = "kill n1\\nwait 8s"', "t", "t").lines
    assert figures_after(replace(scenario, lines=lines))["maelstrom"].longest_wait > 7_000_000


def test_the_request_of_a_killed_client_is_not_among_all_that_were_answered():
    conclusion = of_steps("put x 1\nwait 600ms\nput x 2 on c1\nwait 1ms\nkill c1\nwait 10ms")
    assert "put x 2 → outcome unknown" in text_of(conclusion)


def test_a_step_that_was_only_just_sent_is_not_among_all_that_were_answered():
    conclusion = of_steps("put x 1\nwait 600ms\nput x 2\nwait 1ms")
    assert "put x 2 → ok, after all faults were cleared" in text_of(conclusion)


def test_a_run_that_goes_otherwise_tells_only_where_it_first_did():
    conclusion = of_steps('let old = leader(raft)\nexpect up(old)\nshow up(n1) "with a leader"')
    assert [each.text for each in conclusion.notes] == ["At 0.00 s, the scenario could not find the leader."]


def test_other_settings_do_not_get_the_reason_that_was_written_for_the_scenarios_own():
    assert "had forgotten" in text_of(of("paxos-acceptor-amnesia"))
    assert "had forgotten" not in text_of(concluded(edited(load("paxos-acceptor-amnesia"), ["clients=3"])))


def test_a_failure_after_the_user_has_acted_is_not_given_the_scenarios_reason():
    scenario = load("paxos-acceptor-amnesia")
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    assert "had forgotten" not in str(conclude(Ending.of(scenario, script).without_point()).notes)


def test_a_run_in_which_the_user_has_acted_gets_more_time_to_recover():
    scenario = read_scenario('title = "t"\nsteps = "wait 300ms\\nkill all"\n[expect]\nsettle = "140ms"', "t", "t")
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    ending = Ending.of(scenario, script)
    assert (conclude(ending).harm, conclude(ending.without_point()).harm) == ({"": "the check liveness fails"}, {})


@pytest.mark.parametrize("lost", [0, 1])
def test_harm_that_the_screen_has_not_shown_comes_with_its_origin(lost):
    scenario = load("primary-backup-lost-write")
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    ending = Ending.of(scenario, script, {"primary_backup": Harm(lost, 1)})
    assert ("includes the final checks" in text_of(conclude(ending))) == (not lost)


def test_a_request_is_still_waiting_once_it_is_slow():
    rest = '[cluster]\nservices = ["balancer"]\n[workload]\nrate = 100'
    assert figure(of_steps("wait 1s", rest), "waiting") == ["0"]
    assert int(figure(of_steps("wait 1s\npause n1\nwait 250ms", rest), "waiting")[0]) >= 15


@pytest.mark.parametrize(("last", "tone"), [("wait 1ms", "waiting"), ("wait until leader(raft) within 3s", "good")])
def test_a_service_that_nobody_asks_is_up_as_soon_as_it_has_a_leader(last, tone):
    assert of_steps(f"put x 1\nwait 1s\nkill all\nwait 1s\nrestart all\n{last}").sentence.tone == tone
