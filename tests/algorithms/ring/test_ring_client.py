"""A ring client: its servers, its contexts, and the outcomes of its requests (Dynamo 4.4, 4.5, 5)."""

from __future__ import annotations

import pickle

import pytest
from helpers.ring.client_talk import (
    GET,
    PUT,
    ask,
    client,
    context,
    fire,
    has_ended,
    message,
    outcome,
    reply,
    targets,
)
from helpers.ring.server_talk import explained, notes, timers
from helpers.ring.values import clock, deleted, written

from algorithms.lives import Life
from algorithms.machine import Asked, CancelTimer, Cell, Failed, Ok, Save, Saved, Send, SetTimer, Started, Unknown
from algorithms.ring import rules
from algorithms.ring.client import RingClient, describe_command
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.commands import AddNode, Delete, Found, Quorum, Read, RemoveNode, SetWeight, Write
from algorithms.ring.messages import OVERLOADED, ChangeRequest, ReadRequest, WriteRequest
from algorithms.ring.preload import DOT
from algorithms.ring.versions import Dot, VectorClock, Version, join

NEVER_SEEN = VectorClock()
UNAVAILABLE = "UnavailableException: 2 replicas required, 1 alive"
WRITE_TIMEOUT = "WriteTimeoutException: 1 of 2 replicas acknowledged"
READ_TIMEOUT = "ReadTimeoutException: 1 of 2 replicas answered"

# ---------------------------------------------------------------- identity


def test_the_number_of_a_life_is_on_disk_before_the_first_request() -> None:
    effects = RingClient("c1", ("n1",), RingClientSettings()).handle(Started(), 0)
    assert effects == [Save("life", Life(1), sync=True)]


def test_each_life_has_a_new_name_so_no_two_writes_share_a_dot() -> None:
    machine = RingClient("c1", ("n1",), RingClientSettings())
    machine.handle(Started(Saved((Cell("life", Life(4)),))), 0)
    request = message(ask(machine))
    assert isinstance(request, WriteRequest)
    assert (request.client_id, request.version.dot) == ("c1.5", Dot("c1.5", 1))


def test_a_life_after_a_lost_disk_is_numbered_by_the_clock() -> None:
    machine = RingClient("c1", ("n1",), RingClientSettings())
    assert machine.handle(Started(), 9_000_000) == [Save("life", Life(9_000))]


def test_a_command_before_the_start_raises_an_error() -> None:
    with pytest.raises(AssertionError, match="before it started"):
        RingClient("c1", ("n1",), RingClientSettings()).handle(Asked(7, GET), 0)


# ---------------------------------------------------------------- servers: 5


def test_a_read_is_sent_with_a_timer_for_the_try_and_one_for_the_whole() -> None:
    effects = ask(client(("n1",)), Read("x", Quorum(r=1)))
    assert [each for each in effects if isinstance(each, Send)] == [
        Send("n1", ReadRequest("c1.1", 1, "x", Quorum(r=1)))
    ]
    assert timers(effects) == {"deadline 1": (3_000_000, 3_000_000), "try 1": (700_000, 700_000)}


def test_a_write_carries_its_dot_and_its_time() -> None:
    request = message(ask(client(), PUT, now=55))
    assert request == WriteRequest("c1.1", 1, "x", Version(Dot("c1.1", 1), "new", 55), NEVER_SEEN, Quorum())


def test_requests_go_to_each_server_in_turn() -> None:
    machine = client()
    asked = [targets(ask(machine, GET, number))[0] for number in range(6)]
    assert sorted(asked[:3]) == ["n1", "n2", "n3"]
    assert asked[3:] == asked[:3]


def test_after_a_timeout_the_next_server_gets_the_same_request() -> None:
    """So there is only one write, even if the first try succeeds later."""
    machine = client()
    first = ask(machine)
    again = fire(machine, "try 1")
    assert targets(again) != targets(first)
    assert message(again) == message(first)
    assert notes(again) == [
        f"gets no response from {targets(first)[0]} and retries its write of the value new to x on {targets(again)[0]}"
    ]


