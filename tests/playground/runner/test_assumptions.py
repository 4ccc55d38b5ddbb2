"""A run of `production` says the assumptions that can decide its answer, and only those. Its advice works."""

import shlex

import pytest
from helpers import measured
from helpers.cheap_runs import lean, to_last_step
from helpers.releases import playground
from msgspec.structs import replace

from playground.report.document import assumption_list
from playground.runner import assumptions
from playground.runner.run import Run, played
from playground.scripts.files.scenario import read_scenario, script_scenario
from playground.scripts.files.what_if import edited
from playground.systems.raft.production import PRODUCTION
from playground.text.console import lines_of
from playground.text.document import Wrap

KAFKA, ETCD, CASSANDRA = (f'set services=["{name}"]; set nodes=3; ' for name in ("broker", "raft", "ring"))
RF3 = KAFKA + "set replication.factor=3; "
TWO_REPLICAS = KAFKA + "set default.replication.factor=2; shut down n1; wait 3s"
TWO_SITES = CASSANDRA + 'set nodes=6; set zones=["dc1","dc2"]; set replication_factor=6; set consistency=LOCAL_QUORUM; '


def text_of(script):
    return f"use production; {script}; wait 3s".replace("; ", "\n")


def unhealed_result(scenario):
    """The assumptions are complete as soon as the final healing has begun."""
    running = to_last_step(Run(lean(scenario)))
    next(running.settle(), None)
    return running.result()


def run(script, options=""):
    return unhealed_result(edited(script_scenario(text_of(script), "test", "test"), shlex.split(options)[1::2]))


def said(result):
    return {each.topic: each for each in result.assumptions}


def is_down(result):
    return any(figures.stayed_down for figures in result.figures.values())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "topics"),
    [
        (KAFKA + "kill n1", "topic-defaults"),
        (KAFKA + "set min.insync.replicas=2; kill n1", "topic-defaults"),
        (KAFKA + "kill c1", ""),
        (KAFKA + "restart c1", "start-time"),
        (KAFKA + "set nodes=2; kill n1", "topic-defaults offsets-replicas controllers"),
        (KAFKA + "set nodes=1; set offsets.topic.replication.factor=1; kill n1", ""),
        (KAFKA + "set replication.factor=2; set KAFKA_MIN_INSYNC_REPLICAS=2; kill n1", ""),
        (KAFKA + "set replication.factor=2; topic alter orders --min-isr 2; kill n1", ""),
        (KAFKA + "load 2", "process-time capacity"),
        (KAFKA + "add node", "reassignment data-size never-compared"),
        (KAFKA + "add 3 partitions", "key-order partition-discovery"),
        (KAFKA + "set retention.ms=5000", "retention-check segment-size"),
        (KAFKA + "set retention.bytes=5000; set segment.bytes=1000", "retention-check"),
        (KAFKA + "topic delete orders", "auto-create"),
        (KAFKA + "set enable.auto.commit=false", "manual-commits"),
        (RF3 + "shut down n1", ""),
        (RF3 + "rolling restart", "start-time kafka-rolling-restart"),
        (RF3 + "lose n1 -> n2 30%", "kafka-loss"),
        (ETCD + "kill leader", ""),
        (ETCD + "pause follower", "keep-alive"),
        (ETCD + "cut n1 -- *", "keep-alive"),
        (ETCD + "partition n1 app1 app2 | n2 n3", ""),
        (ETCD + "pause follower for 2s", ""),
        (ETCD + "pause follower for 6s", "etcd-cut"),
        (ETCD + "isolate follower", "client-links"),
        (ETCD + "cut n1 n2", ""),
        (ETCD + "kill n1 for 1s", "start-time"),
        (ETCD + "set start_time=0s; kill n1 for 1s", ""),
        (ETCD + "lose n1 -> n2 5%; heal; calm", ""),
        ('set services=["raft"]; kill n1 n2', "nodes"),
        ('set services=["raft"]; kill n1 n5', ""),
        (CASSANDRA + "kill n1", ""),
        (CASSANDRA + "set zones=3; set consistency=LOCAL_QUORUM; kill n1", ""),
        (CASSANDRA + "set consistency=LOCAL_QUORUM; kill n1 n2", "commit-log-markers"),
        (CASSANDRA + "set write_consistency=ONE; kill n1 n2", "consistency commit-log-markers"),
        (CASSANDRA + "set read_consistency=ONE; kill n1 n2", "consistency commit-log-markers"),
        (CASSANDRA + "set nodes=5; kill n1 n2", "consistency keyspace-replicas commit-log-markers"),
        (CASSANDRA + "power-loss all", "never-compared"),
        (CASSANDRA + "set consistency=QUORUM; set commitlog_sync=batch; kill n1 n2", ""),
        (TWO_SITES + "kill zone dc2", "one-datacenter"),
    ],
)
def test_a_script_gets_the_assumptions_that_it_meets_and_their_options_settle_them(script, topics):
    found = said(run(script))
    assert list(found) == topics.split()
    for topic, each in found.items():
        if each.remedy.startswith("--set"):
            assert topic not in said(run(script, each.remedy))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "topic"),
    [
        (TWO_REPLICAS, "topic-defaults"),
        (RF3 + "set min.insync.replicas=1; kill n1 n2; wait 12s", "controllers"),
        (CASSANDRA + "kill n1 n2", "consistency"),
    ],
)
def test_the_advice_reverses_an_answer_that_the_assumption_has_decided(script, topic):
    result = run(script)
    assert is_down(result)
    assert not is_down(run(script, said(result)[topic].remedy))


