"""A rise in latency is found from the requests alone, where it was planted and nowhere else."""

from random import Random
from types import SimpleNamespace

import pytest
from helpers.measured import MS, SECOND

from playground.record.incidents.latency import MIN_REQUESTS_FOR_MEDIAN, latency_rises
from playground.record.incidents.record import Incidents
from playground.record.measured.requests import End, Request

GAP = 20 * MS


def rises(seed, factor, time=range(4 * SECOND, 7 * SECOND), clients=("c1", "c2")):
    """The rises among ten seconds of requests, of which those of the `clients` take longer during the `time`."""
    chance = Random(seed)
    requests = []
    for began in range(0, 10 * SECOND, GAP):
        client = chance.choice(("c1", "c2"))
        took = 10 * MS * chance.lognormvariate(0, 0.25)
        if began in time and client in clients:
            took *= factor
        requests.append(Request(client, began, began + int(took), End.OK))
    return latency_rises(SimpleNamespace(requests=requests, slow_threshold=100 * MS), Incidents())


@pytest.mark.parametrize("seed", range(5))
def test_steady_latencies_have_no_rise(seed):
    assert rises(seed, factor=1) == []


@pytest.mark.parametrize("seed", range(5))
def test_a_rise_has_its_time_and_its_medians(seed):
    (rise,) = rises(seed, factor=4)
    assert (rise.since, rise.until) == pytest.approx((4 * SECOND, 7 * SECOND), abs=5 * GAP)
    assert (rise.usual_median, rise.median) == pytest.approx((10 * MS, 40 * MS), rel=0.1)
    assert (rise.group, rise.lasts) == ("", False)


def test_a_rise_of_one_client_names_it():
    assert rises(1, factor=4, clients=("c2",))[0].group == "c2"


def test_a_rise_that_reaches_the_end_lasts():
    assert [rise.lasts for rise in rises(1, factor=4, time=range(4 * SECOND, 10 * SECOND))] == [True]


def test_too_few_requests_have_no_median():
    few = (MIN_REQUESTS_FOR_MEDIAN - 5) * GAP
    assert rises(1, factor=4, time=range(SECOND, SECOND + few)) == []
    assert rises(1, factor=4, time=range(few, 5 * SECOND))[0].usual_median is None
