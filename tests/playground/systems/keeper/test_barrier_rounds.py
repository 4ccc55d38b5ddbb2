"""Outdated lists and deposed leaders do not mislead the clients of a barrier."""

from __future__ import annotations

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import read_scenario


def failures(steps, cluster):
    """By check, in a cluster of three servers that has elected its leader before the steps."""
    text = f'''title = "t"
        steps = """wait until leader(keeper) within 2s
        wait 500ms{steps}"""
        [cluster]
        services = ["keeper"]
        nodes = 3{cluster}'''
    checks = run(read_scenario(text, "t", "t"), 1).checks
    return {each.name: each.detail for each in checks if each.verdict != "pass"}


def test_a_newcomer_does_not_end_a_round_that_another_client_has_joined_since_its_list():
    """A client ends a barrier's round only on a list of children in which nobody is left."""
    steps = """
    barrier enter /b 2 on c1
    barrier enter /b 2 on c2
    wait 200ms
    close session on c2
    wait 200ms
    # c3 gets a list with c1 alone, but only after c4 has come and c1 has gone.
    hold n1 -> c3
    barrier enter /b 2 on c3
    wait 30ms
    barrier enter /b 2 on c4
    wait 100ms
    barrier leave /b on c1
    wait 50ms
    release n1 -> c3
    wait 300ms
    barrier leave /b on c4
    wait 200ms
    """
    cluster = """
    clients = 4
    keeper.client.server = "n1"
    """
    assert failures(steps, cluster) == {}


def test_a_newcomer_does_not_end_a_round_that_others_have_joined_after_its_last_member_went():
    """No client joins a barrier's round once it is empty, because another client may be about to end that round."""
    steps = """
    expect leader(keeper) == n3
    barrier enter /b 2 on c1
    barrier enter /b 2 on c2
    wait 200ms
    close session on c2
    wait 100ms
    # c3 and c4 find c1 inside, and ask to join. Their server's messages to the leader are held back.
    hold n1 -> n3
    barrier enter /b 2 on c3
    barrier enter /b 2 on c4
    wait 40ms
    # c1 goes. c5 gets a list without anybody, but only after the two requests have reached the leader.
    close session on c1
    wait 40ms
    hold n3 -> c5
    barrier enter /b 2 on c5
    wait 20ms
    release n1 -> n3
    wait 80ms
    release n3 -> c5
    wait 200ms
    barrier leave /b on c3
    wait 200ms
    """
    cluster = """
    clients = 5
    keeper.client.c1.server = "n3"
    keeper.client.c3.server = "n1"
    keeper.client.c4.server = "n1"
    keeper.client.c5.server = "n3"
    """
    assert failures(steps, cluster) == {}


def test_a_client_whose_leave_has_timed_out_does_not_enter_with_the_znode_that_it_has_deleted():
    """A client does not enter a barrier with a znode that only a deposed leader still has."""
    steps = """
    expect leader(keeper) == n3
    barrier enter /b 2 on c1
    barrier enter /b 2 on c2
    wait 200ms
    # n2 takes over, and n3 does not notice.
    partition n3 | n1 n2
    pause n3
    restart n1 n2
    wait until role(n2) == leading within 2s
    wait 200ms
    reconnect n2 on c1
    wait 30ms
    # The znode of c1 is deleted. But c1 gets no reply, gives up, and still finds the znode at n3.
    hold n2 -> c1
    barrier leave /b on c1
    wait 310ms
    resume n3
    reconnect n3 on c1
    barrier enter /b 2 on c1 refused
    wait 400ms
    """
    cluster = """
    clients = 2
    keeper.client.lock_wait = "300ms"
    keeper.client.session_timeout = "4s"
    """
    assert failures(steps, cluster) == {}
