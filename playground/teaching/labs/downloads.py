"""Lists the files in a folder or zip that strangers have filled. Nothing is unpacked, and no link is followed."""

from __future__ import annotations

import io
import lzma
import os
import re
import stat
import unicodedata
import zlib
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import IO, NamedTuple
from zipfile import BadZipFile, ZipFile, ZipInfo

from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.input_file import MB, written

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
