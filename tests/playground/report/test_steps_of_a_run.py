"""Harm stands under a step that can affect its service, and a repair is a step."""

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.measured import SECOND, lean_script, unhealed
from helpers.tiers import cases

from playground.health.holdings import Held
from playground.report.incident import steps_of
from playground.report.results import results_of

pytestmark = pytest.mark.slow

SEEDS = cases(slow=[1], long=range(2, 40))


def entries(result):
    return results_of(result.overview, result).timeline.entries


@pytest.mark.parametrize("action", ["add consumer", "kill c1"])
def test_stale_reads_stand_under_the_partition_and_not_under_a_later_consumer(action):
    _, result = unhealed(f"use dashboard\nset capacity=0\nat 1s partition n2 n5 | n1 n3 n4\nat 1.5s {action}\nwait 3s")
    _, partition, added = steps_of(result.overview)
    assert partition.reactions["ring"].figures.stale_reads == result.figures["ring"].stale_reads > 0
    assert partition.reactions["ring"].time == range(SECOND, result.overview.until + 1)
    assert [name for name, reaction in added.reactions.items() if reaction.is_touched] == ["broker"]
    assert (added.reactions["ring"].figures.requests, added.reactions["ring"].figures.periods) == (0, ())
    assert {name for name, _ in entries(result)[-1].lines} <= {"broker", ""}


def test_an_outage_keeps_its_whole_length_under_its_fault_and_the_repair_says_when_it_ends():
    _, result = lean_script("at 1s kill n1 n2 n3\nat 2s restart n1\nwait 1s", 'services=["raft"]')
    outage = result.figures["raft"].outage
    _, kill, restart = steps_of(result.overview)
    assert [period.longest for period in kill.reactions["raft"].figures.periods] == [outage.length]
    assert restart.reactions["raft"].back_at == outage.until
    assert entries(result)[-1].heading == "restart n1"
    assert results_of(result.overview).phases[-1].row("raft").earlier_outage_until == outage.until


def test_leaders_that_move_back_stand_under_the_repair():
    _, result = lean_script(
        "use dashboard\nset capacity=0\nat 1s kill n1\nat 3s restart n1\nwait 4s", 'services=["broker"]'
    )
    _, kill, restart = (step.reactions["broker"].moves for step in steps_of(result.overview))
    assert {node for move in restart if move.kind is Held.LEADERS for node in move.gained} == {"n1"}
    assert [move for move in kill if move.gained]
    assert not [move for move in kill if "n1" in move.gained]


def test_a_request_that_was_sent_before_a_repair_counts_under_the_fault():
    _, result = lean_script("at 1s slow app1 -- * 60ms for 1s\nwait 1s", 'services=["raft"]', "workload.rate=100")
    _, slowed, end = (step.reactions["raft"].figures for step in steps_of(result.overview))
    assert (slowed.slow, end.slow) == (result.figures["raft"].slow, 0)


def test_the_end_of_a_fault_that_nothing_follows_gets_no_entry():
    _, result = lean_script("at 1s kill follower for 1s\nwait 1s", 'services=["raft"]')
    assert steps_of(result.overview)[-1].is_repair
    assert len(entries(result)) == 1


@pytest.mark.parametrize("seed", SEEDS)
def test_the_latest_steps_alone_are_the_same_as_among_all(seed):
    overview = lean_script(drawn_script(seed), seed=seed)[1].overview
    steps = steps_of(overview)
    for count in range(1, len(steps) + 2):
        assert steps_of(overview, latest=count) == steps[-count:]


@pytest.mark.parametrize("seed", SEEDS)
def test_each_failed_request_and_each_move_stands_under_one_step(seed):
    overview = lean_script(drawn_script(seed), seed=seed)[1].overview
    steps = steps_of(overview)
    for name, figures in overview.figures.items():
        reactions = [step.reactions[name] for step in steps]
        assert sum(own.figures.failed + len(own.failed_in_outages) for own in reactions) == figures.failed
        assert sum(len(own.moves) for own in reactions) == len(figures.moves)
