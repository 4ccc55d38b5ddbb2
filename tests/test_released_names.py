"""The public names of the releases up to 1.3.0 can still be imported from the modules that had them.

`tests/surface/COMMIT.names` has a line for each module, with its names. A name is exempt only if its code was deleted
without a successor. Releases 0.2.0 to 0.6.0 have no list, and offer what `test_released_surface` holds. Releases from
1.4.0 on have none either, because they promise only what they document.
"""

from __future__ import annotations

import pytest
from helpers.members import breakage
from helpers.released_names import RETIRED, SURFACE, is_retired, missing

import playground  # noqa: F401 (it installs the old import paths)

LISTS = sorted(SURFACE.glob("*.names"))


def lost_from(path, retired=RETIRED):
    lines = path.read_text(encoding="utf-8").splitlines()
    assert lines
    return [place for line in lines for place in missing(*line.split()) if not is_retired(place, retired)]


@pytest.mark.slow
@pytest.mark.parametrize("path", LISTS, ids=lambda path: path.stem)
def test_every_released_name_can_be_imported(path):
    lost = "\n".join(lost_from(path))
    assert not lost, f"Add these to cluster_playground/compat/moved.py, or to tests/surface/retired.list:\n{lost}"


def test_a_lost_name_and_a_lost_module_are_noticed():
    assert missing("playground.scenario", "load", "unload") == ["playground.scenario:unload"]
    assert missing("playground.scenery", "load") == ["playground.scenery"]


def test_a_module_is_exempt_if_its_library_is_missing_but_not_if_a_module_of_ours_is(tmp_path, monkeypatch):
    (tmp_path / "needs_a_library.py").write_text("import no_such_library", encoding="utf-8")
    (tmp_path / "needs_our_module.py").write_text("import playground.scenery", encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path)
    assert missing("needs_a_library", "load") == []
    assert missing("needs_our_module", "load") == ["needs_our_module"]


@pytest.mark.slow
def test_an_internal_name_of_1_3_0_is_promised_until_it_is_retired(monkeypatch):
    place = "playground.io.processes:pool_size"
    monkeypatch.delattr(place.replace(":", "."))
    assert place in lost_from(SURFACE / "2e3e60308.names")
    assert place not in lost_from(SURFACE / "2e3e60308.names", retired={place})


@pytest.mark.parametrize(
    ("entry", "exempt"),
    [
        ("a.b", ["a.b", "a.b:C", "a.b:C.m", "a.b:C.more", "a.b:Cd"]),
        ("a.b:C", ["a.b:C", "a.b:C.m", "a.b:C.more"]),
        ("a.b:C.m", ["a.b:C.m"]),
    ],
)
def test_retiring_something_exempts_its_parts_and_nothing_else(entry, exempt):
    places = ["a", "a.b", "a.b.c:C", "a.b:C", "a.b:C.m", "a.b:C.more", "a.b:Cd"]
    assert [place for place in places if is_retired(place, {entry})] == exempt


def test_everything_that_is_retired_is_gone():
    """An entry for code that still exists would end the protection of its arguments and members."""

    def is_gone(place):
        return breakage(place) if ":" in place else missing(place)

    assert [place for place in RETIRED if not is_gone(place)] == []
