"""What a service does to recover: elections, hints, and the nodes that it removes and takes back."""

from types import SimpleNamespace

import pytest
from helpers.cheap_runs import unhealed_result
from helpers.measured import MS, scenario_of, turn

from algorithms.machine import Save
from algorithms.placement.ring import Member
from algorithms.ring.hints import Hint
from algorithms.ring.table import Ring
from algorithms.ring.versions import NOTHING
from nodes.faults import Kill
from nodes.observation import Injected
from playground.health import Held
from playground.meters.recovery import RecoveryWork
from playground.record.fault_spans import Removal
from playground.system_api.registry import system_of

HINT = Save("hint/n2/x", Hint("n2", "x", NOTHING))


class Watched:
    """Stands in for a session with one service, so that a test can make up its turns and its timeline."""

    def __init__(self, kind, *commands, elected=(), shards=None):
        self.interventions = list(commands)
        self.system = system_of
        state = system_of(kind).inspection.state
        self.timelines = {kind: SimpleNamespace(kind=state, elected=list(elected), shards=shards or {})}
        self.ledgers = {}
        self.work = RecoveryWork(self, kind, SimpleNamespace(has_started=True))
        self.work.attach()

    def watch(self, service, observer, only_servers):
        assert only_servers
        self.observe = observer


def test_work_counts_from_the_first_command_on():
    session = Watched("ring")
    session.observe(turn(1, "n1", HINT))
    session.interventions.append("kill n2")
    session.observe(Injected(2 * MS, Kill("n2")))
    session.observe(turn(3, "n1", HINT, HINT))
    assert session.work.counts() == {"hints": 2, "copied-keys": 0}


def test_the_first_election_is_no_recovery():
    assert [Watched("raft", elected=each).work.counts()["elections"] for each in ("", "a", "abc")] == [0, 0, 2]


def test_the_changes_of_leaders_of_all_shards_are_added_up():
    shards = {"a": SimpleNamespace(changes=2), "b": SimpleNamespace(changes=3)}
    assert Watched("broker", shards=shards).work.counts()["leader-changes"] == 5


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        "seed 9778; at 1s kill n2 n5 for 1s; at 2500ms hold n5 -> * for 2s; wait 4s",
        "seed 1; at 1s kill n1 n2; wait 3s",
        "seed 2; at 1s partition n1 n2 | rest for 2s; at 2200ms pause n3 for 2s; wait 5s",
    ],
)
def test_the_leader_changes_are_those_that_the_moves_list(steps):
    result = unhealed_result(scenario_of(f'set services=["broker"]; {steps}'.replace("; ", "\n")))
    figures = result.figures["broker"]
    handovers = [handover for move in figures.moves if move.kind is Held.LEADERS for handover in move.hand_overs]
    assert figures.recovery["leader-changes"] == sum(it.new not in ("", it.old) for it in handovers) > 0


def test_a_removal_lasts_from_the_first_server_that_knows_of_it_to_the_first_that_knows_of_the_return():
    session = Watched("ring", "kill n2 n3")
    tables = [(2, "n2"), (3, "n2 n3"), (3, ""), (2, "n2"), (4, "n3"), (3, "n2 n3"), (5, "n3"), (6, "n2 n3")]
    for at, (epoch, evicted) in enumerate(tables):
        session.observe(turn(at, "n1", Save("ring", Ring(epoch, (), evicted=tuple(map(Member, evicted.split()))))))
    assert session.work.removals == [
        Removal("n2", "remove_dead_after", since=0, until=4 * MS),
        Removal("n3", "remove_dead_after", since=MS),
        Removal("n2", "remove_dead_after", since=7 * MS),
    ]
