"""The marks go into the teacher's own export, and nothing else in it changes."""

import csv
import io
from pathlib import Path

import pytest
from helpers.own_nodes import subclass
from helpers.releases import playground

from playground.io.errors import BadInput
from playground.labs.exported_gradebook import read_export
from playground.labs.gradebook import Row
from playground.labs.grading import Mark
from playground.labs.lab import Lab, PartSearch
from playground.labs.submissions import Submission

CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Quiz (11),Lab 1 (12),Current Score
,,,,,,Manual Posting,
    Points Possible,,,,,5.00,20.00,(read only)
"Lovelace, Ada",7,007,ada@uni.example,A,4.00,,80.00
"Li, Bo",8,7,bli,A,,3.00,
"Li, Bo",9,s9,bli2,A,,EX,
"Núñez, Cy",10,s10,cy,B,,,
"""
MOODLE = """\
ID,Vollständiger Name,E-Mail-Adresse,Status,Gruppe,Bewertung,Bestwertung,Bewertung kann geändert werden,Zuletzt geändert
Teilnehmer/in7,Ada Lovelace,ada@uni.example,Abgegeben,Team 1,,"10,00",Ja,-
Teilnehmer/in8,Bo Li,bli@uni.example,Abgegeben,Team 2,,"10,00",Ja,-
Teilnehmer/in9,Cy Ng,cy@uni.example,Abgegeben,Team 2,,"10,00",Ja,-
"""


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def cells(text):
    return list(csv.reader(io.StringIO(text)))


def filled(content, layout, submissions, column=None, status="graded"):
    """Every submission has earned three quarters. Returns the marks' column, and what the teacher is told."""
    Path("export.csv").write_bytes(content if isinstance(content, bytes) else content.encode())
    export, before = read_export("export.csv", column), read_export("export.csv", column).table
    marks = [Mark("part", "passed", "", 75), Mark("part", "failed", "", 25, "no")]
    told = export.enter([Row(own, status, marks, "") for own in submissions], export.places(submissions, layout))
    after = cells(export.content().decode())
    column = [row.pop(export.column) for row in after]
    assert after == [row[: export.column] + row[export.column + 1 :] for row in before]
    return column[-len(export.ids) :], "\n".join(told)


@pytest.mark.parametrize("column", ["lab 1", "12", "Lab 1 (12)"])
def test_canvas_gets_scaled_marks_by_its_own_ids_and_an_excuse_stays(column):
    submissions = [Submission("x", id) for id in ("7", "8", "9", "99")]
    marks, told = filled(CANVAS, "canvas", submissions, column)
    assert marks == ["15.00", "15.00", "EX", ""]
    assert "Replaced: x (was 3.00)." in told
    assert "Left for you to enter: x (EX), x (no unambiguous matching row)." in told


def test_an_unverified_mark_is_entered_and_its_student_is_named():
    marks, told = filled(MOODLE, "moodle", [Submission("Ada Lovelace", "7")], status="unverified")
    assert marks == ["7,50", "", ""]
    assert "unverified: Ada Lovelace" in told


def test_other_downloads_are_matched_by_what_is_certain():
    by_name = [Submission("ada_lovelace"), Submission("Bo Li"), Submission("cy")]
    assert filled(CANVAS, "plain", by_name, "12")[0] == ["15.00", "3.00", "EX", "15.00"]
    assert filled(CANVAS, "gradescope", [Submission("B. Li", "7")], "12")[0] == ["", "15.00", "EX", ""]
    assert filled(MOODLE, "canvas", [Submission("cy", "7")])[0] == ["", "", "7,50"]


def test_moodle_is_read_in_any_language_and_a_group_gets_one_mark():
    assert filled(MOODLE, "moodle", [Submission("Ada Lovelace", "7")])[0] == ["7,50", "", ""]
    assert filled(MOODLE, "moodle", [Submission("Team 2", "7")])[0] == ["", "7,50", "7,50"]


def worksheet(*groups, is_anonymous=False):
    """Participants 1, 2 and so on, one for each entry of `groups`."""
    rows = [["Identifier", "Full name", "Status", "Group", "Grade", "Maximum grade", "Grade can be changed"]]
    for id, group in enumerate(groups, 1):
        rows.append([f"Participant {id}", f"Student {'ABCD'[id - 1]}", "Submitted", group, "", "4.00", "Yes"])
    return "\n".join(",".join([row[0], *row[1 + is_anonymous :]]) for row in rows)


@pytest.mark.parametrize("is_anonymous", [False, True])
@pytest.mark.parametrize("id", ["3", "503", ""])
@pytest.mark.parametrize(
    ("group", "folder"),
    [("Team 1: Red", "Team 1 Red"), ("Mon/Wed", "MonWed"), ("R&D_2", "Ramp;D 2"), ("Lab 1 Team 2", "Lab 1 Team 2")],
)
def test_a_group_is_found_by_its_name_and_never_by_its_id(group, folder, id, is_anonymous):
    sheet = worksheet(group, group, "Lab 2 Team 1", is_anonymous=is_anonymous)
    assert filled(sheet, "moodle", [Submission(folder, id)])[0] == ["3.00", "3.00", ""]


