"""Scenario files: all built-in ones can be read, and every error in a file is reported with file and line."""

from __future__ import annotations

from pathlib import Path

import pytest

from playground.config.table_conversion import validate_spec
from playground.io.errors import BadInput
from playground.language import write_step
from playground.model.line import Line
from playground.model.spec import Spec
from playground.model.steps import At, Let, Wait
from playground.nemesis.profiles import Chaos
from playground.nemesis.subject import kinds_for
from playground.scripts.files.built_in import built_in_scenarios, source_of
from playground.scripts.files.scenario import Expectations, Scenario, load, read_scenario

SOURCE = '''
title = "A story"
story = """
Once upon a time.
"""
seed = 9
steps = """
let old = leader(raft)   # whoever it is

at 2s kill old
"""

[cluster]
nodes = 3
clients = 2

[cluster.raft]
pre_vote = false

[workload]
keys = 2
until = "3s"

[chaos]
duration = "10s"
without = ["members", "transfer"]

[expect]
settle = "7s"
'''

NEEDED = {
    "raft-leader-crash", "raft-split-vote", "raft-minority-leader", "raft-figure-7", "raft-figure-8",
    "raft-deposed-leader-read", "raft-prevote-returning-node", "raft-one-way-leader", "raft-membership-change",
    "raft-snapshot-laggard", "raft-power-loss", "raft-random-chaos",
}  # fmt: skip


def read(source: str) -> Scenario:
    return read_scenario(source, "story", "story.toml")


def told(source: str) -> str:
    with pytest.raises(BadInput) as caught:
        read(source)
    return str(caught.value)


# ---------------------------------------------------------------- built in


def test_the_scenarios_that_everybody_expects_are_there() -> None:
    assert set(built_in_scenarios()) >= NEEDED


@pytest.mark.slow
@pytest.mark.parametrize("name", built_in_scenarios())
def test_a_built_in_scenario_tells_a_story_and_does_something(name: str) -> None:
    scenario = load(name)
    assert scenario.name == name
    assert len(scenario.title) < 80
    assert len(scenario.story) > 100
    assert scenario.lines or scenario.chaos
    weak = scenario.expect.fails or scenario.expect.may_fail
    assert bool(scenario.expect.fails) <= bool(scenario.expect.because) <= bool(weak)
    validate_spec(scenario.spec, name)


def test_the_built_in_scenarios_are_well_printed() -> None:
    for name in built_in_scenarios():
        text = source_of(name)
        assert text.endswith("\n"), name
        assert max(len(line) for line in text.splitlines()) <= 120, name


def test_random_chaos_is_a_minute_of_everything() -> None:
    scenario = load("raft-random-chaos")
    chaos = scenario.chaos
    assert chaos is not None
    assert chaos.duration == 60_000_000
    assert chaos.kinds == kinds_for(scenario.spec)


def test_the_same_seed_draws_the_same_fault_schedule_for_a_scenario() -> None:
    scenario = load("raft-random-chaos")
    assert [*scenario.fault_schedule(1)] == [*scenario.fault_schedule(1)] != [*scenario.fault_schedule(2)]
    assert [*load("raft-leader-crash").fault_schedule(1)] == []


# ---------------------------------------------------------------- reading


def test_a_file_is_read_whole() -> None:
    scenario = read(SOURCE)
    assert (scenario.title, scenario.story, scenario.seed) == ("A story", "Once upon a time.", 9)
    assert scenario.spec.nodes == ("n1", "n2", "n3")
    assert scenario.spec.clients == ("c1", "c2")
    assert scenario.spec.services[0].settings.pre_vote is False
    assert scenario.spec.workload is not None
    assert scenario.expect == Expectations(settle=7_000_000)
    usual = Chaos()
    assert scenario.chaos == Chaos(
        usual.start,
        10_000_000,
        usual.gap,
        usual.longest,
        tuple(each for each in kinds_for(scenario.spec) if each not in ("members", "transfer")),
        fixed=("nodes", "clients", "workload", "duration"),
    )


def test_steps_know_their_lines_in_the_file() -> None:
    lines = SOURCE.splitlines()
    found = read(SOURCE).lines
    assert [lines[each.number - 1].split("#")[0].strip() for each in found] == [write_step(each.step) for each in found]
    assert [type(each.step) for each in found] == [Let, At]


def test_a_title_is_enough() -> None:
    scenario = read('title = "nothing happens"')
    assert scenario == Scenario("story", "story.toml", "nothing happens", "", 1, Spec(), (), None, Expectations())


