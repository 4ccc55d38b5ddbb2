"""Decides whether a file may start a program or read another file. One rule covers every kind of file.

An `Access` is allowed if the user named it, if an environment variable allows it, if it is remembered, or if the user
agrees on a terminal. The code that finds one calls `require`. A file's reader wraps its work in `reading`, so that the
user gets one question for the whole file.

Consent is remembered as digests: one of the file's text, one for each access, which covers a program's source files,
and one for each interpreter. All of them must be known, so a changed file or program needs consent again. Each digest
is an empty file in the state directory. It is also in the variable `APPROVED`, which worker processes inherit.

The exception is a file that the playground has saved from programs that the user named. Those are the user's own, and
are edited between two runs of the file. One digest binds that file's text to the place of each such program.
"""

import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from hashlib import file_digest, sha256
from pathlib import Path
from typing import Literal, NamedTuple

from playground.io.browser import IN_BROWSER
from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.folders import state_folder
from playground.io.terminal import confirm

RUN_PROGRAMS = "PLAYGROUND_RUN_PROGRAMS"
"""The environment variable that allows every access. A program could read any file anyway."""
READ_FILES = "PLAYGROUND_READ_FILES"
"""The environment variable that allows only reading files."""
APPROVED = "PLAYGROUND_APPROVED_PROGRAMS"
"""The environment variable with the digests that the running command has accepted."""
MOST_APPROVED = 600
"""The number of digests that fit into that variable. Windows limits it to 32,767 characters."""


class Access(NamedTuple):
    """A program to start, or a file to read."""

    action: Literal["start", "read"]
    text: str
    """The command line or the path, as the question shows it."""
    sources: tuple[Path, ...] = ()
    """The files of a program."""
    aliases: tuple[str, ...] = ()
    """Other spellings of the command line, under which settings and saved runs store it."""
    prepare: Callable[[], object] | None = None
    """Work that must wait for consent, such as querying a program's interpreter. It may raise BadInput."""
    interpreters: tuple[Path, ...] = ()
    """The executables that may be started for the program. One can come with it, as in a `.venv` beside its script."""


_collected: ContextVar[list[Access] | None] = ContextVar("_collected", default=None)
_is_named = ContextVar("_is_named", default=False)
_by_user: dict[str, None] = {}
"""The digests of the accesses that the user has named or allowed, as opposed to an environment variable."""
_is_own: dict[str, bool] = {}
"""By the digest of a program's place: whether this command first got it from the user, and not from a file."""

# ---------------------------------------------------------------- asking


def require(access: Access, where: str, alternative: str = "") -> None:
    """Obtain consent for an access, or leave that to the enclosing `collecting`. Raises BadInput without consent.

    `where` names what wants the access. `alternative` is another way to allow it, for the error message.
    """
    if _is_named.get():
        _by_user.update(dict.fromkeys(_digests_of(access)))
        _note_origin(access, is_own=True)
        grant([access])
    elif (accesses := _collected.get()) is not None:
        accesses.append(access)
    elif _digest(access.action, access.text) in _approved():
        grant([access])
    else:
        allow([access], where, access.text, alternative)


def allow(accesses: Sequence[Access], where: str, content: str | bytes, alternative: str = "") -> None:
    """Obtain consent for all accesses of the file `where`, which has this content. Raises BadInput without consent."""
    if not accesses:
        return
    file = _digest_of_content(content)
    open_accesses = [access for access in accesses if not _is_allowed_by_environment(access)]
    if open_accesses:
        access_digests = [digest for access in open_accesses for digest in _digests_of(access)]
        if not (_is_known(file) and all(_is_remembered(access, file) for access in open_accesses)):
            _ask(open_accesses, where, alternative)
            _remember([file, *access_digests])
        _by_user.update(dict.fromkeys(access_digests))
    for access in accesses:
        _note_origin(access, is_own=_was_saved_from(access, file))
    grant(accesses)


@contextmanager
def collecting() -> Iterator[list[Access]]:
    """Collect the accesses that the block requires. None of them may happen before they have passed `allow`."""
    accesses: list[Access] = []
    token = _collected.set(accesses)
    try:
        yield accesses
    finally:
        _collected.reset(token)


@contextmanager
def reading(where: str, content: str | bytes) -> Iterator[None]:
    """Obtain consent, at the end of a block that parses a file, for all that it required. Raises BadInput."""
    with collecting() as accesses:
        yield
    allow(accesses, where, content)


def _ask(accesses: Sequence[Access], where: str, alternative: str) -> None:
    """Ask on the terminal. Nothing is shortened, because a long command line could hide its end."""
    programs = [access.text for access in accesses if access.action == "start"]
    files = [access.text for access in accesses if access.action == "read"]
    clauses = []
    if programs:
        clauses.append(f"starts {_listed('program', programs)} with your privileges, outside the sandbox")
    if files:
        clauses.append(f"reads {_listed('file', files)} on this computer")
    sentence = f"{where} {', and '.join(clauses)}"
    if IN_BROWSER:
        raise BadInput(f"{sentence}, which a web page cannot do")
    if not confirm(sentence):
        ways = filter(None, (alternative, "confirm it on a terminal"))
        variable = RUN_PROGRAMS if programs else READ_FILES
        raise BadInput(f"{sentence}; to allow that, {', '.join(ways)} or set {variable}=1")


