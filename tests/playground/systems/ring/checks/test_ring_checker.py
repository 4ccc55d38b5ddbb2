"""The checkers of real rings report nothing for correct servers under any faults, and catch every planted bug."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from random import Random

import pytest
from helpers.tiers import cases

from algorithms.machine import Effect, Event, Received, Send
from algorithms.ring import range_transfer, state, writes
from algorithms.ring.client import RingClient
from algorithms.ring.client_settings import RingClientSettings
from algorithms.ring.commands import AddNode, Delete, Read, RemoveNode, SetWeight, Write
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Store
from algorithms.ring.operation import Operation
from algorithms.ring.ranges import Unit
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import placement, span_of
from nodes.faults import Calm, Fault, Heal, Kill, Lose, Partition, Pause, PowerLoss, Restart, Resume, SlowDisk
from nodes.world import World
from playground.systems.ring.checks import NAMES, RingChecker, checkers
from playground.systems.ring.checks.holdings import Holdings

pytestmark = pytest.mark.slow

SECOND = 1_000_000
NODES = ("n1", "n2", "n3", "n4", "n5")
CLIENTS = ("c1", "c2", "c3")
Server = Callable[[str, tuple[str, ...], RingSettings], RingMachine]


class Play:
    """A running ring with active clients, and its checker."""

    def __init__(self, seed: int, server: Server = RingMachine, *, checked: bool = True, **settings: object) -> None:
        self.settings = RingSettings(**{"sloppy_quorum": False, "virtual_nodes": 16, **settings})
        self.server = server
        self.world = World(seed)
        for name in NODES:
            self.world.add_node(name, {"ring": partial(server, name, NODES, self.settings)})
        for name in CLIENTS:
            self.world.add_node(name, {"ring": partial(RingClient, name, NODES, RingClientSettings())})
        self.world.start()
        self.rng = Random(f"{seed}:play")
        self.written = 0
        self.checker: RingChecker | None = None
        if checked:
            (self.checker,) = checkers(self.world, "ring", self.settings, CLIENTS)
            self.world.add_observer(self.checker.observe)

    def ask(self, command: object, client: str = "c1") -> None:
        self.world.ask(client, "ring", command)

    def run(self, seconds: float, *, working: bool = True, keys: int = 10) -> None:
        """Run the world; every client sends ten requests per second."""
        end = self.world.now + round(seconds * SECOND)
        while self.world.now < end:
            for client in CLIENTS if working else ():
                self.work(client, f"k{int(self.rng.random() * keys)}")
            self.world.run_until(min(end, self.world.now + SECOND // 10))
            if self.checker is not None:
                self.checker.look(self.world)

    def work(self, client: str, key: str) -> None:
        self.written += 1
        share = self.rng.random()
        value = f"{client}.{self.written}"
        self.ask(Read(key) if share < 0.5 else Write(key, value) if share < 0.9 else Delete(key), client)

    def inject(self, *faults: Fault) -> None:
        for fault in faults:
            self.world.inject(fault)

    def add_node(self, name: str) -> None:
        self.world.add_node(name, {"ring": partial(self.server, name, NODES, self.settings)})
        self.world.boot(name)
        self.ask(AddNode(name))

    def end(self, seconds: float = 8) -> dict[str, str]:
        """End all faults, and return every check that does not pass, with its sentence."""
        self.inject(Calm())
        self.run(seconds, working=False)
        assert self.checker is not None
        return {each.name: each.detail for each in self.checker.results(self.world) if each.verdict != "pass"}


# ---------------------------------------------------------------- honest rings


def fault(rng: Random) -> tuple[Fault, ...]:
    """A random fault, and its end."""
    name = NODES[int(rng.random() * 5)]
    split = 1 + int(rng.random() * 3)
    order = sorted(NODES, key=lambda _: rng.random())
    kinds: list[tuple[Fault, ...]] = [
        (Kill(name), Restart(name)),
        (PowerLoss(name), Restart(name)),
        (Pause(name), Resume(name)),
        (Partition((tuple(order[:split]), tuple(order[split:]))), Heal()),
        (*(Lose(name, other, 0.3) for other in NODES if other != name), Heal()),
        (*(PowerLoss(each) for each in NODES), Calm()),
    ]
    return kinds[int(rng.random() * len(kinds))]


def change(play: Play) -> None:
    """Make a random change of members."""
    kind = int(play.rng.random() * 3)
    node = NODES[int(play.rng.random() * 5)]
    if kind == 0 and "n6" not in play.world.nodes:
        play.add_node("n6")
    else:
        play.ask((AddNode(node), RemoveNode(node), SetWeight(node, 2.0))[kind])


@pytest.mark.parametrize("seed", cases(slow=[0, 1], long=range(2, 6)))
def test_an_honest_ring_passes_every_check_whatever_befalls_it(seed: int) -> None:
    play = Play(seed, transfer_chunk=1_000)
    for number in range(8):
        *bad, good = fault(play.rng)
        play.inject(*bad)
        if number % 2:
            change(play)
        play.run(0.2 + play.rng.random())
        play.inject(good)
        play.run(play.rng.random())
    assert play.end() == {}
    assert play.checker is not None
    assert play.checker.moved.changes > 0
    assert_that_it_knows_the_disks(play.checker)


def assert_that_it_knows_the_disks(checker: RingChecker) -> None:
    """Check that the checker's record of the disks matches their content."""
    evidence = checker.evidence
    anew = Holdings("ring")
    for name, node in evidence.world.nodes.items():
        anew.reread(name, node.disk)
    followed = {key: copies for key, copies in evidence.holdings.copies.items() if copies}
    assert followed == {key: copies for key, copies in anew.copies.items() if copies}
    hints = {key: hints for key, hints in evidence.holdings.hints.items() if hints}
    assert hints == {key: found for key, found in anew.hints.items() if found}


