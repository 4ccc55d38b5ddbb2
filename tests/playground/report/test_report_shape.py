"""A report leads with the answer: short if the run passes, and with the next command if it fails."""

import re
import shlex
from itertools import dropwhile

import pytest
from helpers.tiers import cases
from msgspec.structs import replace
from rich.console import Console

from playground.checks.verdict import CheckResult, Finding
from playground.cli.main import _main
from playground.cluster.event_log.notation import Notations
from playground.cluster.recording import Intervention
from playground.report.document import print_report
from playground.report.sentences import brief_lines, check_lines, next_command
from playground.runner.expectations import expected
from playground.scripts.files.built_in import source_of
from playground.text.values import disagreement

LOST = Finding("v1 is lost", 1_500_000, ("n1",), "n2 took over")
FAILED = CheckResult("x", "fail", f"{LOST} (3 in total)", (LOST,), total=3)


def lines(result, verbose=False) -> list[str]:
    console = Console(width=80, force_terminal=False)
    with console.capture() as capture:
        print_report(result, 0.5, console, verbose)
    return capture.get().splitlines()


@pytest.mark.parametrize(
    ("command", "said"),
    [
        ("cut n1 -- n2 n3", "cut n1 off from n2 and n3"),
        ("cut n1 n2 -> n3", "cut traffic from n1 and n2 to n3"),
        ("partition n1 n2 | n3", "partition the network into (n1, n2) and (n3)"),
        ("cut n1 -> n2 of AppendEntries", "cut n1 -> n2 of AppendEntries"),
    ],
)
def test_a_plain_fault_of_the_network_is_reported_in_words(story, command: str, said: str) -> None:
    result = replace(story("raft-leader-crash"), faults=(Intervention(1_500_000, command),))
    assert brief_lines(result)[0] == f"faults: {said} at 1.500 s"


def test_lost_records_are_counted_in_plain_words(story) -> None:
    assert "  in total, 3 acknowledged records had been lost by 2.889 s" in lines(story("broker-acks-1-loss"))


@pytest.mark.slow
def test_a_comparison_shows_its_table_and_its_expected_failure(story) -> None:
    result = story("one-cut-five-reactions")
    assert sum(line.count("ms/") for line in lines(result) if "p99" in line) == 5
    text = "\n".join(dropwhile(lambda line: "fresh-reads" not in line, lines(result)))
    parts = re.split(r"\n(?=    (?:violation at|cause:|notation:) )", text)
    check, violation, cause, notation, *_ = (re.sub(r"\n +", " ", part) for part in parts)
    assert cause.endswith("The read counted responses from n4 and n5, substituting for the key's replicas")
    assert any(line.startswith("  Reason: the Dynamo") for line in lines(result))
    assert check.startswith("  ! fresh-reads (in the ring service): this check failed.")
    assert '"c4.22"' in violation
    assert cause.startswith("    cause: ")
    assert notation.startswith("    notation: c4.22 is")
    assert any("raft: linearizable" in line for line in lines(result, verbose=True))


@pytest.mark.parametrize(
    ("check", "fails", "may_fail", "first"),
    [
        (FAILED, (), (), "this check failed."),
        (FAILED, ("x",), (), "this check failed, as the scenario expects."),
        (FAILED, (), ("x",), "this check failed, which the scenario allows."),
        (CheckResult("x", "pass", "a: b"), ("x",), (), "this check passed, but the scenario expects it to fail"),
        (CheckResult("x", "unknown", "a: b"), ("x",), (), "this check is undecided: a: b"),
        (CheckResult("x", "unknown", "a: b"), (), ("x",), "this check is undecided: a: b"),
    ],
)
def test_a_check_says_whether_its_failure_was_expected(check, fails, may_fail, first: str) -> None:
    assert check_lines(expected(check, fails, may_fail))[0] == first


def test_a_failed_check_says_its_promise_then_the_violation_then_the_cause() -> None:
    promise = "Raft 5.3, Figure 2: no write is lost"
    check = replace(FAILED, detail=f"{LOST} [{promise}] (3 in total)", promise=promise)
    assert check_lines(check) == [
        "this check failed. It verifies that no write is lost [Raft 5.3, Figure 2].",
        "violation at 1.500 s (the first of 3), involving n1: v1 is lost",
        "cause: n2 took over",
    ]


