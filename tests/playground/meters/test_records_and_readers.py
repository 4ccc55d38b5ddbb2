"""Which acknowledged records a group never gets, and which it gets twice.

The right counts come from a second observer, which knows only the values that were acknowledged and polled.
"""

from collections import Counter
from functools import cache

import pytest
from helpers.measured import flowing, scenario_of

from algorithms.broker.commands import Polled
from algorithms.machine import Answer
from nodes.observation import Turn
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Column
from playground.language import parse_step
from playground.runner.run import Run
from playground.scripts.conditions.evaluation import look_up
from playground.scripts.files.scenario import load
from playground.systems.broker.lookup import leading_replicas

SMALL = 'set services=["broker"]\nset nodes=3\nset broker.client.process_time=0ms\n'
RETENTION = "set broker.retention_time=1s\nset broker.segment_time=300ms\nkill c1 c2 for 4s\nwait 1s"
LEAVE = "set broker.client.revoke_time=0s\nwait 1s\nremove consumer c1\nremove consumer c2\n"
"""The group is empty from 1 s on."""
EXPIRY = f"set broker.offsets_retention=500ms\n{LEAVE}wait 3s\nadd consumer c1\nwait 1s"
RATE = 20


@cache
def played(steps, *settings):
    """The run, its result, and how often the group's members have polled each value."""
    polled = Counter()

    def observe(seen):
        if type(seen) is Turn and seen.node in ("c1", "c2"):
            results = (effect.result for effect in seen.effects if type(effect) is Answer)
            polled.update(record.value for result in results if type(result) is Polled for record in result.records)

    run = Run(scenario_of(SMALL + steps, *settings), 1, observers=(observe,)).play()
    return run, run.result(), polled


def unpolled(run, polled):
    return [record for record in run.session.ledgers["broker"].acknowledged if record.value not in polled]


def answer(run, question):
    return look_up(parse_step(f"expect {question}").condition, run.session)


@pytest.mark.slow
def test_records_that_retention_deletes_before_they_are_read_are_counted():
    run, result, polled = played(RETENTION)
    logs = leading_replicas(run.session.world, "broker", "orders")
    deleted = [record for record in unpolled(run, polled) if record.offset < logs[record.partition].log.start_offset]
    # The group is away for 4 s. A record is kept for 1 s, and at most 1.8 s more until its segment is deleted.
    assert RATE * (4 - 2.8) < len(deleted) < RATE * 4
    assert result.figures["broker"].never_read == len(deleted) == answer(run, "never-read(billing)")
    assert result.figures["broker"].lost_writes == 0
    assert f"skips {len(deleted)} records: they were deleted before they were read (retention.ms: 1 s)" in flowing(
        result
    )


@pytest.mark.slow
def test_a_group_whose_offsets_have_expired_reads_everything_again():
    run, result, polled = played(EXPIRY)
    twice = sum(count > 1 for count in polled.values())
    assert RATE / 2 < twice <= RATE  # It had read for most of the first second.
    assert (result.figures["broker"].read_twice, result.figures["broker"].never_read) == (twice, 0)
    assert answer(run, "read-twice()") == twice
    assert f"receives {twice} records again: its offsets expired" in flowing(result)


@pytest.mark.slow
def test_with_latest_such_a_group_skips_what_was_written_meanwhile():
    run, result, polled = played(EXPIRY, "broker.client.auto_offset_reset=latest")
    away = [record for record in unpolled(run, polled) if 1_000_000 < record.at < 4_500_000]
    assert len(away) > RATE * 2.5
    assert (result.figures["broker"].never_read, result.figures["broker"].read_twice) == (len(away), 0)
    assert "started from the newest record (auto.offset.reset: latest)" in flowing(result)


@pytest.mark.slow
def test_a_killed_consumer_s_uncommitted_records_are_read_again():
    _, result, polled = played("wait 900ms\nkill c2\nwait 2s", "broker.client.auto_commit_interval=1s")
    twice = sum(count > 1 for count in polled.values())
    assert result.figures["broker"].read_twice == twice > 0
    assert "c2 went down" in flowing(result)


def test_without_a_fault_each_record_is_read_once_and_the_table_has_no_such_row():
    _, result, _ = played("wait 500ms")
    assert (result.figures["broker"].never_read, result.figures["broker"].read_twice) == (0, 0)
    assert "never read" not in flowing(result)


@pytest.mark.slow
def test_a_comparison_never_leaves_out_records_that_are_not_read():
    columns = [Column(name, [played(steps)[1]]) for name, steps in (("A", RETENTION), ("B", "wait 500ms"))]
    table = ComparisonTable(columns)
    assert "never read" in [row.title for row in table.rows]
    assert any(note.startswith("broker (A): ") and "never received" in note for note in table.causes(of_all=False))


@pytest.mark.slow
def test_a_record_that_was_read_before_a_seek_back_is_not_missed_when_it_is_deleted():
    figures = Run(load("broker-seek-and-delete-records")).play().result().figures["broker"]
    assert figures.never_read == 0
    assert figures.read_twice == 0
