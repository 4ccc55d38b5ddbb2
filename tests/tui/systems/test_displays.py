"""The interface between the screen and a system: any system can be watched, and packages can add their own looks."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.screen.pictures import health_of
from helpers.screen.piloting import opened, press, shown

from playground.io.errors import BadInput
from playground.session.plugin.catalogue import names
from playground.session.session import Session
from playground.session.spec import Spec, service_of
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


def installed(folder: Path, name: str, module: str, group: str = "panes") -> None:
    """A package with a pane, as installed by pip."""
    (folder / f"{name}_pane.py").write_text(module, encoding="utf-8")
    about = folder / f"{name}-1.0.dist-info"
    about.mkdir()
    (about / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n", encoding="utf-8")
    entry = f"[cluster_playground.{group}]\n{name} = {name}_pane:PANE\n"
    (about / "entry_points.txt").write_text(entry, encoding="utf-8")


def test_the_pane_of_another_package_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    installed(tmp_path, "echo", 'from tui.systems.pane import Pane\nPANE = Pane("echo", help="Calls back.")\n')
    monkeypatch.syspath_prepend(tmp_path)
    assert display_of("echo").help == "Calls back."


def test_a_pane_for_another_api_version_is_refused_in_one_sentence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    installed(tmp_path, "late", 'from tui.systems.pane import Pane\nPANE = Pane("late", seam=2)\n')
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the pane late .* was made for version 2 of the plug-in API, and this is"):
        display_of("late")


def test_a_display_that_is_none_is_refused_in_one_sentence(tmp_path, monkeypatch):
    installed(tmp_path, "odd", "PANE = 3", "displays")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the display odd \(odd_pane:PANE\) is a int, and must be a tui"):
        display_of("odd")


OLD_PANE = """
from msgspec import Struct
from tui.drawing.signs import Sign
from tui.frame.frame import CardFace, Frame, NodeFace, ServiceFace
from tui.drawing.glyphs import Role
from tui.systems.pane import Inspection, Label, Pane
from tui.widgets.cells import bar, panel
from tui.widgets.lines import Line, Piece, draw_lines
from tui.widgets.service_pane import CHOOSING, ServicePane, tabbed_panel

class Terms(Struct, frozen=True):
    terms: dict
    chosen: str

def take(moment, spec):
    assert moment.flash and moment.before is None and not moment.aim.tabs
    views = {name: moment.view(name, spec.name) for name in moment.servers}
    terms = {name: view.current_term for name, view in views.items() if view}
    return Terms(terms, moment.aim.chosen.get(spec.name, ""))

class TermsPane(ServicePane):
    BINDINGS = CHOOSING
    DEFAULT_CSS = "TermsPane { height: 9; }"

    def made(self, frame):
        return frame.pane(Terms)

    def items(self, made):
        return ["first", "second"], made.chosen

    def own_signs(self, glyphs):
        return [Sign(r"T\\d", "a term")]

    def draw(self, frame, size, look):
        page, made = tabbed_panel(frame, size, look, "all terms", frame.services[0].words), self.made(frame)
        style = look.on_panel(look.palette.text)
        lines = [Line((Piece(f"{name} is at T{term}", style, node=name),)) for name, term in made.terms.items()]
        lines.append(Line((Piece(f"chosen: {made.chosen}, selected: {frame.selected}", style),)))
        return page, draw_lines(page, 2, 1, size.width - 4, size.height - 2, lines, look)

PANE = Pane(
    "raft", widget=TermsPane, frame=take, summary=lambda name, made: ServiceFace(name, "raft", f"{len(made.terms)} up"),
    faces=lambda moment, made: {name: NodeFace(name, Role.OTHER, card=CardFace("T")) for name in made.terms},
    squares=lambda made: {},
)
"""


@pytest.mark.slow
@pytest.mark.usefixtures("nothing_built_in")
@pytest.mark.parametrize("size", [(80, 24), (120, 36)])
async def test_the_widget_of_an_earlier_release_is_drawn_inside_the_tile(size, tmp_path, monkeypatch):
    installed(tmp_path, "raft", OLD_PANE)
    monkeypatch.syspath_prepend(tmp_path)
    async with opened(size) as (app, pilot):
        tile = app.main.view.parts["tile-0"]
        assert all(words in tile.plain for words in ("all terms", "5 up", "n4 is at T1", "0–4 s"))
        assert health_of(tile.plain) == "✓"
        assert tile.plain.count("╭") == 1, "It has one border."
        y, row = next((y, row) for y, row in enumerate(tile.plain.splitlines()) if "n4 is at" in row)
        await pilot.click(tile, offset=(row.index("is at"), y))
        await press(pilot, "down", "down")
        assert "chosen: second, selected: n4" in tile.plain
        assert "a term" in tile.marks.legend


def test_a_pane_that_is_none_is_refused_in_one_sentence(tmp_path, monkeypatch):
    installed(tmp_path, "wrong", "PANE = 'text'")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(BadInput, match=r"the pane wrong \(wrong_pane:PANE\) is a str, and must be a Pane"):
        display_of("wrong")


def test_a_built_in_system_needs_no_display(monkeypatch):
    monkeypatch.setattr(registry, "BUILT_IN", ("plain",))
    assert display_of("plain").name == "plain"
