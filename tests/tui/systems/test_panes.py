"""The interface between the screen and a system: a system without a pane can be watched too, and packages can add
panes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.screen.piloting import main_screen
from textual.geometry import Size

from playground.io.errors import BadInput
from playground.session.plugin.registry import names
from playground.session.session import Session
from playground.session.spec import Spec
from tui.app import PlaygroundApp
from tui.capture.builder import take
from tui.capture.log import ScreenLog
from tui.config import Config
from tui.drawing.glyphs import Kind
from tui.drawing.style import Look
from tui.frame.frame import Frame
from tui.frame.moment import Aim
from tui.live.pace import Pace
from tui.live.runs import fresh
from tui.systems import registry
from tui.systems.registry import pane_of
from tui.systems.usual import TableFrame, draw_table, facts
from tui.widgets.cluster_map import paint_map

SECOND = 1_000_000


@pytest.fixture
def no_rooms(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Remove all panes, so that Raft is displayed like a new system of another package."""
    monkeypatch.setattr(registry, "BUILT_IN", ())
    pane_of.cache_clear()
    yield
    pane_of.cache_clear()


def frame_of_raft() -> Frame:
    log = ScreenLog(Spec().services)
    session = Session(Spec(), 7, (log,))
    session.run_until(SECOND)
    return take(session.world, log, Aim("raft", "n1", Spec().clients))


@pytest.mark.parametrize("name", names())
def test_every_system_can_be_shown(name: str) -> None:
    pane = pane_of(name)
    assert pane.name == name
    assert pane.help.endswith(".")
    assert {label.kind for label in pane.messages.values() if isinstance(label.kind, Kind)} <= set(pane.kinds)


@pytest.mark.usefixtures("no_rooms")
def test_a_system_without_a_pane_is_a_table_of_what_its_machines_say() -> None:
    frame = frame_of_raft()
    table = frame.pane(TableFrame)
    assert table is not None
    text = draw_table(frame, table, Size(84, 23), Look())[0].plain()
    for words in ("n5", "current term 1", "last applied", "c1"):
        assert words in text
    assert {packet.kind for packet in frame.packets} <= {Kind.OTHER}
    assert "raft" in paint_map(frame, Size(114, 42), Look()).plain()
    assert frame.details is not None
    assert ("current term", "1") in frame.details.facts


@pytest.mark.usefixtures("no_rooms")
async def test_a_system_without_a_pane_has_its_place_on_the_screen() -> None:
    app = PlaygroundApp(main_screen(fresh(Spec(), 7, Pace(1.0), paused=True), Config()))
    async with app.run_test(size=(120, 36)) as pilot:
        app.main.run.run_to(SECOND)
        await pilot.press("right_square_bracket", "question_mark", "escape", "e")
        await pilot.pause()
        assert app.main.views.current.pane == "raft"
        assert "current term 1" in "\n".join(row.text for row in app.screen._compositor.render_strips())
        assert app.main.status.plain == "no service here can be asked for another leader"


def test_a_view_is_described_by_its_fields() -> None:
    view = Session(Spec(), 7).world.view("n1", "raft")
    assert view is not None
    assert facts(view)[:2] == (("role", "follower"), ("current term", "0"))


# ---------------------------------------------------------------- panes of other packages


def installed(folder: Path, name: str, module: str) -> None:
    """A package with a pane, as installed by pip."""
    (folder / f"{name}_pane.py").write_text(module, encoding="utf-8")
    about = folder / f"{name}-1.0.dist-info"
    about.mkdir()
    (about / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n", encoding="utf-8")
    entry = f"[cluster_playground.panes]\n{name} = {name}_pane:PANE\n"
    (about / "entry_points.txt").write_text(entry, encoding="utf-8")


def test_the_pane_of_another_package_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    installed(tmp_path, "echo", 'from tui.systems.pane import Pane\nPANE = Pane("echo", help="Calls back.")\n')
    monkeypatch.syspath_prepend(tmp_path)
    assert pane_of("echo").help == "Calls back."


def test_a_pane_for_another_seam_is_refused_in_one_sentence(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    installed(tmp_path, "late", 'from tui.systems.pane import Pane\nPANE = Pane("late", seam=2)\n')
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the pane late .* was made for version 2 of the plug-in API, and this is"):
        pane_of("late")
