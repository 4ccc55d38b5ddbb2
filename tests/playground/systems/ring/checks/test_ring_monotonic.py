"""Reads of an older value after a newer one are violations only where blocking read repair rules them out."""

from __future__ import annotations

import pytest

from algorithms.ring.commands import Quorum

MONOTONIC = "monotonic-reads"
PROMISED = {"sloppy_quorum": False, "blocking_read_repair": True}


def went_back(play, quorum: Quorum = Quorum()) -> None:  # noqa: B008
    """A write whose answer was lost is on one home node. One read finds it, and the next one does not."""
    homes = play.homes("k")
    seen = play.put("k", "old")
    play.put("k", "new", seen=seen, at=homes[:1], acknowledged=False)
    play.get("k", homes[:2], via="n4", quorum=quorum)
    play.get("k", homes[1:], via="n5", quorum=quorum)


def test_a_read_that_went_back_is_counted(stage) -> None:
    play = stage()
    went_back(play)
    assert play.failed() == {}
    assert play.verdict(MONOTONIC).detail == (
        "2 reads, 1 returned an older value, which was not promised: "
        'c2 found k = "new" through n4 at 0.061 s, and then through n5 '
        'only "old" at 0.071 s'
    )


def test_with_blocking_read_repair_it_is_a_fault(stage) -> None:
    """The planted bug: an answer before the repair."""
    play = stage(**PROMISED)
    went_back(play)
    assert list(play.failed()) == [MONOTONIC]
    [finding] = play.verdict(MONOTONIC).findings
    assert finding.nodes == ("c2", "n4", "n5")


def test_reads_that_do_not_overlap_are_promised_nothing(stage) -> None:
    play = stage(**PROMISED)
    went_back(play, Quorum(r=1))
    assert play.failed() == {}


@pytest.mark.parametrize("by", ["c1", "c2"])
def test_what_was_replaced_need_not_come_again(stage, by: str) -> None:
    play = stage(**PROMISED)
    homes = play.homes("k")
    seen = play.put("k", "old")
    play.get("k", homes)
    play.put("k", "new", seen=seen, by=by)
    play.get("k", homes)
    assert play.verdict(MONOTONIC).detail == "2 reads, none returned an older value"


def test_reads_at_one_time_are_not_compared(stage) -> None:
    play = stage(**PROMISED)
    homes = play.homes("k")
    seen = play.put("k", "old")
    play.put("k", "new", seen=seen, at=homes[:1], acknowledged=False)
    play.get("k", homes[1:], meanwhile=lambda: play.get("k", homes[:2]))
    assert play.failed() == {}
