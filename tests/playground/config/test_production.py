"""The cluster `production`: its clock, its rules for scripts, and what a report says that it assumed."""

import pytest
from helpers.cheap_runs import unhealed_result
from msgspec.structs import replace

from nodes.observation import Turn
from playground.cluster import recording
from playground.cluster.session import Session
from playground.config.default_cluster import CLUSTERS, named_cluster
from playground.config.settings_in_force import set_lines, timeout_in_words
from playground.config.variation import varied
from playground.debugger.saved_runs.comparing import compare
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.why.graph import Graph
from playground.export.page import chapter
from playground.io.errors import BadInput
from playground.meters.recorder.second_run import second_run
from playground.model.steps import Wait
from playground.runner.run import Run
from playground.scripts.files.scenario import load, script_scenario
from playground.scripts.files.what_if import edited, load_edited

SECOND = 1_000_000
RAFT = 'set services=["raft"]\nset nodes=3\n'


def script(text):
    return script_scenario(text, "test.chaos", "test.chaos")


def result_of(text):
    return Run(script(text)).play().result()


def turns_of(spec, zero):
    """Who had a turn, and how long after `zero`."""
    turns = []
    session = Session(spec, 1, (lambda seen: turns.append(seen) if type(seen) is Turn else None,))
    session.run_until(zero + SECOND)
    return [(turn.at - zero, turn.node, type(turn.event), len(turn.effects)) for turn in turns]


@pytest.mark.parametrize(
    "service", ["raft", pytest.param("ring", marks=pytest.mark.slow), pytest.param("broker", marks=pytest.mark.slow)]
)
def test_a_head_start_only_shifts_the_clock(service):
    early = script(f'use production\nset services=["{service}"]\nwait 1s').spec
    late = replace(early, head_start=0, workload=replace(early.workload, start=early.head_start))
    assert turns_of(early, 0) == turns_of(late, early.head_start)


@pytest.mark.slow
def test_at_time_zero_every_service_is_ready():
    result = result_of("use production\nwait 2s")
    assert result.verdict == "pass"
    assert not result.by_design
    for figures in result.figures.values():
        assert (figures.availability, figures.longest_outage, figures.slow, figures.lost_writes) == (100, 0, 0, 0)
    assert result.figures["broker"].unread_for < SECOND // 10


def test_longer_timeouts_get_a_longer_head_start():
    slow = script(f"use production\n{RAFT}set raft.election_timeout_shortest=20s\nwait 1s").spec
    assert Session(slow, 1).leader("raft")


@pytest.fixture(scope="module")
def fail_over():
    return Run(script(f"use production\n{RAFT}at 500ms kill leader\nwait 2s")).play()


def test_a_fault_has_the_time_that_the_script_gives_it(fail_over):
    assert fail_over.result().faults[0].at == SECOND // 2


@pytest.mark.slow
def test_a_saved_run_opens_and_replays_although_its_first_events_have_negative_times(fail_over):
    origin = origin_of(fail_over.recording)
    assert origin.checkpoints[0].at < 0
    stored = recording.read(recording.save(fail_over.recording, origin), "test")
    assert stored.origin.digest == fail_over.digest
    assert compare(stored, stored.recording.until) is None


@pytest.mark.slow
def test_observers_that_need_the_session_see_the_head_start(fail_over):
    assert Graph.of(fail_over.recording).points[0].at == -fail_over.scenario.spec.head_start
    html = chapter(fail_over, fail_over.result()).html
    assert "kill n" in html
    assert "left: -" not in html, "The boot before the time 0 is not drawn."
    assert second_run(fail_over.session).operations == fail_over.operations


def test_the_last_wait_outlasts_a_consumers_session():
    scenario = script("use production\nkill c1")
    last = scenario.lines[-1].step
    assert isinstance(last, Wait)
    assert last.duration > scenario.spec.services[-1].client.session_timeout
    assert script("kill c1").lines[-1].step == Wait(2 * SECOND)


