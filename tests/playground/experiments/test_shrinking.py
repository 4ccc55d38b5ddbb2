"""Shrinking, and the named draws that free a run from its seed."""

from __future__ import annotations

import pickle
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from nodes.draws import Draw, Occasion
from nodes.observation import Observation, Turn
from playground.cli.handlers.shrink import ShrinkResult, museum_lines, shrinker_of
from playground.cli.main import _main
from playground.cluster import recording
from playground.cluster.recording import Intervention, Recording
from playground.cluster.session import Session, play_again
from playground.debugger.violations import fatal_moment
from playground.experiments.shrinking import edits
from playground.experiments.shrinking.attempt import play
from playground.experiments.shrinking.best import SmallestFailure
from playground.experiments.shrinking.shrinker import Shrinker
from playground.io.errors import BadInput
from playground.language.draws import read_draw, write_draw
from playground.model.spec import Spec
from playground.runner.run import played
from playground.scripts.files.scenario import Expectations, Scenario, load, read_scenario

SPLIT = """
steps = '''
at 100ms skew n2 +1s
at 200ms disk n3 slow 2ms
at 300ms isolate n1
at 400ms duplicate n2 -> n3 50%
wait 700ms
'''
[cluster]
nodes = 3
clients = 2
services = ["primary_backup"]
primary_backup = {heartbeat_interval = "40ms", client = {c1.stick_to = "n1", c2.stick_to = "n2"}}
[workload]
keys = 1
"""


def scenario(text: str) -> Scenario:
    return read_scenario(f'title = "t"\n{text}', "t", "t.toml")


def turns(run: Recording, drawn: list[Draw] | None = None) -> list[Turn]:
    seen: list[Observation] = []
    play_again(Session(run.spec, run.seed, (seen.append,), drawn=drawn), run)
    return [each for each in seen if isinstance(each, Turn)]


# ---------------------------------------------------------------- draws


@pytest.mark.slow
@given(st.text(min_size=1), st.integers(1, 10**6), st.integers(-(10**9), 10**9), st.sampled_from(["a", "b"]))
def test_a_draw_is_read_as_it_was_written(name: str, number: int, time: int, service: str) -> None:
    draw = Draw("delay", Occasion(service, "n1", "n2", name, number), time)
    assert read_draw(write_draw(draw, "ab"), "ab") == draw


@pytest.mark.slow
def test_with_all_its_draws_named_a_run_has_the_same_turns_under_any_seed() -> None:
    faults = ("lose n1 -- n2 30%", "duplicate n3 -- * 50%", "reorder n2 -- * 50% within 9ms", "disk n1 n2 n3 lie")
    commands = [*(Intervention(0, each) for each in faults), *[Intervention(500_000, "put x 1")] * 3]
    commands += [Intervention(800_000, "power-loss n1 n2 n3"), Intervention(810_000, "restart n1 n2 n3")]
    run, drawn = Recording(Spec(("n1", "n2", "n3")), 1, tuple(commands), 1_200_000), list[Draw]()
    assert turns(run, drawn) == turns(run)
    assert {each.verb for each in drawn} == {"delay", "drop", "double", "fire", "keep", "tear"}
    quiet = recording.load(recording.save(edits.quietened(run, drawn)), "the file")
    assert turns(replace(quiet, seed=99)) == turns(run) != turns(replace(run, seed=99))


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('cluster.draws = ["dorp n1->n2 A #1"]', 'did you mean "drop"'),
        ('cluster.draws = ["delay n1->n2 A #0 by 1ms"]', "the form delay NODE->TARGET NAME #NUMBER by TIME"),
        ('cluster.draws = ["drop n1 -> n9 A #1"]', 'unknown node "n9"'),
        ('cluster.draws = ["ring: drop n1->n2 A #1"]', 'unknown service "ring"'),
        ('workload.only = ["c1.1 lock k1"]', "the mix of c1 has no lock"),
        ('workload.only = ["c2.1 put k1"]', "must list workload operations"),
    ],
)
def test_what_cannot_happen_is_refused(text: str, sentence: str) -> None:
    with pytest.raises(BadInput, match=sentence):
        scenario(text)


def test_a_workload_skips_all_but_the_listed_operations() -> None:
    run = played(scenario('steps = "wait 1s"\ncluster.nodes = 1\nworkload.only = ["c1.3 put k7", "c1.5 get k7"]'))
    assert [(each.f, each.key) for each in run.operations][:-1] == [("put", "k7"), ("get", "k7")]


