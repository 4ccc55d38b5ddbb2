"""Writes files completely or not at all: the content goes to a temporary file, which then takes the name in one step.

- `Output` writes to a file or a stream that the user named. Without --force, it replaces only an earlier output, which
  it recognizes by one of the `markers`.
- `create` saves a file that the user did not name. Only its owner can read it, and it never replaces another file.
  `playground.cluster.saved_files.keep_new` finds a free name for it.
- `replace` updates a file that only the playground edits, such as a cache.
"""

import errno
import os
import stat
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress

from playground.io.consent import note_saved
from playground.io.descriptors import STDERR, STDOUT, Descriptor, descriptor_at
from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.markers import Format, Found, identify, marked
from playground.io.progress import LIVE_LINE
from playground.io.terminal import print_file, reserve_standard_output

PRIVATE = 0o600
"""The permissions of a file that only its owner can read and write."""
ATTEMPTS = 10
"""How often a file that is open elsewhere is tried on Windows."""
PAUSE = 0.1
"""The seconds between two attempts."""

FORMATS = {
    **dict.fromkeys(("--json", "--gradescope", "--history", "--events-to"), Format.JSON),
    **dict.fromkeys(("--junit", "--html", "--svg", "--heat-map"), Format.MARKUP),
    **dict.fromkeys(("--save", "--to", "--shrink"), Format.SAVED_RUN),
    "--markdown": Format.MARKDOWN,
    "--reports": Format.TEXT,
}
"""By option. An option has the same format in every command."""
WITHOUT_VERDICT = ("--history", "--events-to", "--save", "--to", "--shrink")
"""The options whose output is no substitute for the terminal's report."""

_STREAM_NAMES = {STDOUT: "standard output", STDERR: "standard error"}
_REASONS = {
    Found.OTHER: "it is not marked as a report of the playground",
    Found.EDITED: "it was edited",
    Found.SAVED_RUN: "it is a saved run",
}


