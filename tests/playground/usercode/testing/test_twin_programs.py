"""Without flags, `playground test` tells a correct program from a twin with one bug, and says what it compared."""

import json
import shutil
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking
from helpers.tiers import cases

from playground.cli.main import _main
from playground.runner.run import Run
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.search import Examination


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    """Return a function that runs `playground test`, and returns its exit code, its report and its JSON."""
    shutil.copytree(Path(__file__).parent / "twins", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    skip_shrinking(monkeypatch)
    monkeypatch.setattr(Examination, "_look_without_faults", lambda self: None)

    def run(*arguments):
        code = _main(["test", "--jobs", "1", "--json", "facts.json", *arguments])
        return code, capsys.readouterr().out, json.loads(Path("facts.json").read_text())

    return run


def failed_checks(facts):
    return [failure["check"] for failure in facts["failures"]]


# ---------------------------------------------------------------- a lost response

CLIENT = ("--client", "register_client.py")


@pytest.mark.slow
def test_a_retry_that_is_applied_twice_is_found_and_the_saved_run_fails_too(command):
    code, _, facts = command("register.py volatile", *CLIENT, "--seeds", "20")
    assert (code, failed_checks(facts)) == (1, ["linearizable"])
    assert _main(["run", facts["failures"][0]["saved"]]) == 1


@pytest.mark.parametrize("seeds", cases(slow=[4], long=[40]))
def test_a_server_that_recognizes_retries_passes(command, seeds):
    assert command("register.py durable", *CLIENT, "--seeds", str(seeds))[0] == 0


@pytest.mark.slow
def test_only_every_fourth_seed_differs_from_the_profile_peers():
    scenario = prepare(Options(programs=("register.py durable",), client=CLIENT[1]), "programs").scenario

    def faults(profile, seed):
        return Run.of(scenario.with_profile(profile), seed).play().result().faults

    assert [faults(None, seed) == faults("peers", seed) for seed in (3, 4)] == [True, False]


# ---------------------------------------------------------------- rows in a database


@pytest.mark.slow
def test_a_commit_that_is_not_synced_is_found():
    scenario = prepare(Options(programs=("orders.py", "ledger.py NORMAL")), "programs").scenario
    checks = (check for seed in range(1, 31) for check in Run.of(scenario, seed).play().result().checks)
    failed = next(check for check in checks if check.verdict != "pass")
    assert failed.name == "durable-output"
    assert "PRAGMA synchronous" in failed.findings[0].cause


@pytest.mark.parametrize("seeds", cases(slow=[3], long=[40]))
def test_a_synced_commit_passes_and_the_pass_is_limited_to_ids(command, seeds):
    code, report, facts = command("orders.py", "ledger.py FULL", "--seeds", str(seeds))
    assert (code, facts["checked"]) == (0, ["at-least-once", "durable-output"])
    headline = next(line for line in report.splitlines() if line.startswith("✓"))
    assert "only ids" in headline
    [choice] = [choice for choice in facts["choices"] if choice["topic"] == "only-ids"]
    assert choice["narrows"]
    assert choice["flag"] in report


# ---------------------------------------------------------------- a sender that keeps running

SENDER = """
import itertools, time, redis
r = redis.Redis()
for number in itertools.count(1):
    job = f"job-{{number}}"
    {}
    time.sleep(1)
"""
WORKER = """
import sqlite3, time, redis
r = redis.Redis(decode_responses=True)
db = sqlite3.connect("db")
db.execute("CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY)")
while True:
    {}
"""
PUSH = "r.lpush('jobs', job)"
QUEUED = "print('queued', job)"
POP = "job = r.brpop('jobs')[1]"
DONE = "print('shipped', job)"
SUBSCRIBE = "s = r.pubsub(); s.subscribe('jobs'); [print('shipped', m['data']) for m in s.listen() if m['data'] != 1]"
JOBS = {
    "prompt worker": (f"{PUSH}; {QUEUED}", f"{POP}; {DONE}", True),
    "worker with a backlog": (f"{PUSH}; {QUEUED}", f"{POP}; time.sleep(1.3); {DONE}", True),
    "two lines for each job": (f"{PUSH}; {QUEUED}", f"{POP}; print('got', job); {DONE}", True),
    "line before the request": (f"{QUEUED}; {PUSH}", f"{POP}; {DONE}", False),
    "filter": (f"{PUSH}; {QUEUED}", f"{POP}; job.endswith('3') or {DONE}", False),
    "errors": (f"{PUSH}; {QUEUED}", f"{POP}; print('failed', job)", False),
    "pub/sub": (f"time.sleep(0.1); r.publish('jobs', job); {QUEUED}", SUBSCRIBE, False),
}


def write_programs(sender, worker):
    Path("sender.py").write_text(SENDER.format(sender))
    Path("worker.py").write_text(WORKER.format(worker))
    return "sender.py", "worker.py"


@pytest.mark.slow
@pytest.mark.parametrize(("sender", "worker", "is_tracked"), JOBS.values(), ids=JOBS)
def test_jobs_are_tracked_only_if_the_sender_acknowledges_them_and_all_are_completed(sender, worker, is_tracked):
    plan = prepare(Options(programs=write_programs(sender, worker)), "programs").plan
    assert ("at-least-once" in plan.checks) == is_tracked
    assert ("shipped" in plan.setup.promises.get("processed", "")) == is_tracked
    assert not plan.evidence.doubts


@pytest.mark.slow
def test_row_numbers_are_not_mistaken_for_job_ids():
    sender = "r.lpush('jobs', number); print('queued', number)"
    worker = f"{POP}; db.execute('INSERT INTO t DEFAULT VALUES'); db.commit(); {DONE}"
    plan = prepare(Options(programs=write_programs(sender, worker)), "programs").plan
    assert ("at-least-once" in plan.checks, "durable-output" in plan.checks) == (True, False)


@pytest.mark.slow
def test_a_crash_that_was_saved_without_tracking_jobs_still_reproduces(command):
    programs = write_programs(f"{PUSH}; {QUEUED}", f"{POP}; {DONE}")
    with pytest.MonkeyPatch.context() as patch:  # Releases before 1.4.0 did not recognize these jobs.
        patch.setattr("playground.usercode.testing.programs.plan.checking_endless_jobs", lambda plan, seen: None)
        _, _, facts = command(*programs, "--seeds", "20")
    assert failed_checks(facts) == ["no-crash"]
    assert command(*programs, facts["failures"][0]["saved"])[2]["earlier_failure"] == "still-fails"
