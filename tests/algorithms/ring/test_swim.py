"""SWIM's probes, suspicions and news, by section (Das, Gupta and Motivala 2002)."""

from __future__ import annotations

import pytest
from helpers.few_examples import few_examples
from helpers.ring.change_talk import FOUR, STEADY, server
from helpers.ring.quorum_talk import dead, to
from helpers.ring.server_talk import NODES, booted, cancelled, explained, fired, notes, sent, timers, told
from helpers.ring.values import at_random, written
from hypothesis import given

from algorithms.lives import Life
from algorithms.machine import Cell, Saved
from algorithms.ring import rules
from algorithms.ring.exchange import SOON, Parcel
from algorithms.ring.membership import News
from algorithms.ring.messages import Ack, Ping, PingRequest, RingIs, Status, WhichRing
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring

SETTINGS = RingSettings()


def first_probe(machine):
    effects = fired(machine, "probe")
    return effects, *sent(effects, Ping)[0]


def test_each_protocol_period_pings_one_member_3_1() -> None:
    effects = fired(booted(), "probe")
    assert len(sent(effects, Ping)) == 1
    assert timers(effects)["probe"] == (SETTINGS.probe_interval, SETTINGS.probe_interval)


def test_each_round_pings_every_other_member_once_4_3() -> None:
    machine = booted()
    for _ in range(5):
        assert sorted(first_probe(machine)[1] for _ in range(4)) == ["n2", "n3", "n4", "n5"]


def test_each_round_has_another_order_4_3() -> None:
    machine = booted(nodes=tuple(f"n{number}" for number in range(1, 10)))
    rounds = [[sent(fired(machine, "probe"), Ping)[0][0] for _ in range(8)] for _ in range(3)]
    assert len({tuple(each) for each in rounds}) == 3


def test_a_ping_is_acknowledged_at_once_3_1() -> None:
    effects = told(booted(), "n2", Ping(7, 1, "", ()))
    assert [(to, ack.sequence, ack.node) for to, ack in sent(effects, Ack)] == [("n2", 7, "n1")]


def test_without_an_answer_k_helpers_are_asked_3_1() -> None:
    machine = booted()
    _, target, ping = first_probe(machine)
    effects = fired(machine, f"probe-silent {ping.sequence}")
    asked = sent(effects, PingRequest)
    assert len(asked) == SETTINGS.indirect_probes
    assert all(request.target == target and to != target for to, request in asked)


def test_a_helper_pings_and_passes_the_answer_on_3_1() -> None:
    machine = booted()
    [(to, ping)] = sent(told(machine, "n2", PingRequest(5, "n3", ())), Ping)
    assert to == "n3"
    [(asker, ack)] = sent(told(machine, "n3", Ack(ping.sequence, "n3", 1, "", ())), Ack)
    assert (asker, ack.sequence, ack.node) == ("n2", 5, "n3")


def test_a_node_that_no_helper_reaches_is_suspected_4_2() -> None:
    machine = booted()
    _, target, ping = first_probe(machine)
    fired(machine, f"probe-silent {ping.sequence}")
    effects = fired(machine, f"probe-failed {ping.sequence}")
    assert machine.state.membership.status(target) == "suspected"
    assert timers(effects)[f"suspicion {target}"] == (SETTINGS.suspicion_time, SETTINGS.suspicion_time)
    assert notes(effects) == [f"suspects that {target} is down: direct and indirect probes have timed out"]


def test_an_answer_in_time_keeps_it_alive() -> None:
    machine = booted()
    _, target, ping = first_probe(machine)
    told(machine, target, Ack(ping.sequence, target, 1, "", ()))
    fired(machine, f"probe-failed {ping.sequence}")
    assert machine.state.is_alive(target)


def test_an_indirect_answer_counts_3_1() -> None:
    machine = booted()
    _, target, ping = first_probe(machine)
    helper = next(name for name in NODES if name not in ("n1", target))
    fired(machine, f"probe-silent {ping.sequence}")
    told(machine, helper, Ack(ping.sequence, target, 1, "", ()))
    fired(machine, f"probe-failed {ping.sequence}")
    assert machine.state.is_alive(target)


def test_a_suspicion_that_is_not_refuted_makes_the_node_dead_4_2() -> None:
    machine = booted()
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "suspected", 0),)))
    fired(machine, "suspicion n3")
    assert machine.state.membership.status("n3") == "dead"


