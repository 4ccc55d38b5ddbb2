"""A strip tells slow requests from failed ones, and its legend defines "slow"."""

import pytest
from helpers.scripted import script_run
from msgspec.structs import replace

from algorithms.units import MS
from playground.record.measured.history import Quality, RequestHistory
from playground.record.measured.requests import End
from playground.record.words.labels import SIGNS, legend_of, legend_width
from playground.report.strips import Strips
from playground.text.phrases import lasting


def overview_of(steps):
    return script_run(f'set services=["raft"]; set nodes=3; {steps}').play().result().overview


def test_each_quality_has_a_sign_of_its_own():
    assert len({sign for sign, _ in SIGNS.values()}) == len(Quality)


@pytest.mark.parametrize(
    ("steps", "has_failures"),
    [("delay all -- all 60ms; wait 1s", False), ("set capacity=100; load 6; wait 2s; kill all; wait 6s", True)],
)
def test_a_strip_shows_failures_exactly_where_failed_requests_were_sent(steps, has_failures):
    experience = overview_of(steps).experiences["raft"]
    failures = [request for request in experience.requests if request.end in (End.FAILED, End.UNKNOWN)]
    assert bool(failures) == has_failures
    history = experience.history
    without_outages = RequestHistory(history.until, history.served, history.troubled, failed=history.failed)
    cell = 100 * MS
    count = history.until // cell + 1
    slices = without_outages.slices(count, 0, count * cell)
    expected = {request.began // cell for request in failures}
    assert {place for place, quality in enumerate(slices) if quality is Quality.FAILED} == expected
    assert has_failures or Quality.SLOW in slices


def test_the_legend_has_the_threshold_of_the_run():
    overview = overview_of("set network.latency=10ms; wait 1s; slow all -- all 90ms; wait 1s")
    threshold = overview.experiences["raft"].slow_threshold
    assert threshold > 100 * MS
    *_, legend = Strips(overview, width=78).lines()
    assert lasting(threshold) in legend.plain


def test_the_legend_of_all_signs_fits_in_a_report_of_80_columns():
    assert legend_width(legend_of(list(Quality), [RequestHistory()], width=78)) <= 78


def test_a_strip_does_not_end_without_traffic_while_a_request_is_pending():
    pending = RequestHistory(until=1_000_000, served=((0, 500_000),), troubled=((700_000, 700_000),))
    assert pending.slices(10, 0, 1_000_000)[-1] is Quality.SLOW


def test_a_stall_in_which_blocked_clients_send_nothing_is_not_drawn_as_served():
    """A closed workload waits for its responses. Without an election, Raft serves nothing while its leader pauses."""
    cluster = "set workload.kind=closed; set workload.think=5ms; set raft.election_timeout=1s"
    overview = overview_of(f"{cluster}; wait 3s; pause leader for 300ms; wait 1s")
    (pause,) = overview.faults
    history = replace(overview.experiences["raft"].history, outages=(), partly_down=())
    assert set(history.slices(10, pause.since + 20 * MS, pause.until)) == {Quality.SLOW}
    assert set(history.slices(10, pause.until + 200 * MS, overview.until)) == {Quality.SERVED}
