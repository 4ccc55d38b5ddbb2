"""Each staged race makes a bug visible to clients, and a correct system survives it."""

from __future__ import annotations

import pytest
from helpers.races import FIXED, after_a_rest, choose, failed

from algorithms.machine import Rule
from algorithms.units import MS
from playground.nemesis import races
from playground.nemesis.injector import Injector
from playground.nemesis.picker import Picker
from playground.nemesis.rounds import Rounds
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.system_api.planted_bugs.mutation import Mutation, planted


def scenario(system="raft", nodes=3, only=(), fixed=(), steps="", mix="get = 0\nput = 0\ncas = 0"):
    kinds = ["kill", "power-loss", "pause", "halves", "cut", "reorder", "slow-disk", *only]
    text = f"""title = "t"
        steps = "{steps}"
        [cluster]
        services = ["{system}"]
        nodes = {nodes}
        clients = 2
        quiet = true
        [workload]
        kind = "closed"
        think = "60ms"
        keys = 1
        {mix}
        until = "4s"
        [chaos]
        start = "500ms"
        duration = "3s"
        only = {kinds}
        fixed = {[*FIXED, *fixed]}"""
    return read_scenario(text, "t", "t").with_profile("rounds")


def stage(monkeypatch, race, *, choosing=0):
    """Let a run have this one race. Every choice takes the alternative at this place, and every chance is taken."""
    after_a_rest(monkeypatch, lambda stage, _: getattr(races, race)(stage))
    choose(monkeypatch, choosing, chances_above=0.4)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("race", "bug", "system", "nodes", "choosing"),
    [
        ("_wake_the_old_leader", "promise-not-saved", "paxos", 3, 0),
        ("_keep_one_copy", "acknowledged-before-the-sync", "raft", 3, -1),
        ("_let_two_compete", "vote-not-saved", "raft", 3, 0),
        ("_bring_the_old_leader_back", "other-ballot-learned", "paxos", 3, 0),
        ("_split_during_a_change", "joint-phase-skipped", "raft", 5, 0),
    ],
)
def test_a_race_lets_clients_see_a_bug_of_the_servers(monkeypatch, race, bug, system, nodes, choosing):
    stage(monkeypatch, race, choosing=choosing)
    source = scenario(system, nodes, only=["members"])
    assert failed(Run(source, 1)) == set()
    with with_bug(bug):
        assert "linearizable" in failed(Run(source, 1))


@pytest.mark.parametrize(
    ("race", "system", "target", "old", "new"),
    [
        ("_delay_the_answers", "paxos", "paxos.proposer:take_promise", " or message.ballot != preparation.ballot", ""),
        ("_leave_a_gap", "paxos", "paxos.leader:finish_predecessors", "adopted[slot].value if slot in adopted",
         "adopted[slot].value if not holes"),
        ("_answer_an_earlier_life", "raft", "replicated.client:LogClient._on_response", "(message.client_id,",
         "(self._session.client_id,"),
    ],
)  # fmt: skip
def test_a_race_reaches_a_guard_against_late_or_missing_messages(monkeypatch, race, system, target, old, new):
    stage(monkeypatch, race)
    assert failed(Run(scenario(system), 1)) == set()
    with planted(Mutation("m", "", "", "", Rule("", ""), f"algorithms.{target}", old, new, ())):
        assert failed(Run(scenario(system), 1)) & {"lemmas", "linearizable"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("is_with_leader", "bug", "check"),
    [(True, "new-leader-acknowledged-early", "committed-is-kept"), (False, "newer-history-ignored", "lemmas")],
)
def test_a_recovery_on_a_slow_disk_is_interrupted(monkeypatch, is_with_leader, bug, check):
    stage(monkeypatch, "_recover_on_slow_disks")
    monkeypatch.setattr(Picker, "sometimes", lambda _, probability: is_with_leader and probability > 0.4)
    source = scenario("keeper", mix="")
    assert failed(Run(source, 1)) == set()
    with with_bug(bug):
        assert check in failed(Run(source, 1))


def test_a_server_is_restarted_while_it_catches_up(monkeypatch):
    stage(monkeypatch, "_interrupt_catching_up")
    verbs = [each.text.split()[0] for each in Run(scenario(), 1).play().result().faults]
    assert verbs[:3] == ["partition", "heal", "restart"]


def test_no_race_is_staged_where_faults_must_spare_a_majority(monkeypatch):
    monkeypatch.setattr("playground.nemesis.rounds.general_races", lambda _: pytest.fail("a race was considered"))
    assert failed(Run(scenario(fixed=["victims"]), 1)) == set()


@pytest.mark.slow
def test_a_cluster_that_does_not_recover_in_a_rest_gets_no_further_fault(monkeypatch):
    def play(rounds):
        yield from rounds._rest()
        yield from rounds._injector.restart(("n1",)) if not rounds.is_stuck else ()

    monkeypatch.setattr(Rounds, "play", play)
    monkeypatch.setattr("playground.nemesis.rounds.LONGEST_REST", 1_000_000)
    assert Run(scenario(), 1).play().result().faults
    with planted(Mutation("m", "", "", "", Rule("", ""), "algorithms.raft.replication:_learn_commit_index",
                          "apply_committed(state)", "pass", ())):  # fmt: skip
        result = Run(scenario(), 1).play().result()
    assert (result.faults, [each.name for each in result.checks if each.verdict != "pass"]) == ((), ["liveness"])


@pytest.mark.slow
@pytest.mark.parametrize("step", ["kill n3", "pause n3", "isolate n3"])
def test_a_server_that_the_steps_keep_out_does_not_end_the_faults(monkeypatch, step):
    def play(rounds):
        yield from rounds._rest()
        yield from rounds._injector.restart(("n1",)) if not rounds.is_stuck else ()

    monkeypatch.setattr(Rounds, "play", play)
    assert "restart n1" in [each.text for each in Run(scenario(steps=step), 1).play().result().faults]


def test_a_rest_ends_as_soon_as_the_steps_take_a_server_out(monkeypatch):
    ends = []
    monkeypatch.setattr(Injector, "has_recovered", lambda _: False)
    after_a_rest(monkeypatch, lambda stage, _: ends.append(stage.injector.now) or ())
    Run(scenario(steps="at 1500ms kill n3"), 1).play()
    assert ends == [pytest.approx(1_500 * MS, abs=20 * MS)]


@pytest.mark.parametrize(("nodes", "verbs"), [(("n1", "n2"), ["hold", "release"]), (("n1",), []), ((), [])])
def test_packets_are_held_wherever_two_groups_have_a_link(monkeypatch, nodes, verbs):
    after_a_rest(monkeypatch, lambda stage, _: stage.injector.hold("name", nodes, nodes))
    assert [each.text.split()[0] for each in Run(scenario(), 1).play().result().faults] == verbs
