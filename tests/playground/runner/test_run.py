"""The verdict on a run follows from its events, and every planted bug is found."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import msgspec
import pytest
from rich.console import Console

from algorithms import kv
from algorithms.machine import Append, Effect, Event, Ok
from algorithms.raft.machine import RaftMachine
from algorithms.raft.settings import RaftSettings
from nodes.world import MachineFailed
from playground.checks.verdict import CheckResult
from playground.cluster.digest import Digest
from playground.cluster.session import replay
from playground.io.errors import BadInput
from playground.record.run_record import RunRecord
from playground.report.document import print_report
from playground.report.json_report import as_json
from playground.runner.evidence import run_scenario as run
from playground.runner.expectations import check_names, expected
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, load, read_scenario

SECOND = 1_000_000


def scenario(steps: str, rest: str = "") -> Scenario:
    """A scenario with five servers, one client and these `steps`."""
    return read_scenario(f'title = "T"\nsteps = """\n{steps}\n"""\n{rest}', "t", "t.toml")


def verdict(result: RunRecord, name: str) -> str:
    return next(check.verdict for check in result.checks if check.name == name)


def detail(result: RunRecord, name: str) -> str:
    return next(check.detail for check in result.checks if check.name == name)


CALM = scenario("wait until leader(raft) within 2s\nput x 1\nwait 500ms\nexpect value(x) == 1")
BUSY = scenario(
    "wait 2s\nkill leader(raft)\nwait 2s\nrestart all",
    '[workload]\nrate = 40\nkeys = 2\nuntil = "5s"\n[cluster]\nclients = 3',
)


# ---------------------------------------------------------------- what passes


def test_a_calm_run_passes_every_check() -> None:
    result = run(CALM)
    assert result.verdict == "pass"
    assert tuple(check.name for check in result.checks) == check_names(CALM.spec)
    assert {check.verdict for check in result.checks} == {"pass"}


@pytest.mark.parametrize("service", ["raft", "paxos"])
def test_the_report_lists_a_leader_that_is_alone(service: str) -> None:
    alone = f'[cluster]\nnodes = 1\nclients = 1\nservices = ["{service}"]'
    result = run(scenario(f"wait until leader({service}) within 2s\nwait 1s", alone))
    if service == "raft":
        assert [(led.node, led.term) for led in result.leaders] == [("n1", 1)]
        assert (result.stats.leaders, result.stats.highest_term) == (1, 1)
    else:
        assert result.sections[0].lines[0].startswith("leaders: n1 (ballot 1.n1")


@pytest.mark.parametrize("service", ["raft", "paxos"])
def test_the_report_says_why_there_is_no_leader(service: str) -> None:
    three = f'[cluster]\nnodes = 3\nclients = 1\nservices = ["{service}"]'
    result = run(scenario(f"wait until leader({service}) within 2s\nkill n1 n3\nwait 3s", three))
    told = "\n".join(result.sections[0].lines)
    assert re.search(r"there was no leader from \d\.\d{3} s to \d\.\d{3} s", told)
    assert "n1 is down and n3 is down, but an election needs 2 of the voters (n1, n2, n3)" in told


@pytest.fixture(scope="module")
def busy_run() -> Run:
    return Run(BUSY, 4).play()


@pytest.fixture(scope="module")
def busy_result(busy_run: Run) -> RunRecord:
    return busy_run.result()


@pytest.mark.slow
def test_the_same_seed_gives_the_same_result_and_another_one_another(busy_result: RunRecord) -> None:
    assert busy_result == run(BUSY, 4)
    assert busy_result.digest != run(BUSY, 5).digest


@pytest.mark.slow
def test_looking_while_it_goes_on_changes_nothing(busy_result: RunRecord) -> None:
    """A progress bar reads the state at arbitrary times."""
    watched = Run(BUSY, 4)
    for _ in watched.go_on():
        watched.result()
        watched.session.world.in_flight()
    assert watched.result() == busy_result


@pytest.mark.slow
def test_the_recording_of_a_run_replays_to_its_digest(busy_run: Run) -> None:
    digest = Digest()
    again = replay(busy_run.recording, observers=(digest.observe,))
    assert digest.hexdigest() == busy_run.result().digest
    assert again.interventions == busy_run.session.interventions


@pytest.mark.slow
def test_a_fault_schedule_replays_to_its_digest() -> None:
    schedule = load("raft-random-chaos")
    assert schedule.chaos is not None
    short = msgspec.structs.replace(schedule, chaos=msgspec.structs.replace(schedule.chaos, duration=8 * SECOND))
    running, digest = Run(short, 11), Digest()
    for _ in running.go_on():
        pass
    assert len(running.recording.interventions) > 20
    replay(running.recording, observers=(digest.observe,))
    assert digest.hexdigest() == running.result().digest


def test_the_settle_phase_heals_what_the_steps_have_broken() -> None:
    broken = scenario(
        "wait until leader(raft) within 2s\nkill n1 n2\ncut n3 -- n4\n"
        "disk n5 slow 500ms\nskew n3 +2s\nslow n4 -> n5 1s\nwait 3s"
    )
    result = run(broken)
    assert (result.verdict, detail(result, "liveness").split(" was ")[0]) == ("pass", "a fresh write")


# ---------------------------------------------------------------- what fails


def test_an_expectation_that_is_not_true_fails_with_its_line() -> None:
    result = run(scenario("wait 1s\nexpect value(x) == 5"))
    assert result.verdict == "fail"
    assert verdict(result, "steps") == "fail"
    assert "t.toml, line 4: expect value(x) == 5" in detail(result, "steps")


@pytest.mark.parametrize("settings", [RaftSettings(max_in_flight=0)])
def test_a_cluster_that_makes_no_progress_fails(settings: RaftSettings) -> None:
    """A leader that can send nothing commits nothing, even if the settings are otherwise valid."""
    service = msgspec.structs.replace(CALM.spec.services[0], settings=settings)
    result = run(msgspec.structs.replace(CALM, spec=msgspec.structs.replace(CALM.spec, services=(service,))))
    assert verdict(result, "liveness") == "fail"
    assert "after all faults were cleared, no client request has succeeded, although n" in detail(result, "liveness")


def test_a_cluster_without_a_leader_fails() -> None:
    timid = RaftSettings(election_timeout_shortest=3_600 * SECOND, election_timeout_longest=3_600 * SECOND)
    service = msgspec.structs.replace(CALM.spec.services[0], settings=timid)
    result = run(msgspec.structs.replace(CALM, spec=msgspec.structs.replace(CALM.spec, services=(service,))))
    # Its timeout gains it the five minutes of overtime, and no more.
    assert detail(result, "liveness") == "305s after all faults were cleared, there is no leader"


def plant(monkeypatch: pytest.MonkeyPatch, machine: type[RaftMachine]) -> None:
    """Replace the servers' machine by this one."""
    monkeypatch.setattr("playground.systems.raft.system.RaftMachine", machine)


