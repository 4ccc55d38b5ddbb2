"""An answer to an earlier request, round, poll, epoch or life changes nothing.

In each test enough old answers arrive to decide, and then the same answers to the present question do decide.
"""

from __future__ import annotations

import pytest
from helpers.ring import client_talk
from helpers.ring.change_talk import FIVE, FOUR, JOINING, LEAVING, SIX, SMALL, STEADY, asked, promise_for, server
from helpers.ring.postman import EVERYWHERE, LoggedPurpose, two
from helpers.ring.quorum_talk import (
    BLOCKING,
    COORDINATOR,
    FIRST,
    HOMES,
    KEY,
    NEW,
    OTHER,
    RING,
    SECOND,
    dead,
    has_it,
    holds,
    number,
    read,
    response,
    silence,
    write,
)
from helpers.ring.server_talk import NODES, USUAL, booted, cancelled, erased, fired, sent, timers, told, told_by_all
from helpers.ring.values import deleted, disk, written
from msgspec.structs import replace

from algorithms.lives import Life
from algorithms.machine import Cell, Saved, Started
from algorithms.ring.client import RingClient, RingClientSettings
from algorithms.ring.commands import AddNode, Found
from algorithms.ring.hints import Hint
from algorithms.ring.messages import (
    Accept,
    Accepted,
    Ack,
    Ballot,
    DeadNodes,
    Differ,
    FetchKeys,
    HintsKept,
    KeysFetched,
    MayForget,
    Ping,
    PingRequest,
    Prepare,
    Promise,
    RangesHeld,
    RingIs,
    Status,
    StillKept,
    Store,
    Stored,
    WhoIsDead,
)
from algorithms.ring.table import Ring
from algorithms.ring.versions import NOTHING

AFTER_A_LIFE = Cell("life", Life(1))
VALUE = written("x")
MAJORITY = ("n2", "n3", "n4")

# ---------------------------------------------------------------- reads and writes


def after_its_end(request, settings):
    machine = booted(COORDINATOR, settings=settings)
    old = number(request(machine))
    silence(machine, old, 0)
    silence(machine, old, 0)
    return machine, old, number(request(machine))


def in_the_next_epoch(request, settings):
    machine = booted(COORDINATOR, settings=settings)
    old = number(request(machine))
    return machine, old, number(told(machine, "n1", RingIs(replace(RING, epoch=2))))


def in_the_next_life(request, settings):
    old = number(request(booted(COORDINATOR, settings=settings)))
    machine = booted(COORDINATOR, saved=Saved((AFTER_A_LIFE,)), settings=settings)
    return machine, old, number(request(machine))


AGAIN = pytest.mark.parametrize("again", [after_its_end, in_the_next_epoch, in_the_next_life])
"""Each has a coordinator carry out a request twice, and returns it with the numbers of both operations."""


@AGAIN
def test_acknowledgements_of_an_earlier_write_are_no_quorum(again):
    machine, old, new = again(write, USUAL)
    assert told_by_all(machine, HOMES, Stored(old, KEY)) == []
    assert has_it(machine, FIRST, new) == []
    assert response(has_it(machine, SECOND, new)).status == "ok"


@AGAIN
def test_answers_to_an_earlier_read_are_no_quorum_and_no_part_of_the_result(again):
    machine, old, new = again(read, USUAL)
    assert [holds(machine, home, old, VALUE) for home in HOMES] == [[], [], []]
    assert holds(machine, FIRST, new, NOTHING) == []
    assert response(holds(machine, SECOND, new, NOTHING)).versions == NOTHING


@AGAIN
def test_the_acknowledgement_of_an_earlier_reads_repair_does_not_complete_a_blocking_one(again):
    machine, old, new = again(read, BLOCKING)
    holds(machine, FIRST, new, NEW)
    holds(machine, SECOND, new, NOTHING)
    assert has_it(machine, SECOND, old) == []
    assert response(has_it(machine, SECOND, new)).versions == NEW


# ---------------------------------------------------------------- hints

HINT = Cell("hint/n2/x", Hint("n2", "x", VALUE))


def delivery(machine):
    return Stored(number(fired(machine, "hints")), "x")


def test_the_confirmation_of_an_earlier_parcel_does_not_drop_a_new_hint():
    machine = server(STEADY, HINT)
    old = delivery(machine)
    told(machine, "n2", old)
    told(machine, "n3", Store(2, 5, "x", written("y", "c2.1"), "n2"))
    new = delivery(machine)
    assert told(machine, "n2", old) == []
    assert erased(told(machine, "n2", new)) == [HINT.name]


