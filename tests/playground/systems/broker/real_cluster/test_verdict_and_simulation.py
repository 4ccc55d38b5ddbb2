"""The verdict on a real cluster comes from rules. A simulation of all its partitions must never be worse."""

import pytest
from helpers.broker.real_clusters import described, drawn, state_after
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.systems.broker.lookup import newest_image
from playground.systems.broker.real_cluster.failures import NOW, Effect, Survey
from playground.systems.broker.real_cluster.reader import read_description
from playground.systems.broker.real_cluster.script import Traffic, first_steps, header_lines, node_of

KINDS = ("kill", "shut down", "pause", "isolate")
SHORT_TIMEOUTS = (
    "set broker.session.timeout.ms=2000",
    "set broker.heartbeat.interval.ms=500",
    "set broker.replica_lag_time_max=4s",
    "set broker.client.request_timeout=2s",
    "set broker.client.metadata_max_age=2s",
)
SLOW = [(12, "kill"), (4, "shut down"), (2, "pause"), (6, "isolate")]
"""These clusters have an unclean election, a broker that is down, and a quorum that one failure can take."""


def predicted(survey, failure, topic, number):
    now = survey.effects[NOW].get(topic, {}).get(number, Effect.NONE)
    return survey.effects[failure].get(topic, {}).get(number, now)


@pytest.mark.parametrize("seed", cases(quick=range(40), long=range(40, 1000)))
def test_the_verdict_follows_kafkas_documented_rules(seed):
    cluster = drawn(seed, brokers=(1, 7), partitions=(1, 4))
    survey = Survey(read_description(described(cluster), "t").cluster)
    failures = {"now": set(), **cluster.failures()}

    assert sorted(map(str, survey.effects)) == sorted(failures)
    for failure in survey.effects:
        for topic, parts in cluster.topics.items():
            expected = [state_after(cluster, topic, part, failures[str(failure)]) for part in parts]
            assert [predicted(survey, failure, topic, number) for number in range(len(parts))] == expected


def simulated(cluster, kind, failure, seed, should_recover):
    """The effect on each topic, as its producer and the checkers see it. A topic has one partition and one producer.

    The fault lasts longer while a topic that `should_recover` has not, since a client may try each silent broker.
    """
    nodes = sorted(map(node_of, failure.nodes))
    target = f"zone {failure.name}" if failure.kind == "rack" else nodes[0]
    lines = [
        *header_lines(cluster, {topic.name: Traffic(2) for topic in cluster.topics}),
        *SHORT_TIMEOUTS,
        'set expect.may_fail=["lost-write"]',
        *first_steps(cluster),
        f"at 6s {kind} {target}",
        "wait 100s",
    ]
    run = Run(replace(script_scenario("\n".join(lines), "t", "t"), is_lean=True), seed)
    for end in range(24 * SECOND, 100 * SECOND, 10 * SECOND):
        run.play_to(end)
        late = [it for it in run.histories["broker"] if end - 5 * SECOND <= it.invoked_at < end - SECOND]
        served = {it.key for it in late} - {it.key for it in late if it.outcome != "ok"}
        if should_recover <= served:
            break
    records = {it.topic: record for it, record in newest_image(run.session.world, "broker").partitions.items()}
    if kind == "isolate" and len(nodes) > 1:
        # A client can get stale metadata from these brokers in turn, whatever the layout. The report says so.
        served |= {topic.name for topic in cluster.topics if is_writable(records[topic.name], topic.min_isr, nodes)}
    run.finish()
    result = run.result()
    assert result.verdict == "pass", [check for check in result.checks if check.verdict != "pass"]

    effects = {}
    for topic, figures in result.figures["broker"].topics.items():
        if figures.lost_writes:
            effects[topic] = Effect.DATA_LOSS
        elif topic in served:
            effects[topic] = Effect.NONE
        else:
            effects[topic] = Effect.OFFLINE if records[topic].leader in ("", *nodes) else Effect.NO_ACKS_ALL
    return effects


def is_writable(record, min_isr, failed):
    in_sync = set(record.in_sync_replicas)
    return record.leader and in_sync.isdisjoint(failed) and len(in_sync) >= min(min_isr, len(record.replicas))


def case(seed):
    return pytest.param(seed, KINDS[seed % len(KINDS)])


@pytest.mark.parametrize(("seed", "kind"), cases(slow=SLOW, long=map(case, range(100, 140))))
def test_the_verdict_is_never_optimistic_for_any_broker_or_rack(seed, kind):
    cluster = read_description(described(drawn(seed, brokers=(3, 5), topics=6)), "t").cluster
    survey = Survey(cluster)

    for failure in survey.effects:
        # An isolated majority of the controllers fences all other brokers. The report says that anything can stop.
        if failure is NOW or (kind == "isolate" and failure in survey.without_quorum):
            continue
        verdicts = {topic.name: predicted(survey, failure, topic.name, 0) for topic in cluster.topics}
        seen = simulated(cluster, kind, failure, seed, {topic for topic in verdicts if not verdicts[topic]})
        for topic, verdict in verdicts.items():
            assert verdict >= seen[topic], f"{failure}: {topic}"
            if kind == "kill" and verdict is not Effect.DATA_LOSS:  # A loss depends on the order of events.
                assert verdict == seen[topic], f"{failure}: {topic}"