def test_an_unavailable_coordinator_makes_it_try_another_one_later() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    effects = reply(machine, first, "refused", reason=UNAVAILABLE)
    assert targets(effects) == []
    assert timers(effects) == {"try 1": (175_000, 350_000)}
    assert targets(fire(machine, "try 1")) != [first]


def test_a_read_that_timed_out_is_tried_on_another_server() -> None:
    machine = client()
    (first,) = targets(ask(machine, GET))
    reply(machine, first, "refused", reason=READ_TIMEOUT)
    assert targets(fire(machine, "try 1")) != [first]


def test_an_uncertain_write_is_retried_because_it_stays_one_write() -> None:
    machine = client()
    effects = ask(machine)
    (first,) = targets(effects)
    reply(machine, first, "uncertain", reason=WRITE_TIMEOUT)
    again = fire(machine, "try 1")
    assert message(again) == message(effects)
    assert outcome(reply(machine, targets(again)[0], "ok")) == Ok(None)


def test_a_duplicate_refusal_does_not_start_a_second_wait() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    reply(machine, first, "refused", reason=UNAVAILABLE)
    assert reply(machine, first, "refused", reason=UNAVAILABLE) == []


def test_a_client_with_a_fixed_coordinator_asks_no_other_server() -> None:
    machine = client(coordinator="n2")
    assert targets(ask(machine, GET)) == ["n2"]
    effects = fire(machine, "try 1")
    assert targets(effects) == ["n2"]
    assert notes(effects) == ["gets no response from n2 and retries its read of x on the same node"]


def test_it_asks_the_present_members() -> None:
    machine = client(("n1",))
    ask(machine, GET, 7)
    reply(machine, "n1", "ok", members=("n4", "n5"))
    asked = [targets(ask(machine, GET, number))[0] for number in (8, 9)]
    assert sorted(asked) == ["n4", "n5"]


# ---------------------------------------------------------------- contexts: 4.4


def test_a_write_by_a_client_that_has_seen_nothing_replaces_nothing() -> None:
    assert context(ask(client())) == NEVER_SEEN


def test_a_write_replaces_what_its_client_has_read() -> None:
    machine = client()
    ask(machine, GET)
    found = join(written("a", "c2.1"), written("b", "c3.1"))
    reply(machine, "n1", "ok", versions=found)
    assert context(ask(machine)) == found.clock


def test_a_write_replaces_the_clients_own_earlier_writes_whatever_their_outcome() -> None:
    machine = client()
    ask(machine)
    fire(machine, "deadline 1")
    assert context(ask(machine)) == clock(("c1.1", 1))


def test_a_write_replaces_one_that_is_still_under_way() -> None:
    machine = client()
    ask(machine, PUT, 7)
    assert context(ask(machine, PUT, 8)) == clock(("c1.1", 1))


def test_a_later_read_that_finds_less_does_not_shrink_the_context() -> None:
    machine = client()
    ask(machine, GET, 7)
    reply(machine, "n1", "ok", 1, written("new", "c2.1", 2))
    ask(machine, GET, 8)
    reply(machine, "n2", "ok", 2, written("old", "c2.1", 1))
    assert context(ask(machine)) == clock(("c2.1", 1), ("c2.1", 2))


def test_each_key_has_its_own_context() -> None:
    machine = client()
    ask(machine, GET)
    reply(machine, "n1", "ok", versions=written("a"))
    assert context(ask(machine, Write("y", 1))) == NEVER_SEEN


def test_writes_are_numbered_by_key_which_keeps_contexts_short() -> None:
    machine = client()
    for number, key in enumerate("xyxyx"):
        effects = ask(machine, Write(key, number), number)
    assert context(effects) == clock(("c1.1", 1), ("c1.1", 2))
    assert len(context(effects).intervals) == 1


def test_all_tries_of_a_write_have_the_same_context() -> None:
    machine = client()
    first = context(ask(machine, PUT, 7))
    ask(machine, GET, 8)
    reply(machine, "n1", "ok", 2, written("a", "c2.1"))
    assert context(fire(machine, "try 1")) == first


