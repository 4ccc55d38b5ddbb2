"""The interface between the screen and a system: any system can be watched, and packages can add their own looks."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.screen.piloting import opened, press, shown

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.model.catalogue import names
from playground.model.spec import Spec, service_of
from tui.systems import registry
from tui.systems.registry import display_of
from tui.systems.usual import facts


@pytest.fixture
def nothing_built_in(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Raft is then shown like a system of another package."""
    monkeypatch.setattr(registry, "BUILT_IN", ())
    display_of.cache_clear()
    yield
    display_of.cache_clear()


@pytest.mark.parametrize("name", names())
def test_every_system_can_be_shown(name: str) -> None:
    assert (display_of(name).name, display_of(name).help[-1]) == (name, ".")


@pytest.mark.usefixtures("nothing_built_in")
async def test_a_system_without_a_display_is_shown_by_what_its_machines_say() -> None:
    async with opened() as (app, pilot):
        await press(pilot, "e")
        assert "current term 1" in shown(app)
        assert app.main.status.plain == "no service here supports leadership transfer"


async def test_a_system_gives_a_key_its_own_meaning() -> None:
    spec = Spec(services=(service_of("paxos"),), clients=("c1",))
    async with opened(spec=spec) as (app, pilot):
        run = app.main.run
        other = next(name for name in spec.nodes if name != run.session.leader("paxos"))
        app.main.selection.select(other)
        await press(pilot, "e")
        run.run_to(run.now + 1_000_000)
        assert run.session.leader("paxos") == other


def test_a_view_is_described_by_its_fields() -> None:
    view = Session(Spec(), 7).world.view("n1", "raft")
    assert view is not None
    assert facts(view)[:2] == (("role", "follower"), ("current term", "0"))


# ---------------------------------------------------------------- other packages


def installed(folder: Path, name: str, module: str) -> None:
    """A package with a display, as installed by pip."""
    (folder / f"{name}_display.py").write_text(module, encoding="utf-8")
    about = folder / f"{name}-1.0.dist-info"
    about.mkdir()
    (about / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n", encoding="utf-8")
    entry = f"[cluster_playground.displays]\n{name} = {name}_display:DISPLAY\n"
    (about / "entry_points.txt").write_text(entry, encoding="utf-8")


def test_the_display_of_another_package_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    installed(
        tmp_path, "echo", 'from tui.systems.display import Display\nDISPLAY = Display("echo", help="Calls back.")\n'
    )
    monkeypatch.syspath_prepend(tmp_path)
    assert display_of("echo").help == "Calls back."


def test_a_display_that_cannot_be_loaded_is_refused_in_one_sentence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    installed(tmp_path, "late", 'from tui.systems.display import Display\nDISPLAY = Display("late", unknown=2)\n')
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the display late .* cannot be loaded"):
        display_of("late")


def test_a_display_that_is_none_is_refused_in_one_sentence(tmp_path, monkeypatch):
    installed(tmp_path, "odd", "DISPLAY = 3")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the display odd \(odd_display:DISPLAY\) .*int.* must be a tui"):
        display_of("odd")


def test_a_built_in_system_needs_no_display(monkeypatch):
    monkeypatch.setattr(registry, "BUILT_IN", ("plain",))
    assert display_of("plain").name == "plain"
