"""What the ring, the primaries, the balancer and the synod say of servers that are up, and yet of little use."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.hunting import MS, Hunt, spec_of

pytestmark = pytest.mark.slow


def status_of(hunt):
    status = hunt.monitor.status(hunt.kind)
    assert not hunt.wrong
    return f"{status.headline}: {status.sentence}"


def story_of(hunt):
    assert not hunt.wrong
    return " ".join(line.text for line in hunt.monitor.story)


def steps_of(hunt):
    return " ".join(step.text for step in hunt.follower.steps)


def replicas_of(hunt, key="zq1z"):
    return hunt.facts.state("n1").homes(key)


@pytest.mark.parametrize(
    ("kind", "settings", "fault", "start"),
    [
        ("ring", {}, "disk n2 full", "disk full: n2 has a full disk, and cannot confirm writes."),
        ("ring", {}, "disk n1 n2 n3 n4 full", "no write quorum: A write needs 2 nodes; n1, n2, n3 and n4 have full"),
        ("ring", {"r": 1}, "kill n2 n3 n4 n5", "no write quorum: A write needs 2 nodes, but only 1"),
        (
            "ring",
            {"sloppy_quorum": False},
            "kill n1 n2",
            "some writes fail: Some key ranges do not have the 2 working replicas",
        ),
        ("ring", {"sloppy_quorum": False}, "kill n1", "n1 down: "),
        ("primary_backup", {}, "disk n2 full", "disk full: n1 is the primary; n2 has a full disk."),
        ("primary_backup", {}, "slow n2 -> n1 1s", "1 backup silent: "),
        ("primary_backup", {}, "pause n1", "primary is paused: "),
        ("redis_server", {}, "disk n1 full", "disk full: "),
        ("redis_server", {"min_replicas_to_write": 4}, "kill n2", "too few replicas: n1 reaches 3 replicas"),
        ("synod", {}, "disk n1 n2 n3 full", "disk full: No value is chosen yet; n1, n2 and n3 have full disks."),
    ],
)
def test_the_status_names_what_hinders_writes(kind, settings, fault, start):
    hunt = Hunt(kind, **settings)
    hunt.do(fault, then=(1_800 if kind == "ring" else 250) * MS)
    assert status_of(hunt).startswith(start)


@pytest.mark.parametrize(
    ("change", "fault", "why"),
    [
        ("add node n6", "disk n6 full", " arrived; n6 has a full disk."),
        ("add node n6", "kill n2 n3 n4", ": Join of n6 waits for n2, n3 and n4; restart n2 n3 n4"),
        ("remove node n3", "kill n2", ": Removal of n3 waits for n2; restart n2, or: remove node n2 --force"),
    ],
)
def test_a_rebalance_that_cannot_end_says_why(change, fault, why):
    hunt = Hunt("ring")
    hunt.do(change, then=20 * MS)
    hunt.do(fault, then=1_800 * MS)
    assert status_of(hunt).startswith("rebalance is blocked: ")
    assert status_of(hunt).endswith(why)


def test_a_node_that_has_left_the_ring_still_runs():
    hunt = Hunt("ring", transfer_rate=0)
    hunt.do("remove node n2", then=500 * MS)
    hunt.do("kill n1 n3 n4 n5")
    assert status_of(hunt) == "no members running: No member is running."


def test_a_node_behind_slow_links_does_not_declare_for_the_ring():
    hunt = Hunt("ring")
    hunt.do("slow n2 -- * 3s", then=2_000 * MS)
    assert "is still running but is declared dead by" in story_of(hunt)


def test_a_probe_from_before_a_restart_is_no_news():
    hunt = Hunt("ring", hinted_handoff=False)
    hunt.do("kill n1", then=2_000 * MS)
    hunt.do("restart n1", then=200 * MS)
    assert "suspects" not in story_of(hunt).partition("Restarted")[2]


@pytest.mark.parametrize("kind", ["ring", "primary_backup", "redis_server"])
def test_a_full_disk_does_not_take_a_followed_write(kind):
    hunt = Hunt(kind)
    name = replicas_of(hunt)[0] if kind == "ring" else "n2"
    hunt.do(f"disk {name} full")
    hunt.follow()
    hunt.run(300 * MS)
    assert not hunt.wrong
    assert f"{name} receives the write, but cannot store it on disk." in steps_of(hunt)


def test_a_write_waits_for_no_replica_that_has_left_the_ring():
    hunt = Hunt("ring", transfer_rate=0)
    name = replicas_of(hunt)[0]
    hunt.do(f"kill {name}")
    hunt.follow()
    hunt.run(1_200 * MS)
    hunt.do(f"remove node {name}", then=1_500 * MS)
    assert (hunt.wrong, hunt.follower.is_over) == ([], True)


def test_a_read_is_stale_if_only_nodes_that_are_down_have_the_write():
    hunt = Hunt("ring")
    hunt.do("put zq1z 1", then=50 * MS)
    hunt.do(f"kill {' '.join(replicas_of(hunt))}", then=800 * MS)
    hunt.follow("get {}")
    hunt.run(2_000 * MS, until="gets its response")
    assert "finds no version, and returns nothing without waiting for n4. That response misses a write" in steps_of(
        hunt
    )
    assert (hunt.wrong, hunt.follower.steps[-1].tone) == ([], "bad")


def test_a_backup_tells_how_long_the_silence_really_was():
    hunt = Hunt("primary_backup")
    hunt.do("kill n1 n3 n4 n5", then=10 * MS)
    hunt.do("pause n2", then=1_000 * MS)
    hunt.do("resume n2", then=10 * MS)
    assert "n2 has heard no primary for 1" in story_of(hunt)


def test_jobs_on_slow_links_are_no_overload():
    hunt = Hunt("balancer")
    hunt.do("slow n1 -> n2 n3 n4 n5 80ms", *["get a"] * 40, then=20 * MS)
    assert status_of(hunt).startswith("healthy")


@pytest.mark.parametrize("kind", ["ring", "balancer"])
def test_the_row_of_a_stopped_service_says_so(kind):
    with closing(Watched(spec_of(kind, ()))) as board:
        board.do(f"stop {kind} on n2", then=MS)
        rows = board.text(kind, (40, 33)).splitlines()[1:-3]
        assert any("n2" in row and "stopped" in row and " is " not in row for row in rows)


def test_the_ring_counts_the_copies_that_a_wiped_disk_has_lost():
    with closing(Watched(spec_of("ring", ()))) as board:
        board.do("kill n2", "disk n2 wipe", "restart n2", then=MS)
        text = board.text("ring", (120, 30))
        assert "148 keys have 2 of 3 replicas" in text
        assert "3 replicas each" not in text


def test_the_hints_for_a_dead_node_do_not_pass_for_all_hints():
    hunt = Hunt("ring", remove_dead_after=0)  # Or the status would show the countdown.
    hunt.do("cut n1 n2", "kill n4", then=2_000 * MS)
    assert " of them for n4." in status_of(hunt)


def test_two_proposers_are_not_healthy():
    hunt = Hunt("synod")
    hunt.do("propose a at n1", "propose b at n2", then=2 * MS)
    assert status_of(hunt).startswith("proposers compete: n1 and n2 try")


def test_a_balancer_that_serves_nobody_shows_no_old_latencies():
    with closing(Watched(spec_of("balancer", ()))) as board:
        board.do("get a", then=100 * MS)
        assert "median" in board.text("balancer")
        board.do("isolate n1", then=100 * MS)
        assert "median" not in board.text("balancer")
