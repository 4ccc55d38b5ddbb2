"""Exchanges: two nodes compare their keys and send each other what differs (Dynamo 4.7)."""

from __future__ import annotations

import pytest
from helpers.ring.postman import EVERYWHERE, USUAL, Held, LoggedPurpose, Postman, two
from helpers.ring.server_talk import booted, cancelled, fired, sent, timers, told
from helpers.ring.values import at_random, disk, some_keys, written
from hypothesis import given, settings
from hypothesis import strategies as st

from algorithms.machine import Save, Send
from algorithms.placement.ring import Member
from algorithms.ring.anti_entropy import MAX_KEYS
from algorithms.ring.merkle import LEAVES, ROOT, SMALL
from algorithms.ring.messages import Compare, Differ, FetchKeys, KeysFetched, RingIs
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, Span, first_ring, position_of
from algorithms.ring.versions import NOTHING, join

HELD = at_random(lambda rng: some_keys(rng, 8))
SPANS = st.none() | at_random(lambda rng: Span(rng.getrandbits(64), rng.getrandbits(64)))
POSITION = position_of(USUAL)


def many(count: int, value: str = "x", actor: str = "c1.1") -> Held:
    return {f"k{number}": written(value, actor) for number in range(count)}


def joined(ours: Held, theirs: Held) -> Held:
    return {key: join(ours.get(key, NOTHING), theirs.get(key, NOTHING)) for key in {**ours, **theirs}}


def inside(held: Held, span: Span | None) -> Held:
    return {key: versions for key, versions in held.items() if span is None or span.has(POSITION(key))}


def compared(post: Postman, span: Span | None = EVERYWHERE, pull: bool = False, rate: int = 0) -> LoggedPurpose:
    purpose = LoggedPurpose(pull, rate)
    post.begin("n1", "n2", span, purpose)
    post.deliver_all()
    return purpose


# ---------------------------------------------------------------- results


@settings(max_examples=20)
@given(HELD, HELD, SPANS)
def test_both_nodes_end_with_the_join_of_the_keys_in_the_span(ours: Held, theirs: Held, span: Span | None) -> None:
    post = two(ours, theirs)
    assert compared(post, span).said == ["done"]
    wanted = joined(inside(ours, span), inside(theirs, span))
    assert post.held("n1") == ours | wanted
    assert post.held("n2") == theirs | wanted


@settings(max_examples=20)
@given(HELD, HELD, SPANS)
def test_a_pull_changes_only_the_node_that_asks(ours: Held, theirs: Held, span: Span | None) -> None:
    post = two(ours, theirs)
    assert compared(post, span, pull=True).said == ["done"]
    taken = inside(theirs, span)
    assert post.held("n1") == ours | {key: join(ours.get(key, NOTHING), taken[key]) for key in taken}
    assert post.held("n2") == theirs


@pytest.mark.parametrize("count", [1, 31, 32, 33, 600])
def test_an_empty_side_ends_with_everything(count: int) -> None:
    for post in (two({}, many(count)), two(many(count), {})):
        assert compared(post).said == ["done"]
        assert post.held("n1") == post.held("n2") == many(count)


def test_a_branch_that_one_tree_lacks_is_found_from_both_sides() -> None:
    """The other side has many keys, but none below this child of the root."""
    every = many(400)
    some = {key: versions for key, versions in every.items() if POSITION(key) % 16 != 3}
    assert 300 < len(some) < 400
    for post in (two(every, some), two(some, every)):
        compared(post)
        assert post.held("n1") == post.held("n2") == every


def test_a_second_comparison_finds_no_difference() -> None:
    post = two(many(100), many(300, "y", "c2.1"))
    compared(post)
    post.begin("n1", "n2", EVERYWHERE, LoggedPurpose())
    assert post.deliver_all() == {"Compare": 1, "Differ": 1}


# ---------------------------------------------------------------- cost


@pytest.mark.parametrize("count", [0, 1, 1_000])
def test_equal_contents_cost_two_messages(count: int) -> None:
    post = two(many(count), many(count))
    post.begin("n1", "n2", None, LoggedPurpose())
    assert post.deliver_all() == {"Compare": 1, "Differ": 1}


def test_one_key_of_a_thousand_is_found_without_listing_the_others() -> None:
    theirs = many(1_000)
    theirs["k500"] = written("new", "c2.1")
    post = two(many(1_000), theirs)
    assert compared(post, pull=True).taken == [(1, 3)]
    told_keys = [key for _, _, each in post.carried if isinstance(each, Differ) for key in each.keys]
    assert "k500" in told_keys
    assert len(told_keys) < 100
    assert [each.wanted for _, _, each in post.carried if isinstance(each, FetchKeys)] == [("k500",)]