def _listed(noun: str, texts: Iterable[str]) -> str:
    quoted = [f'"{visible(text)}"' for text in dict.fromkeys(texts)]
    return f"the {noun}{'s' if len(quoted) > 1 else ''} {', '.join(quoted)}"


def _is_allowed_by_environment(access: Access) -> bool:
    return os.environ.get(RUN_PROGRAMS) == "1" or (access.action == "read" and os.environ.get(READ_FILES) == "1")


def grant(accesses: Iterable[Access]) -> None:
    """Let the rest of this command use the accesses, such as when it varies a cluster or starts workers."""
    for access in accesses:
        _approve(_digest(access.action, text) for text in (access.text, *access.aliases))
        if access.prepare is not None:
            access.prepare()


# ---------------------------------------------------------------- what needs no question


@contextmanager
def named(is_named: bool = True) -> Iterator[None]:
    """Allow whatever the block requires, because the user named it on the command line or in their own code."""
    token = _is_named.set(is_named or _is_named.get())
    try:
        yield
    finally:
        _is_named.reset(token)


def note_typed_settings(settings: Iterable[str]) -> None:
    """Record the values of `--set`, any of which may be a command line: alone, in a list, or after a node's name."""
    for setting in settings:
        value = setting.partition("=")[2]
        items = (value, *value.split(","), *(item for _, item in re.findall(r"""(["'])(.*?)\1""", value)))
        _approve(_digest("typed", text.strip()) for item in items for text in (item, item.partition(":")[2]))


def is_typed(line: str) -> bool:
    """Return whether the command line was among the values of `--set`."""
    return _digest("typed", line.strip()) in _approved()


def is_inside(path: str, directory: str | Path) -> bool:
    """Return whether a path leads to a file below the directory, once symbolic links are resolved.

    Hidden files do not count, or a script in the home directory could read the keys in `.ssh`.
    """
    target = Path(os.path.realpath(path))
    root = os.path.realpath(directory)
    return target.is_relative_to(root) and not any(part.startswith(".") for part in target.relative_to(root).parts)


def note_saved(content: bytes) -> None:
    """Let a file that this command saves use the accesses that the user has allowed, without another question."""
    if _by_user:
        file = _digest_of_content(content)
        own_programs = [_digest("saved from", file, place) for place, is_own in _is_own.items() if is_own]
        _remember([file, *_by_user, *own_programs])


def _note_origin(access: Access, is_own: bool) -> None:
    """Record where a program came from. A file's program stays the file's, even if a test then names it."""
    if access.action == "start":
        _is_own.setdefault(_digest_of_place(access), is_own)
        # A file in another directory does not find the sources that the arguments of an installed module name.
        _is_own.setdefault(_digest_of_place(access._replace(sources=())), is_own)


# ---------------------------------------------------------------- remembering


def _digest(*parts: object) -> str:
    return sha256(ascii(parts).encode()).hexdigest()[:32]


def _digest_of_content(content: str | bytes) -> str:
    """Hash a file, without the white space at its end, which editors add and remove."""
    data = content.encode(errors="backslashreplace") if isinstance(content, str) else content
    return _digest("content", sha256(data.rstrip()).hexdigest())


def _is_remembered(access: Access, file: str) -> bool:
    """Return whether the file with this digest may use the access, given that the file itself is known."""
    target, *interpreters = _digests_of(access)
    return (_is_known(target) or _was_saved_from(access, file)) and all(map(_is_known, interpreters))


def _was_saved_from(access: Access, file: str) -> bool:
    return access.action == "start" and _is_known(_digest("saved from", file, _digest_of_place(access)))


def _digest_of_place(access: Access) -> str:
    """Hash where a program is, and from where its arguments are found, but not what its files contain."""
    program = ("script", os.path.realpath(access.sources[0])) if access.sources else ("installed", access.text)
    return _digest("place", program, os.getcwd())


def _digests_of(access: Access) -> Iterator[str]:
    """Hash an access. Its interpreters count separately, because a saved run no longer names the one that was typed."""
    yield _digest_of_target(access)
    for path in access.interpreters:
        yield _digest("interpreter", os.path.abspath(path), _hash_of_file(path))


def _digest_of_target(access: Access) -> str:
    """Hash what an access refers to on this computer. The arguments of a program are part of the file's content."""
    if access.action == "read":
        return _digest("file", os.path.realpath(access.text))
    if not access.sources:  # It is an installed command or module, which may load code from the working directory.
        return _digest("installed", os.getcwd())
    return _digest("program", sorted({(os.path.realpath(path), _hash_of_file(path)) for path in access.sources}))


def _hash_of_file(path: Path) -> str:
    if os.path.isfile(path):  # Reading a pipe or a device might never end.
        with suppress(OSError), open(path, "rb") as file:
            return file_digest(file, sha256).hexdigest()
    return ""


def _is_known(digest: str) -> bool:
    return digest in _approved() or os.path.isfile(state_folder() / "consent" / digest)


def _remember(digests: Sequence[str]) -> None:
    """Store digests. If the state directory is not writable, they last only as long as the command."""
    _approve(digests)
    directory = state_folder() / "consent"
    with suppress(OSError):
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        for digest in digests:
            (directory / digest).touch()


def _approved() -> list[str]:
    return os.environ.get(APPROVED, "").split()


def _approve(digests: Iterable[str]) -> None:
    new = dict.fromkeys(digests)
    older = [digest for digest in _approved() if digest not in new]
    os.environ[APPROVED] = " ".join([*older, *new][-MOST_APPROVED:])
