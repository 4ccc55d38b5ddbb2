"""A script's topics get their own replication and producers, and their metrics add up to those of the broker."""

import random

import pytest
from helpers.measured import SECOND, flowing, lean_script, scenario_of, script
from helpers.tiers import cases

from playground.config.variation import varied
from playground.debugger.sharing.as_script import header_of
from playground.io.errors import BadInput
from playground.model.load import busy_clients, usual_rate
from playground.report.headline import headline
from playground.report.results import results_of
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.cures import Exposure
from playground.systems.broker.lookup import newest_image
from playground.systems.broker.safer_settings import cure

BROKER = 'set services=["broker"]\n'
KAFKA = 'use production\nset services=["kafka"]\n'
TWO_TOPICS = """\
set topic.clicks.replicas=2
set topic.clicks.min_isr=2
set topic.clicks.traffic=30
set topic.payments.partitions=3
set topic.payments.traffic=10
"""
KILL = "wait 1s\nkill n2 for 4s\nwait 2s\n"


def topics_of(text):
    return script(text)[1].figures["broker"].topics


def spec_of(text):
    return scenario_of(f"{text}wait 1s\n").spec


def drawn(seed):
    """A script, and the partitions, replicas, minimum ISR and traffic of each of its topics."""
    draw = random.Random(seed)
    topics = {}
    lines = [BROKER]
    for name in draw.sample(["clicks", "audit.log", "user-events", "orders"], draw.randint(2, 3)):
        replicas = draw.randint(1, 4)
        topics[name] = (draw.randint(1, 9), replicas, draw.randint(1, replicas), draw.choice([0, 15, 40]))
        fields = ("partitions", "replicas", "min_isr", "traffic")
        lines += (f"set topic.{name}.{field}={value}\n" for field, value in zip(fields, topics[name], strict=True))
    victims = draw.sample(["n1", "n2", "n3", "n4", "n5"], draw.randint(1, 2))
    return "".join([*lines, f"wait 1s\nkill {' '.join(victims)} for 4s\nwait 2s\n"]), topics, victims


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[2, 3], long=range(4, 60)))
def test_a_topic_stays_down_if_and_only_if_too_few_of_its_replicas_are_alive(seed):
    text, declared, victims = drawn(seed)
    run, result = script(text)
    image = newest_image(run.session.world, "broker")
    figures = result.figures["broker"]

    for name, (partitions, replicas, minimum, traffic) in declared.items():
        records = image.of_topic(name)
        assert [len(record.replicas) for record in records] == [replicas] * partitions
        fewest_alive = min(len(set(record.replicas) - set(victims)) for record in records)
        topic = figures.topics[name]
        # A failover takes a session timeout and perhaps an election, which is far less than the fault's 4 s.
        assert (topic.longest_outage > 3 * SECOND) == (fewest_alive < minimum), name
        # The arrivals are a Poisson process, and last 6.7 s.
        expected = traffic * 6.7
        assert abs(topic.requests - expected) <= 4 * expected**0.5, name

    assert sum(topic.requests for topic in figures.topics.values()) == figures.requests
    assert sum(topic.failed for topic in figures.topics.values()) == figures.failed
    if figures.requests:
        assert max(topic.longest_outage for topic in figures.topics.values()) == figures.longest_outage


@pytest.mark.slow
def test_a_cluster_whose_only_topic_is_idle_runs_to_its_end():
    _, result = lean_script(BROKER + "set topic.orders.traffic=0\n" + KILL)
    assert result.figures["broker"].requests == 0
    assert not result.failed_steps


@pytest.mark.slow
def test_the_headline_has_the_outage_of_a_topic_even_if_no_topic_has_traffic():
    idle = "set topic.orders.traffic=0\nset topic.clicks.replicas=1\nset topic.clicks.min_isr=1\n"
    _, result = lean_script(BROKER + idle + KILL)
    assert result.figures["broker"].requests == 0
    assert result.figures["broker"].topics["clicks"].longest_outage >= 4 * SECOND  # Its only replica is down for 4 s.
    assert "clicks" in headline(result)


def test_a_blocked_topic_does_not_delay_another():
    topics = topics_of(BROKER + TWO_TOPICS + KILL)
    assert topics["clicks"].failed > 0
    assert topics["payments"].failed == 0
    assert topics["payments"].latency_p99 < 2 * SECOND


