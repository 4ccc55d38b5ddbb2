"""A class's download gives a row and a report for each student, whatever is in it."""

from __future__ import annotations

import csv
import io
import sys
import tarfile
from contextlib import closing
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import pytest
from helpers.own_nodes import subclass
from helpers.tiers import cases

from playground.cli.main import _main
from playground.io.errors import BadInput
from playground.io.input_file import read_text
from playground.io.notices import listening
from playground.labs import archives
from playground.labs.gradebook import Gradebook, Row, as_csv
from playground.labs.grading import unearned
from playground.labs.lab import find
from playground.labs.submissions import Submission, copy_code

LAB = find("echo-lab")
pytestmark = pytest.mark.filterwarnings("ignore:nobody's submission")


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def zipped(files):
    content = io.BytesIO()
    with ZipFile(content, "w", ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return content.getvalue()


def tarred(files):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        for name, data in files.items():
            member, data = tarfile.TarInfo(name), data.encode() if isinstance(data, str) else data
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return content.getvalue()


def as_tar(files):
    Path("class.tgz").write_bytes(tarred(files))
    return "class.tgz"


def as_zip(files):
    Path("class.zip").write_bytes(zipped(files))
    return "class.zip"


def as_folder(files):
    for name, data in files.items():
        Path("class", name).parent.mkdir(parents=True, exist_ok=True)
        Path("class", name).write_bytes(data.encode() if isinstance(data, str) else data)
    return "class"


def code_in(download, layout=None):
    """By student: the text of each file that would be graded, or why there is none."""
    found = {}
    with closing(Gradebook(LAB, download, None, "reports", layout)) as book:
        for number, each in enumerate(book.submissions):
            (folder := Path("copies", str(number))).mkdir(parents=True)
            who = " ".join(filter(None, (each.student, each.id, "late" * each.is_late)))
            try:
                copy_code(each, folder / "echo.py")
                found[who] = " ".join(file.read_text("utf-8") for file in sorted(folder.rglob("*.py")))
            except BadInput as error:
                found[who] = str(error)
    return found


LAYOUTS = {
    "Moodle's folders": (
        {
            "Zoe\u0308 Müller_11_assignsubmission_file_/echo.py": "a",
            "Zoe\u0308 Müller_11_assignsubmission_onlinetext_/onlinetext.html": "",
            "李雷_12_assignsubmission_file/work.zip": zipped({"lab/echo.py": "b", "__MACOSX/lab/._echo.py": ""}),
            "李雷_13_assignsubmission_file/Echo (1).py": "c",
            "Sam_14_assignsubmission_onlinetext/onlinetext.html": "",
            "__MACOSX/Sam_14_assignsubmission_file/echo.py": "",
        },
        {"Zoë Müller 11": "a", "李雷 12": "b", "李雷 13": "c", "Sam 14": "there is no echo.py, only onlinetext.html"},
    ),
    "Moodle's files, in a folder": (
        {"CS 1/Al B_1_assignsubmission_file_echo.py": "a", "CS 1/Al B_1_assignsubmission_file_my_util.py": "b"},
        {"Al B 1": "a b"},
    ),
    "Canvas": (
        {
            "doejane_7_99_echo.py": "old",
            "doejane_7_100_echo-1.py": "new",
            "doejane_7_101_util-1.py": "util",
            "núñezjosé_LATE_8_102_lab_1_2_final.zip": zipped({"in.zip": zipped({"echo.py": "b"})}),
            "both_11_104_echo.py": "d",
            "both_11_105_old_versions.zip": zipped({"v1/echo.py": "old"}),
            "team_2_12_106_echo-3f2b8c1e-7a4d-4e2b-9c1a-5d6e7f8a9b0c.py": "e",
            "team_2_12_107_util-9d0c1b2a-7a4d-4e2b-9c1a-5d6e7f8a9b0c.py": "util",
            "ng_13_108_20231234_echo.py": "f",
            "roe_9_text.html": "",
            "LATE_anon_x1Yz2_103_mine.py": "c",
        },
        {
            "doejane 7": "new util",
            "núñezjosé 8 late": "b",
            "roe 9": "there is no echo.py, only text.html",
            "both 11": "d",
            "team_2 12": "e util",
            "ng 13": "f",
            "anon_x1Yz2 anon_x1Yz2 late": "c",
        },
    ),
    "GitHub Classroom": (
        {
            "lab-1-submissions/lab-1-ada-l/echo.py": "a",
            "lab-1-submissions/lab-1-ada-l/.git/echo.py": "",
            "lab-1-submissions/lab-1-bob/src/echo.py": "b",
            "lab-1-submissions/lab-1-cy/README.md": "",
        },
        {"ada-l": "a", "bob": "b", "cy": "there is no echo.py, only README.md"},
    ),
    "plain names": (
        {"ada.py": "a", "bob.zip": zipped({"echo.py": "b"}), "cy/1/echo.py": "c", "cy/2/echo.py": "d", "marks.csv": ""},
        {"ada": "a", "bob": "b", "cy": "ambiguous submission: found both 1/echo.py and 2/echo.py"},
    ),
    "names that only look like Canvas's": (
        {
            "lab_1_20231234_echo.py": "import util",
            "lab_1_20231234_util.py": "a",
            "lab_1_20235678_echo.py": "b",
            "lab_1_20239999.pdf": "",
        },
        {
            "lab_1_20231234_echo": "import util a",
            "lab_1_20235678_echo": "b",
            "lab_1_20239999": "there is no echo.py, only lab_1_20239999.pdf",
        },
    ),
    "Canvas's groups": (
        {"team_1_4107_90010_echo.py": "a", "team_2_4108_90011_echo.py": "b"},
        {"team_1 4107": "a", "team_2 4108": "b"},
    ),
    "Blackboard": (
        {
            "Lab_1_j_doe_attempt_2026-10-01-12-00-00.txt": "Name: J Doe (j_doe)\r\n",
            "Lab_1_j_doe_attempt_2026-10-01-12-00-00_echo.py": "old",
            "Lab_1_j_doe_attempt_2026-10-02-12-00-00_echo.py": "a",
            "Lab_1_j_doe_attempt_2026-10-03-12-00-00_report.pdf": "",
            "Lab_1_j_roe_attempt_2026-10-01-12-00-00.txt": "Name: J Roe (j_roe)\n",
        },
        {"j_doe": "a", "j_roe": "there is no echo.py"},
    ),
    "Gradescope": (
        {
            "assignment_1_export/submission_metadata.yml": "---\nsubmission_5:\n  :submitters:\n"
            "  - :name: Ada L\n    :sid: 007\n  - :name: Bo\n    :sid:\n  :created_at: 2026-01-01 00:00:00 Z\n"
            "...\nsubmission_6:\n  :submitters:\n  - {':name': Cy, ':sid': '9'}\n",
            "assignment_1_export/submission_5/echo.py": "a",
            "assignment_1_export/submission_7/echo.py": "b",
        },
        {"Ada L 007": "a", "Bo": "a", "Cy 9": "there is no echo.py", "submission_7": "b"},
    ),
    "other endings and names": (
        {
            "class/ada/ECHO.PY": "a",
            "class/bob/echo.py.txt": "b",
            "class/cy.tar.gz": tarred({"lab/echo.py": "c", "../echo.py": "outside"}),
            "class/dee/mine.py": "import util",
            "class/dee/util.py": "d",
            "class/dee/test_mine.py": "import mine",
            "class/eve/one.py": "",
            "class/eve/two.py": "",
            "notes.txt": "",
        },
        {
            "ada": "a",
            "bob": "b",
            "cy": "c",
            "dee": "import util import mine d",
            "eve": "echo.py not found; ambiguous candidates: one.py, two.py",
        },
    ),
    "one student": ({"ada/src/echo.py": "a", "ada/tests/test.py": ""}, {"ada": "a"}),
    "what cannot be read": (
        {"ada/echo.py": "#" * 2_000_000, "bob/work.zip": "no zip"},
        {"ada": "echo.py is larger than 1 MB", "bob": "no echo.py could be read"},
    ),
}


@pytest.mark.parametrize("deliver", cases(quick=[as_zip], slow=[as_tar, as_folder]))
@pytest.mark.parametrize("layout", LAYOUTS)
def test_each_students_latest_code_is_found(layout, deliver):
    files, expected = LAYOUTS[layout]
    with listening((skipped := []).append):
        assert code_in(deliver(files)) == expected
    assert bool(skipped) == ("marks.csv" in files)


NODE = "class Echo(Node): ..."


@pytest.mark.parametrize(
    ("names", "layout", "rows"),
    [
        (["lab_1_2001_ada.py", "lab_1_2002_bob.py"], "plain", 2),
        (["lab_1_2001_ada.py", "lab_1_2002_bob.py"], "canvas", 1),
        (["ada.py", "ada (1).py", "bob.py"], "plain", 3),
        (["ada_echo.py", "ada_lovelace.py"], "plain", 2),
        (["Ada Byron_1_assignsubmission_file/echo.py", "byron.py"], "moodle", 2),
        (["a.py", "b.py", "c.py", "doe_7_99_echo.py", "doe_7_100_util.py"], "canvas", 4),
        (["monday/ada/echo.py", "monday/bob/echo.py", "friday/cy/echo.py", "friday/dee/echo.py"], "plain", 2),
    ],
)
def test_where_students_might_be_merged_or_split_the_teacher_decides(names, layout, rows):
    download = as_zip(dict.fromkeys(names, NODE))
    with pytest.raises(BadInput, match=r"may be the work of one student or of two; .* --layout"):
        code_in(download)
    assert len(code_in(download, layout)) == rows


def test_a_layout_that_fits_nothing_is_refused():
    with pytest.raises(BadInput, match="fits the layout gradescope"):
        code_in(as_zip({"ada.py": ""}), "gradescope")


def test_a_tar_that_unpacks_to_too_much_is_not_read(monkeypatch):
    monkeypatch.setattr(archives, "LARGEST_ZIP", 20_000)
    assert code_in(as_zip({"ada/a.tgz": tarred({"echo.py": "#" * 30_000}), "bob.py": "b"})) == {
        "ada": "no echo.py could be read",
        "bob": "b",
    }


def test_a_python_file_may_declare_its_coding():
    Path("echo.py").write_bytes(b"# coding: cp1252\r\n# Jos\xe9\r\n")
    assert read_text("echo.py") == "# coding: cp1252\n# José\n"


def test_a_member_with_an_unsafe_path_is_left_out():
    files = {"ada/echo.py": "a", "ada/../../x.py": "x", "../y.py": "y", "/z/echo.py": "z", "bob\\..\\echo.py": "b"}
    with listening((heard := []).append):
        assert code_in(as_zip(files)) == {"ada": "a", "bob": "no echo.py could be read"}
    assert len(heard) == 2
    assert list(Path().rglob("*.py")) == [Path("copies/0/echo.py")]


@pytest.mark.skipif(sys.platform == "win32", reason="links need a privilege")
def test_a_link_to_a_classmates_code_is_not_followed():
    Path(as_folder({"ada/echo.py": "a", "bob/README.md": ""}), "bob/echo.py").symlink_to("../ada/echo.py")
    assert code_in("class") == {"ada": "a", "bob": "no echo.py could be read"}


@pytest.mark.parametrize(("files", "words"), [({"echo.py": ""}, "one submission"), ({"a.txt": ""}, "no submissions")])
def test_what_is_no_class_is_refused(files, words):
    with listening([].append), pytest.raises(BadInput, match=words):
        code_in(as_folder(files))


def test_names_stay_text_in_a_spreadsheet():
    rows = [Row(Submission(each), "missing", unearned(LAB, "cheap", "=1"), "") for each in ("=1+1", "007", 'a,"b"')]
    table = list(csv.DictReader(as_csv(rows).splitlines()))
    assert ([each["student"] for each in table], table[0]["note"]) == (["'=1+1", "'007", 'a,"b"'], "'=1")


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="the limits differ on other systems")
def test_everybody_gets_a_row_and_a_report_and_no_code_runs_outside_the_sandbox(capsys):
    files = {
        "ada/echo.py": subclass("Echo", "pass"),
        "bob/echo.py": "def f(:",
        "cy/notes.txt": "",
        "dee/echo.py": f"open({str(Path('ran').resolve())!r}, 'w')\n" + subclass("Echo", "pass"),
        "eve/echo.py": subclass("Echo", "def on_start(self):\n        while True: pass"),
    }
    assert _main(["grade", "echo-lab", as_zip(files), "--csv", "--part", "correct"]) == 0
    printed = capsys.readouterr()
    rows = list(csv.DictReader(printed.out.splitlines()))
    assert [(each["student"], each["status"], each["score"]) for each in rows] == [
        ("ada", "graded", "50"),
        ("bob", "broken", "0"),
        ("cy", "missing", "0"),
        ("dee", "broken", "0"),
        ("eve", "hangs", "0"),
    ]
    assert rows[1]["note"].startswith("echo.py, line 1")
    assert "5/5 eve" in printed.err
    assert all(f"{each['score']} of 50" in Path("class-reports", each["report"]).read_text("utf-8") for each in rows)
    assert not Path("ran").exists()
