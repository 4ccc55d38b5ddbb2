"""A group that falls behind has the cause that the script has given it."""

import pytest
from helpers.measured import figures_after, scenario_of

from playground.health.servers import UnavailableNodes
from playground.systems.broker.narration.lag import lag_in_words
from playground.systems.broker.state.lag_causes import LagCause, LagReason


@pytest.mark.parametrize("reason", LagReason)
def test_each_reason_for_lag_has_a_clause_that_ends_with_its_timeout(reason):
    cause = LagCause(reason, (UnavailableNodes("down", ("n1",)),), client="c1", awaited=("c2",), timeout="t: 1 s")
    assert lag_in_words(cause).endswith(" (t: 1 s)")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        ("kill c1 c2", "c1 and c2 are down"),
        ("pause c1", "c1 is paused, so the group is waiting for c1 (session.timeout.ms"),
        ("kill c1 for 10ms", "c1 has restarted, and the group is waiting for the old c1 (session.timeout.ms"),
        ("isolate c1", "c1 cannot reach"),
    ],
)
def test_lag_begins_with_the_fault_of_a_member(fault, cause):
    figures = figures_after(scenario_of(f"wait 1s\n{fault}\nwait 900ms\n", 'services=["broker"]'))["broker"]
    assert figures.unread.first_cause.startswith(cause)
