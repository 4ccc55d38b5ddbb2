"""The public names of a release can still be imported from the modules that had them.

`tests/surface/COMMIT.names` has a line for each module, with its names. A name leaves its list only when its code is
deleted without a successor. Releases 0.2.0 to 0.6.0 have no list, and offer what `test_released_surface` holds.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import playground  # noqa: F401 (it installs the old import paths)

PACKAGES = ("algorithms", "nodes", "playground", "tui")
LISTS = sorted((Path(__file__).parent / "surface").glob("*.names"))


def missing(module, *names):
    try:
        found = __import__(module, fromlist=[*names, "__name__"])  # As `from` does, which also finds submodules.
    except ModuleNotFoundError as error:  # An optional library, or one of another operating system, may be absent.
        return [module] if error.name.partition(".")[0] in PACKAGES else []
    return [f"{module}:{name}" for name in names if not hasattr(found, name)]


@pytest.mark.slow
@pytest.mark.parametrize("path", LISTS, ids=lambda path: path.stem)
def test_every_released_name_can_be_imported(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    assert lines
    lost = [each for line in lines for each in missing(*line.split())]
    assert not lost, f"Add these to cluster_playground/compat/moved.py: {' '.join(lost)}"


def test_a_lost_name_and_a_lost_module_are_noticed():
    assert missing("playground.scenario", "load", "unload") == ["playground.scenario:unload"]
    assert missing("playground.scenery", "load") == ["playground.scenery"]