def test_a_workload_setting_reaches_every_service_only_in_production():
    def rates(text):
        spec = script(f"{text}\nwait 1s").spec
        return [spec.work(service.name).rate for service in spec.services]

    assert rates("use production\nset workload.rate=50") == [50, 50, 50]
    assert rates("use production\nset workload.rate=50\nset workload.raft.rate=7") == [50, 7, 50]
    assert rates("set workload.rate=50") == [50, 10, 10]


@pytest.mark.parametrize(
    ("header", "words"),
    [
        ("set workload.rate=50", "applies only to ring"),
        ('set services=["broker"]\nset workload.keys=1', "round_robin=6 fills the partitions in turn"),
    ],
)
def test_a_setting_that_does_less_than_it_seems_gets_a_remark_on_the_demo_cluster_only(header, words):
    (remark,) = script(f"{header}\nwait 1s").remarks
    assert words in remark
    assert not script(f"use production\n{header}\nwait 1s").remarks


def test_use_as_a_setting_equals_the_line_and_keeps_the_scripts_own_settings(tmp_path):
    path = tmp_path / "plain.chaos"
    path.write_text(f"use dashboard\n{RAFT}kill leader\n", encoding="utf-8")
    moved = load_edited(str(path), ["use=production"])
    written = script(f"use production\n{RAFT}kill leader\n")
    assert (moved.spec, moved.lines, moved.expect) == (written.spec, written.lines, written.expect)


def test_a_scenario_with_its_own_cluster_cannot_use_another():
    with pytest.raises(BadInput, match="defines its own cluster"):
        edited(load("raft-leader-crash"), ["use=production"])


@pytest.mark.parametrize("name", CLUSTERS)
def test_the_printed_settings_make_the_same_cluster_from_any_other(name):
    spec = varied(named_cluster(name, "test"), ["zones=2", "broker.client.c2.process_time=3ms"])
    header = "\n".join(set_lines(spec))
    assert script(f"use {name}\n{header}\nwait 1s").spec == spec
    if name == "side-by-side":
        again = script(f"use production\n{header}\nwait 1s").spec
        assert [each.settings for each in again.services] == [each.settings for each in spec.services]


def test_the_cause_of_an_outage_names_the_deciding_setting_with_its_value_in_force():
    figures = result_of(f"use production\n{RAFT}set raft.election_timeout_shortest=1500ms\nkill leader").figures["raft"]
    assert figures.outage.cause.endswith("(--election-timeout: 1.5 s)")
    assert figures.longest_outage > 1.3 * SECOND


def test_a_real_name_with_a_value_of_its_own_stands_only_for_the_default():
    spec = named_cluster("production", "test")
    assert timeout_in_words(spec.services[0], "suspicion_time").startswith("phi_convict_threshold=8")
    other = varied(spec, ["ring.suspicion_time=5s"])
    assert timeout_in_words(other.services[0], "suspicion_time") == "suspicion_time: 5 s"


@pytest.mark.slow
def test_a_group_that_falls_behind_on_the_demo_cluster_blames_its_process_time():
    header = 'set services=["broker"]\nload 3\nwait 3s'
    assert unhealed_result(script(header)).figures["broker"].unread.cause.endswith("(process_time: 40 ms)")
    assert unhealed_result(script(f"use production\n{header}")).figures["broker"].unread_for < SECOND // 10


def test_a_report_names_its_cluster_and_only_the_demo_points_to_production():
    demo, real = (result_of(f"{use}\n{RAFT}wait 100ms").cluster_line for use in ("", "use production"))
    assert demo.startswith("cluster: side-by-side")
    assert demo.endswith('add "use production" for real defaults')
    assert real.startswith("cluster: production (modelled on etcd")


FAR_APART = 'set services=["broker"]\nset nodes=3\nset zones=3\nset network.between_zones=40ms\n'


def test_a_slow_start_is_no_outage():
    figures = result_of(f"{FAR_APART}wait 3s").figures["broker"]
    assert (figures.longest_outage, figures.failed) == (0, 0)
    assert figures.served


def test_a_fault_during_the_start_is_measured():
    figures = result_of(f"{RAFT}at 0s kill n1 n2\nat 1s restart n1 n2\nwait 2s").figures["raft"]
    assert figures.longest_outage > SECOND // 2
