"""A tile has no green check mark while its service is missing a server or returns stale values."""

import pytest
from helpers.screen.boards import alone
from helpers.screen.hunting import MS

from playground.health.response import done
from playground.narration.live.outcome import Outcome, Sign


@pytest.mark.parametrize("service", ["ring", "raft", "broker"])
def test_the_check_mark_is_absent_while_a_server_is_missing_and_returns_with_it(service):
    with alone(service) as board:
        watched = board.run.monitor.services[service]
        assert watched.outcome().sign is Sign.WELL
        board.do("kill n2", then=2_000 * MS)
        assert watched.outcome().sign is Sign.TROUBLE
        board.do("restart n2", then=4_000 * MS)
        assert watched.outcome().sign is Sign.WELL


def test_a_stale_read_counts_only_while_it_is_recent():
    with alone("ring") as board:
        watched = board.run.monitor.services["ring"]
        board.do("partition n1 n2 app2 | n3 n4 n5 app1")
        while not watched.harm.stale:
            assert not watched.outcome().has_stale_reads
            board.do(then=50 * MS)
        assert watched.outcome().has_stale_reads
        board.do("heal", then=5_000 * MS)
        assert watched.outcome().sign is Sign.WELL


def test_stale_reads_are_named_if_nothing_else_explains_the_warning():
    outcome = Outcome(done("all is well"), is_suffering=False, cannot_recover=False, has_stale_reads=True)
    assert outcome.sign is Sign.TROUBLE
    assert all("stale" in wording for wording in outcome.wordings)
