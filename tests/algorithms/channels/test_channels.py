"""The guarantees of a channel: order, no duplicates, and a noticeable end."""

from __future__ import annotations

from random import Random

import msgspec
import pytest
from helpers.tiers import cases

from algorithms import kv
from algorithms.channels.channels import Arrived, Broken, Channels, Happened
from algorithms.channels.segment import ChannelSettings, Segment
from algorithms.machine import CancelTimer, Effect, Record, Send, SetTimer

MS = 1_000


class End:
    """A machine that has only channels."""

    def __init__(self, name: str, life: int = 1, settings: ChannelSettings | None = None) -> None:
        self.name = name
        self.channels = Channels(name, settings)
        self.channels.start(life)
        self.got: list[Happened] = []

    def turn(self, now: int) -> list[Effect]:
        effects: list[Effect] = []
        self.channels.begin_turn(now, effects)
        return effects

    def send(self, peer: str, connection: int, text: str, now: int = 0) -> list[Segment]:
        effects = self.turn(now)
        self.channels.send(peer, connection, word(text))
        return segments(effects)

    def hear(self, source: str, segment: Segment, now: int = 0) -> list[Segment]:
        effects = self.turn(now)
        self.got += self.channels.receive(source, segment)
        return segments(effects)

    def ring(self, what: str, now: int) -> list[Segment]:
        effects = self.turn(now)
        self.got += self.channels.on_timer(f"channel {what}")
        return segments(effects)

    @property
    def texts(self) -> list[str]:
        return [each.payload.key for each in self.got if isinstance(each, Arrived) and isinstance(each.payload, kv.Get)]


def word(text: str) -> Record:
    return kv.Get(text)


def segments(effects: list[Effect]) -> list[Segment]:
    return [each.message for each in effects if isinstance(each, Send) and isinstance(each.message, Segment)]


def test_a_payload_that_overtakes_others_waits_for_them() -> None:
    one, other = End("c1"), End("n1")
    connection = one.channels.connect("n1")
    first, second = one.send("n1", connection, "a"), one.send("n1", connection, "b")
    other.hear("c1", second[0])
    assert other.texts == []
    other.hear("c1", first[0])
    assert other.texts == ["a", "b"]


def test_a_copy_is_not_delivered() -> None:
    one, other = End("c1"), End("n1")
    first = one.send("n1", one.channels.connect("n1"), "a")[0]
    other.hear("c1", first)
    other.hear("c1", first)
    assert other.texts == ["a"]


def test_a_lost_payload_is_sent_again_by_a_timer_and_then_less_often() -> None:
    one = End("c1")
    effects = one.turn(0)
    one.channels.send("n1", one.channels.connect("n1"), word("a"))
    timer = next(each for each in effects if isinstance(each, SetTimer))
    assert timer.shortest == one.channels.settings.retry
    effects = one.turn(timer.shortest)
    one.channels.on_timer(timer.name)
    assert segments(effects)[0].carried == word("a")
    assert SetTimer(timer.name, 2 * timer.shortest, 2 * timer.shortest) in effects


def test_a_new_payload_gets_the_first_wait_however_long_the_last_one_took() -> None:
    one, other = End("c1"), End("n1")
    retry = one.channels.settings.retry
    connection = one.channels.connect("n1")
    one.send("n1", connection, "a")
    other.hear("c1", one.ring("retry", retry)[0])
    one.hear("n1", other.ring("acknowledge", 0)[0], now=2 * retry)
    one.send("n1", connection, "b", now=2 * retry)
    assert [each.carried for each in one.ring("retry", 3 * retry)] == [word("b")]


def test_a_prompt_acknowledgement_gives_the_payloads_behind_it_the_first_wait_again() -> None:
    one, other = End("c1"), End("n1")
    retry = one.channels.settings.retry
    connection = one.channels.connect("n1")
    one.send("n1", connection, "a")
    other.hear("c1", one.ring("retry", retry)[0])
    other.hear("c1", one.send("n1", connection, "b", now=retry)[0])
    one.send("n1", connection, "c", now=retry)
    one.hear("n1", other.ring("acknowledge", 0)[0], now=retry)
    assert [each.carried for each in one.ring("retry", 2 * retry)] == [word("c")]


