"""The meters find who holds a lock and who waits for it, at a cost that is linear in the length of its queue."""

from types import SimpleNamespace

import pytest
from helpers.counted_work import work

from playground.systems.keeper.holders import _belongings, _Queues


def holders_among(*prefixes):
    """Return the places of those contenders for one lock whose sessions count as holding it."""
    names = [f"{prefix}-{number:010}" for number, prefix in enumerate(prefixes)]
    queues = _Queues(SimpleNamespace(tree={"/a": SimpleNamespace(children=names)}))
    return [place for place, name in enumerate(names) if _belongings(queues, [f"/a/{name}"]).locks]


@pytest.mark.parametrize(
    ("prefixes", "holders"),
    [
        (("lock", "lock", "read"), [0]),
        (("read", "read", "lock", "read"), [0, 1]),
        (("2-permits-lock",) * 3, [0, 1]),
        (("n", "lock", "n", "lock"), [0, 1]),
    ],
)
def test_a_contender_holds_the_lock_if_fewer_rivals_precede_it_than_there_are_permits(prefixes, holders):
    assert holders_among(*prefixes) == holders


def test_reading_a_queue_is_linear_in_its_length():
    def cost(length):
        return work(lambda: holders_among(*["lock"] * length))

    assert cost(80) <= 10 * cost(10)
