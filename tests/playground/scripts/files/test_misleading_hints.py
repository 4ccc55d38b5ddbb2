"""An error names the part of the input that is invalid, and suggests nothing with another meaning."""

import pytest

from playground.cli.main import _main
from playground.io.amounts import DURATION_UNITS
from playground.io.errors import BadInput
from playground.scripts.files.scenario import script_scenario


def error_for(line):
    with pytest.raises(BadInput) as caught:
        script_scenario(f"wait 1s\n{line}", "test", "test")
    return str(caught.value)


@pytest.mark.parametrize("line", ["wait 2 days", "wait 2days", "kill n1 for 1 week", "at 3d kill n1"])
def test_an_unknown_time_unit_gets_the_valid_ones_and_no_other_duration(line):
    error = error_for(line)
    assert error.endswith(", ".join(DURATION_UNITS))


def test_a_command_after_a_number_is_not_taken_for_a_unit():
    assert "needs a unit" in error_for("at 2 delete x")


@pytest.mark.parametrize("keyword", ["at", "after"])
def test_a_scheduled_step_is_blamed_on_the_keyword(keyword):
    assert f'"{keyword}" cannot schedule the step "rolling restart"' in error_for(f"{keyword} 6s rolling restart")


def test_a_function_without_parentheses_is_named():
    assert '"outage" needs parentheses' in error_for("expect outage < 1s")
    assert "parentheses" not in error_for("expect sunshine < 1s")


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("consumer-lag() < 100", "peak-lag() < 100"),
        ("consumer_lag(billing) <= 5", "peak-lag(billing) <= 5"),
        ("consumer-lag() < 100ms", "unread-for() < 100ms"),
    ],
)
def test_the_suggestion_for_consumer_lag_keeps_the_unit(typed, meant):
    assert error_for(f"expect {typed}").endswith(meant)


def test_a_number_for_the_node_option_suggests_nodes(capsys):
    assert _main(["run", "raft-leader-crash", "--node", "3"]) == 2
    assert "--nodes 3" in capsys.readouterr().err
