"""Which node runs which program, and where its script is."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache, partial
from pathlib import Path
from types import CodeType
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Microseconds, Record
from playground.config import ONLY_READING
from playground.io import (
    IN_BROWSER,
    MB,
    TIME,
    BadInput,
    Range,
    Table,
    brief,
    consent,
    inform,
    interpreters_for,
    nearest,
    own_sources,
    read_bytes,
    read_text,
    referenced_name,
    secrets_in,
    use_environment,
    visible,
    warn,
    withheld_assignment,
    withheld_line,
)
from playground.io.fresh.commands import command_called
from playground.usercode.hosts.program.calls import COMPUTE_LIMIT
from playground.usercode.hosts.program.checks.settings import PromiseSettings, check_promises
from playground.usercode.hosts.program.start_line import CURL, QUOTE_IT, StartLine, parse_start_line

if TYPE_CHECKING:
    from playground.model import ServiceSpec

GIVE_START_LINES = 'give the line that starts each server, as in "ID=1 python node.py" "ID=2 python node.py"'

MODULE = re.compile(r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)*")


class ServerSettings(PromiseSettings, frozen=True):
    """The programs of the servers, and what holds for all programs of the service."""

    program: str = ""
    """The command line that the servers run: a script, a command such as `celery`, `-m MODULE` or
    `script.py::function`, followed by its arguments.
    """
    on: tuple[str, ...] = ()
    """Command lines for servers that run something other than `program`, as in `n2: backup.py --quiet`."""
    env: tuple[str, ...] = ()
    """Environment variables, as in `GROUP=billing`. A name alone takes its value from your environment."""
    hosts: tuple[str, ...] = ()
    """Additional host names for nodes, as in `db.internal: n2`."""
    path: str = ""
    """The directory that is searched first for a `-m` module (default: the scenario's directory)."""
    start: Microseconds = 0
    """The simulated time before which no program starts, so that the cluster has time to become ready."""
    restart: Microseconds = 0
    """The delay after which a failed program is restarted, as by a process supervisor. With 0, it is not restarted."""
    shuffle_tasks: bool = False
    """Run asyncio's ready tasks in a random order, which is determined by the seed."""
    real_connections: bool = False
    """Model TCP connection failures: a kill resets the node's connections, a power loss leaves them half-open, and TCP
    keep-alive works.
    """
    compute_limit: Microseconds = COMPUTE_LIMIT
    """The real CPU time that a program may use without blocking. A long computation is allowed 30 s, unless you set
    this below its default.
    """
    one_host: bool = False
    """Whether the programs can reach each other at `localhost`, as if they all ran on one machine."""
    in_turn: tuple[str, ...] = ()
    """With `one_host`, the nodes whose programs start in sequence. Each starts when the previous one is listening, or
    after at most 5 s.
    """
    typed: tuple[str, ...] = ()
    """Lines that are repeatedly sent to the standard input of a node's program when it prompts for input, as in `n1:
    set {key} {value}`.
    """
    writers: tuple[str, ...] = ()
    """Client nodes whose programs are run repeatedly to send writes, each time with a new `{key}` and `{value}`. These
    programs are allowed to fail.
    """
    typing_start: Microseconds = 0
    """The simulated time at which input to a program's prompt starts. Before then, a program receives only the lines of
    its input file, and only while it has not used the network.
    """
    write_gap: Microseconds = 200_000
    """The delay before each line of input to a program's prompt, and between two runs of a program in `writers`."""

    def line(self, node: str) -> StartLine:
        """The command line of this node; empty if it runs nothing."""
        own = (each.partition(":")[2] for each in self.on if each.partition(":")[0] == node)
        return parse_start_line(next(own, self.program))

    def words(self, node: str) -> list[str]:
        return [*self.line(node).words]


class ClientSettings(Record, frozen=True):
    """The program of a client."""

    program: str = ""
    """The command line that the client runs, in the same format as the servers' `program`."""
    timeout: Microseconds = 2_000_000
    """After this time a request is cancelled, and its outcome is unknown."""
    env: tuple[str, ...] = ()
    """Environment variables, in addition to those of the service."""
    path: str = ""
    """The directory that is searched first for a `-m` module (default: the scenario's directory)."""
    start: Microseconds = 0
    """How long after the service's `start` time the client's program starts."""


RANGES = {
    "long_every": Range(1, 1_000),
    "write_gap": Range(1_000, TIME.most),
    "compute_limit": Range(100_000, 3_600_000_000),
    **dict.fromkeys(("start", "typing_start", "restart", "run_time", "patience", "lasting"), Range(0, TIME.most)),
}


def compiled(path: str) -> CodeType:
    """The script as it is now. Raises BadInput or SyntaxError."""
    return _compile(read_bytes(path, 10 * MB), path)


@lru_cache(maxsize=64)
def _compile(source: bytes, path: str) -> CodeType:
    return compile(source, path, "exec", dont_inherit=True)


def locate(table: Table, settings: Record, nodes: tuple[str, ...]) -> Record:
    """The settings with the paths under which their scripts are found from the working folder. Raises BadInput."""
    assert isinstance(settings, ServerSettings | ClientSettings), "These are the system's settings."
    for each in settings.env:
        if not re.fullmatch(r"[^=\0]+=[^\0]*|\w+", each):
            raise table.wrong(
                "env", f'each "env" entry must be a name and its value, like "GROUP=billing", not "{brief(each)}"'
            )
    settings = replace(settings, env=tuple(map(withheld_assignment, settings.env)))
    beside = Path(table.where).parent / settings.path
    path = beside.as_posix() if table.source and beside.is_dir() else settings.path
    if isinstance(settings, ServerSettings):
        check_promises(table, settings)
        settings = replace(settings, rules=_located(table, "rules", settings.rules, path))  # It is code too.
        settings = replace(settings, on=tuple(_exception(table, each, nodes, path) for each in settings.on))
    settings = replace(settings, program=_located(table, "program", settings.program, path))
    lines = (settings.program, *(each.partition(": ")[2] for each in getattr(settings, "on", ())))
    if table.source and any(is_module_or_command(parse_start_line(line).words[0]) for line in lines if line):
        settings = replace(settings, path=path)
    return settings


def _exception(table: Table, text: str, nodes: tuple[str, ...], path: str) -> str:
    node, colon, line = text.partition(":")
    if node not in nodes or not colon:
        sentence = f'each "on" entry must be a node and its program, like "{nodes[0]}: server.py", not "{brief(text)}"'
        raise table.wrong("on", sentence)
    return f"{node}: {_located(table, 'on', line.strip(), path)}"


def _located(table: Table, key: str, line: str, path: str) -> str:
    """Return the line with the paths of its files, and require consent for it. `path` is where `-m` looks first."""
    if not line.strip():
        return ""
    line = withheld_line(line)
    if ONLY_READING.get():
        return line
    if IN_BROWSER:
        raise table.wrong(key, f'it runs the program "{brief(line)}", and a browser has no processes or sockets')
    folder = Path(table.where).parent if table.source else Path()
    is_typed = not table.source and consent.is_typed(line)
    script = line.split()[0].partition("::")[0]
    if not (table.source or is_typed) and script.endswith(".py") and not os.path.isfile(script):
        raise table.wrong(key, f'its program "{brief(script, 1000)}" is missing from the working directory')
    with _errors_at(table, key):
        given = parse_start_line(line)
        found = _with_paths(given, folder)
        interpreters = interpreters_for(*_script_and_interpreter(given, folder))

    located = str(found)
    shown = f"{given.interpreter} {located}" if os.path.dirname(given.interpreter) else located
    prepare = partial(_prepare, table, key, line, folder)
    aliases = located, portable_line(located)
    access = consent.Access("start", shown, sources_of(located, path), aliases, prepare, interpreters)
    with consent.named(is_typed):
        consent.require(access, table.where)
    return located


@contextmanager
def _errors_at(table: Table, key: str) -> Iterator[None]:
    try:
        yield
    except SyntaxError as error:
        raise table.wrong(key, f"{error.filename}, line {error.lineno}: {error.msg}") from None
    except (ValueError, BadInput) as error:
        raise table.wrong(key, f'"{key}": {error}') from None


def portable_line(line: str, is_path: bool = False) -> str:
    """A command line or a path, with the script's path relative to the working folder if it was absolute."""
    if is_path or not line:
        return _relative(line)
    given = parse_start_line(line)
    return str(given._replace(words=(_relative(given.words[0]), *given.words[1:]), input=_relative(given.input)))


def _relative(path: str) -> str:
    try:
        return Path(os.path.relpath(path)).as_posix() if os.path.isabs(path) else path
    except ValueError:  # It is on another drive.
        return os.path.basename(path)


def input_of(line: StartLine) -> bytes:
    """The text of the file after `<`. Raises BadInput."""
    return read_text(line.input).encode() if line.input not in ("", "/dev/null") else b""


def _with_paths(line: StartLine, folder: Path) -> StartLine:
    """Return the line with the paths of its script and its input. Nothing is run. Raises BadInput."""
    if os.path.isfile(folder / line.input):
        line = line._replace(input=(folder / line.input).as_posix())
    script, colons, function = line.words[0].partition("::")
    is_script = script.endswith(".py") or os.path.isfile(folder / script) or os.path.isfile(script)
    if script in ("-m", CURL) or not is_script:  # An installed command is found only in the project's environment.
        return line
    return line._replace(words=(f"{_script(script, folder)}{colons}{function}", *line.words[1:]))


def _prepare(table: Table, key: str, text: str, folder: Path) -> None:
    """Validate a command line, and make its libraries importable, which runs its interpreter. Raises BadInput."""
    with _errors_at(table, key):
        line = parse_start_line(text)
        try:
            input_of(_with_paths(line, folder))
        except BadInput as error:
            raise BadInput(f'"< {brief(line.input, 200)}" redirects the input, but {error}; {QUOTE_IT}') from None
        if line.words[0] == CURL:
            from playground.usercode.hosts.program import curl  # It loads `http.client`.

            curl.parse(line.words[1:])
        else:
            use_environment(*_script_and_interpreter(line, folder))
            _validate_script(line.words, folder)
    if table.source and line.remark:
        (warn if line.ignored else inform)(visible(f"in the command line {brief(text, 200)}, {line.remark}"))


def _script_and_interpreter(line: StartLine, folder: Path) -> tuple[Path, str]:
    """Return the script, module or command that decides the environment, and the named Python. Raises BadInput."""
    words = line.words
    script = words[:2][-1] if words[0] == "-m" else words[0].partition("::")[0]
    interpreter = _script(line.interpreter, folder) if os.path.dirname(line.interpreter) else line.interpreter
    return folder / script, interpreter


def _validate_script(words: tuple[str, ...], folder: Path) -> None:
    if words[0] == "-m":
        if len(words) < 2 or not MODULE.fullmatch(words[1]):
            raise BadInput('the name of a module must follow -m, as in "-m uvicorn app:app"')
        return
    script, colons, function = words[0].partition("::")
    if not (folder / script).is_file() and command_called(words[0]):
        return
    found = _script(script, folder)
    if colons and function not in compiled(found).co_names:
        raise BadInput(f'{script} has no function "{brief(function)}"')
    try:
        compiled(found)
    except SyntaxError:
        if Path(found).suffix.lower() in (".py", ".pyw"):
            raise
        raise BadInput(f"{script} is not a Python program; {GIVE_START_LINES}") from None


def _script(name: str, folder: Path) -> str:
    """Beside the scenario, or else in the working folder, from which a shrunk scenario names it."""
    for path in (folder / name, Path(name)):
        if os.path.isfile(path):
            return path.as_posix()
    hint = nearest(name, sorted(each.name for each in folder.glob("*.py"))) or '; write it like "server.py --port 80"'
    raise BadInput(f'cannot find the script {"" if "." in name else "or installed command "}"{brief(name)}"{hint}')


def _lines(service: ServiceSpec) -> Iterator[tuple[str, str]]:
    """Each command line of the service's servers and clients, with its `path`."""
    for each in (service.settings, service.client, *(each.settings for each in service.special)):
        assert isinstance(each, ServerSettings | ClientSettings), "These are the system's settings."
        yield each.program, each.path
    assert isinstance(service.settings, ServerSettings), "These are the system's settings."
    yield from ((each.partition(":")[2], service.settings.path) for each in service.settings.on)


def programs(service: ServiceSpec) -> list[str]:
    """The command lines of the service's servers and clients."""
    return [line.strip() for line, _ in _lines(service) if line.strip()]


def needed_variables(service: ServiceSpec) -> list[str]:
    """List the variables that the service's programs take from the user's environment by name."""
    lines = [parse_start_line(line) for line in programs(service)]
    entries = [variable for line in lines for variable in line.variables]
    for settings in (service.settings, service.client, *(client.settings for client in service.special)):
        assert isinstance(settings, ServerSettings | ClientSettings), "These are the system's settings."
        entries += settings.env
    names = [referenced_name(entry) if "=" in entry else entry for entry in entries]
    assigned = [entry.partition("=")[0] for entry in entries]
    names += (name for line in lines for name in secrets_in(" ".join(line.words)) if name not in assigned)
    return [*dict.fromkeys(filter(None, names))]


def is_module_or_command(word: str) -> bool:
    """Whether a command line that begins with this word looks for modules in `path`."""
    return word == "-m" or (not os.path.isfile(word.partition("::")[0]) and os.path.basename(word) == word)


def scripts(service: ServiceSpec) -> Iterator[Path]:
    """The files with which the service's programs begin. A module or a command may name one, as in `app:app`."""
    for line, path in _lines(service):
        yield from _scripts_of(line, path)


def _scripts_of(line: str, path: str) -> Iterator[Path]:
    words = parse_start_line(line).words
    if words and is_module_or_command(words[0]):
        names = (each.partition(":")[0] for each in words[1:])
        bases = [Path(path, *name.split(".")) for name in names if MODULE.fullmatch(name)]
        found = (file for base in bases for file in (base.with_suffix(".py"), base / "__main__.py"))
        yield from filter(Path.is_file, found)
    elif words:
        yield Path(words[0].partition("::")[0])


def sources_of(line: str, path: str = "") -> tuple[Path, ...]:
    """Return the scripts of a command line, and the user's modules that they import. Raises ValueError."""
    own_scripts = [*_scripts_of(line, path)]
    return (*own_scripts, *(source.path for source in own_sources(own_scripts)))


def files(service: ServiceSpec) -> Iterator[Path]:
    """The service's own sources, and the modules beside them, which a framework may import by name."""
    if isinstance(service.settings, ServerSettings) and service.settings.rules:
        yield Path(service.settings.rules_path)
    for script in scripts(service):
        packages = (path for each in script.parent.glob("*/__init__.py") for path in each.parent.rglob("*.py"))
        imported = (source.path for source in own_sources([script]))
        yield from filter(Path.is_file, sorted({script, *imported, *script.parent.glob("*.py"), *packages}))
