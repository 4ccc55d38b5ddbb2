"""Lists the files of a class's download, sorts them by student, and finds each student's code.

Moodle names a folder `NAME_ID_assignsubmission_file`, or puts that before each file's name. Canvas names each file
`NAME[_LATE]_ID_UPLOAD_FILE`. GitHub Classroom clones into `ASSIGNMENT-submissions/ASSIGNMENT-LOGIN`. Any other folder,
zip or Python file is named after its student.

Strangers have filled the folder or zip, so nothing is unpacked, and no link is followed.
"""

from __future__ import annotations

import io
import lzma
import os
import re
import stat
import unicodedata
import zlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import IO, NamedTuple
from zipfile import BadZipFile, ZipFile, ZipInfo

from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.input_file import MB, written
from playground.io.notices import warn

MOODLE = re.compile(r"(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z]+(?:_(?P<file>.*))?", re.DOTALL)
CANVAS = re.compile(
    r"(?:(?!LATE_)(?P<name>\w+?)_)??(?:(?P<late>LATE|late)_)?(?P<id>\d+|anon_[^\W_]+)_"
    r"(?:(?P<upload>\d+)_(?P<file>.+)|(?:text|link)\.html)"
)
COPY = re.compile(r"(?:-\d+| ?\(\d+\))+(?=\.\w+$)")
"""What Canvas adds to the name of a file that is handed in again, and a browser to one that is saved again."""
CLONES = "-submissions"
LARGEST_FILE, LARGEST_SUBMISSION, MOST_FILES = MB, 10 * MB, 500
MOST_ZIPS = 5
"""How many zips of one student are opened, one inside the other or side by side."""
LARGEST_ZIP = 50 * MB
"""Bytes of a zip inside the download."""
CLUTTER = ("__MACOSX", "__pycache__", "venv", "site-packages", "node_modules")
"""Left out, like everything whose name begins with a dot."""
DAMAGE = (OSError, EOFError, ValueError, RuntimeError, BadZipFile, zlib.error, lzma.LZMAError)
UTF8_NAME, ENCRYPTED = 0x800, 0x1
"""Flags of a zip's member."""


class File(NamedTuple):
    """An entry without `open` is a folder, or has a `flaw` that forbids reading it."""

    path: tuple[str, ...]
    open: Callable[[], IO[bytes]] | None = None
    flaw: str = ""

    @property
    def name(self) -> str:
        return self.path[-1]

    @property
    def shown(self) -> str:
        return brief("/".join(self.path))

    def read(self, most: int) -> bytes:
        """Raises BadInput. The size that a zip claims is not believed."""
        if self.open is None:
            raise BadInput(f"{self.shown} {self.flaw or 'is a folder'}")
        try:
            with self.open() as file:
                content = file.read(most + 1)
        except DAMAGE:
            raise BadInput(f"{self.shown} is damaged or cannot be read") from None
        if len(content) > most:
            raise BadInput(f"{self.shown} is larger than {written(most)}")
        return content


def in_folder(folder: str, without: str) -> Iterator[File]:
    """Its files and folders at all depths, except the folder `without`."""
    for parent, folders, files in os.walk(folder):
        folders[:] = [each for each in folders if not _is_clutter(each) and not _same(Path(parent, each), without)]
        for place in (Path(parent, each) for each in sorted((*folders, *files)) if not _is_clutter(each)):
            path = tuple(map(_composed, place.relative_to(folder).parts))
            if place.is_symlink():
                yield File(path, flaw="is a link")
            elif place.is_file():
                yield File(path, partial(_opened, place))
            elif place.is_dir():
                yield File(path)


def in_zip(archive: ZipFile) -> Iterator[File]:
    """They can be read while the archive is open."""
    for member in archive.infolist():
        name = _name_of(member).replace("\\", "/")
        path = tuple(each for each in name.split("/") if each not in ("", "."))
        if not path or any(each != ".." and _is_clutter(each) for each in path):
            continue
        if ".." in path or re.match(r"/|[A-Za-z]:/", name):
            yield File(("/".join(path),) if name[0] == "/" or ":" in path[0] else path, flaw="has an unsafe path")
        elif stat.S_ISLNK(member.external_attr >> 16):
            yield File(path, flaw="is a link")
        elif member.flag_bits & ENCRYPTED:
            yield File(path, flaw="needs a password")
        else:
            yield File(path, None if name.endswith("/") else partial(archive.open, member))