def test_a_preset_puts_a_log_on_a_disk() -> None:
    first = load("raft-figure-7").spec.presets[0]
    assert (first.node, first.current_term, first.terms) == ("n1", 7, (1, 1, 1, 4, 4, 5, 5, 6, 6, 6))


def test_a_file_of_ones_own_is_found_by_its_path(tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text('title = "mine"\nsteps = "at 1s kill n1"\n', encoding="utf-8")
    scenario = load(str(path))
    assert (scenario.name, scenario.where) == ("mine", str(path))
    assert [(each.number, type(each.step)) for each in scenario.lines] == [(2, At)]


# ---------------------------------------------------------------- mistakes


def test_an_unknown_scenario_is_reported_with_the_nearest() -> None:
    with pytest.raises(
        BadInput, match='no such scenario or file "raft-leader-crush"; did you mean "raft-leader-crash"'
    ):
        load("raft-leader-crush")


@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        ("kill old", "kil old", 'story.toml, line 10, column 7: unknown command "kil"; did you mean "kill"?'),
        ("kill old", "kill odl", 'story.toml, line 10, column 12: unknown node "odl"; did you mean "old"?'),
        ("kill old", "kill n4", 'story.toml, line 10, column 12: unknown node "n4"; did you mean "n3"?'),
        ("leader(raft) ", "leader(paft) ", 'line 8, column 18: unknown service "paft"; did you mean "raft"?'),
        ("pre_vote", "prevote", 'story.toml, line 18: unknown setting "cluster.raft.prevote"; did you mean'),
        ("title", "titel", 'story.toml, line 2: unknown setting "titel"; did you mean "title"?'),
        ("title", "name", 'story.toml: "title" is missing; expected a quoted string'),
        ("seed", "sead", 'story.toml, line 6: unknown setting "sead"; did you mean "seed"?'),
        ('"members"', '"membres"', 'line 26: invalid value "membres" in "without"; did you mean "members"?'),
        ('settle = "7s"', 'settle = "7"', 'line 29: "settle": invalid duration "7"'),
        ("at 2s kill old", "expect up(n9)", 'line 10, column 8: unknown node "n9"; did you mean "n3"?'),
        ("at 2s kill old", "expect leader(paxos)", 'column 8: unknown service "paxos"; valid services: raft'),
        ("at 2s kill old", "expect term(odl) > 1", 'column 8: unknown service or node "odl"; did you mean "old"?'),
        (
            "at 2s",
            "at 2x",
            'line 10, column 4: invalid number or unit "2x"; expected a value such as 3, 1.5s, 200ms, 20% or',
        ),
        ("kill old", 'put "x 1', "line 10, column 11: the closing quotation mark is missing"),
        ('until = "3s"', "until = 3", 'line 22: "until" must be a duration such as "150ms", not 3'),
        ("keys = 2", 'keys = "two"', "line 21: \"keys\" must be an integer, not 'two'"),
        (
            'settle = "7s"',
            'fails = ["linearizable"]',
            "line 29: a scenario that expects a check to fail must give the reason",
        ),
        ("[expect]", "[expct]", 'story.toml, line 28: unknown setting "expct"; did you mean "expect"?'),
        ("nodes = 3", "nodes = = 3", "story.toml is not valid TOML: "),
    ],
)
def test_a_mistake_is_reported_with_its_line_and_what_may_have_been_meant(old: str, new: str, sentence: str) -> None:
    assert old in SOURCE
    assert sentence in told(SOURCE.replace(old, new, 1))


def test_a_fault_schedule_of_nothing_is_a_mistake() -> None:
    assert "all fault types are excluded" in told(
        'title = "calm"\n[chaos]\nonly = ["kill"]\nwithout = ["kill"]\n',
    )


def test_a_file_that_is_no_text_is_reported(tmp_path: Path) -> None:
    path = tmp_path / "picture.toml"
    path.write_bytes(b"\xff\xfe\x00")
    with pytest.raises(BadInput, match="cannot be read"):
        load(str(path))


