"""The runtime inside the playground's own process."""

from __future__ import annotations

import gc
import sys
from itertools import count
from pathlib import Path
from types import ModuleType

import pytest

from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import replay
from playground.io.consent import RUN_PROGRAMS
from playground.usercode.hosts.trio_program.machine import ProgramMachine

STORED = Path(__file__).parent / "stored"


@pytest.fixture
def stored(monkeypatch):
    monkeypatch.chdir(STORED)
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    return recording.load(Path("recording-0be8155.json").read_bytes(), "recording")


def digest_of(stored):
    digest = Digest()
    replay(stored, observers=(digest.observe,))
    return digest.hexdigest()


def test_a_recording_that_names_no_runtime_runs_in_the_shared_one(stored):
    session = replay(stored)
    assert isinstance(session.world.machine("n1", stored.spec.services[0].name), ProgramMachine)
    assert session.world.now == stored.until


def test_a_finalizer_may_import_while_the_loaded_modules_are_listed(stored):
    """Here every collection adds a module, and there are so many that listing them starts a collection."""
    module, numbers, threshold = ModuleType("late"), count(), gc.get_threshold()

    def add_module(*collection):
        sys.modules[f"late_{next(numbers)}"] = module

    undisturbed = digest_of(stored)  # The real imports happen now.
    for _ in range(5_000):
        add_module()
    gc.callbacks.append(add_module)
    gc.set_threshold(500, 10**6)
    was_enabled = gc.isenabled()
    gc.enable()
    try:
        assert digest_of(stored) == undisturbed
    finally:
        gc.callbacks.remove(add_module)
        gc.set_threshold(*threshold)
        if not was_enabled:
            gc.disable()
        for number in range(next(numbers)):
            del sys.modules[f"late_{number}"]