def test_a_condition_and_the_summary_have_the_same_numbers_for_a_topic():
    shows = "show outage(clicks)\nshow outage(payments)\nshow latency(clicks, p99)\nshow availability(clicks)\n"
    _, result = script(BROKER + TWO_TOPICS + KILL + shows)
    clicks, payments, p99, availability = (block.number for block in result.shown)
    rows = {row.label: row.values["broker"].number for row in results_of(result.overview, result).summary}
    assert (rows["topic clicks"], rows["topic payments"]) == (
        pytest.approx(1000 * clicks),
        pytest.approx(1000 * payments),
    )

    topic = result.figures["broker"].topics["clicks"]
    assert 1000 * p99 == pytest.approx(topic.latency_p99)
    assert availability == pytest.approx(100 * (topic.requests - topic.failed - topic.waiting) / topic.requests)


@pytest.mark.slow
def test_a_failed_condition_explains_only_its_own_topic():
    _, result = lean_script(BROKER + TWO_TOPICS + KILL + "expect outage(payments) < 2s\nexpect outage(clicks) < 2s\n")
    assert [step.line for step in result.failed_steps] == [11]
    assert "topic clicks: " in flowing(result)
    assert "topic payments: " not in flowing(result)


@pytest.mark.slow
def test_only_the_topic_with_acks_1_loses_writes_in_an_isolation():
    text = BROKER + TWO_TOPICS + "set topic.clicks.acks=1\nwait 1s\nisolate n2 for 2s\nwait 2s\n"
    _, result = lean_script(text + "expect lost-writes(clicks) > 0\nexpect lost-writes(payments) == 0\n")
    figures = result.figures["broker"]
    assert not result.failed_steps
    assert {name: topic.lost_writes for name, topic in figures.topics.items()} == {
        "clicks": figures.lost_writes, "orders": 0, "payments": 0
    }  # fmt: skip


@pytest.mark.slow
def test_a_created_topic_stays_idle_and_its_row_names_the_setting_for_traffic():
    _, result = lean_script(BROKER + "topic create logs --replicas 1\n" + KILL + "expect outage(logs) > 3s\n")
    assert not result.failed_steps
    assert result.figures["broker"].topics["logs"].requests == 0
    assert "topic.logs.traffic" in flowing(result)


@pytest.mark.slow
def test_an_outage_of_the_only_busy_topic_is_no_outage_of_an_idle_one():
    text = BROKER + "set topic.orders.partitions=1\nset topic.orders.replicas=1\nset topic.idle.partitions=1\n"
    run, _ = lean_script(text + "wait 1s\n")
    image = newest_image(run.session.world, "broker")
    (victim,) = image.of_topic("orders")[0].replicas
    assert victim not in image.of_topic("idle")[0].replicas
    topics = topics_of(f"{text}wait 1s\nkill {victim} for 3s\nwait 1s\n")
    assert topics["orders"].longest_outage > 2 * SECOND
    assert topics["idle"].outage is None


@pytest.mark.slow
def test_a_topic_can_have_a_consumer_group_of_its_own():
    text = KAFKA + "set consumers=3\nset topic.clicks.traffic=20\nset topic.clicks.group=stats\n"
    run, result = lean_script(text + "set topic.clicks.consumers=4\nwait 2s\nadd consumer\nwait 5s\n")
    lanes = {group.name: group.history.lanes for group in result.overview.incidents["broker"].groups}
    assert {name: {partition.split("/")[0] for partition in own} for name, own in lanes.items()} == {
        "billing": {"orders"}, "stats": {"clicks"}
    }  # fmt: skip
    service = run.session.spec.services[0]
    groups = [own.settings.group_id for own in service.special if own.settings.subscribe]
    assert (groups.count("billing"), groups.count("stats")) == (3, 4)


def test_kafkas_names_mean_the_same_as_ours():
    ours = spec_of("set topic.a.b.replicas=2\nset topic.a.b.min_isr=1\nset topic.a.b.unclean=true\n")
    real = "replication.factor=2", "min.insync.replicas=1", "unclean.leader.election.enable=true"
    assert spec_of("".join(f"set topic.a.b.{setting}\n" for setting in real)) == ours