# ---------------------------------------------------------------- shrinking


@pytest.mark.parametrize(
    ("command", "rest"),
    [
        ("kill n1 n2", "kill n2"),
        ("kill n1", ""),
        ("partition n1 | n2 | n3", "partition n2 | n3"),
        ("partition n1 | n2 n3", ""),
        ("when n2 saves log cut n2 -> n1 n3", "when n2 saves log cut n2 -> n3"),
    ],
)
def test_a_node_leaves_the_commands_that_can_do_without_it(command: str, rest: str) -> None:
    assert edits.renamed(command, {"n1": ""}) == rest


@pytest.mark.slow
def test_only_what_the_failure_needs_is_left(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    large, file = tmp_path / "large.toml", str(tmp_path / "small.toml")
    large.write_text(f'title = "t"\n{SPLIT}')
    assert _main(["shrink", str(large), "--check", "linearizable", "--time", "1h", "--to", file]) == 0
    assert "20 of 20 other seeds" in capsys.readouterr().err
    small = load(file)
    assert (small.spec.nodes, small.spec.workload, small.spec.quiet) == (("n1", "n2"), None, True)
    assert "heartbeat_interval" not in Path(file).read_text()
    run, check = fatal_moment(replace(small, seed=12345), "linearizable")
    assert run.until == check.violations[0].at
    assert len(played(small).recording_before_settling.interventions) == 3


@pytest.mark.slow
def test_the_luck_that_a_failure_needs_is_named() -> None:
    """The backup takes over only if a heartbeat is very late, and at the mean latency none is."""
    steps = "steps = '''at 500ms cas x null 1 on c1\nat 1s cas x null 2 on c2'''\n"
    cluster = SPLIT[SPLIT.index("[cluster]") : SPLIT.index("[workload]")].replace("nodes = 3", "nodes = 2")
    shrinker = shrinker_of(scenario(f'seed = 17\n{steps}{cluster}network.latency = "exponential 100ms"'))
    list(shrinker.attempts())
    draws = [write_draw(each, "p") for each in shrinker.best.spec.draws]
    assert (len(draws), draws[2]) == (9, "delay n1->n2 StateUpdate #3 by 238.165ms")
    assert all(map(shrinker.fails_under, range(5)))


@pytest.mark.slow
def test_the_result_of_a_planted_bug_fails_only_with_it(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file, plant = str(tmp_path / "small.toml"), ["--plant", "vote-not-saved"]
    assert _main(["shrink", "raft-leader-crash", "--to", file, *plant]) == 0
    assert (_main(["run", file]), _main(["run", file, *plant])) == (0, 1)
    assert "small.toml --plant vote-not-saved --seed" in capsys.readouterr().out


STALE_AND_BROKEN = """
steps = '''
at 100ms put x old on c1
at 150ms get x on c2
at 200ms partition n3 n5 c2 | c1 n1 n2 n4
at 2.2s put x new on c1
at 3.2s get x on c2
at 3.5s heal
at 3.6s put y 1 on c1
at 3.7s delete y on c1
at 3.8s get y on c1
wait 100ms
'''
cluster = {services = ["ring"], clients = 2}
expect = {may_fail = ["fresh-reads"], because = "Quorums are sloppy."}
"""


@pytest.mark.slow
def test_a_check_that_may_fail_is_not_shrunk_unless_it_is_named():
    sloppy = scenario(STALE_AND_BROKEN)
    with pytest.raises(BadInput, match="add --check fresh-reads"):
        shrinker_of(sloppy)
    shrinker = shrinker_of(sloppy, "fresh-reads")
    assert (shrinker.violation.name, shrinker.may_fail) == ("fresh-reads", ())


@pytest.mark.slow
def test_the_file_keeps_the_expectations_and_fails_only_before_the_fix(tmp_path, capsys):
    large, file = tmp_path / "large.toml", str(tmp_path / "small.toml")
    large.write_text(f'title = "t"\n{STALE_AND_BROKEN}')
    assert _main(["run", str(large), "--plant", "context-ignored"]) == 1
    report = capsys.readouterr().out
    assert "fresh-reads: this check failed, which the scenario allows" in report
    assert _main(["shrink", report.splitlines()[-1], "--time", "1h", "--to", file]) == 0
    small = load(file)
    assert (small.expect.may_fail, small.expect.because) == (("fresh-reads", "steps"), "Quorums are sloppy.")
    assert small.title == "A shrunk run that fails the check no-resurrection"
    assert (_main(["run", file, "--plant", "context-ignored"]), _main(["run", file])) == (1, 0)


@pytest.mark.slow
def test_a_run_that_also_fails_without_the_bug_is_given_up():
    def run(*commands):
        spec = scenario(SPLIT.partition("[workload]")[0]).spec
        return Recording(
            spec, 1, tuple(Intervention(300_000 * place, each) for place, each in enumerate(commands, 1)), 1_500_000
        )

    lost = ("cut n1 -- n2 n3", "put x 1 on c1", "get x on c2")
    seen = []

    def pretend(trial):
        """Only the shortest of the runs fails without the bug."""
        seen.append(trial.bug)
        is_broken = trial.bug or len(trial.run.interventions) == len(lost)
        return play(trial._replace(bug=None, run=trial.run if is_broken else run()))

    best = SmallestFailure(run(*lost, "skew n2 +1s", "skew n3 +1s"), Expectations(), "linearizable", "a-bug", pretend)
    assert best.offer(run(*lost, "skew n2 +1s"))
    assert best.offer(run(*lost))
    assert seen.count(None) == 1
    assert not best.confirm()
    assert len(best.attempt.run.interventions) == 4


@pytest.mark.slow
def test_time_and_operations_go_first_and_attempts_can_be_played_elsewhere():
    def elsewhere(trial):
        return pickle.loads(pickle.dumps(play(pickle.loads(pickle.dumps(trial)))))

    long = scenario(SPLIT.replace("wait 700ms", "wait 4s").replace("keys = 1", "keys = 3\nrate = 40"))
    shrinker = shrinker_of(long, "linearizable", play=elsewhere)
    before, gains = shrinker.size, []
    for gain in shrinker.attempts():
        if "faults" in gain:
            break
        if gain:
            gains.append(gain)
    assert gains[:3] == ["ended the run earlier", "scripted the workload", "removed requests"]
    assert shrinker.best.until < 1_500_000
    assert shrinker.size < before / 10


def test_listed_operations_move_with_the_time_that_is_cut_out():
    spec = scenario('workload = {rate = 10, start = "1s", only = ["c1.2 put k1", "c1.30 get k1"]}').spec
    shorter = edits.without_time(Recording(spec, 1, (), 5_000_000), 1_500_000, 3_500_000)
    assert (shorter.spec.workload.only, shorter.until) == (("c1.2 put k1", "c1.10 get k1"), 3_000_000)


def test_one_key_takes_the_place_of_all_keys_of_a_workload():
    texts = ('put k3 "c1.1"', 'append ak12 "c1.2 "', "get /k4", "get link2")
    run = edits.with_one_key(Recording(Spec(), 1, tuple(Intervention(0, each) for each in texts), 0), range(4), "k8")
    assert [each.text for each in run.interventions] == ['put k8 "c1.1"', 'append ak8 "c1.2 "', "get /k8", "get link2"]


def test_only_large_counts_are_lowered():
    spec = scenario('cluster.raft = {snapshot_after = 100, max_batch = 4, snapshot_chunk = "256B"}').spec
    lower = edits.with_lower_counts(Recording(spec, 1, (), 0)).spec.services[0].settings
    assert (lower.snapshot_after, lower.max_batch, lower.snapshot_chunk) == (10, 4, 256)


def test_a_sound_run_cannot_be_shrunk() -> None:
    with pytest.raises(BadInput, match="nothing to shrink"):
        Shrinker(Recording(Spec(), 1, (), 0), 5_000_000)


def test_the_median_leaves_out_bugs_without_a_failure() -> None:
    results = [ShrinkResult(1, 900, 4, 0, [True] * 20, 10), None, ShrinkResult(2, 800, 8, 1, [True] * 19, 30)]
    assert list(museum_lines("abc", iter(results)))[-3:] == [
        "2 of 2 end at 10 commands and operations or fewer",
        "median of 2 bugs: 6 commands and operations, 20 CPU seconds",
        "1 of 2 fail under all 20 other seeds",
    ]
