"""Sorts the files of a class's download by student.

One layout is decided for the whole download, because a single name proves little: `lab_1_20231234_echo.py` may be
Canvas's name for a file of the student "lab". Where two readings give different students, nothing is guessed.
"""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations, takewhile
from math import log
from statistics import median
from typing import NamedTuple

import msgspec

from playground.io import MB, BadInput, brief, visible, warn
from playground.labs.archives import ARCHIVE, File
from playground.labs.submissions import (
    MARKDOWN,
    Submission,
    defines_a_node,
    ending_for,
    first_names,
    imports,
    is_markdown_hand_in,
    is_python,
    may_hold_code,
    original_name,
)

METADATA = "submission_metadata.yml"
LAYOUTS = {
    "moodle": "submissions are named NAME_ID_assignsubmission_file",
    "canvas": "files are named NAME_ID_UPLOAD_FILE",
    "blackboard": "files are named ASSIGNMENT_LOGIN_attempt_TIME_FILE",
    "gradescope": f"students are listed in {METADATA}",
    "classroom": "directories are named ASSIGNMENT-LOGIN",
    "plain": "each directory, archive or solution file is one submission",
}
MOODLE = re.compile(r"(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z]+(?:_(?P<file>.*))?", re.DOTALL)
CANVAS = re.compile(
    r"(?:(?P<late>LATE|late)_)?(?P<id>\d{1,20}|anon_[^\W_]+)_(?:(?P<upload>\d{1,20})_(?P<file>.+)|(?:text|link)\.html)"
)
"""What follows the student's name."""
BLACKBOARD = re.compile(r"(?P<who>.+_.+?)_(?P<word>[^\W\d_]+)_(?P<time>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)")
"""The word is "attempt" in English. The file that ends after the time is a receipt."""
CLONES = "-submissions"
DOCUMENT = re.compile(r"\.(?:pdf|docx?|odt|ipynb|rar|7z)$", re.IGNORECASE)
"""What students hand in instead of their code."""
AGAIN = re.compile(r"(?: ?\(\d+\)|-\d|[ _-]+(?:copy|final|late|new|old|resubmission|v\d+))+$", re.IGNORECASE)
"""What is added to the name of a second version."""
LARGEST_METADATA = 50 * MB


class Place(NamedTuple):
    """Whose a file or folder at the top of the download is. `file` is what the student called it, if it is theirs."""

    student: str
    id: str = ""
    file: str = ""
    is_late: bool = False
    upload: int = 0
    attempt: str = ""
    email: str = ""


Places = dict[str, list[Place]]
"""By the name of an entry at the top. The work of a group has a place for each member."""


class Unclear(BadInput):
    """Raised if students might be merged or split."""

    def __init__(self, doubt: str, layouts: Iterable[str]) -> None:
        options = " or ".join(f"--layout {layout} ({LAYOUTS[layout]})" for layout in layouts)
        super().__init__(f"{doubt}; give each student one top-level directory, or add {options}")


