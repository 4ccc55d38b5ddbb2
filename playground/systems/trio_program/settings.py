"""Which node runs which program, and where its script is."""

from __future__ import annotations

import json
import os
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Microseconds, Record
from playground.io.errors import BadInput, nearest
from playground.io.escaping import brief
from playground.io.tables import Table
from playground.session.own_code import RUN_PROGRAMS
from playground.systems.trio_program.program import compiled

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec

CONSENT = RUN_PROGRAMS
"""A recording or a shared line does not show what it would run, so it needs this."""
APPROVED = "PLAYGROUND_APPROVED_PROGRAMS"
"""The command lines that were read in scenarios, where a person can see them. In the environment they reach workers."""
MOST_APPROVED = 200


class ProgramSettings(Record, frozen=True):
    """`program` is a Python script with its arguments. `on` has exceptions from it, as in `n2: backup.py --quiet`."""

    program: str = ""
    on: tuple[str, ...] = ()

    def words(self, node: str) -> list[str]:
        """The command line of this node; empty if it runs nothing."""
        own = (each.partition(":")[2] for each in self.on if each.partition(":")[0] == node)
        return shlex.split(next(own, self.program))


class ProgramClientSettings(Record, frozen=True):
    """After `timeout`, a request is cancelled and its outcome is unknown."""

    program: str = ""
    timeout: Microseconds = 2_000_000


def locate(table: Table, settings: Record, nodes: tuple[str, ...]) -> Record:
    """The settings with the paths under which their scripts are found from the working folder. Raises BadInput."""
    assert isinstance(settings, ProgramSettings | ProgramClientSettings), "These are the system's settings."
    if isinstance(settings, ProgramSettings):
        settings = replace(settings, on=tuple(_exception(table, each, nodes) for each in settings.on))
    return replace(settings, program=_located(table, "program", settings.program))


def _exception(table: Table, text: str, nodes: tuple[str, ...]) -> str:
    node, colon, line = text.partition(":")
    if node not in nodes or not colon:
        sentence = f'each of "on" is a node and its program, like "{nodes[0]}: server.py", not "{brief(text)}"'
        raise table.wrong("on", sentence)
    return f"{node}: {_located(table, 'on', line.strip())}"


def _located(table: Table, key: str, line: str) -> str:
    if not line.strip():
        return ""
    approved = json.loads(os.environ.get(APPROVED) or "[]")
    if not table.source and line not in approved and os.environ.get(CONSENT) != "1":
        raise table.wrong(key, f'it runs the program "{brief(line, 1_000)}"; if you trust that, set {CONSENT}=1')
    try:
        script, *arguments = shlex.split(line)
        found = _script(script, Path(table.where).parent if table.source else Path())
        compiled(found)
    except SyntaxError as error:
        raise table.wrong(key, f"{error.filename}, line {error.lineno}: {error.msg}") from None
    except (ValueError, BadInput) as error:
        raise table.wrong(key, f'"{key}": {error}') from None
    line = shlex.join((found, *arguments))
    os.environ[APPROVED] = json.dumps([*(each for each in approved if each != line), line][-MOST_APPROVED:])
    return line


def _script(name: str, folder: Path) -> str:
    """Beside the scenario, or else in the working folder, from which a shrunk scenario names it."""
    for path in (folder / name, Path(name)):
        if os.path.isfile(path):
            return path.as_posix()
    hint = nearest(name, sorted(each.name for each in folder.glob("*.py"))) or '; write it like "server.py --port 80"'
    raise BadInput(f'there is no script "{brief(name)}"{hint}')


def programs(service: ServiceSpec) -> list[str]:
    """The command lines of the service's servers and clients."""
    records = (service.settings, service.client, *(each.settings for each in service.special))
    exceptions = (each.partition(":")[2] for each in getattr(service.settings, "on", ()))
    return [line.strip() for line in (*(getattr(each, "program", "") for each in records), *exceptions) if line.strip()]


def files(service: ServiceSpec) -> Iterator[Path]:
    """The service's scripts, and the modules and packages beside them."""
    for line in programs(service):
        script = Path(shlex.split(line)[0])
        packages = (path for each in script.parent.glob("*/__init__.py") for path in each.parent.rglob("*.py"))
        yield from filter(Path.is_file, sorted((script, *script.parent.glob("*.py"), *packages)))