def test_a_group_that_is_renamed_or_ambiguous_is_left_to_the_teacher():
    groups = [Submission("Red", "9"), Submission("Old name", "3"), Submission("12", "2")]
    assert filled(worksheet("Red", "New name", "1/2", "12"), "moodle", groups)[0] == ["3.00", "", "", ""]
    with pytest.raises(BadInput, match="has none of Old name"):
        filled(worksheet("Red", "New name", "Blue"), "moodle", groups[1:2])


@pytest.mark.parametrize("folder", ["Red-Student B", "Participant", "Red-Participant"])
def test_the_folder_of_one_participant_is_found_by_its_id(folder):
    assert filled(worksheet("Red", "Red"), "moodle", [Submission(folder, "2")])[0] == ["", "3.00"]


def test_a_locked_mark_is_not_entered():
    marks, told = filled(MOODLE.replace("Ja", "Nein", 2), "moodle", [Submission("Team 2", "1")])
    assert (marks, "Entered 1 mark " in told) == (["", "", "7,50"], True)
    assert "locked the mark of Teilnehmer/in8" in told


def test_three_digits_after_a_comma_are_decimals_in_moodle():
    assert filled(MOODLE.replace("10,00", "10,000"), "moodle", [Submission("Bo Li", "8")])[0] == ["", "7,50", ""]


def test_an_anonymous_download_of_canvas_is_told_what_helps():
    with pytest.raises(BadInput, match=r"anonymous.*SpeedGrader"):
        filled(CANVAS, "canvas", [Submission("anon_aB3", "anon_aB3")], "12")


def test_work_that_was_not_graded_gets_no_zero():
    marks, told = filled(MOODLE, "moodle", [Submission("Ada", "7")], status="unreadable")
    assert (marks, "Ada (unreadable)" in told) == (["", "", ""], True)


@pytest.mark.parametrize(("separator", "encoding"), [(";", "utf-8-sig"), ("\t", "utf-16")])
def test_an_export_may_have_been_through_a_spreadsheet(separator, encoding):
    csv.writer(text := io.StringIO(), delimiter=separator).writerows([*cells(CANVAS), [""] * 8])
    assert filled(text.getvalue().encode(encoding), "canvas", [Submission("x", "7")], "12")[0][0] == "15.00"


@pytest.mark.parametrize(
    ("content", "column", "students", "words"),
    [
        (CANVAS, None, ["cy"], r'--column must name one .* "Quiz \(11\)", "Lab 1 \(12\)"'),
        (CANVAS.replace("20.00", "0.00"), "12", ["cy"], 'worth "0.00" points'),
        (CANVAS, "12", ["nobody"], "has none of nobody"),
        (CANVAS, "12", ["cy", "s10"], "cy and s10 are both row 7"),
        (MOODLE.replace('"10,00"', '"bad\ngood"'), None, ["cy"], "the assignment to use points"),
        ("student,score\nada,1\n", None, ["ada"], "neither Canvas's gradebook"),
        (MOODLE.encode("cp1252"), None, ["cy"], 'save it as "CSV UTF-8"'),
        (CANVAS.replace("20.00", '"1,000"'), "12", ["cy"], "without a comma"),
        ("", None, ["ada"], "is empty"),
    ],
)
def test_what_cannot_be_filled_in_is_refused(content, column, students, words):
    with pytest.raises(BadInput, match=words):
        filled(content, "plain", list(map(Submission, students)), column)


@pytest.mark.slow
def test_the_command_writes_a_copy_beside_the_reports(monkeypatch):
    monkeypatch.setattr(Lab, "search", lambda lab, part: PartSearch(steps=0))
    Path("export.csv").write_text(CANVAS, "utf-8")
    Path("class").mkdir()
    Path("class/lovelaceada_7_900_echo.py").write_text(subclass("Echo", "pass"), "utf-8")
    ran = playground("grade", "echo-lab", "class", "--csv", "--gradebook", "export.csv", "--column", "Lab 1")
    assert (ran.code, "layout canvas" in ran.err) == (0, True), ran.both
    assert cells(Path("class-reports/gradebook.csv").read_text("utf-8")) == cells(
        CANVAS.replace("4.00,,", "4.00,20.00,")
    )
    assert Path("export.csv").read_text("utf-8") == CANVAS

    adjusted = Path("class-reports/gradebook.csv").read_bytes().replace(b"20.00", b"19.00")
    Path("class-reports/gradebook.csv").write_bytes(adjusted)
    again = playground("grade", "echo-lab", "class", "--csv", "--gradebook", "export.csv", "--column", "Lab 1")
    assert (again.code, "gradebook-2.csv" in again.err) == (0, True), again.both
    assert Path("class-reports/gradebook.csv").read_bytes() == adjusted
