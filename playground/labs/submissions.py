"""Finds a student's code among the files that they have handed in.

The lab's file may be called `raft-1.py`, `raft (1).py`, `RAFT.PY` or `raft.py.txt`. Of several, Canvas's latest upload
counts, then the one nearest the top, then the plain name, then the highest number. Without any, the only Python file
that is no test or helper is graded.
"""

import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from playground.io import MB, BadInput
from playground.labs.archives import ARCHIVE, File, inside

PYTHON = re.compile(r"(?:\.py)+(?:\.txt)?$", re.IGNORECASE)
"""The ending of a Python file. Windows hides endings, so its editors add a second one unseen."""
HAND_IN = re.compile(r"(?:\.(?:txt|json|py))+$", re.IGNORECASE)
"""The ending of the work for a lesson: answers and commands, a record, or code."""
MARKDOWN = re.compile(r"\.md$", re.IGNORECASE)
README = "readme.md"
"""Usually the teacher's instructions, which may contain sample answers."""
COPY = re.compile(r"(?:-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|-\d+| ?\(\d+\))+(?=(?:\.\w+)+$)")
"""What Canvas adds to the name of a file that is handed in again, from the eighth time on a UUID, and what a browser
adds to one that is saved again."""
NO_SOLUTION = re.compile(r"(?:tests?(?:_.*)?|.*_tests?|conftest|setup|__init__)\.py", re.IGNORECASE)
NODE_CLASS = re.compile(rb"^class\s+\w+\s*\([^)]*Node\b", re.MULTILINE)
LARGEST_FILE = MB
LARGEST_SUBMISSION = 10 * MB
MOST_FILES = 500
MOST_ZIPS = 5
"""How many archives of one student are opened, one inside the other or side by side."""
MOST_LISTED = 6


@dataclass
class Submission:
    """What one student has handed in. `notes` are for the teacher."""

    student: str
    id: str = ""
    is_late: bool = False
    files: list[File] = field(default_factory=list)
    uploads: dict[str, int] = field(default_factory=dict)
    """By the name of a file: Canvas's number for it, which is higher for a later one."""
    notes: list[str] = field(default_factory=list)
    email: str = ""


class Missing(BadInput):
    """Raised if a student has handed in nothing that could be the code."""


def is_python(name: str) -> bool:
    return bool(PYTHON.search(name))


def ending_for(wanted: str) -> re.Pattern[str]:
    """The ending of the files that can stand for the `wanted` one, which is Python for a lab and text for a lesson."""
    return PYTHON if is_python(wanted) else HAND_IN


def may_hold_code(name: str, wanted: str = ".py") -> bool:
    return bool(ending_for(wanted).search(name) or ARCHIVE.search(name))


def is_markdown_hand_in(name: str, wanted: str) -> bool:
    """Return whether a file may be a lesson's hand-in in Markdown. Labs never accept Markdown."""
    return not is_python(wanted) and bool(MARKDOWN.search(name)) and name.casefold() != README


def original_name(name: str) -> str:
    """The name that a Python file was meant to have. A module's name has no hyphen or bracket."""
    return PYTHON.sub(".py", COPY.sub("", name)) if is_python(name) else name


def defines_a_node(file: File) -> bool:
    return bool(NODE_CLASS.search(_source(file)))


def imports(file: File, name: str) -> bool:
    """Whether the code in `file` imports the Python file of this name."""
    module = re.escape(original_name(name).removesuffix(".py")).encode(errors="replace")
    return bool(re.search(rb"^[ \t]*(?:from|import)\b[^#\n]*\b%b\b" % module, _source(file), re.MULTILINE))


def _source(file: File) -> bytes:
    with suppress(BadInput):
        return file.read(LARGEST_FILE)
    return b""


def first_names(names: Sequence[str]) -> str:
    more = f" and {len(names) - MOST_LISTED} more" if len(names) > MOST_LISTED else ""
    return ", ".join(names[:MOST_LISTED]) + more


def copy_code(submission: Submission, target: Path) -> None:
    """Write the student's code to `target`, and the files beside it into the same folder. Raises BadInput."""
    files = _unzipped(submission, target.name)
    main = _main_file(submission, files, target.name)
    target.write_bytes(main.read(LARGEST_FILE))
    if main.path != (target.name,):
        submission.notes.append(f"graded {main.shown}")
    folder = main.path[:-1]
    room = LARGEST_SUBMISSION
    beside = [file for file in files if file.open and file is not main and file.path[: len(folder)] == folder]
    beside.sort(key=lambda each: (not is_python(each.name), [-n for n in _rank(submission, each)]))
    for file in beside[:MOST_FILES]:
        name = original_name(file.name)
        place = target.parent.joinpath(*file.path[len(folder) : -1], name)
        if room < 0 or ":" in "".join(file.path[len(folder) :]):  # On Windows, a colon names another drive.
            continue
        try:
            content = file.read(LARGEST_FILE)
        except BadInput as error:
            submission.notes += [str(error)] if name.endswith(".py") else []
            continue
        room -= len(content)
        with suppress(OSError, ValueError):  # The name is taken by a later version, or this system cannot store it.
            place.parent.mkdir(parents=True, exist_ok=True)
            with place.open("xb") as copy:
                copy.write(content)


