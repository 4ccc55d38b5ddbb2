"""A comparison has rows only for the consumer groups of the services that it compares."""

import pytest

from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Column
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file

SCRIPT = 'set services=["raft", "broker"]\nwait 1s\nadd consumer\nwait 2s\n'


@pytest.mark.slow
def test_a_rebalance_in_a_service_that_is_not_compared_gets_no_rows():
    run = Run(read_file(SCRIPT, "t.chaos"))
    both = run.play().result()
    only_raft = both.of_services(["raft"])

    assert ComparisonTable([Column("A", [both]), Column("B", [both])]).group_rows
    table = ComparisonTable([Column("A", [only_raft]), Column("B", [only_raft])])
    assert not table.group_rows
    assert not any(row.service == "broker" for row in table.all_rows)
    assert not table.lanes()
