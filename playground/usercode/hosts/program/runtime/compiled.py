"""Uses the code that the machine has compiled ahead. Compiling a long file takes more time than a short life."""

from __future__ import annotations

import _imp
import marshal
from importlib.machinery import SourceFileLoader
from types import CodeType

from playground.usercode.hosts.program.calls import Launch
from playground.usercode.hosts.program.runtime import spinning
from playground.usercode.hosts.program.runtime.stand_ins import replace

_ahead: dict[bytes, bytes] = {}


def code_of(content: bytes, path: str) -> CodeType:
    """The code of a file. Raises SyntaxError."""
    if content not in _ahead:
        return spinning.code_of(content, path) or compile(content, path, "exec", dont_inherit=True)
    code: CodeType = marshal.loads(_ahead[content])
    vars(_imp)["_fix_co_filename"](code, path)
    return code


def begin(launch: Launch) -> None:
    if not launch.is_piped:
        spinning.begin()
    if launch.compiled:
        _ahead.update(launch.compiled)
        replace(SourceFileLoader, "source_to_code", lambda loader, data, path, *more, **options: code_of(data, path))
