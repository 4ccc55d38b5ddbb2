"""A processed record must survive in an output file. Logs, checkpoints and deliberate deletions raise no alarm."""

from pathlib import Path
from textwrap import indent

import pytest

from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.program.checks.output_files import mentions
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare


@pytest.fixture(autouse=True)
def _directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def failed_checks(result):
    return [check.name for check in result.checks if check.verdict != "pass"]


def test_a_longer_id_counts_only_in_a_binary_file():
    assert not mentions(b"record-12\n", "record-1")
    assert mentions(b"\0record-12026", "record-1")


ONE_RECORD = """
import os, time
out = open("out", "{mode}")
if not os.path.exists("committed"):
    out.write("record-1\\n")
    print("done record-1")
    {then}
time.sleep(1e6)
"""
COMMIT = "os.fsync(os.open('committed', os.O_CREAT | os.O_WRONLY))"
SYNC = "out.flush(); os.fsync(out.fileno())"
SCENARIO = """
title = 't'
steps = '''
at 1s {fault} app
at 2s restart app
'''
[cluster]
nodes = 1
clients = ['app']
services = ['program']
[cluster.program]
processed = 'done (\\S+)'
patience = '2s'
output_files = ['out*']
client.app.program = 'app.py'
"""


@pytest.mark.parametrize(
    ("mode", "then", "fault", "is_lost"),
    [
        pytest.param("a", COMMIT, "kill", True, id="buffered"),
        pytest.param("a", "pass", "kill", False, id="buffered-but-uncommitted"),
        pytest.param("a", f"out.flush(); {COMMIT}", "kill", False, id="flushed"),
        pytest.param("a", f"out.flush(); {COMMIT}", "power-loss", True, id="not-synced"),
        pytest.param("a", f"{SYNC}; {COMMIT}", "power-loss", False, id="synced"),
        pytest.param("w", f"{SYNC}; {COMMIT}", "kill", True, id="truncated-at-restart"),
        pytest.param("a", f"{SYNC}; os.rename('out', 'out.1'); {COMMIT}", "power-loss", False, id="rotated"),
        pytest.param("a", f"{SYNC}; os.rename('out', 'sent'); {COMMIT}", "power-loss", False, id="moved-away"),
        pytest.param("a", f"{SYNC}; os.remove('out'); {COMMIT}", "power-loss", False, id="deleted"),
        pytest.param("a", f"{SYNC}; out.truncate(0); {COMMIT}", "kill", False, id="emptied"),
    ],
)
def test_a_committed_record_survives_exactly_when_posix_guarantees_it(mode, then, fault, is_lost):
    Path("app.py").write_text(ONE_RECORD.format(mode=mode, then=then))
    scenario = read_scenario(SCENARIO.format(fault=fault), "s", "s.toml")
    seeds = range(4) if is_lost else [0]  # A power loss may spare an unsynced write.
    failures = (failed_checks(Run.of(scenario, seed).play().result()) for seed in seeds)
    assert next(filter(None, failures), []) == (["durable-output"] if is_lost else [])


def test_a_program_may_truncate_a_file_that_it_has_read():
    archive = "import os\nif os.path.exists('out'): open('out').read()"
    Path("app.py").write_text(archive + ONE_RECORD.format(mode="w", then=f"{SYNC}; {COMMIT}"))
    assert failed_checks(Run.of(read_scenario(SCENARIO.format(fault="kill"), "s", "s.toml")).play().result()) == []


def test_new_records_do_not_excuse_a_missing_one():
    traffic = "while True: job = time.time(); print('sent', job); print('done', job); time.sleep(0.5)"
    Path("app.py").write_text(ONE_RECORD.format(mode="a", then=COMMIT).replace("time.sleep(1e6)", traffic))
    text = SCENARIO.format(fault="kill") + "acknowledged = 'sent (\\S+)'"
    assert failed_checks(Run.of(read_scenario(text, "s", "s.toml")).play().result()) == ["durable-output"]


