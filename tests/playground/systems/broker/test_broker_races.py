"""Each race of the brokers makes a bug visible to clients, and correct brokers survive it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, after_a_rest, choose, failed, setting_of

from playground.nemesis.picker import Picker
from playground.nemesis.rounds import Rounds
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.broker.faults import races

pytestmark = pytest.mark.slow

ALL = ["deliver_a_marker_late", "elect_a_joiner", "move_the_leadership", "deliver_a_commit_late"]


def scenario(nodes=3, duration=1_300, drills=1, settings="", steps=""):
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["broker"]
        nodes = {nodes}
        clients = 4
        [cluster.broker]
        initial_topics = ["orders"]
        num_partitions = 3
        offsets_topic_num_partitions = 1
        transaction_topic_num_partitions = 1
        group_initial_rebalance_delay = "10ms"
        flush_messages = 1
        {settings}
        [cluster.broker.client]
        isolation_level = "read_committed"
        c2 = {{ transactional_id = "app" }}
        c3 = {{ group_id = "g", subscribe = ["orders"] }}
        c4 = {{ group_id = "g", subscribe = ["orders"] }}
        [workload]
        clients = ["c1", "c2"]
        transactors = ["c2"]
        kind = "closed"
        think = "100ms"
        keys = 1
        aborted = 50
        drills = {drills}
        start = "700ms"
        until = "{1_700 + duration}ms"
        [chaos]
        start = "1500ms"
        duration = "{duration}ms"
        only = ["kill", "bounce", "cut", "reorder", "reassign", "elect", "leave-group"]
        fixed = {FIXED}
        [expect]
        settle = "3s" """
    return read_scenario(text, "t", "t").with_profile("rounds")


def stage(monkeypatch, play_on):
    """Let a run have nothing but these lines. Every choice takes the first alternative."""
    after_a_rest(monkeypatch, play_on)
    choose(monkeypatch)
    monkeypatch.setattr(Picker, "between", lambda _, least, most: least)


def only(name):
    return lambda *given: next(each for each in races.permitted_races(*given) if each.__name__ == name)()


def whole_series(*given):
    return races.races(*given)[0]()


@pytest.mark.parametrize(
    ("race", "checks"),
    [
        (
            "move_the_leadership",
            {"own-epoch-not-compared": "liveness", "truncated-to-the-high-watermark": "lost-write"},
        ),
        ("elect_a_joiner", {"joining-replica-not-awaited": "lost-write", "refusal-taken-as-final": "lost-write"}),
        ("elect_a_joiner", {"earlier-life-in-sync": "lemmas"}),
        ("deliver_a_marker_late", {"late-marker-taken": "aborted-read"}),
        ("deliver_a_commit_late", {"old-generation-commits": "committed-offsets"}),
    ],
)
def test_a_race_shows_the_bugs_of_its_part_of_the_protocol(monkeypatch, race, checks):
    stage(monkeypatch, only(race))
    assert failed(Run(scenario(), 1)) == set()
    for bug, check in checks.items():
        with with_bug(bug):
            assert check in failed(Run(scenario(), 1))


@pytest.mark.parametrize(
    ("changes", "permitted"),
    [({}, ALL), ({"drills": 0}, ALL[:1]), ({"settings": "transaction_version = 1"}, ALL[1:])],
)
def test_a_race_is_staged_only_within_what_the_scenario_permits_and_promises(monkeypatch, changes, permitted):
    found = []
    stage(monkeypatch, lambda *given: found.extend(races.permitted_races(*given)) or ())
    Run(scenario(duration=200, **changes), 1).play()
    assert [each.__name__ for each in found] == permitted


def test_a_member_joins_again_even_if_the_time_for_faults_ends_first(monkeypatch):
    stage(monkeypatch, only("deliver_a_commit_late"))
    monkeypatch.setattr(races.BrokerRaces, "_committed", lambda *_: -1)
    monkeypatch.setattr(races, "ROUND_TRIP", 1_000_000)
    run = Run(scenario(duration=600), 1).play()
    asked = [each.text for each in run.session.interventions if each.text.startswith("broker: consume")]
    assert asked == ["broker: consume stop on c4", "broker: consume orders --group g on c4"]


@pytest.mark.parametrize("changes", [{"nodes": 1}, {"nodes": 2}, {"steps": "at 1550ms kill n1 n2"}])
def test_races_give_up_quietly_where_brokers_are_missing(monkeypatch, changes):
    stage(monkeypatch, whole_series)
    assert failed(Run(scenario(duration=3_000, **changes), 1)) == set()


def test_no_further_fault_frees_a_follower_that_cannot_truncate(monkeypatch):
    stuck = []

    def play(rounds):
        yield from rounds._rest()
        yield from only("move_the_leadership")(*setting_of(rounds))
        yield from rounds._rest()
        stuck.append(rounds.is_stuck)
        rounds._injector.until = 0

    stage(monkeypatch, None)
    monkeypatch.setattr(Rounds, "play", play)
    Run(scenario(), 1).play()
    with with_bug("own-epoch-not-compared"):
        Run(scenario(), 1).play()
    assert stuck == [False, True]
