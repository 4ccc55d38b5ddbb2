"""How the servers' state confirms, lengthens and widens what requests have met. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    N1_DOWN,
    Ask,
    during,
    healthy,
    played,
    servers,
    spans,
    witness_of,
)

from playground.health.causes import Missing
from playground.health.servers import CUT_OFF
from playground.health.state import WHOLE
from playground.meters.outages.down_shards import DownShards
from playground.record.measured.requests import End

A = ("a", False)
C1_CUT_OFF = servers(isolated=["c1"])


def watched(asks, looks, turns=range(0, 3_001, 10), is_sharded=True):
    """The outages of a service whose shards are followed whether or not anybody asks."""
    others = healthy(3_000, "c2") if is_sharded else []
    return played([*others, *asks], looks, is_sharded, DownShards(100 * MS), turns)


def listed(intervals):
    return [(each.shard, each.since // MS, each.until // MS) for each in intervals]


# ---------------------------------------------------------------- what they show


def test_the_time_for_which_the_waiting_clients_were_cut_off_counts_against_the_time_down():
    witness = witness_of({0: servers("a"), 300: C1_CUT_OFF, 400: servers(isolated=["c2"])})
    assert witness.time_down([A], during(0, 900), lambda: ["c1"]) == 200 * MS


@pytest.mark.parametrize(("until", "was_cut_off"), [(100, False), (101, True)])
def test_a_client_was_cut_off_if_it_was_for_more_than_a_third_of_the_time(until, was_cut_off):
    assert witness_of({0: C1_CUT_OFF, until: servers()}).were_cut_off(["c1"], during(0, 300)) == was_cut_off


def test_an_isolated_client_loses_more_than_a_share_of_its_requests():
    assert not witness_of({0: C1_CUT_OFF}, clients_take_turns=True).fails_a_share(during(0, 300), ["c1"])


@pytest.mark.parametrize(("missing", "peers"), [(["n1"], ()), (["n1", "n2"], ("n3",))])
def test_the_cause_of_an_isolation_names_the_servers_only_if_most_are_missing(missing, peers):
    diagnosis = C1_CUT_OFF._replace(present=("n3",), missing=tuple(Missing(name, "down") for name in missing))
    assert diagnosis.of_clients(["c1"], "a").missing == (Missing("c1", CUT_OFF, peers),)


def test_a_diagnosis_that_is_replaced_at_once_has_no_time():
    diagnoses = witness_of({10: servers("a")}).diagnoses
    diagnoses.add(servers("b"), 10 * MS)
    assert [each for _, each in diagnoses.between(0, 20 * MS)] == [servers(), servers("b")]


@pytest.mark.parametrize(("until", "since", "counts"), [(100, 99, True), (99, 0, False), (100, 100, False)])
def test_a_time_down_counts_if_it_makes_a_request_slow_and_reaches_into_the_window(until, since, counts):
    down = DownShards(100 * MS)
    down.follow(servers("a"), 0)
    down.follow(servers(), until * MS)
    assert bool(down.intervals(900 * MS, since * MS)) == counts


@pytest.mark.parametrize(("began", "since"), [(100, 150 * MS), (101, None)])
def test_an_answer_disproves_the_diagnosis_unless_it_was_on_its_way(began, since):
    down = DownShards(100 * MS)
    down.follow(servers("a"), 100 * MS)
    down.serve(A, began * MS, 150 * MS)
    assert down.since.get(A) == since


# ---------------------------------------------------------------- the time of an outage


@pytest.mark.parametrize(("until", "is_outage"), [(50, True), (49, False)])
def test_the_servers_confirm_a_slow_request_if_they_were_down_for_half_the_patience(until, is_outage):
    assert spans(watched([Ask(0, 100)], {0: servers("a"), until: servers()}), 3_000) == [(0, 100)] * is_outage


@pytest.mark.parametrize(
    ("ask", "found"),
    [
        (Ask(100, 800, End.FAILED), [(0, 900)]),
        (Ask(99, 801, End.FAILED), [(99, 801)]),
        (Ask(400, 400, End.FAILED), [(0, 900)]),
        (Ask(400, 450, End.WAITING), [(0, 900)]),
        (Ask(400, 400, End.WAITING), []),
        (Ask(400, 401), []),
    ],
)
def test_an_unserved_request_gets_the_servers_times_if_those_are_longer_by_a_slow_request(ask, found):
    assert spans(watched([ask], {0: servers("a"), 905: servers()}), 3_000) == found


@pytest.mark.parametrize(
    ("asks", "looks", "until"),
    [
        pytest.param([], {}, 3_000, id="it stays down"),
        pytest.param([], {2_100: servers()}, 2_200, id="it is back"),
        pytest.param([Ask(2_000, 2_050), Ask(1_990, 2_200, End.FAILED)], {}, 2_050, id="it has answered"),
    ],
)
def test_an_outage_goes_on_without_requests_only_while_the_shard_stays_down(asks, looks, until):
    outages = watched([Ask(1_900, 2_200, End.FAILED), *asks], {1_900: servers("a")} | looks)
    assert spans(outages, 3_000) == [(1_900, until)]


def test_a_shard_that_goes_down_again_does_not_lengthen_an_outage_that_was_over():
    outages = watched([Ask(0, 200, End.FAILED), Ask(490, 510)], {0: servers("a"), 100: servers(), 500: servers("a")})
    assert spans(outages, 3_000) == [(0, 200)]


def test_a_wait_that_is_not_slow_yet_is_no_outage_although_the_shard_is_down():
    assert spans(played([Ask(0)], {0: servers("a")}), 99) == []


def test_a_prompt_answer_does_not_lengthen_an_outage_to_the_return_of_the_shard():
    asks = [*healthy(600), Ask(0, 200, End.FAILED), Ask(490, 510)]
    assert spans(played(asks, {0: servers("a"), 500: servers()}), 600) == [(0, 200)]


def test_each_shard_looks_back_to_when_it_went_down():
    assert spans(watched([Ask(300), Ask(600, shards="b")], {0: servers("ab")}), 3_000) == [(0, 3_000)] * 2


def test_without_shards_only_the_first_request_looks_back():
    outages = watched([Ask(300), Ask(600, is_read=True)], {0: servers([WHOLE], shards=())}, is_sharded=False)
    assert spans(outages, 3_000) == [(0, 3_000), (300, 3_000)]


@pytest.mark.parametrize(
    ("first", "looks", "found"),
    [
        (Ask(0, 200, End.FAILED), {100: servers(), 1_200: servers("a")}, [(0, 2_000)]),
        (Ask(0, 200, End.FAILED), {100: servers(), 1_201: servers("a")}, [(0, 200), (1_500, 2_000)]),
        (Ask(0), {100: servers(), 1_201: servers("a")}, [(0, 2_000)]),
        (Ask(0, 200, End.FAILED), {1_201: servers("ab")}, [(0, 2_000)]),
        (Ask(0, 200, End.FAILED), {100: servers(), 300: servers("b"), 400: servers("a")}, [(0, 2_000)]),
    ],
)
def test_a_shard_that_goes_down_again_after_a_silent_second_begins_a_new_outage(first, looks, found):
    assert spans(played([*healthy(2_000), first, Ask(1_500)], {0: servers("a")} | looks), 2_000) == found


@pytest.mark.parametrize(
    ("first", "other", "since"),
    [
        (C1_CUT_OFF, "c2", 200),
        (C1_CUT_OFF, "c1", 10),
        (servers("a", isolated=["c1"]), "c2", 10),
        (servers(unreached={"c1": ("n1",)}), "c2", 10),
    ],
)
def test_no_outage_begins_with_a_client_that_alone_is_cut_off_from_a_working_shard(first, other, since):
    asks = [*healthy(900, other), Ask(10), Ask(200, client=other)]
    assert spans(played(asks, {0: first, 200: servers("a")}), 900) == [(since, 900)]


@pytest.mark.parametrize(
    ("ask", "then", "until"),
    [(Ask(0), C1_CUT_OFF, 500), (Ask(0), servers(), 900), (Ask(0, 200, End.FAILED), C1_CUT_OFF, 200)],
)
def test_once_the_shard_is_back_the_wait_of_a_client_that_is_cut_off_is_its_own(ask, then, until):
    assert spans(played([*healthy(900, "c2"), ask], {0: servers("a"), 500: then}), 900) == [(0, until)]


@pytest.mark.parametrize(("count", "is_outage"), [(9, False), (10, True)])
def test_where_a_missing_server_fails_its_share_it_takes_ten_failures_in_a_row(count, is_outage):
    asks = [*healthy(300), *[Ask(0, 100, End.FAILED)] * count]
    assert spans(played(asks, {0: servers(missing=N1_DOWN)}, clients_take_turns=True), 300) == [(0, 100)] * is_outage


@pytest.mark.parametrize(
    ("length", "reads", "is_outage"),
    [
        (400, (100, 300), True),
        (400, (100, 299), False),
        (400, (0, 201), False),
        (800, (200, 500), True),
        (800, (400, 700), False),
        (3_000, (100, 1_100), True),
        (3_000, (100, 1_099), False),
    ],
)
def test_writes_are_down_alone_if_newer_reads_are_served_around_the_middle_or_for_a_second(length, reads, is_outage):
    asks = [Ask(0, length), *(Ask(at, at + 1, is_read=True) for at in reads)]
    outages = played(asks, {0: servers([WHOLE])}, is_sharded=False)  # Only the requests tell the two kinds apart.
    assert ((0, length) in spans(outages, length)) == is_outage


@pytest.mark.parametrize(("began", "since"), [(99, 99), (100, 0)])
def test_a_shard_that_outlasts_a_full_outage_begins_with_its_own_request_unless_that_is_much_later(began, since):
    outages = played([Ask(0, 500, shards="b"), Ask(began, began + 500)], {0: servers([WHOLE]), 500: servers("a")})
    assert listed(each for each in outages.all(900 * MS) if each.shard == "a") == [("a", since, began + 500)]


def test_a_shard_whose_request_fails_early_has_the_time_of_the_full_outage():
    outages = played([Ask(0, 500, shards="b"), Ask(50, 200, End.FAILED)], {0: servers([WHOLE])})
    assert set(spans(outages, 500)) == {(0, 500)}


def test_outages_that_only_touch_stay_apart():
    outages = played([*healthy(600), Ask(0, 300), Ask(300, 600)], {0: servers("a")})
    assert spans(outages, 600) == [(0, 300), (300, 600)]
    assert listed(outages.all(600 * MS, since=300 * MS)) == [("a", 300, 600)]


# ---------------------------------------------------------------- shards that nobody asks


@pytest.mark.parametrize(("now", "unasked"), [(1_200, []), (1_201, [("a", 200, 1_201)])])
def test_a_shard_that_is_down_a_second_after_the_clients_have_stopped_is_unasked(now, unasked):
    outages = played([Ask(0, 200, End.FAILED)], {0: servers("a")}, down=DownShards(100 * MS))
    assert listed(outages.measured(now * MS).unasked) == unasked


@pytest.mark.parametrize(("since", "widened"), [(300, [("b", 300, 400)]), (301, []), (400, [])])
def test_an_unasked_shard_widens_an_outage_that_it_overlaps_by_a_slow_request(since, widened):
    outages = watched([Ask(0, 400)], {0: servers("a"), since: servers("ab"), 400: servers("b"), 600: servers()})
    assert listed(outages.all(3_000 * MS)) == [("a", 0, 400), *widened]


@pytest.mark.parametrize(
    ("since", "down_at_end", "open_ends"),
    [(0, "ab", [True]), (0, "a", [False]), (0, "", [False]), (0, "b", []), (2_500, "b", [False])],
)
def test_an_unasked_shard_is_open_only_with_the_outage_and_is_apart_if_it_alone_stays_down_for_long(
    since, down_at_end, open_ends
):
    ask = Ask(since, None if "a" in down_at_end else 2_900)
    outages, unasked = watched([ask], {since: servers("ab"), 2_900: servers(down_at_end)}).measured(3_000 * MS)
    assert [each.is_open for each in outages if each.shard == "b"] == open_ends
    assert listed(unasked) == ([] if open_ends else [("b", since, 3_000)])


# ---------------------------------------------------------------- one client


@pytest.mark.parametrize(("length", "is_apart"), [(300, True), (299, False)])
def test_a_client_that_is_cut_off_from_one_leader_needs_no_second_for_an_outage_of_its_own(length, is_apart):
    looks = {0: servers(unreached={"c1": ("n1",)}, contacts={"a": "n1"})}
    own = played([*healthy(400), *[Ask(0, length, End.FAILED)] * 3], looks)
    assert bool(own.not_shared_with(played([]), "c1", 400 * MS)) == is_apart


def test_an_isolated_client_has_no_outage_of_its_own_while_all_shards_are_down():
    own = played([Ask(0, 1_000)], {0: C1_CUT_OFF})
    assert own.not_shared_with(played([]), "c1", 1_000 * MS)
    assert not own.not_shared_with(played([Ask(0, 1_000)], {0: servers([WHOLE])}), "c1", 1_000 * MS)