def test_a_higher_incarnation_overrules_a_suspicion_4_2() -> None:
    machine = booted()
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "suspected", 4),)))
    told(machine, "n2", Ping(2, 1, "", (Status("n3", "alive", 4),)))
    assert machine.state.membership.status("n3") == "suspected"
    told(machine, "n2", Ping(3, 1, "", (Status("n3", "alive", 5),)))
    assert machine.state.is_alive("n3")


def test_a_suspected_node_raises_its_incarnation_4_2() -> None:
    machine = booted()
    mine = machine.state.membership.incarnation
    [(_, ack)] = sent(told(machine, "n2", Ping(1, 1, "", (Status("n1", "suspected", mine),))), Ack)
    assert Status("n1", "alive", mine + 1) in ack.news


def test_a_ping_carries_the_suspicion_of_its_target() -> None:
    machine = booted()
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "dead", 4),)))
    machine.state.membership.news = News()
    pings = dict(sent(fired(machine, "probe"), Ping)[0] for _ in range(4))
    assert pings["n3"].news == (Status("n3", "dead", 4),)
    assert pings["n4"].news == ()


def test_an_answer_overrides_news() -> None:
    machine = booted()
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "dead", 4),)))
    told(machine, "n3", Ping(1, 1, "", ()))
    assert machine.state.is_alive("n3")


def test_dead_nodes_are_still_probed_so_that_partitions_heal() -> None:
    machine = booted()
    told(machine, "n2", Ping(1, 1, "", (Status("n3", "dead", 4),)))
    targets = [sent(fired(machine, "probe"), Ping)[0][0] for _ in range(4)]
    assert "n3" in targets


def test_a_late_answer_from_another_node_is_not_passed_on() -> None:
    machine = booted()
    [(_, ping)] = sent(told(machine, "n2", PingRequest(5, "n3", ())), Ping)
    assert sent(told(machine, "n4", Ack(ping.sequence, "n4", 1, "", ())), Ack) == []
    [(asker, ack)] = sent(told(machine, "n3", Ack(ping.sequence, "n3", 1, "", ())), Ack)
    assert (asker, ack.node) == ("n2", "n3")


STEPS = ["publish", "take", "take", "withdraw"]


@few_examples
@given(at_random(lambda rng: [(rng.choice(STEPS), rng.choice("abcde")) for _ in range(30)]))
def test_news_that_was_sent_least_often_goes_first(steps: list[tuple[str, str]]) -> None:
    news = News()
    for node in "dcba":
        news.publish(Status(node, "alive", 0))
    counts = dict.fromkeys("dcba", 0)
    for step, node in steps:
        if step == "publish":
            news.publish(Status(node, "alive", 0))
            counts[node] = 0
        elif step == "withdraw":
            news.withdraw(node)
            counts.pop(node, None)
        else:
            expected = [name for count, name in sorted((count, name) for name, count in counts.items()) if count < 4][
                :3
            ]
            assert [each.node for each in news.take(limit=3, enough=4)] == expected
            counts |= {name: counts[name] + 1 for name in expected}


def test_an_evicted_node_is_told_that_it_counts_as_dead_until_it_refutes_that():
    machine, rumour = booted(), Status("n5", "dead", 1)
    *members, evicted = machine.state.ring.members
    told(machine, "n2", RingIs(Ring(3, tuple(members), evicted=(evicted,))))
    told(machine, "n2", Ping(1, 3, "", (rumour,)))
    [(_, answer)] = sent(told(machine, "n5", Ping(1, 3, "", ())), Ack)
    assert rumour in answer.news
    told(machine, "n5", Ping(2, 3, "", (Status("n5", "alive", 2),)))
    assert not machine.state.membership.dead


def hears(machine, *news):
    """Let news come without an answer that would pass it on."""
    return told(machine, "n2", Ack(0, "n2", 1, "", news))


def test_a_life_begins_by_announcing_its_number_as_its_incarnation():
    machine = booted(saved=Saved((Cell("life", Life(4)),)))
    assert first_probe(machine)[2].news == (Status("n1", "alive", 5),)


def test_a_node_on_its_own_probes_nobody():
    assert list(timers(fired(booted(nodes=("n1",)), "probe"))) == ["probe"]


def test_a_node_that_has_left_loses_its_turn():
    machine = server(STEADY, name="n5")
    _, first, _ = first_probe(machine)
    told(machine, "n2", RingIs(Ring(3, tuple(each for each in FOUR if each.name == first))))
    assert first_probe(machine)[1] == first


