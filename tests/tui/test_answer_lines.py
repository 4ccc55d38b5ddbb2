"""The line that tells how a request has ended is made from the request and its outcome."""

import pytest

from algorithms.machine import Failed
from algorithms.units import MS
from playground.config.default_cluster import FOR_SCRIPTS, named_cluster
from tui.filming.replay import Replay
from tui.live.answer_line import answer_line


@pytest.fixture(scope="module")
def run():
    run = Replay(named_cluster(FOR_SCRIPTS, "test"), 1)
    run.session.run_until(600 * MS)
    return run


def line_of(run, command):
    number = run.session.do(command).request_id
    run.session.run_until(run.now + 100 * MS)
    return answer_line(run, number, run.session.outcome(number))[0]


@pytest.mark.parametrize("value", ["0", "x (acks 0)", "no answer from n3 in 9 tries"])
def test_a_value_is_told_as_it_is_whatever_it_looks_like(run, value):
    line_of(run, f'raft: put x "{value}"')
    opening, _, result = line_of(run, "raft: get x").partition(": ")
    assert (opening, result.strip('"')) == ('Raft answers "get x"', value)


@pytest.mark.parametrize("acks", [0, 1])
def test_the_broker_answers_only_a_write_that_waits_for_it(run, acks):
    assert line_of(run, f"produce orders x 5 --acks {acks}").startswith("The broker answers") == bool(acks)


def test_a_failure_is_no_answer(run):
    number = run.session.do("raft: put y 1").request_id
    line = '"put y 1" in Raft: failed, no answer from n3 (9 tries in all)'
    assert answer_line(run, number, Failed("no answer from n3 in 9 tries")) == (line, False)
