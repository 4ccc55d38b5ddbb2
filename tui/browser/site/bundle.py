"""Packs Python's files for the page, with bytecode for the modules that the screen imports.

Compiling would be most of the start. Only Python 3.14 can make its bytecode, so Pyodide does that, under Node.js.
The results are cached by source, and a later build compiles only what has changed.
"""

from __future__ import annotations

import hashlib
import io
import json
import marshal
import re
import zipfile
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec

from playground.io import PACKAGES, replace
from tui.browser.inside import lazy_imports, packed
from tui.browser.site.packages import Files, program, run

OURS = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
APP = "/app/"
"""Where the page has our packages and the wheels."""
STANDARD = "/lib/python314.zip/"
"""Where the page has the standard library."""
LAZY_IMPORTS = f"{APP}lazy_imports.py"
"""The module that changes sources before they are compiled, so that all bytecode depends on it."""

HEADER = 16
"""Bytes in a .pyc file before its code."""

UNUSED = re.compile(
    r".*(\.dist-info/|/_tests/|/_tools/|\.pyi$|\.c$|-linux-musl\.so$)"
    r"|pygments/lexers/(?!(__init__|_mapping|python|special)\.py)"
)
"""Files of wheels that the screen never reads."""


def python_files(wheels: Iterable[Files], standard: bytes) -> Files:
    """Our packages, the wheels and the standard library, by their paths in the page."""
    files = {APP + name: content for wheel in wheels for name, content in wheel.items() if not UNUSED.match(name)}
    for path in (path for name in OURS for path in (PACKAGES / name).rglob("*")):
        if path.is_file() and "__pycache__" not in path.parts and path.suffix not in (".so", ".pyd"):
            files[APP + path.relative_to(PACKAGES).as_posix()] = path.read_bytes()
    files[f"{APP}packed.py"] = Path(packed.__file__).read_bytes()
    files[LAZY_IMPORTS] = Path(lazy_imports.__file__).read_bytes()
    with zipfile.ZipFile(io.BytesIO(standard)) as library:
        files |= {
            STANDARD + member.filename: library.read(member) for member in library.infolist() if not member.is_dir()
        }
    return files


def compiled(files: Files, runtime: Files, cache: Path) -> Files:
    """The files with bytecode. `runtime` has the page's Pyodide and its boot.js. Raises BadInput."""
    keys = {
        path: hashlib.sha256(files[LAZY_IMPORTS] + path.encode() + text).hexdigest() for path, text in files.items()
    }
    known: Files = {}
    with suppress(OSError, msgspec.DecodeError):
        known = msgspec.msgpack.decode(cache.read_bytes(), type=Files)
    code = {path: known[key] for path, key in keys.items() if key in known}
    with TemporaryDirectory() as folder:
        seeded = _with_bytecode(files, code)
        write_files(Path(folder), runtime | {"standard.zip": standard_zip(seeded), "app": archive(seeded)})
        Path(folder, "package.json").write_bytes(b'{"type": "module"}')  # For the files that end in .js.
        run([program("node"), str(Path(__file__).with_name("compile.mjs")), folder], "compiling with Node.js")
        imported = msgspec.msgpack.decode((Path(folder) / "bytecode").read_bytes(), type=Files)
    code = {path: new or code[path] for path, new in imported.items() if path in files}
    replace(str(cache), msgspec.msgpack.encode({keys[path]: bytecode for path, bytecode in code.items()}))
    return _with_bytecode(files, code)


def _with_bytecode(files: Files, code: Files) -> Files:
    """Our own sources stay, since the hash of the release and the planted bugs are made from them."""
    found = dict(files)
    table = {}
    for path, bytecode in sorted(code.items()):
        if path.startswith(STANDARD):
            found[f"{path}c"] = bytecode
        else:
            table[path] = bytecode[HEADER:]
        if path.removeprefix(APP).partition("/")[0] not in (*OURS, "packed.py"):
            del found[path]
    found[packed.TABLE] = marshal.dumps(table, 2)  # Every Python reads this version, and it always has the same bytes.
    return found


def standard_zip(files: Files) -> bytes:
    """The standard library, as Pyodide loads it."""
    zipped = io.BytesIO()
    with zipfile.ZipFile(zipped, "w") as library:
        for path in sorted(filename for filename in files if filename.startswith(STANDARD)):
            library.writestr(zipfile.ZipInfo(path.removeprefix(STANDARD)), files[path], zipfile.ZIP_DEFLATED)
    return zipped.getvalue()


def archive(files: Files) -> bytes:
    """All other files: a line of JSON with their paths and sizes, and then their contents. boot.js reads this."""
    paths = sorted((path for path in files if not path.startswith(STANDARD)), key=lambda path: (path[-4:], path))
    index = json.dumps([(path, len(files[path])) for path in paths])
    return b"".join((index.encode(), b"\n", *(files[path] for path in paths)))


def write_files(folder: Path, files: Files) -> None:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
