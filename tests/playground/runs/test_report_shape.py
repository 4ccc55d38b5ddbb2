"""A report leads with the answer: short if the run passes, and with the next command if it fails."""

import shlex

import pytest
from msgspec.structs import replace
from rich.console import Console

from playground.checks.verdict import CheckResult, Finding
from playground.cli.main import _main
from playground.runs.report import print_report
from playground.runs.result import expected
from playground.runs.summary import brief_lines, check_lines, next_command
from playground.runs.titles import source_of
from playground.session.recording import Intervention

LOST = Finding("v1 is lost", 1_500_000, ("n1",), "n2 took over")
FAILED = CheckResult("x", "fail", f"{LOST} (3 in total)", (LOST,))


def lines(result, verbose=False) -> list[str]:
    console = Console(width=80, force_terminal=False)
    with console.capture() as capture:
        print_report(result, 0.5, console, verbose)
    return capture.get().splitlines()


@pytest.mark.parametrize("system", ["raft", "paxos", "broker", "keeper"])
def test_a_passing_run_takes_ten_lines_at_most_and_names_its_faults(story, system: str) -> None:
    report = lines(story(f"{system}-leader-crash"))
    assert len(report) <= 10
    assert report[1].startswith("  All ")
    assert any(line.startswith("  faults: ") and "kill n" in line for line in report)
    assert [line.split()[0] for line in report[-2:]] == ["digest", "repeat:"]


@pytest.mark.parametrize(
    ("command", "said"),
    [
        ("cut n1 -- n2 n3", "cut n1 off from n2 and n3"),
        ("cut n1 n2 -> n3", "cut traffic from n1 and n2 to n3"),
        ("cut n1 -> n2 of AppendEntries", "cut n1 -> n2 of AppendEntries"),
    ],
)
def test_a_plain_cut_is_reported_in_words(story, command: str, said: str) -> None:
    result = replace(story("raft-leader-crash"), faults=(Intervention(1_500_000, command),))
    assert brief_lines(result)[0] == f"faults: {said} at 1.500 s"


def test_a_run_without_faults_says_what_was_done_instead(story) -> None:
    commands, moved = brief_lines(story("ring-join"))[1:3]
    assert commands.startswith("commands: client c1 runs `add node n5` against ring at")
    assert moved == "ring: 5 members; 199 B of values moved to new owners"


def test_a_comparison_shows_its_table_and_little_else(story) -> None:
    result = story("one-cut-five-reactions")
    assert len(lines(result)) <= 15
    assert "longest outage" in next(line for line in lines(result) if "p99" in line)
    assert any("raft: linearizable" in line for line in lines(result, verbose=True))


@pytest.mark.parametrize(
    ("check", "fails", "may_fail", "first"),
    [
        (FAILED, (), (), "fails at 1.500 s (involving n1): v1 is lost (3 violations in total)"),
        (FAILED, ("x",), (), "fails as expected at 1.500 s (involving n1): v1 is lost (3 violations in total)"),
        (FAILED, (), ("x",), "fails as allowed at 1.500 s (involving n1): v1 is lost (3 violations in total)"),
        (CheckResult("x", "fail", "a: b"), ("x",), (), "fails as expected: a: b"),
        (CheckResult("x", "pass", "a: b"), ("x",), (), "holds, but this scenario expects it to fail"),
        (CheckResult("x", "unknown", "a: b"), ("x",), (), "is undecided: a: b"),
        (CheckResult("x", "unknown", "a: b"), (), ("x",), "is undecided: a: b"),
    ],
)
def test_a_check_says_whether_its_failure_was_expected(check, fails, may_fail, first: str) -> None:
    assert check_lines(expected(check, fails, may_fail)) == [first, *(["cause: n2 took over"] * bool(check.findings))]


def test_many_faults_are_counted_by_kind(story) -> None:
    faults = (*(Intervention(at, f"kill n{at}") for at in range(20)), Intervention(30, "heal"))
    assert brief_lines(replace(story("raft-leader-crash"), faults=faults))[0] == "faults: kill (20 times), heal"


def test_a_failure_under_random_faults_is_shrunk_first(story) -> None:
    result = replace(story("raft-leader-crash"), checks=(FAILED,), has_random_faults=True, typed="a.toml", seed=7)
    assert next_command(result) == "playground shrink a.toml --seed 7"
    assert next_command(story("raft-deposed-leader-read")) == ""


@pytest.mark.parametrize(
    ("text", "command", "code"),
    [
        (source_of("raft-deposed-leader-read").replace("fails = ", "# "), "why", 0),
        ('title = "T"\nsteps = "expect not up(n1)"', "run", 1),
    ],
    ids=["violation", "step"],
)
def test_the_next_command_of_a_failure_works_as_printed(text, command, code, tmp_path, capsys) -> None:
    (file := tmp_path / "my run.toml").write_text(text)
    assert _main(["run", str(file)]) == 1
    (line,) = (each for each in capsys.readouterr().out.splitlines() if each.startswith("  next: "))
    _, _, *words = shlex.split(line)
    assert words[0] == command
    assert _main(words) == code
