"""A tile's sentence is true at every moment, however many faults and repairs have come before."""

import random
import re
from contextlib import suppress

import pytest
from helpers.play import random_move
from helpers.screen.hunting import spec_of
from helpers.tiers import cases

from nodes.observation import Turn
from playground.cluster.session import Session
from playground.health.response import SHORTEST, Stage
from playground.io.errors import BadInput
from playground.meters.recorder.live import LiveRecorder
from playground.narration.live.monitor import Monitor
from tui.input.actions import add_machine
from tui.input.key_commands import CannotNow

MS = 1_000
SYSTEMS = ("ring", "raft", "broker")


class Span:
    """One service from a first fault on, with a record of its own of what the machines have been through."""

    def __init__(self, kind, seed=1):
        self.kind = kind
        self.session = Session(spec_of(kind, ()), seed)
        self.world = self.session.world
        self.watched = Monitor(LiveRecorder.unchecked(self.session)).services[kind]
        self.session.run_until(1_000 * MS)
        self.before = self.watched.narrator.note_standing(self.watched.state())
        self.winners = {}
        self.stages = set()
        for name in self.session.spec.nodes:
            self.note(name)
        self.world.add_observer(self.observe)

    def observe(self, seen):
        if type(seen) is Turn and seen.node not in self.session.spec.clients:
            self.note(seen.node)

    def note(self, name):
        state = self.world.machine(name, self.kind).state
        if self.kind == "raft" and state.role == "leader":
            self.winners[state.current_term] = name

    def response(self):
        return self.watched.narrator.response(self.watched.state(), self.before)

    def play(self, *commands, then, step=100):
        """Give the commands, and check every wording while `then` ms pass. Returns the longest one at the end."""
        for command in commands:
            self.session.do(command)
        for _ in range(then // step):
            self.session.run_until(self.world.now + step * MS)
            response = self.response()
            self.stages.add(response.stage)
            assert len(response.wordings[-1]) <= SHORTEST, response
            for wording in response.wordings:
                for pattern, holds in CLAIMS[self.kind].items():
                    found = re.search(pattern, wording)
                    assert found is None or holds(self, *found.groups()), f"untrue: {wording}"
        return self.response().wordings[0]


CLAIMS = {
    "raft": {
        r"(n\d+) leads term (\d+)": lambda span, name, term: span.winners[int(term)] == name,
    },
    "ring": {
        r"rebalancing is waiting|move blocked|rebalance is blocked": lambda span: bool(
            span.watched.state().ring.coming
        ),
        r"replicas moved": lambda span: bool(span.watched.state().ring.coming),
        r"^all \d+ keys": lambda span: not span.watched.state().missing,
    },
    "broker": {
        r"^all \d+ partitions work": lambda span: not span.watched.state().stuck,
        r"^copying": lambda span: bool(span.watched.state().moving()),
    },
}


@pytest.mark.parametrize(
    ("kind", "seed"),
    cases(slow=[(kind, 1) for kind in SYSTEMS], long=[(kind, seed) for kind in SYSTEMS for seed in range(2, 30)]),
)
def test_each_wording_is_true_under_random_play(kind, seed):
    span = Span(kind, seed)
    chance = random.Random(seed)
    for _ in range(6):
        with suppress(BadInput, CannotNow):
            span.play(*random_move(chance, span.session), then=chance.choice((0, 300, 1_200, 4_500)))
    span.play("calm", then=5_000)
    assert Stage.DONE in span.stages


def test_a_move_that_is_held_up_names_the_nodes_that_it_waits_for():
    span = Span("ring")
    span.play("kill n1 n2", then=0)
    span.play(*add_machine(span.session).commands, then=3_000)
    assert span.response().stage is Stage.STUCK
    assert all(re.search("(waiting for|blocked by) n1 and n2", wording) for wording in span.response().wordings[:-1])


@pytest.mark.slow
def test_a_rebalance_is_not_stuck_while_the_replicas_of_the_groups_log_catch_up():
    span = Span("broker")
    home = span.watched.state().groups["billing"].home.partition
    record = span.watched.state().image.partitions[home]
    followers = " ".join(name for name in record.replicas if name != record.leader)
    span.play(f"kill {followers}", then=2_000)
    span.play("add consumer", then=1_500)
    assert span.watched.state().groups["billing"].cannot_rebalance
    assert span.response().stage is Stage.STUCK
    span.stages.clear()
    span.play("calm", then=2_000, step=10)
    assert Stage.STUCK not in span.stages


FAULTS = ("kill", "pause", "isolate", "restart")


@pytest.mark.parametrize(
    ("kind", "fault", "seed"),
    cases(
        slow=[(kind, fault, 1) for kind in SYSTEMS for fault in FAULTS],
        long=[(kind, fault, seed) for kind in SYSTEMS for fault in FAULTS for seed in range(2, 6)],
    ),
)
def test_the_loss_of_one_server_and_its_return_never_count_as_stuck(kind, fault, seed):
    span = Span(kind, seed)
    leader = span.watched.state().leader
    span.play(f"{fault} {leader if leader and seed % 2 else f'n{seed}'}", then=2_000, step=20)
    span.play("calm", then=1_500, step=20)
    assert Stage.STUCK not in span.stages


@pytest.mark.slow
@pytest.mark.parametrize("kind", SYSTEMS)
def test_a_service_is_stuck_without_servers_and_no_longer_once_they_are_back(kind):
    span = Span(kind)
    span.play("kill n1 n2 n3 n4 n5", then=1_500)
    assert span.stages == {Stage.STUCK}
    span.stages.clear()
    span.play("calm", then=2_000, step=20)
    assert Stage.STUCK not in span.stages
