"""Saves files that the user did not name, such as the recordings and pictures in the user's own directory.

Only its owner can read such a file, because a run may contain what a real client sent, such as a password. It never
replaces another file. A file that cannot be written raises BadInput.
"""

import json
import os
import re
from contextlib import suppress
from itertools import count
from pathlib import Path

from playground.cluster.origin import Origin
from playground.cluster.recording import Recording, save
from playground.io import RECORDING, BadInput, consent, create, read_bytes, replace, state_folder, visible

LONGEST_SEED = 40
"""Characters of a seed in a file's name."""
_ORIGIN_FIELD = b'\n "origin": '
"""The start of a recording's last field."""


def keep_picture(svg: str, recording: Recording) -> Path:
    """Save a picture of the screen. Returns its path. Raises BadInput if it cannot be written."""
    return _keep(recording, ".svg", svg.encode())


def keep_recording(recording: Recording, origin: Origin | None = None) -> Path:
    """Save the run for `playground replay`, and return its path. Raises BadInput if it cannot be written.

    A file that already has the same run, notes and script is reused, and keeps its record.
    """
    return _keep(recording, ".json", save(recording, origin))


def has_events(path: Path) -> bool:
    """Return whether the record in a saved recording is complete. Raises BadInput if the file cannot be read."""
    return "events" in _origin_in(read_bytes(str(path), RECORDING))


def replace_record(path: Path, recording: Recording, origin: Origin) -> None:
    """Write a file of `keep_recording` again, with this origin. Raises BadInput if it cannot be written."""
    try:
        replace(str(path), save(recording, origin), private=True)
    except OSError as error:
        raise BadInput(f"{visible(str(path))} cannot be written: {error.strerror}") from None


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
                consent.note_saved(content)  # The file may come from another computer, or from a cache.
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
        return path.is_file() and _identity(path.read_bytes()) == _identity(content)
    return False


def _identity(content: bytes) -> tuple[object, ...]:
    """Return what distinguishes a file. For a recording that is its recipe, notes and script. The rest follows."""
    origin = _origin_in(content)
    return content.partition(_ORIGIN_FIELD)[0], origin.get("notes"), origin.get("script")


def _origin_in(content: bytes) -> dict[str, object]:
    """Return the fields of a recording's origin; none for any other file."""
    with suppress(ValueError, RecursionError):
        fields = json.loads(content.partition(_ORIGIN_FIELD)[2].rstrip().removesuffix(b"}"))
        if isinstance(fields, dict):
            return fields
    return {}