def test_a_confirmation_to_an_earlier_life_does_not_drop_a_hint():
    old = delivery(server(STEADY, HINT))
    machine = server(STEADY, HINT, AFTER_A_LIFE)
    new = delivery(machine)
    assert told(machine, "n2", old) == []
    assert erased(told(machine, "n2", new)) == [HINT.name]


def leaver(*cells):
    """n5, which passes on a hint for a dead node."""
    machine = server(LEAVING, HINT, *cells, name="n5")
    dead(machine, "n2")
    return machine


def test_heirs_of_an_earlier_epoch_do_not_let_a_leaving_node_drop_its_hint():
    machine = leaver()
    old = delivery(machine)
    new = Stored(number(told(machine, "n1", RingIs(replace(LEAVING, epoch=3)))), "x")
    assert told_by_all(machine, ("n3", "n4"), old) == []
    assert told(machine, "n3", new) == []
    assert erased(told(machine, "n4", new)) == [HINT.name]


def test_heirs_of_an_earlier_life_do_not_let_a_leaving_node_drop_its_hint():
    old = delivery(leaver())
    machine = leaver(AFTER_A_LIFE)
    new = delivery(machine)
    assert told_by_all(machine, ("n3", "n4"), old) == []
    assert erased(told_by_all(machine, ("n3", "n4"), new)) == [HINT.name]


# ---------------------------------------------------------------- exchanges


def comparing(post, rate=0):
    """Let n1 ask its first question, which stays unanswered. Returns the purpose, and the answer "equal"."""
    purpose = LoggedPurpose(rate=rate)
    post.begin("n1", "n2", EVERYWHERE, purpose)
    _, _, question = post.under_way.pop()
    return purpose, Differ(question.exchange, question.step, (), (), (), (), (), ())


def fetching(machine, equal, *keys):
    """Tell n1 that its peer has these keys. Returns the answer that brings the first."""
    effects = told(machine, "n2", replace(equal, leaves=(1,), keys=keys, key_digests=(5,) * len(keys)))
    [(_, question)] = sent(effects, FetchKeys)
    return KeysFetched(question.exchange, question.step, keys[:1], (VALUE,))


def after_a_timeout(post):
    post.fire_one("exchange")


def after_a_restart(post):
    post.machines["n1"] = booted("n1", ("n1", "n2"), Saved((AFTER_A_LIFE,)), SMALL)


def after_a_new_ring(post):
    told(post.machines["n1"], "n2", RingIs(replace(post.state("n1").ring, epoch=2)))


ENDED = pytest.mark.parametrize("end", [after_a_timeout, after_a_restart, after_a_new_ring])


@ENDED
def test_equal_trees_in_an_earlier_exchange_do_not_complete_this_one(end):
    post = two({}, {})
    _, old = comparing(post)
    end(post)
    purpose, new = comparing(post)
    assert told(post.machines["n1"], "n2", old) == []
    told(post.machines["n1"], "n2", new)
    assert purpose.said == ["done"]


@ENDED
def test_keys_of_an_earlier_exchange_do_not_complete_this_one(end):
    post = two({}, {})
    old = fetching(post.machines["n1"], comparing(post)[1], "a")
    end(post)
    purpose, equal = comparing(post)
    new = fetching(post.machines["n1"], equal, "b")
    assert told(post.machines["n1"], "n2", old) == []
    told(post.machines["n1"], "n2", new)
    assert (purpose.said, post.held("n1")) == (["done"], {"b": VALUE})


def test_the_answer_to_an_earlier_step_does_not_end_a_comparison():
    post = two({}, {})
    machine = post.machines["n1"]
    purpose, equal = comparing(post)
    told(machine, "n2", replace(equal, opened=(1,), paths=(16,), digests=(5,)))
    assert told(machine, "n2", equal) == []
    told(machine, "n2", replace(equal, step=equal.step + 1))
    assert purpose.said == ["done"]


@pytest.mark.parametrize("rate", [0, 1_000])
def test_keys_that_come_twice_do_not_stand_for_the_next_ones(rate):
    """With a rate, the copy comes in the pause, before there is a next question."""
    post = two({}, {})
    machine = post.machines["n1"]
    purpose, equal = comparing(post, rate)
    first = fetching(machine, equal, "a", "b")
    told(machine, "n2", first)
    assert told(machine, "n2", first) == []
    if rate:
        fired(machine, f"paced {first.exchange}")
    told(machine, "n2", replace(first, step=first.step + 1, keys=("b",), versions=(NOTHING,)))
    assert purpose.said == ["done"]


# ---------------------------------------------------------------- strays