class Forgetful(RaftMachine):
    """A server that requests every effect except writing its log."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        return [each for each in super().handle(event, now) if not isinstance(each, Append)]


def test_a_server_that_does_not_write_its_log_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    plant(monkeypatch, Forgetful)
    result = run(CALM)
    assert result.verdict == "fail"
    assert verdict(result, "committed-is-durable") == "fail"


@pytest.mark.slow
def test_a_server_whose_store_has_gone_astray_is_found() -> None:
    running = Run(BUSY, 1)
    for number, _ in enumerate(running.go_on()):
        machine = running.session.world.machine("n2", "raft")
        if number == 10 and isinstance(machine, RaftMachine):
            machine.state.store.apply(kv.Put("astray", 1))
    result = running.result()
    assert verdict(result, "same-store") == "fail"
    assert 'for the key "astray": n1 has nothing, but n2 has 1' in detail(result, "same-store")
    assert {verdict(result, name) for name in check_names(CALM.spec)[:5]} == {"pass"}


class Brittle(RaftMachine):
    """A server whose bug appears after a second."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if now > SECOND:
            raise RuntimeError("planted")
        return super().handle(event, now)


def test_a_machine_that_breaks_names_seed_and_time(monkeypatch: pytest.MonkeyPatch) -> None:
    plant(monkeypatch, Brittle)
    with pytest.raises(MachineFailed, match=r"(?s)failed at 1\.\d+ s \(seed 9\).*RuntimeError: planted"):
        run(BUSY, 9)


