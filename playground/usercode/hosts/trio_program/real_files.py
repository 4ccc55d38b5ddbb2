"""A program in a process of its own that has real files.

Only `{folder}` is on the node's disk, and whatever is written there is synced before the next packet leaves. A program
that starts another process cannot run in this way; only the shared runtime lets it.
"""

from __future__ import annotations

import ast
import re
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from algorithms.machine import Cell, Erase, Save, Saved
from playground.io import Recoverable, fresh, own_sources
from playground.usercode.hosts.program import Process, ProgramMachine, Refused, scripts
from playground.usercode.hosts.program.calls import Files, Launch, Refuse
from playground.usercode.hosts.trio_program.folder import FOLDER, Folder

if TYPE_CHECKING:
    from playground.model import ServiceSpec


class ProcessWithFolder(Process):
    """Each real process gets a real folder with the files that were `saved`."""

    prepare = "prepare_with_real_files"

    def __init__(self, launch: Launch, seed: str, saved: Saved) -> None:
        super().__init__(launch, seed, Files({}, {}))
        self._saved = saved
        self._folder: Folder | None = None

    def __getstate__(self) -> dict[str, Any]:
        return super().__getstate__() | {"_folder": None}

    def start(self, launch: Launch) -> fresh.Child:
        if not any(FOLDER in argument for argument in launch.arguments):
            return super().start(launch)
        self._folder = folder = Folder(self._saved)
        weakref.finalize(self, folder.remove)
        arguments = tuple(argument.replace(FOLDER, str(folder.path)) for argument in launch.arguments)
        child = super().start(launch._replace(arguments=arguments))
        folder.changes()  # The disk already has what a copy has just written again.
        return child

    def refusal(self, why: Refuse) -> Refused:
        refused = super().refusal(why)
        if why.needs_another_process:
            return StartsAProcess(f'{refused}, or let it run unsimulated with runtime = "shared"')
        return refused

    def changes(self) -> list[Save | Erase]:
        """The writes that bring the disk up to date."""
        return self._folder.changes() if self._folder is not None else []


class MachineWithFolder(ProgramMachine):
    def _boot(self, saved: Saved, now: int) -> None:
        self._cells = {cell.name: cell for cell in saved.cells}
        super()._boot(saved, now)

    def _new_process(self, seed: str) -> Process:
        return ProcessWithFolder(self._launch, seed, Saved(tuple(self._cells.values())))

    def _exchange(self, process: Process) -> None:
        assert isinstance(process, ProcessWithFolder), "It is what `_new_process` has made."
        first = len(self._effects)
        super()._exchange(process)
        self._effects[first:first] = changes = process.changes()
        for each in changes:
            if isinstance(each, Save):
                self._cells[each.cell] = Cell(each.cell, each.value)
            else:
                del self._cells[each.cell]


STARTS_A_PROCESS = re.compile(
    r"subprocess\.(run|call|check_call|check_output|getoutput|getstatusoutput|Popen)"
    r"|os\.(system|popen|fork|forkpty|posix_spawnp?|spawn[lv]p?e?)"
    r"|multiprocessing\.(Process|Pool|Manager|get_context)"
    r"|concurrent\.futures\.ProcessPoolExecutor"
    r"|(trio|trio\.lowlevel|anyio)\.(run|open)_process"
)

REFUSED: ContextVar[str] = ContextVar("refused", default="")
"""While a command makes its second attempt: the sentence that has ended the first."""


class StartsAProcess(Refused, Recoverable):
    """Raised when a library starts a process, which the program's own source does not show beforehand."""

    @contextmanager
    def second_attempt(self) -> Iterator[None]:
        token = REFUSED.set(str(self))
        try:
            yield
        finally:
            REFUSED.reset(token)


def place_of_subprocess(service: ServiceSpec) -> str:
    """Where the program's own files name such a function, as in `worker.py, line 3`; empty if they do not."""
    for source in own_sources(scripts(service)):
        nodes = list(ast.walk(ast.parse(source.content)))
        imported = _imported_names(nodes)
        for node in nodes:
            if isinstance(node, ast.Name | ast.Attribute) and STARTS_A_PROCESS.fullmatch(_full_name(node, imported)):
                return f"{source.path.name}, line {node.lineno}"
    return ""


def _imported_names(nodes: list[ast.AST]) -> dict[str, str]:
    """By a name in the file: the module or function that it stands for."""
    found: dict[str, str] = {}
    for node in nodes:
        if isinstance(node, ast.Import):
            found |= {alias.asname: alias.name for alias in node.names if alias.asname}
        elif isinstance(node, ast.ImportFrom):
            found |= {alias.asname or alias.name: f"{node.module}.{alias.name}" for alias in node.names}
    return found


def _full_name(node: ast.AST, imported: dict[str, str]) -> str:
    if isinstance(node, ast.Attribute):
        return f"{_full_name(node.value, imported)}.{node.attr}"
    return imported.get(node.id, node.id) if isinstance(node, ast.Name) else ""
