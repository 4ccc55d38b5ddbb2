"""TCP turns loss into delay, and tells a machine when a connection ends. The times are Linux's."""

import pickle
import random

import pytest
from helpers.talkers import BACK, Line, Talk

from algorithms.connections import Channel, close
from algorithms.machine import Send
from algorithms.units import MS, SECOND
from nodes import faults
from nodes.faults import Cut, Heal, Kill, Pause, PowerLoss, Restart, Resume, ShutDown, StopService

CUT = Cut("a", "b")
CLOSE = close("b", "chat", "a")
HOUR = 3600 * SECOND


def connected(**options):
    """The connection has carried line 0, and it is one second later."""
    return Talk(**options).do(Line(0), SECOND)


def last_after(talk, node):
    """Seconds from then until the node last received something."""
    return talk.heard[node][-1][0] / SECOND - 1


@pytest.mark.parametrize(("cut_ms", "late"), [(100, 0.2), (300, 0.4), (1000, 1.6), (7000, 12.8)])
def test_a_message_survives_a_cut_and_waits_for_the_next_retransmission(cut_ms, late):
    """The probe comes after 200 ms, and then the timeouts of 200, 400 and 800 ms."""
    talk = connected().do(Line(1), CUT, cut_ms * MS, Heal(), HOUR)
    assert talk.words("b") == [0, 1]
    assert last_after(talk, "b") == pytest.approx(late, rel=0.03)
    assert not talk.lost


def test_after_a_timeout_later_messages_wait_but_only_on_their_own_connection():
    talk = connected().do(CUT, Line(1), SECOND, Heal(), Line(2), Line(3, Channel("other")), HOUR)
    assert talk.words("b") == [0, 3, 1, 2]


def test_the_next_packet_reveals_a_loss_before_the_timeout():
    talk = connected().do(CUT, Line(1), Heal(), 20 * MS, Line(2), HOUR)
    assert talk.words("b") == [0, 1, 2]
    assert last_after(talk, "b") == pytest.approx(0.020 + 3 * 0.001)


def test_a_late_acknowledgement_of_a_repeated_segment_lengthens_the_next_timeout():
    """The last copy of line 1 leaves after 1.6 s, and a reply acknowledges it 1.4 s later. That sample makes the round
    trip an eighth of it (RFC 6298), so the probe for line 2 waits for two such round trips and 200 ms."""
    talk = connected().do(Cut("b", "a"), Line(1), 3 * SECOND, Heal(), CUT)
    talk.world.ask("b", "talk", Send("a", Line(1, BACK)))
    talk.do(2 * MS, Line(2), Heal(), HOUR)
    assert last_after(talk, "b") - 3 == pytest.approx(2 * 1.4 / 8 + 0.2, abs=0.01)


def test_a_sender_that_gets_no_acknowledgements_falls_silent():
    talk = connected().do(Cut("b", "a"))
    for number in range(1, 20):
        talk.do(Line(number), 100 * MS)
    assert last_after(talk, "b") < 0.4
    assert talk.do(Heal(), HOUR).words("b") == list(range(20))


@pytest.mark.parametrize("fault", [Kill("b"), ShutDown("b"), StopService("b", "talk")])
def test_a_process_that_ends_closes_its_connections_and_refuses_new_ones(fault):
    talk = connected().do(fault, 5 * MS, Line(1), 5 * MS)
    assert talk.words("a") == ["closed", "refused"]
    assert talk.lost == [1]


@pytest.mark.parametrize(("fault", "resets"), [(PowerLoss("b"), True), (CUT, True), (Kill("b"), False)])
def test_a_silent_peer_is_given_up_after_a_quarter_of_an_hour(fault, resets):
    talk = connected(resets=resets).do(fault, Line(1), HOUR)
    assert talk.words("a") == ["timed out"]
    assert last_after(talk, "a") == pytest.approx(924.6, rel=0.01)
    assert talk.lost == [1]


def test_a_node_that_had_lost_power_resets_the_connections_of_its_last_life():
    talk = connected().do(PowerLoss("b"), SECOND, Restart("b"), Line(1), SECOND, Line(2), SECOND)
    assert talk.words("a") == ["reset"]
    assert talk.words("b") == [0, 2]


