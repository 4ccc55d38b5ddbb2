"""When requests that are not served make an outage, and which shards it has. Times are in ms; 100 is slow."""

from functools import cache
from typing import NamedTuple

import pytest
from helpers.measured import MS, SHARDS, diagnosis

from algorithms.kv import Get
from nodes.faults import Cut, Kill, Slow
from playground.figures.outages import MOST_OUTAGES, Outages
from playground.figures.record import Outage
from playground.figures.requests import End, OpenRequest
from playground.status.state import WHOLE

SLOW_LINK = Slow("n1", "n2", MS)
CUT = Cut("c1", "n1")


class Ask(NamedTuple):
    began: int
    ended: int | None = None
    end: End = End.OK
    shards: str = "a"
    client: str = "c1"
    is_read: bool = False


@cache
def look(down="", *faults):
    return diagnosis(*faults, down=down)


def played(asks, looks=None, is_sharded=True):
    """The outages of these requests. `looks` has a diagnosis for some instants."""
    outages = Outages(100 * MS, is_sharded)
    looks = {-1: look()} | (looks or {}) if is_sharded else looks or {}
    steps = [(at, outages.look, each, at * MS) for at, each in looks.items()]
    for number, ask in enumerate(asks):
        shards = tuple(ask.shards) if is_sharded else ()
        request = OpenRequest(ask.client, number, ask.began * MS, Get("x"), shards=shards, is_read=ask.is_read)
        steps.append((ask.began, outages.begin, request))
        if ask.ended is not None:
            steps.append((ask.ended, outages.end, request, ask.ended * MS, ask.end))
    for _, step, *arguments in sorted(steps, key=lambda each: each[0]):
        step(*arguments)
    return outages


def healthy(until, client="c1"):
    """Requests to the shard z, so that there is no full outage."""
    return [Ask(at, at + 1, shards="z", client=client) for at in range(0, until, 50)]


def failing(*times, **fields):
    return [Ask(at, at + 1, End.FAILED, **fields) for at in times]