CONSUMER = """
import asyncio, gzip, json, logging, os
from pathlib import Path
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
logging.basicConfig(filename="messages")
out = open("out", "a")
packed = gzip.open("out.gz", "at")
batch = []

async def main():
    consumer = AIOKafkaConsumer(
        "in", group_id="g", auto_offset_reset="earliest", enable_auto_commit=False, session_timeout_ms=6000
    )
    async with consumer, AIOKafkaProducer() as producer:
        async for message in consumer:
            name = json.loads(message.value)["id"]
{work}
            await consumer.commit()

asyncio.run(main())
"""
WRITE = "print(name, file=out)"
DONE = "print('done', name)"
LOG = "logging.warning(name)"
IN_BATCHES = f"batch.append(name)\nif len(batch) < 7: continue\nprint(*batch, file=out); {SYNC}; batch.clear()"


def experiment_for(work, duration="2s", **options):
    Path("app.py").write_text(CONSUMER.format(work=indent(work, " " * 12)))
    given = Options(programs=("app.py",), input=("in",), nodes=1, duration=duration, patience="12s", **options)
    return prepare(given, "programs")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("work", "is_lost"),
    [
        pytest.param(f"{WRITE}; {LOG}; {DONE}", True, id="buffered"),
        pytest.param(f"print(name, file=packed); {DONE}", True, id="buffered-gzip"),
        pytest.param(f"print(name, file=packed, flush=True); os.fsync(packed); {WRITE}", False, id="synced-gzip"),
        pytest.param(WRITE, True, id="buffered-and-silent"),
        pytest.param(f"{DONE}\n{IN_BATCHES}", False, id="batches"),
        pytest.param(IN_BATCHES, False, id="silent-batches"),
    ],
)
def test_a_power_loss_after_a_commit_shows_whether_the_output_was_on_disk(work, is_lost):
    experiment = experiment_for(work)
    result = Run.of(experiment.scenario, 5).play().result()
    assert "durable-output" in experiment.plan.checks
    assert "power-loss app" in [fault.text for fault in result.faults]
    assert failed_checks(result) == (["durable-output"] if is_lost else [])


@pytest.mark.slow
@pytest.mark.parametrize(
    "work",
    [
        pytest.param(LOG, id="log"),
        pytest.param("print('handled', name, file=open('app.log', 'a'))", id="log-without-a-library"),
        pytest.param(f"print(name.encode().hex(), file=packed, flush=True); os.fsync(packed); {WRITE}", id="trace"),
        pytest.param("Path('last').write_text(name)", id="checkpoint"),
        pytest.param("batch.append(name); Path('recent').write_text(str(batch[-10:]))", id="recent-records"),
        pytest.param("Path(name).write_text(name); os.remove(name)", id="spool"),
        pytest.param(f"if name[-1] in '02468': {WRITE}", id="filter"),
        pytest.param(f"{WRITE}; await producer.send_and_wait('next', message.value)", id="forwarded"),
    ],
)
def test_a_file_that_is_not_the_output_is_reported_as_unchecked(work):
    plan = experiment_for(f"{work}\n{DONE}").plan
    assert "durable-output" not in plan.checks
    assert [choice.narrows for choice in plan.choices if choice.topic == "output"] == [True]


@pytest.mark.slow
def test_a_log_does_not_become_the_output_because_the_kernel_syncs_it():
    Path("messages").write_text("from an earlier run\n")
    assert "durable-output" not in experiment_for(f"{LOG}; {DONE}", duration="36s").plan.checks


@pytest.mark.slow
def test_options_override_the_guess():
    assert "durable-output" in experiment_for(f"{LOG}; {DONE}", output_files=("mess*",)).plan.checks
    assert "durable-output" not in experiment_for(f"{WRITE}; {DONE}", allow=("durable-output",)).plan.checks
    with pytest.raises(BadInput, match="typo"):
        experiment_for(f"{WRITE}; {DONE}", output_files=("typo",))