def test_a_delete_is_the_write_of_a_tombstone() -> None:
    machine = client()
    ask(machine, GET)
    reply(machine, "n1", "ok", versions=written("a", "c2.1"))
    request = message(ask(machine, Delete("x"), now=9))
    assert isinstance(request, WriteRequest)
    assert request.version == Version(Dot("c1.1", 1), None, 9, deleted=True)
    assert request.context == clock(("c2.1", 1))


# ---------------------------------------------------------------- outcomes


def test_ok_ends_a_write_and_its_timers() -> None:
    machine = client()
    ask(machine)
    effects = reply(machine, "n1", "ok")
    assert outcome(effects) == Ok(None)
    assert [each for each in effects if isinstance(each, CancelTimer)] == [
        CancelTimer("try 1"),
        CancelTimer("deadline 1"),
    ]
    assert machine.view().outstanding == ()


def test_a_read_returns_all_siblings_in_the_order_of_their_dots() -> None:
    machine = client()
    ask(machine, GET)
    found = join(written("z", "c2.1"), written("a", "c3.1"))
    assert outcome(reply(machine, "n1", "ok", versions=found)) == Found(("z", "a"))


def test_two_writes_of_the_same_value_are_one_value() -> None:
    machine = client()
    ask(machine, GET)
    found = join(written("a", "c2.1"), written("a", "c3.1"))
    assert outcome(reply(machine, "n1", "ok", versions=found)) == Found(("a",))


def test_a_key_that_was_never_written_has_no_values() -> None:
    machine = client()
    ask(machine, GET)
    assert outcome(reply(machine, "n1", "ok")) == Found(())


def test_a_tombstone_is_no_value_but_belongs_to_the_context() -> None:
    machine = client()
    ask(machine, GET)
    gone = deleted(written("a", "c2.1"), "c2.1")
    assert outcome(reply(machine, "n1", "ok", versions=gone)) == Found(())
    assert context(ask(machine)) == gone.clock


def test_a_late_success_of_an_earlier_try_counts() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    fire(machine, "try 1")
    assert outcome(reply(machine, first, "ok")) == Ok(None)


def test_an_impossible_request_fails_at_once() -> None:
    machine = client()
    ask(machine, Write("x", 1, Quorum(w=4)))
    effects = reply(machine, "n2", "refused", reason="W is 4, but N is only 3")
    assert outcome(effects) == Failed("W is 4, but N is only 3")
    assert notes(effects) == ["gives up on its write of the value 1 to x --w 4: W is 4, but N is only 3"]


@pytest.mark.parametrize(("command", "end"), [(Write("x", 1, Quorum(n=5)), Unknown), (Read("x", Quorum(n=5)), Failed)])
def test_a_ring_that_is_too_small_leaves_only_a_write_unknown(command, end) -> None:
    machine = client()
    ask(machine, command)
    reason = "N is 5, but the ring has only 4 nodes"
    assert outcome(reply(machine, "n2", "refused", reason=reason)) == end(reason)


def test_a_refusal_after_an_unanswered_try_leaves_the_outcome_unknown() -> None:
    machine = client()
    ask(machine)
    (second,) = targets(fire(machine, "try 1"))
    assert isinstance(outcome(reply(machine, second, "refused", reason="W is 2, but N is only 1")), Unknown)


def test_an_unanswered_write_is_unknown_and_names_the_silent_servers() -> None:
    machine = client()
    asked = targets(ask(machine)) + targets(fire(machine, "try 1"))
    effects = fire(machine, "deadline 1")
    assert outcome(effects) == Unknown(f"no answer from {', '.join(asked)} in 2 tries")
    reason = f"no answer from {', '.join(asked)} in 2 tries"
    assert notes(effects) == [f"cannot tell whether its write of the value new to x took effect: {reason}"]


