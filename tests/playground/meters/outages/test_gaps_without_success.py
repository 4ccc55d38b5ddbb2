"""When a time without any success is an outage, and of which shards. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    ELECTION,
    N1_DOWN,
    OVERLOAD,
    SERVERS,
    Ask,
    during,
    played,
    servers,
    witness_of,
)

from algorithms.kv import Get
from playground.health.state import WHOLE
from playground.meters.outages.gaps import Gaps
from playground.record.measured.diagnosis import ClientTimeout
from playground.record.measured.requests import OpenRequest


def shards_down(length, asked=3, looks=None, waits="a", before=(), after=(), is_sharded=False, **fields):
    """What a gap from 0 on shows to be down. `before` and `after` have the beginning and end of served requests."""
    gaps = Gaps(witness_of(looks or {}, is_sharded, **fields))
    serve(gaps, before)
    gaps.add(gaps.gap(during(0, length), asked, ["c1"], {(shard, False): 0 for shard in waits}))
    serve(gaps, after)
    return {each.shard for each in (*gaps.ended, *gaps.undecided())}


def serve(gaps, answers):
    for began, ended in answers:
        gaps.serve(OpenRequest("c1", 0, began * MS, Get("x"), shards=("a",)), ended * MS)


def prompt(*times):
    return [(at, at + 1) for at in times]


@pytest.mark.parametrize(
    ("diagnosis", "least"),
    [
        (servers([WHOLE]), 100),
        (servers(isolated=["c1"]), 100),
        (servers(disconnected=("c1",)), 100),
        (servers(contacts={WHOLE: "n2"}), 100),
        (servers(present=SERVERS[1:]), 100),
        (servers(), 500),
        (servers(overloaded={WHOLE: OVERLOAD}), 1_000),
    ],
)
def test_a_gap_counts_at_once_after_a_change_and_only_after_a_second_under_overload(diagnosis, least):
    assert not shards_down(least - 1, looks={0: diagnosis})
    assert shards_down(least, looks={0: diagnosis})


@pytest.mark.parametrize(
    ("diagnosis", "asked", "least"),
    [
        (servers(), 9, 1_000),
        (servers(missing=N1_DOWN), 9, 2_000),
        (servers(missing=N1_DOWN), 10, 1_000),
        (servers(unreached={"c1": ("n1",)}), 9, 2_000),
        (servers(unreached={"c2": ("n1",)}), 9, 1_000),
        (servers(missing=N1_DOWN, disconnected=("c1",)), 9, 100),
    ],
)
def test_clients_that_take_turns_must_ask_often_or_time_out_while_one_server_is_of_no_use(diagnosis, asked, least):
    clients = {"clients_take_turns": True, "timeouts": {"c1": ClientTimeout(2_000 * MS, "")}}
    assert not shards_down(least - 1, asked, {0: diagnosis}, **clients)
    assert shards_down(least, asked, {0: diagnosis}, **clients)


@pytest.mark.parametrize(
    ("waits", "down", "shards"), [("abcd", "a", "bcd"), ("abcd", "ab", ""), ("ab", "", "ab"), ("ab", "a", "")]
)
def test_beside_dead_shards_it_takes_three_others_to_show_that_those_are_down_too(waits, down, shards):
    assert shards_down(600, looks={0: servers(down)}, waits=waits, is_sharded=True) == {*shards}


@pytest.mark.parametrize(
    ("asked", "after", "is_outage"),
    [
        (3, prompt(200, 210, 220), True),
        (2, prompt(200, 210, 220), False),
        (3, prompt(200, 210), False),
        (3, prompt(199, 210, 220), False),
        (3, [(0, 250), (210, 310), *prompt(400, 410, 420)], False),
        (3, [(0, 250), (210, 310), (240, 311), *prompt(400, 410, 420)], True),
    ],
)
def test_a_short_gap_counts_if_three_requests_waited_and_the_service_was_prompt_right_after_it(asked, after, is_outage):
    assert bool(shards_down(200, asked, after=after)) == is_outage


@pytest.mark.parametrize(
    ("history", "is_outage"),
    [
        ({"before": [(-1_099, -999)]}, False),
        ({"before": [(-1_100, -1_000)]}, True),
        ({"before": [(-1_098, -999)]}, True),
        ({"after": [(700, 800)]}, False),
        ({"after": [(700, 800)], "looks": {750: servers("a")}}, True),
        ({"after": [*prompt(1_600), (1_700, 1_800)]}, False),
        ({"after": [*prompt(1_601), (1_700, 1_800)]}, True),
    ],
)
def test_a_gap_is_only_slowness_if_servers_that_were_up_answered_late_within_a_second(history, is_outage):
    assert bool(shards_down(600, **history)) == is_outage


@pytest.mark.parametrize(
    ("asked", "looks", "began", "is_slowness"),
    [(10, {}, 599, False), (10, {}, 600, True), (9, {}, 599, True), (1, {0: servers(isolated=["c1"])}, 599, False)],
)
def test_an_answer_that_has_waited_in_a_plain_outage_shows_no_slowness(asked, looks, began, is_slowness):
    gaps = Gaps(witness_of(looks))
    gaps.add(gaps.gap(during(0, 600), asked, ["c1"], {}))
    serve(gaps, [(began, 700)])
    assert gaps.gap(during(800, 1_400), 3, ["c1"], {}).is_among_late == is_slowness


@pytest.mark.parametrize("kind", ["down_for_reads", "down_for_writes"])
def test_servers_that_can_serve_one_kind_confirm_no_full_outage(kind):
    outages = played([Ask(0, 1, client="c2"), Ask(10)], {50: servers(**{kind: {WHOLE: ELECTION}})}, is_sharded=False)
    assert not outages.full.unfinished(600 * MS)


def test_a_gap_has_only_the_shards_that_were_asked_in_it():
    outages = played([Ask(0, 1, shards="z"), Ask(10, 610), Ask(20, 610, shards="b")])
    assert [each.shard for each in outages.all(700 * MS)] == ["a", "b"]
