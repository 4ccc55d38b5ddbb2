"""Notices that the modules which protoc generates are missing or stale, and gives the command that writes them."""

from __future__ import annotations

import os
import re
import shlex
from pathlib import Path

from playground.io import is_own
from playground.usercode.hosts.program.calls import Refuse
from playground.usercode.hosts.program.failures import Frame, place

GENERATED = re.compile(r"(\w+?)_pb2(?:_grpc)?(?:\.py)?")
NEARBY = ("", "*/", "*/*/", "../", "../*/")
"""Where a .proto file is looked for, from the folder of the file that needs it."""


def refusal_for(error: BaseException, frames: list[Frame]) -> Refuse | None:
    """None if the error has nothing to do with generated modules."""
    own = [file for file, _ in frames if is_own(file)]
    if not own:
        return None
    importer = Path(own[-1])
    if isinstance(error, ImportError) and error.name:
        *packages, name = f"{error.name}.{error.name_from}".split(".") if error.name_from else error.name.split(".")
        if error.name in ("google", "google.protobuf"):
            return Refuse(f"needs protobuf{place(frames)}", "install it with: pip install protobuf")
        if (found := GENERATED.fullmatch(name)) and not importer.with_name(f"{name}.py").exists():
            return Refuse(f"imports {name}, which is missing{place(frames)}", _remedy(found[1], importer, packages))
    if importer.name.endswith("_pb2.py") and not isinstance(error, ModuleNotFoundError):
        reason = f"imports {importer.name}, which does not fit the installed protobuf"
        return Refuse(reason, _remedy(importer.name.removesuffix("_pb2.py"), importer, []))
    return None


def _remedy(stem: str, importer: Path, packages: list[str]) -> str:
    folder = Path(os.path.relpath(importer.parent))
    nearby = (path for where in NEARBY for path in sorted(folder.glob(f"{where}{stem}.proto")))
    proto = Path(os.path.normpath(next(nearby, folder / f"{stem}.proto")))
    include = proto.parent
    if packages and list(include.parts[-len(packages) :]) == packages:  # The stubs must import each other in full.
        include = folder = proto.parents[len(packages)]
    elif packages:
        folder = Path(*packages)
    outputs = [f"--{kind}_out={folder.as_posix()}" for kind in ("python", "grpc_python")]
    command = shlex.join(["python", "-m", "grpc_tools.protoc", f"-I{include.as_posix()}", *outputs, proto.as_posix()])
    return f"install grpcio-tools, and generate it with: {command}"
