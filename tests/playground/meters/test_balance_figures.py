"""The figures on balance and moves, against a recount from the servers' disks and against theory."""

from collections import Counter
from random import Random
from statistics import mean, pstdev

import pytest
from helpers.cheap_runs import cheap_run, lean, to_last_step
from helpers.tiers import cases

from algorithms.broker.storage import LOG
from algorithms.units import MS, SECOND
from playground.health.holdings import Held
from playground.record.measured.moves import added_up

RING = 'set services=["ring"]; '
BROKER = 'set services=["broker"]; '


def lean_run(steps, seed=1):
    return cheap_run(steps, lean, seed)


def figures_of(steps, seed=1):
    (figures,) = to_last_step(lean_run(steps, seed)).figures().values()
    return figures


def shares_of(figures, kind):
    return next(each for each in figures.holdings if each.kind is kind)


def on_disks(run, service):
    """Each node with each key, or partition of the users' topic, that its disk has."""
    found = set()
    for name, node in run.session.world.nodes.items():
        saved = node.disk.saved(service)
        found |= {(name, each.name) for each in saved.cells if each.name.startswith("key/")}
        found |= {(name, each.name) for each in saved.journals if each.name.startswith(f"{LOG}orders") and each.records}
    return found


def drawn_change(seed):
    """A join or a leave, with a fault while its data moves."""
    chance = Random(seed)
    one, other = chance.sample(["n1", "n2", "n3", "n4", "n5"], 2)
    change = "add node" if seed % 2 else f"remove node {one}"
    fault = chance.choice([f"kill {other}", f"pause {other}", f"isolate {other}", f"cut {one} {other}"])
    return f"at 1500ms {change}; wait {chance.randint(20, 300)}ms; {fault} for {chance.randint(200, 900)}ms; wait 5s"


# ---------------------------------------------------------------- against the disks


@pytest.mark.parametrize("service", ["ring", "broker"])
@pytest.mark.parametrize("seed", cases(slow=[1, 2], long=range(3, 16)))
def test_a_move_under_a_fault_is_what_the_disks_show(service, seed):
    steps = f'set services=["{service}"]; {drawn_change(seed)}'
    run = lean_run(steps, seed)
    run.play_to(1400 * MS)
    before = on_disks(run, service)
    after = on_disks(to_last_step(run), service)
    counts = Counter(name for name, _ in after)
    figures = run.figures()[service]
    assert after != before
    assert figures.spread.counts == counts
    assert figures.moved_share == pytest.approx(100 * len(after - before) / len(before))
    assert figures.imbalance == pytest.approx(100 * max(counts.values()) / mean(counts.values()), abs=0.5)


def test_a_move_that_has_not_ended_counts_only_what_has_arrived():
    run = to_last_step(lean_run(RING + "set ring.remove_dead_after=0; add node; wait 400ms; kill n6; wait 1s"))
    figures = run.figures()["ring"]
    (move,) = figures.moves
    assert 0 < move.moved == sum(name == "n6" for name, _ in on_disks(run, "ring")) < move.gained["n6"]
    assert figures.is_lower_bound("moved_share")


@pytest.mark.parametrize("service", ["ring", "broker"])
def test_what_a_dead_node_holds_is_under_replicated_from_the_kill_to_the_last_step(service):
    run = to_last_step(lean_run(f'set services=["{service}"]; kill n2; wait 1200ms'))
    held = sum(name == "n2" for name, _ in on_disks(run, service))
    run.finish()
    figures = run.figures()[service]
    (shortage,) = figures.shortages
    assert (shortage.count, shortage.nodes, shortage.is_open) == (held, ("n2",), True)
    assert figures.under_replicated_for == 1200 * MS
    assert figures.is_lower_bound("under_replicated_for")


@pytest.mark.slow
def test_a_node_that_is_back_lacks_copies_until_its_disk_has_the_writes_that_it_missed():
    steps = RING + "set workload.ring.until=1800ms; kill n2 for 1s; wait 3s"
    (shortage,) = figures_of(steps).shortages

    def are_disks_alike(at):
        run = lean_run(steps)
        run.play_to(at)
        cells = [cell for node in run.session.world.nodes.values() for cell in node.disk.saved("ring").cells]
        keys = {(cell.name, cell.value) for cell in cells if cell.name.startswith("key/")}
        return len(keys) == len(dict(keys))

    assert shortage.length > SECOND
    assert not are_disks_alike(shortage.until - 100 * MS)
    assert are_disks_alike(shortage.until + 10 * MS)


@pytest.mark.slow
@pytest.mark.parametrize("change", ["wait 1s", "add node", "remove node n3"])
def test_nothing_is_under_replicated_without_a_fault(change):
    figures = to_last_step(lean_run(change)).figures()
    assert figures["ring"].under_replicated_for == figures["broker"].under_replicated_for == 0