def read_class(files: Sequence[File], download: str, wanted: str, layout: str | None) -> tuple[str, list[Submission]]:
    """The layout, and the students in the order of their names. `wanted` is the lab's file. Raises BadInput.

    A given `layout` is believed, also where students might be merged or split.
    """
    for file in files:
        if file.flaw and (len(file.path) == 1 or file.path[0] == ".."):
            warn(f"{file.shown} {file.flaw}, and is left out")
    files = [file for file in files if file.path[0] != ".." and "/" not in file.path[0]]
    folder = ARCHIVE.sub("", os.path.basename(os.path.abspath(download)))
    while wrapper := _wrapper(files, wanted):
        folder = wrapper
        files = [file._replace(path=file.path[1:]) for file in files if file.path[1:]]
    top = _Top(files, folder, wanted)
    chosen = layout or top.layout()
    named = top.places(chosen)
    if not named and chosen not in ("plain", "classroom"):
        raise BadInput(f"no name in {visible(download)} fits the layout {chosen}, in which {LAYOUTS[chosen]}")
    if not named and wanted in top.loose and not any(file.name == wanted for file in files if file.path[1:]):
        work = "its directory" if is_python(wanted) else f"its {wanted}"
        raise BadInput(f"{visible(download)} is one submission, not a class; grade {work} without --csv")
    others = top.by_their_names([name for name in top.entries if name not in named], is_class=not named)
    if layout is None:
        top.refuse_splits(named, others, chosen)
        _refuse_merges(files, others, wanted, chosen)
    if left_out := [brief(name) for name in top.entries if name not in named | others and name != METADATA]:
        warn(f"skipped files that belong to no submission: {first_names(left_out)}")
    submissions = _collected(files, named | others, wanted)
    if not submissions:
        kind = "Python" if is_python(wanted) else "text"
        raise BadInput(f"{visible(download)} has no submissions; expected directories, zip files or {kind} files")
    strays = {(place.student, place.id) for places in others.values() for place in places} if named else set()
    for submission in submissions:
        if (submission.student, submission.id) in strays:
            submission.notes.append(f"its name does not fit the layout {chosen}")
    return chosen, sorted(submissions, key=lambda own: (own.student.casefold(), own.student, own.id))


class _Top:
    """The entries at the top of a download, whose names say whose they are."""

    def __init__(self, files: Sequence[File], folder: str, wanted: str) -> None:
        self.entries = sorted({file.path[0] for file in files})
        self.loose = {file.name: file for file in files if len(file.path) == 1 and (file.open or file.flaw)}
        self.wanted = wanted
        self.prefix = folder.removesuffix(CLONES) + "-" if folder.endswith(CLONES) else ""

    def layout(self) -> str:
        """Raises Unclear."""
        if METADATA in self.loose:
            return "gradescope"
        for layout in ("moodle", "blackboard"):
            if self.places(layout):
                return layout
        canvas = self.places("canvas")
        code = [name for name in self.entries if name not in self.loose or may_hold_code(name, self.wanted)]
        if not canvas or 2 * len(canvas) < len(code) or not _could_be_canvas(canvas):
            return "classroom" if self.prefix else "plain"
        if len({place.student for (place,) in canvas.values()}) == 1:
            whole = [name for name in canvas if ARCHIVE.search(name) or self._is_solution(name)]
            for first, second in combinations(whole, 2):
                if canvas[first][0].id == canvas[second][0].id:
                    raise Unclear(_one_or_two(first, second), ("canvas", "plain"))
        return "canvas"

    def _is_solution(self, name: str) -> bool:
        return name in self.loose and defines_a_node(self.loose[name])

    def places(self, layout: str) -> Places:
        """The entries whose names an export with this layout has made."""
        match layout:
            case "moodle":
                found = {name: words for name in self.entries if (words := MOODLE.fullmatch(name))}
                return {
                    name: [Place(words["name"], words["id"] or "", words["file"] or "")]
                    for name, words in found.items()
                }
            case "canvas":
                return _in_canvas(self.entries)
            case "blackboard":
                return _in_blackboard(self.entries, self.loose)
            case "gradescope" if METADATA in self.loose:
                return _in_gradescope(self.loose[METADATA])
        return {}

    def by_their_names(self, names: Sequence[str], is_class: bool) -> Places:
        """The entries that are named after their students. Unless they are the whole class, only code counts."""
        found = {name: [Place(name.removeprefix(self.prefix) or name)] for name in names if name not in self.loose}
        # Python files beside the lab's own file are the teacher's.
        is_teachers = self.wanted in self.loose
        readable = [name for name in names if name in self.loose and self.loose[name].open]
        code = [name for name in readable if may_hold_code(name, self.wanted)]
        for name in code:
            student = ending_for(self.wanted).sub("", ARCHIVE.sub("", name)).removeprefix(self.prefix) or name
            is_for_lab = is_python(name) and is_python(self.wanted)
            if not (is_for_lab and is_teachers):
                found[name] = [Place(student, file=self.wanted if is_for_lab else name)]
        markdown = [name for name in readable if is_class and _is_students_markdown(name, self.wanted)]
        for name in markdown:
            found[name] = [Place(MARKDOWN.sub("", name).removeprefix(self.prefix) or name, file=name)]
        for main, other, called in self._siblings(names):
            if main in found and (imports(self.loose[main], called) or not may_hold_code(other)):
                found[other] = [found[main][0]._replace(file=called)]
        for name in names if is_class and (code or markdown) else ():
            if name not in found and DOCUMENT.search(name):
                found[name] = [Place(DOCUMENT.sub("", name), file=name)]
        return found

    def _siblings(self, names: Sequence[str]) -> Iterator[tuple[str, str, str]]:
        """Files such as `ada_echo.py` and `ada_util.py`, and what the second is called without their beginning."""
        mains = [name for name in names if name in self.loose and re.search(rf"[ _-]{re.escape(self.wanted)}$", name)]
        for main in sorted(mains, key=len):
            start = main.removesuffix(self.wanted)
            for other in names:
                is_own_work = other in mains and not other.startswith(f"{start}test")
                if other.startswith(start) and other in self.loose and not is_own_work:
                    yield main, other, other.removeprefix(start)

    def refuse_splits(self, named: Places, others: Places, layout: str) -> None:
        """Raise Unclear if two entries that would get a row each may be one student's."""
        for first, second in self._alike(named, others, layout):
            raise Unclear(_one_or_two(first, second), (layout,))

    def _alike(self, named: Places, others: Places, layout: str) -> Iterator[tuple[str, str]]:
        students = {name: place.student for name, (place,) in others.items()}
        for main, other, _ in self._siblings(list(others)):
            if students[main] != students[other]:
                yield main, other
        by_spelling: dict[str, str] = {}
        for name in sorted(students, key=lambda name: len(students[name])) if layout != "classroom" else ():
            student = students[name].casefold()
            first = by_spelling.get(student) or by_spelling.get(AGAIN.sub("", student))
            if first and students[first] != students[name]:
                yield first, name
            by_spelling[student] = name
        for stray, student in students.items() if named else ():
            words = re.findall(r"[^\W\d_]{3,}", student.casefold().replace(self.wanted.removesuffix(".py"), ""))
            for name, places in named.items():
                if words and any(all(word in place.student.casefold() for word in words) for place in places):
                    yield name, stray
        # Files of a second export would each become a student.
        for export in (_in_canvas(list(others)), _in_blackboard(list(others), {})):
            for (first, (one,)), (second, (two,)) in combinations(export.items(), 2):
                if one[:2] == two[:2] and (one.attempt or _could_be_canvas(export)):
                    yield first, second


