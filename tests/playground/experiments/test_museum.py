"""The planted bugs: each fits the code as it is, exists only while it is planted, and can be caught."""

from __future__ import annotations

import json
import re
from functools import cache
from importlib import import_module
from pathlib import Path
from runpy import run_path

import msgspec
import pytest

from algorithms.machine import Rule
from algorithms.raft import rules
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration
from algorithms.raft.settings import RaftSettings
from playground.cli.main import _main
from playground.experiments.hunt import EXCEPTION, HuntResult, Method, ablated, hunt, refuse_bad
from playground.experiments.kill_matrix import heat_lines
from playground.runner.expectations import check_names
from playground.scripts.files.scenario import load
from playground.system_api.planted_bugs.catalogue import all_planted_bugs, chosen, planted_bug
from playground.system_api.planted_bugs.mutation import Mutation, diff, edited, function_of, planted, source_of

BUGS = all_planted_bugs()
PACKAGES = Path(__file__).parents[3]


# ---------------------------------------------------------------- every bug


@cache
def checks_of(scenario: str) -> tuple[str, ...]:
    """Without the services that a report names where several have a check of one name."""
    return tuple(name.rpartition(":")[2] for name in check_names(load(scenario).spec))


@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_changes_one_place_of_the_code_as_it_is(name: str) -> None:
    bug = BUGS[name].mutation
    function = function_of(bug)
    usual = function.__code__
    assert source_of(bug).text.count(bug.old) == 1, f"{bug.target} has changed, and {name} with it"
    with planted(bug):
        assert function.__code__ != usual
        assert function.__code__.co_freevars == usual.co_freevars
    assert function.__code__ is usual


@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_violates_a_rule_of_its_system(name: str) -> None:
    """Or one that the system shares with others."""
    module = function_of(BUGS[name].mutation).__module__.split(".")[1]
    known = [*vars(import_module(f"algorithms.{BUGS[name].system}.rules")).values()]
    if module != BUGS[name].system:
        known += vars(import_module(f"algorithms.{module}.rules")).values()
    assert BUGS[name].mutation.rule in [each for each in known if isinstance(each, Rule)]


@pytest.mark.parametrize("name", BUGS)
def test_the_checks_that_should_notice_fail_under_random_faults(name: str) -> None:
    known = (*checks_of(BUGS[name].chaos_scenario), EXCEPTION)
    assert [check for check in BUGS[name].mutation.checks if check not in known] == []


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name, each in BUGS.items() if each.mutation.scenario])
def test_a_scenario_that_is_made_for_a_bug_shows_it(name: str) -> None:
    bug = BUGS[name].mutation
    found = hunt(planted_bug(name), Method(range(1, 2), bug.scenario))
    assert found.result == "caught", found
    noticed = {check.rpartition(":")[2] for check in found.checks}
    assert noticed & set(bug.checks), found


def test_every_system_has_a_bug_with_a_scenario_of_its_own() -> None:
    systems = {each.system for each in BUGS.values()}
    assert {each.system for each in BUGS.values() if each.mutation.scenario} == systems


# ---------------------------------------------------------------- planting

TERM_SEVEN = Mutation(
    name="term-seven",
    forgets="A server begins in term 7.",
    breaks="Nothing.",
    source="",
    rule=rules.BOOT,
    target="algorithms.raft.state:State.__init__",
    old="self.current_term = 0",
    new="self.current_term = 7",
    checks=(),
)


def first_term() -> int:
    return RaftMachine("n1", Configuration(("n1",)), RaftSettings()).state.current_term


def test_a_method_that_calls_its_superclass_can_have_a_bug() -> None:
    with planted(TERM_SEVEN):
        assert first_term() == 7
    assert first_term() == 0


def test_a_bug_is_gone_after_an_exception() -> None:
    with pytest.raises(ValueError, match="on purpose"), planted(TERM_SEVEN):
        raise ValueError("on purpose")
    assert first_term() == 0


def test_a_piece_of_source_that_occurs_twice_is_refused() -> None:
    with pytest.raises(AssertionError, match="2 times"):
        edited(msgspec.structs.replace(TERM_SEVEN, old="state_machine"))


def test_the_diff_names_file_line_and_function() -> None:
    lines = diff(TERM_SEVEN).splitlines()
    assert lines[:2] == ["--- a/algorithms/raft/state.py", "+++ b/algorithms/raft/state.py"]
    assert lines[2].endswith(" @@ State.__init__")
    assert "-        self.current_term = 0" in lines
    assert "+        self.current_term = 7" in lines


@pytest.mark.slow
def test_only_commands_plant_bugs() -> None:
    product = [path for top in ("algorithms", "nodes", "playground", "tui") for path in (PACKAGES / top).rglob("*.py")]
    planting = [path.relative_to(PACKAGES) for path in product if "planted(" in path.read_text(encoding="utf-8")]
    allowed = ("playground/system_api/planted_bugs/", "playground/experiments/hunt.py", "playground/cli/")
    assert [path for path in planting if not path.as_posix().startswith(allowed)] == []


# ---------------------------------------------------------------- hunting

