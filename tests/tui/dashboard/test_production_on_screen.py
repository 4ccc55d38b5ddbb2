"""The dashboard draws the cluster `production`, whose clients and servers send messages that no other cluster has."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched

from playground.config.default_cluster import named_cluster

MS = 1_000


@pytest.mark.slow
def test_every_frame_of_a_kill_and_a_restart_is_drawn():
    with closing(Watched(named_cluster("production", "test"))) as board:
        for command in ("kill n3", "restart n3"):
            board.do(command)
            for pause in (1, 1, 2, 50, 200, 300, 1_500):
                board.do(then=pause * MS)
                frames = [board.whole(size) for size in ((120, 36), (200, 60))]
            assert all("n3" in frame for frame in frames)
        assert "lost" not in frames[0]
        assert frames[1].count("lost") == frames[1].count(" 0 lost") == 3
