"""A bare 0, units on rates and factors, thousands separators and full-width punctuation are accepted."""

import pytest

from playground.io.amounts import read_duration, read_latency
from playground.io.errors import BadInput
from playground.io.tables import Table
from playground.language import parse_step
from playground.scripts.files.chaos_script import read_script


def script(header, *settings):
    return read_script(header.replace(" / ", "\n") + "\nwait 1s", "test.chaos", settings)


@pytest.mark.parametrize(
    ("typed", "canonical"),
    [
        ("wait 0", "wait 0s"),
        ("at 0 kill n1 then restart n1 after 0", "at 0s kill n1 then restart n1"),
        ("slow n1 -> n2 0", "slow n1 -> n2 0s"),
        ("delay n1 -> n2 0..5ms", "delay n1 -> n2 0s..5ms"),
        ("skew n1 +0", "skew n1 0s"),
        ("disk n1 slow 0", "disk n1 slow 0s"),
        ("wait until term(n1) > 0 within 0", "wait until term(n1) > 0 within 0s"),
        ("reassign orders/0 n1 --wait 0", "reassign orders/0 n1 --wait 0s"),
        ("topic alter orders --retention 0", "topic alter orders --retention 0s"),
        ("load 1.5x", "load 1.5"),
        ("at 1s load 2× for 1s", "at 1s load 2 for 1s"),
        ("load x3", "load 3"),
        ("capacity n2 15/s", "capacity n2 15"),
        ("capacity n2 1,500 req/s", "capacity n2 1500"),
        ("expect peak-lag() < 1,000", "expect peak-lag() < 1000"),
        ("expect 1,234,567 > peak-lag()", "expect 1234567 > peak-lag()"),
        ("expect peak-lag() < 1,000 records", "expect peak-lag() < 1000"),
        ("expect throughput(raft) > 1,200 req/s", "expect throughput(raft) > 1200"),
        ("expect outage(raft) < 1,500 ms", "expect outage(raft) < 1500ms"),
        ("expect served-within(raft, 1,500ms) > 9%", "expect served-within(raft, 1500ms) > 9%"),
        ("wait 1,500ms", "wait 1500ms"),
        ("wait 1,500 ms", "wait 1500ms"),
        ("expect term（raft） ＞＝ 1", "expect term(raft) >= 1"),
        ("let old＝leader(raft)", "let old = leader(raft)"),
        ("lose n1 -> n2 30％", "lose n1 -> n2 30%"),
        ("raft： put x 1", "raft: put x 1"),
        # Keys, values and argument lists are unaffected.
        ("put x 1,000", 'put x "1,000"'),
        ("put x 1.5x", 'put x "1.5x"'),
        ("put x a＝b", 'put x "a＝b"'),
        ("cas x 1,100", "cas x 1 100"),
        ("wait 1,5s", "wait 1.5s"),
        ("expect max(1,100) < 1,000", "expect max(1, 100) < 1000"),
    ],
)
def test_a_step_equals_its_canonical_form(typed, canonical):
    assert parse_step(typed) == parse_step(canonical)


@pytest.mark.parametrize(
    "typed",
    ["wait 5", "wait 1,500 s", "load 500x", "kill n1 for 0", "expect peak-lag() < 1,00", "expect peak-lag() < 0,100"],
)
def test_ambiguous_and_out_of_range_amounts_are_rejected(typed):
    with pytest.raises(BadInput):
        parse_step(typed)


@pytest.mark.parametrize(
    ("typed", "canonical"),
    [
        ("set capacity=100 / set shed_after=0", "set capacity=100 / set shed_after=0s"),
        ("set network.latency=0", "set network.latency=0s"),
        ("set expect.settle=0", "set expect.settle=0s"),
        ("set capacity＝40 / set traffic ＝ １２ / seed：7", "set capacity=40 / set traffic=12 / seed 7"),
        ("set capacity=40/s / set retries=2", "set capacity=40 / set retries=2"),
        ("set capacity=0/s", "set capacity=0"),
        ("set traffic=1,000 req/s", "set traffic=1000"),
        ("set workload.raft.rate=50/s", "set workload.raft.rate=50"),
        ("compare nodes＝3，5", "compare nodes=3,5"),
        ("compare nodes=3，5", "compare nodes=3,5"),
        ("compare traffic=1,100", "compare traffic=1 traffic=100"),
    ],
)
def test_a_header_equals_its_canonical_form(typed, canonical):
    assert script(typed)._replace(settings=()) == script(canonical)._replace(settings=())


def test_a_setting_on_the_command_line_accepts_the_same_notations():
    assert script("", "capacity＝40/s").spec == script("", "capacity=40").spec


def test_a_valid_write_with_a_full_width_equals_sign_gets_a_warning():
    found = script("set x＝ 1")
    assert found.lines[1].step == parse_step('put "x＝" 1')
    assert "full-width" in found.remarks[0]


def test_zero_needs_no_unit_in_options_and_tables():
    assert read_duration("0") == Table({"time": 0}, "").duration("time", 5) == 0
    assert read_latency("0..3ms") == read_latency("0s..3ms")
    with pytest.raises(BadInput):
        Table({"time": False}, "").duration("time")
