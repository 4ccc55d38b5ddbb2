"""When a ring counts as calm, and what is missing until then."""

from __future__ import annotations

import pytest

from algorithms.ring.machine import RingMachine
from algorithms.ring.state import State
from algorithms.ring.versions import Versions
from playground.cluster.session import Session
from playground.systems.ring.recovery import RingSettling, why_not_calm

SECOND = 1_000_000


@pytest.fixture
def written(ring: Session) -> Session:
    """A ring with a key on three nodes."""
    ring.do("put x 1")
    ring.run_until(2 * SECOND)
    return ring


def state(session: Session, node: str) -> State:
    machine = session.world.machine(node, "ring")
    assert isinstance(machine, RingMachine)
    return machine.state


def homes(session: Session) -> tuple[str, ...]:
    return state(session, "n1").preference_list("x")


def settled(session: Session) -> list[str]:
    """The final sentences, checking every 5 ms."""
    settling, found = RingSettling(session, "ring"), None
    while found is None and session.world.now < 20 * SECOND:
        found = settling.look()
        session.run_until(session.world.now + 5_000)
    return [found or settling.why_not()]


def test_all_is_well(written: Session) -> None:
    assert why_not_calm(written.world, "ring") == ""


def test_replicas_that_differ_are_no_calm(written: Session) -> None:
    state(written, homes(written)[1]).storage.keys["x"] = Versions()
    assert why_not_calm(written.world, "ring") == "replicas of x differ"


def test_a_replica_that_lacks_a_key_is_no_calm(written: Session) -> None:
    del state(written, homes(written)[1]).storage.keys["x"]
    assert why_not_calm(written.world, "ring") == "x has 2 of 3 replicas"


def test_a_home_may_forget_a_deleted_key_before_the_others_do(written: Session) -> None:
    written.do("get x")
    written.run_until(3 * SECOND)
    written.do("delete x")
    written.run_until(4 * SECOND)
    first = state(written, homes(written)[0])
    deleted = first.storage.keys.pop("x")
    assert why_not_calm(written.world, "ring") == "x has 2 of 3 replicas"
    first.tombstones.forget("x", deleted, until=9 * SECOND)
    assert why_not_calm(written.world, "ring") == ""


def test_a_stray_is_no_calm(written: Session) -> None:
    outside = next(name for name in written.spec.nodes if name not in homes(written))
    state(written, outside).storage.keys["x"] = state(written, homes(written)[0]).storage.keys["x"]
    assert why_not_calm(written.world, "ring") == f"{outside} holds 1 key that belongs to others"


def test_a_member_that_is_down_is_no_calm(written: Session) -> None:
    written.do("kill n3")
    assert why_not_calm(written.world, "ring") == "n3 is a member and is down"


def test_a_removed_node_that_has_not_heard_of_it_is_no_calm(written: Session) -> None:
    """The node would continue as a member, and hand over its data only later."""
    written.do("kill n5")
    written.do("remove node n5")
    written.run_until(8 * SECOND)
    assert why_not_calm(written.world, "ring") == ""
    written.do("restart n5")
    assert why_not_calm(written.world, "ring") == "n5 is at epoch 1, but the latest is 3"
    written.run_until(12 * SECOND)
    assert why_not_calm(written.world, "ring") == ""


def test_a_doubt_is_no_calm(written: Session) -> None:
    written.do("pause n3")
    written.run_until(6 * SECOND)
    assert why_not_calm(written.world, "ring") == "n1 believes that n3 is dead"


def test_a_hint_is_no_calm(written: Session) -> None:
    owner = homes(written)[0]
    written.do(f"cut {owner} -- *")
    written.run_until(6 * SECOND)
    written.do("put x 2")
    written.run_until(7 * SECOND)
    written.do("heal")
    for name in written.spec.nodes:
        state(written, name).membership.standing.clear()
    assert f"hint for {owner}" in why_not_calm(written.world, "ring")


def test_ranges_that_move_are_no_calm(written: Session) -> None:
    written.do("add node n6")
    while not state(written, "n1").ring.coming:
        written.run_until(written.world.now + 1_000)
    assert why_not_calm(written.world, "ring") == "ranges are still moving in epoch 2"


def test_a_ring_that_is_down_is_not_calm(written: Session) -> None:
    written.do("kill all")
    assert why_not_calm(written.world, "ring") == "no server of ring is up"


# ---------------------------------------------------------------- the way there


def test_a_ring_that_is_well_settles_at_once(written: Session) -> None:
    assert settled(written) == ["a fresh write could be read, all replicas matched and no data was moving"]
    assert written.world.now < 3 * SECOND
    assert [each.text.split(" ")[1] for each in written.interventions[-2:]] == ["put", "get"]


def test_what_was_broken_settles_once_it_has_healed(written: Session) -> None:
    written.do("kill n1 n2")
    written.run_until(5 * SECOND)
    written.do("calm")
    assert settled(written)[0].startswith("a fresh write could be read")


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        ("kill all", "no client write has succeeded"),
        ("pause n3", "n1 believes that n3 is dead"),
    ],
)
def test_what_stays_broken_is_reported(written: Session, line: str, sentence: str) -> None:
    written.do(line)
    assert settled(written) == [sentence]