def hand_in_of(submission: Submission, wanted: str) -> File:
    """A student's file for a lesson. One that is named after the lesson comes first. Raises BadInput."""
    files = [file for file in _unzipped(submission, wanted) if file.open]
    found = [file for file in files if HAND_IN.search(file.name)]
    if not found:  # Beside another hand-in, a Markdown file is more likely to contain notes, or the lesson itself.
        found = [file for file in files if is_markdown_hand_in(file.name, wanted)]
    if not found:
        problem = "no .txt, .md, .json or .py hand-in found"
        if others := [file.shown for file in submission.files if file.open or file.flaw]:
            raise BadInput(f"{problem}; the submission contains {first_names(others)}")
        raise Missing(problem)
    named = [file for file in found if Path(wanted).stem.casefold() in file.name.casefold()]
    return _latest(submission, named or found)


def _unzipped(submission: Submission, wanted: str) -> list[File]:
    """Archives are opened only until the lab's file is found, the latest first."""
    files = list(submission.files)
    opened = set[tuple[str, ...]]()
    while len(opened) < MOST_ZIPS and not _named(files, wanted):
        closed = [file for file in files if file.open and ARCHIVE.search(file.name) and file.path not in opened]
        if not closed:
            break
        best = max(_rank(submission, file) for file in closed)
        # Equals are all opened, because the order of a listing must not decide between two versions.
        for archive in [file for file in closed if _rank(submission, file) == best][: MOST_ZIPS - len(opened)]:
            opened.add(archive.path)
            try:
                files += inside(archive)
            except BadInput as error:
                files.append(archive._replace(open=None, flaw=str(error).removeprefix(f"{archive.shown} ")))
    submission.notes += [f"{file.shown} {file.flaw}" for file in files if file.flaw][:3]
    return files


def _named(files: Iterable[File], wanted: str) -> list[File]:
    return [file for file in files if file.open and original_name(file.name).casefold() == wanted.casefold()]


def _main_file(submission: Submission, files: Sequence[File], wanted: str) -> File:
    """The latest file of that name, or else the only one that can be the solution. Raises BadInput among equals."""
    found = _named(files, wanted)
    if not found and any(file.flaw and (file.name.lower() == wanted or ARCHIVE.search(file.name)) for file in files):
        raise BadInput(f"no {wanted} could be read")
    return _latest(submission, found or _under_another_name(files, wanted))


def _latest(submission: Submission, found: Sequence[File]) -> File:
    best = max(_rank(submission, file) for file in found)
    first, *rivals = sorted((file for file in found if _rank(submission, file) == best), key=lambda file: file.path)
    for rival in rivals:
        if rival.read(LARGEST_FILE) != first.read(LARGEST_FILE):
            raise BadInput(f"ambiguous submission: found both {first.shown} and {rival.shown}")
    if len(found) > 1:
        submission.notes.append(f"there are {len(found)} versions")
    return first


def _under_another_name(files: Sequence[File], wanted: str) -> list[File]:
    """The versions of the one Python file that is neither a test nor another's helper. Raises BadInput."""
    python = [file for file in files if file.open and is_python(file.name)][:MOST_FILES]
    found = [file for file in python if not NO_SOLUTION.fullmatch(original_name(file.name))]
    found = found or list(filter(defines_a_node, python))
    if not found:
        handed_in = first_names([file.shown for file in files if file.open])
        raise Missing(f"there is no {wanted}" + (f", only {handed_in}" if handed_in else ""))
    if nodes := list(filter(defines_a_node, found))[:MOST_LISTED]:
        # A file that imports a node may extend it, or merely run it.
        heirs = [file for file in found if b"\nclass " in _source(file) and any(imports(file, n.name) for n in nodes)]
        found = heirs or nodes
    if len(found) <= MOST_LISTED:
        found = [file for file in found if not any(imports(user, file.name) for user in found)] or found
    if len({original_name(file.name) for file in found}) > 1:
        raise BadInput(f"{wanted} not found; ambiguous candidates: {first_names([file.shown for file in found])}")
    return found


def _rank(submission: Submission, file: File) -> tuple[int, int, int]:
    """Higher for a later upload, then for a file nearer the top, then for the plain name, then for a later copy."""
    copy = COPY.search(file.name)
    number = int(re.findall(r"\d{1,6}", copy[0])[-1]) if copy else 10**6
    return submission.uploads.get(file.path[0], 0), -len(file.path), number
