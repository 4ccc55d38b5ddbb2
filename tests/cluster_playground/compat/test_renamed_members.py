"""What plug-ins and tests wrote with the released names of attributes, fields and methods still works."""

import dis
import inspect
import pickle
from importlib import import_module

import msgspec
import pytest
from msgspec.structs import replace

from algorithms.kv import Get
from cluster_playground.compat.renamed_members import MEMBERS, actions_method, new_names
from playground.session.language.steps import At, StepAction
from playground.session.language.values import Ask, Calm
from playground.session.planted_bugs.mutation import Collection
from playground.systems.replicated.faults import LogFaults


def attributes_assigned_by(kind):
    assigned = set()
    for _, method in inspect.getmembers(kind, inspect.isfunction):
        assigned |= {step.argval for step in dis.get_instructions(method) if step.opname == "STORE_ATTR"}
    return assigned


@pytest.mark.parametrize("place", MEMBERS)
def test_each_old_name_reads_a_member_that_the_class_has(place):
    module, _, name = place.partition(":")
    kind = getattr(import_module(module), name)
    assigned = attributes_assigned_by(kind)
    for old, new in new_names(MEMBERS[place]).items():
        assert hasattr(kind, new) or new in assigned
        assert getattr(kind, old).fget(type("Stub", (), {new: 7})()) == 7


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
