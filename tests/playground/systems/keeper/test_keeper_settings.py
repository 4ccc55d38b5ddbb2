"""Impossible settings of a keeper are refused, and its workload makes the requests that it should."""

from __future__ import annotations

import pytest
from helpers.small_clusters import working

from algorithms.keeper import commands
from algorithms.keeper.commands import Mode
from algorithms.machine import Failed, Ok
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.scripts.files.scenario import read_scenario
from playground.systems.keeper.lookup import clients
from playground.systems.keeper.workload import LOCK, KeeperOperations, KeeperWorkload

HEAD = 'title = "a"\nstory = "b"\nsteps = "wait 1ms"\n[cluster]\nservices = ["keeper"]\n'


def spec(text: str) -> Spec:
    return read_scenario(HEAD + text, "s", "s.toml").spec


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('[cluster.keeper]\nobservers = ["n9"]', 'unknown node "n9" in "observers"'),
        ('[cluster.keeper]\nobservers = ["n1", "n2", "n3", "n4", "n5"]', "at least one node must be a voter"),
        ('[cluster.keeper]\nobservers = ["n1", "n1"]', "an observer is listed twice"),
        ('[cluster.keeper]\nmin_session_timeout = "9s"', "the minimum session timeout exceeds the maximum"),
        ('[cluster.keeper]\nnotification_timeout_shortest = "9s"', "the minimum timeout exceeds the maximum"),
        ("[cluster.keeper]\nsnap_count = 0", "snap_count"),
        ("[cluster.keeper]\nsnap_cout = 5", 'did you mean "snap_count"'),
        ('[cluster.keeper.client]\nserver = "c1"', 'unknown node "c1" in "server"'),
        ('[cluster.keeper.client]\nresource_node = "x"', 'unknown node "x" in "resource_node"'),
        ('[cluster.keeper.client]\nbackoff_shortest = "9s"', "the minimum backoff exceeds the maximum"),
        ("[workload]\nput = 1", 'a keeper workload has no "put"'),
        (
            "[workload]\nget = 0\ncreate = 0\nset = 0\ndelete = 0\nchildren = 0",
            "a positive weight for one of get, delete, create",
        ),
        ("[workload]\nephemeral = 101", '"ephemeral" must be at most 100, not 101'),
        ('[workload]\nlockers = ["c9"]', "c9"),
        ("[cluster.preset.n1]\nterms = [1]\n", "does not support a preset log"),
        ('[chaos]\nonly = ["transfer"]', "transfer"),
    ],
)
def test_what_makes_no_sense_is_refused(text: str, sentence: str) -> None:
    with pytest.raises(BadInput) as caught:
        spec(text)
    assert sentence in str(caught.value)
    assert "\n" not in str(caught.value)


def test_there_may_be_more_clients_than_nodes() -> None:
    assert len(spec("clients = 51").clients) == 51
    with pytest.raises(BadInput, match='"clients" must be between 1 and 100, not 101'):
        spec("clients = 101")


# ---------------------------------------------------------------- the workload


def test_ephemeral_is_the_percentage_of_ephemeral_znodes() -> None:
    operations = KeeperOperations(KeeperWorkload(ephemeral=30))
    made = [operations.operation("create", "k1", str(number)) for number in range(100)]
    assert sum(isinstance(each, commands.Create) and each.mode is Mode.EPHEMERAL for each in made) == 30


def test_watched_is_the_percentage_of_reads_that_set_a_watch() -> None:
    operations = KeeperOperations(KeeperWorkload(watched=25))
    made = [operations.operation(f, "k1", "") for f in ("get", "exists", "children", "get") for _ in range(25)]
    assert sum(bool(getattr(each, "watch", False)) for each in made) == 25


def test_every_fourth_write_expects_a_version() -> None:
    operations = KeeperOperations(KeeperWorkload())
    made = [operations.operation("set", "k1", str(number)) for number in range(12)]
    versions = [each.version for each in made if isinstance(each, commands.SetData)]
    assert versions == [-1, -1, -1, 1, -1, -1, -1, 2, -1, -1, -1, 0]


def test_a_workload_acquires_a_lock_writes_and_releases_it() -> None:
    operations = KeeperOperations(KeeperWorkload())
    made = [operations.operation("lock", "k1", value) for value in "abcd"]
    assert [type(each) for each in made] == [commands.Lock, commands.Guarded, commands.Unlock, commands.Lock]


def test_lockers_only_use_the_lock_and_run_one_operation_at_a_time() -> None:
    work = KeeperWorkload(create=3, set=2, rate=50, concurrency=4, lockers=("c2",))
    assert work.of("c1") is work
    mine = work.of("c2")
    assert (mine.kind, mine.concurrency, mine.lock, mine.create, mine.set, mine.get) == ("closed", 1, 1, 0, 0, 0)


def test_a_workload_releases_its_lock_at_the_end() -> None:
    operations = KeeperOperations(KeeperWorkload(lock=1))
    lasts = []
    for _ in range(3):
        operations.operation("lock", "k1", "v")
        lasts.append(operations.last())
    assert lasts == [commands.Unlock(LOCK), commands.Unlock(LOCK), None]


def test_a_careful_client_avoids_operations_that_would_fail() -> None:
    operations = KeeperOperations(KeeperWorkload(careful=True))
    assert operations.operation("set", "k1", "v") == commands.Exists("/k1", False)
    operations.learn(commands.Exists("/k1"), Ok(False))
    assert operations.operation("get", "k1", "v") == commands.Create("/k1", "v")
    operations.learn(commands.Create("/k1", "v"), Ok("/k1"))
    assert operations.operation("create", "k1", "w") == commands.SetData("/k1", "w")
    operations.learn(commands.SetData("/k1", "w"), Failed("NONODE: there is no such znode"))
    assert operations.operation("delete", "k1", "x") == commands.Exists("/k1", False)


def test_hardly_any_operation_fails_in_the_demo_cluster() -> None:
    session = Session(
        working(Spec(nodes=("n1", "n2", "n3"), clients=("c1", "c2", "c3"), services=(service_of("keeper"),))), 1
    )
    session.run_until(20_000_000)
    views = clients(session.world, "keeper").values()
    assert sum(each.done for each in views) > 200
    assert sum(each.failed for each in views) <= 4
    assert sum(each.unknown for each in views) == 0
