"""A report hides no harm that lasts, invents no outage, and names only settings that matter."""

import re

import pytest
from helpers.measured import (
    MS,
    SECOND,
    figures_after,
    flowing,
    lean_scenario,
    lean_script,
    report,
    scenario_of,
    script,
)
from helpers.releases import playground
from helpers.tiers import cases

from playground.health.unavailability import MissingResource, Work
from playground.record.words.sentences import sentences_of
from playground.report.headline import headline
from playground.scripts.steps.length import length_of

SMALL = ("nodes=3", "workload.rate=5")
BROKER = ('services=["broker"]', *SMALL)
RAFT = ('services=["raft"]', *SMALL)
RING = ('services=["ring"]', *SMALL)
PRODUCTION = "use production\n"
PAYMENTS = "topic create payments --partitions 3 --replicas 1\nwait 200ms\n"
OPEN_TRANSACTION = "transaction begin on app1\nproduce orders a 1 on app1\nkill app1\n"
WRITER = ("broker.client.app1.transactional_id=writer", 'workload.clients=["app2"]', "broker.num_partitions=1")
READ_COMMITTED = "broker.client.isolation_level=read_committed"


def figures_of(steps, *settings):
    (figures,) = figures_after(lean_scenario(steps, *settings)).values()
    return figures


def told(figures):
    return " ".join(sentences_of("it", figures))


# ---------------------------------------------------------------- what stays down


def test_the_first_lines_say_what_stayed_down_and_the_run_still_passes():
    _, result = script("kill n1 n2\nwait 2s", *RAFT)
    assert re.match(r"Raft was unavailable .* still unavailable at the end\.", headline(result))
    assert "No guarantee was broken." in " ".join(report(result).split())
    assert result.exit_code == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "states"),
    [("kill n1 n2", ["still unavailable", "still unavailable"]), ("kill c1 c2", ['the group "billing" is behind'])],
)
def test_a_report_of_several_services_tells_those_that_are_down_from_those_that_are_behind(fault, states):
    _, result = lean_script(f"{fault}\nwait 3s", 'services=["raft","broker"]', *SMALL)
    assert re.findall('still unavailable|the group "billing" is behind', headline(result)) == states


@pytest.mark.slow
def test_a_comparison_does_not_say_that_the_death_of_all_nodes_hit_no_range(tmp_path):
    file = tmp_path / "dead.chaos"
    file.write_text('set services=["ring"]\nset ring.sloppy_quorum=false\nkill n1 n2 n3\nwait 3s\n', encoding="utf-8")
    table = playground("run", str(file), "--compare", "nodes=3,5", "--seeds", "1", "--jobs", "1", "-v").out
    assert re.search(r"ranges affected +6 of 6 +\d+ of 10", table)


def test_a_script_can_forbid_that_something_stays_down():
    run, _ = script(
        "kill n1\nwait 1s\nexpect stayed-down-for() == 0\nkill n2\nwait 1s\nexpect stayed-down-for() == 0", *RAFT
    )
    minority, majority = run.script.claims
    assert minority.held
    assert not majority.held
    assert "n1 and n2 are down" in majority.causes[0]


@pytest.mark.parametrize(("quorum", "work"), [("ring.r=3", Work.READS), ("ring.w=3", Work.WRITES)])
def test_a_quorum_of_all_replicas_stops_with_one_of_them(quorum, work):
    (stoppage,) = figures_of("kill n1\nwait 1s", *RING, "ring.sloppy_quorum=false", quorum).stayed_down
    assert (stoppage.work, stoppage.lack, stoppage.length) == (work, MissingResource.REPLICAS, SECOND)


def test_a_topic_that_nobody_uses_is_down_for_as_long_as_its_only_replica():
    figures = figures_of(PAYMENTS + "kill n2 for 3s\nwait 1s\nkill n3\nwait 2s", *BROKER)
    (earlier,) = figures.came_back
    (last,) = figures.stayed_down
    assert 3 * SECOND <= earlier.length < 4 * SECOND
    assert last.length == 2 * SECOND
    for stoppage in (earlier, last):
        (partition,) = stoppage.shards
        assert partition.startswith("payments/")
        assert partition in told(figures)


def test_brokers_go_on_while_they_do_not_hear_that_their_controller_has_fenced_them():
    apart = ("nodes=4", "broker.controllers=1", "broker.separate_controllers=true")
    figures = figures_of("isolate n1\nwait 2s", 'services=["broker"]', *apart)
    assert (figures.availability, figures.stayed_down) == (100, ())


@pytest.mark.parametrize(("replicas", "stopped"), [(1, [Work.COMMITS]), (3, [])])
def test_a_group_commits_only_while_its_offsets_have_a_replica(replicas, stopped):
    factor = f"broker.offsets_topic_replication_factor={replicas}"
    figures = figures_of("kill coordinator(billing)\nwait 2s", *BROKER, factor)
    assert [stoppage.work for stoppage in figures.stayed_down] == stopped
    assert ("cannot commit or rebalance" in told(figures)) is bool(stopped)


@pytest.mark.parametrize(
    ("steps", "settings", "is_held"),
    [
        (OPEN_TRANSACTION, (*WRITER, READ_COMMITTED), True),
        (OPEN_TRANSACTION, WRITER, False),
        ("kill n3\n", ("broker.num_partitions=1", "broker.client.acks=1"), True),
    ],
    ids=["read_committed", "read_uncommitted", "acks=1"],
)
def test_acknowledged_records_are_held_back_until_their_consumer_may_see_them(steps, settings, is_held):
    figures = figures_of(f"{PRODUCTION}{steps}wait 2s", *BROKER, *settings)
    assert figures.held_back_for == pytest.approx(2 * SECOND * is_held, abs=SECOND / 2)
    assert ("not visible to" in told(figures)) is is_held


