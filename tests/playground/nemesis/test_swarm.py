"""Profiles that draw their kinds of faults, what they cover, and how they are compared."""

from __future__ import annotations

from collections import deque

import pytest
from msgspec.structs import replace

from nodes.faults import PowerLoss
from nodes.observation import Injected
from playground.cluster.digest import Digest
from playground.cluster.session import replay
from playground.experiments.coverage import Corpus, Coverage, reached, under_way
from playground.experiments.kill_matrix import median_to_catch
from playground.experiments.sweeps.batch import SeedResult
from playground.experiments.sweeps.store import open_store
from playground.io.errors import BadInput
from playground.nemesis.drawing import AT_THE_BUDGET, SwarmDraw
from playground.nemesis.profiles import CHOICES, PROFILES
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, load, read_scenario
from playground.system_api.planted_bugs.catalogue import with_bug

SECOND = 1_000_000


def chaotic(more: str = "", steps: str = "") -> Scenario:
    text = (
        f'title = "t"\nsteps = """{steps}"""\n[workload]\nrate = 4\n[chaos]\nprofile = "swarm"\nduration = "2s"\n{more}'
    )
    return read_scenario(text, "t", "t")


def of(*kinds: str, **more: int) -> Scenario:
    return replace(
        chaotic(), swarm_draw=replace(SwarmDraw(kinds, ("one",), 2 * SECOND, 50_000, SECOND, 0, 0, 0), **more)
    )


@pytest.mark.slow
@pytest.mark.parametrize("profile", [name for name, each in PROFILES.items() if not each.is_for_programs])
def test_correct_code_survives_and_the_recording_replays_without_the_fault_schedule(profile: str) -> None:
    running, digest = Run(chaotic().with_profile(profile), len(profile)), Digest()
    deque(running.go_on(), maxlen=0)
    replay(running.recording, observers=(digest.observe,))
    assert (running.result().verdict, running.digest) == ("pass", digest.hexdigest())


@pytest.mark.slow
def test_seeds_draw_different_clusters_and_keep_what_is_fixed_named_or_set() -> None:
    def specs(scenario: Scenario) -> set:
        return {scenario.drawn_for_seed(seed).spec for seed in range(15)}

    assert {len(each.nodes) for each in specs(chaotic())} == {3, 5, 7}
    assert {len(each.nodes) for each in specs(chaotic(steps="kill n5"))} == {5}
    assert specs(chaotic(f"fixed = {list(CHOICES)}")) == {chaotic().spec}
    assert {each.services[0].settings.max_batch for each in specs(chaotic("[cluster.raft]\nmax_batch = 7"))} == {7}


def test_a_profile_stays_within_the_kinds_of_the_scenario() -> None:
    scenario = chaotic('only = ["bounce", "lose"]')
    assert {kind for seed in range(9) for kind in scenario.drawn_for_seed(seed).swarm_draw.kinds} == {
        "bounce",
        "lose",
        "lose-kind",
    }
    with pytest.raises(BadInput, match="swarm"):
        scenario.with_profile("swam")


@pytest.mark.slow
def test_every_fault_ends_with_the_fault_schedule() -> None:
    running = Run(
        of(
            "kill",
            "pause",
            "swizzle",
            "lose-kind",
            "slow-kind",
            "slow-disk",
            "full-disk",
            "limit",
            "mute",
            "hold",
            "hold-kind",
            "echo",
            aim=30,
        )
    )
    deque(running.go_on(), maxlen=0)
    assert len(running.recording_before_settling.interventions) > 50
    assert under_way(replay(running.recording_before_settling).world) == ("calm",)


@pytest.mark.slow
def test_an_aimed_power_loss_finds_unsynced_writes() -> None:
    running, unsynced = Run(of("power-loss", gap=60 * SECOND, aim=100, duration=6 * SECOND, longest=50_000)), []
    world = running.session.world

    def observe(seen: object) -> None:
        if type(seen) is Injected and type(seen.fault) is PowerLoss:
            unsynced.extend(world.node(seen.fault.node).disk.unsynced())

    world.add_observer(observe)
    deque(running.go_on(), maxlen=0)
    assert unsynced


def test_only_the_core_shows_that_a_deaf_leader_never_steps_down() -> None:
    scenario = of(duration=0, core=2 * SECOND)
    with with_bug("deaf-leader-stays"):
        result = next(each for seed in range(20) if (each := run(scenario, seed)).verdict == "fail")
    assert [each.detail[:21] for each in result.checks if each.verdict == "fail"] == ["raft served no client"]
    assert run(scenario, result.seed).verdict == "pass"


def test_sometimes_notes_whether_a_condition_ever_held() -> None:
    steps = "sometimes not up(n1)\nsometimes not up(n2)\nsometimes not up(n3)\nkill n1\nwait 5ms\nrestart n1"
    result = run(replace(chaotic(steps=steps), chaos=None))
    assert (result.verdict, [held for _, held in result.sometimes]) == ("pass", [True, False, False])


def test_coverage_pairs_rules_with_the_faults_under_way() -> None:
    total = Coverage()
    for _ in range(2):
        total.add(reached(load("raft-leader-crash"), 1))
    assert [total.pairs["raft.5.2.win", each] for each in ("calm", "down", "cut")] == [2, 2, 0]
    assert total.kept == [1]
    assert any(each.startswith("raft.7") for each in total.never)