def test_a_sloppy_quorum_costs_fresh_reads_and_nothing_else() -> None:
    play = Play(1, sloppy_quorum=True)
    play.run(1)
    play.inject(Partition((("n1", "n2", "c1"), ("n3", "n4", "n5", "c2", "c3"))))
    play.run(2)
    assert list(play.end()) == ["fresh-reads"]


def test_watching_changes_nothing() -> None:
    watched, alone = Play(3), Play(3, checked=False)
    for play in (watched, alone):
        play.run(2)
    assert (watched.world.turns, watched.world.messages) == (alone.world.turns, alone.world.messages)


def test_it_may_begin_to_watch_a_ring_under_way() -> None:
    play = Play(3, checked=False)
    play.run(2)
    (play.checker,) = checkers(play.world, "ring", play.settings, CLIENTS)
    play.world.add_observer(play.checker.observe)
    play.inject(Kill("n2"))
    play.run(2)
    assert play.end() == {}


def test_the_checks_have_the_names_of_their_results() -> None:
    play = Play(1)
    play.run(0.5)
    assert play.checker is not None
    assert tuple(each.name for each in play.checker.results(play.world)) == play.checker.names == NAMES


def test_without_agreement_two_sides_make_two_rings_of_one_epoch() -> None:
    play = Play(2, membership="gossip")
    play.run(1)
    play.inject(Partition((("n1", "n2", "c1"), ("n3", "n4", "n5", "c2", "c3"))))
    play.run(2)
    play.ask(RemoveNode("n1"))
    play.ask(RemoveNode("n5"), "c2")
    play.run(5)
    sentence = play.end()["one-owner"]
    assert sentence.startswith("epoch 2 has two tables: ")
    assert "n1 n2 n3 n4 n5 (changing to n2 n3 n4 n5) at " in sentence
    assert "n1 n2 n3 n4 n5 (changing to n1 n2 n3 n4) at " in sentence
    assert "% of the ring would have two owners" in sentence


# ---------------------------------------------------------------- planted bugs


class Forgetful(RingMachine):
    """A replica that acknowledges a write and saves nothing."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        if isinstance(event, Received) and isinstance(event.message, Store):
            return [each for each in effects if isinstance(each, Send)]
        return effects


def test_replicas_that_save_nothing_lose_writes() -> None:
    play = Play(1, Forgetful)
    play.run(1)
    play.inject(*(Kill(name) for name in NODES))
    play.run(0.1, working=False)
    found = play.end()
    assert "is not on its replicas" in found["acknowledged-writes"]
    assert found["durable-copies"].split(" (")[0].endswith("has no durable replica on any disk at that moment")


class Hurried(RingMachine):
    """A replica that acknowledges a write before it is on disk."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        if isinstance(event, Received) and isinstance(event.message, Store):
            return [Send(each.target, each.message, True) if isinstance(each, Send) else each for each in effects]
        return effects


@pytest.mark.parametrize("server", [RingMachine, Hurried])
def test_an_answer_before_the_save_is_no_durable_copy(server: Server) -> None:
    play = Play(1, server)
    play.inject(*(SlowDisk(name, 50_000) for name in NODES))
    play.run(1)
    assert ("durable-copies" in play.end()) == (server is Hurried)


