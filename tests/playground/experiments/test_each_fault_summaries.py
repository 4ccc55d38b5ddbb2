"""The sentences of `--each-fault` omit no harm that lasts, and call nothing safe that is only lucky."""

from functools import partial

import pytest
from msgspec.structs import replace

from playground.experiments.each_fault.answer import Survey
from playground.experiments.each_fault.kept_failing import kept_failing_metrics
from playground.experiments.each_fault.report import FaultReport, TriedCure
from playground.experiments.each_fault.table import Detail
from playground.experiments.experiment import Experiment, Variant
from playground.scripts.files.scenario import script_scenario
from playground.scripts.files.single_fault import NO_FAULT, SingleFault, fault_duration

pytestmark = pytest.mark.slow
ETCD = 'services=["raft"] nodes=3'


def survey_of(settings, *faults):
    script = "use production\n" + "".join(f"set {setting}\n" for setting in settings.split())
    scenarios = {fault: script_scenario(script, "t", "t", [fault.setting]) for fault in faults}
    brief = {fault: replace(each, is_lean=True, brief_fault=fault) for fault, each in scenarios.items()}
    spec = scenarios[faults[0]].spec
    variants = [Variant("", scenario) for scenario in brief.values()]
    experiment = Experiment(variants, range(1, 2), measure=partial(kept_failing_metrics, duration=fault_duration(spec)))
    experiment.run()
    return Survey(dict(zip(faults, experiment.finished(), strict=True)), spec)


def test_the_broker_that_lacks_the_only_replica_is_lucky_and_a_separate_controller_is_not():
    cluster = 'services=["broker"] nodes=3 controllers=1 separate_controllers=true'
    topic = "num.partitions=1 default.replication.factor=1 min.insync.replicas=1"
    survey = survey_of(f"{cluster} {topic}", *(SingleFault("shut down", node) for node in ("n1", "n2", "n3")))
    (holder,) = survey.harmful
    (other,) = {"n2", "n3"} - {holder.fault.target}
    assert [fault.target for fault in survey.spared(holder.stopped[0])] == [other]
    assert "any broker that hosts it" in survey.answer()


def test_a_paused_member_of_three_keeps_a_third_of_the_requests_so_neither_a_design_nor_a_cure_survives():
    survey = survey_of(ETCD, SingleFault("pause", "n2"))
    (effect,) = survey.harmful
    assert effect.failing_percent == pytest.approx(33, abs=5)
    for sentence in (survey.answer(), TriedCure(["nodes=3"], [], "", survey).in_words(with_outages=False)):
        assert "survives" not in sentence


@pytest.mark.parametrize(("max_age", "survives"), [("300s", False), ("4500ms", True)])
def test_consumers_stay_with_an_isolated_leader_until_they_refresh_their_metadata(max_age, survives):
    """An isolated broker still responds to fetches, so its consumers get no error and no records."""
    settings = f'services=["broker"] nodes=3 broker.client.metadata_max_age={max_age}'
    survey = survey_of(settings, SingleFault("isolate", "n2"))
    (effect,) = survey.effects
    assert not effect.harms_requests
    assert survey.survives == survives
    assert any(effect.complaints()) != survives


@pytest.mark.parametrize("timeout", ["1s", "2500ms", "30s"])
def test_requests_keep_failing_whatever_the_timeout_of_a_client_with_little_traffic(timeout):
    settings = f"{ETCD} workload.rate=1 raft.client.request_timeout={timeout}"
    survey = survey_of(
        settings, SingleFault("kill", "n1"), *(SingleFault("pause", node) for node in ("n1", "n2", "n3"))
    )
    assert [str(effect.fault) for effect in survey.harmful] == ["pause n1", "pause n2", "pause n3"]


@pytest.mark.parametrize(("service", "kind"), [("ring", "isolate"), ("keeper", "pause")])
def test_requests_that_fail_only_until_a_timeout_expires_are_survived(service, kind):
    survey = survey_of(f'services=["{service}"] nodes=3 workload.rate=3', SingleFault(kind, "n1"))
    assert survey.effects[0].figures.failed
    assert survey.survives


@pytest.mark.parametrize(
    ("settings", "answer"),
    [
        ('services=["raft"] nodes=2', "reads and writes stop"),
        ('services=["ring"] nodes=3 write_consistency=ALL', "writes stop"),
    ],
)
def test_reads_are_said_to_stop_only_if_they_lack_their_quorum_too(settings, answer):
    assert survey_of(settings, SingleFault("pause", "n1")).answer().startswith(answer)


def test_clients_in_an_isolated_minority_are_not_said_to_reach_the_others():
    survey = survey_of(f'{ETCD} zones=3 client_zones=["app1=a"]', NO_FAULT, SingleFault("isolate", "a", is_zone=True))
    assert not survey.survives
    assert any(
        "also isolates the clients" in note for note in FaultReport(survey, None, Detail.BRIEF).limits(with_advice=True)
    )
