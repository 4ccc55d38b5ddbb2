"""What the synod's tile says of later ballots."""

from contextlib import closing

from helpers.screen.boards import Watched

from playground.scripts.files.scenario import load


def test_a_value_is_called_safe_only_while_a_quorum_has_it_on_disk():
    with closing(Watched(load("paxos-happy-path").spec)) as watched:
        watched.do("propose red at n1", then=100_000)
        assert "can only choose" in watched.text("synod", (120, 24))
        watched.do("kill n1 n2 n3", "disk n1 n2 n3 wipe", "restart n1 n2 n3", then=10_000)
        assert "can only choose" not in watched.text("synod", (120, 24))
