"""Shrinking, and the named draws that free a run from its seed."""

from __future__ import annotations

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from nodes.draws import Draw, Occasion
from nodes.observation import Observation, Turn
from playground.cli.handlers.shrink import ShrinkResult, museum_lines, shrinker_of
from playground.cli.main import _main
from playground.debug.travel.sharing import played
from playground.debug.violations import fatal_moment
from playground.io.errors import BadInput
from playground.runs.scenario import Scenario, load, read_scenario
from playground.search.shrinking import edits
from playground.search.shrinking.shrinker import Shrinker
from playground.session import recording
from playground.session.language.draws import read_draw, write_draw
from playground.session.recording import Intervention, Recording
from playground.session.session import Session, play_again
from playground.session.spec import Spec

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


@given(st.text(min_size=1), st.integers(1, 10**6), st.integers(-(10**9), 10**9), st.sampled_from(["a", "b"]))
def test_a_draw_is_read_as_it_was_written(name: str, number: int, time: int, service: str) -> None:
    draw = Draw("delay", Occasion(service, "n1", "n2", name, number), time)
    assert read_draw(write_draw(draw, "ab"), "ab") == draw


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
        ('cluster.draws = ["drop n1 -> n9 A #1"]', 'no node "n9"'),
        ('cluster.draws = ["ring: drop n1->n2 A #1"]', 'no service "ring"'),
        ('workload.only = ["c1.1 lock k1"]', "the mix of c1 has no lock"),
        ('workload.only = ["c2.1 put k1"]', "operations of busy clients"),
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


def test_only_what_the_failure_needs_is_left(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    large, file = tmp_path / "large.toml", str(tmp_path / "small.toml")
    large.write_text(f'title = "t"\n{SPLIT}')
    assert _main(["shrink", str(large), "--check", "linearizable", "--limit", "3600", "--to", file]) == 0
    assert "under 20 of 20 others" in capsys.readouterr().err
    small = load(file)
    assert (small.spec.nodes, small.spec.workload, small.spec.quiet) == (("n1", "n2"), None, True)
    assert "heartbeat_interval" not in Path(file).read_text()
    run, check = fatal_moment(replace(small, seed=12345), "linearizable")
    assert run.until == check.violations[0].at
    assert len(played(small).story.interventions) == 3


def test_the_luck_that_a_failure_needs_is_named() -> None:
    """The backup takes over only if a heartbeat is very late, and at the mean latency none is."""
    steps = "steps = '''at 500ms cas x null 1 on c1\nat 1s cas x null 2 on c2'''\n"
    cluster = SPLIT[SPLIT.index("[cluster]") : SPLIT.index("[workload]")].replace("nodes = 3", "nodes = 2")
    shrinker = shrinker_of(scenario(f'seed = 17\n{steps}{cluster}network.latency = "exponential 100ms"'))
    list(shrinker.attempts())
    draws = [write_draw(each, "p") for each in shrinker.best.spec.draws]
    assert (len(draws), draws[2]) == (8, "delay n1->n2 StateUpdate #3 by 238.165ms")
    assert all(map(shrinker.fails_under, range(5)))


def test_the_result_of_a_planted_bug_fails_only_with_it(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file, plant = str(tmp_path / "small.toml"), ["--plant", "vote-not-saved"]
    assert _main(["shrink", "raft-leader-crash", "--to", file, *plant]) == 0
    assert (_main(["run", file]), _main(["run", file, *plant])) == (0, 1)
    assert "small.toml --plant vote-not-saved --seed" in capsys.readouterr().out


def test_a_sound_run_cannot_be_shrunk() -> None:
    with pytest.raises(BadInput, match="nothing to shrink"):
        Shrinker(Recording(Spec(), 1, (), 0), 5_000_000)


def test_the_median_leaves_out_bugs_without_a_failure() -> None:
    results = [ShrinkResult(1, 900, 4, 0, [True] * 20, 10), None, ShrinkResult(2, 800, 8, 1, [True] * 19, 30)]
    assert list(museum_lines("abc", iter(results)))[-2:] == [
        "median of 2 bugs: 6 commands and operations, 20 CPU seconds",
        "1 of 2 fail under all 20 other seeds",
    ]
