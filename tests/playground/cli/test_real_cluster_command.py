"""`playground run topics.txt`: its exit codes, its files, its script, and what it rejects."""

import io
import json
import shlex
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.broker.real_clusters import OFFSETS, Part, described, drawn, sound
from helpers.releases import playground
from helpers.tiers import cases

from algorithms.units import SECOND
from playground.io.input_file import TEXT
from playground.runner.run import Run
from playground.scripts.files import kafka_output
from playground.scripts.files.scenario import load, script_scenario
from playground.scripts.files.what_if import edited
from playground.systems.broker.lookup import newest_image
from playground.systems.broker.real_cluster import assessment
from playground.systems.broker.real_cluster.failures import Survey
from playground.systems.broker.real_cluster.layout import Cluster
from playground.systems.broker.real_cluster.reader import read_description
from playground.systems.broker.real_cluster.waits import LONGEST_WAIT, measure_waits

SOUND = described(sound())
STRICT = SOUND.replace("min.insync.replicas=2", "min.insync.replicas=3", 1)
SECRET = "node.id=1\nssl.key.password=hunter2\n"


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Run a file. The simulation of the waits has its own tests, and is skipped here to save seconds."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(assessment, "measure_waits", lambda cluster: [])

    def run(text, options=""):
        Path("topics.txt").write_text(text, encoding="utf-8")
        return playground("run", "topics.txt", *shlex.split(options))

    return run


def pipe(monkeypatch, text):
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))


ZOOKEEPER = "".join(
    f"Topic:{name}\tPartitionCount:1\tReplicationFactor:2\tConfigs:\n"
    f"\tTopic: {name}\tPartition: 0\tLeader: 1\tReplicas: 1,2\tIsr: 1,2\n"
    for name in ("visits", OFFSETS)
)


@pytest.mark.parametrize(
    ("text", "code", "verdict"),
    [
        (SOUND, 0, "pass"),
        (STRICT, 1, "fail"),
        (SOUND.partition("\n")[2], 3, "undecided"),
        (STRICT.replace("PartitionCount: 3", "PartitionCount: 4"), 1, "fail"),
        (SOUND + "kafka4:9092 (id: 4 rack: d) -> (\ncontroller.quorum.voters=4@kafka4:9093\n", 1, "fail"),
        (ZOOKEEPER, 3, "undecided"),
        (ZOOKEEPER + "broker.id=1\nlog.dirs=/data\n", 0, "pass"),
        (ZOOKEEPER + "min.insync.replicas=2\n", 1, "fail"),
    ],
    ids=["sound", "at risk", "incomplete", "both", "quorum", "unknown minimum", "default minimum", "stated minimum"],
)
def test_the_exit_code_and_all_formats_agree(run, text, code, verdict):
    ran = run(text, "--json r.json --junit r.xml --markdown r.md")
    facts = json.loads(Path("r.json").read_text("utf-8"))
    suite = ElementTree.parse("r.xml").find("testsuite")
    markdown = Path("r.md").read_text("utf-8")

    assert (ran.code, facts["verdict"]) == (code, verdict)
    assert run(text, "--each-fault") == ran
    failed = sum(bool(failure["topics"]) or failure["loses_quorum"] for failure in facts["failures"])
    assert int(suite.get("failures")) == len(suite.findall("*/failure")) == failed
    assert int(suite.get("errors")) == len(suite.findall("*/error")) == bool(facts["gaps"])
    for topic in facts["at_risk"]:
        assert topic in ran.out
        assert topic in markdown.replace("\\", "")


