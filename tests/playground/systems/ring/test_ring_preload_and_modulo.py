"""Keys that are there from the start, placement by hash mod n, and the count of what a change of members moves."""

import pickle
from collections import deque

import pytest

from algorithms.placement.fixed_buckets import buckets_of
from algorithms.placement.ring import Member
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import placement
from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.systems.ring import lookup
from playground.systems.ring.movement import movement

KEYS = [f"k{number}" for number in range(1, 41)]


def members(count):
    return tuple(Member(f"n{number}") for number in range(1, count + 1))


def ring_run(steps, settings=""):
    cluster = f'[cluster]\nservices = ["ring"]\n[cluster.ring]\nvirtual_nodes = 6\npreloaded_keys = 40\n{settings}'
    return Run(read_scenario(f'title = "Loaded"\nsteps = """\n{steps}\n"""\n{cluster}', "loaded", "loaded.toml"))


def failing(run):
    deque(run.go_on(), maxlen=0)
    return {each.name: each.detail for each in run.result().checks if each.verdict != "pass"}


def copies(run):
    states = lookup.servers(run.session.world, "ring").items()
    return {(name, key) for name, state in states for key in state.storage.keys if key in KEYS}


def test_a_first_write_replaces_a_preloaded_value():
    steps = 'get k7\nwait until answer() == "v7......" within 1s\nput k8 new\nwait 100ms\nexpect siblings(k8) == 1'
    assert failing(ring_run(steps)) == {}


def test_a_preloaded_key_survives_a_power_loss_of_all_nodes():
    assert failing(ring_run('power-loss all\nrestart all\nwait 100ms\nexpect value(k1) == "v1......"')) == {}


def test_the_checks_notice_when_preloaded_keys_are_lost():
    found = failing(ring_run("wait 10ms\nkill all\ndisk all wipe\nrestart all"))
    assert sorted(found) == ["acknowledged-writes", "durable-copies"]
    assert found["acknowledged-writes"].startswith(
        '40 writes are lost. For example, k1 = "v1......" was acknowledged to loader'
    )


def test_bucket_i_lives_on_node_i_mod_n_and_the_next_ones():
    buckets = buckets_of(members(7), 60, "blake2b")
    assert [buckets.owner_of_range(number) for number in (0, 6, 7, 59)] == ["n1", "n7", "n1", "n4"]
    assert buckets.preference_list_at(6, 3) == ("n7", "n1", "n2")
    assert buckets.preference_list_at(59, 3) == ("n4", "n5", "n6")
    assert [buckets.range_of(position) for position in (0, 2**63, 2**64 - 1)] == [0, 30, 59]
    assert pickle.loads(pickle.dumps(buckets)) is buckets


def test_a_member_of_weight_two_has_two_numbers():
    buckets = buckets_of((Member("a", 2.0), Member("b")), 6, "blake2b")
    assert "".join(map(buckets.owner_of_range, range(6))) == "aabaab"
    assert buckets.preference_list_at(0, 2) == ("a", "b")


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["ring", "modulo"])
@pytest.mark.parametrize(("change", "after"), [("add node", 6), ("remove node n5", 4)])
def test_a_change_of_members_moves_the_copies_that_were_counted(placement, change, after):
    run = ring_run(f"{change}\nwait 2s", f'placement = "{placement}"')
    run.session.run_until(0)
    before = copies(run)
    assert failing(run) == {}
    counted = movement(KEYS, members(5), members(after), RingSettings(virtual_nodes=6, placement=placement))
    assert len(copies(run) - before) == counted.moved
    assert len(copies(run)) == counted.copies == 120
    assert [each.after for each in counted.shares] == [
        sum(name == each.node for name, _ in copies(run)) for each in counted.shares
    ]


def test_hash_mod_n_moves_about_half_of_the_copies_and_the_ring_about_a_sixth():
    counted = movement((f"k{number}" for number in range(6_000)), members(5), members(6), RingSettings())
    assert counted.by_modulo / counted.copies == pytest.approx(1 / 2, abs=0.02)
    assert counted.moved / counted.copies == pytest.approx(1 / 6, abs=0.03)


def test_initial_tokens_replace_only_the_first_hashed_tokens_of_their_node():
    hashed = placement(members(2), RingSettings(virtual_nodes=3))
    ring = placement(members(2), RingSettings(virtual_nodes=3, initial_tokens=("n1=0 50", "n9=25")))
    assert (len(ring.bounds), {*ring.bounds} - {*hashed.bounds}) == (6, {0, 2**63})
    assert ring.owner_of_range(ring.range_of(2**63)) == "n1"
    assert pickle.loads(pickle.dumps(ring)).bounds == ring.bounds


@pytest.mark.parametrize(
    ("entries", "words"),
    [
        *(
            ([each], "expected a node and percentages below 100")
            for each in ("n1", "n1=", "n1=100", "n1=-1", "n1=nan", "n1=1,2", "=5")
        ),
        (["n1=5", "n2=5.0"], "n1 already has a token at 5"),
        (["n1=5", "n1=6"], "n1 has two entries"),
    ],
)
def test_impossible_initial_tokens_are_refused(entries, words):
    with pytest.raises(BadInput, match=words):
        ring_run("wait 1s", f"initial_tokens = {entries}")
