"""Imports what the screen may need, and returns the bytecode of it all. This runs while the folder is written."""

from __future__ import annotations

import marshal
import sys
from importlib import import_module
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from types import ModuleType
from typing import Any

import msgspec
import page

from playground.io import PACKAGES
from playground.model.catalogue import HOSTS
from tui.browser.inside.main import Tab

HEADER = MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
"""The header of a file which is never compared with its source (PEP 552)."""

WANTED = (
    "tui/screens/*.py",
    "tui/live/pump.py",
    "tui/dialogs/*.py",
    "tui/systems/*/display.py",
    "playground/debugger/saved_runs/*.py",
    "playground/record/**/*.py",
    "playground/nemesis/schedule.py",
    "playground/live_report/conclusion.py",
    "playground/scripts/hints/*.py",
    "playground/narration/console.py",
    "playground/systems/*/system.py",
    "playground/systems/*/language/*.py",
    "playground/systems/*/checks/*.py",
    "playground/usercode/hosts/*/system.py",
    "playground/protocols/*/system.py",
    "playground/systems/broker/narration/lag.py",
)
"""With what these import. Any other module is compiled in the page, if it is ever needed."""
UNWANTED = (*HOSTS, "serving", "__init__")


def _show_first_screen() -> None:
    """Start as a page does, since libraries import much only when it is used."""
    tab = Tab()
    tab.receive('{"kind": "size", "columns": 120, "rows": 36}')
    tab.receive('{"kind": "start", "fragment": "", "progress": {}}')
    while not page.is_shown():
        tab.turn()
    sys.stderr = sys.__stderr__  # Textual has taken it, and Pyodide gets the text of an exception through it.


def collect() -> bytes:
    """MessagePack with the bytecode by the path of its source; empty for a module that came as bytecode."""
    _show_first_screen()
    for path in (path for pattern in WANTED for path in PACKAGES.glob(pattern)):
        parts = path.relative_to(PACKAGES).with_suffix("").parts
        if set(parts).isdisjoint(UNWANTED):
            import_module(".".join(parts))
    found = {}
    packed = import_module("packed").CODE
    for module in list(sys.modules.values()):
        spec: Any = module.__spec__ if isinstance(module, ModuleType) else None
        if spec is None or not spec.has_location:
            continue
        if spec.origin.endswith(".pyc") or spec.origin in packed:
            found[spec.origin.removesuffix("c")] = b""
        elif spec.origin.endswith(".py") and Path(spec.cached).is_file():
            found[spec.origin] = HEADER + Path(spec.cached).read_bytes()[len(HEADER) :]
        elif spec.origin.endswith(".py"):
            found[spec.origin] = HEADER + marshal.dumps(spec.loader.get_code(spec.name))
    return msgspec.msgpack.encode(found)