def test_a_step_on_one_line_has_the_line_of_its_key() -> None:
    assert read('title = "short"\nsteps = "wait 1s"').lines == (Line(2, Wait(1_000_000)),)


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("[cluster]\nnodes = []", 'line 3: "nodes" must be between 1 and 50, not 0'),
        (f"[cluster]\nnodes = {[f'a{number}' for number in range(51)]}", '"nodes" must be between 1 and 50, not 51'),
        ('[cluster]\nnodes = ["all"]', 'line 3: "nodes": "all" is a reserved word of the command language'),
        ("[cluster.preset.n1]\nterms = 5", 'line 3: "terms" must be a non-decreasing list'),
        (f"[cluster.preset.n1]\nterms = [{2**70}]", 'line 3: "terms" must be a non-decreasing list'),
        ("[cluster.preset.n1]\nterms = [2, 1]", "non-decreasing list of positive integers"),
        (f"seed = {2**64}", 'line 2: "seed" must be at most 9223372036854775807'),
        (f"seed = {'9' * 5_000}", "t.toml is not valid TOML"),
        (f"seed = {'[' * 5_000}", "its tables or lists are nested too deeply"),
        (f"{'a.' * 400}a = 1", "line 2: a key can have at most 50 parts"),
        ("[workload]\nkeys = 50000000", 'line 3: "keys" must be at most 100000, not 50000000'),
        ("[workload]\nskew = nan", 'line 3: "skew" must be'),
        ("[workload]\nproduce = 1", 'line 3: a raft workload has no "produce"'),
        ('[chaos]\ngap = "0s"', 'line 3: "gap" must be at least 1ms, not 0s'),
        ('[expect]\nsettle = "1000000000min"', 'line 3: "settle": 1000000000min is out of range'),
        ('steps = "every 0s for 1s kill n1"', "line 2, column 1: the interval 0us is too short; the minimum is 1ms"),
        ('steps = "skew n1 +99999999999min"', "line 2, column 9: +99999999999min is out of range"),
        (f'steps = "put x {2**64}"', "line 2, column 7: 18446744073709551616 is out of range; valid range:"),
        ('steps = "put x 1e999"', "line 2, column 7: 1e999 is too large for a number"),
        (f"steps = 'put x {'y' * 70_000}'", "line 2: the line is too long (70006 characters; the limit is 65536)"),
        (f'steps = "expect {"not " * 200}1 == 1"', "line 2, column 1: the expression is nested too deeply"),
        ('steps = "let n1 = n2"', 'line 2, column 5: "n1" is already in use; choose another name'),
        ('steps = "let raft = n2"', 'column 5: "raft" is already in use'),
        ('steps = "remove node n1"', 'line 2, column 1: raft has no command "remove node"'),
        ('steps = "every 1s for 9s kill n1 then topic create a"', 'column 30: raft has no command "topic create"'),
        ('steps = "kill owner(x)"', "line 2, column 6: owner() requires a ring service"),
        ('steps = "kill follwer(raft)"', 'line 2, column 6: unknown role "follwer"; did you mean "follower"?'),
    ],
)
def test_what_no_cluster_can_be_or_do_is_refused_with_its_place(text: str, sentence: str) -> None:
    with pytest.raises(BadInput) as caught:
        read_scenario(f'title = "T"\n{text}\n', "t", "t.toml")
    assert str(caught.value).startswith("t.toml")
    assert sentence in str(caught.value)


# ---------------------------------------------------------------- rings


def ring(steps: str, rest: str = "") -> Scenario:
    text = f'title = "T"\nsteps = """\n{steps}\n"""\n[cluster]\nservices = ["ring"]\n{rest}'
    return read_scenario(text, "t", "t.toml")


def test_a_node_that_is_added_is_known_to_the_lines_behind_it() -> None:
    assert len(ring("add node n6\nkill n6\nexpect member(n6)").lines) == 3
    with pytest.raises(BadInput, match='line 3, column 6: unknown node "n6"; did you mean'):
        ring("kill n6\nadd node n6")


def test_a_fault_schedule_is_made_of_what_the_cluster_can_suffer() -> None:
    chaos = ring("", "[chaos]").chaos
    assert chaos is not None
    assert "add-node" in chaos.kinds
    assert "kill-leader" not in chaos.kinds
    with pytest.raises(BadInput, match='invalid value "kill-leader" in "only"; did you mean "kill"'):
        ring("", '[chaos]\nonly = ["kill-leader"]')


def test_a_fault_schedule_is_made_of_everything_unless_the_file_says_otherwise() -> None:
    scenario = read_scenario('title = "T"\n[chaos]', "t", "t.toml")
    assert scenario.chaos == Chaos(kinds=kinds_for(scenario.spec))
    assert "add-node" not in scenario.chaos.kinds