@pytest.mark.parametrize("seed", range(5))
def test_failures_are_listed_worst_first_and_every_topic_at_risk_has_one_mitigation(run, seed):
    facts = json.loads(run(described(drawn(seed, topics=12, partitions=(1, 4))), "--json -").out)
    now, *failures = facts["failures"]
    effects = ("data_loss", "offline", "no_acks_all")
    harms = [[sum(len(topic[effect]) for topic in failure["topics"]) for effect in effects] for failure in failures]

    assert now["kind"] == "now"
    assert harms == sorted(harms, reverse=True)
    assert {topic["topic"] for failure in facts["failures"] for topic in failure["topics"]} == set(facts["at_risk"])
    assert sorted(topic for it in facts["mitigations"] for topic in it["topics"]) == sorted(facts["at_risk"])


def test_topics_whose_different_plans_read_the_same_are_all_listed(run):
    cluster = sound(brokers=12, topics=3)
    for name, replicas in (("topic.0", [1, 4, 7]), ("topic.1", [1, 4, 7, 2])):
        cluster.topics[name] = [Part(replicas, replicas, 1)]
    (mitigation,) = json.loads(run(described(cluster), "--json -").out)["mitigations"]
    assert sorted(mitigation["topics"]) == ["topic.0", "topic.1"]


def test_the_reassignment_in_the_json_makes_the_file_pass(run):
    cluster = sound(brokers=6)
    cluster.topics["topic.0"] = [Part([1, 4, 2], [1, 4, 2], 1), Part([5], [5], 5)]
    for move in json.loads(run(described(cluster), "--json -").out)["reassignment"]["partitions"]:
        replicas = move["replicas"]
        cluster.topics[move["topic"]][move["partition"]] = Part(replicas, replicas, replicas[0])
    assert run(described(cluster)).code == 0


def test_a_verbose_report_names_every_topic_of_a_brief_one(run):
    text = described(drawn(1, topics=60))
    at_risk = json.loads(run(text, "--json -").out)["at_risk"]
    brief, verbose = run(text).out, run(text, "-v").out
    assert len(brief) < len(verbose)
    assert all(f"{topic} (" in verbose for topic in at_risk)


