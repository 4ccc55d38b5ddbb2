"""A scenario's conclusion comes from its run, and lost or stale data is never green."""

import re
from functools import cache

import pytest
from msgspec.structs import replace

from playground.checks.harm import Harm
from playground.checks.histories.history import Operation
from playground.checks.stale_reads import stale_reads
from playground.runs.reports.on_screen.conclusion import conclude
from playground.runs.reports.on_screen.ending import Ending
from playground.runs.reports.on_screen.first_sentence import LONGEST
from playground.runs.scenarios.scenario import load, read_scenario
from playground.runs.scenarios.what_if import edited
from playground.runs.steps.script import Script
from playground.session.session import Session


def concluded(scenario):
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    return conclude(Ending.of(scenario, script))


@cache
def of(name):
    return concluded(load(name))


def row(conclusion, label):
    return next([cell.text for cell in each.cells] for each in conclusion.rows if each.label == label)


@pytest.mark.slow
def test_two_designs_stand_side_by_side_and_an_expected_loss_is_still_a_loss():
    conclusion = of("two-designs-acks-all-and-acks-1")
    assert conclusion.services == ("acks_all", "acks_1")
    assert row(conclusion, "acknowledged, then lost") == ["0", "11"]
    assert conclusion.headline == ("11 acknowledged writes lost in acks=1, as expected", "bad")
    assert conclusion.harm == {"acks_1": "11 acknowledged writes lost"}
    assert any(each.text.startswith("Checks that fail as expected: lost-write") for each in conclusion.notes)


@pytest.mark.slow
def test_the_result_begins_with_one_sentence_and_does_not_repeat_it():
    conclusion = of("two-designs-acks-all-and-acks-1")
    assert conclusion.sentence == ("acks=1 lost 11 acknowledged records; acks=all lost none.", "bad")
    others = [cell.text for each in conclusion.table for cell in each.cells] + [each.text for each in conclusion.notes]
    assert [each for each in others if "11" in each.rstrip(".").split()] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "start"),
    [
        ("two-designs-ring-and-modulo", "The ring moved 15% of its bytes, while modulo moved 51%"),
        ("file-on-three-nodes", "Every file came back byte for byte"),
        ("raft-deposed-leader-read", "Raft answered 1 read with an outdated value."),
        ("paxos-happy-path", "The value red was chosen."),
        ("leaders-shut-down", "The longest time without a working leader was "),
        ("ring-node-dies", "n4 kept 1 write for n1 while n1 was down"),
    ],
)
def test_the_sentence_tells_what_the_scenario_is_about(name, start):
    assert of(name).sentence.text.startswith(start)


def test_the_sentence_names_the_leaders_of_this_very_run():
    scenario = replace(load("raft-leader-crash"), seed=4)
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    old, new = script.names["old"][0].name, script.session.leader("raft")
    assert conclude(Ending.of(scenario, script)).sentence.text.startswith(f"{new} took over from {old}, ")


@pytest.mark.slow
def test_the_wait_of_one_client_counts_although_another_is_served():
    raft, primary = row(of("two-designs-raft-and-primary-backup"), LONGEST)
    assert (raft[-2:], primary[-3:]) == (" s", " ms")


@pytest.mark.slow
def test_a_change_of_members_shows_how_much_data_moved():
    assert row(of("two-designs-ring-and-modulo"), "share of bytes moved") == ["15%", "51%"]


@pytest.mark.slow
def test_a_file_that_came_back_says_that_its_sha_256_matches():
    files = [each for each in of("file-on-three-nodes").notes if each.text.startswith("File")]
    assert [(each.tone, "SHA-256" in each.text and "matches" in each.text) for each in files] == [("good", True)] * 2


def test_a_file_that_did_not_come_back_is_not_green():
    steps = "file put input as f\nwait until answer() == done within 60s\nkill all\nfile get f refused\nwait 30s"
    conclusion = concluded(
        read_scenario(f'title = "t"\nsteps = """{steps}"""\n[cluster]\nservices = ["ring"]', "t", "t")
    )
    assert conclusion.headline == ("a file did not come back", "bad")


@pytest.mark.parametrize(
    "name", ["keeper-stale-read-and-sync", "raft-deposed-leader-read", "ring-sloppy-quorum-stale-read"]
)
def test_a_stale_read_is_never_green_whether_or_not_a_check_forbids_it(name):
    assert of(name).headline.tone == "bad"
    assert row(of(name), "stale reads") == ["1"]


def test_a_run_without_harm_is_green():
    assert of("raft-leader-crash").headline == ("nothing lost", "good")


