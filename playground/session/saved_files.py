"""Saves files that the user did not name, such as the recordings and pictures in the user's own directory.

Only its owner can read such a file, because a run may contain what a real client sent, such as a password. It never
replaces another file. A file that cannot be written raises BadInput.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from itertools import count
from pathlib import Path

from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.folders import state_folder
from playground.io.output_file import create, replace
from playground.session.origin import Origin
from playground.session.recording import Recording, save

LONGEST_SEED = 40
"""Characters of a seed in a file's name."""


def keep_picture(svg: str, recording: Recording) -> Path:
    """Save a picture of the screen. Returns its path. Raises BadInput if it cannot be written."""
    return _keep(recording, ".svg", svg.encode())


def keep_recording(recording: Recording, origin: Origin | None = None) -> Path:
    """Save the run for `playground replay`. Raises BadInput if it cannot be written.

    A file that has the same run already gets the `origin`, if one is given.
    """
    content = save(recording, origin)
    path = _keep(recording, ".json", content)
    if origin is not None:
        try:
            replace(str(path), content, private=True)
        except OSError as error:
            raise BadInput(f"{visible(str(path))} cannot be written: {error.strerror}") from None
    return path


def _keep(recording: Recording, suffix: str, content: bytes) -> Path:
    seed = re.sub(r"[^\w.-]", "_", str(recording.seed))[:LONGEST_SEED]
    stem = f"seed-{seed}-at-{recording.until / 1e6:.6f}s"
    return keep_new(state_folder() / "saved", stem, suffix, content)


def keep_new(folder: Path, stem: str, suffix: str, content: bytes) -> Path:
    """Write a private file, and return its path. Raises BadInput.

    The stem gets a number if a different file has that name. A file that already has the content is reused.
    """
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for number in count(1):
            path = folder / f"{stem}{f'-{number}' if number > 1 else ''}{suffix}"
            if _has_content(path, content):
                return path
            if not os.path.lexists(path):
                with suppress(FileExistsError):  # Another process has just taken the name.
                    create(str(path), content)
                    return path
    except OSError as error:
        raise BadInput(f"{visible(str(folder / f'{stem}{suffix}'))} cannot be written: {error.strerror}") from None
    raise AssertionError("count() never ends.")


def _has_content(path: Path, content: bytes) -> bool:
    with suppress(OSError):  # Another user's file is not readable.
        return path.is_file() and _inputs(path.read_bytes()) == _inputs(content)
    return False


def _inputs(content: bytes) -> bytes:
    """A recording's origin is its last field."""
    return content.partition(b'\n "origin": ')[0]
