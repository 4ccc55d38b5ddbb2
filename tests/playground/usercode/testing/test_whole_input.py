"""A pass covers all of the input, and claims only what was checked."""

import json
from pathlib import Path

import pytest
from helpers.tiers import cases

from playground.cli.main import _main
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs.setup import Setup, scenario_of

SECOND = 1_000_000


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def failed_checks(result):
    return [check.name for check in result.checks if check.verdict != "pass"]


def played(steps, settings, services="'broker', 'program'", **programs):
    for name, source in programs.items():
        Path(f"{name}.py").write_text(f"import time\n{source}\ntime.sleep(1e6)\n")
        settings += f"\nclient.{name}.program = '{name}.py'"
    cluster = f"[cluster]\nnodes = 1\nclients = {['admin', *programs]}\nservices = [{services}]\n"
    text = f"title = 't'\nsteps = '''{steps}'''\n{cluster}[cluster.program]\n{settings}"
    return Run.of(read_scenario(text, "s", "s.toml")).play().result()


INPUT = "input = ['jobs']\nprocessed = 'done (\\S+)'\npatience = '3s'"
TOPIC = "at 1s broker: topic create jobs on admin\n"
DURING_AN_OUTAGE = f"{TOPIC}at 2s kill n1\nat 2.1s broker: produce jobs k record-1 on admin\nat 2.5s restart n1"
AS_THE_LAST_STEP = f"{TOPIC}at 2.5s broker: produce jobs k record-1 on admin"


@pytest.mark.parametrize("steps", [DURING_AN_OUTAGE, AS_THE_LAST_STEP], ids=["outage", "last-step"])
@pytest.mark.parametrize(("work", "failed"), [("", ["at-least-once"]), ("print('done record-1')", [])])
def test_a_record_that_is_acknowledged_after_the_steps_must_be_processed(steps, work, failed):
    assert failed_checks(played(steps, INPUT, app=f"time.sleep(5)\n{work}")) == failed


def test_all_records_of_the_last_instant_count():
    records = "".join(f"at 2s broker: produce jobs k{number} record-{number} on admin\n" for number in range(9))
    app = "for number in range(8):\n    print(f'done record-{number}')"
    assert failed_checks(played(TOPIC + records, INPUT, app=app)) == ["at-least-once"]


@pytest.mark.slow
def test_a_slow_consumer_is_waited_for_as_long_as_it_makes_progress():
    records = "".join(f"at 2s broker: produce jobs k record-{number} on admin\n" for number in range(30))
    app = "for number in range(30):\n    time.sleep(2.5)\n    print(f'done record-{number}')"
    result = played(f"{TOPIC}{records}wait 10ms", INPUT, app=app)
    assert failed_checks(result) == []
    assert result.virtual_time >= 75 * SECOND


@pytest.mark.parametrize(("work", "failed"), [("", ["at-least-once"]), ("print('done b')", [])])
def test_the_first_record_that_a_program_sends_after_the_faults_must_be_processed(work, failed):
    settings = "acknowledged = 'sent (\\S+)'\nprocessed = 'done (\\S+)'\npatience = '3s'\nlasting = '5s'"
    sender = "print('sent a')\ntime.sleep(4)\nprint('sent b')"
    worker = f"print('done a')\ntime.sleep(5)\n{work}"
    result = played("at 1s kill n1\nat 2s restart n1", settings, "'program'", sender=sender, worker=worker)
    assert failed_checks(result) == failed


CONSUMER = """
import json, time
from concurrent.futures import ThreadPoolExecutor
from kafka import KafkaConsumer

def work(message):
    time.sleep({seconds})
    print("shipped " + json.loads(message.value)["id"] + "\\n", end="")

consumer = KafkaConsumer(
    "orders", group_id="g", auto_offset_reset="earliest", enable_auto_commit={commits_early},
    session_timeout_ms=6000, request_timeout_ms=7000,
)
with ThreadPoolExecutor(4) as pool:
    while True:
        jobs = [pool.submit(work, message) for batch in consumer.poll(1000).values() for message in batch]
        if jobs and not {commits_early}:
            for job in jobs:
                job.result()
            consumer.commit()
"""


@pytest.mark.parametrize(
    ("seconds", "seed", "commits_early"),
    cases(slow=[(0.4, 5, True), (0.05, 10, True), (0.05, 10, False)], long=[(0.4, 5, False)]),
)
def test_a_kill_after_a_commit_shows_whether_the_commit_ran_ahead_of_the_work(seconds, seed, commits_early):
    Path("app.py").write_text(CONSUMER.format(seconds=seconds, commits_early=commits_early))
    scenario = prepare(Options(programs=("app.py",), nodes=1, patience="12s"), "programs").scenario
    result = Run.of(scenario, seed).play().result()
    assert "kill app" in [fault.text for fault in result.faults]
    assert failed_checks(result) == (["at-least-once"] if commits_early else [])


@pytest.mark.slow
def test_the_other_seeds_of_consumers_keep_the_faults_of_deployments():
    Path("idle.py").write_text("import time\ntime.sleep(1e6)\n")
    scenario = scenario_of(Setup(programs=("idle.py",), services=("kafka",)), with_faults=True)

    def is_same(seed):
        runs = [Run.of(scenario.with_profile(name), seed).play() for name in ("deployments", "consumers")]
        return runs[0].digest == runs[1].digest

    assert is_same(4)
    assert not is_same(5)


def report_of(capsys, *arguments):
    code = _main(["test", *arguments, "--jobs", "1", "--seeds", "1", "--json", "facts.json"])
    return code, capsys.readouterr().out, json.loads(Path("facts.json").read_text())


POLLER = """
import time, redis
store = redis.Redis(socket_timeout=1)
while True:
    try:
        store.set("k", 1)
        print("tick")
    except redis.RedisError:
        pass
    time.sleep(0.5)
"""


@pytest.mark.slow
def test_talk_alone_is_not_called_progress(capsys):
    Path("app.py").write_text(POLLER)
    code, report, facts = report_of(capsys, "app.py", "--nodes", "1")
    assert (code, facts["checked"]) == (3, ["no-crash"])
    assert "✓" not in report
    assert all(flag in report for flag in ("--acknowledged", "--processed", "--progress", "--never"))
    assert "progress" in report_of(capsys, "app.py", "--nodes", "1", "--progress", "tick")[2]["checked"]


@pytest.mark.slow
@pytest.mark.parametrize(("call", "code"), [("", 3), ("passed = test_it()", 0)])
def test_a_file_of_tests_is_run_and_pytest_is_named_only_if_it_does_nothing(capsys, call, code):
    Path("smoke_test.py").write_text(f"def test_it():\n    print('fine')\n{call}")
    found, report, _ = report_of(capsys, "smoke_test.py")
    assert found == code
    assert ("try: pytest smoke_test.py" in report) == (code == 3)