def test_the_cause_of_a_truncation_is_the_sentence_of_the_event_log(story) -> None:
    (check,) = (each for each in story("broker-hw-truncation").checks if each.name == "committed-stays")
    assert check_lines(check)[-1].startswith("cause: n6 truncates orders/0 from offset 1 back to 0")


def test_a_count_of_what_was_checked_is_not_taken_for_a_promise() -> None:
    assert check_lines(CheckResult("x", "fail", "a: b", promise="12 tokens seen"))[0] == "this check failed."


@pytest.mark.parametrize(
    "name", cases(quick=["raft-deposed-leader-read", "broker-acks-1-loss"], slow=["one-cut-five-reactions"])
)
def test_the_promise_of_a_built_in_check_is_a_clause_without_counts(story, name: str) -> None:
    (check,) = (each for each in story(name).checks if each.holds is False)
    assert re.fullmatch(
        r"this check failed, as the scenario expects\. It verifies that [a-z][^;]+\.", check_lines(check)[0]
    )


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ('k2 = "c4.22"', ["c4.22 is the value that client c4 wrote in its request number 22"]),
        ("ballot 12.n3, then ballot 13.n1", ["ballot 12.n3 means round 12, started by n3"]),
        ("token 0x2_0000001a", ["the zxid 0x2_0000001a means transaction 26 of epoch 2"]),
        ("n1 wins.  [Raft 5.2, 5.4]", ["[Raft 5.2] cites section 5.2 of the Raft paper"]),
        ('the session of c1.1, with the client id "c1.1.1", at 1.5 s', []),
    ],
)
def test_a_notation_is_explained_once_by_its_first_example(text: str, said: list[str]) -> None:
    assert Notations().new_in([text]) == said


def test_a_notation_is_not_explained_again_further_down() -> None:
    notations = Notations()
    assert [len(notations.new_in([each])) for each in ("ballot 1.n1", "ballot 2.n2", "zxid 0x1_0000000c")] == [1, 0, 1]


@pytest.mark.parametrize(
    ("one", "other", "said"),
    [
        ("a b c ", "a c ", '. Both values are lists, and only n1\'s has the item "b"'),
        ("a c ", "a b c ", '. Both values are lists, and only n2\'s has the item "b"'),
        ("a b ", "a b b ", '. Both values are lists, and n2\'s has the item "b" more often'),
        ("a b", "b a", ': n1 has "a b", but n2 has "b a"'),
        ("red", "blue", ': n1 has "red", but n2 has "blue"'),
        (1, None, ": n1 has 1, but n2 has nothing"),
    ],
)
def test_two_values_are_described_by_their_difference(one, other, said: str) -> None:
    opening = 'n1 and n2 hold different values for the key "k"'
    assert disagreement("n1", {"k": one}, "n2", {"k": other}) == f"{opening}{said}"


def test_many_faults_are_counted_by_kind(story) -> None:
    faults = (*(Intervention(at, f"kill n{at}") for at in range(20)), Intervention(30, "heal"))
    result = replace(story("raft-leader-crash"), faults=faults)
    assert brief_lines(result)[0] == "faults: 21 commands in total (20 `kill`, 1 `heal`)"
    verbs = ("pause", "resume", "restart", "isolate", "mute", "deafen")
    result = replace(result, faults=(*faults, *(Intervention(40, f"{verb} n1") for verb in verbs)))
    assert brief_lines(result)[0].endswith(", 1 `isolate`, 2 of other kinds)")


def test_a_failure_under_random_faults_is_shrunk_first(story) -> None:
    result = replace(story("raft-leader-crash"), checks=(FAILED,), has_random_faults=True, typed="a.toml", seed=7)
    assert next_command(result) == "playground shrink a.toml --seed 7"
    assert next_command(story("raft-deposed-leader-read")) == ""


@pytest.mark.slow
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
