"""A consumer group's coordinators and rebalances are recorded, and a report dates each by its own time."""

from itertools import pairwise

import pytest
from helpers.measured import SECOND, script

from playground.report.leader_notes import leader_note
from playground.report.step_events import EventWriter
from playground.report.timeline import report_steps


def overview_of(steps):
    _, result = script(f'set services=["broker"]; {steps}'.replace("; ", "\n"))
    return result.overview


def events_of(overview):
    steps = report_steps(overview, (), None)
    writer = EventWriter(overview, steps, (), verbose=False)
    return [event for step in steps for event in writer.events(step, ())]


def test_a_new_coordinator_is_listed_when_the_old_one_is_fenced():
    overview = overview_of("at 2s kill coordinator; at 2.2s load 2; wait 2s")
    (history,) = overview.experiences["broker"].groups
    (killed,) = overview.faults[0].targets
    (takeover,) = history.takeovers
    assert history.coordinator_before(2 * SECOND) == killed == takeover.old != takeover.new
    assert 2.2 * SECOND < takeover.at < 3 * SECOND  # The session timeout is 700 ms.
    assert [event.at for event in events_of(overview) if "coordinates" in event.sentence] == [takeover.at]


def test_a_heading_names_the_coordinator_only_if_the_step_hits_it():
    overview = overview_of("at 2s kill coordinator; at 2.2s load 2; wait 2s")
    notes = [leader_note(step, overview) for step in report_steps(overview, (), None) if step.faults]
    assert ["coordinator" in note for note in notes] == [True, False]


@pytest.mark.parametrize("assignor", ["range", pytest.param("cooperative-sticky", marks=pytest.mark.slow)])
def test_each_rebalance_of_a_step_has_its_own_sentence(assignor):
    overview = overview_of(f"set partition.assignment.strategy={assignor}; at 2s kill c1 for 3s; wait 2s")
    (history,) = overview.experiences["broker"].groups
    rebalances = [rebalance for rebalance in history.rebalances if rebalance.since > 2 * SECOND]
    assert all(earlier.since <= earlier.until <= later.since for earlier, later in pairwise(rebalances))

    times = [event.at for event in events_of(overview) if "reassigned" in event.sentence and event.at > 2 * SECOND]
    ends = [rebalances[0].until, rebalances[-1].until]  # c1 leaves, and comes back.
    assert times == pytest.approx(ends, abs=SECOND / 10)
