"""The flat keywords and attributes of the released `System` and `WorkloadSpec` still work."""

import json
import pickle

import pytest
from msgspec.structs import replace

from cluster_playground.compat.flat_systems import PLACES
from playground.io.errors import BadInput
from playground.session import recording
from playground.session.plugin.registry import system_of
from playground.session.plugin.system import System
from playground.session.recording import Recording
from playground.session.table_conversion import spec_of
from playground.session.workload import WorkloadSpec
from playground.systems.broker.workload import BrokerWorkload
from playground.systems.ring.workload import RingWorkload


def flat(**keywords):
    return System(name="flat", server=lambda *given: None, client=lambda *given: None, **keywords)


def ring(**workload):
    return spec_of({"cluster": {"services": ["ring"]}, "workload": workload}, "t")


@pytest.mark.parametrize("keyword", [each for each in PLACES if each != "check_workload"])
def test_a_keyword_reaches_its_part_and_can_be_read_again(keyword):
    value, (part, name) = object(), PLACES[keyword]
    assert hasattr(getattr(flat(), part), name)
    system = replace(flat(), **{keyword: value})
    assert getattr(system, keyword) is getattr(getattr(system, part), name) is value


def test_replacing_a_keyword_keeps_the_rest_and_the_original():
    raft = system_of("raft")
    other = replace(raft, checks=("mine",))
    assert (other.checking.names, other.models, other.roles) == (("mine",), raft.checking.models, raft.inspection.roles)
    assert "mine" not in raft.checks


def test_functions_that_a_system_lacks_are_none():
    assert (flat().holdings, flat(sockets=None).sockets) == (None, None)
    assert flat(holdings=print).inspection.is_sharded


def test_a_system_needs_its_machines():
    with pytest.raises(TypeError, match="needs `machines`"):
        System(name="empty")


def test_lambdas_do_not_get_into_what_is_pickled_with_a_world():
    system = flat(term_of=lambda message: 1, check_workload=lambda *given: None)
    payload, _ = pickle.loads(pickle.dumps((system.messaging.payload, system.workloads.operations)))
    assert payload("message") == "message"


def test_a_flat_workload_equals_the_record_of_its_system():
    old = WorkloadSpec(get=0, put=0, cas=0, append=0, produce=1, keys=20)
    assert isinstance(old, WorkloadSpec)
    assert old == BrokerWorkload() == pickle.loads(pickle.dumps(old)) != BrokerWorkload(batch=2)
    assert len({old, BrokerWorkload()}) == 1
    assert replace(system_of("broker").usual_workload, put=1).put == 1
    assert (BrokerWorkload().get, RingWorkload().topic, WorkloadSpec("raft", "closed").kind) == (0, "orders", "closed")


@pytest.mark.parametrize("name", ["ring", "broker", "keeper"])
def test_later_fields_of_a_workload_do_not_keep_it_from_being_flat(name):
    system = system_of(name)
    assert replace(system.usual_workload, cas=0) == system.workloads.default
    assert system.operations(system.usual_workload) is not None


def test_a_workload_that_uses_a_later_field_has_no_flat_twin():
    assert RingWorkload(delete_new_keys=True) != system_of("ring").usual_workload


def test_a_scenario_may_have_keys_of_other_systems_that_ask_for_nothing():
    assert ring(cas=0, topic="unused", r=2).workload == RingWorkload(r=2)
    with pytest.raises(BadInput, match='"batch" must be at least 1'):
        ring(batch=0)


def test_a_recording_has_every_released_field_and_is_refused_if_it_asks_for_strange_work():
    saved = json.loads(recording.save(Recording(ring(rate=3), 1, (), 0)))
    assert (saved["spec"]["workload"]["type"], saved["spec"]["workload"]["cas"]) == ("WorkloadSpec", 0)
    saved["spec"]["workload"]["cas"] = 1
    with pytest.raises(BadInput, match='a ring workload has no "cas"'):
        recording.load(json.dumps(saved).encode(), "saved")
