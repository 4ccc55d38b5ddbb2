"""Two-phase commit books a key everywhere or nowhere, and blocks without its coordinator."""

from __future__ import annotations

from random import Random

import pytest
from helpers.tiers import cases

from algorithms import kv
from algorithms.machine import Asked, Received, Save, Send
from algorithms.two_phase.coordinator import Coordinator, Standing
from algorithms.two_phase.messages import Booking, Decision, Prepare, Prepared
from algorithms.two_phase.participant import Participant, Reservation
from playground.cluster.session import Session
from playground.systems.two_phase.system import HELD, SYSTEM
from playground.teaching.lessons.library import load

BOOKING = Booking("Ada", 1, "x", 1)
SERVERS, CLIENTS = ("airline", "hotel"), ("Ada", "Bob")


def cluster(seed=1):
    lesson = load("two-phase-commit")
    return Session(lesson.setup_of(len(lesson.pages) - 1).spec, seed)


def do(session, line, then):
    session.do(line)
    session.run_until(session.world.now + then)


def values(session, key):
    return {SYSTEM.inspection.value(session.world, SYSTEM.name, key, each) for each in SERVERS}


def saved_and_sent(effects):
    return [it.value if type(it) is Save else it.message for it in effects if type(it) in (Save, Send)]


def test_a_promise_is_on_disk_before_the_vote_is_sent():
    effects = Participant().handle(Received("Ada", Prepare(BOOKING)), 0)
    assert saved_and_sent(effects) == [Reservation(BOOKING, is_held=True), Prepared(BOOKING)]


def test_a_commit_needs_every_vote_and_is_on_disk_before_it_is_told():
    coordinator = Coordinator("Ada", SERVERS)
    coordinator.handle(Asked(7, kv.Put("x", 1)), 0)
    for _ in range(2):
        assert coordinator.handle(Received("airline", Prepared(BOOKING)), 0) == []
    effects = coordinator.handle(Received("hotel", Prepared(BOOKING)), 0)
    assert saved_and_sent(effects) == [Standing(BOOKING, commits=True), *[Decision(BOOKING, commits=True)] * 2]


@pytest.mark.parametrize(("lost", "outcome"), [("Prepared", None), ("Decision", 1)])
def test_participants_block_until_the_coordinator_is_back_with_what_it_has_saved(lost, outcome):
    session = cluster()
    session.do(f"cut Ada -- all of {lost}")
    do(session, "put x 1 on Ada", 100_000)
    for line in ("kill Ada", "heal", "restart airline hotel"):
        do(session, line, 10_000_000)
    assert values(session, "x") == {HELD}
    do(session, "restart Ada", 100_000)
    assert values(session, "x") == {outcome}


@pytest.mark.parametrize("seed", cases(quick=[1, 2], long=range(3, 60)))
def test_under_random_faults_all_servers_end_with_the_same_bookings(seed):
    session, rng = cluster(seed), Random(seed)
    for client in CLIENTS:
        session.do(f"lose {client} -- all 15%")
        session.do(f"duplicate {client} -- all 30%")
    keys = [f"k{number}" for number in range(40)]
    for key in keys:
        for client in CLIENTS:
            do(session, f"put {key} {client} on {client}", rng.randrange(40_000))
        victim = rng.choice(SERVERS + CLIENTS)
        do(session, f"power-loss {victim}", rng.randrange(20_000))
        do(session, f"restart {victim}", 1_000)
    do(session, "calm", 3_000_000)
    outcomes = [values(session, key) for key in keys]
    assert all(each in ({None}, {"Ada"}, {"Bob"}) for each in outcomes)
    assert {None} in outcomes
    assert {"Ada"} in outcomes
