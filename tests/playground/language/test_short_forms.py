"""What people type first means the same as the full command, which is what gets recorded."""

import pytest
from msgspec.structs import replace

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import parse, write_command
from playground.model.spec import Spec, service_of
from playground.scripts.files.scenario import read_scenario


def session_of(*kinds, **more):
    session = Session(replace(Spec(services=tuple(map(service_of, kinds))), **more), 1)
    session.run_until(1_000_000)
    return session


@pytest.mark.parametrize(
    ("short", "full"),
    [
        ("cut n1 n4", "cut n1 -- n4"),
        ("cut n1 n4 of AppendEntries", "cut n1 -- n4 of AppendEntries"),
        ("partition n1 n2", "partition n1 n2 | rest"),
        ("kill leader", "kill leader(raft)"),
        ("kill the leader", "kill leader(raft)"),
        ("kill n1 and n2", "kill n1 n2"),
        ("remove n4", "remove node n4"),
        ("partition leader", "partition leader(raft) | rest"),
        ("pause all but leader", "pause all but leader(raft)"),
        ("add node", "add node n6"),
        ("add node --weight 2", "add node n6 --weight 2"),
    ],
)
def test_a_short_form_is_recorded_like_the_full_one(short, full):
    one, other = session_of("ring", "raft"), session_of("ring", "raft")
    assert one.do(short) == other.do(full)
    assert parse(write_command(parse(short))) == parse(short)


def test_the_controller_needs_no_service():
    assert session_of("raft", "broker").do("kill controller") == session_of("raft", "broker").do(
        "kill controller(broker)"
    )


def test_a_node_that_is_called_leader_is_that_node():
    assert session_of("raft", nodes=("leader", "b", "c")).do("kill leader").text == "kill leader"


def test_a_cluster_without_leaders_says_so():
    with pytest.raises(BadInput, match="ring has no leader because all of its servers are peers"):
        session_of("ring").do("kill leader")
    with pytest.raises(BadInput, match="column 6: raft has no primary"):
        read_scenario('title = "No"\nsteps = "kill primary"', "no", "no.toml")


def test_a_scenario_may_use_the_short_forms():
    steps = "wait 1s\nkill leader\nadd node\npause it\nlet leader = n1\nrestart leader"
    source = f'title = "Short"\nsteps = """\n{steps}\n"""\n[cluster]\nservices = ["ring", "raft"]'
    assert len(read_scenario(source, "short", "short.toml").lines) == 6


def test_consumers_are_added_without_any_setting_once_there_is_a_topic():
    session = session_of("broker", clients=("c1", "c2", "c3"))
    with pytest.raises(BadInput, match="there are no topics yet"):
        session.do("add consumer")
    session.do("topic create orders")
    session.run_until(1_500_000)
    assert session.do("add consumer c2").text == "broker: consume orders --group readers on c2"
    assert session.do("add consumer").text == "broker: consume orders --group readers on c1"
    with pytest.raises(BadInput, match="c2 is already a consumer"):
        session.do("add consumer on c2")
    with pytest.raises(BadInput, match="c3 is not a consumer; the consumers are c1, c2"):
        session.do("remove consumer c3")
    assert session.do("remove consumer").text == "broker: consume stop on c2"
