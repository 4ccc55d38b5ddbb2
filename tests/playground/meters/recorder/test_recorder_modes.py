"""The dashboard's recorder and a script's give the same record, except for what only the final checks know."""

import pytest
from helpers.drawn_scripts import drawn_script
from helpers.measured import SECOND, scenario_of
from helpers.tiers import cases
from msgspec.structs import asdict

from playground.cluster.session import Session, play_again
from playground.debugger.time_travel.keyframes import Keyframe
from playground.live_report.so_far import overview_so_far, record_so_far
from playground.meters.recorder.full import full_recorder_of
from playground.meters.recorder.live import LiveRecorder
from playground.record.run_record import NETWORK
from playground.runner.run import Run

FROM_THE_CHECKS = {"lost_writes", "never_read", "read_twice", "misread", "topics"}
CHECKED_METRICS = {*FROM_THE_CHECKS, "duplicates", "impact.lost_writes"}


def record_of(overview):
    metrics = {
        (service, name): value
        for service, figures in overview.figures.items()
        for name, value in asdict(figures).items()
        if name not in FROM_THE_CHECKS
    }
    requests = {service: experience.requests for service, experience in overview.experiences.items()}
    incidents = {service: record.all for service, record in overview.incidents.items()}
    return metrics, requests, incidents, overview.faults, overview.repairs, overview.end_states


def unchecked(record):
    """Return the labelled metrics and the findings that need no check. The dashboard does not count messages."""
    metrics = [own for own in record.metrics if own.name not in CHECKED_METRICS and own.labels["service"] != NETWORK]
    findings = [own for own in record.findings if CHECKED_METRICS.isdisjoint(own.metrics)]
    return metrics, findings


def watched(recording):
    session = Session(recording.spec, recording.seed)
    recorder = LiveRecorder(session)
    recorder.attach()
    play_again(session, recording)
    return recorder


@pytest.mark.parametrize("seed", cases(slow=[3, 9, 16], long=[*range(10, 16), *range(17, 30)]))
def test_both_modes_record_the_same_faults_requests_incidents_and_metrics(seed):
    run = Run.of(scenario_of(drawn_script(seed, is_production=seed % 7 == 2)))
    while (at := run.script.next_at()) is not None:
        run.play_to(at)
    full = run.result()
    live = record_so_far(watched(run.recording), list(full.figures))
    for part_of_live, part_of_full in zip(record_of(live.overview), record_of(full.overview), strict=True):
        assert part_of_live == part_of_full
    assert unchecked(live) == unchecked(full)


def test_a_session_keeps_its_full_recorder_beside_a_live_one_and_a_copy_has_none():
    run = Run.of(scenario_of('set services=["raft"]\nwait 1s'))
    LiveRecorder(run.session).attach()
    assert full_recorder_of(run.session) is run
    assert full_recorder_of(run.session.fork()) is None


def test_a_restored_recorder_continues_as_the_original_does_once_it_is_attached():
    scenario = scenario_of('set services=["ring"]\nwait 1s')
    original = LiveRecorder(Session(scenario.spec, scenario.seed))
    original.attach()
    original.session.run_until(SECOND)
    _, copy = Keyframe(original.session, original).restore()
    copy.attach()
    for recorder in (original, copy):
        recorder.session.do("disk n1 fail")
        recorder.session.run_until(2 * SECOND)
    assert any(not span.is_command for span in copy.fault_spans()), "The failed write crashes n1."
    assert record_of(overview_so_far(copy, ["ring"])) == record_of(overview_so_far(original, ["ring"]))
