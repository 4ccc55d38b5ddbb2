"""Settings with which Kafka's producer does not start get a remark, and still run."""

import pytest

from playground.runner.run import Run
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited

STATED = "enable.idempotence=true"
MANY = "max.in.flight.requests.per.connection=6"


def script(*settings):
    lines = "".join(f"set {each}\n" for each in ('services=["kafka"]', "nodes=3", *settings))
    return read_file(f"{lines}wait 1s", "test.chaos")


def table(*settings):
    return read_file('title="t"\n[cluster]\nservices=["kafka"]\n' + "\n".join(settings), "test.toml")


@pytest.mark.parametrize("read", [script, table])
@pytest.mark.parametrize(
    ("settings", "needs"),
    [
        ([STATED, "acks=1"], "acks=all"),
        ([STATED, "retries=0"], "retries above 0"),
        ([STATED, "acks=0", "retries=0"], "acks=all and retries above 0"),
        (["acks=1", MANY], "max.in.flight"),
        (['broker.client.transactional_id="t"', "retries=0"], "retries above 0"),
        ([STATED, "broker.client.c1.acks=1"], "acks=all"),
    ],
)
def test_a_conflict_gets_one_remark(read, settings, needs):
    (remark,) = read(*settings).remarks
    assert f"needs {needs}" in remark


@pytest.mark.parametrize(
    "settings",
    [
        [STATED],
        ["acks=1", "retries=0"],
        ["enable.idempotence=false", "acks=1", MANY],
        [f"broker.client.c1.{STATED}", "broker.client.c2.acks=1"],
    ],
)
def test_what_kafka_accepts_gets_none(settings):
    assert script(*settings).remarks == ()


@pytest.mark.parametrize("read", [script, table])
def test_the_command_line_can_make_a_conflict_and_end_it(read):
    conflicting = edited(read(STATED), ["acks=1"])
    assert len(conflicting.remarks) == len(edited(conflicting, ["linger.ms=1"]).remarks) == 1
    assert edited(conflicting, ["acks=all"]).remarks == ()


def test_a_script_with_a_conflict_still_passes():
    assert Run(script(STATED, "acks=1")).play().result().outcome == "pass"
