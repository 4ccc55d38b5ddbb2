"""`playground learn` and `playground grade`, as a teacher and a learner use them."""

from __future__ import annotations

import io
import json
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from helpers.lesson_texts import AIM, ASK, COUNTER, ELECT, source

from playground.cli.main import _main

Shell = Callable[..., str]
CHINESE = re.compile("[\u4e00-\u9fff]")


@pytest.fixture
def shell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Shell:
    """Runs a command in a folder with a course of two lessons, and returns what it prints."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    Path("one.md").write_text(source(ELECT + ASK + COUNTER + AIM))
    Path("two.md").write_text(source(AIM + AIM.replace("n2", "n4"), 'requires = ["one"]\nminutes = 4\n'))
    Path("README.md").write_text("No lesson.")

    def run(line: str, typed: str = "", code: int = 0) -> str:
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(typed.encode())))
        ended, said = _main(line.split()), "".join(capsys.readouterr())
        assert ended == code, said
        return said

    return run


@pytest.mark.slow
def test_a_new_lesson_is_true_and_overwrites_nothing(shell: Shell) -> None:
    shell("learn --new mine")
    assert "all of it is true" in shell("learn mine.md --check")
    assert "already exists" in shell("learn --new mine", code=2)


@pytest.mark.slow
def test_check_without_a_name_checks_the_whole_course(shell: Shell) -> None:
    assert "2 of 2 lessons passed verification" in shell("learn --course . --check")
    Path("one.md").write_text(source("```claim\nnot up(n1)\n```\n", 'requires = ["two"]\n'))
    report = json.loads(shell("learn --course . --check --json", code=1))
    assert [each["ok"] for each in report["lessons"]] == [False, True]
    assert report["course"] == ['one requires "two", which is no lesson before it']


@pytest.mark.slow
@pytest.mark.parametrize(("questions", "is_advised"), [(3, False), (8, True)])
def test_check_advises_of_guessable_options_unless_the_questions_are_few(shell: Shell, questions, is_advised) -> None:
    Path("quiz.md").write_text(source("```quiz\nIs it safe?\n- Yes, as n1 is up.\n- No. {right}\n```\n" * questions))
    check = "learn quiz.md --check --seeds 1"
    assert ("advice: the shortest option wins 100%" in shell(check)) == is_advised
    assert bool(json.loads(shell(f"{check} --json"))["advice"]) == is_advised


def test_the_text_numbers_its_tasks_as_a_hand_in_does(shell: Shell) -> None:
    Path("both.md").write_text(source(ELECT + ASK + AIM + AIM.replace("n2", "n4")))
    text, how = shell("learn both.md --text").split("## Handing in")
    assert re.findall(r"\*\*(\w+ \d)\*\*", text) == ["Question 1", "Goal 1", "Goal 2"]
    assert re.findall("`(.+?)`", how)[:3] == ["both.txt", "answer 1 2", "goal 1"]


def test_the_text_gives_nothing_away(shell: Shell) -> None:
    text = shell("learn one.md --text")
    assert "Will n1 be up?" in text
    assert not any(secret in text for secret in ("kill n2", "First.", "It was killed", "{"))


@pytest.mark.slow
def test_a_lesson_is_taken_up_where_it_was_left_and_gets_its_tick(shell: Shell) -> None:
    assert "builds on one" in shell("learn two.md --plain")
    assert "one will open where you left off" in shell("learn one.md --plain", "\n2\nhint\n")
    said = shell("learn 1 --course . --plain", "kill n2\n\n")
    assert "You left off here" in said
    assert re.findall(r"Page \d", said) == ["Page 3"]
    assert "Finished: 3 of 4 points" in said
    listed = shell("learn --course .").splitlines()
    assert (listed[0][0], listed[1][0], listed[-1]) == ("✓", " ", "Next: playground learn two --course .")
    first = json.loads(shell("learn --course . --progress --json"))[0]
    assert (first["done"], first["points"], first["hints"]) == (True, 3, 1)
    assert shell("learn --course . --progress --csv").splitlines()[1].startswith("one,True,3,3,")
    assert "1 of 2 lessons finished" in shell("learn --course . --progress")


def test_a_damaged_database_ends_no_lesson_and_is_left_alone(shell: Shell) -> None:
    path = Path("data/cluster-playground/progress.sqlite")
    path.parent.mkdir(parents=True)
    path.write_text("no database " * 20)
    assert "cannot be kept" in shell("learn one.md --plain", "\n")
    assert "cannot be kept" in shell("learn --progress", code=2)
    assert path.read_text() == "no database " * 20


@pytest.mark.slow
def test_a_record_replays_and_a_forged_one_is_noticed(shell: Shell) -> None:
    shell("learn one.md --plain", "\n1\nback\n2\npause follower(raft)\nwait 30ms\n")
    shell("learn one.md --plain", "after 20ms kill n2\n\n")
    record = shell("learn one.md --record")
    Path("record.json").write_text(record)
    assert "3 of 4 points; the record replays" in shell("grade one.md record.json")
    assert "is a record of one" in shell("grade two.md record.json", code=2)
    Path("record.json").write_text(record.replace('"right":false', '"right":true'))
    assert json.loads(shell("grade one.md record.json --json", code=1))["points"] == 3


@pytest.mark.parametrize(
    ("name", "commands", "code", "said"),
    [
        ("one", "power-loss n2", 0, "3 of 3 points"),
        ("one", "answer 1 no\ngoal 1\nkill n2", 0, "4 of 4 points"),
        ("two", "kill n2\nkill n4", 0, "6 of 6 points"),
        ("two", "goal 1\nkill n3\ngoal 2\nkill n4", 1, '"n3 is up" is not yet met (n3 is down)'),
        ("two", "", 1, "0 of 6 points"),
        ("two", "goal 3", 2, "unknown goal 3"),
        ("two", "goal 1\nkil n2\ngoal 2\nkill n4", 1, "3 of 6 points"),
        ("two", "goal 1\nkill n2\ngaol 2\nkill n4", 0, "6 of 6 points"),
        ("two", "kill n2\nkill n4\ngoal 2\nkil n4", 1, "3 of 6 points"),
        ("one", "Ada Lovelace\nkill n2", 0, "Ignored mine.txt, line 1"),
        ("one", "answer 1 mo\nkill n2", 1, "3 of 4 points"),
        ("one", 'oops\n- `file put "mine.txt" as x`', 2, "names a file"),
        ("two", "\nkil n2", 2, "mine.txt, line 2"),
        ("two", 'file put "/etc/passwd" as x', 2, "names a file"),
        ("two", "{}", 2, "is not a record"),
    ],
)
def test_a_learners_commands_are_graded(shell: Shell, name: str, commands: str, code: int, said: str) -> None:
    Path("mine.txt").write_text(commands)
    assert said in shell(f"grade {name}.md mine.txt", code=code)


@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "fork"), reason="the sandbox needs fork")
def test_a_learners_class_is_tested_by_the_checks_and_again_in_a_sandbox(shell: Shell) -> None:
    said = shell("learn your-own-server --plain", "\n\n")
    assert "Wrote ids.py" in said
    assert ("Not met: Every check passes" in said, "Met: Every" in said) == (True, False)
    assert "The check consistency fails" in said
    mine = Path("ids.py").read_text()
    Path("ids.py").write_text("class (")
    assert "ids.py, line 1" in shell("learn your-own-server --plain", "\n")
    Path("ids.py").write_text(mine.replace("id=self.count", "id=[self.name, self.count]"))
    assert "Accepted:" in shell("learn your-own-server --plain", "\n")
    assert "3 of 6 points" in shell("grade your-own-server ids.py", code=1)
    Path("record.json").write_text(shell("learn your-own-server --record"))
    assert "3 of 7 points; the record replays" in shell("grade your-own-server record.json")


def test_a_translation_is_used_until_its_original_changes(shell: Shell) -> None:
    Path("de").mkdir()
    Path("de/two.toml").write_text(shell("learn two.md --catalogue").replace('""', '"Deutsch"'))
    assert "Now you." not in shell("learn two --course . --lang de --text")
    shell("learn two --course . --lang de --check")
    Path("two.md").write_text(Path("two.md").read_text().replace("Now you.", "Your go."))
    assert "Your go." in shell("learn two --course . --lang de --text")
    assert 'is not translated: "Your go."' in shell("learn two --course . --lang de --check", code=1)


def test_a_grade_marks_a_wrong_answer_and_not_a_skipped_one(shell: Shell) -> None:
    for answer, sign in (("1", "✗"), ("0", "-")):
        Path("mine.txt").write_text(f"answer 1 {answer}")
        assert shell("grade one.md mine.txt", code=1).startswith(f"{sign} 0/1  page 2")


@pytest.mark.slow
def test_progress_and_records_survive_an_edition_that_replaces_theirs(shell: Shell) -> None:
    shell("learn one.md --plain", "\n2\n")
    Path("record.json").write_text(record := shell("learn one.md --record"))
    body = ELECT + ASK + AIM.replace("Now you.", "Your go.")
    Path("one.md").write_text(source(body))
    assert "You left off" not in shell("learn one.md --plain")
    Path("one.md").write_text(source(body, f'replaces = ["{json.loads(record)["edition"]}"]\n'))
    assert "Page 3 of 3" in shell("learn one.md --plain")
    assert "1 of 4 points; the record replays" in shell("grade one.md record.json")


@pytest.mark.slow
def test_an_attempt_at_a_former_edition_goes_on_and_is_graded_on_its_own_cluster(shell: Shell) -> None:
    body = "```predict\nOn n3?\n- yes {owner(x) == n3}\n- no {otherwise}\n```\n```run\nwait 10ms\n```\nSo.\n"
    cluster = '[cluster]\nservices = ["ring"]\nnodes = 3\n'
    Path("one.md").write_text(source(body * 2, cluster))
    shell("learn one.md --plain", "1\n")
    Path("record.json").write_text(record := shell("learn one.md --record"))
    changed = f'{cluster}ring.hash = "md5"\nring.virtual_nodes = 2\n'
    former = f'[formerly]\neditions = ["{json.loads(record)["edition"]}"]\nset = ["ring.%s", "ring.virtual_nodes=64"]\n'
    Path("one.md").write_text(source(body * 2, changed + former % "hash=blake2b"))
    assert "1 of 2 points; the record replays" in shell("grade one.md record.json")
    assert "2 of 2 points" in shell("learn one.md --plain", "1\n\n")
    assert "0 of 2 points" in shell("learn one.md --plain --restart", "1\n1\n\n"), "x is on n1 now."
    Path("one.md").write_text(source(body, changed + former % "colour=red"))
    assert "colour" in shell("learn one.md --plain", code=2)


@pytest.mark.slow
def test_an_untranslated_lesson_says_so_and_is_otherwise_english(shell: Shell) -> None:
    said = shell("learn one.md --plain --lang zh", "\n1\nhint\nkill n2\n\n")
    assert [line for line in said.splitlines() if CHINESE.search(line)] == ["本课还没有中文译文，以下用英文显示。"]
    listed = shell("learn --lang zh").splitlines()
    assert [bool(CHINESE.search(line)) for line in listed if " min " in line or "multi-paxos" in line].count(True) == 0


@pytest.mark.slow
@pytest.mark.parametrize("line", ["", "first-look --plain", "first-look --text"])
def test_the_chinese_says_that_a_model_wrote_it(shell: Shell, line: str) -> None:
    assert "由模型撰写，未经母语读者审校" in shell(f"learn {line} --lang zh")


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("learn first-lok --check", 'did you mean "first-look"'),
        ("learn README.md --check", "line 1"),
        ("learn --course nowhere", 'course directory "nowhere" not found'),
        ("learn --lang xx", "unknown language"),
        ("learn --csv", "requires --progress"),
        ("learn one.md --record", "you have not started"),
    ],
)
def test_a_mistake_is_one_sentence(shell: Shell, line: str, said: str) -> None:
    (sentence,) = shell(line, code=2).splitlines()
    assert said in sentence


@pytest.mark.parametrize("line", ["learn two.md --plain", "practice ring --plain"])
def test_a_dialogue_stops_reading_when_nobody_reads_it(
    shell: Shell, monkeypatch: pytest.MonkeyPatch, line: str
) -> None:
    reading_end, writing_end = os.pipe()
    os.close(reading_end)
    with open(writing_end, "w", encoding="utf-8") as pipe, monkeypatch.context() as patched:
        patched.setattr(sys, "stdout", pipe)
        shell(line, "\n" * 3)
    assert sys.stdin.read() == "\n" * 2


def test_enter_at_an_open_goal_always_gets_a_reply(shell: Shell) -> None:
    assert shell("learn two.md --plain", "\n\n").count("type hint or solution") == 2
