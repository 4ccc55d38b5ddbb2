"""Saves recordings and pictures of a run in the user's own folder.

A file is named by seed and virtual time and never overwrites that of another run. A file that cannot be written raises
BadInput.
"""

from __future__ import annotations

import re
from itertools import count
from pathlib import Path

from playground.io.errors import BadInput
from playground.io.folders import state_folder
from playground.io.output_file import Output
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
        Output("--save", str(path), force=True).write(content)
    return path


def _keep(recording: Recording, suffix: str, content: bytes) -> Path:
    seed = re.sub(r"[^\w.-]", "_", str(recording.seed))[:LONGEST_SEED]
    stem = f"seed-{seed}-at-{recording.until / 1e6:.6f}s"
    return keep_new(state_folder() / "saved", stem, suffix, content)


def keep_new(folder: Path, stem: str, suffix: str, content: bytes) -> Path:
    """Write a file, with a number after the stem if another has that name. Raises BadInput."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for number in count(1):
            path = folder / f"{stem}{f'-{number}' if number > 1 else ''}{suffix}"
            if _written(path, content):
                return path
    except OSError as error:
        raise BadInput(f"{error.filename or folder} cannot be written: {error.strerror}") from None
    raise AssertionError("count() never ends.")


def _written(path: Path, content: bytes) -> bool:
    """Write a new file. Returns False if the path has a file with other content."""
    try:
        with path.open("xb") as file:
            file.write(content)
    except FileExistsError:
        return path.is_file() and _inputs(path.read_bytes()) == _inputs(content)
    return True


def _inputs(content: bytes) -> bytes:
    """A recording's origin is its last field."""
    return content.partition(b'\n "origin": ')[0]
