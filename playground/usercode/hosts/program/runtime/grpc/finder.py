"""Lets a program import the stand-in as `grpc`."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib.abc import Loader
from importlib.machinery import ModuleSpec
from types import ModuleType

from playground.usercode.hosts.program.calls import StoodIn
from playground.usercode.hosts.program.runtime.ending import NotSimulated
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER


class Finder(Loader):
    def find_spec(self, name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        if name.partition(".")[0] != "grpc":
            return None
        from playground.usercode.hosts.program.runtime.grpc.modules import MODULES  # Most programs never need it.

        # A warm parent only loads the stand-in. Each program must import it, so that its run reports `StoodIn`.
        if SCHEDULER.line is None or name not in MODULES:
            raise NotSimulated(name, "gRPC")
        return ModuleSpec(name, self, loader_state=MODULES[name], is_package=True)

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        module: ModuleType = spec.loader_state
        return module

    def exec_module(self, module: ModuleType) -> None:
        if module.__name__ == "grpc":
            SCHEDULER.calls.append(StoodIn("gRPC"))


def install() -> None:
    sys.meta_path.insert(0, Finder())
