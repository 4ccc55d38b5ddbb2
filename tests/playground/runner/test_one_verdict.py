"""The same faults get one verdict, whoever gives them, and a weakness excuses only the harm that it explains."""

import pytest
from helpers.scripted import broken, script_run, unexplained
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.broker.log.partition_log import PartitionLog
from playground.checks.findings import Excuse, Findings
from playground.checks.verdict import MAX_FINDINGS
from playground.cli.handlers.shrink import shrinker_of
from playground.debugger.event_report import story_of
from playground.debugger.sharing.sharing import as_scenario
from playground.debugger.violations import fatal_moment
from playground.experiments.shrinking import attempt
from playground.io.errors import NothingFails
from playground.language import parse
from playground.record.run_record import LIVENESS, STEPS
from playground.runner.run import Run, played
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited
from playground.system_api.checking import erases_disks
from playground.systems.broker.checks import final_read
from playground.systems.ring.checks.acknowledged import Findings as Fates

BROKERS = 'set services=["broker"]; set nodes=3; set broker.controllers=3'
BLACKOUT = f"{BROKERS}; at 2s power-loss n1 n2 n3; wait 100ms"
RANDOM = 'title = "Random faults"\nuse = "side-by-side"\n[chaos]\nduration = "3s"\n'


def verdicts(result, *left_out):
    return {check.name: (check.verdict, check.holds) for check in result.checks if check.name not in (STEPS, *left_out)}


def check_of(result, name):
    return next(check for check in result.checks if check.name == name)


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 6)))
@pytest.mark.parametrize(("service", "profile"), [("broker", "recovery"), ("ring", "outages"), ("raft", "disks")])
def test_a_random_run_and_its_commands_have_one_verdict(service, profile, seed):
    scenario = edited(read_file(RANDOM, "random.toml"), [f'services=["{service}"]']).with_profile(profile)
    random = Run.of(scenario, seed).play()
    result, commands, settle = random.result(), random.recording_before_settling, scenario.expect.settle
    assert unexplained(result) == []

    scripted = played(read_file(as_scenario(commands, "The same faults", settle), "same.toml")).result()
    assert (verdicts(scripted), scripted.by_design) == (verdicts(result), result.by_design)
    # A recording has the commands of the final healing, and so no settle phase of its own.
    assert verdicts(played(random.recording).result(), LIVENESS) == verdicts(result, LIVENESS)
    tried = attempt.play(attempt.Trial(commands, settle))
    not_passed = tuple(check.name for check in result.checks if check.verdict != "pass")
    assert (tried.not_passed, sorted(tried.by_design)) == (not_passed, sorted(result.excused))


@pytest.mark.slow
def test_a_blackout_loses_unsynced_records_by_design_and_the_advice_prevents_it():
    result = script_run(BLACKOUT).play().result()
    (finding,) = result.by_design
    assert (unexplained(result), finding.unaccepted) == ([], ["lost-write"])
    assert "lost power at 2.000 s" in finding.first_cause
    assert broken(script_run(f"set {finding.prevention}; {BLACKOUT}").play().result()) == []


@pytest.mark.slow
def test_a_strict_scenario_fails_and_shows_the_power_loss():
    scenario = script_run(BLACKOUT).scenario
    run = played(replace(scenario, spec=replace(scenario.spec, script_rules=False)))
    result = run.result()
    assert result.outcome == "fail"
    assert "unclean" not in check_of(result, "lost-write").detail
    heading, *events = story_of(run, result)
    assert "2.000 s" in heading
    assert any("power-loss" in event for event in events)


@pytest.mark.slow
def test_one_record_that_no_power_loss_took_fails_the_run_and_every_tool_finds_it(monkeypatch):
    """The planted bug: a record that is written long after the blackout is missing in the end."""
    read = final_read._log
    monkeypatch.setattr(final_read, "_log", lambda *given: [each for each in read(*given) if each[1] != "late"])
    run = script_run(f"{BLACKOUT}; restart n1 n2 n3; wait 2s; produce orders k late; wait 500ms").play()
    lost = check_of(run.result(), "lost-write")
    assert "lost-write" in unexplained(run.result())
    assert lost.total > MAX_FINDINGS
    assert "the record late" in lost.findings[0].sentence
    assert shrinker_of(run.scenario).violation.findings == lost.findings
    assert fatal_moment(run.scenario)[1].findings == lost.findings


@pytest.mark.slow
def test_a_power_loss_does_not_excuse_a_record_that_should_have_been_synced(monkeypatch):
    append = PartitionLog.append
    monkeypatch.setattr(PartitionLog, "append", lambda log, batch, sync: append(log, batch, False))
    result = script_run(f"set broker.flush_messages=1; {BLACKOUT}").play().result()
    assert "lost-write" in unexplained(result)


@pytest.mark.slow
def test_a_wrong_clock_does_not_excuse_a_write_that_no_other_has_beaten(monkeypatch):
    monkeypatch.setattr(Fates, "is_lost", lambda fates, written: written.key == "gone")
    steps = 'set services=["ring"]; set ring.conflicts=last_write_wins; skew n1 +1s; put gone 1; wait 100ms'
    assert "acknowledged-writes" in unexplained(script_run(steps).play().result())


@pytest.mark.slow
def test_an_accepted_loss_is_shrunk_only_by_its_name():
    scenario = script_run(f"set expect.may_fail=lost-write; {BLACKOUT}").scenario
    with pytest.raises(NothingFails, match="lost-write"):
        shrinker_of(scenario)
    assert shrinker_of(scenario, "lost-write").violation.name == "lost-write"


def test_excused_findings_never_crowd_out_another():
    findings = Findings()
    for excuse in [*[Excuse("weakness", "cause", ())] * MAX_FINDINGS, None]:
        findings.add("check", "a violation", excuse=excuse)
    assert [finding.weakness for finding in findings.result("check", "").findings] == [
        "",
        *["weakness"] * (MAX_FINDINGS - 1),
    ]


@pytest.mark.parametrize(
    ("commands", "erases"),
    [
        ("disk n1 lie; power-loss n1 n2", True),
        ("disk n1 lie; power-loss n2", False),
        ("power-loss n1; disk n1 lie", False),
        ("disk n1 wipe", True),
    ],
)
def test_only_its_own_power_loss_erases_a_lying_disk(commands, erases):
    assert erases_disks([parse(command) for command in commands.split("; ")]) is erases


@pytest.mark.slow
def test_a_generation_whose_record_a_blackout_took_may_be_given_out_again():
    """Only n1 has the offsets topic. Afterwards c4 founds the group anew."""
    run = script_run(
        'set services=["broker"]; set nodes=1; at 1s group g add c3 orders; wait 250ms; '
        "power-loss n1; kill c3; restart n1; group g add c4 orders; wait 1s"
    )
    # The seed decides how much the disk keeps.
    results = (Run.of(run.scenario, seed).play().result() for seed in range(1, 20))
    result = next(result for result in results if "one-owner-a-generation" in broken(result))
    assert unexplained(result) == []