# ---------------------------------------------------------------- outages and their causes


@pytest.mark.parametrize("rate", cases(quick=[3], long=[1, 10, 40]))
@pytest.mark.parametrize(("service", "node"), [("raft", "follower"), ("ring", "n2")])
def test_a_member_that_fails_its_share_of_the_requests_is_no_outage(service, node, rate):
    settings = (f'services=["{service}"]', "nodes=3", f"workload.rate={rate}")
    figures = figures_of(f"{PRODUCTION}isolate {node}\nwait 10s", *settings)
    assert (figures.outage_count, figures.cut_off) == (0, {})
    assert f"no outage, but {figures.failed} of {figures.requests} requests fail" in told(figures)


def test_clients_that_reach_only_a_minority_have_an_outage():
    figures = figures_of(f"{PRODUCTION}partition n2 app1 app2 | n1 n3\nwait 3s", *RAFT)
    assert figures.longest_outage > 2500 * MS


def test_each_of_two_outages_has_a_sentence():
    sentences = told(figures_of("kill n1 n2 for 1s\nwait 1s\nkill n2 n3 for 2s\nwait 1s", *RAFT))
    assert "n1 and n2 are down" in sentences
    assert "n2 and n3 are down" in sentences


def test_a_cause_quotes_the_timeout_of_the_client_that_has_waited():
    settings = (
        'workload.clients=["app2"]',
        "broker.client.app2.request_timeout=5s",
        "broker.client.delivery_timeout=9s",
    )
    assert "request.timeout.ms: 5 s" in told(
        figures_of("pause partition-leader(orders/0)\nwait 4s", *BROKER, *settings)
    )


NAMED = {
    "session.timeout.ms": ("kill c1 for 1s\nwait 26s", "unread_for", "client.session_timeout", "24s", "6s", ()),
    "metadata.max.age.ms": ("isolate n2\nwait 60s", "unread_for", "client.metadata_max_age", "300s", "2s", ()),
    "group.initial.rebalance.delay.ms": (
        "wait 10s\nkill c1 c2 for 7s\nwait 25s", "unread_for", "group_initial_rebalance_delay", "20s", "1s",
        ("broker.client.session_timeout=6s",),
    ),
    "fetch.max.wait.ms": (
        "wait 20s", "unread_for", "client.fetch_max_wait", "500ms", "100ms",
        ("broker.client.request_timeout=500ms", "broker.client.reconnect_backoff=1s"),
    ),
    "transaction.timeout.ms": (
        f"{OPEN_TRANSACTION}wait 50s", "held_back_for", "client.transaction_timeout", "60s", "5s",
        (*WRITER, READ_COMMITTED),
    ),
    "retry.backoff.max.ms": ("kill n2\nwait 25s", "unread_for", "client.retry_backoff_max", "8s", "100ms", ()),
    "broker.session.timeout.ms": ("kill n2\nwait 20s", "longest_outage", "broker_session_timeout", "18s", "4s", ()),
    "request.timeout.ms": ("pause n2\nwait 45s", "longest_outage", "client.request_timeout", "40s", "3s", ()),
    "heartbeat.interval.ms": ("shut down c1\nwait 15s", "unread_for", "client.heartbeat_interval", "12s", "500ms", ()),
}  # fmt: skip
"""By the name in a sentence: the steps, the figure, the setting with a high and a low value, and further settings."""


@pytest.mark.parametrize("name", cases(slow=list(NAMED)[:1], long=list(NAMED)[1:]))
def test_lowering_the_setting_that_a_cause_names_takes_most_of_the_harm_away(name):
    steps, figure, setting, high, low, others = NAMED[name]
    before = figures_of(PRODUCTION + steps, *BROKER, *others, f"broker.{setting}={high}")
    after = figures_of(PRODUCTION + steps, *BROKER, *others, f"broker.{setting}={low}")
    harm = {"unread_for": before.unread, "longest_outage": before.outage}.get(
        figure, before.groups["billing"].held_back
    )
    assert f"({name}: " in harm.cause
    assert getattr(after, figure) < getattr(before, figure) / 2


# ---------------------------------------------------------------- advice


def test_cassandra_is_advised_nothing_that_it_lacks():
    _, result = script(f"{PRODUCTION}put x old\nskew app1 -5s\nput x new\nwait 100ms", *RING)
    assert [finding.prevention for finding in result.by_design] == [""]
    assert "NTP" in flowing(result)


@pytest.mark.parametrize(
    ("condition", "can_help"),
    [
        ("outages(raft) == 0", False),
        ("outage(raft) < 1ms", False),
        ("outages(raft) == 2", True),
        ("leader(raft)", True),
    ],
)
def test_waiting_is_advised_only_if_it_can_help(condition, can_help):
    run, _ = script(f"kill n1 n2 n3 for 500ms\nexpect {condition}\nwait 1ms", *RAFT)
    assert ("try: wait until" in run.script.claims[0].detail) is can_help


@pytest.mark.parametrize(
    "steps",
    ["kill n1 for 300ms\nwait 200ms", "at 100ms kill n1 for 1s\nat 200ms pause n2 for 100ms\nwait 50ms"],
)
def test_the_length_of_a_script_is_known_beforehand(steps):
    run, result = script(steps, *RAFT)
    assert length_of(line.step for line in run.scenario.lines) == result.overview.until


def test_a_script_that_waits_for_the_cluster_has_no_known_length():
    assert length_of(line.step for line in scenario_of("wait until leader(raft) within 5s").lines) is None