def test_hunts_that_were_given_up_raise_the_median() -> None:
    assert median_to_catch([(1, True), (2, True), (3, True)]) == 2
    assert median_to_catch([(1, True), (2, True), (3, True), (9, False), (9, False)]) == 3
    assert median_to_catch([(1, True), (9, False), (9, False)]) is None


def test_a_fair_fault_schedule_uses_its_budget_and_stays_within_it() -> None:
    running = Run(of("kill", budget=2))
    down = {sum(not each.up for each in running.session.world.nodes.values()) for _ in running.go_on()}
    assert (max(down), running.result().sometimes) == (2, ((AT_THE_BUDGET, True),))
    assert chaotic().with_profile("swarm,unfair").drawn_for_seed(1).swarm_draw.budget == 0


@pytest.mark.parametrize(("used", "complaints"), [(1, 1), (2, 0)])
def test_a_sweep_is_vacuous_unless_one_run_in_ten_uses_the_budget(used: int, complaints: int) -> None:
    with open_store(None) as store:
        store.begin([chaotic()], "")
        store.add([SeedResult("", seed, "pass", missed=AT_THE_BUDGET if seed >= used else "") for seed in range(20)])
        assert len(store.end("complete").totals[0].never) == complaints


@pytest.mark.slow
def test_a_seed_that_is_like_another_keeps_most_of_its_draws() -> None:
    def alike(profile: str) -> int:
        scenario = chaotic().with_profile(profile)
        return sum(scenario.drawn_for_seed(seed).swarm_draw.kinds == kinds for seed in range(10, 30))

    kinds = chaotic().drawn_for_seed(7).swarm_draw.kinds
    assert alike("swarm") == 0
    assert 10 <= alike("swarm,like=7") < 20


def test_only_runs_that_reach_something_new_are_varied() -> None:
    corpus = Corpus("swarm")
    for seed in (1, 2):
        corpus.add("swarm", seed, [("rule", "cut")])
    assert {corpus.profile_for(seed) for seed in range(20)} == {"swarm", "swarm,like=1"}


@pytest.mark.parametrize("profile", ["swarm,fixed=node", "swarm,like=x", "swarm,", "uniform,fixed=aim"])
def test_a_wrong_option_of_a_profile_is_refused(profile: str) -> None:
    with pytest.raises(BadInput, match="profile"):
        chaotic().with_profile(profile)


def test_a_step_is_not_to_blame_when_the_fault_schedule_has_killed_its_client() -> None:
    result = run(
        replace(chaotic(steps="\n".join(["wait 300ms\nput a 1"] * 9)), swarm_draw=of("client-crash").swarm_draw)
    )
    assert "c1 is down" in [each.reason for each in result.not_done]
    assert result.verdict == "pass"


def test_a_step_is_not_to_blame_when_the_keepers_own_fault_schedule_has_killed_its_client() -> None:
    steps = "\n".join(f"wait 300ms\ncreate /n{each} 1" for each in range(12))
    chaos = 'profile = "uniform"\nonly = ["kill-client"]\nduration = "3s"'
    text = f'title = "t"\nsteps = """{steps}"""\n[cluster]\nservices = ["keeper"]\nclients = 1\n[chaos]\n{chaos}'
    result = run(read_scenario(text, "t", "t"))
    assert "c1 is down" in [each.reason for each in result.not_done]
    assert result.verdict == "pass"


def test_without_a_profile_a_swarm_draws_only_what_the_file_leaves_open() -> None:
    text = 'title = "t"\n[cluster]\nnodes = 4\n[chaos]\nduration = "30s"\nonly = ["cut", "lose"]'
    drawn = [read_scenario(text, "t", "t").drawn_for_seed(seed) for seed in range(9)]
    stated = {(len(each.spec.nodes), each.swarm_draw.duration, each.swarm_draw.kinds) for each in drawn}
    assert stated == {(4, 30 * SECOND, ("cut", "lose"))}
    assert len({each.swarm_draw.gap for each in drawn}) > 1


@pytest.mark.slow
@pytest.mark.parametrize(("profile", "is_drawn"), [("recovery", True), ("outages", False)])
def test_outages_do_not_outlast_the_tombstones_of_a_ring(profile: str, is_drawn: bool) -> None:
    scenario = load("ring-random-chaos").with_profile(profile)
    assert (
        any("ring.tombstone_grace=5s" in scenario.drawn_for_seed(seed).swarm_draw.settings for seed in range(20))
        == is_drawn
    )


@pytest.mark.slow
def test_raft_keeps_its_defence_against_removed_servers_while_its_members_change() -> None:
    scenario = chaotic()
    drawn = [scenario.drawn_for_seed(seed).swarm_draw for seed in range(60)]
    assert {"members" in each.kinds for each in drawn if "raft.pre_vote=false" in each.settings} == {False, True}
    assert {"members" in each.kinds for each in drawn if "raft.leader_stickiness=false" in each.settings} == {False}


@pytest.mark.parametrize(("fast_backup", "verdict"), [("false", "pass"), ("true", "fail")])
def test_raft_gets_time_for_each_entry_only_if_it_repairs_logs_entry_by_entry(fast_backup: str, verdict: str) -> None:
    text = f"""title = "t"
        steps = "kill n3\\nwait 2s\\nrestart n1 n2\\nwait 1s"
        cluster = {{ nodes = 3, raft.fast_backup = {fast_backup} }}
        workload = {{ get = 0, until = "2s" }}
        expect.settle = "10ms"
    """
    assert run(read_scenario(text, "t", "t")).verdict == verdict