def spans(outages, now):
    return [(each.since // MS, each.until // MS) for each in outages.all(now * MS)]


def told(outage):
    return outage and (outage.since // MS, outage.until // MS, "".join(outage.shards))


# ---------------------------------------------------------------- the witnesses


def test_a_slow_request_to_a_shard_that_was_seen_down_is_an_outage():
    outages = played([*healthy(100), Ask(0)], {50: look("ab")})
    assert outages.all(99 * MS) == []
    assert outages.all(100 * MS) == [Outage(0, 100 * MS, True, ("a", "b"), len(SHARDS), cause="no quorum")]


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
    assert [each.shards for each in played([*healthy(1_200), *asks]).all(1_200 * MS)] == [("a",)] * is_outage


def test_a_request_stalls_each_shard_that_it_needs():
    outages = played([*healthy(300), *failing(0, 100, 200, shards="ab")])
    assert [each.shards for each in outages.all(300 * MS)] == [("a",), ("b",)]
    assert told(outages.longest(300 * MS)) == (0, 201, "ab")


def test_an_outage_of_all_shards_names_none():
    assert [each.shards for each in played([*healthy(200), Ask(0)], {50: look(SHARDS)}).all(200 * MS)] == [()]


def test_the_failure_of_a_request_from_before_the_last_success_is_not_held_against_the_shard():
    asks = [Ask(0, 400, End.FAILED), Ask(1, 2), *failing(100, 300), Ask(1, 410, End.FAILED, "b"), Ask(2, 3, shards="b")]
    assert spans(played([*healthy(500), *asks]), 500) == []


# ---------------------------------------------------------------- the end


@pytest.mark.parametrize(("began", "until"), [(300, 400), (301, 200)])
def test_only_a_success_that_has_waited_shows_until_when_the_shard_was_down(began, until):
    outages = played([*healthy(500), Ask(0, 200, End.FAILED), Ask(began, 400)], {50: look("a")})
    assert [(told(each), each.is_open) for each in outages.all(500 * MS)] == [((0, until, "a"), False)]


@pytest.mark.parametrize(
    ("first", "looks", "again", "found"),
    [
        pytest.param(Ask(0, 200, End.FAILED), (), 1_200, [(0, 1_400)], id="a second of silence"),
        pytest.param(Ask(0, 200, End.FAILED), (), 1_201, [(0, 200)], id="a longer silence"),
        pytest.param(Ask(0), (), 1_201, [(0, 1_500)], id="a request waits meanwhile"),
        pytest.param(Ask(0, 200, End.FAILED), ((201, "a"),), 1_201, [(0, 1_401)], id="it was down a second ago"),
        pytest.param(Ask(0, 200, End.FAILED), ((201, "a"),), 1_202, [(0, 200)], id="that look is too old"),
        pytest.param(Ask(0, 200, End.FAILED), ((250, ""),), 300, [(0, 200)], id="it was seen to be back"),
        pytest.param(Ask(0), ((250, ""),), 300, [(0, 1_500)], id="it is back, but a request still waits"),
        pytest.param(Ask(0, 200, End.FAILED), ((60, ""), (250, "")), 300, [(0, 500)], id="it was back before"),
        pytest.param(Ask(0, 200, End.FAILED), ((60, ""), (250, "")), 1_201, [(0, 200)], id="and then is silent"),
    ],
)
def test_two_failures_are_one_outage_unless_the_shard_may_have_worked_between_them(first, looks, again, found):
    asks = [*healthy(1_500), first, Ask(again, again + 200, End.FAILED)]
    assert spans(played(asks, {at: look(down) for at, down in ((50, "a"), *looks)}), 1_500) == found


def test_the_servers_are_looked_at_from_a_quarter_of_the_patience_until_nobody_asks():
    outages = played([Ask(0, 10, End.FAILED), Ask(5, 6, End.FAILED, "b")])
    assert [outages.wants_look(at * MS) for at in (24, 25)] == [False, True]
    outages.look(look(), 1_011 * MS)
    assert not outages.wants_look(1_011 * MS)


def test_of_too_many_outages_the_shorter_half_is_forgotten():
    outages = Outages(100 * MS, is_sharded=False)
    for number in range(MOST_OUTAGES + 1):
        request = OpenRequest("c1", number, number * 200 * MS, Get("x"))
        if number == MOST_OUTAGES:
            assert len(outages.all(request.began)) == MOST_OUTAGES
        outages.begin(request)
        assert outages.end(request, request.began + 100 * MS + number, End.OK) == 100 * MS + number
    kept = [each.length - 100 * MS for each in outages.all(request.began)]
    assert sorted(kept) == list(range(MOST_OUTAGES // 2 + 1, MOST_OUTAGES + 1))


# ---------------------------------------------------------------- reads or writes alone


@pytest.mark.parametrize("is_read", [False, True])
@pytest.mark.parametrize(
    ("others", "is_alone"),
    [
        ([(10, 99), (20, 100), (30, 101)], True),
        ([(10, 100), (20, 101)], False),
        ([(10, 99), (20, 100)], False),
        ([(0, 99), (20, 101)], False),
        ([], False),
    ],
)
def test_one_kind_is_down_alone_if_newer_requests_of_the_other_were_served_in_both_halves(is_read, others, is_alone):
    asks = [Ask(0, is_read=is_read), *(Ask(*each, is_read=not is_read) for each in others), *healthy(200)]
    [outage] = played(asks, {5: look("a")}).all(200 * MS)
    assert outage.only == (("reads" if is_read else "writes") if is_alone else "")


def test_a_service_without_shards_has_an_outage_of_its_writes_while_reads_are_served():
    reads = [Ask(at, at + 1, is_read=True) for at in range(5, 300, 50)]
    outages = played([*failing(0, 100, 200), *reads], is_sharded=False)
    assert outages.all(300 * MS) == [Outage(0, 201 * MS, True, only="writes")]


def test_an_outage_of_a_service_without_shards_is_found_once():
    outages = played([Ask(0, 200)], {50: diagnosis(down=[WHOLE], is_sharded=False)}, is_sharded=False)
    assert outages.all(300 * MS) == [Outage(0, 200 * MS, cause="no quorum")]


# ---------------------------------------------------------------- times without any success


@pytest.mark.parametrize(
    ("is_sharded", "asked", "faults", "down", "shortest"),
    [
        (False, 1, (), (), 100),
        (False, 2, (SLOW_LINK,), (), 1_000),
        (False, 1, (SLOW_LINK,), (WHOLE,), 100),
        (True, 1, (), (), 1_000),
        (True, 2, (), (), 300),
        (True, 2, (SLOW_LINK,), (), 1_000),
        (True, 1, (), (WHOLE,), 100),
    ],
)
def test_a_time_without_success_must_be_longer_among_shards_and_behind_slow_links(
    is_sharded, asked, faults, down, shortest
):
    outages = played([Ask(0)] * asked, {50: diagnosis(*faults, down=down, is_sharded=is_sharded)}, is_sharded)
    assert spans(outages, shortest - 1) == []
    assert set(spans(outages, shortest)) == {(0, shortest)}


@pytest.mark.parametrize(("down", "found"), [((WHOLE,), [(10, 200)]), ((), [])])
def test_servers_that_are_down_make_a_full_outage_before_all_clients_have_asked(down, found):
    looks = {50: diagnosis(down=down, is_sharded=False)}
    assert spans(played([Ask(0, 1, client="c2"), Ask(10)], looks, is_sharded=False), 200) == found


def test_brief_failures_of_different_shards_make_one_outage_if_the_whole_service_is_down():
    outages = played([*failing(0), *failing(150, shards="b")], {50: look((WHOLE,))})
    assert spans(outages, 200) == [(0, 151)]


def test_each_full_outage_has_the_causes_of_its_own_time():
    looks = {
        at: diagnosis(*faults, writes={WHOLE: cause}, reads={WHOLE: cause}, is_sharded=False)
        for at, cause, faults in ((10, "one", ()), (310, "two", ()), (330, "three", (Kill("n1"),)))
    }
    looks |= {20: looks[10], 30: looks[10], 340: looks[330]}
    outages = played([Ask(0, 200), Ask(300), Ask(320)], looks, is_sharded=False)
    assert [(each.first_cause, each.cause) for each in outages.all(500 * MS)] == [("", "one"), ("two", "three")]


def test_a_full_outage_is_kept_when_the_clients_return_after_a_silence():
    outages = played([Ask(0, 400, End.FAILED), Ask(0, 400, End.FAILED), Ask(2_000, 2_001)], {50: look("b")})
    assert outages.all(2_100 * MS) == [Outage(0, 400 * MS, False, ("b",), len(SHARDS), cause="no quorum")]


def test_the_outage_of_a_shard_has_its_first_cause_too():
    later = diagnosis(Kill("n1"), writes={"a": "no leader"})
    [outage] = played([*healthy(200), Ask(0)], {10: look("a"), 20: later, 30: later}).all(200 * MS)
    assert (outage.first_cause, outage.cause) == ("no quorum", "no leader")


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


@pytest.mark.parametrize(("since", "shards"), [(100, "ab"), (101, "a")])
def test_the_longest_outage_includes_the_shards_that_share_three_quarters_of_it(since, shards):
    assert told(failing_for(b=(since, 450), a=(0, 400)).longest(450 * MS)) == (0, 400, shards)


def test_the_longest_outage_is_of_the_whole_service_if_all_shards_share_it():
    assert told(failing_for(**dict.fromkeys(SHARDS, (0, 400))).longest(400 * MS)) == (0, 400, "")


@pytest.mark.parametrize(("down", "shards"), [("", ""), ("b", "ab")])
def test_the_longest_outage_is_of_the_whole_service_if_it_served_nobody_and_no_shard_explains_that(down, shards):
    asks = [*[Ask(0, 400, End.FAILED)] * 3, Ask(5, 6, shards="z"), *[Ask(10, 400, End.FAILED, "b")] * 2]
    assert told(played(asks, {50: look(down)}).longest(400 * MS)) == (0, 400, shards)


def test_an_outage_of_the_whole_service_stays_whole_and_none_is_wider():
    asks = [Ask(0, 2_000, End.FAILED, "z"), *[Ask(10, 2_000, End.FAILED)] * 3, Ask(2_001, 2_002, shards="z")]
    outages = played([*asks, *[Ask(2_500, 3_600, End.FAILED, "b")] * 3])
    assert (told(outages.longest(3_600 * MS)), outages.widest(3_600 * MS)) == ((0, 2_002, ""), None)
    assert played([]).longest(0) is played([]).widest(0) is played([]).present(0) is None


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
    assert told(outages.widest(5_000 * MS)) == widest


def test_an_outage_is_present_until_a_second_after_its_last_request():
    outages = failing_for(a=(0, 400))
    assert [told(outages.present(at * MS)) for at in (1_400, 1_401)] == [(0, 400, "a"), None]
    assert down_for(a=(0, 400)).present(400 * MS) is None


@pytest.mark.parametrize(
    ("looks", "present"),
    [
        pytest.param({50: "a", 500: "a"}, (0, 1_200, "a"), id="it stays"),
        pytest.param({50: "ab", 500: "a"}, (0, 1_200, "a"), id="it shrinks"),
        pytest.param({50: "a", 500: "ab"}, (500, 1_200, "ab"), id="it spreads"),
        pytest.param({50: "a", 1_050: "ab"}, (1_050, 1_200, "ab"), id="it spreads within a second"),
        pytest.param({50: "a", 1_051: "ab"}, (0, 1_200, "ab"), id="it is not known when it spread"),
        pytest.param({50: "a", 500: (WHOLE,)}, (500, 1_200, ""), id="it takes all"),
        pytest.param({50: "a", 500: ""}, (0, 1_200, "a"), id="the servers are back"),
    ],
)
def test_the_present_outage_has_the_shards_that_are_down_now_and_begins_when_the_last_went(looks, present):
    outages = played([*healthy(1_200), Ask(0)], {at: look(down) for at, down in looks.items()})
    assert told(outages.present(1_200 * MS)) == present


def test_an_outage_does_not_spread_in_a_service_without_shards():
    looks = {at: diagnosis(down=down, is_sharded=False) for at, down in ((50, "a"), (500, (WHOLE,)))}
    assert told(played([Ask(0)], looks, is_sharded=False).present(600 * MS)) == (0, 600, "")


# ---------------------------------------------------------------- the outages of one client


def whole(*times):
    """The outages of a service that served nobody at these times."""
    return played([Ask(*each) for each in times], is_sharded=False)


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
    found = whole((0, length)).not_shared_with(whole(*of_service), 4_000 * MS)
    assert told(found) == ((0, length, "") if is_apart else None)


@pytest.mark.parametrize(
    ("of_service", "is_apart"),
    [
        pytest.param(lambda: failing_for(a=(0, 900)), False, id="the same shard"),
        pytest.param(lambda: failing_for(b=(0, 900)), True, id="another shard"),
        pytest.param(lambda: whole((0, 900)), False, id="the whole service"),
    ],
)
def test_only_an_outage_that_has_the_shard_explains_a_clients(of_service, is_apart):
    assert bool(failing_for(a=(0, 900)).not_shared_with(of_service(), 900 * MS)) == is_apart


def test_outages_of_the_service_that_overlap_explain_their_time_once():
    assert whole((0, 900)).not_shared_with(failing_for(a=(0, 400), b=(10, 400), c=(20, 200)), 900 * MS)


@pytest.mark.parametrize(
    ("faults", "length", "is_apart"), [((CUT,), 1_000, True), ((CUT,), 999, False), ((), 1_000, False)]
)
def test_a_client_without_any_success_may_just_need_the_dead_shard_unless_it_is_long_cut_off(faults, length, is_apart):
    own = played([Ask(0, length)], {50: look("", *faults)}, is_sharded=False)
    assert bool(own.not_shared_with(failing_for(a=(0, 1_000)), 1_000 * MS)) == is_apart


def test_behind_slow_links_only_a_client_that_gets_nothing_at_all_has_an_outage_of_its_own():
    looks = {50: look("", SLOW_LINK)}
    asks = [Ask(0, 1_000, End.FAILED)] * 3
    assert played([*asks, *healthy(1_000)], looks).not_shared_with(whole(), 1_000 * MS) is None
    assert told(played(asks, looks).not_shared_with(whole(), 1_000 * MS)) == (0, 1_000, "")
