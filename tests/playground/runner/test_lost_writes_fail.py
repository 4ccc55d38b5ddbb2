"""A run that loses acknowledged writes fails, unless its user has accepted the loss."""

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest
import trio
from helpers.releases import playground

from playground import ChecksFailed, open_cluster, run_simulated
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.sharing.as_script import as_file
from playground.io.errors import BadInput
from playground.report.report import report_of
from playground.runner.expectations import expectations_for_replay
from playground.runner.run import played
from playground.scripts.files.scenario import read_file
from playground.system_api.planted_bugs.catalogue import with_bug

BROKER = 'set services=["broker"]\n'
# An isolated leader acknowledges records with acks=1, and truncates them when it rejoins.
ISOLATION = "wait 500ms\nisolate partition-leader(orders/0) for 1.2s\nwait 500ms\n"
THREE_BROKERS = f"{BROKER}set nodes=3\n"
ACKS_1 = f"{THREE_BROKERS}set acks=1\n{ISOLATION}"
RING = 'set services=["ring"]\n'
LOSSES = {
    "acks": (ACKS_1, "lost-write"),
    # With W = 1, the only replica of a write can lose its disk.
    "small quorum": (
        f"{RING}set ring.n=1\nset ring.r=1\nset ring.w=1\nwait 500ms\nkill n1\ndisk n1 wipe\nrestart n1\nwait 200ms\n",
        "acknowledged-writes",
    ),
    # R + W <= N, so no check on quorums applies, but the writes are lost all the same.
    "no overlap": (
        f"{RING}set ring.r=1\nset ring.w=1\nwait 500ms\nkill all\ndisk all wipe\nrestart all\nwait 200ms\n",
        "acknowledged-writes",
    ),
    "raft": (
        'set services=["raft"]\nset nodes=3\nwait 500ms\nkill all\ndisk all wipe\nrestart all\nwait 1s\n',
        "state-machine-safety",
    ),
}


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def result_of(text, path="test.chaos"):
    return played(read_file(text, path)).result()


def failed(result):
    return [check.name for check in result.checks if check.verdict == "fail"]


def command(name, text, *options):
    Path("test.chaos").write_text(text, encoding="utf-8")
    return playground(name, "test.chaos", *options)


@pytest.mark.parametrize("name", ["acks", *(pytest.param(name, marks=pytest.mark.slow) for name in list(LOSSES)[1:])])
def test_a_loss_fails_until_the_suggested_line_is_added(name):
    script, check = LOSSES[name]
    ran = command("run", script)
    assert ran.code == 1, ran.both
    assert f"✗ {check}" in ran.out

    lines = re.findall(r"set expect\.may_fail=.*", ran.out)
    accepted = command("run", "\n".join([*lines, script]))
    assert accepted.code == 0, accepted.both


@pytest.mark.slow
def test_the_suggested_setting_prevents_the_loss():
    script = f"{THREE_BROKERS}set topic.orders.acks=1\n{ISOLATION}"
    (finding,) = result_of(script).by_design
    assert "acks=1" in finding.explanation
    assert command("run", script, "--set", finding.prevention).code == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("step", "passes"),
    [
        ("expect lost-writes() > 0", True),
        ("expect 0 < lost-writes(broker)", True),
        ("expect not lost-writes(orders) == 0", True),
        ("expect lost-writes() <= 1000 and outage() < 1min", True),
        ("expect broken(lost-write)", True),
        ("expect lost-writes() > 0 or outage() < 1min", False),
        ("show lost-writes()", False),
    ],
)
def test_a_step_accepts_the_loss_that_it_requires_or_permits(step, passes):
    assert failed(result_of(f"{ACKS_1}{step}\n")) == ([] if passes else ["lost-write"])


@pytest.mark.slow
@pytest.mark.parametrize("early_step", ["expect lost-writes() == 0", "expect lost-writes() <= 1"])
def test_a_limit_that_held_before_the_loss_does_not_accept_it(early_step):
    assert failed(result_of(f"{THREE_BROKERS}set acks=1\nwait 500ms\n{early_step}\n{ISOLATION}")) == ["lost-write"]


@pytest.mark.slow
def test_a_step_about_one_topic_does_not_accept_the_loss_in_another():
    header = f"{BROKER}set acks=1\nset topic.clicks.traffic=30\n"
    result = result_of(f"{header}{ISOLATION}expect lost-writes(clicks) > 0\n")
    assert all(topic.lost_writes for topic in result.figures["broker"].topics.values())
    assert failed(result) == ["lost-write"]


