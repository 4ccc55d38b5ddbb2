"""A file of commands runs on the ring, Raft and the broker, and a mistake in it shows a line that works."""

import io
import json
import re
from pathlib import Path

import pytest
from helpers.releases import playground

from playground.cli.handlers.shrink import shrink_run
from playground.io.errors import BadInput
from playground.language import write_step
from playground.runner.run import played
from playground.scripts.files.scenario import load
from playground.scripts.files.what_if import edited

OUTAGE = "wait 1s\nkill leader\nwait 2s\npartition n1 n2 | n3 n4 n5\nwait 2s\n"


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def script(text, name="my.chaos", encoding="utf-8"):
    Path(name).write_bytes(text.encode(encoding))
    return load(name)


def steps(scenario):
    return [write_step(line.step) for line in scenario.lines]


def mistake(text, name="my.chaos"):
    with pytest.raises(BadInput) as raised:
        script(text, name)
    return str(raised.value)


@pytest.mark.parametrize("name", ["a.chaos", "a.chaos.txt", "a", "a.toml"])
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_script_is_read_as_editors_save_it(name, encoding):
    found = script("# café\r\n\r\n" + OUTAGE.replace("\n", "\t# why\r\n"), name, encoding)
    assert steps(found) == OUTAGE.splitlines()
    assert [line.number for line in found.lines] == [3, 4, 5, 6, 7]
    assert [each.name for each in found.spec.services if found.spec.work(each.name)] == ["ring", "raft", "broker"]


def test_toml_stays_toml_under_any_name():
    assert script('title = "Mine"').title == "Mine"
    assert '"title" is missing' in mistake("[cluster]\nnodes = 3", "a.txt")


def test_a_script_from_standard_input_can_be_found_again(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(OUTAGE.encode("utf-8-sig"))))
    found = load("-")
    assert steps(found) == steps(load(found.typed.strip("'\""))) == OUTAGE.splitlines()


def test_a_fault_has_traffic_before_and_after_it():
    assert steps(script("kill n1")) == ["wait 1s", "kill n1", "wait 2s"]
    assert steps(script("at 5ms kill n1\nwait 1ms")) == ["at 5ms kill n1", "wait 1ms"]


def test_a_header_an_option_and_toml_give_the_same_cluster():
    header = script("seed 7\nset nodes=3\nset ring.w = 3  # all\nkill n1")
    toml = script('title = "T"\nuse = "side-by-side"\nsteps = "kill n1"\n[cluster]\nnodes = 3\nring.w = 3', "a.toml")
    assert header.spec == toml.spec == edited(script("kill n1"), ["nodes=3", "ring.w=3"]).spec
    assert (header.seed, len(header.spec.nodes), steps(header)) == (7, 3, steps(toml))


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("# nothing\n", "my.chaos has no commands"),
        ("kill n1\nseed 2", 'line 2: "seed" applies to the whole run, so move it above line 1'),
        ("seed x\nheal", "line 1: the seed must be a 64-bit integer"),
        ("use dashbord\nheal", 'did you mean "dashboard"'),
        ("\nset ring.ww=1\nheal", "line 2: unknown setting"),
        ("set ring.client.w=1\nheal", "did you mean: ring.w=1"),
        ("// why", "comments start with #"),
        ("nodes 3", '"set nodes=3"'),
    ],
)
def test_a_mistake_outside_the_steps_is_named(text, words):
    assert words in mistake(text)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("expect raft has a leader", "expect leader(raft)"),
        ("expect raft healthy", 'expect health(raft) == "ok"'),
        ("expect n1 is down", "expect not up(n1)"),
        ("expect no data loss", "expect lost-writes() == 0"),
        ("expect no stale reads in raft", "expect stale-reads(raft) == 0"),
        ("expect no data loss on the ring", "expect lost-writes(ring) == 0"),
        ("kill raft leader", "kill leader(raft)"),
        ("kill all nodes", "kill all"),
    ],
)
def test_english_with_one_meaning_is_accepted(typed, meant):
    assert steps(script(typed))[1] == meant


@pytest.mark.slow
@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("kil n1", "kill n1"),
        ("put raft x 1", "raft: put x 1"),
        ("get x from raft", "raft: get x"),
        ("expect latency(broker) < 1s", "expect latency(broker, p99) < 1s"),
        ("expect leaders(raft) == 1", "expect count(leader(raft)) == 1"),
        ("kill 2 nodes", "kill any 2 of random"),
        ("add a node", "add node"),
        ("expect leader", "expect leader(raft)"),
        ("wait for a new leader", "wait until leader(raft) within 10s"),
    ],
)
def test_a_mistake_gives_its_line_and_what_it_may_mean(typed, meant):
    assert re.fullmatch(rf"my.chaos, line 2\b.*(; d|\. D)id you mean: {re.escape(meant)}", mistake(f"wait 1s\n{typed}"))