def test_a_probe_waits_one_timeout_for_its_target_and_two_for_the_helpers_3_1():
    machine = booted()
    effects, _, ping = first_probe(machine)
    assert timers(effects)[f"probe-silent {ping.sequence}"] == (50_000, 50_000)
    effects = fired(machine, f"probe-silent {ping.sequence}")
    assert timers(effects) == {f"probe-failed {ping.sequence}": (100_000, 100_000)}


def test_an_answered_probe_has_no_timers_and_needs_no_helpers():
    machine = booted()
    _, target, ping = first_probe(machine)
    effects = told(machine, target, Ack(ping.sequence, target, 1, "", ()))
    assert cancelled(effects) == [f"probe-silent {ping.sequence}", f"probe-failed {ping.sequence}"]
    assert fired(machine, f"probe-silent {ping.sequence}") == fired(machine, f"probe-failed {ping.sequence}") == []


def test_an_answer_about_another_node_does_not_end_a_probe():
    machine = booted()
    _, target, ping = first_probe(machine)
    told(machine, target, Ack(ping.sequence, "n9", 1, "", ()))
    assert explained(fired(machine, f"probe-failed {ping.sequence}"), rules.SUSPECTED) == [{"peer": target}]


@pytest.mark.parametrize(("k", "helpers"), [(1, 1), (4, 2)])
def test_helpers_are_up_to_k_live_nodes_other_than_the_target_3_1(k, helpers):
    machine = booted(settings=RingSettings(indirect_probes=k))
    _, target, ping = first_probe(machine)
    down, *others = [each for each in NODES[1:] if each != target]
    dead(machine, down)
    asked = to(fired(machine, f"probe-silent {ping.sequence}"), PingRequest)
    assert len(asked) == helpers
    assert set(asked) <= set(others)


def test_a_helper_that_is_the_target_answers_itself_and_takes_the_news():
    machine = booted()
    effects = told(machine, "n2", PingRequest(5, "n1", (Status("n3", "dead", 4),)))
    assert [(asker, each.sequence, each.node) for asker, each in sent(effects, Ack)] == [("n2", 5, "n1")]
    assert sent(effects, Ping) == []
    assert not machine.state.is_alive("n3")


def test_a_helper_forgets_a_request_after_two_timeouts():
    machine = booted()
    effects = told(machine, "n2", PingRequest(5, "n3", ()))
    [(_, ping)] = sent(effects, Ping)
    assert timers(effects) == {f"probe-asked {ping.sequence}": (100_000, 100_000)}
    fired(machine, f"probe-asked {ping.sequence}")
    assert told(machine, "n3", Ack(ping.sequence, "n3", 1, "", ())) == []


@pytest.mark.parametrize(("before", "after"), [("alive", "suspected"), ("suspected", "suspected"), ("dead", "dead")])
def test_a_failed_probe_suspects_the_known_incarnation_and_starts_only_one_suspicion_4_2(before, after):
    machine = booted(nodes=("n1", "n3"))
    hears(machine, Status("n3", before, 4))
    effects = fired(machine, f"probe-failed {first_probe(machine)[2].sequence}")
    assert machine.state.membership.standing["n3"] == Status("n3", after, 4)
    assert bool(effects) == (before == "alive")


def test_news_that_is_known_does_not_prolong_a_suspicion():
    machine = booted()
    hears(machine, Status("n3", "suspected", 4))
    assert hears(machine, Status("n3", "suspected", 4)) == []


@pytest.mark.parametrize(
    ("before", "after", "rule", "ends_suspicion"),
    [
        ("suspected", "alive", rules.ALIVE, True),
        ("suspected", "dead", rules.DEAD_BY_RUMOUR, True),
        ("alive", "dead", rules.DEAD_BY_RUMOUR, False),
        ("dead", "alive", rules.ALIVE_AGAIN, False),
        ("dead", "suspected", rules.SUSPECTED_BY_RUMOUR, False),
    ],
)
def test_a_change_of_status_is_noted_once_and_passed_on(before, after, rule, ends_suspicion):
    machine = booted()
    hears(machine, Status("n3", before, 4))
    effects = hears(machine, Status("n3", after, 5))
    assert explained(effects, rule) == [{"peer": "n3"}]
    assert cancelled(effects) == ["suspicion n3"] * ends_suspicion
    assert notes(hears(machine, Status("n3", after, 6))) == []
    assert Status("n3", after, 6) in first_probe(machine)[2].news
    assert list(machine.state.membership.dead) == ["n3"] * (after == "dead")
    assert machine.state.membership.flaps == ({"n3": 1} if after == "alive" else {})