def _is_students_markdown(name: str, wanted: str) -> bool:
    """Return whether a Markdown file at the top of a download is a hand-in, and not the lesson itself."""
    return is_markdown_hand_in(name, wanted) and MARKDOWN.sub(".txt", name) != wanted


def _one_or_two(first: str, second: str) -> str:
    return f'"{brief(first)}" and "{brief(second)}" may be the work of one student or of two'


def _wrapper(files: Sequence[File], wanted: str) -> str:
    """The name of a folder that holds the whole class, if that is all there is."""
    tops = {file.path[0] for file in files if file.path[1:] or _may_be_work(file.name, wanted)}
    if len(tops) != 1 or _is_exported(top := tops.pop()) or any(_is_the_file(file.path[1:], wanted) for file in files):
        return ""
    below = [name for file in files for name in file.path[1:]]
    if top.endswith(CLONES) or any(_is_exported(name) or name.endswith(CLONES) or name == METADATA for name in below):
        return top
    # One student's own folder may have several folders too, but the lab's file is in only one of them.
    has_code = {file.path[1] for file in files if file.path[1:] and _may_be_code(file, wanted)}
    return top if len(has_code) > 1 or below.count(wanted) > 1 else ""


def _may_be_work(name: str, wanted: str) -> bool:
    return may_hold_code(name, wanted) or _is_exported(name) or name == METADATA