class Output:
    """A file or a stream to be written at the end of a run. Raises BadInput at once if that would fail.

    `option` is the option that names the file, such as "--json", and `form` is needed if that is not in `FORMATS`. It
    is the name of an action, such as "save", if the file is a starting point for the user's own edits. Such a file
    never replaces another, and gets no marker.

    An output on standard output has it to itself: from then on, whatever else is printed goes to standard error.
    """

    def __init__(
        self, option: str, path: str, force: bool = False, inputs: tuple[str, ...] = (), form: Format | None = None
    ) -> None:
        self.option = option
        self.path = path
        self._force = force
        self._format = form or FORMATS[option] if option.startswith("-") else None
        self._descriptor = descriptor_at(path)
        if not path:
            raise BadInput(f"{option} requires a file path")
        if self._format is None and self._descriptor is not None:
            raise BadInput(f"{option} requires a file path, and does not accept {visible(path)}")
        if path != "-" and any(_is_same_file(input_path, path) for input_path in inputs):
            raise BadInput(f"{option} {visible(path)} would overwrite its own input")

        self.is_file = self._descriptor is None and (os.path.isfile(path) or not os.path.exists(path))
        """False for a stream, a pipe or a device, which can be neither replaced nor read back."""
        self.is_printed = self._descriptor == Descriptor(STDOUT)
        """Whether it goes to standard output."""
        self._standard_output = reserve_standard_output() if self.is_printed else None
        with self._explaining_errors():
            self._check_destination()
            self._protect_existing_file()

    @property
    def path_for_commands(self) -> str:
        """The path for a suggested command that reads the output. Only the user knows where a stream has put it."""
        return self.path if self.is_file else "FILE"

    @property
    def destination(self) -> str | None:
        """A name that is equal for outputs which would collide. None for a device, such as /dev/null."""
        if self._descriptor is not None and self._descriptor.is_own:
            return _STREAM_NAMES.get(self._descriptor.number, f"/dev/fd/{self._descriptor.number}")
        if not self.is_file and stat.S_ISCHR(os.stat(self.path).st_mode):
            return None
        return os.path.normcase(os.path.realpath(self.path))

    def _check_destination(self) -> None:
        if self.is_file:
            _check_replaceable(self.path)
        elif self._descriptor is not None and self._descriptor.is_own:
            if self._descriptor.number not in _STREAM_NAMES and not self._descriptor.is_writable():
                raise OSError(errno.EBADF, f"descriptor {self._descriptor.number} is not open for writing")
        elif os.path.isdir(self.path):
            raise BadInput(f"{self.option} requires a file path, but {visible(self.path)} is a directory")
        elif stat.S_ISSOCK(os.stat(self.path).st_mode):
            raise OSError(errno.ENXIO, "it is a socket")
        elif not os.access(self.path, os.W_OK):  # Opening a named pipe would wait for its reader.
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))

    def _protect_existing_file(self) -> None:
        if self._force or not self.is_file or not os.path.isfile(self.path):
            return
        name = visible(self.path)
        if self._format is None:
            raise BadInput(f"{name} already exists; choose another name")
        found = identify(self.path)
        # A saved run may be the only copy of a rare failure, or of a session with real clients.
        if found is Found.REPORT or (found is Found.SAVED_RUN and self._format is Format.SAVED_RUN):
            return
        raise BadInput(f"{name} already exists, and {_REASONS[found]}; use --force to overwrite it")

    def write(self, content: bytes | Iterable[bytes]) -> None:
        """Write the content, perhaps in pieces. Only a file can be written again. Raises BadInput if that fails."""
        if self._format is not None:
            pieces = marked(self._format, content)
            content = b"".join(pieces) if isinstance(content, bytes) else pieces

        if self._standard_output is not None or self._descriptor == Descriptor(STDERR):
            print_file(map(bytes.decode, _pieces(content)), self._standard_output or sys.stderr)
        else:
            with self._explaining_errors():
                self._protect_existing_file()  # It may have been created or edited during the run.
                if self.is_file:
                    replace(self.path, content)
                else:
                    self._append(content)
        if isinstance(content, bytes):
            note_saved(content)

    def _append(self, content: bytes | Iterable[bytes]) -> None:
        """As on standard output, a closed pipe is not an error."""
        LIVE_LINE.erase()
        target = self._descriptor.number if self._descriptor and self._descriptor.is_own else self.path
        with suppress(BrokenPipeError), open(target, "ab", closefd=isinstance(target, str)) as file:
            file.writelines(_pieces(content))

    @contextmanager
    def _explaining_errors(self) -> Iterator[None]:
        try:
            yield
        except BadInput:
            raise
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or error
            raise BadInput(f"{visible(self.path)} cannot be written: {reason}") from None


def outputs(
    paths: Mapping[str, str | None], force: bool = False, inputs: tuple[str, ...] = (), printed: str = ""
) -> dict[str, Output]:
    """By option: its output, unless its path is None. Raises BadInput if two options have the same destination.

    `printed` is an option that was given and prints by itself, such as "--events".
    """
    made = {option: Output(option, path, force, inputs) for option, path in paths.items() if path is not None}
    writers = {_STREAM_NAMES[STDOUT]: printed} if printed else {}
    for option, output in made.items():
        destination = output.destination
        if destination is None:
            continue
        if other := writers.get(destination):
            place = destination if destination in _STREAM_NAMES.values() else f"the same file, {visible(output.path)}"
            raise BadInput(f"{other} and {option} would write to {place}; give {option} a file of its own")
        writers[destination] = option
    return made


def prints_report(files: Mapping[str, Output]) -> bool:
    """Return whether one of these outputs is a report on standard output, which replaces the terminal's report."""
    return any(output.is_printed and option not in WITHOUT_VERDICT for option, output in files.items())


