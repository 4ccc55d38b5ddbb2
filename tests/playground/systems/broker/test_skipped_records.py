"""A run fails if a group skips acknowledged records, unless the group chose that or the script accepts it."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.releases import playground
from msgspec.structs import replace

from playground.checks import CheckResult
from playground.record import RunRecord
from playground.runner.expectations import with_waived_checks
from playground.runner.run import played
from playground.scripts.files.scenario import Scenario, load, read_file
from playground.systems.broker.state.deliveries import SkipKind

CHECK = "skipped-record"
BROKER = 'set services=["broker"]; set nodes=3; set partitions=1; set consumers=1'
SHORT_RETENTION = "set retention.bytes=200; set segment.bytes=100; set broker.log_retention_check_interval=200ms"
LATEST = "set auto.offset.reset=latest"
ABSENCE = "wait 1s; kill c1 for 2s; wait 500ms"
OVERTAKEN = f"{SHORT_RETENTION}; {ABSENCE}"

pytestmark = pytest.mark.slow


def text_of(lines: str) -> str:
    return f"{BROKER}; {lines}".replace("; ", "\n") + "\n"


def scenario_of(lines: str) -> Scenario:
    return read_file(text_of(lines), "test.chaos")


def check_in(result: RunRecord) -> CheckResult:
    return next(check for check in result.checks if check.name == CHECK)


@pytest.mark.parametrize(
    ("lines", "kind"),
    [
        (OVERTAKEN, SkipKind.DELETED),
        ("wait 1s; kill c1; wait 1s; delete records orders/0 30; wait 200ms; restart c1", SkipKind.DELETED),
        (f"{LATEST}; set broker.offsets_retention=500ms; wait 1s; shut down c1 for 3s; wait 500ms", SkipKind.RESET),
        (f"{LATEST}; set enable.auto.commit=false; {ABSENCE}", SkipKind.RESET),
    ],
    ids=["retention", "deleted records", "expired offsets", "no commit"],
)
def test_every_record_that_a_group_misses_without_choosing_to_fails_the_run(lines, kind):
    result = played(scenario_of(lines)).result()
    check = check_in(result)
    assert [failed.name for failed in result.checks if failed.verdict != "pass"] == [CHECK]
    assert check.total == sum(finding.records for finding in check.findings) == result.figures["broker"].never_read
    assert {(finding.group, finding.topic, finding.weakness) for finding in check.findings} == {
        ("billing", "orders", kind)
    }


@pytest.mark.parametrize(
    "lines",
    [
        f"{SHORT_RETENTION}; wait 2s; expect log-start(orders/0) > 0",
        f"{LATEST}; set consumers=0; wait 1s; add consumer; wait 1s",
        f"{SHORT_RETENTION}; set consumers=0; wait 2s; add consumer; wait 1s",
        "set process_time=200ms; wait 2s; seek orders/0 30 on c1; wait 1s; expect never-read() > 0",
        f"set cleanup.policy=compact; set segment.bytes=100; {ABSENCE}",
    ],
    ids=["deleted after reading", "starts at the end", "starts after a deletion", "seeks", "compaction"],
)
def test_a_group_that_reads_all_that_it_wants_has_skipped_nothing(lines):
    result = played(scenario_of(lines)).result()
    assert (result.verdict, check_in(result).holds) == ("pass", True)


@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        ("expect broken(skipped-record)", "pass"),
        ("expect never-read() > 0", "pass"),
        ("expect never-read(billing) <= 1000", "pass"),
        ("expect lost-writes() <= 1000", "fail"),
    ],
)
def test_an_expectation_accepts_the_skips_only_if_it_is_about_them(line, verdict):
    check = check_in(played(scenario_of(f"{OVERTAKEN}; {line}")).result())
    assert (check.holds, check.verdict) == (False, verdict)


def test_a_limit_that_held_before_the_skips_does_not_accept_more():
    lines = f"{SHORT_RETENTION}; wait 1s; expect never-read(billing) <= 1; {ABSENCE}"
    assert check_in(played(scenario_of(lines)).result()).verdict == "fail"


def test_the_failure_is_in_every_report_and_its_advice_makes_the_script_pass(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("test.chaos").write_text(text_of(OVERTAKEN), "utf-8")
    ran = playground("run", "test.chaos", "--junit", "junit.xml", "--json", "report.json")
    assert ran.code == 1
    cases = ElementTree.parse("junit.xml").iter("testcase")
    (failed,) = (case for case in cases if case.find("failure") is not None)
    assert CHECK in failed.attrib["name"]
    checks = json.loads(Path("report.json").read_text("utf-8"))["checks"]
    assert [check["name"] for check in checks if check["verdict"] == "fail"] == [CHECK]

    advice = f'set expect.may_fail=["{CHECK}"]'
    assert advice in ran.out
    assert played(scenario_of(f"{advice}; {OVERTAKEN}")).result().verdict == "pass"


def test_a_run_without_meters_finds_the_same_skips():
    scenario = scenario_of(OVERTAKEN)
    measured, unmeasured = (played(replace(scenario, is_measured=value)).checks() for value in (True, False))
    assert unmeasured[-1].name == CHECK
    assert unmeasured[-1].findings == measured[-1].findings != ()


def test_random_faults_accept_skips_only_with_a_retention_that_they_have_drawn():
    scenario = load("broker-random-chaos")
    scenario = replace(scenario, chaos=replace(scenario.chaos, profile="rounds"))
    drawn = [with_waived_checks(scenario.drawn_for_seed(seed)) for seed in range(40)]
    has_retention = [
        settings.retention_bytes > 0 or settings.retention_time < scenario.spec.services[0].settings.retention_time
        for settings in (run.spec.services[0].settings for run in drawn)
    ]
    assert {*has_retention} == {True, False}
    assert [CHECK in run.expect.may_fail for run in drawn] == has_retention