def test_a_write_that_stays_uncertain_is_unknown() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    reply(machine, first, "uncertain", reason=WRITE_TIMEOUT)
    assert outcome(fire(machine, "deadline 1")) == Unknown(WRITE_TIMEOUT)


def test_a_write_that_was_uncertain_once_stays_unknown_after_a_refusal() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    reply(machine, first, "uncertain", reason=WRITE_TIMEOUT)
    (second,) = targets(fire(machine, "try 1"))
    reply(machine, second, "refused", reason=UNAVAILABLE)
    assert outcome(fire(machine, "deadline 1")) == Unknown(UNAVAILABLE)


def test_a_late_answer_that_it_is_uncertain_is_remembered() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    (second,) = targets(fire(machine, "try 1"))
    reply(machine, first, "uncertain", reason=WRITE_TIMEOUT)
    reply(machine, second, "refused", reason=UNAVAILABLE)
    assert isinstance(outcome(fire(machine, "deadline 1")), Unknown)


def test_a_write_whose_only_try_was_refused_is_unknown_because_a_duplicate_may_be_stored() -> None:
    machine = client()
    (first,) = targets(ask(machine))
    reply(machine, first, "refused", reason=UNAVAILABLE)
    assert outcome(fire(machine, "deadline 1")) == Unknown(UNAVAILABLE)


@pytest.mark.parametrize(("status", "reason"), [("refused", READ_TIMEOUT), ("refused", UNAVAILABLE)])
def test_an_unsuccessful_read_has_failed_and_is_never_unknown(status: str, reason: str) -> None:
    machine = client()
    for _ in range(3):
        (server,) = targets(ask(machine, GET) if not machine.view().outstanding else fire(machine, "try 1"))
        reply(machine, server, status, reason=reason)
    assert outcome(fire(machine, "deadline 1")) == Failed(reason)


def test_an_unanswered_read_has_failed() -> None:
    machine = client(("n1",))
    ask(machine, GET)
    assert outcome(fire(machine, "deadline 1")) == Failed("no answer from n1 in 1 try")


def test_an_answer_after_the_end_changes_nothing() -> None:
    machine = client()
    ask(machine)
    fire(machine, "deadline 1")
    before = machine.view()
    assert reply(machine, "n1", "ok") == []
    assert machine.view() == before


# ---------------------------------------------------------------- members


def test_a_change_of_members_has_a_longer_timeout() -> None:
    machine = client()
    effects = ask(machine, AddNode("n4", 2.0))
    assert message(effects) == ChangeRequest("c1.1", 1, AddNode("n4", 2.0))
    assert timers(effects)["deadline 1"] == (10_000_000, 10_000_000)
    assert outcome(reply(machine, "n1", "ok")) == Ok(None)


@pytest.mark.parametrize(
    ("change", "reason", "end"),
    [
        (RemoveNode("n1"), "n1 is the last node of the ring and cannot be removed", Unknown),
        (RemoveNode("n1"), "removing n1 would leave 1 nodes, and a request needs 2", Unknown),
        (SetWeight("n4", 2.0), "n4 is not in the ring", Unknown),
        (AddNode("n4", 0.0), "the weight of n4 must be above 0, not 0", Failed),
    ],
)
def test_a_refused_change_has_failed_only_if_no_later_ring_could_accept_a_duplicate(change, reason, end) -> None:
    machine = client()
    ask(machine, change)
    assert outcome(reply(machine, "n1", "refused", reason=reason)) == end(reason)


def test_a_change_without_a_majority_is_unknown() -> None:
    machine = client()
    (first,) = targets(ask(machine, RemoveNode("n1")))
    assert not has_ended(reply(machine, first, "uncertain", reason="a majority of n1, n2, n3 did not agree in time"))
    assert isinstance(outcome(fire(machine, "deadline 1")), Unknown)


# ---------------------------------------------------------------- observers