def with_a_stray(*cells):
    return server(RING, Cell(f"key/{KEY}", VALUE), *cells, name=OTHER, settings=USUAL)


def confirmations(machine):
    offers = sent(fired(machine, "strays"), FetchKeys)
    return [(home, KeysFetched(each.exchange, each.step, (), ())) for home, each in offers]


def erased_after(machine, answers):
    return [cell for home, answer in answers for cell in erased(told(machine, home, answer))]


def test_confirmations_of_an_earlier_parcel_do_not_erase_a_stray():
    machine = with_a_stray()
    old = confirmations(machine)
    told(machine, "n1", Store(1, 5, KEY, written("y", "c2.1")))
    erased_after(machine, old)
    new = confirmations(machine)
    assert erased_after(machine, old) == []
    assert erased_after(machine, new) == [f"key/{KEY}"]


def test_confirmations_of_an_earlier_epoch_do_not_erase_a_stray():
    machine = with_a_stray()
    old = confirmations(machine)
    told(machine, "n1", RingIs(replace(RING, epoch=2)))
    assert erased_after(machine, old) == []
    new = confirmations(machine)
    assert erased_after(machine, old) == []
    assert erased_after(machine, new) == [f"key/{KEY}"]


def test_confirmations_to_an_earlier_life_do_not_erase_a_stray():
    old = confirmations(with_a_stray())
    machine = with_a_stray(AFTER_A_LIFE)
    new = confirmations(machine)
    assert erased_after(machine, old) == []
    assert erased_after(machine, new) == [f"key/{KEY}"]


# ---------------------------------------------------------------- tombstones


def with_a_tombstone(*cells):
    saved = Saved((*disk({KEY: deleted(VALUE)}).cells, *cells))
    return booted(FIRST, saved=saved, settings=replace(USUAL, tombstone_grace=0))


def next_round(machine):
    """The answer that nothing is kept. The last round must not have cleared the tombstone."""
    [question] = {each for _, each in sent(fired(machine, "tombstones", 1), MayForget)}
    return StillKept(question.look, (), False)


def check_that_only_the_present_round_clears(machine, old):
    told_by_all(machine, NODES, old, 1)
    told_by_all(machine, NODES, next_round(machine), 1)
    assert erased(fired(machine, "tombstones", 1)) == [f"key/{KEY}"]


def test_answers_of_an_earlier_round_do_not_drop_a_tombstone():
    machine = with_a_tombstone()
    old = next_round(machine)
    next_round(machine)
    check_that_only_the_present_round_clears(machine, old)


def test_answers_of_an_earlier_epoch_do_not_drop_a_tombstone():
    machine = with_a_tombstone()
    old = next_round(machine)
    told(machine, "n1", RingIs(replace(RING, epoch=2)), 1)
    check_that_only_the_present_round_clears(machine, old)


def test_answers_to_an_earlier_life_do_not_drop_a_tombstone():
    old = next_round(with_a_tombstone())
    machine = with_a_tombstone(AFTER_A_LIFE)
    next_round(machine)
    check_that_only_the_present_round_clears(machine, old)


def test_answers_of_two_rounds_about_a_tombstone_do_not_add_up():
    machine = with_a_tombstone()
    told(machine, COORDINATOR, next_round(machine), 1)
    old = next_round(machine)
    told(machine, OTHER, old, 1)
    check_that_only_the_present_round_clears(machine, replace(old, look=0))


# ---------------------------------------------------------------- the next epoch


def after_a_lower_ballot():
    machine = server(STEADY)
    old = promise_for(asked(machine, AddNode("n6")))
    return machine, old, promise_for(fired(machine, "proposal"))


def after_an_epoch():
    machine = server(STEADY)
    old = promise_for(asked(machine, AddNode("n6")))
    new = promise_for(told(machine, "n2", RingIs(Ring(3, FIVE, (), "n2"))))
    assert old.ballot == new.ballot
    return machine, old, new


def after_a_life():
    before = server(STEADY)
    old = promise_for(asked(before, AddNode("n6")))
    machine = server(STEADY, Cell("acceptor", before.state.acceptor), AFTER_A_LIFE)
    return machine, old, promise_for(asked(machine, AddNode("n7")))


PROPOSERS = pytest.mark.parametrize("proposing", [after_a_lower_ballot, after_an_epoch, after_a_life])
"""Each returns a proposer, a promise to its last attempt, and one to the present."""


def acceptance(promise):
    return Accepted(promise.epoch, promise.ballot, True, promise.ballot)


