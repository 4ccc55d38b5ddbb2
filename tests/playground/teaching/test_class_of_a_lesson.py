"""`playground grade LESSON FOLDER --csv` gives each student a row, whatever they have handed in."""

import csv
import json
from pathlib import Path

import pytest
from helpers.releases import playground

RELEASED = Path(__file__).parents[2] / "released" / "131a1471"
RIGHT = (RELEASED / "hand-ins" / "first-look.txt").read_text("utf-8")
RECORD = (RELEASED / "lesson-records.jsonl").read_text("utf-8").splitlines()[0]

pytestmark = pytest.mark.slow


@pytest.fixture
def graded(tmp_path):
    def graded(files):
        for name, text in files.items():
            path = tmp_path / "class" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, "utf-8")
        ran = playground("grade", "first-look", tmp_path / "class", "--csv", "--reports", tmp_path / "reports")
        assert ran.code == 0, ran.err
        return {row["student"]: row for row in csv.DictReader(ran.out.splitlines())}

    return graded


@pytest.mark.parametrize(
    ("name", "text", "status", "score", "note"),
    [
        ("bob.txt", RIGHT.replace("answer 1 1", "answer 1 2"), "graded", "4", ""),
        ("bob.txt", "restart n2\nput hats 9", "graded", "3", "only 3 of the lesson's 5 points"),
        ("bob.txt", "answer 99 1", "unreadable", "", "line 1: unknown question 99"),
        ("bob.json", json.dumps(json.loads(RECORD) | {"marks": {}}), "graded", "4", "do not match the replay"),
        ("bob/essay.pdf", "", "unreadable", "", "contains essay.pdf"),
        ("bob.txt", f"{RIGHT}\nwiat 1s", "graded", "5", "1 invalid line"),
        ("bob.txt", RIGHT + "\noops" * 51, "unreadable", "", "more than 50 invalid lines"),
        ("bob.MD", RIGHT.replace("answer", "## Answer"), "graded", "5", ""),
    ],
    ids=["a wrong answer", "only commands", "malformed", "forged", "PDF", "typo", "prose", "Markdown"],
)
def test_a_students_mistake_shows_only_in_their_own_row(graded, name, text, status, score, note):
    rows = graded({name: text, "eve/first-look.txt": RIGHT, "eve/notes.txt": "Hello"})
    assert (rows["bob"]["status"], rows["bob"]["score"], rows["eve"]["score"]) == (status, score, "5")
    assert note in rows["bob"]["note"]
    assert rows["bob"]["max_score"] == rows["eve"]["max_score"]


def test_a_later_upload_counts_and_replaces_the_report(graded, tmp_path):
    graded({"ada_101_5001_work.txt": "answer 1 2", "bob_102_5002_work.txt": RIGHT})
    row = graded({"ada_101_5003_work-1.txt": RIGHT})["ada"]
    assert "5 of 5 points" in (tmp_path / "reports" / row["report"]).read_text("utf-8")


@pytest.mark.parametrize("top", ["", "download/"])
def test_markdown_that_is_not_a_hand_in_changes_no_row(graded, top):
    files = {"README.md": RIGHT, "first-look.md": RIGHT, "ada.md": RIGHT, "bob.md": RIGHT}
    files |= {"eve/work.txt": RIGHT, "eve/first-look.md": "Notes"}
    rows = graded({top + name: text for name, text in files.items()})
    assert {student: row["score"] for student, row in rows.items()} == {"ada": "5", "bob": "5", "eve": "5"}