def test_the_view_has_the_server_of_each_request_and_the_outcomes_of_the_others() -> None:
    machine = client()
    ask(machine, GET, 7)
    reply(machine, "n1", "ok")
    ask(machine, PUT, 8)
    fire(machine, "deadline 2")
    ask(machine, GET, 9)
    fire(machine, "deadline 3")
    (server,) = targets(ask(machine, PUT, 10, now=44))
    view = machine.view()
    assert (view.name, view.client_id) == ("c1", "c1.1")
    assert (view.done, view.unknown, view.failed) == (1, 1, 1)
    (shown,) = view.outstanding
    assert (shown.request_id, shown.command, shown.asked_at, shown.tries, shown.server) == (10, PUT, 44, 1, server)


def test_a_client_can_be_pickled_in_the_middle_of_things() -> None:
    machine = client()
    ask(machine)
    copy = pickle.loads(pickle.dumps(machine))
    assert fire(copy, "try 1") == fire(machine, "try 1")


def test_a_client_has_seen_the_preloaded_keys() -> None:
    machine = RingClient("c1", ("n1",), RingClientSettings(), preloaded_keys=1)
    machine.handle(Started(), 0)
    assert context(ask(machine, Write("k1", "new"))) == clock((DOT.actor, DOT.counter))
    assert context(ask(machine, Write("k2", "new"))) == NEVER_SEEN


@pytest.mark.parametrize("command", [PUT, Delete("x")])
def test_the_time_of_a_write_is_that_of_the_wall_clock(command: Write | Delete) -> None:
    machine = client()
    machine.wall_offset = 500
    assert message(ask(machine, command, now=20)).version.written_at == 520


def test_a_request_stays_with_the_home_at_which_it_began() -> None:
    machine = client(coordinator="n1")
    machine.home = "n3"
    ask(machine)
    machine.home = ""
    effects = fire(machine, "try 1")
    assert targets(effects) == ["n3"]
    assert explained(effects, rules.RETRY_THE_SAME) == [
        {"request": describe_command(PUT), "server": "n3", "target": "n3"}
    ]


def test_the_note_of_a_retry_names_the_silent_server_and_the_next() -> None:
    machine = client()
    ask(machine)
    assert explained(fire(machine, "try 1"), rules.RETRY) == [
        {"request": describe_command(PUT), "server": "n2", "target": "n3"}
    ]


def test_a_refusal_of_the_second_try_leaves_a_write_unknown_because_the_first_may_have_been_duplicated() -> None:
    machine = client()
    ask(machine)
    reply(machine, "n2", "refused", reason=UNAVAILABLE)
    fire(machine, "try 1")
    assert outcome(reply(machine, "n3", "refused", reason="no")) == Unknown("no")


def test_a_refusal_after_an_uncertain_copy_of_the_only_try_leaves_a_write_unknown() -> None:
    machine = client()
    ask(machine)
    reply(machine, "n2", "uncertain", reason=WRITE_TIMEOUT)
    reply(machine, "n2", "refused", reason=UNAVAILABLE)
    assert outcome(reply(machine, "n2", "refused", reason="no")) == Unknown("no")


def test_a_refused_read_has_failed_even_after_an_unanswered_try() -> None:
    machine = client()
    ask(machine, GET)
    fire(machine, "try 1")
    effects = reply(machine, "n3", "refused", reason="no")
    assert outcome(effects) == Failed("no")
    assert explained(effects, rules.OUTCOME) == [{"request": describe_command(GET), "failure": "no", "silent": ()}]


# ---------------------------------------------------------------- overload


def test_with_backoff_the_wait_after_an_overload_has_full_jitter_and_doubles() -> None:
    machine = client(tells_busy_from_dead=True, busy_retries=3, busy_backoff=1_000)
    effects = ask(machine, GET)
    waits = []
    for _ in range(3):
        effects = reply(machine, targets(effects)[0], "refused", reason=f"{OVERLOADED}: 2 replicas are busy")
        waits += [(effect.shortest, effect.longest) for effect in effects if isinstance(effect, SetTimer)]
        effects = fire(machine, "try 1")
    assert waits == [(0, 1_000), (0, 2_000), (0, 4_000)]