def test_a_step_that_does_not_come_true_is_told():
    conclusion = concluded(read_scenario('title = "t"\nsteps = "expect value(x) == 1"', "t", "t"))
    assert conclusion.headline == ("not as the scenario expects", "waiting")
    assert ("At 0.00 s, the scenario expected that x is 1.", "bad") in conclusion.notes


def test_a_long_list_of_remarks_stays_together_below_the_checks():
    steps = "".join(f'show up(n{number}) "n{number}"\n' for number in range(1, 6))
    checks, *remarks = concluded(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")).notes
    assert checks.text.endswith("checks pass.")
    assert [each.text for each in remarks] == [f"N{number}: true." for number in range(1, 6)]


def test_a_service_that_serves_nothing_is_not_green_and_its_error_is_told():
    text = 'title = "t"\nsteps = "wait 2s"\n[cluster]\nservices = ["broker"]\nnodes = 3\n[workload.broker]\nrate = 5'
    conclusion = concluded(read_scenario(text, "t", "t"))
    assert conclusion.headline == ("the broker served no request", "waiting")
    assert "there is no topic orders" in conclusion.sentence.text


def test_a_request_that_is_still_open_at_the_end_counts_as_a_wait():
    steps = "wait 1s\nput x 1\nwait 100ms\npause n1 n2 n3 n4 n5\nput x 2 refused\nwait 400ms"
    assert row(concluded(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t")), LONGEST) == ["≥ 400 ms"]


def test_a_scenario_that_does_not_go_as_it_expects_does_not_begin_with_its_own_sentence():
    steps = 'show up(n1) "it is {} that n1 runs"\nexpect '
    good, bad = (
        concluded(read_scenario(f"title = 't'\nsteps = '''{steps}{each}'''", "t", "t"))
        for each in ("up(n1)", "not up(n1)")
    )
    assert good.sentence.text == "It is true that n1 runs."
    assert [each.text for each in (bad.sentence, *bad.notes) if "n1 runs" in each.text] == []


def test_a_client_does_not_wait_while_it_is_down():
    steps = "wait 1s\nput x 1 on c1 refused\nkill c1\nwait 2s\nrestart c1\nput x 2 on c1\nwait 500ms"
    conclusion = concluded(read_scenario(f'title = "t"\nsteps = """{steps}"""', "t", "t"))
    assert row(conclusion, LONGEST)[0].endswith(" ms")


def of_steps(steps, rest=""):
    return concluded(read_scenario(f"title = 't'\nsteps = '''{steps}'''\n{rest}", "t", "t"))


@pytest.mark.parametrize(
    ("steps", "note"),
    [
        ("let a = n2\nwait until not up(a) within 10ms", "At 0.01 s, the scenario expected that n2 is down."),
        ("let a = leader(raft)", "At 0.00 s, the scenario could not find the leader."),
        ("put x 1 refused\nwait 600ms", "This step did not go as expected: A client writes x = 1."),
        ("put x 1\nwait 1ms", "The scenario ends with 1 step still unanswered."),
    ],
)
def test_a_step_that_is_left_open_is_told_in_english(steps, note):
    assert note in [each.text for each in of_steps(steps).notes]


@pytest.mark.parametrize(
    ("steps", "median"), [("wait 1s", r"\d+ ms"), ("wait 220ms", ""), ("wait 600ms\nkill all\nwait 1s", r"≥ \d+ ms")]
)
def test_a_median_needs_many_requests_and_includes_those_that_wait(steps, median):
    cells = dict(of_steps(steps, "[workload]\nrate = 25").rows).get("latency p50", ())
    assert re.fullmatch(median, "".join(cell.text for cell in cells))


def test_a_failure_that_a_scenario_arranges_is_told_in_its_words_and_a_wait_for_a_lock_counts():
    conclusion = of("keeper-expired-lock-holder")
    assert (conclusion.sentence.text[:15], conclusion.sentence.tone) == ("The ledger took", "bad")
    assert row(conclusion, LONGEST) == ["1.3 s"]


def test_notes_list_two_chosen_values_and_keep_the_spelling_of_a_name():
    notes = " ".join(each.text for each in of("paxos-acceptor-amnesia").notes)
    assert "blue and red." in notes
    assert ". n2 came back" in notes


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
    assert conclusion.sentence.text.startswith("Raft answered 1 of 2 requests")
    assert row(conclusion, "still waiting") == ["1"]


def test_two_records_with_four_duplicates_are_not_four_records():
    assert of("broker-lost-response").sentence.text == "The broker stored 4 duplicate records."


def test_a_scenario_with_other_settings_does_not_state_the_point_of_its_own():
    assert "counted once" in of("raft-retry-once").sentence.text
    assert "counted once" not in concluded(edited(load("raft-retry-once"), ["nodes=3"])).sentence.text


def hosted(workload):
    cluster = 'services = ["maelstrom"]\nnodes = 1\nclients = ["c1", "services"]'
    return f'[cluster]\n{cluster}\n[cluster.maelstrom]\nworkload = "{workload}"\n[workload]\nrate = 20'


def test_nothing_is_called_unlost_while_a_check_of_the_whole_run_fails():
    steps = "wait 200ms\ncreate /a\nwait 100ms\nkill all\ndisk all wipe\nrestart all"
    conclusion = of_steps(steps, '[cluster]\nservices = ["keeper"]\nnodes = 3')
    assert conclusion.sentence.text.startswith("The run broke the guarantee that the cluster makes progress again")
    assert "acknowledged, then lost" not in dict(conclusion.rows)


def test_a_poll_counts_where_it_is_answered_at_once():
    counts = [row(of_steps("wait 1s", hosted(each)), "requests answered") for each in ("kafka", "echo")]
    assert counts[0] == counts[1]


def test_the_longest_wait_lasts_until_the_end_if_the_client_still_waits():
    scenario = load("maelstrom-lock")
    lines = read_scenario('title = "t"\nsteps = "kill n1\\nwait 8s"', "t", "t").lines
    assert float(row(concluded(replace(scenario, lines=lines)), LONGEST)[0].removeprefix("≥ ").removesuffix(" s")) > 7


def test_the_request_of_a_killed_client_is_not_among_all_that_were_answered():
    conclusion = of_steps("put x 1\nwait 600ms\nput x 2 on c1\nwait 1ms\nkill c1\nwait 10ms")
    assert conclusion.sentence.text.startswith("Raft answered 1 request;")


def test_a_step_that_was_only_just_sent_is_not_among_all_that_were_answered():
    conclusion = of_steps("put x 1\nwait 600ms\nput x 2\nwait 1ms")
    assert conclusion.sentence.text.startswith("Raft answered 1 request;")
    assert ("The scenario ends with 1 step still unanswered.", "plain") in conclusion.notes


def test_the_result_names_the_requests_that_it_does_not_count():
    conclusion = of_steps("put x 1\nwait 600ms\ntransfer n1\nwait 100ms")
    assert ('Not counted as requests: "transfer".', "plain") in conclusion.notes


def test_the_longest_time_without_a_leader_may_be_the_present_one():
    conclusion = of_steps("wait 500ms\nkill leader(raft)\nwait 500ms\nkill all\nwait 3s")
    assert conclusion.sentence.text.endswith("without a working leader was 3 s.")


def test_a_run_that_goes_otherwise_tells_only_where_it_first_did():
    conclusion = of_steps('let old = leader(raft)\nexpect up(old)\nshow up(n1) "with a leader"')
    assert [each.text for each in conclusion.notes[1:]] == ["At 0.00 s, the scenario could not find the leader."]


@pytest.mark.slow
def test_the_share_of_moved_bytes_includes_a_server_that_is_down():
    cluster = '[cluster]\nservices = ["ring"]\nnodes = 3\n[cluster.ring]\npreloaded_keys = 10'
    steps = "wait 100ms\nadd node n4\nwait until member(n4) within 5s\nwait 100ms\n"
    shares = [row(of_steps(steps + last, cluster), "share of bytes moved") for last in ("", "kill n2", "kill n4")]
    assert shares == [shares[0]] * 3


def test_other_settings_get_neither_the_labels_nor_the_reason_that_were_written_for_the_scenarios_own():
    def told(conclusion):
        notes = " ".join(each.text for each in conclusion.notes)
        return "fail as expected" in notes, "Chosen value before" in notes, "had forgotten" in notes

    assert told(of("paxos-acceptor-amnesia")) == (True, True, True)
    assert told(concluded(edited(load("paxos-acceptor-amnesia"), ["clients=3"]))) == (True, False, False)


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
    assert (conclude(ending).harm, conclude(ending.without_point()).harm) == ({"": "liveness fails"}, {})


@pytest.mark.parametrize("lost", [0, 1])
def test_harm_that_the_screen_has_not_shown_comes_with_its_origin(lost):
    scenario = load("primary-backup-lost-write")
    script = Script(Session(scenario.spec, scenario.seed), scenario.lines, scenario.where)
    script.play()
    ending = Ending.of(scenario, script, {"primary_backup": Harm(lost, 1)})
    assert ("includes the final checks" in conclude(ending).sentence.text) == (not lost)


def test_a_request_is_still_waiting_once_it_is_slow():
    rest = '[cluster]\nservices = ["balancer"]\n[workload]\nrate = 100'
    assert "answered all" not in of_steps("wait 1s", rest).sentence.text
    assert int(row(of_steps("wait 1s\npause n1\nwait 250ms", rest), "still waiting")[0]) >= 15
