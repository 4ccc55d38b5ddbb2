"""Lines of a script that look plain do the plain thing, or are refused before the run with a line that works."""

import json
import re

import pytest
from helpers.measured import SECOND, flowing, scenario_of, script

from playground.cluster.recording import load, save
from playground.cluster.session import Session, replay
from playground.io.errors import BadInput
from playground.language import parse_step
from playground.narration.console import carry_out
from playground.runner.run import Run
from playground.scripts.conditions.evaluation import holds
from playground.scripts.conditions.inquiry import Inquiry
from playground.scripts.hints.situation import Situation
from playground.systems.broker import lookup

BROKER = 'set services=["broker"]\n'
RING = 'set services=["ring"]\nset nodes=3\n'


def at_last_step(text):
    """The run before its final healing."""
    run = Run(scenario_of(text), 1)
    for _ in run.go_on():
        if run.script.next_at() is None:
            break
    return run


def is_so(session, condition):
    return holds(parse_step(f"expect {condition}").condition, Inquiry(session), {})


def refusal(text):
    with pytest.raises(BadInput) as raised:
        scenario_of(text)
    return str(raised.value)


# ---------------------------------------------------------------- before the run


@pytest.mark.parametrize(
    ("above", "name", "value"),
    [("", "nodes", "3"), ("seed 2\n", "zones", "many"), ('set services=["keeper"]\n', "keeper.tick_time", "1s")],
)
def test_a_setting_without_its_equals_sign_is_refused_with_both_spellings(above, name, value):
    said = refusal(f"{above}set {name} {value}  # why\nset clients=9\nkill n1")
    assert f'"set {name}={value}"' in said
    assert f'"put {name} {value}"' in said


@pytest.mark.parametrize("name", ["retention.ms", "min.insync.replicas", "acks"])
def test_a_real_name_without_its_equals_sign_still_writes_a_key_and_gets_a_remark(name):
    scenario = scenario_of(f"set {name} 1")
    assert scenario.spec == scenario_of("set x 1").spec
    assert [f'"set {name}=1"' in remark for remark in scenario.remarks] == [True]


@pytest.mark.parametrize("text", ["set x 3", "wait 1s\nset nodes 3", "put nodes 3", "set nodes 3 on app1"])
def test_set_still_writes_a_key_below_a_step_or_with_another_name(text):
    assert len(scenario_of(text).spec.nodes) == 5


@pytest.mark.parametrize(
    ("header", "setting", "meant"),
    [
        (RING, "rate=1000", "workload.ring.rate=1000"),
        ('set services=["raft"]\n', "raft.keys=9", "workload.raft.keys=9"),
        (RING, "latency=50ms", "network.latency=50ms"),
    ],
)
def test_a_setting_in_the_wrong_place_is_pointed_to_the_right_one(header, setting, meant):
    assert refusal(f"{header}set {setting}\nkill n1").endswith(f"did you mean: {meant}")


@pytest.mark.parametrize("text", [BROKER + "set workload.rate=77\n", "set workload.rate=77\n" + BROKER])
def test_a_workload_setting_without_a_service_is_for_the_first_one_that_runs(text):
    assert scenario_of(text + "wait 1s").spec.work("broker").rate == 77


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("expect lag(broker) < 100", "lag(billing)"),
        ("wait until up(n1) and group-size(biling) == 2 within 1s", "group-size(billing)"),
        ("expect count(isr(order/1)) == 3 and high-watermark(order/1) > 0", "(orders/1)"),
    ],
)
def test_a_group_or_topic_that_will_never_exist_is_refused_before_the_run(line, meant):
    assert refusal(BROKER + line).endswith(f"{meant}?")


@pytest.mark.parametrize(
    "text",
    [
        "consume orders --group audit on app1\nexpect lag(audit) < 9",
        "expect not partition-leader(later/0)",
        "wait until records(news) > 0 within 2s\nproduce news k v",
        'set workload.topic="news"\nexpect records(news) > 0',
    ],
)
def test_a_name_that_a_command_or_a_setting_gives_is_accepted(text):
    assert scenario_of(BROKER + text).lines


@pytest.mark.slow
def test_the_advice_for_a_service_without_load_is_a_line_that_gives_it_some():
    header, steps = 'set services=["paxos"]\n', "at 600ms kill n1\nwait 400ms"
    said = flowing(script(header + steps)[1])
    assert "[workload" not in said
    line = re.search(r"add: (set \S+)", said)[1]
    assert script(f"{header}{line}\n{steps}")[1].figures["paxos"].requests > 0


# ---------------------------------------------------------------- consumers


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_consumer_that_is_shut_down_leaves_before_its_session_could_time_out_and_returns_after_a_restart(protocol):
    steps = "shut down c1\nwait 900ms\nexpect group-size(billing) == 1 and not up(c1)\nrestart c1"
    text = f"{BROKER}set broker.client.group_protocol={protocol}\n{steps}\nwait 1s\nexpect group-size(billing) == 2"
    assert script(text)[1].verdict == "pass"