@PROPOSERS
def test_promises_to_an_earlier_attempt_are_no_majority(proposing):
    machine, old, new = proposing()
    assert told_by_all(machine, MAJORITY, old) == []
    assert told_by_all(machine, ("n1", "n5"), new) == []
    assert sent(told(machine, "n2", new), Accept)


@PROPOSERS
def test_acceptances_of_an_earlier_attempt_choose_nothing(proposing):
    machine, old, new = proposing()
    told_by_all(machine, MAJORITY, new)
    assert told_by_all(machine, MAJORITY, acceptance(old)) == []
    assert told_by_all(machine, ("n1", "n5"), acceptance(new)) == []
    told(machine, "n2", acceptance(new))
    assert machine.state.ring.epoch == new.epoch


@PROPOSERS
def test_a_refusal_of_an_earlier_attempt_does_not_raise_the_next_ballot(proposing):
    machine, old, new = proposing()
    assert told(machine, "n2", Promise(old.epoch, old.ballot, False, Ballot(20, "n2"), None, None)) == []
    told(machine, "n3", Promise(new.epoch, new.ballot, False, Ballot(7, "n2"), None, None))
    assert promise_for(fired(machine, "proposal")).ballot.round == 8


def test_a_promise_that_comes_in_phase_2_does_not_change_the_ring_under_its_ballot():
    machine = server(STEADY)
    promise = promise_for(asked(machine, AddNode("n6")))
    told_by_all(machine, MAJORITY, promise)
    assert told(machine, "n5", replace(promise, accepted_ballot=Ballot(1, "n0"), accepted=Ring(3, FOUR))) == []
    told_by_all(machine, MAJORITY, acceptance(promise))
    assert machine.state.ring.coming == SIX


def test_a_report_of_an_earlier_move_does_not_end_this_one():
    machine = server(replace(JOINING, epoch=4))
    assert told(machine, "n6", RangesHeld(2)) == []
    assert "settle" in timers(told(machine, "n6", RangesHeld(4)))


def test_reports_of_two_moves_do_not_add_up():
    machine = server(LEAVING)
    told_by_all(machine, ("n1", "n2"), RangesHeld(2))
    told(machine, "n2", RingIs(replace(LEAVING, epoch=3)))
    assert told_by_all(machine, ("n3", "n4"), RangesHeld(3)) == []
    assert "settle" in timers(told_by_all(machine, ("n1", "n2"), RangesHeld(3)))


@pytest.mark.parametrize(("epoch", "holds_up"), [(1, False), (2, True), (3, True)])
def test_hints_that_were_kept_in_an_earlier_move_do_not_hold_up_this_one(epoch, holds_up):
    machine = server(LEAVING)
    told(machine, "n5", HintsKept(epoch))
    told_by_all(machine, NODES[:4], RangesHeld(2))
    assert bool(sent(fired(machine, "settle"), Prepare)) != holds_up


@pytest.mark.parametrize("old", [Ring(1, FOUR, (), "n9"), Ring(2, FOUR, (), "n0"), STEADY])
def test_with_gossip_only_a_later_epoch_or_a_higher_proposer_replaces_the_table(old):
    machine = server(STEADY, settings=replace(SMALL, membership="gossip"))
    assert told(machine, "n2", RingIs(old)) == []
    for new in (Ring(2, FOUR, (), "n2"), Ring(3, FIVE, (), "n0")):
        told(machine, "n2", RingIs(new))
        assert machine.state.ring == new


# ---------------------------------------------------------------- evictions

OTHERS = NODES[:4]


def watching(*cells):
    """n1, for which n5 is dead."""
    machine = server(STEADY, *cells, settings=replace(SMALL, remove_dead_after=1_000_000))
    dead(machine, "n5")
    return machine


def next_poll(machine):
    """The answer that n5 is dead."""
    [question] = {each for _, each in sent(fired(machine, "operator"), WhoIsDead)}
    return DeadNodes(question.poll, ("n5",))


def check_that_only_the_present_poll_evicts(machine, old):
    new = next_poll(machine)
    assert told_by_all(machine, OTHERS, old) == []
    assert told_by_all(machine, OTHERS[:3], new) == []
    assert sent(told(machine, OTHERS[3], new), Prepare)


def test_answers_to_an_earlier_poll_do_not_evict():
    machine = watching()
    check_that_only_the_present_poll_evicts(machine, next_poll(machine))


def test_answers_to_two_polls_do_not_add_up():
    machine = watching()
    old = next_poll(machine)
    told_by_all(machine, OTHERS[1:], old)
    check_that_only_the_present_poll_evicts(machine, old)


def test_answers_to_the_poll_of_an_earlier_life_do_not_evict():
    check_that_only_the_present_poll_evicts(watching(AFTER_A_LIFE), next_poll(watching()))


