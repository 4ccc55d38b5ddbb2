"""A tile says what the servers' state shows, or what the clients get. It blames no fault for being in force."""

import random
import re

import pytest
from helpers.play import random_fault
from helpers.screen.boards import alone
from helpers.screen.hunting import MS
from helpers.screen.pictures import health_of
from helpers.tiers import cases

from playground.health.response import Stage
from playground.narration.live.service_monitor import RECOVERY
from tui.input.keys import KEYS

SYSTEMS = ("ring", "raft", "broker")
SIZE = (60, 24)
IDLE = ("lose {a} -- {b} 0.0001%", "lose {a} -- app1 0.0001%", "slow app1 -- app2 300ms", "cut app1 -- app2")
"""Faults that touch no packet: the chance is too small, or the two never talk."""
NO_FAULT = "slow app1 -- app2 off"
"""Any command makes the monitor look more often, so that it sees a lag a moment sooner. Both runs therefore get one."""
UNFIT = ("heal", "resume", "lose", "reorder", "duplicate")
"""Commands that break nothing, and faults whose random numbers a further loss would shift."""
LOOKS = 24


def shown(board, service):
    """A tile's sign, its line, and the prompt, which has the advice."""
    board.view.keys = {key.action: key.shown for key in KEYS}
    text = board.text(service, SIZE)
    return health_of(text), board.run.monitor.services[service].outcome().response, board.text("prompt", (120, 1))


def watched(service, seed, with_idle_fault):
    """What the tile shows after a drawn fault, and how many turns the run has had by then."""
    chance = random.Random(f"{service} {seed}")
    with alone(service) as board:
        spec = board.run.session.spec
        servers = chance.sample(spec.nodes, len(spec.nodes))
        fault = "heal"
        while fault.startswith(UNFIT):
            fault = random_fault(chance, service, servers, spec.clients, subtle=True)
        idle = chance.choice(IDLE).format(a=servers[1], b=servers[2])
        idle_at = chance.choice((0, chance.randrange(LOOKS)))
        board.view.node = servers[0]
        board.do(fault)
        for look in range(LOOKS):
            if look == idle_at and board.run.monitor.episode.until is None:
                board.do(idle if with_idle_fault else NO_FAULT)
            board.do(then=(1 + look) * 15 * MS)
            yield fault, idle, board.run.session.world.turns, shown(board, service)


@pytest.mark.parametrize("service", SYSTEMS)
@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 13)))
def test_a_fault_that_touches_no_packet_changes_no_sign_sentence_or_advice(service, seed):
    assert list(watched(service, seed, with_idle_fault=True)) == list(watched(service, seed, with_idle_fault=False))


@pytest.mark.parametrize("service", cases(quick=["raft"], slow=["ring", "broker"]))
def test_a_fail_over_beside_a_slow_link_needs_no_help(service):
    with alone(service) as board:
        board.do("slow n1 -- n2 20ms", "kill n3")
        for _ in range(15):
            board.do(then=100 * MS)
            sign, response, border = shown(board, service)
            assert sign != "✕"
            assert response.stage is not Stage.STUCK
            assert "press" not in border


@pytest.mark.slow
@pytest.mark.parametrize("service", ["ring", "raft"])  # The broker drops its consumers, and says that instead.
def test_clients_that_stay_unserved_get_a_count_and_advice_which_a_further_fault_leaves(service):
    with alone(service) as board:
        board.do("slow * -- * 30s", then=RECOVERY[Stage.DONE] + 1_000 * MS)
        board.do("lose n1 -- n2 0.0001%", then=10 * MS)
        sign, response, border = shown(board, service)
    assert sign == "✕"
    assert re.fullmatch(r"0 of \d+ requests were served in the last .*", response.wordings[0])
    assert "H: heal" in border


def test_a_slow_link_does_not_change_the_advice_to_restart_a_node():
    with alone("raft") as board:
        board.do("members n1 n3", then=800 * MS)
        board.do("slow n4 -- n5 20ms", "kill n1", then=500 * MS)
        assert "x: restart n1" in shown(board, "raft")[2]
