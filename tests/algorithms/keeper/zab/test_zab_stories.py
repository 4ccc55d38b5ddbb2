"""How Zab handles one fault at a time, in simulated worlds."""

from __future__ import annotations

import pytest
from helpers.keeper.zab_carrier import Write
from helpers.keeper.zab_world import SECOND, SERVICE, Chaos
from helpers.tiers import cases

from algorithms.keeper.settings import KeeperSettings
from algorithms.machine import Note, Record
from nodes.faults import Calm, Cut, Heal, Kill, Lose, Partition, Pause, PowerLoss, Restart, Resume
from nodes.observation import Observation, Turn
from nodes.world import MachineFailed


class Story(Chaos):
    """Three or more servers with a leader and no faults yet. The laws are checked throughout."""

    def __init__(self, servers: int = 3, observers: int = 0, seed: int = 1, **settings: object) -> None:
        super().__init__(seed, servers, observers, KeeperSettings(**settings))  # type: ignore[arg-type]
        self.notes: list[str] = []
        self.world.add_observer(self.listen)
        self.wait(1)
        self.leader = self.leads()
        self.others = tuple(name for name in self.names if name != self.leader)

    def listen(self, seen: Observation) -> None:
        if isinstance(seen, Turn):
            self.notes += [f"{seen.node} {each.text}" for each in seen.effects if isinstance(each, Note)]

    def leads(self) -> str:
        """The leader. Of two, the one that has not noticed yet that it was replaced does not count."""
        leaders = [name for name in self.names if (carrier := self.carrier(name)) and carrier.zab.leads]
        return max(leaders, key=lambda name: self.running(name).zab.state.current_epoch, default="")

    def wait(self, seconds: float) -> None:
        self.world.run_until(self.world.now + int(seconds * SECOND))

    def delivered(self, name: str) -> list[Record]:
        return [txn for _, txn in self.running(name).application.delivered]

    def logged(self, name: str) -> list[Record]:
        return [each.txn for each in self.running(name).zab.state.log.transactions]


def test_a_proposal_on_a_minority_is_truncated() -> None:
    story = Story()
    story.world.inject(Partition(((story.leader,), story.others)))
    story.write(story.leader)
    story.wait(1)
    story.write(story.leads())
    story.wait(0.1)
    story.world.inject(Heal())
    story.wait(2)
    assert any(note.startswith(f"{story.leader} truncates its log after zxid 0x0_00000000") for note in story.notes)
    assert [story.delivered(name) for name in story.names] == [[Write(2)]] * 3
    assert [story.logged(name) for name in story.names] == [[Write(2)]] * 3


def test_without_trunc_a_replica_differs_for_ever() -> None:
    """ZOOKEEPER-1154, as the lesson plays it."""
    story = Story(truncate_on_sync=False)
    story.world.inject(Partition(((story.leader,), story.others)))
    story.write(story.leader)
    story.wait(1)
    story.write(story.leads())
    story.wait(0.1)
    story.world.inject(Heal())
    with pytest.raises(MachineFailed, match="Total order"):
        story.wait(2)


def test_a_proposal_on_a_quorum_survives_even_if_no_commit_was_sent() -> None:
    story = Story()
    for other in story.others:
        story.world.inject(Cut(other, story.leader))
    story.write(story.leader)
    story.wait(0.05)
    assert [story.logged(name) for name in story.names] == [[Write(1)]] * 3
    assert story.laws.order == []
    story.world.inject(Kill(story.leader))
    story.wait(1)
    assert [story.delivered(name) for name in story.others] == [[Write(1)]] * 2
    story.world.inject(Calm())
    story.wait(1)
    assert story.delivered(story.leader) == [Write(1)]


def test_a_paused_leader_finds_out_that_it_was_replaced_and_follows() -> None:
    story = Story()
    story.world.inject(Pause(story.leader))
    story.wait(5)
    successor = story.leads()
    story.write(successor)
    story.wait(0.1)
    story.world.inject(Resume(story.leader))
    story.write(story.leader)
    story.wait(2)
    assert story.leads() == successor
    assert len(story.laws.established) == 2
    assert story.delivered(story.leader) == story.delivered(successor)


@pytest.mark.parametrize("servers", [1, 2, 3, 5, 7])
def test_nothing_is_lost_when_all_servers_lose_power_at_once(servers: int) -> None:
    story = Story(servers)
    for _ in range(20):
        story.write(story.leader)
    story.wait(0.5)
    assert len(story.laws.order) == 20
    for name in story.names:
        story.world.inject(PowerLoss(name))
    for name in story.names:
        story.world.inject(Restart(name))
    story.wait(1)
    assert [len(story.delivered(name)) for name in story.names] == [20] * servers


def test_a_wiped_server_gets_a_snapshot_and_the_rest_of_the_log() -> None:
    story = Story(snap_count=10, keep_transactions=2)
    other = story.others[0]
    story.world.inject(Kill(other))
    for _ in range(25):
        story.write(story.leader)
    story.wait(0.5)
    story.world.node(other).disk.wipe()
    story.world.inject(Restart(other))
    story.wait(1)
    assert any(note.startswith(f"{other} installs the leader's snapshot") for note in story.notes)
    assert len(story.delivered(other)) == 25


def test_an_observer_receives_everything_and_is_not_needed() -> None:
    story = Story(3, observers=2)
    assert "n5" not in story.running("n1").zab.state.voters
    story.write("n5")
    story.wait(0.2)
    assert [story.delivered(name) for name in story.names] == [[Write(1)]] * 5
    story.world.inject(Kill("n4"))
    story.world.inject(Kill("n5"))
    story.write(story.leader)
    story.wait(0.2)
    assert story.delivered(story.leader) == [Write(1), Write(2)]


def test_without_a_quorum_there_is_no_leader_and_nothing_is_delivered() -> None:
    story = Story()
    for other in story.others:
        story.world.inject(Kill(other))
    story.write(story.leader)
    story.wait(3)
    assert story.running(story.leader).zab.state.role == "looking"
    assert story.running(story.leader).application.calls == ["established", "lost"]
    assert story.laws.order == []


@pytest.mark.parametrize("deaf", [True, False])
def test_a_server_that_can_only_send_or_only_receive_does_not_prevent_an_election(deaf: bool) -> None:
    story = Story(5)
    for other in story.others:
        story.world.inject(Cut(other, story.leader) if deaf else Cut(story.leader, other))
    story.wait(2)
    assert story.leads() in story.others
    assert len(story.laws.established) == 2


@pytest.mark.parametrize("seconds", cases(slow=[5], long=[20]))
def test_a_leader_stays_though_every_tenth_packet_is_lost(seconds: int) -> None:
    story = Story(5)
    for source in story.names:
        for target in story.names:
            if source != target:
                story.world.inject(Lose(source, target, 0.1))
    story.run(seconds, faults=False)
    assert len(story.laws.established) == 1
    assert len(story.laws.order) > 30 * seconds


@pytest.mark.slow
def test_the_same_seed_gives_the_same_history() -> None:
    one, other = (Chaos(3, 5, 1) for _ in range(2))
    for chaos in (one, other):
        chaos.run(10)
    assert (one.laws.order, one.world.turns, one.world.messages) == (
        other.laws.order,
        other.world.turns,
        other.world.messages,
    )


def test_a_request_of_a_follower_reaches_the_leader() -> None:
    story = Story()
    request = story.world.ask(story.others[0], SERVICE, Write(5))
    story.wait(0.1)
    assert request in story.world.outcomes
    assert story.delivered(story.others[1]) == [Write(5)]