def test_an_acknowledgement_travels_with_a_payload() -> None:
    one, other = End("c1"), End("n1")
    other.hear("c1", one.send("n1", one.channels.connect("n1"), "a")[0])
    answer = other.send("c1", other.channels.current("c1"), "b")[0]
    assert answer.acknowledged == 1
    assert other.ring("acknowledge", 1) == []
    one.hear("n1", answer)
    assert one.ring("retry", 10**6) == []


def test_without_a_payload_it_is_sent_alone_after_a_while() -> None:
    one, other = End("c1"), End("n1")
    other.hear("c1", one.send("n1", one.channels.connect("n1"), "a")[0])
    (alone,) = other.ring("acknowledge", 15 * MS)
    assert (alone.sequence, alone.acknowledged, alone.carried) == (0, 1, None)


def test_the_timer_for_acknowledgements_runs_until_no_peer_is_owed_one() -> None:
    server = End("n1")
    for client in (End("c1"), End("c2")):
        server.hear(client.name, client.send("n1", client.channels.connect("n1"), "a")[0])
    for name, is_last in (("c1", False), ("c2", True)):
        effects = server.turn(0)
        server.channels.send(name, server.channels.current(name), word("b"))
        assert (CancelTimer("channel acknowledge") in effects) is is_last


def test_a_newer_connection_ends_the_older_one_at_the_other_side() -> None:
    one, other = End("c1"), End("n1")
    older = one.send("n1", one.channels.connect("n1"), "a")[0]
    other.hear("c1", older)
    newer = one.send("n1", one.channels.connect("n1"), "b")[0]
    other.hear("c1", newer)
    assert [type(each) for each in other.got] == [Arrived, Broken, Arrived]
    assert other.hear("c1", older)[0].reset


def test_a_late_packet_of_an_older_connection_does_not_open_it_again() -> None:
    one, other = End("c1"), End("n1")
    connection = one.channels.connect("n1")
    first = one.send("n1", connection, "a")[0]
    other.hear("c1", first)
    effects = one.turn(0)
    one.channels.close("n1", connection)
    other.hear("c1", segments(effects)[0])
    assert isinstance(other.got[-1], Broken)
    assert other.hear("c1", first)[0].reset
    assert other.texts == ["a"]


def test_a_restarted_side_resets_connections_that_it_does_not_know() -> None:
    one, other = End("c1"), End("n1")
    connection = one.channels.connect("n1")
    other.hear("c1", one.send("n1", connection, "a")[0])
    one.hear("n1", other.ring("acknowledge", 1)[0])
    again = End("n1", life=2)
    (reset,) = again.hear("c1", one.send("n1", connection, "b")[0])
    one.hear("n1", reset)
    assert [each.why for each in one.got if isinstance(each, Broken)] == ["n1 does not know the connection"]
    assert one.channels.current("n1") == 0


def test_silence_breaks_a_connection_in_the_end_and_the_other_side_learns_of_it() -> None:
    one = End("c1")
    connection = one.channels.connect("n1")
    one.send("n1", connection, "a")
    (reset,) = one.ring("retry", one.channels.settings.give_up)
    assert reset.reset
    assert one.got == [Broken("n1", connection, "n1 has acknowledged nothing for too long")]


def test_both_sides_may_open_connections_with_the_same_number() -> None:
    one, other = End("n1"), End("n2")
    there, back = one.channels.connect("n2"), other.channels.connect("n1")
    assert there == back
    other.hear("n1", one.send("n2", there, "a")[0])
    one.hear("n2", other.send("n1", back, "b")[0])
    assert other.got == [Arrived("n1", -there, word("a"))]
    assert one.got == [Arrived("n2", -back, word("b"))]


def test_a_clock_that_is_set_back_does_not_silence_a_connection() -> None:
    one = End("c1")
    one.send("n1", one.channels.connect("n1"), "a", now=10**9)
    assert one.ring("retry", 0)[0].carried == word("a")


def bytes_of(segment: Segment) -> int:
    return len(msgspec.msgpack.encode(segment)) + segment.payload


def test_a_large_payload_is_sent_in_fragments_that_add_up_to_its_size() -> None:
    one, other = End("c1"), End("n1")
    sent = one.send("n1", one.channels.connect("n1"), "x" * 50_000)
    total = 0
    while sent:
        total += sum(map(bytes_of, sent))
        back = [each for segment in sent for each in other.hear("c1", segment)]
        sent = [each for segment in back for each in one.hear("n1", segment)]
    assert other.texts == ["x" * 50_000]
    assert 50_000 < total < 55_000