def test_a_message_carries_at_most_one_chunk_of_values() -> None:
    settings = RingSettings(virtual_nodes=8, transfer_chunk=1_000)
    post = two(many(20, "x" * 90), {f"l{number}": written("y" * 90) for number in range(30)}, settings)
    compared(post)
    values = [len(each.keys) for _, _, each in post.carried if isinstance(each, FetchKeys | KeysFetched)]
    assert max(values) == 11
    assert len(post.held("n1")) == len(post.held("n2")) == 50


def test_a_value_larger_than_a_chunk_has_a_message_to_itself() -> None:
    settings = RingSettings(virtual_nodes=8, transfer_chunk=10)
    post = two({"a": written("x" * 50)}, {"b": written("y" * 50), "c": written("z" * 50)}, settings)
    assert compared(post).said == ["done"]
    assert sorted(post.held("n1")) == sorted(post.held("n2")) == ["a", "b", "c"]
    values = [len(each.keys) for _, _, each in post.carried if isinstance(each, FetchKeys | KeysFetched)]
    assert max(values) == 1


# ---------------------------------------------------------------- pace


def test_a_rate_delays_the_next_question() -> None:
    post = two({}, many(30, "x" * 100), RingSettings(virtual_nodes=8, transfer_chunk=1_000))
    purpose = compared(post, pull=True, rate=10_000)
    assert purpose.said == []
    assert purpose.taken == [(10, 1_000)]
    assert post.timer("exchange") is None
    for _ in range(3):
        assert post.timer("paced") == 100_000
        post.fire_one("paced")
        post.deliver_all()
    assert purpose.said == ["done"]
    assert purpose.taken == [(10, 1_000)] * 3


def test_only_new_values_count_towards_the_rate() -> None:
    post = two(many(30), many(30) | {"new": written("x" * 500)})
    purpose = compared(post, pull=True, rate=1_000)
    assert post.timer("paced") == 500_000
    post.fire_one("paced")
    assert (purpose.said, purpose.taken) == (["done"], [(1, 500)])


# ---------------------------------------------------------------- the disk


def test_done_is_called_after_the_last_write() -> None:
    """So a message that `done` sends waits until all of it is on disk."""

    class Tells(LoggedPurpose):
        def done(self, state, exchange) -> None:
            state.send("n9", RingIs(state.ring))

    post = two({}, many(3))
    post.begin("n1", "n2", EVERYWHERE, Tells(pull=True))
    effects = []
    while packet := post.deliver():
        if packet[1] == "n1":
            effects = post.state("n1").effects
    kinds = [type(each).__name__ for each in effects if isinstance(each, Save | Send)]
    assert kinds == ["Save", "Save", "Save", "Send"]


def test_the_answer_to_an_offer_waits_for_its_writes() -> None:
    machine = booted("n2", ("n1", "n2"))
    effects = told(machine, "n1", FetchKeys(1, 1, 1, (), ("k",), (written("x"),)))
    assert effects[0] == Save("key/k", written("x"), True)
    assert effects[-1] == Send("n1", KeysFetched(1, 1, (), ()))


def test_the_node_that_answers_keeps_no_state() -> None:
    post = two(many(100, "y", "c2.1"), many(100))
    post.begin("n1", "n2", EVERYWHERE, LoggedPurpose())
    while post.deliver():
        assert post.state("n2").exchanges == {}
    answered = booted("n2", ("n1", "n2"), disk(many(100)), USUAL)
    [compare, *_] = [each for _, to, each in post.carried if to == "n2"]
    first, again = told(answered, "n1", compare), told(answered, "n1", compare)
    assert first == again


# ---------------------------------------------------------------- failures


def test_an_exchange_fails_if_the_peer_does_not_answer() -> None:
    post = two({}, many(3))
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    assert post.timer("exchange") == USUAL.exchange_timeout
    post.fire_one("exchange")
    assert purpose.said == ["n2 does not answer"]
    post.deliver_all()
    assert purpose.said == ["n2 does not answer"]
    assert post.held("n1") == {}


@pytest.mark.parametrize("lost", range(6))
def test_each_question_has_a_timeout(lost: int) -> None:
    post = two(many(100), many(200, "y", "c2.1"))
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    for _ in range(lost):
        post.deliver()
    post.under_way.clear()
    post.fire_one("exchange")
    assert purpose.said == ["n2 does not answer"]
    assert post.state("n1").exchanges == {}