def inside(file: File) -> list[File]:
    """The members of a zip, as if it were a folder. Raises BadInput."""
    try:
        archive = ZipFile(io.BytesIO(file.read(LARGEST_ZIP)))
    except BadInput:
        raise
    except DAMAGE:
        raise BadInput(f"{file.shown} is damaged, or is not a zip") from None
    return [each._replace(path=(*file.path, *each.path)) for each in in_zip(archive)]


def _opened(path: Path) -> IO[bytes]:
    return path.open("rb")


def _same(one: Path, other: str) -> bool:
    return os.path.realpath(one) == os.path.realpath(other)


def _is_clutter(name: str) -> bool:
    return name.startswith(".") or name in CLUTTER


def _name_of(member: ZipInfo) -> str:
    """Many programs write UTF-8 without setting the flag for it."""
    if not member.flag_bits & UTF8_NAME:
        with suppress(UnicodeError):
            return _composed(member.filename.encode("cp437").decode())
    return _composed(member.filename)


def _composed(name: str) -> str:
    """macOS stores an accent apart from its letter, and such a name would not match that in a list of students."""
    return unicodedata.normalize("NFC", name)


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


class Missing(BadInput):
    """Raised if a student has handed in nothing that could be the code."""


def by_student(files: Sequence[File], download: str, wanted: str) -> list[Submission]:
    """In the order of the names. `download` is the name of the folder or zip, and `wanted` that of the lab's file."""
    for each in files:
        if each.flaw and (len(each.path) == 1 or each.path[0] == ".."):
            warn(f"{each.shown} {each.flaw}, and is left out")
    files = [each for each in files if each.path[0] != ".." and "/" not in each.path[0]]
    while wrapper := _wrapper(files, wanted):
        download, files = wrapper, [each._replace(path=each.path[1:]) for each in files if each.path[1:]]
    prefix = download.removesuffix(CLONES) + "-" if download.endswith(CLONES) else ""
    is_single = any(each.path == (wanted,) for each in files)
    found: dict[tuple[str, str], Submission] = {}
    for file in files:
        top, *rest = file.path
        if match := MOODLE.fullmatch(top) or CANVAS.fullmatch(top):
            words = match.groupdict("")
            key = words["name"] or words["id"], words["id"]
            own = found.setdefault(key, Submission(*key))
            own.is_late |= bool(words.get("late"))
            own.uploads[words["file"]] = max(own.uploads.get(words["file"], 0), int(words.get("upload") or 0))
            rest = [words["file"], *rest] if words["file"] else rest
            if own.uploads[words["file"]] == int(words.get("upload") or 0) > 0:
                own.files = [each for each in own.files if each.path != tuple(rest)]
            elif words.get("upload"):
                continue
        elif rest or file.open is None:
            own = found.setdefault((top, ""), Submission(top.removeprefix(prefix) or top))
        elif top.lower().endswith(".zip") or (top.lower().endswith(".py") and not is_single):
            name, rest = top.rpartition(".")[0], [top if top.lower().endswith(".zip") else wanted]
            own = found.setdefault((name, ""), Submission(name.removeprefix(prefix) or name))
        else:
            continue
        if rest:
            own.files.append(file._replace(path=tuple(rest)))
    return sorted(found.values(), key=lambda each: (each.student.casefold(), each.student, each.id))


