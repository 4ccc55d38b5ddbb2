"""A hanging transaction is explained by what its coordinator knows. No check can see whether a marker was lost."""

import pytest

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.built_in import source_of
from playground.scripts.files.scenario import read_scenario


@pytest.mark.slow
def test_the_cause_of_a_hanging_transaction_is_the_state_of_its_coordinator() -> None:
    never_aborted = source_of("broker-hanging-transaction").replace("transaction abort orders/0 on c3\n", "")
    text = never_aborted.replace("wait until consumed(c2) == 2 within 5s\n", "")
    check = next(each for each in run(read_scenario(text, "t", "t")).checks if each.name == "hanging-transaction")
    said = repr(check.violations[0])
    assert "in state CompleteCommit, without this partition" in said
    assert "marker" not in said