def test_each_question_restarts_the_timeout() -> None:
    post = two(many(100), many(200, "y", "c2.1"))
    post.begin("n1", "n2", EVERYWHERE, LoggedPurpose())
    asked = 0
    while packet := post.deliver():
        effects = post.state("n1").effects
        if packet[1] == "n1" and sent(effects, Compare | FetchKeys):
            asked += 1
            assert list(timers(effects).values()) == [(USUAL.exchange_timeout, USUAL.exchange_timeout)]
    assert asked == 2


def test_a_duplicate_answer_does_not_answer_the_next_question() -> None:
    post = two(many(100), many(200, "y", "c2.1"), RingSettings(virtual_nodes=8, transfer_chunk=100))
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    while packet := post.deliver():
        if packet[1] == "n1":
            post.collect("n1", told(post.machines["n1"], "n2", packet[2]))
    assert purpose.said == ["done"]
    assert post.held("n1") == post.held("n2") == joined(many(100), many(200, "y", "c2.1"))


def test_an_answer_from_another_node_is_ignored() -> None:
    post = two({}, many(3))
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    [(_, _, compare)] = post.under_way
    assert isinstance(compare, Compare)
    told(post.machines["n1"], "n3", Differ(compare.exchange, compare.step, (), (), (), (), (), ()))
    assert purpose.said == []


def test_a_new_ring_ends_the_exchanges_of_the_old_one() -> None:
    post = two({}, many(3))
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    members = first_ring(("n1", "n2"), USUAL).members
    told(post.machines["n1"], "n2", RingIs(Ring(2, members, (*members, Member("n3")), "n2")))
    assert purpose.said == ["the ring changed"]
    assert post.state("n1").exchanges == {}


def test_keys_may_be_erased_during_an_exchange() -> None:
    post = two({"mine": written("x")}, {"theirs": written("y")})
    purpose = LoggedPurpose()
    post.begin("n1", "n2", EVERYWHERE, purpose)
    while packet := post.deliver():
        for name, key in (("n1", "mine"), ("n2", "theirs")):
            if isinstance(packet[2], Differ) and key in post.held(name):
                post.act(name, lambda state, key: state.drop(key), key)
    assert purpose.said == ["done"]


def test_timers_of_an_exchange_that_has_ended_do_nothing() -> None:
    machine = two({}, {}).machines["n1"]
    assert fired(machine, "exchange 5") == fired(machine, "paced 5") == []


def test_a_new_ring_cancels_both_timers_of_an_exchange() -> None:
    post = two({}, {})
    post.begin("n1", "n2", EVERYWHERE, LoggedPurpose())
    [number] = post.state("n1").exchanges
    effects = told(post.machines["n1"], "n2", RingIs(Ring(2, post.state("n1").ring.members)))
    assert {f"exchange {number}", f"paced {number}"} <= set(cancelled(effects))


# ---------------------------------------------------------------- sizes at their edges


@pytest.mark.parametrize(("count", "is_listed"), [(SMALL, True), (SMALL + 1, False)])
def test_only_a_small_subtree_is_listed_key_by_key(count: int, is_listed: bool) -> None:
    machine = two(many(count), {}).machines["n1"]
    [(_, answer)] = sent(told(machine, "n2", Compare(1, 1, 1, None, (ROOT,), (0,))), Differ)
    assert (answer.leaves, answer.opened) == (((ROOT,), ()) if is_listed else ((), (ROOT,)))
    assert len(answer.keys) == count * is_listed


def test_a_leaf_is_listed_however_many_keys_it_has() -> None:
    machine = two(many(SMALL + 1), {}).machines["n1"]
    machine.state.storage.position = lambda key: 0
    [(_, answer)] = sent(told(machine, "n2", Compare(1, 1, 1, None, (LEAVES,), (0,))), Differ)
    assert (answer.leaves, len(answer.keys)) == ((LEAVES,), SMALL + 1)


@pytest.mark.parametrize(("chunk", "fitting"), [(2, 2), (10_000, MAX_KEYS)])
def test_a_message_is_filled_up_to_its_last_byte_or_key(chunk: int, fitting: int) -> None:
    held = many(fitting + 1)
    machine = two(held, {}, RingSettings(virtual_nodes=8, transfer_chunk=chunk)).machines["n1"]
    [(_, answer)] = sent(told(machine, "n2", FetchKeys(1, 1, 1, tuple(held), (), ())), KeysFetched)
    assert answer.keys == tuple(held)[:fitting]


def test_only_keys_that_differ_are_asked_for_and_offered() -> None:
    post = two(many(3) | {"ours": written("x")}, many(3) | {"theirs": written("x")})
    compared(post)
    assert [(each.wanted, each.keys) for _, _, each in post.carried if type(each) is FetchKeys] == [
        (("theirs",), ("ours",))
    ]
    assert (post.state("n1").exchanges_done, post.state("n2").repaired) == (1, 1)
