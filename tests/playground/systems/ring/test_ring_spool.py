"""The spool keeps the content of files on the real disk by digest, and frees it afterwards."""

from __future__ import annotations

import hashlib
import os
import signal
import tempfile
from pathlib import Path

import pytest
from helpers.platforms import needs_linux, needs_unix
from hypothesis import given, settings
from hypothesis import strategies as st

from algorithms.ring.versions import Chunk
from playground.io.errors import BadInput
from playground.systems.ring.language import spool as spooling
from playground.systems.ring.language.spool import LARGEST_CHUNK, SMALLEST_CHUNK, Spool, check_file, chunk_size


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder for the files of spools."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "spools"))
    (tmp_path / "spools").mkdir()
    return tmp_path


def a_file(folder: Path, content: bytes) -> str:
    path = folder / "file.bin"
    path.write_bytes(content)
    return str(path)


def spools(folder: Path) -> list[Path]:
    return list((folder / "spools").iterdir())


def test_a_file_comes_back_piece_by_piece(folder: Path) -> None:
    content = bytes(range(256)) * 100
    spool = Spool()
    manifest = spool.take(a_file(folder, content))
    assert (manifest.size, manifest.sha256) == (25_600, hashlib.sha256(content).hexdigest())
    assert {chunk.size for chunk in manifest.chunks} == {SMALLEST_CHUNK, 25_600 % SMALLEST_CHUNK}
    assert b"".join(spool.read(chunk) or b"" for chunk in manifest.chunks) == content
    assert spool.manifest(manifest.sha256) == manifest


def test_equal_pieces_lie_there_once(folder: Path) -> None:
    spool = Spool()
    manifest = spool.take(a_file(folder, bytes(10 * SMALLEST_CHUNK)))
    assert len(manifest.chunks) == 10
    assert spool._file is not None
    assert os.fstat(spool._file.fileno()).st_size == SMALLEST_CHUNK


def test_an_empty_file_has_no_pieces(folder: Path) -> None:
    assert Spool().take(a_file(folder, b"")).chunks == ()
    assert spools(folder) == []


@settings(deadline=None, max_examples=25)
@given(st.binary(max_size=3 * SMALLEST_CHUNK))
def test_bytes_and_files_are_cut_alike(content: bytes) -> None:
    with tempfile.NamedTemporaryFile() as file:
        file.write(content)
        file.flush()
        assert Spool().take(file.name) == Spool().take_bytes(content)


def test_chunks_are_powers_of_two_up_to_one_mebibyte() -> None:
    assert [chunk_size(size) for size in (0, 300_000, 3_100_000, 64 << 20, 1 << 30)] == [
        SMALLEST_CHUNK, 8_192, 65_536, LARGEST_CHUNK, LARGEST_CHUNK,
    ]  # fmt: skip


@needs_unix
def test_nothing_is_left_behind_however_the_process_ends(folder: Path) -> None:
    child = os.fork()
    if child == 0:
        Spool().take(a_file(folder, b"abc"))
        os.kill(os.getpid(), signal.SIGKILL)
    os.waitpid(child, 0)
    assert spools(folder) == []


def test_a_piece_that_is_gone_or_was_changed_does_not_come_back(folder: Path) -> None:
    spool = Spool()
    chunk = spool.take(a_file(folder, b"abc")).chunks[0]
    assert spool.read(Chunk("00" * 32, 3)) is None
    assert spool._file is not None
    os.pwrite(spool._file.fileno(), b"abd", 0)
    assert spool.read(chunk) is None
    os.truncate(spool._file.fileno(), 0)
    assert spool.read(chunk) is None


# ---------------------------------------------------------------- what cannot be taken


def told(path: str) -> str:
    sentences = []
    for take in (Spool().take, check_file):
        with pytest.raises(BadInput) as caught:
            take(path)
        sentences.append(str(caught.value))
    assert sentences[0] == sentences[1]
    return sentences[0]


@needs_linux
def test_a_path_that_is_not_a_file_is_reported(folder: Path) -> None:
    assert told("/nowhere/at/all") == "/nowhere/at/all cannot be read: No such file or directory"
    assert told(str(folder)) == f"{folder} is a directory, not a file"
    assert told("/dev/zero") == "/dev/zero is not a regular file; copy its output into one"
    assert told("/proc/self/mem") == "/proc/self/mem cannot be read: Input/output error"


def test_a_file_over_a_gibibyte_is_reported_before_it_is_read(folder: Path) -> None:
    path = a_file(folder, b"")
    os.truncate(path, (1 << 30) + 1)
    assert told(path) == f"{path} is too large (1.1 GB); the limit is 1 GiB"
    assert spools(folder) == []


def test_a_file_that_grows_while_it_is_read_is_reported(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spooling, "_size_of", lambda path: 0)
    monkeypatch.setattr(spooling, "MOST_BYTES", 10_000)
    with pytest.raises(BadInput, match="the limit is"):
        Spool().take(a_file(folder, bytes(20_000)))


@needs_linux
def test_a_full_disk_is_reported(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spooling, "new_file", lambda: open("/dev/full", "r+b", buffering=0))  # noqa: SIM115
    with pytest.raises(
        BadInput, match=r"the chunks of the file cannot be stored in .*/spools: No space left on device"
    ):
        Spool().take(a_file(folder, b"abc"))