@pytest.mark.slow
def test_every_command_that_gives_a_verdict_fails_the_loss():
    assert command("sweep", ACKS_1, "--seeds", 1, "--jobs", 1).code == 1
    assert command("run", ACKS_1, "--seeds", 1, "--jobs", 1).code == 1
    assert json.loads(command("run", ACKS_1, "--json", "-").out)["verdict"] == "fail"
    toml = f"title = 't'\nuse = 'side-by-side'\nsteps = '''\n{ISOLATION}'''\n[cluster]\nservices = ['broker']\n"
    assert failed(result_of(f"{toml}broker.client.acks = '1'\n", "test.toml")) == ["lost-write"]


@pytest.mark.slow
@pytest.mark.parametrize("options", [[], ["--use", "side-by-side"], ["--seeds", 1, "--jobs", 1]])
def test_an_option_accepts_the_loss(options):
    ran = command("run", THREE_BROKERS + ISOLATION, "--set", "expect.may_fail=lost-write", "--set", "acks=1", *options)
    assert (ran.code, ran.out[0]) == (0, "!"), ran.both


ACCEPTED = f"{ACKS_1}expect lost-writes() > 0\n"


@pytest.mark.slow
@pytest.mark.parametrize("arguments", [["shrink", "--time", "1s"], ["why", "violation", "--at", "2.2s"]])
def test_a_loss_that_a_step_accepts_is_no_failure_to_investigate(arguments):
    name, *options = arguments
    ran = command(name, ACCEPTED, *options)
    assert (ran.code, "lost-write" in ran.err) == (2, True), ran.both


@pytest.mark.slow
@pytest.mark.parametrize("step", ["expect lost-writes() > 0", "expect lost-writes() <= 1"])
def test_a_replay_has_the_verdict_of_its_script(step):
    run = played(read_file(f"{ACKS_1}{step}\n", "test.chaos"))
    origin = origin_of(run.recording, whole=False, expect=expectations_for_replay(run.scenario))
    assert origin.verdict == run.result().outcome


@pytest.mark.slow
@pytest.mark.parametrize(("script", "verdict"), [(ACCEPTED, "pass"), (f"{RING}wait 1ms\nexpect not up(n1)", "fail")])
def test_the_page_of_a_recording_has_the_verdict_of_its_script(script, verdict):
    command("run", script, "--save", "run.json")
    assert playground("export", "run.json", "--html", "run.html").code == 0
    assert f"verdict {verdict};" in Path("run.html").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(("header", "code", "sign"), [("", 1, "✗"), ("set expect.may_fail=lost-write\n", 0, "!")])
def test_a_comparison_tabulates_the_loss_and_fails_unless_it_is_accepted(header, code, sign):
    ran = command("run", header + THREE_BROKERS + ISOLATION, "--compare", "acks=1,all", "--seeds", 1, "--jobs", 1)
    assert (ran.code, ran.out[0]) == (code, sign), ran.both
    assert re.search(r"lost writes +[1-9]", ran.out)


@pytest.mark.slow
def test_junit_gives_each_configuration_the_verdict_of_a_single_run():
    script = f"compare acks=1,all\n{THREE_BROKERS}{ISOLATION}"
    command("run", script, "--seeds", 1, "--jobs", 1, "--junit", "report.xml")
    failures = [int(suite.get("failures")) for suite in ElementTree.parse("report.xml").iter("testsuite")]
    assert failures == [command("run", script, "--set", f"acks={acks}").code for acks in ("1", "all")] == [1, 0]


@pytest.mark.slow
def test_diff_reports_a_loss_without_a_verdict():
    ran = command("diff", THREE_BROKERS + ISOLATION, "--set", "acks=1", "--seeds", 1, "--jobs", 1)
    assert re.search(r"lost writes +0 +[1-9]", ran.out), ran.both
    assert "may_fail" not in ran.out
    assert "✗" not in ran.out


@pytest.mark.slow
def test_an_accepted_check_may_belong_to_a_service_that_a_setting_removes():
    script = "set expect.may_fail=lost-write\nwait 200ms\n"
    assert command("run", script, "--set", 'services=["raft"]').code == 0
    assert command("run", script, "--compare", "ring.r=1,2", "--seeds", 1, "--jobs", 1).code == 0


