"""When requests that are not served make an outage, and which shards it has. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS, SHARDS, diagnosis
from helpers.outage_histories import Ask, failing, healthy, look, played, spans, told

from nodes.faults import Cut, Kill, Slow
from playground.health.state import WHOLE
from playground.meters.outages.down_shards import DownShards
from playground.meters.outages.outages import MOST_OUTAGES
from playground.meters.released_fields import wider_than
from playground.record.figures import Outage
from playground.record.measured.intervals import Interval, within
from playground.record.measured.requests import End
from playground.record.measured.summary import peak_of, present_outage

SLOW_LINK = Slow("n1", "n2", MS)
ISOLATED = tuple(Cut("c1", server) for server in ("n1", "n2", "n3"))


# ---------------------------------------------------------------- the witnesses


def test_a_slow_request_to_a_shard_that_was_seen_down_is_an_outage():
    outages = played([*healthy(100), Ask(0)], {50: look("ab")})
    assert outages.all(99 * MS) == []
    assert outages.all(100 * MS) == [Interval("a", False, 0, 100 * MS, True, len(SHARDS))]


@pytest.mark.parametrize(("until", "is_part"), [(1_399, True), (1_400, False)])
def test_a_shard_that_nobody_asks_widens_an_outage_unless_it_is_down_for_a_second_longer(until, is_part):
    looks = {0: look("ab"), 400: look("b"), until: look()}
    outages, unasked = played([*healthy(1_500), Ask(0, 400)], looks, down=DownShards(100 * MS)).measured(1_500 * MS)
    assert [(each.shard, each.until // MS) for each in outages] == [("a", 400), ("b", 400)][: 1 + is_part]
    assert [(each.shard, each.until // MS) for each in unasked] == [("b", until)] * (not is_part)


def test_a_shard_that_serves_is_not_down_whatever_the_servers_show():
    outages = played([Ask(0), *healthy(2_000)], {0: look("az")}, down=DownShards(100 * MS))
    assert [[each.shard for each in own] for own in outages.measured(2_000 * MS)] == [["a"], []]


@pytest.mark.parametrize(
    ("asks", "is_outage"),
    [
        pytest.param([Ask(0)], False, id="one waits very long"),
        pytest.param(failing(0, 200), False, id="two fail"),
        pytest.param(failing(0, 100, 200), True, id="three fail"),
        pytest.param(failing(0, 10, 20), False, id="three fail within the patience"),
        pytest.param([*failing(0, 100, 200), *healthy(1_200, "c2")], False, id="another client has not tried"),
        pytest.param([*failing(0, 100), *failing(200, client="c2")], True, id="both clients fail"),
        pytest.param([*failing(0, 100), Ask(200, client="c2")], True, id="the third waits very long"),
        pytest.param([*failing(0, 100), Ask(201)], False, id="it waits a little less"),
        pytest.param([*failing(0, 100), Ask(150, 1_150, End.WAITING)], True, id="it is abandoned after very long"),
        pytest.param([*failing(0, 100), Ask(151, 1_150, End.WAITING)], False, id="it is abandoned a little sooner"),
        pytest.param([*failing(0, 100), Ask(110, 111), *failing(200)], False, id="a success comes between"),
        pytest.param([*failing(0, 100), Ask(110, 111, End.REFUSED), *failing(200)], False, id="a proper no does"),
    ],
)
def test_without_the_servers_word_it_takes_three_bad_requests_in_a_row_and_all_clients(asks, is_outage):
    assert [each.shard for each in played([*healthy(1_200), *asks]).all(1_200 * MS)] == ["a"] * is_outage


def test_a_request_stalls_each_shard_that_it_needs():
    outages = played([*healthy(300), *failing(0, 100, 200, shards="ab")])
    assert [each.shard for each in outages.all(300 * MS)] == ["a", "b"]
    assert told(outages.longest(300 * MS)) == (0, 201, "ab")


def test_the_failure_of_a_request_from_before_the_last_success_is_not_held_against_the_shard():
    asks = [Ask(0, 400, End.FAILED), Ask(1, 2), *failing(100, 300), Ask(1, 410, End.FAILED, "b"), Ask(2, 3, shards="b")]
    assert spans(played([*healthy(500), *asks]), 500) == []


# ---------------------------------------------------------------- the end


@pytest.mark.parametrize(("began", "until"), [(300, 400), (301, 200)])
def test_only_a_success_that_has_waited_shows_until_when_the_shard_was_down(began, until):
    outages = played([*healthy(500), Ask(0, 200, End.FAILED), Ask(began, 400)], {50: look("a")})
    assert outages.all(500 * MS) == [Interval("a", False, 0, until * MS, False, len(SHARDS))]


@pytest.mark.parametrize(
    ("first", "looks", "again", "found"),
    [
        pytest.param(Ask(0, 200, End.FAILED), (), 1_201, [(0, 1_401)], id="it stays down during a silence"),
        pytest.param(Ask(0), (), 1_201, [(0, 1_500)], id="a request waits meanwhile"),
        pytest.param(Ask(0, 200, End.FAILED), ((250, ""),), 300, [(0, 200)], id="it was seen to be back"),
        pytest.param(Ask(0), ((250, ""),), 300, [(0, 1_500)], id="it is back, but a request still waits"),
        pytest.param(Ask(0, 200, End.FAILED), ((150, ""),), 300, [(0, 500)], id="it was back before"),
        pytest.param(Ask(0, 200, End.FAILED), ((150, ""),), 1_201, [(0, 200)], id="and then is silent"),
    ],
)
def test_two_failures_are_one_outage_unless_the_shard_may_have_worked_between_them(first, looks, again, found):
    asks = [*healthy(1_500), first, Ask(again, again + 200, End.FAILED)]
    assert spans(played(asks, {at: look(down) for at, down in ((50, "a"), *looks)}), 1_500) == found


def test_of_too_many_outages_the_shorter_half_is_forgotten_but_for_its_time():
    asks = [Ask(number * 1_000, number * 1_000 + 100 + number // 4) for number in range(MOST_OUTAGES + 1)]
    log = played(asks, {0: look("a")}).log(asks[-1].ended * MS)
    assert min(each.length for each in log.outages) == (100 + MOST_OUTAGES // 8) * MS
    assert len(log.times(0, log.until)) == len(asks)


# ---------------------------------------------------------------- reads or writes alone


@pytest.mark.parametrize("is_sharded", [False, True])
@pytest.mark.parametrize(("is_read", "only"), [(False, "writes"), (True, "reads")])
def test_one_kind_is_down_alone_while_the_other_is_served(is_sharded, is_read, only):
    others = [Ask(at, at + 1, is_read=not is_read) for at in range(5, 300, 50)]
    outage = played([*failing(0, 100, 200, is_read=is_read), *others], is_sharded=is_sharded).longest(300 * MS)
    assert (outage.length, outage.only) == (201 * MS, only)


def test_without_shards_an_outage_ends_with_the_first_success_of_either_kind():
    looks = {50: diagnosis(down=[WHOLE], is_sharded=False)}
    outages = played([Ask(0, 200), Ask(10, 280, is_read=True)], looks, is_sharded=False)
    assert outages.longest(300 * MS) == Outage(0, 200 * MS)


# ---------------------------------------------------------------- times without any success


@pytest.mark.parametrize("idle", [(), (SLOW_LINK,)])
@pytest.mark.parametrize(
    ("is_sharded", "asked", "faults", "down", "shortest"),
    [
        (False, 1, (), (WHOLE,), 100),
        (False, 1, (Kill("n3"),), (), 100),
        (False, 1, ISOLATED, (), 100),
        (False, 2, (), (), 500),
        (True, 1, (), (WHOLE,), 100),
        (True, 2, (Kill("n3"),), (), 300),
        (True, 1, (), (), 1_000),
    ],
)
def test_a_time_without_success_must_be_longer_the_less_the_servers_show(
    is_sharded, asked, faults, down, shortest, idle
):
    looks = {-1_000: diagnosis(is_sharded=is_sharded), 50: diagnosis(*faults, *idle, down=down, is_sharded=is_sharded)}
    outages = played([Ask(0)] * asked, looks, is_sharded)
    assert spans(outages, shortest - 1) == []
    assert set(spans(outages, shortest)) == {(0, shortest)}


@pytest.mark.parametrize(
    ("length", "took", "is_outage"), [(300, 1, True), (300, 300, False), (700, 700, False), (1_000, 1_000, True)]
)
def test_a_service_whose_answers_stay_late_is_slow_and_not_down_unless_it_gave_none_for_a_second(
    length, took, is_outage
):
    asks = [Ask(at, max(length, at + took)) for at in range(0, 3_000, 50)]
    assert spans(played(asks, is_sharded=False), 4_000) == [(0, length)] * is_outage


@pytest.mark.parametrize(("down", "found"), [((WHOLE,), [(10, 200)]), ((), [])])
def test_servers_that_are_down_make_a_full_outage_before_all_clients_have_asked(down, found):
    looks = {50: diagnosis(down=down, is_sharded=False)}
    assert spans(played([Ask(0, 1, client="c2"), Ask(10)], looks, is_sharded=False), 200) == found


def test_brief_failures_of_different_shards_make_one_outage_if_the_whole_service_is_down():
    outages = played([*failing(0), *failing(150, shards="b")], {50: look((WHOLE,))})
    assert spans(outages, 200) == [(0, 151)] * len(SHARDS)


@pytest.mark.parametrize(("asked", "down", "shards"), [(9, "", "a"), (10, "", ""), (10, "a", "a")])
def test_only_many_requests_that_no_dead_shard_explains_show_all_shards_to_be_down(asked, down, shards):
    assert told(played([Ask(0, 600)] * asked, {0: look(down)}).longest(600 * MS)) == (0, 600, shards)


def test_a_full_outage_is_kept_when_the_clients_return_after_a_silence():
    outages = played([Ask(0, 600, End.FAILED), Ask(2_000, 2_001)], is_sharded=False)
    assert outages.longest(2_100 * MS) == Outage(0, 600 * MS)


# ---------------------------------------------------------------- the longest, the widest and the present one


def down_for(**times):
    """The outages if each of these shards is down from one instant to another, and one request waits for it."""
    end = max(until for _, until in times.values())
    asks = [Ask(since, until, shards=shard) for shard, (since, until) in times.items()]
    looks = {
        at: look("".join(shard for shard, (since, until) in times.items() if since < at < until))
        for at in range(25, end, 50)
    }
    return played([*asks, *(each._replace(shards="y") for each in healthy(end))], looks)


def failing_for(**times):
    """The same, but the servers show nothing: three requests fail for each shard."""
    end = max(until for _, until in times.values())
    asks = [Ask(since, until, End.FAILED, shard) for shard, (since, until) in times.items()] * 3
    return played([*asks, *(each._replace(shards="y") for each in healthy(end))])


@pytest.mark.parametrize(("other", "shards"), [((99, 1_000), "ab"), ((100, 1_000), "a"), ((0, 999), "a")])
def test_the_longest_outage_has_the_shards_that_were_down_all_its_time(other, shards):
    assert told(down_for(a=(0, 1_000), b=other).longest(1_000 * MS)) == (0, 1_000, shards)


def test_the_peak_has_the_most_shards_that_were_down_at_once():
    log = down_for(a=(0, 2_000), b=(0, 500), c=(1_000, 1_500), d=(1_000, 1_500)).log(2_000 * MS)
    peak = peak_of(log.outages, log)
    assert (told(peak), peak.varies) == ((0, 2_000, "acd"), True)
    assert not peak_of(within(log.outages, 0, 500 * MS), log).varies


def test_the_longest_outage_is_of_the_whole_service_if_all_shards_share_it():
    assert told(failing_for(**dict.fromkeys(SHARDS, (0, 400))).longest(400 * MS)) == (0, 400, "")


@pytest.mark.parametrize(
    ("others", "widest"),
    [
        pytest.param({"b": (1_000, 2_000)}, (1_000, 2_000, "ab"), id="a second later and a second long"),
        pytest.param({"b": (999, 2_000)}, None, id="it begins with the longest"),
        pytest.param({"b": (1_000, 1_999)}, None, id="it is too short"),
        pytest.param({"b": (4_000, 5_000)}, None, id="it is no wider"),
        pytest.param({"b": (1_000, 3_500), "c": (2_000, 3_000)}, (2_000, 3_000, "abc"), id="the wider of two"),
        pytest.param(dict.fromkeys("bcdz", (1_000, 2_000)), (1_000, 2_000, ""), id="all shards"),
    ],
)
def test_the_widest_outage_is_another_very_long_one_with_more_shards(others, widest):
    outages = down_for(a=(0, 4_000), **others)
    assert told(outages.longest(5_000 * MS)) == (0, 4_000, "a")
    assert told(wider_than(outages.longest(5_000 * MS), outages.log(5_000 * MS))) == widest


def test_an_outage_is_present_until_a_second_after_its_last_request():
    outages = failing_for(a=(0, 400))
    assert [told(present_outage(outages.all(at * MS), 1)) for at in (1_400, 1_401)] == [(0, 400, "a"), None]
    assert present_outage(down_for(a=(0, 400)).all(400 * MS), 1) is None


@pytest.mark.parametrize(
    ("looks", "present"),
    [
        pytest.param({0: "ab", 500: "a"}, (0, 1_200, "a"), id="it shrinks"),
        pytest.param({0: "a", 500: "ab"}, (500, 1_200, "ab"), id="it spreads"),
        pytest.param({0: "a", 500: ""}, (0, 1_200, "a"), id="the servers are back"),
    ],
)
def test_the_present_outage_has_the_shards_that_are_down_now_and_begins_when_the_last_went(looks, present):
    outages = played([*healthy(1_200), Ask(0)], {at: look(it) for at, it in looks.items()}, down=DownShards(100 * MS))
    assert told(present_outage(outages.all(1_200 * MS), 1)) == present


# ---------------------------------------------------------------- the outages of one client


def whole(*times):
    """The outages of a service that served nobody at these times."""
    return played([Ask(*each) for each in times], {0: diagnosis(down=[WHOLE], is_sharded=False)}, is_sharded=False)


@pytest.mark.parametrize(
    ("length", "of_service", "is_apart"),
    [
        (300, [], True),
        (299, [], False),
        (599, [(0, 299)], True),
        (600, [(0, 300)], False),
        (400, [(0, 101)], False),
        (3_000, [(0, 2_000)], True),
        (3_000, [(0, 2_001)], False),
        (700, [(0, 200), (300, 500)], False),
        (300, [(400, 900)], True),
    ],
)
def test_a_clients_outage_is_its_own_if_those_of_the_service_leave_most_of_it_or_a_second(length, of_service, is_apart):
    found = whole((0, length)).not_shared_with(whole(*of_service), "c1", 4_000 * MS)
    assert [each.length for each in found] == [length * MS] * is_apart


@pytest.mark.parametrize(("shard", "length", "is_apart"), [("a", 1_000, False), ("b", 1_000, True), ("b", 999, False)])
def test_a_clients_outage_of_one_shard_is_its_own_if_the_shard_was_up_for_a_second_of_it(shard, length, is_apart):
    service = failing_for(**{shard: (0, length)})
    assert bool(failing_for(a=(0, length)).not_shared_with(service, "c1", length * MS)) == is_apart


def test_outages_of_the_service_that_overlap_explain_their_time_once():
    assert whole((0, 900)).not_shared_with(failing_for(a=(0, 400), b=(10, 400), c=(20, 200)), "c1", 900 * MS)


@pytest.mark.parametrize(
    ("faults", "length", "is_apart"), [(ISOLATED, 1_000, True), (ISOLATED, 999, False), ((), 1_000, False)]
)
def test_a_client_without_any_success_may_just_need_the_dead_shard_unless_it_is_long_cut_off(faults, length, is_apart):
    own = played([Ask(0, length)], {50: look("", *faults)}, is_sharded=False)
    assert bool(own.not_shared_with(failing_for(a=(0, 1_000)), "c1", 1_000 * MS)) == is_apart
