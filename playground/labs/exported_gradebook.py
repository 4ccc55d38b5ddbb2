"""Enters a class's marks into the gradebook that Canvas has exported, or into Moodle's grading worksheet.

Both importers find students and columns by what their own exports hold, so only the cells of the marks are changed.

Students are matched by the platform's id, or else by student number, address, login or name. Moodle's groups are
matched by their names, because its worksheet lacks their ids.

Some marks are left to the teacher. A zero for work that was not graded might be unfair. A mark would replace an excuse
in Canvas, and Moodle's importer would ignore it in a locked row.
"""

import csv
import io
import re
import unicodedata
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from algorithms.machine import counted
from playground.io import MB, BadInput, brief, read_text, visible
from playground.labs.gradebook import ERROR, UNVERIFIED, Row
from playground.labs.submissions import Submission, first_names

LARGEST = 20 * MB
NUMBER = re.compile(r"\d{1,6}(?:[.,]\d{1,5})?")
THOUSANDS = re.compile(r"\d+,\d{3}")
"""In Canvas, 1,000 may be a thousand or one. Moodle never groups digits."""
ASSIGNMENT = re.compile(r"(?P<title>.*) \((?P<id>\d+)\)", re.DOTALL)
"""The heading of an assignment in Canvas."""
PARTICIPANT = re.compile(r"\D+(\d+)")
"""The first cell of a row in Moodle: "Participant 7", in the teacher's language."""
KEPT = ("EX", "N/A")
"""Canvas's words for a student who is excused, or does not have the assignment."""
NO = (
    "no", "nein", "non", "não", "nee", "nei", "nej", "ne", "nie", "nem", "nu", "ei", "hayır", "tidak", "không", "όχι",
    "нет", "ні", "לא", "لا", "否", "いいえ", "아니오", "아니요",
)  # fmt: skip
"""Moodle ignores a row that says this under "Grade can be changed"."""
NOT_IN_FILE_NAMES = re.compile(r"""(?:amp|lt|gt);|[&<>"`|':\\/]""")
"""Moodle escapes a group's name as HTML, and then drops these signs to name its folder."""


