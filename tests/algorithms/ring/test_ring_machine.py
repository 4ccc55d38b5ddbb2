"""How a ring server boots and dispatches messages, and what it shows."""

from __future__ import annotations

from typing import get_args

import pytest
from helpers.ring.change_talk import SMALL, STEADY, server
from helpers.ring.quorum_talk import KEY, OTHER, RING, dead, read
from helpers.ring.server_talk import NODES, USUAL, booted, fired, timers, told
from helpers.ring.values import written

from algorithms.lives import Life
from algorithms.machine import Answer, Asked, Cell, Failed, Save, Saved, Send, Started
from algorithms.ring.hints import Hint
from algorithms.ring.machine import ABOUT_KEYS, HANDLERS, RingMachine
from algorithms.ring.messages import Compare, Fetch, FetchKeys, MayForget, Message, RingIs, Store, WhichRing
from algorithms.ring.view import HintsFor, HotKey, Neighbour, RingView


def test_every_message_has_one_handler() -> None:
    assert {*ABOUT_KEYS, *HANDLERS} == {*get_args(Message)}
    assert not ABOUT_KEYS.keys() & HANDLERS.keys()


def test_the_messages_that_are_refused_in_another_epoch_name_theirs() -> None:
    assert [kind for kind in ABOUT_KEYS if "epoch" not in kind.__struct_fields__] == []


def test_a_boot_first_saves_the_number_of_its_life_and_starts_every_periodic_task() -> None:
    effects = RingMachine("n1", NODES, SMALL).handle(Started(Saved((Cell("life", Life(4)),))), 0)
    assert effects[0] == Save("life", Life(5), sync=True)
    assert timers(effects) == {
        "probe": (0, SMALL.probe_interval),
        "hints": (0, SMALL.hint_interval),
        "strays": (0, SMALL.hint_interval),
        "anti_entropy": (0, SMALL.anti_entropy_interval),
        "tombstones": (60_000_000, 60_000_000),
    }


def test_a_wiped_server_starts_with_the_table_that_it_is_given() -> None:
    assert RingMachine("n1", ("n1",), SMALL, STEADY).view().ring == STEADY


def test_a_server_fails_a_command() -> None:
    [answer] = booted().handle(Asked(7, Life(1)), 0)
    assert (type(answer), answer.request_id, type(answer.result)) == (Answer, 7, Failed)


def test_the_table_is_sent_on_request_once_it_is_on_disk() -> None:
    assert told(server(STEADY), "n2", WhichRing(1)) == [Send("n2", RingIs(STEADY), at_once=False)]


@pytest.mark.parametrize(("epoch", "answer"), [(1, RingIs(STEADY)), (3, WhichRing(2))])
def test_keys_are_compared_exchanged_and_forgotten_only_under_the_same_table(epoch: int, answer: object) -> None:
    offer = FetchKeys(epoch, 1, 1, (), ("x",), (written("x"),))
    for request in (Compare(epoch, 1, 1, None, (1,), (5,)), offer, MayForget(epoch, 1, ("x",))):
        assert told(server(STEADY), "n2", request) == [Send("n2", answer)]


def test_the_view_shows_what_a_server_holds_believes_and_does() -> None:
    hints = (Cell(f"hint/n2/{key}", Hint("n2", key, written("x"))) for key in "ab")
    machine = server(RING, *hints, name=OTHER, settings=USUAL)
    own = next(key for key in map(str, range(100)) if OTHER in machine.state.homes(key))
    others = [each for each in NODES if each != OTHER]
    dead(machine, others[0])
    for request in (Store(1, 5, KEY, written("abc")), Store(1, 6, own, written("de")), *[Fetch(1, 7, own, 2)] * 3):
        told(machine, "n1", request)
    read(machine)
    fired(machine, "probe", 1_000_000)
    assert machine.view() == RingView(
        name=OTHER,
        ring=RING,
        keys=2,
        bytes=5,
        strays=1,
        hints=(HintsFor("n2", 2),),
        neighbours=tuple(Neighbour(each, "dead" if each == others[0] else "alive") for each in others),
        coordinating=1,
        coordinated=1,
        reads=3,
        writes=2,
        requests_per_second=5,
        hottest=(HotKey(own, 4), HotKey(KEY, 1)),
        read_repairs=0,
        exchanges=0,
        repaired=0,
        bytes_taken=0,
        moving=None,
    )