# ---------------------------------------------------------------- weaknesses shown on purpose

PASSED, FAILED, UNDECIDED = (CheckResult("x", verdict, "why") for verdict in ("pass", "fail", "unknown"))


@pytest.mark.parametrize(
    ("found", "fails", "may_fail", "verdict", "sentence"),
    [
        (PASSED, (), (), "pass", "why"),
        (FAILED, (), (), "fail", "why"),
        (FAILED, ("x",), (), "pass", "fails, as it must here: why"),
        (PASSED, ("x",), (), "fail", "this scenario must break it, and it held: why"),
        (UNDECIDED, ("x",), (), "fail", "this scenario must break it, and that was not decided: why"),
        (FAILED, (), ("x",), "pass", "fails, as it may here: why"),
        (PASSED, (), ("x",), "pass", "why"),
        (UNDECIDED, (), (), "unknown", "why"),
    ],
)
def test_an_expected_failure_turns_the_verdict_round(
    found: CheckResult, fails: tuple[str, ...], may_fail: tuple[str, ...], verdict: str, sentence: str
) -> None:
    adjusted = expected(found, fails, may_fail)
    assert (adjusted.verdict, adjusted.detail) == (verdict, sentence)
    assert adjusted.held == {PASSED: True, FAILED: False, UNDECIDED: None}[found]
    assert adjusted.expected == ("fail" if fails else "either" if may_fail else "pass")


def test_the_json_report_says_that_an_expected_failure_did_not_hold(story) -> None:
    report = json.loads(as_json(story("raft-deposed-leader-read"), 1))
    (check,) = (each for each in report["checks"] if each["name"] == "linearizable")
    assert (check["verdict"], check["held"], check["expected"]) == ("pass", False, "fail")
    assert (report["verdict"], report["held"]) == ("pass", False)


def test_a_check_that_does_not_exist_cannot_be_expected_to_fail() -> None:
    odd = scenario("wait 1s", '[expect]\nfails = ["linearisable"]\nbecause = "of me"')
    with pytest.raises(BadInput, match=r't\.toml: unknown check "linearisable"; did you mean "linearizable"\?'):
        Run(odd)


# ---------------------------------------------------------------- reports


def halfway(scenario: Scenario) -> Iterator[RunRecord]:
    running = Run(scenario, 4)
    for number, _ in enumerate(running.go_on()):
        if number == 5:
            yield running.result(interrupted=True)
            return


def test_a_run_that_was_stopped_is_checked_as_far_as_it_went() -> None:
    (result,) = halfway(BUSY)
    assert result.interrupted
    assert verdict(result, "liveness") == "unknown"
    assert result.verdict == "fail"
    assert verdict(result, "linearizable") == "pass"


def test_the_json_report_has_exactly_the_stated_fields() -> None:
    result = run(CALM)
    report = json.loads(as_json(result, 1.25))
    assert list(report) == [
        "scenario",
        "seed",
        "verdict",
        "held",
        "digest",
        "turns",
        "messages",
        "virtual_seconds",
        "wall_seconds",
        "checks",
        "stats",
        "figures",
    ]
    assert (report["scenario"], report["seed"], report["verdict"]) == ("t", 1, "pass")
    assert report["virtual_seconds"] == result.virtual_time / SECOND
    assert report["wall_seconds"] == 1.25
    assert all(list(check) == ["name", "verdict", "detail", "held", "expected"] for check in report["checks"])
    assert report["stats"]["operations_ok"] == 2


