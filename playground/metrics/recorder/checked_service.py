"""A service in a run, with its history and its checkers."""

from __future__ import annotations

from collections.abc import Callable

from nodes.world import World
from playground.checks.histories.history import HistoryRecorder
from playground.checks.search import never
from playground.checks.verdict import CheckResult
from playground.model.spec import Spec
from playground.system_api.system import Checker, System


class CheckedService:
    """The history exists before the world does. The checkers need the world, so the run adds them later."""

    def __init__(self, name: str, kind: System, history: HistoryRecorder) -> None:
        self.name = name
        self.kind = kind
        self.history = history
        self.checkers: tuple[Checker, ...] = ()

    def results(self, world: World, expired: Callable[[], bool] = never) -> list[CheckResult]:
        return [result for checker in self.checkers for result in checker.results(world, expired)]


def checked_service(spec: Spec, name: str, kind: System) -> CheckedService:
    history = HistoryRecorder(name, spec.clients, kind.requests.reading)
    # Clients may read what the disks held at the start. Several disks can hold one entry, which counts once.
    presets = (preset for preset in spec.presets if spec.service_of(preset).name == name)
    for _, _, command in dict.fromkeys(entry for preset in presets for entry in preset.entries()):
        if command is not None:
            history.assume(command)
    return CheckedService(name, kind, history)
