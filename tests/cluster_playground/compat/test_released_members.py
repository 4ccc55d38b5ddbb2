"""Documented methods, fields and arguments keep working. Each release has written its own `tests/surface/*.members`."""

import re
from typing import NamedTuple

import pytest
from helpers.members import attributes_of, breakage
from helpers.released_names import SURFACE
from lark import Token
from msgspec.structs import astuple, replace

from algorithms.ring.cassandra import CassandraMachine
from playground import Cluster, Scenario, Spec
from playground.runs.chaos.drawing import as_stated
from playground.runs.chaos.profiles import Chaos
from playground.session.language.words import Words

RELEASES = {path.stem: path.read_text("utf-8").splitlines() for path in sorted(SURFACE.glob("*.members"))}


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES)
def test_every_documented_member_still_works(release):
    assert len(RELEASES[release]) > 500
    assert list(filter(None, map(breakage, RELEASES[release]))) == []


def test_a_constructors_renamed_argument_needs_an_entry_in_compat(monkeypatch):
    line = "algorithms.ring.cassandra:CassandraMachine(name, nodes, settings, table=..., removal=...)"
    assert breakage(line) is None
    monkeypatch.setattr(CassandraMachine, "__init__", CassandraMachine.__init__.__wrapped__)
    assert breakage(line)


class PainterWithShiftedField(NamedTuple):
    fits: object
    title: str = ""
    draw: object = None


async def sleep_with_renamed_argument(self, duration): ...


async def sleep_with_required_argument(self, seconds, unit): ...


CLUSTER = "playground.testing.cluster.Cluster"
BREAKS = {
    "removed method": (f"{CLUSTER}.holdings", None, "playground:Cluster.holdings"),
    "removed property": (f"{CLUSTER}.now", None, "playground:Cluster.now"),
    "removed attribute": (f"{CLUSTER}.__init__", lambda self, session: None, "playground:Cluster.session"),
    "removed class method": ("playground.Scenario.of_spec", None, "playground:Scenario.of_spec"),
    "removed tile part": ("tui.tiles.replicas.draw_list", None, "tui.tiles.replicas:draw_list"),
    "removed field": ("tui.tiles.graph.Spoke", PainterWithShiftedField, "tui.tiles.graph:Spoke.source"),
    "shifted field": ("tui.tiles.graph.Painter", PainterWithShiftedField, "tui.tiles.graph:Painter"),
    "property to method": (f"{CLUSTER}.now", Scenario.drawn_for_seed, "playground:Cluster.now"),
    "renamed argument": (f"{CLUSTER}.sleep", sleep_with_renamed_argument, "async playground:Cluster.sleep"),
    "required argument": (f"{CLUSTER}.sleep", sleep_with_required_argument, "async playground:Cluster.sleep"),
    "no longer async": (f"{CLUSTER}.sleep", lambda self, seconds: None, "async playground:Cluster.sleep"),
}
"""What to patch, its replacement or None to delete it, and the pinned name that must report the break."""


@pytest.fixture
def patch():
    """Like `monkeypatch`, but also restores the order of the methods, which the generated API page follows."""
    methods = {kind: [name for name in vars(kind) if not name.startswith("_")] for kind in (Cluster, Scenario)}
    with pytest.MonkeyPatch.context() as patched:
        yield patched
    for kind, names in methods.items():
        for name in names:
            member = vars(kind)[name]
            delattr(kind, name)
            setattr(kind, name, member)


@pytest.mark.parametrize(("target", "replacement", "name"), BREAKS.values(), ids=BREAKS)
def test_a_planted_break_is_caught(target, replacement, name, patch, request):
    (line,) = (line for line in RELEASES["0795f34c8"] if line.partition("(")[0] == name)
    assert breakage(line) is None
    if replacement is None:
        patch.delattr(target)
    else:
        patch.setattr(target, replacement)
    attributes_of.cache_clear()
    request.addfinalizer(attributes_of.cache_clear)
    assert breakage(line)


@pytest.mark.parametrize("draw", [as_stated(Chaos()), None], ids=["draw", "none"])
def test_a_scenario_accepts_the_positional_arguments_of_every_release(draw):
    calls = "".join(path.read_text("utf-8") for path in SURFACE.glob("*.calls"))
    signatures = re.findall(r"^playground:Scenario\((.*), climate=\.\.\.\)$", calls, re.MULTILINE)
    assert len(signatures) >= 10
    scenario = Scenario.of_spec(Spec())
    for signature in signatures:
        arguments = [getattr(scenario, name) for name in re.findall(r"\w+", signature)]
        assert Scenario(*arguments, draw) == replace(scenario, swarm_draw=draw), signature
    current = replace(scenario, swarm_draw=draw, eases_at_once=True)
    assert Scenario(*astuple(current)[:-1]) == current


def test_the_verbs_of_a_plug_in_can_parse_a_percentage():
    assert Words().PERCENT(Token("PERCENT", "20%")) == 0.2