@dataclass
class Export:
    """An exported table. `platform` is the name of a layout, and `most` is the cell with the highest mark."""

    path: str
    platform: str
    table: list[list[str]]
    ids: dict[int, str]
    """By the number of a student's row: the id that the platform also puts into the names of files."""
    names: range
    """The columns that may name a student, or a group."""
    column: int
    most: str

    def places(self, submissions: Sequence[Submission], layout: str) -> list[list[int]]:
        """For each submission, the rows of its students; none if they are not known for certain. Raises BadInput."""
        if layout == "canvas" and submissions and all(submission.id.startswith("anon_") for submission in submissions):
            raise BadInput(
                "the download is anonymous, and no export has its ids; leave out --gradebook and enter the marks in "
                "SpeedGrader, or download again when Canvas shows the names"
            )
        if layout == self.platform == "moodle" and not self._are_participants(submissions):
            places = [self._group(submission.student) for submission in submissions]
        else:
            places = [self._rows_of(submission, layout) for submission in submissions]
        if not any(places):
            examples = first_names([brief(submission.student) for submission in submissions])
            raise BadInput(f"{visible(self.path)} has none of {examples}; export it from the same assignment")
        owners: dict[int, Submission] = {}
        for submission, rows in zip(submissions, places, strict=True):
            for row in rows:
                if (first := owners.setdefault(row, submission)) is not submission:
                    both = f"{brief(first.student)} and {brief(submission.student)}"
                    raise BadInput(f"{both} are both row {row + 1} of {visible(self.path)}; remove one submission")
        return places

    def _rows_of(self, submission: Submission, layout: str) -> list[int]:
        if layout == self.platform and submission.id:
            return [row for row, id in self.ids.items() if id == submission.id]
        is_own_id = layout == "gradescope"  # That of the other platforms means nothing outside them.
        for key in filter(None, (submission.id if is_own_id else "", submission.email, submission.student)):
            if rows := [row for row in self.ids if _words(key) in self._keys(row)]:
                return rows if len(rows) == 1 else []
        return []

    def _are_participants(self, submissions: Sequence[Submission]) -> bool:
        """Whether Moodle's folders belong to single students, and not to groups.

        Groups and participants are numbered separately, so an id that fits a row proves nothing. The names decide.
        """
        groups = sum(bool(self._group(submission.student)) for submission in submissions)
        # With anonymous marking, all students' folders have the same name.
        is_anonymous = len(submissions) > 1 and len({submission.student for submission in submissions}) == 1
        return sum(map(self._names_its_row, submissions)) > groups or (is_anonymous and not groups)

    def _names_its_row(self, submission: Submission) -> bool:
        """Whether the folder's name fits the row with its id. Either may have more words, such as a middle name."""
        rows = self._rows_of(submission, "moodle")
        if not rows:
            return False
        identifier, name = self.table[rows[0]][:2]
        texts = submission.student, identifier.rstrip("0123456789"), name
        folder, *known = (set(re.findall(r"\w+", _as_folder(text))) for text in texts)
        return any(folder and words and (words <= folder or folder <= words) for words in known)

    def _group(self, folder: str) -> list[int]:
        """The members of the one group with this folder. Its column is the last before the mark, or the marker."""
        for column in self.names[1:][-2:]:
            if rows := [row for row in self.ids if _as_folder(self.table[row][column]) == _as_folder(folder)]:
                return rows if len({self.table[row][column] for row in rows}) == 1 else []
        return []

    def _keys(self, row: int) -> list[list[str]]:
        cells = [self.table[row][column] for column in self.names if self.table[0][column] != "ID"]
        cells = [re.sub(r'\A="(.*)"\Z', r"\1", cell) for cell in cells]  # So Canvas keeps a name from being a formula.
        if self.table[0][0] == "LastName":
            cells[:2] = [" ".join(cells[:2])]
        return [_words(text) for cell in cells for text in (cell, cell.partition("@")[0]) if text]

    def enter(self, graded: Sequence[Row], places: Sequence[Sequence[int]]) -> list[str]:
        """Fill in the marks, scaled to the assignment's highest. Returns what the teacher must know."""
        entered = 0
        replaced = []
        left = []
        unverified = []
        for result, rows in zip(graded, places, strict=True):
            who = brief(result.submission.student)
            if not rows or result.status in ("missing", "unreadable", ERROR):
                left.append(f"{who} ({result.status if rows else 'no unambiguous matching row'})")
                continue
            for cells in (self.table[row] for row in rows):
                before = cells[self.column].strip()
                mark = self._mark(result)
                if before.upper() in KEPT:
                    left.append(f"{who} ({before})")
                    continue
                if self._is_locked(cells):
                    left.append(f"{who} (Moodle has locked the mark of {brief(cells[0])})")
                    continue
                if before and not (NUMBER.fullmatch(before) and _number(before) == _number(mark)):
                    replaced.append(f"{who} (was {brief(before)})")
                if result.status == UNVERIFIED:
                    unverified.append(who)
                cells[self.column] = mark
                entered = entered + 1
        heading = brief(self.table[0][self.column])
        absent = len(self.ids) - sum(map(len, places))
        remarks = [f'Entered {counted(entered, "mark")} under "{heading}", out of {self.most}.']
        remarks += [f"Replaced: {', '.join(replaced)}."] if replaced else []
        remarks += [f"Entered, but unverified: {', '.join(unverified)}."] if unverified else []
        remarks += [f"Left for you to enter: {', '.join(left)}."] if left else []
        why = " without a submission" if all(places) else ", including any of those above without a matching row"
        return remarks + ([f"Unchanged: {counted(absent, 'student')}{why}."] if absent else [])

    def _is_locked(self, cells: Sequence[str]) -> bool:
        """Moodle says so after the highest mark, or after the state of a marking workflow that follows it."""
        answers = cells[self.column + 2 : self.column + 4] if self.platform == "moodle" else ()
        return any(answer.strip().casefold() in NO for answer in answers)

    def _mark(self, result: Row) -> str:
        share = sum(mark.points for mark in result.marks) / sum(mark.worth for mark in result.marks)
        return f"{share * _number(self.most):.2f}".replace(".", "," if "," in self.most else ".")

    def content(self) -> bytes:
        """With commas and in UTF-8, which both importers read without being told."""
        text = io.StringIO()
        csv.writer(text).writerows(self.table)
        return text.getvalue().encode()


def read_export(path: str, column: str | None) -> Export:
    """`column` is the title or the id of an assignment in Canvas. Raises BadInput."""
    if re.search(r"\.(?:xlsx?|ods)$", path, re.IGNORECASE):
        raise BadInput(f"{visible(path)} is a workbook; give --gradebook the CSV file as it was exported")
    table = _table(_text_of(path), visible(path))
    headings = table[0]
    if "Section" in headings and (headings[:2] == ["Student", "ID"] or headings[:3] == ["LastName", "FirstName", "ID"]):
        return _of_canvas(path, table, column)
    if table[1:] and all(PARTICIPANT.fullmatch(cells[0]) for cells in table[1:]):
        return _of_moodle(path, table)
    raise BadInput(
        f"{visible(path)} is neither Canvas's gradebook, which begins with the headings Student and ID, nor "
        'the grading worksheet of an assignment in Moodle, whose rows begin like "Participant 7"'
    )