def test_little_is_under_way_on_a_link_that_is_not_known_yet() -> None:
    one = End("c1")
    connection = one.channels.connect("n1")
    assert sum(map(bytes_of, one.send("n1", connection, "x" * 50_000))) < 5_000
    assert one.send("n1", connection, "behind it") == []
    effects = one.turn(0)
    one.channels.beat("n1", connection, word("I live"))
    assert [each.carried for each in segments(effects)] == [word("I live")]


def test_a_large_payload_is_not_sent_again_before_it_is_known_to_be_lost() -> None:
    one, other = End("c1"), End("n1")
    connection = one.channels.connect("n1")
    other.hear("c1", one.send("n1", connection, "a")[0])
    one.hear("n1", other.ring("acknowledge", 1)[0])
    effects = one.turn(0)
    one.channels.send("n1", connection, word("x" * 50_000), at_once=True)
    sent = segments(effects)
    (question,) = one.ring("retry", 60 * MS)
    assert (question.carried, question.asks) == (None, True)
    other.hear("c1", question)
    (answer,) = other.ring("acknowledge", 75 * MS)
    again = one.hear("n1", answer)
    assert again[0].sequence == sent[0].sequence


@pytest.mark.parametrize("seed", cases(quick=range(2), slow=range(2, 10), long=range(10, 60)))
def test_whatever_the_network_does_payloads_arrive_in_order(seed: int) -> None:
    """Loss, copies and reordering by seed; some texts are too large for one segment."""
    texts = [str(number) * (1 if number % 7 else 20_000) for number in range(30)]
    patient = ChannelSettings(give_up=10**9)
    rng = Random(seed)
    one, other = End("c1", settings=patient), End("n1", settings=patient)
    connection = one.channels.connect("n1")
    wire: list[tuple[End, str, Segment]] = []
    now = 0
    for text in texts:
        wire += [(other, "c1", each) for each in one.send("n1", connection, text, now)]
    while len(other.texts) < len(texts) and now < 10**8:
        now += 60 * MS
        rng.shuffle(wire)
        flying, wire = wire, []
        for end, source, segment in flying:
            for _ in range(rng.choice((0, 1, 1, 2))):
                back = one if end is other else other
                wire += [(back, end.name, each) for each in end.hear(source, segment, now)]
        wire += [(other, "c1", each) for each in one.ring("retry", now)]
        wire += [(one, "n1", each) for each in other.ring("acknowledge", now)]
    assert other.texts == texts


def test_payloads_of_two_lives_of_the_accepting_side_are_never_mixed() -> None:
    one, other, again = End("c1"), End("n1", life=1), End("n1", life=2)
    connection = one.channels.connect("n1")
    (first,) = one.send("n1", connection, "a")
    other.hear("c1", first)
    (late,) = other.send("c1", other.channels.current("c1"), "of the old life")
    again.hear("c1", first)
    (said,) = again.send("c1", again.channels.current("c1"), "of the new life")
    one.hear("n1", said)
    one.hear("n1", late)
    assert one.texts == ["of the new life"]
    assert isinstance(one.got[-1], Broken)


def test_a_new_life_does_not_take_payloads_sent_to_an_old_one() -> None:
    one, other, again = End("c1"), End("n1", life=1), End("n1", life=2)
    connection = one.channels.connect("n1")
    (first,) = one.send("n1", connection, "a")
    other.hear("c1", first)
    (answer,) = other.send("c1", other.channels.current("c1"), "b")
    one.hear("n1", answer)
    again.hear("c1", first)
    (second,) = one.send("n1", connection, "c")
    (reset,) = again.hear("c1", second)
    assert reset.reset
    assert again.texts == ["a"]


def test_a_side_that_has_forgotten_its_connection_numbers_continues_after_them() -> None:
    before, after, other = End("c1", life=9), End("c1", life=2), End("n1")
    other.hear("c1", before.send("n1", before.channels.connect("n1"), "a")[0])
    (reset,) = other.hear("c1", after.send("n1", after.channels.connect("n1"), "b")[0])
    after.hear("n1", reset)
    assert isinstance(after.got[-1], Broken)
    other.hear("c1", after.send("n1", after.channels.connect("n1"), "c")[0])
    assert other.texts == ["a", "c"]
