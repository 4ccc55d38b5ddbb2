"""Lists the files of a folder, a zip or a tar in one form.

Strangers have filled them, so nothing is unpacked to the disk, no link is followed, and every read has a limit.
"""

import bz2
import gzip
import io
import lzma
import os
import re
import stat
import tarfile
import unicodedata
import zlib
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import IO, Any, NamedTuple
from zipfile import BadZipFile, ZipFile, ZipInfo

from playground.io import MB, BadInput, brief, size_with_unit, visible

ARCHIVE = re.compile(r"\.(?:zip|tgz|tar(?:(?: ?\(\d+\))?\.(?:gz|bz2|xz))?)$", re.IGNORECASE)
"""The ending of an archive's name. A browser saves a second copy as `lab.tar (1).gz`."""
COMPRESSIONS: tuple[tuple[bytes, Callable[..., Any]], ...] = (
    (b"\x1f\x8b", gzip.open),
    (b"BZh", bz2.open),
    (b"\xfd7zXZ", lzma.open),
)
LARGEST_ZIP = 50 * MB
"""Bytes of an archive inside the download."""
LARGEST_TAR = 500 * MB
"""Bytes of a download that is a tar, unpacked."""
CLUTTER = ("__MACOSX", "__pycache__", "venv", "site-packages", "node_modules")
"""Left out, like everything whose name begins with a dot."""
DAMAGE = (OSError, EOFError, ValueError, RuntimeError, BadZipFile, tarfile.TarError, zlib.error, lzma.LZMAError)

# Flags of a zip's member.
UTF8_NAME = 0x800
ENCRYPTED = 0x1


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
            raise BadInput(f"{self.shown} is larger than {size_with_unit(most)}")
        return content


def in_folder(folder: str, without: str) -> Iterator[File]:
    """Its files and folders at all depths, except the folder `without`."""
    for parent, folders, files in os.walk(folder):
        folders[:] = [
            subfolder
            for subfolder in folders
            if not _is_clutter(subfolder) and not _same(Path(parent, subfolder), without)
        ]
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
        name = _name_of(member)
        is_link = stat.S_ISLNK(member.external_attr >> 16)
        is_locked = member.flag_bits & ENCRYPTED
        opener = None if name.endswith(("/", "\\")) else partial(archive.open, member)
        yield from _member(name, opener, "is a link" if is_link else "needs a password" if is_locked else "")


def in_tar(file: File, most: int) -> Iterator[File]:
    """It is unpacked in memory, to at most `most` bytes. Raises BadInput, or one of `DAMAGE`."""
    content = file.read(most)
    if unpacker := next((opener for magic, opener in COMPRESSIONS if content.startswith(magic)), None):
        content = file._replace(open=partial(unpacker, io.BytesIO(content))).read(most)
    archive = tarfile.TarFile(fileobj=io.BytesIO(content), encoding="utf-8", errors="replace")
    for member in archive:
        opener = partial(_extracted, archive, member) if member.isfile() else None
        yield from _member(_composed(member.name), opener, "" if member.isfile() or member.isdir() else "is a link")


def _member(name: str, opener: Callable[[], IO[bytes]] | None, flaw: str) -> Iterator[File]:
    """The entry of an archive, unless it is clutter."""
    name = name.replace("\\", "/")
    path = tuple(part for part in name.split("/") if part not in ("", "."))
    if not path or any(part != ".." and _is_clutter(part) for part in path):
        return
    if ".." in path or re.match(r"/|[A-Za-z]:/", name):
        yield File(("/".join(path),) if name[0] == "/" or ":" in path[0] else path, flaw="has an unsafe path")
    else:
        yield File(path, None if flaw else opener, flaw)


def inside(file: File) -> list[File]:
    """The members of an archive, as if it were a folder. Its content decides its kind. Raises BadInput."""
    try:
        content = file.read(LARGEST_ZIP)
        members = list(in_zip(ZipFile(io.BytesIO(content))) if content[:2] == b"PK" else in_tar(file, LARGEST_ZIP))
    except BadInput:
        raise
    except DAMAGE:
        raise BadInput(f"{file.shown} is damaged, or is neither a zip nor a tar") from None
    return [member._replace(path=(*file.path, *member.path)) for member in members]


def in_download(download: str, without: str, opened: ExitStack) -> list[File]:
    """The files of a folder, zip or tar, which can be read until `opened` is closed. Raises BadInput."""
    if os.path.isdir(download):
        return list(in_folder(download, without))
    if not os.path.isfile(download):
        raise BadInput(f'no such directory or ZIP archive "{visible(download)}"')
    try:
        if ARCHIVE.search(download) and not download.lower().endswith(".zip"):
            return list(in_tar(File((download,), partial(_opened, Path(download))), LARGEST_TAR))
        return list(in_zip(opened.enter_context(ZipFile(download))))
    except BadInput:
        raise
    except DAMAGE:
        raise BadInput(f"{visible(download)} is not a directory or a readable ZIP or tar archive") from None


def _extracted(archive: tarfile.TarFile, member: tarfile.TarInfo) -> IO[bytes]:
    return archive.extractfile(member) or io.BytesIO()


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