QUIET = "raft-leader-crash"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "result"),
    [
        ("joint-phase-skipped", "never reached"),
        ("old-term-committed", "no effect"),
        ("accepted-epoch-ignored", "equivalent"),
    ],
)
def test_a_hunt_says_why_nothing_came_of_it(name: str, result: str) -> None:
    assert hunt(planted_bug(name), Method(range(1, 2), QUIET)).result == result


def test_the_probe_is_inside_the_condition_around_the_change() -> None:
    change = {"target": "algorithms.raft.log:Log.compact", "old": "return", "new": "return None"}
    log = RaftMachine("n1", Configuration(("n1",)), RaftSettings()).state.log
    with planted(msgspec.structs.replace(TERM_SEVEN, **change)) as probe:
        log.compact(1)
        assert not probe.reached
        log.compact(1)
        assert probe.reached


@pytest.mark.slow
def test_an_ignored_check_catches_nothing() -> None:
    found = hunt(planted_bug("vote-not-saved"), Method(range(1, 2), QUIET, ignored=("elected-by-majority",)))
    assert (found.checks, found.method) == (("lemmas",), "without elected-by-majority")


def test_every_ablation_is_a_valid_method_with_a_column_of_its_own() -> None:
    methods = ablated(Method(range(1, 2), profile="swarm"))
    refuse_bad(["vote-not-saved"], methods)
    assert len({each.name for each in methods}) == len(methods)
    hunts = [
        HuntResult("bug", "raft", QUIET, "caught", 2, 4.0, method="a"),
        HuntResult("bug", "raft", QUIET, "no effect", 9, 1.0, method="b"),
    ]
    assert heat_lines(hunts) == ["     a                b", "bug  ▓▓ run 2, 4.0 s     no effect in 9"]


@pytest.mark.slow
def test_every_change_that_is_drawn_by_machine_compiles() -> None:
    drawn = run_path(str(PACKAGES / "tests/tools/mutants.py"))["mutations_of"](
        PACKAGES / "algorithms/ring/agreement.py"
    )
    operators = set()
    for each in drawn:
        with planted(each):
            operators.add(each.forgets)
    assert operators >= {"comparison", "quorum", "save", "guard"}


def test_a_bug_that_harms_nobody_goes_unnoticed() -> None:
    harmless = planted_bug("read-without-asking")._replace(mutation=TERM_SEVEN)
    assert hunt(harmless, Method(range(1, 2), QUIET)).result == "unnoticed"


def test_names_are_of_bugs_or_of_systems() -> None:
    assert chosen(()) == tuple(BUGS)
    assert chosen(("vote-not-saved",)) == ("vote-not-saved",)
    assert chosen(("raft",)) == tuple(name for name, each in BUGS.items() if each.system == "raft")


# ---------------------------------------------------------------- the command


def test_the_museum_lists_its_bugs_by_system(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["museum"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0] == "raft"
    assert [line.split()[0] for line in lines if line.startswith("  ")] == list(BUGS)


def test_a_bug_is_explained_with_its_diff(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["museum", "show", "old-term-committed"]) == 0
    out = capsys.readouterr().out
    assert "raft-figure-8" in out
    assert "+    return True\n" in out


def test_an_unknown_bug_gets_the_nearest(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["museum", "show", "vote-not-safed"]) == 2
    assert capsys.readouterr().err == (
        'playground: unknown planted bug "vote-not-safed"; did you mean "vote-not-saved"?\n'
    )
    assert _main(["museum", "rum"]) == 2
    assert 'did you mean "run"?' in capsys.readouterr().err


@pytest.mark.slow
def test_the_kill_matrix_can_be_kept(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "matrix.json"
    asked = [
        "museum",
        "run",
        "joint-phase-skipped",
        "old-term-committed",
        "--scenario",
        "raft-figure-8",
        "--seeds",
        "1",
    ]
    assert _main([*asked, "--jobs", "1", "--json", str(path)]) == 1
    first, second, last = capsys.readouterr().out.splitlines()
    assert first.startswith("✗ joint-phase-skipped  not caught in 1 seed: it was never reached")
    assert second.startswith("✓ old-term-committed   caught by leader-completeness and ")
    assert last.startswith("1 of 2 bugs caught")
    rows = [msgspec.convert(row, HuntResult) for row in map(typed, json.loads(path.read_bytes())["museum"])]
    assert [row.result for row in rows] == ["never reached", "caught"]


def typed(row: dict[str, object]) -> dict[str, object]:
    return {"type": "Hunted", **row}


def test_the_guide_counts_the_sources_of_the_bugs_truly() -> None:
    sources = [each.mutation.source for each in all_planted_bugs().values()]
    tracked = r"(?!compare)(\S+ #\d|[A-Z]+-\d|aphyr|Cassandra,)"
    real, related, own = (
        sum(bool(re.match(start, each)) for each in sources) for start in (tracked, "compare", "this playground")
    )
    page = Path(__file__).parents[3] / "docs/contributing/architecture.md"
    guide = " ".join(page.read_text(encoding="utf-8").split())
    papers = len(sources) - real - related - own
    counts = (f"{len(sources)} bugs", f"{real} cite a real", f"{papers} cite a paper", f"{related} cite only")
    assert [each for each in counts if each not in guide] == []
