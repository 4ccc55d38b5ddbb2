"""What the live checks remember of each request is shared by the keyframes, and not copied into each of them."""

from __future__ import annotations

import zlib
from types import SimpleNamespace

from playground.checks.stale_reads import StaleReads
from playground.debugger.time_travel.keyframes import Draft
from playground.systems.ring.checks.quorums import Quorums


def copied_after(writes):
    """The bytes that a keyframe copies of the checks."""
    stale, quorums = StaleReads(), Quorums(SimpleNamespace(world=None))
    for number in range(writes):
        stale.begin(number, "put", "x", number)
        stale.end(number, "ok")
        quorums.on_replica_response("n1", "n2", SimpleNamespace(operation=number))
        quorums.hinted("n1", "n3", SimpleNamespace(operation=number, hint_for="n4"))
    return len(zlib.decompress(Draft().finish((stale, quorums))[0]))


def test_a_keyframe_copies_no_more_after_more_requests():
    assert copied_after(900) == copied_after(300)
