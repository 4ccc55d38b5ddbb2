"""Why a consumer group did not read: a member stopped, or the group waited for one."""

import pytest
from helpers.measured import MS, script

from playground.record.incidents.group_record import GroupIncidentKind
from playground.record.words.groups import group_headline

pytestmark = pytest.mark.slow

KAFKA = 'use production\nset services=["broker"]\nset nodes=1\nset workload.rate=2\n'
STATIC_RESTART = f"{KAFKA}set group.instance.id=pod\nwait 6s\nkill c1 for 2s\nwait 3s"


def group_of(text, *settings):
    _, result = script(text, *settings)
    (group,) = result.overview.incidents["broker"].groups
    return result, group


# ---------------------------------------------------------------- fatal errors


def test_a_static_member_that_restarts_within_its_session_is_rejected_under_kip_848():
    result, group = group_of(STATIC_RESTART, "group.protocol=consumer")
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
    (stop,) = group.of_kind(GroupIncidentKind.STOPPED_MEMBER)
    assert not stop.lasts
    assert stop.until == pytest.approx(result.overview.faults[-1].since, abs=500 * MS)


def test_consumers_without_an_offset_and_without_a_reset_policy_stop_although_their_group_accepts_them():
    _, group = group_of(f"{KAFKA}wait 2s\nadd consumer\nwait 8s", "auto.offset.reset=none")
    stops = group.of_kind(GroupIncidentKind.STOPPED_MEMBER)
    assert {member for stop in stops for member in stop.members} == {"c1", "c2", "c3"}
    assert {(stop.cause, stop.fatal_error.is_rejection) for stop in stops} == {("OFFSET_OUT_OF_RANGE", False)}
