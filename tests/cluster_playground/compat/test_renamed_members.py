"""What plug-ins and tests wrote with the released names of attributes, fields and methods still works."""

import dis
import inspect
import pickle
from functools import cached_property
from importlib import import_module
from operator import attrgetter

import msgspec
import pytest
from msgspec.structs import replace

from algorithms.kv import Get
from cluster_playground.compat.renamed_keywords import KEYWORDS
from cluster_playground.compat.renamed_members import MEMBERS, OVERRIDABLE, actions_method, new_names
from playground.figures.measure.full_outages import FullOutages
from playground.figures.measure.service_context import ServiceContext
from playground.session.language.steps import At, StepAction
from playground.session.language.values import Ask, Calm
from playground.session.planted_bugs.mutation import Collection
from playground.status.state import ServiceState
from playground.systems.replicated.faults import LogFaults
from playground.systems.ring.state import RingState


def attributes_assigned_by(kind):
    assigned = set()
    methods = [method for base in kind.__mro__ for method in vars(base).values() if inspect.isfunction(method)]
    for method in methods:
        if inspect.isfunction(original := inspect.unwrap(method)):
            assigned |= {step.argval for step in dis.get_instructions(original) if step.opname == "STORE_ATTR"}
    return assigned


@pytest.mark.parametrize("place", MEMBERS)
def test_each_old_name_reads_a_member_that_the_class_has(place):
    module, _, name = place.partition(":")
    kind = getattr(import_module(module), name)
    assigned = attributes_assigned_by(kind)
    for old, new in new_names(MEMBERS[place]).items():
        own, _, in_part = new.partition(".")
        assert hasattr(kind, own) or own in assigned or own in inspect.get_annotations(kind)
        if f"{name}.{new}" in OVERRIDABLE:
            assert getattr(kind, old) is getattr(kind, new)
        elif not in_part:  # Only an instance has its parts, so the tests of its class check those.
            assert vars(kind)[old].fget(type("Stub", (), {new: 7})()) == 7


def test_a_request_is_built_read_and_replaced_by_its_old_name():
    ask = Ask(wish=Get("x"), client="c1")
    assert ask == Ask(Get("x"), "c1") == pickle.loads(pickle.dumps(ask))
    assert ask.wish == ask.request == Get("x")
    assert replace(ask, wish=Get("y")) == replace(ask, request=Get("y")) == Ask(Get("y"), "c1")
    assert "wish" not in (*ask.__struct_fields__, *Ask.__struct_fields__)
    assert "wish" not in repr(ask)


def test_stored_records_keep_the_released_keys():
    step = msgspec.to_builtins(At(5, (StepAction(Ask(Get("x"))),)))
    assert list(step) == ["type", "at", "deeds"]
    assert list(step["deeds"][0]["command"]) == ["type", "wish", "client", "service", "reach"]


def test_a_collection_of_planted_bugs_takes_its_old_keyword():
    assert Collection(storm="mine", mutations=()) == Collection("mine", ())


def test_faults_that_define_or_override_the_old_method_are_asked_through_it(monkeypatch):
    calm = (StepAction(Calm()),)
    monkeypatch.setattr(LogFaults, "actions", lambda *_: calm)

    class Own:
        def deeds(self, kind, lasts, draws):
            return calm

    class Twice(LogFaults):
        def deeds(self, kind, lasts, draws):
            return super().deeds(kind, lasts, draws) * 2

    assert actions_method(Own())("calm", 1, None) == calm
    assert actions_method(Twice())("calm", 1, None) == calm * 2


@pytest.mark.parametrize("place", KEYWORDS)
def test_each_old_keyword_is_passed_to_a_parameter_that_the_function_has(place):
    module, _, path = place.partition(":")
    function = attrgetter(path)(import_module(module))
    names = new_names(KEYWORDS[place])
    assert function.new_keywords == names
    assert set(names.values()) <= set(inspect.signature(function).parameters)


def test_a_constructor_and_a_named_tuple_accept_their_old_keywords():
    assert FullOutages(patience=7).slow_threshold == 7
    context = ServiceContext(patience=7, is_sharded=False, diagnoses=None)
    assert context._replace(patience=8).patience == 8


@pytest.mark.parametrize("is_mixin", [False, True])
def test_a_plug_in_may_override_a_method_by_its_old_name_and_call_the_inherited_one(is_mixin):
    class Base(ServiceState):
        def __init__(self):
            pass

        def unavailabilities(self):
            return ("inherited",)

    class Override(*(() if is_mixin else (Base,))):
        def stoppages(self):
            return (*super().stoppages(), "own")

    class State(Override, Base):
        pass

    assert State().unavailabilities() == State().stoppages() == ("inherited", "own")


@pytest.mark.parametrize(
    ("module", "old"),
    [
        ("playground.status.stoppage", "Stoppage"),
        ("playground.status.holdings", "Shortage"),
        ("playground.runs.commands.shortfalls", "Shortfall"),
        ("playground.checks.witness", "Witness"),
    ],
)
def test_a_renamed_record_keeps_its_json_type(module, old):
    kind = getattr(import_module(module), old)
    assert kind.__name__ != old
    assert kind.__struct_config__.tag == old


@pytest.mark.parametrize("place", MEMBERS)
def test_an_old_method_name_also_works_on_the_class(place):
    module, _, name = place.partition(":")
    kind = getattr(import_module(module), name)
    for old, new in new_names(MEMBERS[place]).items():
        if callable(getattr(kind, new, None)):
            assert getattr(kind, old) == getattr(kind, new)


def test_a_cached_override_of_an_old_name_replaces_the_inherited_value():
    class PluginState(RingState):
        @cached_property
        def shortage(self):
            vars(self)["missing_quorum"] = "inherited"  # Reading `super().shortage` caches its value in this way.
            return "overridden"

    state = PluginState.__new__(PluginState)
    assert [state.missing_quorum, state.missing_quorum, state.shortage] == ["overridden"] * 3
