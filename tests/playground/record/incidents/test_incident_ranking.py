"""One order of severity ranks services, actions and outages."""

from itertools import pairwise

from helpers.measured import MS, SECOND

from playground.record.incidents.ranking import Impact, Weight, total_impact


def test_lost_data_outranks_an_outage_which_outranks_errors_and_delays():
    impacts = [Impact(lost_writes=1), Impact(downtime=MS), Impact(errors=1), Impact(delayed=1_000), Impact()]
    assert all(worse.severity > better.severity for worse, better in pairwise(impacts))
    assert [impact.weight for impact in impacts] == [Weight.LOSS, Weight.OUTAGE, Weight.ERRORS, Weight.DELAY, 0]


def test_only_a_sustained_overload_outranks_a_brief_outage():
    outage = Impact(downtime=300 * MS)
    assert Impact(overloaded_for=10 * SECOND).severity > outage.severity > Impact(overloaded_for=SECOND).severity


def test_impacts_add_up():
    assert total_impact([Impact(downtime=1, errors=2), Impact(errors=3)]) == Impact(downtime=1, errors=5)
    assert total_impact([]) == Impact()