def printed(
    result: RunRecord, width: int = 100, terminal: bool = False, verbose: bool = False, wall_seconds: float = 0.5
) -> str:
    console = Console(width=width, force_terminal=terminal, color_system=None)
    with console.capture() as capture:
        print_report(result, wall_seconds, console, verbose)
    return capture.get()


@pytest.mark.slow
def test_the_report_tells_the_verdict_the_leaders_and_how_to_do_it_again() -> None:
    result = run(msgspec.structs.replace(BUSY, typed="t.toml"), 4)
    text = printed(result)
    assert text.startswith("✓ t: T\n")
    for led in result.leaders:
        assert f"{led.node} (term {led.term}, " in text
    assert f"digest {result.digest}" in text
    assert text.endswith("repeat: playground run t.toml --seed 4\n")


def test_the_checks_that_pass_are_only_counted() -> None:
    result = run(CALM)
    assert printed(result).split("\n")[1].startswith(f"  All {len(result.checks)} checks passed (")
    assert "log-matching" not in printed(result)
    assert "log-matching" in printed(result, verbose=True)


def test_what_fails_speaks_for_itself_among_what_holds() -> None:
    result = run(CALM)
    broken = [
        msgspec.structs.replace(each, verdict="fail", detail="n1 forgot k") if each.name == "log-matching" else each
        for each in result.checks
    ]
    text = printed(msgspec.structs.replace(result, checks=tuple(broken)))
    assert f"1 check failed, {len(broken) - 1} passed" in text
    assert "✗ log-matching: this check failed.\n    reason: n1 forgot k\n" in text


@pytest.mark.parametrize(
    ("wall", "words"),
    [
        (0.001, "2,000 times as fast as real time"),
        (1, "2.0 times as fast as real time"),
        (50, "25 times slower than real time"),
    ],
)
def test_a_slow_run_says_how_slow_it_was(wall: float, words: str) -> None:
    result = msgspec.structs.replace(run(CALM), virtual_time=2_000_000)
    assert f"({words})" in printed(result, verbose=True, wall_seconds=wall)


@pytest.mark.slow
@pytest.mark.parametrize("width", [80, 120])
def test_a_report_fits_its_terminal_and_cuts_no_heading(story, width: int) -> None:
    text = printed(story("one-cut-five-reactions"), width, terminal=True)
    assert max(map(len, text.split("\n"))) <= width
    assert "…" not in text
    assert re.search(r"ring\W+raft\W+paxos\W+broker\W+keeper", text)
    assert "inter-server kB" in text


@pytest.mark.slow
def test_a_piped_report_keeps_its_sentences_on_their_lines(busy_result: RunRecord) -> None:
    """This way grep finds them."""
    assert any(line.startswith("  clients: ") and "outage" in line for line in printed(busy_result, 80).split("\n"))


@pytest.mark.slow
def test_the_numbers_of_a_report_are_those_of_the_run(busy_run: Run) -> None:
    stats, done = busy_run.result().stats, busy_run.operations
    outcomes = [each.outcome for each in done]
    assert stats.operations_ok == outcomes.count("ok") + outcomes.count("refused")
    assert stats.operations_unknown + stats.operations_under_way == outcomes.count("info")
    assert stats.messages_sent == busy_run.session.world.messages
    assert stats.leaders == len(busy_run.result().leaders) == stats.highest_term


def test_the_answer_to_a_fresh_write_is_ok() -> None:
    """The check of liveness depends on this."""
    running = Run(CALM)
    for _ in running.go_on():
        pass
    done = running.session.do("get settled")
    running.session.run_until(running.session.world.now + SECOND)
    assert done.request_id is not None
    outcome = running.session.outcome(done.request_id)
    assert isinstance(outcome, Ok)
    assert outcome.value is not None