def test_standard_input_gives_the_same_answer_and_no_password_is_printed_or_saved(run, monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    expected = json.loads(run(STRICT + SECRET, "--json -").out)
    pipe(monkeypatch, STRICT + SECRET)
    assert json.loads(playground("run", "-", "--json", "-").out) == expected | {"scenario": "stdin"}

    pipe(monkeypatch, STRICT + SECRET)
    scenario = load("-")
    outputs = [run(STRICT + SECRET, options) for options in ("-v", "--json -", "--show-script")]
    assert "hunter2" not in repr((scenario, outputs))
    assert not list(tmp_path.glob("state/**/*.chaos"))


@pytest.mark.slow
def test_the_file_is_not_published_as_if_it_were_a_script(run):
    Path("topics.chaos").write_text(SOUND + SECRET, encoding="utf-8")
    assert "#script=" not in playground("share", "topics.chaos").out
    ran = playground("learn", "topics.chaos", "--html", "page.html")
    assert (ran.code, "--show-script" in ran.err, Path("page.html").exists()) == (2, True, False)


def test_a_sweep_without_faults_does_not_pass_a_cluster_at_risk(run):
    assert run(STRICT).code == 1
    ran = playground("sweep", "topics.txt", "--seeds", "1", "--no-store")
    assert (ran.code, "playground run topics.txt" in ran.err) == (2, True)


@pytest.mark.slow
def test_a_sweep_runs_the_excerpt_with_a_fault(run):
    run(SOUND)
    ran = playground("sweep", "topics.txt", "--set", "fault=kill b1", "--seeds", "1", "--jobs", "1", "--no-store")
    assert ran.code == 0, ran


def test_only_kafkas_output_may_exceed_the_size_of_a_scenario(run, monkeypatch):
    large = described(sound(topics=30, partitions=120))
    assert len(large) > TEXT
    assert run(large).code == 0
    assert "250 kB" in run("wait 1s\n" * TEXT).err
    monkeypatch.setattr(kafka_output, "LARGEST_OUTPUT", TEXT + 1000)
    assert "251 kB" in run(large).err


@pytest.mark.parametrize("text", [SECRET, SOUND[SOUND.index("kafka1") :], SOUND.partition("\n")[0]])
def test_a_file_without_partitions_is_told_which_output_it_needs(run, text):
    ran = run(text)
    assert ran.code == 2
    assert "kafka-topics.sh --describe" in ran.err


@pytest.mark.parametrize("options", ["--set acks=1", "--seeds 3", "--compare acks=1,all", "--save r.json", "--seed 2"])
def test_options_that_need_a_simulation_are_rejected_with_the_way_to_one(run, options):
    ran = run(SOUND, options)
    assert ran.code == 2
    assert "fault=kill" in ran.err


@pytest.mark.parametrize("seed", cases(quick=[8], slow=[1, 2], long=[0, 4, *range(9, 60)]))
def test_the_script_starts_in_the_state_of_the_file(run, seed):
    cluster = drawn(seed, brokers=(1, 6), topics=5, partitions=(1, 3))
    cluster.topics[OFFSETS] = cluster.topics.pop("topic.4")
    cluster.min_isr[OFFSETS] = 2
    cluster.racks = {broker: rack and f"/dc 1/{rack}" for broker, rack in cluster.racks.items()}
    simulation = Run(script_scenario(run(described(cluster), "--show-script").out, "t", "t"))
    simulation.play_to(10 * SECOND)
    image = newest_image(simulation.session.world, "broker")

    def nodes(brokers):
        return tuple(f"b{broker}" for broker in brokers)

    assert set(Survey(read_description(described(cluster), "t").cluster).at_risk) <= set(image.topics)
    for topic in image.topics:
        expected = [
            (nodes(it.replicas), nodes(it.isr), f"b{it.leader}" if it.leader else "") for it in cluster.topics[topic]
        ]
        assert [(it.replicas, it.in_sync_replicas, it.leader) for it in image.of_topic(topic)] == expected


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[2], long=[3]))
def test_the_excerpt_of_a_large_cluster_shows_the_failure_that_the_report_suggests(run, seed):
    text = described(drawn(seed, brokers=(70, 70), topics=40, partitions=(1, 90)))
    *_, setting = shlex.split(run(text).out.splitlines()[-1])
    scenario = edited(load("topics.txt"), [setting])
    settings = scenario.spec.services[0].settings

    assert setting.split()[-1] in scenario.spec.nodes
    assert len(settings.topic_settings) + settings.omitted_topics == 40


@pytest.mark.slow
@pytest.mark.parametrize(("session", "voters"), [(9, ()), (4, ("1",))])
def test_the_waits_follow_from_the_session_timeout_and_the_request_timeout(session, voters):
    cluster = Cluster((), ("1",), voters=voters, timeouts={"broker.session.timeout.ms": session * 1000})
    waits = {wait.fault: (wait.acks_all / SECOND, wait.acks_1 / SECOND) for wait in measure_waits(cluster)}
    election = (1, 7) if voters else (-2.5, 2)  # A new controller starts each session anew, after its election.

    assert max(waits["shut down"]) < 2
    assert all(session + election[0] <= wait <= session + election[1] for wait in waits["kill"])
    assert all(30 <= wait <= 32 for wait in (*waits["pause"], waits["isolate"][0]))
    assert waits["isolate"][1] < 1


@pytest.mark.slow
def test_unusual_timeouts_neither_stall_the_command_nor_change_the_verdict():
    slow = assessment.assess(SOUND + "broker.session.timeout.ms=120000\ncontrolled.shutdown.enable=false\n", "t")
    assert {wait.fault: wait.acks_all for wait in slow.waits} == dict.fromkeys(
        ("kill", "pause", "isolate"), LONGEST_WAIT
    )
    for setting in ("broker.heartbeat.interval.ms=1", "broker.heartbeat.interval.ms=20000"):
        odd = assessment.assess(SOUND + setting, "t")
        assert (odd.outcome, odd.waits) == ("pass", [])