@pytest.mark.parametrize("value", ["lost-writes", "3", '["lost-write", 3]'])
def test_an_invalid_list_of_accepted_checks_is_rejected(value):
    with pytest.raises(BadInput, match=r"test\.chaos"):
        result_of(f"{BROKER}set expect.may_fail={value}\nwait 1s\n")


@pytest.mark.slow
def test_a_program_fails_the_loss_until_it_passes_the_suggested_argument():
    async def lose(**accepted):
        async with open_cluster("side-by-side", services=["broker"], acks=1, checks=True, **accepted) as cluster:
            await cluster.do(ISOLATION)
            await trio.sleep(0.1)

    with pytest.raises(ChecksFailed, match=re.escape('may_fail=["lost-write"]')):
        run_simulated(lose)
    run_simulated(lambda: lose(may_fail=["lost-write"]))


@pytest.mark.slow
@pytest.mark.parametrize("acks", ["1", "all"])
def test_a_saved_session_accepts_only_a_loss_that_it_has(acks):
    script = f"{THREE_BROKERS}set acks={acks}\n{ISOLATION}"
    recording = played(read_file(script, "test.chaos")).recording_before_settling
    for path in ("saved.chaos", "saved.toml"):
        saved = read_file(as_file(recording, path), path)
        assert saved.expect.may_fail == (("lost-write",) if acks == "1" else ()), path
        assert played(saved).result().outcome == "pass", path


# ---------------------------------------------------------------- a weakness covers only its own topic

UNCLEAN_ELECTION_IN_PAYMENTS = f"""{BROKER}
set topic.payments.partitions=1
set topic.payments.replicas=2
set topic.payments.min_isr=1
set topic.payments.acks=all
set topic.payments.traffic=10
set topic.clicks.traffic=30
wait 1s
let old = leader(payments/0)
let behind = follower(payments/0)
kill behind
wait 2s
kill old
restart behind
wait 2s
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    [
        "set topic.clicks.acks=1",
        "set topic.clicks.unclean=true",
        "set acks=1",
        "set broker.unclean_leader_election_enable=true\nset topic.payments.unclean=false",
    ],
)
def test_the_weakness_of_other_topics_does_not_excuse_a_loss(settings):
    with with_bug("unclean-election"):
        result = result_of(f"{settings}\n{UNCLEAN_ELECTION_IN_PAYMENTS}expect lost-writes() > 0\n")
    assert {"lost-write", "equal-replicas", "lemmas"} <= set(failed(result))
    (lost,) = (check for check in result.checks if check.name == "lost-write")
    assert "payments/0" in lost.findings[0].sentence


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "step"), [("set topic.payments.unclean=true", ""), ("", "topic alter payments --unclean true")]
)
def test_the_weakness_of_the_topic_itself_explains_its_loss(setting, step):
    script = UNCLEAN_ELECTION_IN_PAYMENTS.replace("wait 1s", f"wait 1s\n{step}")
    assert failed(result_of(f"{setting}\n{script}expect lost-writes(payments) > 0\n")) == []


# ---------------------------------------------------------------- a pass with lasting damage


@pytest.mark.slow
@pytest.mark.parametrize(("steps", "sign"), [("kill n1 n2\nwait 2s", "!"), ("kill n1 n2 for 1s\nwait 2s", "✓")])
def test_the_first_line_and_the_verdict_have_the_same_sign(steps, sign):
    ran = command("run", f'set services=["raft"]\nset nodes=3\nwait 1s\n{steps}\n', "--html", "page.html")
    assert ran.code == 0
    lines = ran.out.splitlines()
    (verdict,) = (line for line in lines if "checks pass" in line)
    assert lines[0][0] == verdict.strip()[0] == sign
    assert re.search(f"<h1[^>]*>{sign}", Path("page.html").read_text("utf-8"))


@pytest.mark.slow
def test_no_report_claims_that_all_is_well_beside_skipped_records():
    steps = "wait 1s\ntopic alter orders --retention 200ms --segment-time 100ms\npause consumers\nwait 3s\n"
    header = f"{BROKER}set broker.log_retention_check_interval=100ms\nset expect.may_fail=skipped-record\n"
    run = played(read_file(f"{header}{steps}resume consumers\nwait 3s\n", "test.chaos"))
    report = report_of(run.with_overview(run.result()))
    assert report.result.figures["broker"].never_read
    assert report.sign == "degraded"
    assert "No guarantee" not in " ".join(report.headline)
