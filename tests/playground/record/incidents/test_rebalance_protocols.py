"""A join, a clean leave, a crash and an eviction cost what Kafka documents, under each rebalance protocol.

The sources are KIP-62 (the poll interval), KIP-429 (cooperative rebalancing), KIP-848, and the Javadoc of
`ConsumerRebalanceListener`. A member learns of a rebalance from a heartbeat, and acts on it between two batches.
"""

import pytest
from helpers.measured import MS, SECOND, lean_script
from helpers.tiers import cases

from playground.health.group_history import Change, LaneState
from playground.record.incidents.group_record import GroupIncidentKind

HEARTBEAT = 200 * MS
SESSION = 1_200 * MS
"""These two are the preset's, for all three protocols."""
LISTENER = 500 * MS
POLL_LIMIT = 2 * SECOND
BATCH = 3 * 10 * MS
POLL_TIMEOUT = 50 * MS
"""How long a poll waits for records."""
TRAVEL = 100 * MS
"""Enough for the few round trips of a rebalance."""
AT = 2 * SECOND
ALL = {f"orders/{number}" for number in range(6)}

pytestmark = pytest.mark.parametrize("protocol", cases(quick=["cooperative"], slow=["eager", "kip-848"]))


def group_after(protocol, steps, *settings, consumers=3):
    """Run the steps. Auto-commits are so rare that only the commit before a revocation can prevent duplicates."""
    header = (
        'services=["broker"]',
        f"rebalance_protocol={protocol}",
        f"consumers={consumers}",
        "process_time=10ms",
        f"revoke_time={LISTENER}us",
        "auto_commit_interval=1min",
        *settings,
    )
    _, result = lean_script("".join(f"set {setting}\n" for setting in header) + f"wait {AT}us\n{steps}\n")
    assert result.verdict == "pass"
    (group,) = result.overview.incidents["broker"].groups
    return group


def owned_by(group, member, at=AT):
    owners = {name: [it.member for it in lane if it.since < at][-1] for name, lane in group.history.lanes.items()}
    return {name for name, owner in owners.items() if owner == member}


def pauses_of(group, partitions):
    return [pause for pause in group.pauses if pause.length and pause.partition in partitions]


def paused(group):
    return {pause.partition for pause in pauses_of(group, ALL)}


def repeated(group):
    """The partitions in which records were delivered twice."""
    return {anomaly.partition for anomaly in group.history.anomalies if anomaly.at <= group.until}


def longest_takeover(protocol):
    """The survivors need a heartbeat. Only eager ones must also give up their own partitions."""
    return HEARTBEAT + BATCH + TRAVEL + (LISTENER if protocol == "eager" else 0)


def polls_to_release(protocol):
    """Return how long a member of KIP-848 takes for the two polls between revoking a partition and acknowledging."""
    return 2 * (POLL_TIMEOUT + BATCH) if protocol == "kip-848" else 0


def test_a_join_pauses_all_partitions_only_if_it_is_eager(protocol):
    group = group_after(protocol, "add consumer\nwait 2s", "revoke_time=0s", consumers=2)
    gained = owned_by(group, "c3", group.until)
    assert len(gained) == 2
    assert paused(group) == (ALL if protocol == "eager" else gained)
    assert group.longest_unread <= polls_to_release(protocol) + HEARTBEAT + BATCH + TRAVEL
    assert not repeated(group)


def test_a_join_waits_for_the_listener_which_also_blocks_the_partitions_that_stay(protocol):
    group = group_after(protocol, "add consumer\nwait 2s", consumers=2)
    gained = owned_by(group, "c3", group.until)
    assert paused(group) == ALL
    listener = LISTENER if protocol == "eager" else LISTENER // 3  # Each member gives up one of its three partitions.
    for pause in pauses_of(group, ALL):
        if protocol == "eager" or pause.partition in gained:
            assert listener <= pause.length <= listener + HEARTBEAT + BATCH + TRAVEL
            assert pause.state is LaneState.UNOWNED
        else:
            assert (pause.state, pause.successor) == (LaneState.BLOCKED, pause.member)
            assert pause.length == pytest.approx(listener, abs=MS)
    assert not repeated(group)