def _text_of(path: str) -> str:
    """Excel's plain CSV is in a local code page. A wrong guess at it would garble the comments that Moodle imports."""
    try:
        return read_text(path, LARGEST)
    except BadInput as error:
        if isinstance(error.__context__, UnicodeDecodeError):
            raise BadInput(f'{error}; give the file as it was exported, or save it as "CSV UTF-8"') from None
        raise


def _table(text: str, where: str) -> list[list[str]]:
    """The rows that are not empty, all of one length. A spreadsheet may have saved them with another separator."""
    text = re.sub(r"\Asep=.\n", "", text)
    tables = []
    for separator in ",;\t":
        with suppress(csv.Error):
            rows = csv.reader(io.StringIO(text), delimiter=separator, strict=True)
            tables.append([cells for cells in rows if "".join(cells).strip()])
    table = max(filter(None, tables), key=lambda rows: len(rows[0]), default=None)
    if table is None:
        raise BadInput(f"{where} is empty, or is not a CSV file")
    for number, cells in enumerate(table, 1):
        if any(cells[len(table[0]) :]) or len(cells) < min(len(table[0]), 4):
            raise BadInput(f"{where}, row {number}: it has {len(cells)} cells, and the first row has {len(table[0])}")
    return [(cells + [""] * len(table[0]))[: len(table[0])] for cells in table]


def _of_canvas(path: str, table: list[list[str]], wanted: str | None) -> Export:
    headings = table[0]
    where = visible(path)
    found = {at: words for at, heading in enumerate(headings) if (words := ASSIGNMENT.fullmatch(heading))}
    most = next((cells for cells in table if cells[0].strip() == "Points Possible"), None)
    if most is None:
        raise BadInput(f'{where} is missing the row "Points Possible"; export the gradebook again')
    found = {at: words for at, words in found.items() if "read only" not in most[at]}
    if not found:
        raise BadInput(f"{where} has no assignment; create and publish one in Canvas, and export the gradebook again")
    columns = [
        at
        for at, words in found.items()
        if wanted is None or wanted.strip().casefold() in (text.casefold() for text in (words[0], *words.groups()))
    ]
    if len(columns) != 1:
        titles = ", ".join(f'"{brief(words[0])}"' for words in found.values())
        raise BadInput(f"--column must name one assignment of {where}, by its title or its number: {titles}")
    if THOUSANDS.fullmatch(highest := most[columns[0]].strip()):
        raise BadInput(f'{where}: the assignment is worth "{highest}" points; write that number without a comma')
    id = headings.index("ID")
    ids = {row: cells[id].strip() for row, cells in enumerate(table) if cells[id].strip().isdecimal()}
    names = range(headings.index("Section"))
    return Export(path, "canvas", table, ids, names, columns[0], _highest(highest, where))


def _of_moodle(path: str, table: list[list[str]]) -> Export:
    """The headings are in the teacher's language, but the highest mark always follows the mark, and is in every row."""
    students = table[1:]
    for column in range(len(table[0]) - 2, 1, -1):
        highest = {cells[column + 1].strip() for cells in students}
        are_marks = all(not cells[column].strip() or NUMBER.fullmatch(cells[column].strip()) for cells in students)
        if are_marks and len(highest) == 1 and NUMBER.fullmatch(most := highest.pop()):
            ids = {row: PARTICIPANT.sub(r"\1", cells[0]) for row, cells in enumerate(table) if row}
            return Export(path, "moodle", table, ids, range(1, column), column, _highest(most, visible(path)))
    raise BadInput(
        f'{visible(path)} has no numbers under "Grade" and "Maximum grade"; configure the assignment to use points'
    )


def _highest(cell: str, where: str) -> str:
    if not NUMBER.fullmatch(cell.strip()) or not _number(cell):
        raise BadInput(f'{where}: the assignment is worth "{brief(cell)}" points; it needs a number such as 100.00')
    return cell.strip()


def _number(text: str) -> float:
    return float(text.replace(",", "."))


def _as_folder(name: str) -> str:
    """What is left of a name in Moodle's download, also after Windows has unpacked it."""
    kept = NOT_IN_FILE_NAMES.sub("", unicodedata.normalize("NFC", name))
    return " ".join(re.findall(r"[^\s_?*]+", kept))


def _words(name: str) -> list[str]:
    """In this form, "Lovelace, Ada" equals "ada_lovelace"."""
    return sorted(re.findall(r"[^\s,_]+", unicodedata.normalize("NFC", name).casefold()))
