"""What is said of an outage agrees with the requests. In hand-built histories, times are in ms, and 100 is slow."""

import pytest
from helpers.measured import MS, SECOND, SHARDS, lean_script, script, toml
from helpers.outage_histories import (
    Ask,
    healthy,
    interval,
    log_of,
    played,
    servers,
    spans,
)
from helpers.true_reports import served_while_down

from playground.experiments.compare.differences import _check_cell
from playground.health.causes import Cause, Reason
from playground.health.state import WHOLE
from playground.record.explain.periods import groups_in
from playground.record.measured.history import Quality, RequestHistory
from playground.record.words.outages import of_period
from playground.record.words.sentences import held_back_words

STRICT_RING = ('services=["ring"]', "ring.sloppy_quorum=false")
BROKER = 'services=["broker"]'


def periods(log):
    return [group.period for group in groups_in(log)]


def diagnosis_at(result, at):
    ((_, found),) = result.overview.experiences["broker"].log.context.diagnoses.between(at, at + 1)
    return found


def reasons(result):
    return {phase.cause.reason: each for each in result.figures["broker"].periods for phase in each.phases}


# ---------------------------------------------------------------- what was down


def test_a_gap_keeps_a_shards_own_wait_and_spares_the_shard_that_answers_at_once():
    waiting = [Ask(at, 900, shards=shard) for shard in "ab" for at in range(0, 800, 100)]
    outages = played([*waiting, Ask(190, 191, shards="z"), Ask(790, 791, shards="z")])
    assert outages.all(900 * MS) == [interval("a", 0, 900), interval("b", 0, 900)]


def test_one_served_read_does_not_hide_that_the_servers_can_save_no_write():
    asks = [Ask(0, 500), Ask(10, 500, client="c2"), Ask(50, 51, is_read=True)]
    looks = {0: servers(down_for_writes={WHOLE: Cause(Reason.NO_ROOM)}), 499: servers()}
    (outage,) = played(asks, looks, is_sharded=False).all(SECOND)
    assert (outage.is_read, outage.length) == (False, 500 * MS)


def test_an_answer_that_is_on_its_way_when_its_shard_goes_down_has_met_no_outage():
    outages = played([Ask(0, 170), Ask(200, 900), *healthy(1_000)], {100: servers("a"), 899: servers()})
    assert spans(outages, 1_000) == [(200, 900)]


def test_a_strip_shows_the_shard_that_stays_down_between_two_full_outages():
    first, *others = SHARDS
    down = [interval(first, 0, 900), *(interval(each, *time) for each in others for time in ((0, 450), (510, 900)))]
    history = RequestHistory(900 * MS).with_outages(down, log_of())
    assert min(history.slices(9, 0, 900 * MS)) is Quality.PARTLY_DOWN


@pytest.mark.parametrize(
    ("until", "back", "last_failed", "lasts"),
    [(9_600, 9_500, 9_000, False), (9_600, 9_500, 9_550, True), (10_000, 9_500, 0, True), (9_600, 10_000, 0, True)],
)
def test_once_the_servers_are_back_an_outage_lasts_only_if_a_request_waits_or_fails(until, back, last_failed, lasts):
    looks = {9_000: servers("a"), back: servers()}
    (period,) = periods(log_of(interval("a", 9_000, until, is_open=True), looks=looks, last_failed=last_failed * MS))
    assert period.lasts == lasts


@pytest.mark.slow
def test_each_range_of_a_split_ring_lacks_its_quorum_on_exactly_one_side():
    _, result = lean_script("partition n1 n2 app1 | n3 n4 n5 app2\nwait 1500ms", *STRICT_RING)
    one, other = result.figures["ring"].periods
    assert {one.client, other.client} == {"app1", "app2"}
    assert len(one.shards) + len(other.shards) == len({*one.shards, *other.shards}) == one.shard_count
    assert {phase.cause.reason for phase in (*one.phases, *other.phases)} == {Reason.NO_QUORUM}
    assert list(served_while_down(result)) == []


# ---------------------------------------------------------------- late answers

PAUSES = [interval("a", at, at + 1_500) for at in (0, 2_000, 4_000)]


def test_pauses_between_late_answers_are_one_sentence():
    (period,) = periods(log_of(*PAUSES))
    assert "are delayed from 0.0 s to 5.5 s, with 3 pauses of up to 1.5 s" in of_period(period, "range")


@pytest.mark.parametrize("fields", [{"failures": [(0, SECOND)]}, {"looks": {0: servers("a")}}])
def test_pauses_with_a_failure_or_a_cause_stay_outages(fields):
    assert len(periods(log_of(*PAUSES, **fields))) == len(PAUSES)


def test_late_answers_do_not_hide_that_none_comes_any_more():
    found = periods(log_of(*PAUSES, interval("a", 6_000, 10_000, is_open=True)))
    assert [each.lasts for each in found] == [False, True]


# ---------------------------------------------------------------- causes


@pytest.mark.slow
def test_records_are_held_back_by_a_cut_only_while_it_is_there():
    steps = "at 1s disk n3 full for 3s\nat 1.5s partition n3 n2 | rest for 2s\nwait 500ms"
    figures = lean_script(steps, BROKER, "broker.client.acks=1")[1].figures["broker"]
    wait = figures.groups["billing"].held_back
    (phase,) = wait.phases
    assert "partitioned" in phase.cause
    assert wait.since < 1_500 * MS <= phase.since < phase.until <= 3_500 * MS
    assert ". From " in held_back_words(wait)
    assert {each.cause_until for each in figures.came_back if "partitioned" in each.cause} == {3_500 * MS}


@pytest.mark.slow
def test_a_partition_waits_behind_a_stuck_write_only_if_both_have_one_leader():
    _, result = lean_script(f"use production\nset {BROKER}\nkill n4\nwait 6s")
    diagnosis = diagnosis_at(result, 2 * SECOND)
    leaders = {diagnosis.contacts[shard] for shard in diagnosis.down_for_writes}
    sharing = {shard for shard, leader in diagnosis.contacts.items() if leader in leaders}
    assert {*reasons(result)[Reason.BEHIND_STUCK_WRITE].shards} == sharing - {*diagnosis.down_for_writes}


@pytest.mark.slow
def test_after_a_hand_over_only_the_old_leaders_partitions_wait_for_metadata():
    _, result = lean_script("at 1s shut down n1\nwait 3s", BROKER, "broker.client.request_timeout=2s")
    before = diagnosis_at(result, SECOND - 1)
    assert {before.contacts[shard] for shard in reasons(result)[Reason.LEADER_UNKNOWN].shards} == {"n1"}


def test_writes_wait_for_their_topic_until_it_is_created():
    steps = "wait 1s\ntopic create orders --partitions 1 --replicas 3\nwait 500ms\n"
    result = toml(steps, f"[cluster]\n{BROKER}\n[workload]\nrate = 20\n")
    (phase,) = reasons(result)[Reason.NO_TOPIC].phases
    assert phase.until == pytest.approx(SECOND, abs=100 * MS)


@pytest.mark.parametrize(("r", "cell"), [(1, "does not apply"), (2, "passes")])
def test_fresh_reads_applies_only_if_the_quorums_overlap(r, cell):
    _, result = script("put x 1\nget x", *STRICT_RING, f"ring.r={r}")
    assert _check_cell("fresh-reads", [result]).text == cell
