"""No fault is lost in silence, and advice never changes what a line means."""

import pytest
from helpers.measured import flowing, script

from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import write_step
from playground.model.spec import Spec
from playground.narration.console import carry_out
from playground.scripts.files.chaos_script import read_script
from playground.scripts.hints.situation import Situation

RAFT = 'set services=["raft"]\n'


def found(steps):
    """The kinds of shortfall, by the number of the step."""
    return [(each.line - 1, each.kind) for each in script(RAFT + steps)[1].shortfalls]


def refusal(text):
    with pytest.raises(BadInput) as refused:
        read_script(text, "t")
    return str(refused.value)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "shortfall"),
    [
        ("cut n1 -> n2 of InstallSnapshot", (1, "untouched")),
        ("lose n1 -> n2 50% of InstallSnapshot for 1s", (1, "untouched")),
        ("slow all -- app1 100ms\nslow all -- app1 10ms", (1, "untouched")),
        ("slow-node n2 5ms\nheal", (2, "left by heal")),
        ("disk n2 full\ncut n1 n3\nwait 1s\nheal", (4, "left by heal")),
        ("partition n1 n2 | n3 n4", (1, "bridge")),
        ("partition n1 | rest\nwait 100ms\npartition n2 | rest", (3, "replaced partition")),
        ("kill n1\nkill n1", (2, "no effect")),
        ("wait 2s\nat 1s kill n1", (2, "late")),
        ("wait 1s\nwhen leader(raft) changes kill it", (2, "never")),
        ("every 500ms for 3s kill leader", (1, "left out")),
        ("wait 1s\nevery 1s for 2s pause n1 for 100ms\nexpect up(n1)", (3, "early")),
    ],
)
def test_a_step_that_does_less_than_it_seems_gets_one_line(steps, shortfall):
    assert found(steps) == [shortfall]
    result = script(RAFT + steps)[1]
    assert str(result.shortfalls[0]) in flowing(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        "cut leader -> * of AppendEntries for 100ms",
        "kill n1\npartition n2 | n3 n4 n5\nwait 1s\nheal\nwait 1s\nrestart n1",
        "partition n1 n2 n3 | n3 n4 n5 for 1s",
        "slow * -- * 5ms\nisolate leader for 500ms",
        "every 300ms for 1s mute n1 for 100ms",
    ],
)
def test_steps_that_do_what_they_say_get_none(steps):
    assert found(steps) == []


@pytest.mark.slow
def test_the_remedy_for_a_bridge_leaves_none():
    (bridge,) = script(f"{RAFT}partition n1 n2 app1 | n3 app2")[1].shortfalls
    assert bridge.remedy == "partition n1 n2 app1 | rest app2"
    assert found(bridge.remedy) == []


@pytest.mark.parametrize(
    ("lines", "remark"),
    [
        (["disk n2 slow 50ms", "heal"], "n2 still has a slow disk. To clear all faults: `calm`"),
        (["partition n1 | n2"], "n3, n4 and n5 are not in any group"),
        (["cut n1 -> n2 of InstallSnapshot", "heal"], "affected no traffic"),
    ],
)
def test_the_console_makes_the_same_remarks(lines, remark):
    session = Session(Spec(), 1)
    situation = Situation(session, "raft", session.world.names, ("raft",))
    assert remark in [carry_out(situation, line, session.do) for line in lines][-1]


def test_a_loop_that_never_runs_is_refused_and_one_that_runs_once_is_not():
    assert "never runs" in refusal("every 10s for 5s kill n1")
    assert read_script("every 5s for 5s kill n1", "t").lines


@pytest.mark.slow
def test_a_figure_below_a_loop_is_that_of_the_whole_loop():
    loop = f"{RAFT}every 1s for 2s kill leader for 500ms\n"
    (_, alone), (_, judged) = script(loop), script(f"{loop}expect outage(raft) > 0\n")
    assert judged.verdict == "pass"
    assert judged.digest == alone.digest


@pytest.mark.slow
def test_another_expectation_that_fails_there_names_the_missing_wait():
    _, result = script(f"{RAFT}every 1s for 2s kill n1 for 500ms\nexpect leader(raft)\n")
    assert 'put "wait 2.5s" before this line' in flowing(result)


@pytest.mark.slow
def test_a_failed_wait_for_health_says_what_is_amiss():
    _, result = script(f"{RAFT}kill n5\nwait until health() == ok within 100ms\n")
    assert "n5 is down" in result.checks[-1].detail.partition("health() is degraded; raft: ")[2]


def test_a_script_is_refused_at_its_fifty_first_node():
    assert read_script("add node\n" * 45, "t").lines
    assert "line 46: this step would exceed the limit of 50 nodes" in refusal("add node\n" * 9_000)


@pytest.mark.parametrize(
    ("line", "steps"),
    [
        ("wait 500ms; kill leader; wait 1s", ["wait 500ms", "kill leader", "wait 1s"]),
        ("kill n1 n2 then wait 2s", ["kill n1 n2", "wait 2s"]),
        ("kill n1; kill n2", ["kill n1 then kill n2"]),
        ("every 2s for 4s kill n1 then wait 1s then restart it", ["every 2s for 4s kill n1 then restart it after 1s"]),
        ("expect p99(raft) < 1s", ["expect latency(raft, p99) < 1s"]),
        ("kill n2 then wipe it", ["kill n2 then disk it wipe"]),
        ("RAFT: put x 1", ["raft: put x 1"]),
        ("expect LOST-WRITES() == 0", ["expect lost-writes() == 0"]),
    ],
)
def test_a_line_with_one_meaning_runs(line, steps):
    assert [write_step(each.step) for each in read_script(line, "t").lines if each.number] == steps


def test_a_setting_may_have_the_spelling_of_the_real_system():
    (_, _, broker) = read_script("set broker.min.insync.replicas=3\nkill n1", "t").spec.services
    assert broker.settings.min_insync_replicas == 3


@pytest.mark.slow
def test_a_loop_is_not_taken_apart():
    assert refusal("every 2s for 4s kill n1; wait 1s; restart n1")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("drop 30% between n1 and n2", "lose n1 -- n2 30%"),
        ("drop 5% of packets from n3 to app1 for 2s", "lose n3 -> app1 5% for 2s"),
        ("kill partition leader", "kill partition-leader(orders/0)"),
        ("add 50ms latency to n1", "slow n1 -- * 50ms"),
        ("fill disk leader", "disk leader full"),
        ("slow disk on n2 100ms", "disk n2 slow 100ms"),
        ("flap n1 n2 every 500ms for 5s", "every 500ms for 5s cut n1 -- n2 for 250ms"),
        ("load 160/s", "load 2"),
        ("wait until lag() < 5 within 9s", "wait until lag(billing) < 5 within 9s"),
        ("expect doubled() == 0", "expect doubled(orders) == 0"),
    ],
)
def test_advice_does_the_same(line, advice):
    assert refusal(line).endswith((f"; did you mean: {advice}", f" Did you mean: {advice}"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "topic"),
    [
        ("make n2 slow", "slow-node"),
        ("cut n1 n2 30%", "lose"),
        ("throttle n1 n2 10kB/s", "limit"),
        ("kill the leader of partition 2", "kill partition-leader"),
    ],
)
def test_without_such_a_line_the_advice_is_the_commands_of_the_topic(line, topic):
    assert any(f'{label}: "{topic}' in refusal(line) for label in ("Example", "Examples"))


def test_a_comma_in_an_amount_is_named():
    assert "is ambiguous; write 1500s" in refusal("wait 1,500s")