@pytest.mark.slow
def test_the_final_healing_changes_no_assumption():
    """The producers time out during the healing, because their topic stays deleted."""
    script = KAFKA + "set auto.create.topics.enable=false; set enable.auto.commit=false; topic delete orders"
    healed = played(script_scenario(text_of(script), "test", "test")).result()
    assert healed.assumptions == run(script).assumptions != ()


@pytest.mark.slow
def test_a_measured_start_makes_two_absences_overlap():
    script = CASSANDRA + "restart n1; wait 1s; kill n2"
    result = run(script)
    assert not is_down(result)
    assert is_down(run(script, said(result)["start-time"].remedy))


def test_the_advised_partition_cuts_the_clients_off_too():
    line = said(run(ETCD + "isolate n2"))["client-links"].remedy
    assert list(said(run(ETCD + line))) == ["keep-alive"]


@pytest.mark.slow
def test_a_plain_kill_gets_two_lines_at_most():
    lines = lines_of([assumption_list(run("kill n1").assumptions)], 78, Wrap.ALWAYS)
    assert len(lines) == 2
    assert max(map(len, lines)) <= 78


def test_faults_that_were_never_compared_share_one_remark():
    found = said(run(ETCD + "kill n1; disk n2 full; disk n2 ok; skew n2 +1s; skew n3 +1s; raft: get x"))
    assert found["never-compared"].text == (
        'The simulation of "disk full" and "skew" has not been validated against the real systems'
    )


def test_only_production_has_assumptions():
    script = 'set services=["raft"]\nrestart n1\ndisk n2 full\nwait 1s'
    assert not played(script_scenario(script, "test", "test")).result().assumptions


@pytest.mark.slow
def test_a_value_in_a_toml_file_counts_as_stated():
    cluster = 'services = ["broker"]\nnodes = 3\nbroker = {default_replication_factor = 2, min_insync_replicas = 1}'
    text = f'title = "t"\nuse = "production"\nsteps = """\nkill n1\nwait 1s\n"""\n[cluster]\n{cluster}'
    assert not played(read_scenario(text, "test", "test")).result().assumptions


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "options"),
    [
        ("pause n2", ""),
        ("pause n2", "--compare pre-vote=true,false --seeds 1 --jobs 1"),
        ("set traffic=2; wait 1ms", "--each-fault --jobs 1"),
    ],
)
def test_every_form_of_an_answer_says_an_assumption(steps, options, tmp_path):
    script, page, facts = (tmp_path / name for name in ("a.chaos", "a.html", "a.json"))
    script.write_text(text_of(ETCD + steps))
    done = playground("run", str(script), *options.split(), "--html", str(page), "--json", str(facts))
    assert done.out.count("without keep-alive") == 1
    assert page.read_text(encoding="utf-8").count("without keep-alive") == 1
    assert "without keep-alive" in facts.read_text(encoding="utf-8")


def test_a_plug_in_may_give_its_differences_by_kind_of_fault(monkeypatch):
    part = replace(PRODUCTION, differences={"kill": "ours dies faster", "pause": "ours sleeps deeper"})
    monkeypatch.setattr(assumptions, "parts_of", lambda spec: [(spec.services[0], part)])
    assert [each.text for each in run(ETCD + "kill n1").assumptions] == ["ours dies faster"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "topic", "is_minor"),
    [
        (ETCD + "wait 3s; kill follower for 1s", "start-time", True),
        (ETCD + "wait 3s; kill n1 n2 for 2s", "start-time", False),
        (ETCD + "wait 3s; restart follower", "start-time", False),
        (KAFKA + "kill n1", "topic-defaults", False),
        (KAFKA + "skew n1 +1s", "topic-defaults", True),
        (KAFKA + "set enable.idempotence=false; wait 1s; kill n1", "duplicates", False),
        (CASSANDRA + "kill n1 n2", "commit-log-markers", False),
        (CASSANDRA + "add node", "cleanup", True),
        (CASSANDRA + "add node", "never-compared", True),
    ],
)
def test_only_an_assumption_that_could_change_the_answer_precedes_the_evidence(script, topic, is_minor):
    _, result = measured.script(text_of(script))
    assumption = said(result)[topic]
    assert assumption.is_minor == is_minor

    text = " ".join(measured.report(result).split())
    assert text.count(assumption.text) == 1
    assert (text.index(assumption.text) > text.index("requests succeeded ")) == is_minor


@pytest.mark.slow
def test_a_change_that_is_rejected_for_lack_of_a_quorum_offers_the_forced_recovery():
    _, result = measured.script(text_of(ETCD + "wait 3s; kill n2 n3; wait 2s; remove node n2 refused; wait 8s"))
    assert "--force" in measured.report(result)


@pytest.mark.slow
@pytest.mark.parametrize("cluster", ["side-by-side", "dashboard", "production"])
@pytest.mark.parametrize(
    ("command", "moves_keys"),
    [
        ("add partitions 3", True),
        ("topic alter orders --min-isr 1", False),
        ("topic alter orders --partitions 2 refused", False),
    ],
)
def test_every_cluster_warns_that_more_partitions_move_keys(cluster, command, moves_keys):
    text = f'use {cluster}\nset services=["broker"]\nset partitions=3\nwait 1s\n{command}\nwait 200ms'
    assert ("key-order" in said(unhealed_result(script_scenario(text, "test", "test")))) == moves_keys
