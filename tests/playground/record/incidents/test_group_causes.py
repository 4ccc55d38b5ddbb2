"""Why a consumer group did not read: a member stopped, or the group waited for one."""

import pytest
from helpers.measured import MS, SECOND, lean_script, unhealed

from playground.health.group_history import Change
from playground.record.incidents.group_record import GroupIncidentKind
from playground.systems.broker.reporting.group_sentences import group_headline

pytestmark = pytest.mark.slow

KAFKA = 'use production\nset services=["broker"]\nset nodes=1\nset workload.rate=2\n'
STATIC_RESTART = f"{KAFKA}set group.instance.id=pod\nwait 6s\nkill c1 for 2s\nwait 3s"


def group_of(text, *settings, play=unhealed):
    _, result = play(text, *settings)
    (group,) = result.overview.incidents["broker"].groups
    return result, group


# ---------------------------------------------------------------- fatal errors


def test_a_static_member_that_restarts_within_its_session_is_rejected_under_kip_848():
    result, group = group_of(STATIC_RESTART, "group.protocol=consumer", play=lean_script)
    (kill,) = result.overview.faults
    (stop,) = group.of_kind(GroupIncidentKind.STOPPED_MEMBER)
    assert (stop.members, stop.cause, stop.lasts) == (("c1",), "UNRELEASED_INSTANCE_ID", True)
    assert kill.until < stop.since < kill.until + 500 * MS
    assert stop.trigger == (kill, kill.until, True)
    assert stop.fatal_error.is_rejection
    assert any(stop.cause in sentence for _, sentence in group_headline(group))


def test_the_classic_protocol_lets_that_member_replace_its_predecessor():
    _, group = group_of(STATIC_RESTART)
    assert group.of_kind(GroupIncidentKind.STOPPED_MEMBER) == []


def test_a_rejected_member_is_stopped_only_until_it_subscribes_again():
    result, group = group_of(f"{STATIC_RESTART}\nwait 45s\nrestart c1\nwait 6s", "group.protocol=consumer")
    *_, stop = group.of_kind(GroupIncidentKind.STOPPED_MEMBER)
    assert not stop.lasts
    assert stop.until == pytest.approx(result.overview.faults[-1].since, abs=500 * MS)


def test_consumers_without_an_offset_and_without_a_reset_policy_stop_although_their_group_accepts_them():
    _, group = group_of(f"{KAFKA}wait 2s\nadd consumer\nwait 8s", "auto.offset.reset=none")
    stops = group.of_kind(GroupIncidentKind.STOPPED_MEMBER)
    assert {member for stop in stops for member in stop.members} == {"c1", "c2", "c3"}
    assert {(stop.cause, stop.fatal_error.is_rejection) for stop in stops} == {("OFFSET_OUT_OF_RANGE", False)}


# ---------------------------------------------------------------- rebalances that wait


@pytest.mark.parametrize(("stuck", "other"), [("c1", "c2"), ("c2", "c1")])
def test_an_eager_rebalance_waits_for_the_member_that_is_stuck_in_a_batch(stuck, other):
    """The others give up their partitions at once, and get them back when `max.poll.interval.ms` has evicted it."""
    settings = ("max.poll.interval.ms=12000", f"broker.client.{stuck}.process_time=30s")
    _, group = group_of(f"{KAFKA}wait 3s\nadd consumer\nwait 14s", *settings)
    interruption = max(group.of_kind(GroupIncidentKind.INTERRUPTION), key=lambda incident: incident.impact.lag)
    assert {pause.member for pause in interruption.pauses} == {other}
    assert interruption.members == [stuck]
    (eviction,) = (event for event in group.history.member_events if event.change is Change.EVICTED)
    assert max(group.history.rebalance_waits, key=lambda wait: wait.until - wait.since) == (
        stuck,
        group.history.rebalances[-1].since,
        eviction.at,
    )


def test_a_prompt_rebalance_waits_for_nobody():
    _, group = group_of("wait 1s\nadd consumer\nwait 2s", 'services=["broker"]', "broker.client.revoke_time=0s")
    (interruption,) = group.of_kind(GroupIncidentKind.INTERRUPTION)
    assert interruption.members == []


# ---------------------------------------------------------------- the setting that a lag is blamed on

LOST_LEAVE = """set services=["broker"]
set consumers=3
set rebalance_protocol=kip-848
at 2000ms shut down n4 for 3500ms
at 2500ms shut down c1 for 1s
at 3500ms remove consumer
at 4100ms kill n2 for 2000ms
wait 5s"""
"""The coordinator dies before c3 has left, so its successor waits for the session of c3."""
STATIC_EXIT = 'set services=["broker"]\nset group.instance.id=pod\nwait 1s\nremove consumer\nwait 4s'
"""A static member that closes sends no LeaveGroup."""


@pytest.mark.parametrize(
    ("text", "session", "heartbeat"),
    [
        (LOST_LEAVE, "group.consumer.session.timeout.ms", "group.consumer.heartbeat.interval.ms"),
        (STATIC_EXIT, "session.timeout.ms", "heartbeat.interval.ms"),
    ],
    ids=["lost leave", "static member"],
)
def test_a_lag_grows_with_the_session_timeout_that_it_names_and_hardly_with_the_heartbeat(text, session, heartbeat):
    def run_with(session_ms, heartbeat_ms):
        return group_of(text, f"{session}={session_ms}", f"{heartbeat}={heartbeat_ms}")[1]

    group = run_with(1_500, 200)
    (lag,) = group.of_kind(GroupIncidentKind.LAG)
    assert f"({session}:" in lag.wait.cause
    assert run_with(2_500, 200).longest_unread - group.longest_unread == pytest.approx(SECOND, abs=300 * MS)
    assert run_with(1_500, 100).longest_unread - group.longest_unread == pytest.approx(0, abs=300 * MS)


@pytest.mark.parametrize(
    ("shorter", "longer"),
    [
        ("broker.session.timeout.ms", "replica.lag.time.max.ms"),
        ("replica.lag.time.max.ms", "broker.session.timeout.ms"),
    ],
)
def test_a_rebalance_waits_for_a_paused_replica_of_the_offsets_until_the_shorter_timeout(shorter, longer):
    text = 'set services=["broker"]\nset consumers=3\nat 1500ms add consumer\nat 2100ms pause n4 for 5s\nwait 1s'

    def run_with(milliseconds):
        return group_of(text, "rebalance_protocol=kip-848", f"{shorter}={milliseconds}", f"{longer}=9000")[1]

    group = run_with(1_500)
    assert f"({shorter}:" in group.of_kind(GroupIncidentKind.LAG)[0].wait.cause
    # A leader checks its ISR only every half of `replica.lag.time.max.ms`.
    assert run_with(3_000).longest_unread - group.longest_unread == pytest.approx(1_500 * MS, rel=0.75)


# ---------------------------------------------------------------- stalled commits

STAGGERED_STALLS = """set services=["broker"]
set nodes=3
at 1500ms partition n2 n3 | rest for 3000ms
at 2719ms slow n2 -- * 200ms
at 3691ms partition n1 n3 | rest
at 4342ms add node
wait 2s"""


def test_overlapping_stalls_are_as_long_as_the_longest_and_not_as_their_union():
    _, result = unhealed(STAGGERED_STALLS, seed=5177)
    (group,) = result.overview.incidents["broker"].groups
    (incident,) = group.of_kind(GroupIncidentKind.STALLED_COMMITS)
    longest = max(stall.until - stall.since for stall in group.history.commit_stalls)
    assert incident.length == longest < incident.until - incident.since