def test_a_lag_during_a_long_listener_is_charged_to_the_listener(protocol):
    group = group_after(protocol, "add consumer\nwait 9s", "revoke_time=6s", "nodes=3", consumers=2)
    (lag,) = group.of_kind(GroupIncidentKind.LAG)
    assert "revoke_time" in lag.wait.cause


def test_a_join_waits_for_the_end_of_a_batch(protocol):
    # Each member has a backlog, so it is always busy with a batch of three records.
    batch = 3 * 400 * MS
    settings = ("process_time=400ms", "revoke_time=0s", "session.timeout.ms=3000", "workload.broker.rate=20")
    group = group_after(
        protocol, "add consumer\nwait 9s", *settings, "workload.broker.until=3s", "nodes=3", consumers=2
    )
    gained = owned_by(group, "c3", group.until)
    assert len(gained) == 2
    if protocol == "kip-848":
        # The old owner takes two batches to release a partition, and the new one up to two to adopt it.
        assert 2 * batch <= group.longest_unread <= 4 * batch + HEARTBEAT + TRAVEL
    else:
        assert group.longest_unread <= 2 * (batch + HEARTBEAT) + TRAVEL
    # A cooperative member commits before it joins, and keeps reading until it learns what it must revoke.
    assert repeated(group) <= (gained if protocol == "cooperative" else set())


@pytest.mark.parametrize("step", ["remove consumer c1", "shut down c1"])
def test_a_clean_leave_commits_and_does_not_wait_for_the_session_timeout(protocol, step):
    group = group_after(protocol, f"{step}\nwait 3s")
    own = owned_by(group, "c1")
    (event,) = [event for event in group.history.member_events if event.at >= AT]
    assert (event.member, event.change) == ("c1", Change.LEFT)
    assert LISTENER <= event.at - AT <= LISTENER + BATCH + TRAVEL
    assert paused(group) == (ALL if protocol == "eager" else own)
    for pause in pauses_of(group, own):
        assert LISTENER <= pause.length <= LISTENER + longest_takeover(protocol)
    assert not repeated(group)


def test_a_crash_pauses_its_partitions_for_the_session_timeout_and_repeats_uncommitted_records(protocol):
    group = group_after(protocol, "kill c1\nwait 3s")
    own = owned_by(group, "c1")
    (event,) = [event for event in group.history.member_events if event.at >= AT]
    assert (event.member, event.change) == ("c1", Change.EXPIRED)
    assert SESSION - HEARTBEAT <= event.at - AT <= SESSION + MS  # The session runs from the last heartbeat.
    assert paused(group) == (ALL if protocol == "eager" else own)
    for pause in pauses_of(group, own):
        assert (pause.since, pause.state) == (AT, LaneState.ABSENT)
        assert event.at < pause.until <= event.at + longest_takeover(protocol)
    assert all(pause.since > event.at for pause in pauses_of(group, ALL - own))
    assert repeated(group) == own
    assert group.count_records(GroupIncidentKind.DUPLICATES) > 0


def test_a_member_whose_batch_exceeds_the_poll_interval_is_evicted_despite_its_heartbeats(protocol):
    settings = (f"max_poll_interval={POLL_LIMIT}us", "broker.client.c1.process_time=5s")
    group = group_after(protocol, "wait 2500ms", *settings)
    (event,) = [event for event in group.history.member_events if event.change is not Change.JOINED]
    assert (event.member, event.change) == ("c1", Change.EVICTED)
    own = owned_by(group, "c1", POLL_LIMIT)
    first_read = min(it.since for name in own for it in group.history.lanes[name] if it.member == "c1")
    assert SESSION < POLL_LIMIT <= event.at - first_read <= POLL_LIMIT + SECOND  # Its first record comes that soon.

    assert paused(group) == (ALL if protocol == "eager" else own)
    for pause in pauses_of(group, own):
        assert event.at - TRAVEL <= pause.since < pause.until <= event.at + longest_takeover(protocol)
    assert not owned_by(group, "c1", group.until)  # It can rejoin only in its next poll.
    assert repeated(group)
    assert repeated(group) <= own
