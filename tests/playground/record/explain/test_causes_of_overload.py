"""The sentence on an overload names only what was counted: retries, the shards that were asked, and queues."""

from functools import cache

import pytest
from helpers.measured import figures_after, flowing, lean_script, scenario_of

from playground.health.causes import Reason
from playground.record.words.outages import of_period

ONE_KEY = """
set services=["ring"]
set nodes=9
set virtual_nodes=16
set ring.initial_tokens=[]
set workload.keys=1
set workload.rate=60
set ring.client.request_timeout=300ms
wait 1s
slow-node all 8ms
wait 2s
"""
"""A client gives up before its `try_timeout` is over, so it never retries."""


def one_key():
    _, result = lean_script(ONE_KEY)
    return result


@cache
def balancer(*settings):
    return figures_after(scenario_of("wait 4s", 'services=["balancer"]', *settings))["balancer"]


def reasons(figures):
    return {phase.cause.reason for period in figures.periods for phase in period.phases}


@pytest.mark.slow
def test_retries_are_not_blamed_where_no_request_was_sent_twice():
    assert reasons(one_key().figures["ring"]) == {Reason.OVERLOAD}


@pytest.mark.slow
def test_a_shard_that_nobody_asked_for_is_not_called_down():
    (period,) = one_key().figures["ring"].periods
    assert len(period.shards) == 1
    assert "1 of the ring's 144 ranges" in flowing(one_key())
    assert "the others have no traffic" in flowing(one_key())


@pytest.mark.slow
def test_an_overload_is_not_said_to_end_because_its_nodes_vary():
    (period,) = one_key().figures["ring"].periods
    assert "overloaded" in of_period(period, "range")
    assert "until" not in of_period(period, "range")


@pytest.mark.slow
def test_the_workers_queues_are_the_cause_of_a_balancer_s_overload():
    (period,) = balancer("workload.rate=30").periods
    cause = period.phases[-1].cause
    assert cause.reason is Reason.FULL_QUEUES
    assert [each.node for each in cause.missing] == ["n2", "n3", "n4", "n5"]


@pytest.mark.slow
def test_one_slow_worker_is_no_overload_of_the_balancer():
    figures = balancer("workload.rate=10", 'balancer.slow_workers=["n2"]', "balancer.slowdown=10")
    assert figures.slow
    assert not figures.hindrance