@pytest.mark.slow
def test_a_join_and_a_leave_add_up():
    figures = figures_of(RING + "add node; wait 2s; remove node n6; wait 2s")
    join, leave = figures.moves
    assert leave.after.counts == join.before.counts
    assert figures.moved_share == pytest.approx(2 * 100 * join.after.counts["n6"] / join.after.total)


# ---------------------------------------------------------------- against theory


def hashed_ring(seed, nodes, tokens):
    """Tokens come from the names, so each seed has its own."""
    names = ",".join(f'"s{seed}x{number}"' for number in range(nodes))
    settings = f"set nodes=[{names}]; set virtual_nodes={tokens}; set ring.initial_tokens=[]; set replication_factor=1"
    return f"{RING}{settings}; set ring.preloaded_keys=1500; set ring.transfer_rate=0; "


@pytest.mark.parametrize(("seed", "nodes"), cases(slow=[(1, 4)], long=[(2, 3), (3, 5), (4, 7), (5, 9)]))
def test_a_join_moves_one_share_on_a_ring_and_all_others_with_hash_mod_n(seed, nodes):
    ring = figures_of(hashed_ring(seed, nodes, 128) + "add node; wait 3s", seed)
    buckets = f"set ring.buckets={nodes * (nodes + 1)}; "  # The theory needs a number that both sizes divide.
    modulo = figures_of(hashed_ring(seed, nodes, 1) + buckets + "set ring.placement=modulo; add node; wait 3s", seed)
    (move,) = ring.moves
    assert ring.moved_share == pytest.approx(100 / (nodes + 1), rel=0.3)  # Three standard deviations.
    assert move.by_modulo / move.total == pytest.approx(nodes / (nodes + 1), abs=0.04)
    assert modulo.moved_share == pytest.approx(100 * nodes / (nodes + 1), abs=5)


@pytest.mark.slow
@pytest.mark.parametrize("tokens", [1, 4, 16])
def test_the_spread_falls_with_the_root_of_the_tokens(tokens):
    counts = []
    for seed in range(6):
        run = lean_run(hashed_ring(seed, 12, tokens) + "wait 1s")
        run.play_to(MS)
        counts += run.figures()["ring"].spread.counts.values()
    assert pstdev(counts) / mean(counts) == pytest.approx(tokens**-0.5, rel=0.3)


@pytest.mark.parametrize(
    ("steps", "share"),
    cases(
        quick=[('set services=["raft"]; set nodes=3', 100), (RING + "set nodes=9; set workload.keys=1", 100)],
        slow=[
            ('set services=["raft"]; set nodes=9', 100),
            (BROKER + "set nodes=3", 100 / 3),
            (BROKER + "set nodes=6", 100 / 6),
            ('set services=["balancer"]; set workload.balancer.rate=10', 100 / 4),
        ],
    ),
)
def test_the_busiest_server_has_the_share_of_the_requests_that_its_design_gives_it(steps, share):
    assert figures_of(f"{steps}; wait 2s").busiest_share == pytest.approx(share, abs=4)


@pytest.mark.slow
@pytest.mark.parametrize(("strategy", "moved", "stopped"), [("range", 3, 6), ("cooperative-sticky", 2, 2)])
def test_an_eager_rebalance_stops_all_partitions_and_a_cooperative_one_those_that_move(strategy, moved, stopped):
    figures = figures_of(BROKER + f"set partition.assignment.strategy={strategy}; add consumer; wait 2s")
    move = added_up(figures.moves)
    without_owner = {handover.item for handover in move.hand_overs if not handover.new}
    assert (move.joined, move.moved, len(without_owner)) == (["c3"], moved, stopped)


@pytest.mark.slow
def test_consumers_beyond_the_partitions_are_idle_and_more_clients_make_room_for_them():
    figures = figures_of(BROKER + "set clients=14; " + "add consumer; " * 6 + "wait 3s")
    assert len(shares_of(figures, Held.PARTITIONS).idle) == 8 - 6


def test_a_balancer_gives_jobs_to_the_nodes_that_are_added_and_none_to_one_that_is_removed():
    changes = "add node; add node; remove node n2; wait 1s"
    figures = figures_of(f'set services=["balancer"]; set workload.balancer.rate=5; {changes}')
    assert list(shares_of(figures, Held.WORKERS).counts) == ["n3", "n4", "n5", "n6", "n7"]
    assert min(figures.spread.counts["n6"], figures.spread.counts["n7"]) > 0


@pytest.mark.parametrize("service", ["raft", "paxos"])
def test_a_new_node_has_a_vote_only_after_a_change_of_members(service):
    steps = f'set services=["{service}"]; set nodes=3; add node; at 1500ms {service}: members n1 n2 n3 n4; wait 1s'
    move = added_up(figures_of(steps).moves)
    assert (move.kind, move.joined) == (Held.VOTES, ["n4"])
    assert 1500 * MS < move.until < 2 * SECOND