@pytest.mark.slow
@pytest.mark.parametrize("typed", ["echo hello", "remove node", "expect peace", "repeat 3 times:"])
def test_any_other_mistake_gives_lines_that_work(typed):
    offered = re.findall(r'"([^"]+)"', re.split("Examples: |a step such as ", mistake(typed))[1])
    assert offered
    assert sum(line.number > 0 for line in script("\n".join(offered)).lines) == len(offered)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("typed", "ending"),
    [
        ("let n1 = leader", "choose another name"),
        ("raft: produce orders k v", "shut down"),
        ("heal n9", "c6, c7"),
        ("wait -3 for 300ms", "expected a non-negative duration such as 200ms, not -3"),
        ("traffic 25", 'write "set traffic=25" before the first step'),
        ("capacity=100", 'write "set capacity=100" before the first step'),
        ("disk n1 slow", 'Example: "disk n2 slow 50ms"'),
        ("at 2s disk n1 slow", 'Example: "disk n2 slow 50ms"'),
        ("drift n1 5%", 'Example: "drift n2 +500ppm"'),
        ("snapshot n1", 'expected a step such as "kill leader" or "wait 2s"'),
        ("load low", 'expected a number. Example: "load 3"'),
        ("put x 1 --quorum 2", "valid flags: --n, --w, --r"),
        ("kill n1 for ever", '"for" requires a duration, as in "for 2s"'),
        ("limit n1 -> n2 10Mbps", 'Example: "limit n1 -> n2 10kB/s queue 64kB"'),
        ("heal\nset traffic=5", 'To change the traffic during the run, use a step such as "load 3".'),
        ("set services=raft\nheal", """written ["raft"]), not 'raft'"""),
    ],
)
def test_an_error_ends_with_relevant_advice_or_none(typed, ending):
    assert mistake(typed).endswith(ending)


def test_play_adds_the_random_faults_that_run_does(monkeypatch):
    shown, expected = [], script(OUTAGE).with_profile("leaders")
    monkeypatch.setattr("playground.cli.handlers.screen._needs_terminal", lambda instead: None)
    monkeypatch.setattr("tui.app.play", lambda spec, seed, speed, scenario, *_, **__: shown.append(scenario) or 0)
    assert playground("play", "my.chaos", "--profile", "leaders").code == 0
    assert shown == [expected]


@pytest.mark.slow
def test_a_sweep_begins_with_the_given_seed():
    script("wait 1ms")
    ran = playground("sweep", "my.chaos", "--seed", 7, "--seeds", 1, "--jobs", 1, "--json")
    assert [run["seed"] for run in json.loads(ran.out)["runs"]] == [7]


def test_one_run_names_several_mistakes():
    Path("my.chaos").write_text("kil n1\nheal\nexpect duplicated(broker) == 0\n", "utf-8")
    first, second = playground("run", "my.chaos").err.splitlines()
    assert first.endswith("did you mean: kill n1")
    assert 'line 3, column 8: unknown function "duplicated". Examples: "expect doubled(orders)' in second


@pytest.mark.slow
def test_a_service_in_the_place_of_a_group_gets_the_form_of_the_question():
    (claim,) = played(script("wait 1ms\nexpect lag(broker) == 0 or not up(n1)")).script.claims
    assert claim.detail.endswith("usage: lag(GROUP[, TOPIC/N])")


@pytest.mark.slow
def test_a_command_waits_for_its_leader_and_a_request_for_its_answer():
    run = played(script("at 0s kill leader\nkill leader\nraft: put x 1\nraft: get x\nexpect answer() == 1\nwait 1ms"))
    first, second = run.result().leaders[:2]
    assert [each.text for each in run.recording.interventions[:2]] == [f"kill {first.node}", f"kill {second.node}"]
    assert [claim.held for claim in run.script.checked_claims()] == [True]


@pytest.mark.slow
def test_health_follows_the_faults():
    text = "expect health() == ok\nkill n1\nexpect health(raft) == degraded\nkill all\nexpect raft available\nwait 1ms"
    claims = played(script(text)).script.claims
    assert [claim.held for claim in claims] == [True, True, False]
    assert 'try: wait until health(raft) != "down" within 5s' in claims[-1].detail


@pytest.mark.slow
def test_a_new_node_gets_keys_and_partitions_and_bridges_no_partition():
    run = played(script("partition n1\nadd node\nexpect not linked(n6, n1)\nheal\nwait until keys(n6) > 0 within 5s"))
    assert [claim.held for claim in run.script.claims] == [True, True]
    assert sum("reassign" in each.text and "n6" in each.text for each in run.recording.interventions) == 3


@pytest.mark.slow
def test_shrinking_keeps_the_lines_that_an_expectation_needs_to_fail(capsys):
    found = script('set services=["raft"]\nwait 400ms\nkill n1\nlet a = n2\nkill a\nwait 1ms\nexpect up(a)')
    assert shrink_run(found, "", 600, None) == 0
    assert steps(script(capsys.readouterr().out, "small.toml")) == [each for each in steps(found) if each != "kill n1"]


@pytest.mark.parametrize("question", ["Is data lost?", "领导者宕机会丢数据吗？", "هل تضيع البيانات؟"])
def test_a_question_in_the_first_line_is_the_title_in_any_script(question):
    assert script(f"# {question}\nwait 100ms").title == question