class Careless(RingMachine):
    """A server that erases the ranges that it will lose as soon as a change of the ring begins."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        effects = super().handle(event, now)
        state = self.state
        if state.ring.coming:
            for key in [key for key in state.storage.keys if state.name not in state.coming_list(key)]:
                state.drop(key)
        return effects


def test_a_source_that_erases_before_the_target_has_it_leaves_no_copy() -> None:
    play = Play(1, Careless, n=1, r=1, w=1)
    play.run(1)
    play.add_node("n6")
    play.run(1)
    found = play.end()
    assert "has no durable replica on any disk when n" in found["durable-copies"]
    assert "erases key/k" in found["durable-copies"]
    assert "is not on its replicas n6, and neither is a newer write" in found["acknowledged-writes"]


def test_a_replica_that_overwrites_and_does_not_join_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(state, "join", lambda before, now, last_write_wins: now)
    play = Play(1)
    play.run(3)
    found = play.end()
    assert "acknowledged-writes" in found
    assert "has no durable replica on any disk" in found["durable-copies"]


def test_replicas_that_nobody_repairs_stay_different() -> None:
    play = Play(1, hinted_handoff=False, read_repair=False, anti_entropy=False)
    play.run(1)
    play.inject(Kill("n1"))
    play.run(2)
    found = play.end(12)
    assert set(found) == {"replicas-placed", "replicas-converge"}
    assert "differs on its replicas 10." in found["replicas-converge"]


def test_a_grace_time_that_is_too_short_lets_the_dead_return() -> None:
    play = Play(1, hinted_handoff=False, read_repair=False, tombstone_grace=SECOND)
    for number in range(10):
        play.ask(Write(f"k{number}", "alive"))
    play.run(1, working=False)
    play.inject(Partition((("n1",), NODES[1:])))
    play.run(2, working=False)
    for number in range(10):
        play.ask(Delete(f"k{number}"))
    play.run(4, working=False)
    found = play.end()
    assert set(found) == {"no-resurrection"}
    told = r'hold (k\d) = "alive", although the delete of \1 .* and n1 brought the old value back to n\d at [\d.]+ s '
    assert re.search(told, found["no-resurrection"])


def test_last_write_wins_loses_writes() -> None:
    play = Play(1, conflicts="last_write_wins")
    play.run(2, keys=2)
    found = play.end()
    assert "with the concurrent write" in found["acknowledged-writes"]
    assert "fresh-reads" in found


def test_a_new_node_that_takes_every_range_moves_too_much(monkeypatch: pytest.MonkeyPatch) -> None:
    def everything(old: tuple, new: tuple, settings: RingSettings) -> dict[str, tuple[Unit, ...]]:
        ring = placement(old, settings)
        ranges = range(len(ring.bounds))
        return {"n6": tuple(Unit(span_of(ring, each), ring.preference_list_at(each, 3), "") for each in ranges)}

    monkeypatch.setattr(range_transfer, "gains", everything)
    play = Play(1, transfer_chunk=100)
    for number in range(60):
        play.ask(Write(f"k{number}", "v" * 1_000))
    play.run(1, working=False)
    play.add_node("n6")
    play.run(6, working=False)
    found = play.end()
    assert set(found) == {"least-moved"}
    assert "n6 joined, and 60,000 bytes of values moved" in found["least-moved"]


# ---------------------------------------------------------------- quorums of different replicas

DISTINCT = "distinct-replicas"
REAL = Operation.count_in


def counts_twice(operation: Operation, owners: tuple[str, ...]) -> int:
    """The planted bug: an answer that came twice counts twice."""
    return 2 * REAL(operation, owners)


def counts_whoever_answers(operation: Operation, owners: tuple[str, ...]) -> int:
    """The planted bug: every answer counts, whether or not its sender keeps a hint."""
    return len(operation.responses)


@pytest.mark.parametrize("settings", [{}, {"sloppy_quorum": True}])
def test_one_replica_that_counts_twice_is_no_quorum(monkeypatch: pytest.MonkeyPatch, settings: dict[str, bool]) -> None:
    monkeypatch.setattr(Operation, "count_in", counts_twice)
    play = Play(1, **settings)
    play.run(1)
    assert "after hearing from 1 replica, but" in play.end()[DISTINCT]


def test_a_stand_in_counts_only_for_the_home_it_keeps_a_hint_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Operation, "count_in", counts_whoever_answers)
    send: Callable[..., None] = writes._send
    monkeypatch.setattr(writes, "_send", lambda state, operation, node, hint_for="": send(state, operation, node))
    play = Play(1, sloppy_quorum=True)
    play.inject(Kill(NODES[0]), Kill(NODES[1]))
    play.run(3)
    found = play.end()[DISTINCT]
    assert "write of" in found
    assert "after hearing from 1 replica, but W is 2" in found


def stands_in_whatever_it_has(state: State, operation: Operation) -> str | None:
    """The planted bug: a node that has the write already may stand in for another one."""
    return next((node for node in state.walk(operation.key) if state.is_alive(node)), None)


def test_a_home_node_with_a_hint_is_still_one_replica(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(writes, "_find_stand_in", stands_in_whatever_it_has)
    play = Play(1, sloppy_quorum=True)
    play.inject(Kill(NODES[0]))
    play.run(3)
    assert "after hearing from 1 replica, but W is 2" in play.end()[DISTINCT]


@pytest.mark.parametrize("settings", [{}, {"sloppy_quorum": True}, {"sloppy_quorum": True, "n": 2}])
def test_real_quorums_are_silent(settings: dict[str, bool]) -> None:
    play = Play(1, **settings)
    play.run(1)
    play.inject(Kill(NODES[0]))
    play.run(2)
    play.add_node("n6")
    play.run(2)
    assert DISTINCT not in play.end()