def _refuse_merges(files: Sequence[File], others: Places, wanted: str, layout: str) -> None:
    """Raise Unclear if the folders that would each be a student seem to be sections, with several students each."""
    inner: defaultdict[str, set[str]] = defaultdict(set)
    for top, *rest in (file.path for file in files if file.path[0] in others and file.path[1:]):
        if words := MOODLE.fullmatch(rest[0]) or BLACKBOARD.fullmatch(rest[0]):
            inner[top].add(words[1])
        elif readings := _canvas_readings(rest[0]):
            inner[top].add(readings[0].student)
        elif _is_the_file(rest[1:], wanted) or (ARCHIVE.search(rest[0]) and not rest[1:]):
            inner[top].add(rest[0])
    crowded = sorted(top for top, names in inner.items() if len(names) > 1)
    if 2 * len(crowded) > len(others):
        first, second, *_ = sorted(inner[crowded[0]])
        raise Unclear(_one_or_two(f"{crowded[0]}/{first}", f"{crowded[0]}/{second}"), (layout,))


def _is_exported(name: str) -> bool:
    return bool(MOODLE.fullmatch(name) or BLACKBOARD.fullmatch(name) or _canvas_readings(name))


def _may_be_code(file: File, wanted: str) -> bool:
    has_ending = bool(ending_for(wanted).search(file.name)) or _is_students_markdown(file.name, wanted)
    is_at_top = len(file.path) == 2 and has_ending
    name = MARKDOWN.sub(".txt", file.name) if len(file.path) > 2 and not is_python(wanted) else file.name
    return is_at_top or _is_the_file([name], wanted) or bool(ARCHIVE.search(file.name))


def _is_the_file(path: Sequence[str], wanted: str) -> bool:
    return len(path) == 1 and original_name(path[0]).casefold() == wanted.casefold()


def _collected(files: Sequence[File], places: Places, wanted: str) -> list[Submission]:
    """Of several attempts, the last one with code counts."""
    by_student: defaultdict[tuple[str, str, str], list[Place]] = defaultdict(list)
    entries: defaultdict[Place, list[File]] = defaultdict(list)
    for place in (place for own in places.values() for place in own):
        by_student[place.student, place.id, place.email].append(place)
    for file in files:
        for place in places.get(file.path[0], ()):
            if path := (place.file, *file.path[1:]) if place.file else file.path[1:]:
                entries[place].append(file._replace(path=path))
    submissions = []
    for (student, id, email), own in by_student.items():
        submission = Submission(student, id, any(place.is_late for place in own), email=email)
        attempts = sorted({place.attempt for place in own})
        work = [place for place in own if may_hold_code(place.file, wanted) or is_markdown_hand_in(place.file, wanted)]
        attempt = max((place.attempt for place in work), default=attempts[-1])
        if len(attempts) > 1:
            submission.notes.append(f"attempt {attempts.index(attempt) + 1} of {len(attempts)} counts")
        for place in dict.fromkeys(place for place in own if place.attempt == attempt):
            submission.files += entries[place]
            submission.uploads[place.file] = place.upload
        submissions.append(submission)
    return submissions


# ---------------------------------------------------------------- the exports


def _canvas_readings(name: str) -> list[Place]:
    """There are two if the student's name ends in a number, as `team_2` does, or the file's name begins with one."""
    readings = []
    for start in (0, *(gap.end() for gap in re.finditer("_", name))):
        student = name[: max(0, start - 1)]
        words = CANVAS.fullmatch(name, start)
        # Canvas removes spaces and signs from a student's name, and numbers between underscores.
        if not words or re.search(r"[\s.]|_\d+_|(?:^|_)(?:LATE|late)$", student):
            continue
        if start or words["id"].startswith("anon_"):
            late, id, upload, file = words.groups("")
            readings.append(Place(student or id, id, file or name.rpartition("_")[2], bool(late), int(upload or 0)))
    return readings