def test_the_timer_of_a_refuted_or_unknown_suspicion_kills_nobody():
    machine = booted()
    hears(machine, Status("n3", "alive", 4))
    assert fired(machine, "suspicion n3") == fired(machine, "suspicion n4") == []


def test_an_answer_through_a_helper_ends_a_suspicion_but_only_the_node_may_refute_it():
    machine = booted()
    hears(machine, Status("n3", "suspected", 4))
    answer = Ack(0, "n3", 1, "", ())
    effects = told(machine, "n2", answer)
    assert (cancelled(effects), explained(effects, rules.ALIVE)) == (["suspicion n3"], [{"peer": "n3"}])
    assert told(machine, "n2", answer) == []
    assert [each.node for each in first_probe(machine)[2].news] == ["n1"]


def test_an_incarnation_is_raised_only_to_refute_and_never_lowered_4_2():
    machine = booted()
    for status, heard, own in (("alive", 7, 1), ("dead", 4, 5), ("suspected", 2, 5)):
        hears(machine, Status("n1", status, heard))
        assert first_probe(machine)[2].news == (Status("n1", "alive", own),)


def test_news_is_sent_3_log_n_times_however_often_it_is_heard_4_1():
    machine = booted()
    carried = 0
    for number in range(12):
        if number < 5:
            hears(machine, Status("n1", "suspected", 0))
        carried += len(first_probe(machine)[2].news)
    assert carried == 3 * 3


def test_a_message_has_at_most_six_pieces_of_news_and_the_targets_suspicion_once():
    machine = booted(nodes=("n1", "n3"))
    hears(machine, Status("n3", "dead", 4), *(Status(f"n{each}", "alive", 1) for each in range(4, 10)))
    assert [each.node for each in first_probe(machine)[2].news] == ["n1", "n3", "n4", "n5", "n6", "n7"]


def test_a_live_target_is_not_told_that_it_is_alive_for_ever():
    machine = booted(nodes=("n1", "n3"))
    hears(machine, Status("n3", "alive", 4))
    machine.state.membership.news = News()
    assert first_probe(machine)[2].news == ()


@pytest.mark.parametrize(
    ("epoch", "proposer", "answers"),
    [
        (1, "n9", [RingIs(STEADY)]),
        (2, "n0", [RingIs(STEADY)]),
        (2, "n1", []),
        (2, "n2", [WhichRing(2)]),
        (3, "n0", [WhichRing(2)]),
    ],
)
def test_pings_and_their_answers_bring_the_node_with_the_older_table_up_to_date(epoch, proposer, answers):
    for message in (Ping(1, epoch, proposer, ()), Ack(1, "n2", epoch, proposer, ())):
        assert sent(told(server(STEADY), "n2", message), RingIs | WhichRing) == [("n2", each) for each in answers]


def test_pings_and_their_answers_name_the_table():
    machine = server(STEADY)
    messages = sent(fired(machine, "probe") + told(machine, "n2", Ping(1, 2, "n1", ())), Ping | Ack)
    assert [(each.epoch, each.proposer) for _, each in messages] == [(2, "n1")] * 2


@pytest.mark.parametrize(
    ("was_silent", "source", "is_due"), [(True, "n2", True), (True, "n3", False), (False, "n2", False)]
)
def test_parcels_are_due_when_a_silent_node_answers_directly_again(was_silent, source, is_due):
    machine = booted(nodes=("n1", "n2"))
    parcels = [Parcel(1, {"x": written("x")}, SOON, 0) for _ in range(2)]
    machine.state.hints.parcels["n2"], machine.state.handover.parcels["n2"] = parcels
    for each in parcels:
        each.sent_again(0, 2 * SOON)
    _, _, ping = first_probe(machine)
    if was_silent:
        fired(machine, f"probe-silent {ping.sequence}")
    told(machine, source, Ack(ping.sequence, "n2", 1, "", ()))
    assert [each.again_at for each in parcels] == [0 if is_due else 2 * SOON] * 2
    assert bool(machine.state.membership.unreachable) == (source == "n3")


@pytest.mark.parametrize(
    ("was_repeated", "left", "is_due"), [(True, SOON + 1, True), (True, SOON, False), (False, SOON + 1, False)]
)
def test_only_a_grown_wait_that_is_not_nearly_over_starts_over(was_repeated, left, is_due):
    parcel = Parcel(1, {}, 2 * SOON, 0)
    if was_repeated:
        parcel.sent_again(0, 8 * SOON)
    now = parcel.again_at - left
    parcel.start_over(now)
    assert ((parcel.again_at, parcel.wait) == (now, 2 * SOON)) == is_due