def require_writable_directory(path: str) -> None:
    """Raise BadInput unless files can be created in this directory, or else in its nearest parent that exists."""
    folder = os.path.realpath(path)
    while not os.path.exists(folder) and folder != os.path.dirname(folder):
        folder = os.path.dirname(folder)
    try:
        _try_creating_a_file(folder)
    except OSError as error:
        raise BadInput(f"{visible(path)} cannot be written: {error.strerror}") from None


def _try_creating_a_file(folder: str) -> None:
    """Raise OSError if that fails. Permission bits say nothing about ACLs or read-only mounts."""
    try:
        with _beside(os.path.join(folder, "probe"), b"") as temporary:
            os.unlink(temporary)
    except OSError as error:
        raise OSError(error.errno, f"no file can be created in {visible(folder)} ({error.strerror})") from None


def _check_replaceable(path: str) -> None:
    """Raise OSError if `replace` would fail."""
    folder = os.path.dirname(path)
    if folder and not os.path.isdir(folder):
        raise FileNotFoundError(errno.ENOENT, f"directory {visible(folder)} does not exist")
    with suppress(FileNotFoundError):
        os.stat(path)  # The name may be too long, or a loop of links.

    target = os.path.realpath(path)
    _try_creating_a_file(os.path.dirname(target))
    if sys.platform != "win32" and os.path.exists(target):
        directory = os.stat(os.path.dirname(target))
        if directory.st_mode & stat.S_ISVTX and os.geteuid() not in (0, directory.st_uid, os.stat(target).st_uid):
            raise PermissionError(errno.EPERM, "it belongs to another user")


def create(path: str, content: bytes) -> None:
    """Write a new file that only its owner can read. Raises OSError, which is FileExistsError if the name is taken."""
    with _beside(path, content) as temporary:
        # A hard link would claim the name and fill it in one step, but not every file system has them.
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, PRIVATE))
        try:
            _rename(temporary, path)
        except OSError:
            os.unlink(path)
            raise
    note_saved(content)


def replace(path: str, content: bytes | Iterable[bytes], private: bool = False) -> None:
    """Replace the file at `path` in one step. It keeps its permissions, unless it is `private` to its owner."""
    target = os.path.realpath(path)
    with _beside(target, content) as temporary:
        if not private and sys.platform != "win32":
            os.chmod(temporary, _rights(target))
        _rename(temporary, target)


@contextmanager
def _beside(target: str, content: bytes | Iterable[bytes]) -> Iterator[str]:
    """Yield the path of a private file with this content, in the directory of `target`. Remove it after an error."""
    number, temporary = tempfile.mkstemp(prefix=".playground-", dir=os.path.dirname(target) or ".")
    try:
        with open(number, "wb") as file:
            file.writelines(_pieces(content))
        yield temporary
    except BaseException:
        with suppress(OSError):
            os.unlink(temporary)
        raise


def _pieces(content: bytes | Iterable[bytes]) -> Iterable[bytes]:
    return (content,) if isinstance(content, bytes) else content


def _rename(new: str, target: str) -> None:
    if sys.platform != "win32":
        return os.replace(new, target)
    # Windows replaces no file that is open. A virus scanner soon closes one; a spreadsheet does not.
    for _ in range(ATTEMPTS):
        with suppress(PermissionError):
            return os.replace(new, target)
        time.sleep(PAUSE)
    raise PermissionError(errno.EACCES, "it is open in another program, or read-only", target)


def _rights(path: str) -> int:
    with suppress(OSError):
        return stat.S_IMODE(os.stat(path).st_mode)
    mask = os.umask(0)
    os.umask(mask)
    return 0o666 & ~mask


def _is_same_file(one: str, other: str) -> bool:
    """Only a regular file counts, because a terminal may be both an input and an output."""
    with suppress(OSError, ValueError):
        return os.path.isfile(one) and os.path.samefile(one, other)
    return False