def _in_canvas(names: Sequence[str]) -> Places:
    """Of two readings, the one counts whose upload has a number like those of the other files."""
    readings = {name: found for name in names if (found := _canvas_readings(name))}
    certain = [found[0] for found in readings.values() if len(found) == 1]
    uploads = [place.upload for place in certain if place.upload]
    known = {(place.student, place.id) for place in certain}

    def oddness(place: Place) -> tuple[bool, float]:
        if uploads and place.upload:
            return place[:2] not in known, abs(log(place.upload / median(uploads)))
        return place[:2] not in known, len(place.id) <= 2  # Such a number is rather a group's than a user's.

    return {name: [min(found, key=oddness)] for name, found in readings.items()}


def _could_be_canvas(places: Places) -> bool:
    """Canvas numbers each upload anew, and exports one attempt of each student, whose files have different names."""
    found = [place for (place,) in places.values()]
    uploads = [place.upload for place in found if place.upload]
    has_one_name_each = len({place[:2] for place in found}) == len({place.id for place in found})
    return has_one_name_each and len(set(uploads)) == len(uploads) and len({place[:3] for place in found}) == len(found)


def _in_blackboard(names: Sequence[str], loose: dict[str, File]) -> Places:
    """A login may have underscores, like the title before it. The receipt tells where one ends and the other begins."""
    found = {name: words for name in names if (words := BLACKBOARD.fullmatch(name))}
    if len({words["word"] for words in found.values()}) != 1:
        return {}
    columns = zip(*(words["who"].split("_")[:-1] for words in found.values()), strict=False)
    title = "_".join(column[0] for column in takewhile(lambda column: len(set(column)) == 1, columns))
    logins = {words["who"]: words["who"].removeprefix(f"{title}_") for words in found.values()}
    for name, words in found.items():
        if not words["file"] and name in loose and loose[name].open:
            heading = loose[name].read(MB).decode(errors="replace").partition("\n")[0]
            if (login := re.search(r"\(([^()]+)\)\s*$", heading)) and words["who"].endswith(f"_{login[1]}"):
                logins[words["who"]] = login[1]
    for (first, login_1), (second, login_2) in combinations(logins.items(), 2):
        if login_1 == login_2:
            raise BadInput(f'"{brief(first)}" and "{brief(second)}" are two assignments; download only one')
    return {
        name: [Place(logins[words["who"]], file=words["file"] or "", attempt=words["time"])]
        for name, words in found.items()
    }


class _Submitter(msgspec.Struct, rename=lambda name: f":{name}"):
    name: str = ""
    sid: str = ""
    email: str = ""


class _Entry(msgspec.Struct, rename=lambda name: f":{name}"):
    submitters: list[_Submitter] = []


def _in_gradescope(metadata: File) -> Places:
    import yaml  # It costs every other command its start.

    # Exports have marks for the end of a document between their entries. The base loader keeps an id such as 007.
    text = re.sub(rb"(?m)^(?:---|\.\.\.)[ \r]*$", b"", metadata.read(LARGEST_METADATA))
    try:
        entries = msgspec.convert(yaml.load(text, getattr(yaml, "CBaseLoader", yaml.BaseLoader)), dict[str, _Entry])
    except (yaml.YAMLError, msgspec.ValidationError, RecursionError) as error:
        cause = brief(" ".join(str(error).split()), 200)
        raise BadInput(f"{METADATA} is not valid Gradescope metadata: {cause}") from None
    places: Places = {}
    seen: dict[Place, str] = {}
    for folder, entry in entries.items():
        for who in entry.submitters:
            place = Place(who.name or who.email or folder, who.sid, email=who.email)
            if seen.setdefault(place, folder) != folder:
                both = f"{brief(seen[place])} and {brief(folder)}"
                raise BadInput(f"{METADATA} names {brief(place.student)} for both {both}; remove one of the entries")
            places.setdefault(folder, []).append(place)
    return places