def test_a_recording_of_an_earlier_release_still_kills_the_consumer():
    session = Session(scenario_of(BROKER + "wait 1s").spec, 1)
    session.run_until(SECOND // 2)
    session.do("shut down c1 --whole")
    session.run_until(session.world.now + SECOND * 9 // 10)  # Its listener runs first. The session lasts 1.2 s.
    stored = re.sub(rb'"close_on_shutdown": ?true,\s*', b"", save(session.recording()))
    earlier = json.loads(stored)
    earlier["origin"]["release"]["version"] = "0.7.0"
    assert is_so(session, "group-size(billing) == 1")
    assert is_so(replay(load(json.dumps(earlier).encode(), "old.json")), "group-size(billing) == 2")


@pytest.mark.parametrize(("line", "clients"), [("remove consumer", ["c2", "c1"]), ("add consumer", ["c3", "c4"])])
def test_a_consumer_that_has_not_taken_its_command_yet_is_not_chosen_again(line, clients):
    session = Session(scenario_of(BROKER + "wait 1s").spec, 1)
    session.run_until(SECOND // 2)
    session.do(f"pause {clients[0]}")
    assert [session.do(line).client for _ in clients] == clients


# ---------------------------------------------------------------- nodes without a ring


def replicas_on(session, node):
    image = lookup.newest_image(session.world, "broker")
    return sum(node in each.replicas for each in image.partitions.values() if each.partition.topic == "orders")


@pytest.mark.slow
def test_without_a_ring_a_new_broker_gets_its_share_and_a_removed_one_gives_up_all():
    run = at_last_step(f"{BROKER}add node\nwait 1500ms\nremove node n2\nwait 1500ms")
    assert replicas_on(run.session, "n6") >= 6 * 3 // 6
    assert replicas_on(run.session, "n2") == 0
    assert [span.command for span in run.fault_spans()] == ["broker: add node n6", "broker: remove node n2"]
    assert Run.of(run.recording).play().digest == run.digest


@pytest.mark.slow
def test_without_a_ring_a_new_node_can_be_given_a_vote():
    text = 'set services=["raft"]\nset nodes=3\nadd node\nmembers n1 n2 n3 n4\nwait 500ms\nexpect role(n4) == follower'
    assert script(text)[1].verdict == "pass"


def test_without_a_ring_the_console_does_not_claim_that_a_service_has_changed_its_members():
    session = Session(scenario_of('set services=["raft"]\nset nodes=3\nwait 1s').spec, 1)
    situation = Situation(session, "raft", session.spec.nodes, ("raft",))
    assert "not a voter" in carry_out(situation, "add node", session.do)
    assert "n2 was removed but is still a voter" in carry_out(situation, "remove node n2", session.do)


@pytest.mark.parametrize("text", ['set services=["keeper"]\nadd node', BROKER + "broker: remove node n1"])
def test_a_change_of_nodes_that_would_do_nothing_stays_refused(text):
    assert "has no command" in refusal(text)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "remarks"), [("n1 n2", ["n1 and n2 were removed but are still controllers"]), ("n5", [])]
)
def test_a_removed_node_is_said_to_be_a_controller_if_it_is_one(nodes, remarks):
    removals = "".join(f"remove node {node}\n" for node in nodes.split())
    run = at_last_step(f"{BROKER}set broker.controllers=3\n{removals}wait 10ms")
    found = run.script.step_warnings.at_last_step()
    assert [each.text.partition(";")[0] for each in found if "controller" in each.text] == remarks


# ---------------------------------------------------------------- outcomes and clocks

STRICT = RING + "set ring.sloppy_quorum=false\nset ring.remove_dead_after=0\nset ring.client.request_timeout=1s\n"
AND_READ = "restart n2 n3\nwait 1s\nget x\n"


@pytest.mark.slow
def test_a_write_that_has_timed_out_is_unknown_because_of_the_timeout_and_may_stay():
    pinned = "set ring.client.coordinator=n1\nset ring.client.try_timeout=400ms\n"
    _, result = script(f"{STRICT}{pinned}put x old\nkill n2 n3\nput x new\n{AND_READ}expect answer() == new")
    (write,) = result.not_done
    assert (result.verdict, write.outcome) == ("pass", "unknown")
    assert write.reason.startswith("WriteTimeoutException")


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["until_timeout", "driver"])
def test_a_write_that_was_only_ever_refused_has_failed_and_is_gone(policy):
    pinned = f"set ring.client.coordinator=n1\nset ring.client.retry_policy={policy}\n"
    _, result = script(f"{STRICT}{pinned}put x old\nkill n2 n3\nwait 2s\nput x new\n{AND_READ}expect answer() == old")
    (write,) = result.not_done
    assert (result.verdict, write.outcome) == ("pass", "refused")
    assert "UnavailableException" in write.reason


@pytest.mark.slow
def test_a_refused_write_stays_unknown_if_the_network_has_duplicated_it():
    steps = "kill n2 n3\nwait 2s\nduplicate app1 -> n1 100%\nput x new\nexpect answer() == unknown"
    assert is_so(at_last_step(f"{STRICT}set ring.client.coordinator=n1\n{steps}").session, "answer() == unknown")


@pytest.mark.parametrize(
    ("conflicts", "line", "remark"),
    [
        ("last_write_wins", "skew n2 -5s", "clients assign the write timestamps. To skew a client: skew app1 -5s"),
        ("vector_clocks", "skew n2 -5s", "nothing on n2 reads the wall clock."),
        ("vector_clocks", "skew n2 -5s --monotonic", ""),
        ("last_write_wins", "skew n2 app1 -5s", ""),
    ],
)
def test_a_wrong_clock_that_stamps_nothing_gets_a_remark(conflicts, line, remark):
    run = at_last_step(f"{RING}set ring.conflicts={conflicts}\nat 0s {line}\nwait 1ms")
    assert [str(each).partition(' -5s" ')[2].partition(": ")[2] for each in run.script.step_warnings.so_far()] == (
        [remark] if remark else []
    )
