"""Reports display node states in standard terms, while the records keep their released values."""

import pytest

from playground.health.cause_words import in_words
from playground.health.causes import Cause, Missing, Reason
from playground.health.servers import UnavailableNodes
from playground.systems.broker.narration.lag import lag_in_words
from playground.systems.broker.state.lag_causes import LagCause, LagReason


@pytest.mark.parametrize(
    ("state", "peers", "clause"),
    [
        ("down", (), "n1 is down"),
        ("cut off", (), "n1 is partitioned"),
        ("cut off", ("n2", "n3"), "n1 is partitioned from n2 and n3"),
        ("still taken for dead", (), "n1 is marked as down"),
    ],
)
def test_outages_and_consumer_lag_describe_a_node_in_the_same_terms(state, peers, clause):
    outage = Cause(Reason.NO_COORDINATOR, (Missing("n1", state, peers),))
    lag = LagCause(LagReason.NO_COORDINATOR, (UnavailableNodes(state, ("n1",), peers),))
    assert in_words(outage).startswith(f"{clause}, so ")
    assert lag_in_words(lag).startswith(f"{clause}, so ")