def test_the_operating_system_of_a_paused_process_accepts_and_acknowledges():
    talk = Talk().do(Pause("b"), Line(0, wants_reply=True), HOUR, Resume("b"), SECOND)
    assert talk.words("a") == [0]


def test_a_reply_to_a_closed_connection_does_not_reach_the_next_one():
    talk = Talk().do(Pause("b"), Line(0, wants_reply=True), SECOND, CLOSE, Line(1, wants_reply=True), SECOND)
    talk.do(Resume("b"), SECOND)
    assert talk.words("b") == [0, "closed", 1]
    assert talk.words("a") == [1]


def test_what_was_sent_before_a_close_can_arrive_after_the_next_connection():
    talk = connected().do(CUT, Line(1), SECOND, CLOSE, Heal(), Line(2), HOUR)
    assert talk.words("b") == [0, 2, 1]


@pytest.mark.parametrize(("limit", "after"), [(0, 131), (2500 * MS, 2.5)])
def test_an_attempt_to_connect_ends(limit, after):
    talk = Talk().do(SECOND, CUT, Line(0, Channel("chat", connect_timeout=limit)), HOUR)
    assert talk.words("a") == ["timed out"]
    assert last_after(talk, "a") == after


def test_a_user_timeout_counts_from_the_first_retransmission():
    impatient = Channel("chat", user_timeout=30 * SECOND)
    talk = Talk().do(Line(0, impatient), SECOND, CUT, Line(1, impatient), HOUR)
    assert 30 < last_after(talk, "a") < 30.5


def network_fault(rng, world):
    ends = rng.sample("ab", 2)
    latest = world.messages
    return rng.choice(
        [
            Cut(*ends),
            faults.Lose(*ends, 0.3),
            faults.Duplicate(*ends, 0.5),
            faults.Reorder(*ends, 0.5, 50 * MS),
            faults.Slow(*ends, 300 * MS),
            faults.Limit(*ends, 2000, 500),
            faults.Hold(*ends),
            faults.OfKind("Line", faults.Lose(*ends, 0.5)),
            faults.DropMessage(latest),
            faults.DoubleMessage(latest),
            faults.DelayMessage(latest, SECOND),
            *[Heal()] * 4,
        ]
    )


def chatter(seed, endings=(), is_copied=False):
    rng = random.Random(seed)
    talk = Talk(seed)
    for number in range(60):
        talk.do(Line(number, wants_reply=True))
        if rng.random() < 0.3:
            talk.do(network_fault(rng, talk.world))
        if endings and rng.random() < 0.2:
            talk.do(rng.choice(endings))
        if is_copied and number % 20 == 10:
            talk.world = pickle.loads(pickle.dumps(talk.world))
            talk.world.add_observer(talk.observe)
        talk.do(rng.choice([0, 1, 20, 300]) * MS)
    return talk.do(faults.Calm(), HOUR)


def test_whatever_the_links_do_each_message_arrives_once_and_in_order():
    for seed in range(60):
        talk = chatter(seed)
        assert talk.words("a") == talk.words("b") == list(range(60)), seed
        assert not talk.lost


def test_when_connections_end_nothing_arrives_twice_and_nothing_waits_for_ever():
    endings = (CLOSE, Kill("b"), PowerLoss("b"), Restart("b"), Restart("a"), Pause("b"), Resume("b"))
    for seed in range(60):
        talk = chatter(seed, endings)
        lines = [word for word in talk.words("b") if type(word) is int]
        assert len(lines) == len(set(lines)), seed
        assert {*lines, *talk.lost} == set(range(60)), seed
        assert talk.world.next_at() is None
        assert chatter(seed, endings, is_copied=True).heard == talk.heard


def test_a_muted_receiver_reads_on_in_order_with_each_of_its_replies():
    muting = Channel("chat", mutes=True)
    talk = connected().do(Line(1, muting), Line(2), Line(3, muting), Line(4), SECOND)
    assert talk.words("b") == [0, 1]
    for read in ([0, 1, 2, 3], [0, 1, 2, 3, 4]):
        talk.world.ask("b", "talk", Send("a", Line(9, BACK)))
        assert talk.do(SECOND).words("b") == read
