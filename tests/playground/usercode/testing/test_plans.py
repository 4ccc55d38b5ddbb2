"""A plan follows from the flags, the syntax tree and the dry run. These tables need no simulation."""

import pytest

from playground.checks.evidence import Evidence
from playground.usercode.testing.node_plan import plan_node
from playground.usercode.testing.observations import NodeObservations
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.plan import plan_programs
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.transcript import Printed
from playground.usercode.testing.sources import NodeSyntax, has_elections

USUAL, CRASHES = "partition+network+pause", "partition+network+pause+crash"
AVAILABLE = {"workload": "unique-ids", "has_goals": True, "must_be_available": True}
NODES = {  # The syntax, the dry run; the settings, and the topics that narrow the test.
    "saves nothing": ({}, {}, {"faults": USUAL}, ["faults"]),
    "saves": ({}, {"saves": True}, {"faults": CRASHES}, []),
    "saves rarely": ({"saves": True}, {}, {"faults": CRASHES}, []),
    "a program": ({}, {"is_class": False}, {"faults": "partition+lose+delay+reorder+pause"}, ["faults"]),
    "lists its faults": ({}, {"saves": True, "declared": ("faults",)}, {}, ["faults"]),
    "available": ({}, AVAILABLE, {"faults": "partition"}, ["faults"]),
    "available alone": ({}, AVAILABLE | {"servers": 1}, {"faults": "none"}, ["faults"]),
    "no cas": ({"may_have_cas": False}, {"serves_cas": False}, {"faults": USUAL, "cas": "0"}, ["cas", "faults"]),
    "refuses cas": ({}, {"serves_cas": False, "refuses_cas": True}, {"faults": USUAL, "cas": "0"}, ["cas", "faults"]),
    "misspelt cas": ({"names_cas": False}, {"serves_cas": False, "refuses_cas": True}, {"faults": USUAL}, ["faults"]),
    "needs five": ({}, {"servers": 5, "needs_its_size": True}, {"faults": USUAL, "nodes": "5"}, ["nodes", "faults"]),
    "never talks": ({}, {"talks": False}, {"faults": USUAL}, ["faults"]),
    "for one": ({"is_named_for_one": True}, {"talks": False}, {"faults": USUAL, "nodes": "1"}, ["nodes", "faults"]),
    "named for one, and talks": ({"is_named_for_one": True}, {}, {"faults": USUAL}, ["faults"]),
    "a counter": ({}, {"workload": "g-counter"}, {"faults": USUAL}, ["workload", "faults"]),
}


def planned(syntax, seen, **stated):
    return plan_node(stated, NodeSyntax(**syntax), NodeObservations(**{"workload": "lin-kv"} | seen))


def narrowing(plan):
    return [choice.topic for choice in plan.choices if choice.narrows]


@pytest.mark.parametrize(("syntax", "seen", "settings", "narrowed"), NODES.values(), ids=NODES)
def test_the_plan_of_a_node(syntax, seen, settings, narrowed):
    plan = planned(syntax, seen)
    assert {key: value for key, value in plan.settings.items() if key != "vary"} == settings
    assert narrowing(plan) == narrowed
    assert all(choice.reason and choice.flag.startswith("--") for choice in plan.choices)


@pytest.mark.parametrize("key", ["faults", "nodes", "cas", "vary", "workload"])
def test_a_flag_always_wins(key):
    for syntax, seen, *_ in NODES.values():
        plan = planned(syntax, seen, **{key: "stated"})
        assert key not in (*plan.settings, *narrowing(plan))
        assert key != "nodes" or (plan.sizes, plan.alone) == ((), None)


def test_code_that_never_talks_gets_one_server_and_then_several_with_a_question():
    plan = planned({}, {"talks": False})
    assert (plan.alone.sizes, max(plan.sizes)) == ((), 5)
    assert [choice.flag for choice in plan.choices if choice.suspect_in == "several-servers"] == ["--nodes 1"]


def test_a_later_save_brings_restarts_without_lifting_the_goals():
    seen = NodeObservations(**AVAILABLE)
    before, after = (plan_node({}, NodeSyntax(), seen.updated(Evidence(saves=saves))) for saves in (0, 1))
    assert (before.search_faults, after.search_faults) == (None, "partition+crash")
    assert after.settings == {"faults": "partition"}


FED = {"input": ("orders",)}
SHIPS = {"lines": [Printed(0, "app", "shipped record-1")]}
PROGRAMS = {  # The flags, the dry run; the checks, and the topics that narrow the test.
    "states nothing": ({}, {}, {"no-crash"}, ["properties"]),
    "ends": ({}, {"ended": {"app": 500_000}}, {"no-crash", "ends"}, ["properties"]),
    "names its records": (FED, SHIPS, {"at-least-once"}, ["restart", "only-ids"]),
    "must not crash": (FED | {"restart": False}, SHIPS, {"no-crash", "at-least-once"}, ["only-ids"]),
    "names no record": (FED, {}, {"no-crash"}, ["records"]),
    "acknowledges nothing": ({"promises": {"processed": "shipped"}}, SHIPS, set(), ["records", "restart"]),
    "keeps talking": ({}, {"talk": {"app": [1, 2, 3, 4]}, "now": 5}, {"no-crash", "progress"}, ["properties"]),
}


@pytest.mark.parametrize(("flags", "seen", "checks", "narrowed"), PROGRAMS.values(), ids=PROGRAMS)
def test_the_plan_of_plain_programs(flags, seen, checks, narrowed):
    plan = plan_programs(Plan(setup=Setup(programs=("app.py",), **flags)), ProgramObservations(("app",), **seen))
    assert ({*plan.checks}, narrowing(plan)) == (checks, narrowed)


def test_only_names_in_the_code_speak_of_an_election():
    assert has_elections([b"role, votedFor = 'LEADER', None"])
    assert not has_elections([b"print('no leader, no vote')  # leader, vote\nleaderboard = upvotes = 0"])