def test_a_later_setting_changes_a_declared_topic_and_keeps_the_rest():
    changed = varied(spec_of(TWO_TOPICS), ["topic.clicks.replicas=3", "topic.clicks.traffic=5"])
    assert changed == spec_of(TWO_TOPICS.replace("replicas=2", "replicas=3").replace("=30", "=5"))


def test_a_topics_traffic_adds_to_that_of_the_workload_and_reaches_no_other_service():
    plain = spec_of("")
    spec = spec_of(TWO_TOPICS)
    assert usual_rate(spec, "broker") == usual_rate(plain, "broker") + 30 + 10
    assert {service for _, service in set(busy_clients(spec)) - set(busy_clients(plain))} == {"broker"}
    assert usual_rate(spec_of("set topic.orders.traffic=7\n"), "broker") == 7
    assert usual_rate(spec_of("set topic.orders.traffic=0\n"), "broker") == 0


def test_a_scenario_declares_topics_as_a_script_does():
    text = 'title = "T"\nuse = "side-by-side"\nsteps = "wait 1s"\n[cluster.topic.clicks]\nreplicas = 2\ntraffic = 5\n'
    expected = spec_of("set topic.clicks.replicas=2\nset topic.clicks.traffic=5\n")
    spec = read_scenario(text, "t", "t.toml").spec
    assert (spec.services, spec.work("broker")) == (expected.services, expected.work("broker"))


def test_a_saved_script_declares_the_same_topics():
    run = Run(scenario_of(BROKER + TWO_TOPICS + "wait 10ms\n")).play()
    assert spec_of(header_of(run.session.recording())) == run.session.spec


def test_the_mitigation_gives_a_topic_one_more_replica_than_its_minimum():
    spec = spec_of(KAFKA + TWO_TOPICS)
    exposure = Exposure(spec.nodes, [frozenset([node]) for node in spec.nodes], ())
    cured = varied(spec, cure(spec.services[0], exposure).settings)
    assert cured.services[0].settings.topic_settings[0] == "clicks replicas=3 min_isr=2"


@pytest.mark.parametrize(
    ("line", "named"),
    [
        ("set topic.clicks.partitions=0", "at least 1"),
        ("set topic.clicks.replicas=6", "brokers (5)"),
        ("set topic.clicks.min_isr=4", "replicas (3)"),
        ("set topic.clicks.traffic=fast", "integer"),
        ("set topic.clicks.traffic=5001", "at most 5000"),
        ("set topic.clicks.acks=2", "0, 1 or all"),
        ("set topic.clicks.acks=1", "topic.clicks.traffic"),
        ("set topic.clicks.size=3", "partitions, replicas"),
        ("set topic.min.insync.replicas=2", "must name a topic"),
        ("set topic.__consumer_offsets.replicas=1", "not a valid topic name"),
        ("set topic.a_b.replicas=1\nset topic.a.b.replicas=1", "underscores"),
        ('set broker.topic_settings=["orders size=3"]', "entries such as"),
        ('set workload.broker.producers=["app1 orders nan"]', "app3 clicks 30"),
        ('set services=["raft"]\nset topic.clicks.replicas=1', '"broker" service'),
        ("expect outage(order) < 1s", '"orders"'),
        ("expect peak-lag(orders) < 5", "consumer group"),
    ],
)
def test_an_invalid_declaration_is_rejected_with_its_line_and_what_is_valid(line, named):
    with pytest.raises(BadInput, match="line") as error:
        scenario_of(f"{line}\nwait 1s\n")
    assert named in str(error.value)


@pytest.mark.slow
def test_a_producer_is_not_charged_with_the_outage_of_a_topic_that_it_does_not_use():
    """A topic with one replica is down for the whole fault, and one with three only until the controller fences n4."""
    logs = "set topic.logs.replicas=1\nset topic.logs.traffic=10\n"
    _, result = lean_script(f"{KAFKA}{logs}wait 1s\nkill n4 for 15s\nwait 2s\n")
    phase = next(phase for phase in results_of(result.overview, result).phases if not phase.is_baseline)
    service = phase.rows[0].service
    assert phase.row(service, "app1").outage.length < 11 * SECOND
    assert phase.row(service, "app3").outage.length > 14 * SECOND
    strips = result.overview.experiences[service].client_histories
    assert max(until for _, until in strips["app1"].partly_down) < 12 * SECOND