def _wrapper(files: Sequence[File], wanted: str) -> str:
    """The name of a folder that holds the whole class, if that is all there is."""
    tops = {each.path[0] for each in files}
    if len(tops) != 1 or _is_exported(top := tops.pop()) or any(each.path[1:] == (wanted,) for each in files):
        return ""
    below = [name for each in files for name in each.path[1:]]
    if top.endswith(CLONES) or any(_is_exported(each) or each.endswith(CLONES) for each in below):
        return top
    # One student's own folder may have several folders too, but the lab's file is in only one of them.
    has_code = {each.path[1] for each in files if each.path[1:] and _may_be_code(each, wanted)}
    return top if len(has_code) > 1 or sum(each == wanted for each in below) > 1 else ""


def _is_exported(name: str) -> bool:
    return bool(MOODLE.fullmatch(name) or CANVAS.fullmatch(name))


def _may_be_code(file: File, wanted: str) -> bool:
    return file.name == wanted or file.name.endswith(".zip") or (len(file.path) == 2 and file.name.endswith(".py"))


def copy_code(submission: Submission, target: Path) -> None:
    """Write the student's code to `target`, and the files beside it into the same folder. Raises BadInput."""
    files = _unzipped(submission, target.name)
    main = _main_file(submission, files, target.name)
    target.write_bytes(main.read(LARGEST_FILE))
    if main.path != (target.name,):
        submission.notes.append(f"graded {main.shown}")
    folder, room = main.path[:-1], LARGEST_SUBMISSION
    beside = [each for each in files if each.open and each is not main and each.path[: len(folder)] == folder]
    beside.sort(key=lambda each: (not each.name.endswith(".py"), [-n for n in _rank(submission, each)]))
    for file in beside[:MOST_FILES]:
        # A module's name has no hyphen or bracket, so these come from handing it in again.
        name = COPY.sub("", file.name) if file.name.endswith(".py") else file.name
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


def _unzipped(submission: Submission, wanted: str) -> list[File]:
    """Zips are opened only if the code may be in one."""
    files, opened = list(submission.files), set[tuple[str, ...]]()
    while len(opened) < MOST_ZIPS:
        zips = [each for each in files if each.open and each.name.lower().endswith(".zip") and each.path not in opened]
        newest = max(zips, key=lambda each: _rank(submission, each), default=None)
        if newest is None or any(
            _rank(submission, each)[0] >= _rank(submission, newest)[0] for each in _named(files, wanted)
        ):
            break
        opened.add(newest.path)
        try:
            files += inside(newest)
        except BadInput as error:
            files.append(newest._replace(open=None, flaw=str(error).removeprefix(f"{newest.shown} ")))
    submission.notes += [f"{each.shown} {each.flaw}" for each in files if each.flaw][:3]
    return files


def _named(files: Iterable[File], wanted: str) -> list[File]:
    return [each for each in files if each.open and COPY.sub("", each.name).casefold() == wanted.casefold()]


def _main_file(submission: Submission, files: Sequence[File], wanted: str) -> File:
    """The latest file of that name, or else the only Python file. Raises BadInput, and does not guess among equals."""
    found = _named(files, wanted)
    if not found and any(each.flaw and each.name.lower().endswith((wanted.lower(), ".zip")) for each in files):
        raise BadInput(f"no {wanted} could be read")
    if not found:
        found = [each for each in files if each.open and each.name.lower().endswith(".py")]
        if len({COPY.sub("", each.name) for each in found}) != 1:
            raise Missing(f"there is no {wanted}")
    best = max(_rank(submission, each) for each in found)
    first, *rivals = sorted((each for each in found if _rank(submission, each) == best), key=lambda each: each.path)
    for each in rivals:
        if each.read(LARGEST_FILE) != first.read(LARGEST_FILE):
            raise BadInput(f"both {first.shown} and {each.shown} could be meant")
    if len(found) > 1:
        submission.notes.append(f"there are {len(found)} versions")
    return first


def _rank(submission: Submission, file: File) -> tuple[int, int, int]:
    """Higher for a later upload, then for a file nearer the top, then for the plain name, then for a later copy."""
    copy = COPY.search(file.name)
    number = int(re.findall(r"\d{1,6}", copy[0])[-1]) if copy else 10**6
    return submission.uploads.get(file.path[0], 0), -len(file.path), number