def test_answers_to_the_poll_of_an_earlier_epoch_do_not_evict():
    machine = watching()
    old = next_poll(machine)
    told(machine, "n2", RingIs(replace(STEADY, epoch=3)))
    assert told_by_all(machine, OTHERS, old) == []
    check_that_only_the_present_poll_evicts(machine, old)


def test_answers_about_an_earlier_outage_do_not_evict():
    machine = watching()
    old = next_poll(machine)
    told(machine, "n5", Ping(1, 2, "n1", ()))
    assert told_by_all(machine, OTHERS, old) == []
    dead(machine, "n5")
    assert told_by_all(machine, OTHERS, old) == []
    check_that_only_the_present_poll_evicts(machine, old)


# ---------------------------------------------------------------- probes


def ack_for(effects):
    [(target, ping)] = sent(effects, Ping)
    return Ack(ping.sequence, target, 1, "", ())


@pytest.mark.parametrize("is_new_life", [False, True])
@pytest.mark.parametrize(("answered", "status"), [("old", "suspected"), ("new", "alive")])
def test_the_answer_to_an_earlier_probe_does_not_save_a_node_from_suspicion(is_new_life, answered, status):
    machine = booted(nodes=("n1", "n2"))
    acks = {"old": ack_for(fired(machine, "probe"))}
    if is_new_life:
        machine = booted(nodes=("n1", "n2"), saved=Saved((AFTER_A_LIFE,)))
    acks["new"] = ack_for(fired(machine, "probe"))
    told(machine, "n2", acks[answered])
    fired(machine, f"probe-failed {acks['new'].sequence}")
    assert machine.state.membership.status("n2") == status


def test_a_helper_does_not_pass_on_the_answer_to_an_earlier_request():
    machine = booted()
    old = ack_for(told(machine, "n2", PingRequest(5, "n3", ())))
    fired(machine, f"probe-asked {old.sequence}")
    new = ack_for(told(machine, "n2", PingRequest(6, "n3", ())))
    assert told(machine, "n3", old) == []
    effects = told(machine, "n3", new)
    assert [(asker, each.sequence) for asker, each in sent(effects, Ack)] == [("n2", 6)]
    assert cancelled(effects) == [f"probe-asked {new.sequence}"]
    assert told(machine, "n3", new) == []


@pytest.mark.parametrize(
    ("known", "heard"), [("alive", "suspected"), ("alive", "dead"), ("suspected", "alive"), ("dead", "alive")]
)
def test_news_of_an_earlier_incarnation_changes_no_status(known, heard):
    machine = booted()
    for status, incarnation, believed in ((known, 4, known), (heard, 3, known), (heard, 5, heard)):
        told(machine, "n2", Ack(0, "n2", 1, "", (Status("n3", status, incarnation),)))
        assert machine.state.membership.status("n3") == believed


# ---------------------------------------------------------------- clients


def test_a_client_takes_neither_value_nor_members_from_the_answer_to_an_earlier_request():
    machine = client_talk.client()
    client_talk.ask(machine, client_talk.GET)
    client_talk.fire(machine, "deadline 1")
    client_talk.ask(machine, client_talk.GET)
    assert client_talk.reply(machine, "n2", "ok", 1, VALUE, members=("n9",)) == []
    assert client_talk.outcome(client_talk.reply(machine, "n2", "ok", 2)) == Found()
    effects = client_talk.ask(machine)
    assert client_talk.context(effects) == NOTHING.clock
    assert client_talk.targets(effects) == ["n1"]


def test_a_client_ignores_the_answer_to_an_earlier_life_with_the_same_sequence():
    machine = RingClient("c1", ("n1",), RingClientSettings())
    machine.handle(Started(Saved((AFTER_A_LIFE,))), 0)
    client_talk.ask(machine, client_talk.GET)
    assert client_talk.reply(machine, "n1", "ok", 1, VALUE, client_id="c1.1") == []
    assert client_talk.outcome(client_talk.reply(machine, "n1", "ok", 1, client_id="c1.2")) == Found()


@pytest.mark.parametrize("status", ["refused", "uncertain"])
def test_the_failure_of_an_earlier_try_does_not_end_the_present_one(status):
    machine = client_talk.client()
    [old] = client_talk.targets(client_talk.ask(machine))
    [new] = client_talk.targets(client_talk.fire(machine, "try 1"))
    assert client_talk.reply(machine, old, status, reason="UnavailableException: none") == []
    assert "try 1" in timers(client_talk.reply(machine, new, status, reason="UnavailableException: none"))
