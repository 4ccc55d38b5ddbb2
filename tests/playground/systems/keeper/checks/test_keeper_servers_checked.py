"""The checker finds a planted bug for every check of a keeper's servers, and no violation in an undisturbed keeper."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest

from algorithms.keeper import messages
from algorithms.keeper.recipes.lock import LockRecipe
from algorithms.keeper.state import State
from algorithms.keeper.txns import SetDataTxn, Txn
from algorithms.keeper.zab.messages import Transaction
from algorithms.keeper.zab.state import LOG
from algorithms.keeper.zxid import Zxid
from algorithms.machine import Append, Effect, Received, Save, Send, TimerFired
from nodes.faults import Restart
from nodes.observation import Turn
from nodes.world import World
from playground.cluster.session import Session
from playground.model.spec import Spec, service_of
from playground.systems.keeper.checks import NAMES
from playground.systems.keeper.checks.checker import KeeperChecker
from playground.systems.keeper.checks.names import (
    DURABLE,
    EPHEMERALS,
    EQUAL,
    FENCING,
    LEADERS,
    LOCKS,
    PRIMARY_ORDER,
    TOTAL_ORDER,
    ZXIDS,
)
from playground.systems.keeper.lookup import servers
from playground.systems.keeper.system import SYSTEM

SECOND = 1_000_000


class Watched:
    """Five servers with a few znodes, three clients, and the checker."""

    def __init__(self) -> None:
        self.session = Session(Spec(clients=("c1", "c2", "c3"), services=(service_of("keeper"),)), 1)
        self.world: World = self.session.world
        self.checker = KeeperChecker(self.world, "keeper", ("c1", "c2", "c3"))
        self.world.add_observer(self.checker.observe)
        self.wait(SECOND // 2)
        for text in ("create /a 1", "create /a/b 1 --ephemeral on c2", "set /a 2", "lock /l on c3"):
            self.session.do(text)
        self.wait(SECOND // 2)
        self.checker.look(self.world)

    def wait(self, time: int) -> None:
        """Run for this long (us)."""
        self.session.run_until(self.world.now + time)

    @property
    def leader(self) -> str:
        """The present leader."""
        return SYSTEM.inspection.in_role(self.world, "keeper", "leader")[0]

    def follower(self, number: int = 0) -> tuple[str, State]:
        """A follower."""
        return [each for each in servers(self.world, "keeper").items() if each[0] != self.leader][number]

    def turn(self, node: str, *effects: Effect, event: Received | None = None) -> None:
        """Show the checker a turn of this node with these effects only."""
        self.checker.observe(Turn(self.world.now, node, "keeper", event or TimerFired("nothing"), effects))

    def broken(self) -> list[str]:
        """The failed checks."""
        return [each.name for each in self.checker.results(self.world) if each.verdict == "fail"]


def deliver(watched: Watched, *transactions: Transaction) -> None:
    """Make a follower log and deliver these, though no leader has proposed them."""
    name, state = watched.follower()
    index = state.zab.state.log.next_index
    state.zab.state.log.append(transactions)
    state.zab.state.last_committed = transactions[-1].zxid
    watched.turn(name, Append(LOG, index, transactions))


def transaction(watched: Watched, counter: int, value: str = "x", version: int = 2) -> Transaction:
    """A change of /a whose zxid is the last one plus `counter`."""
    last = watched.follower()[1].zab.state.last_committed
    return Transaction(Zxid(last.epoch, last.counter + counter), Txn(0, 0, 0, "", SetDataTxn("/a", value, version)))


def other_transaction(watched: Watched) -> None:
    one = transaction(watched, 1)
    watched.checker.servers.sequence.append(one.zxid.number, one.txn)  # type: ignore[arg-type]
    deliver(watched, transaction(watched, 1, "other"))


def skipped_transaction(watched: Watched) -> None:
    one, two = transaction(watched, 1), transaction(watched, 2, version=3)
    watched.checker.servers.sequence.append(one.zxid.number, one.txn)  # type: ignore[arg-type]
    watched.checker.servers.sequence.append(two.zxid.number, two.txn)  # type: ignore[arg-type]
    deliver(watched, two)


def wrong_version(watched: Watched) -> None:
    deliver(watched, transaction(watched, 1, version=7))


def zxid_used_twice(watched: Watched) -> None:
    one = transaction(watched, 1)
    watched.turn("n1", Append(LOG, 99, (one,)))
    watched.turn("n2", Append(LOG, 99, (transaction(watched, 1, "other"),)))


def older_epoch(watched: Watched) -> None:
    name, _ = watched.follower()
    watched.world.inject(Restart(name))
    watched.checker.servers._acknowledged[name] = 9
    watched.checker.servers._delivered.pop(name, None)
    watched.turn(name)


def two_leaders(watched: Watched) -> None:
    name, state = watched.follower()
    state.zab.state.role, state.zab.state.phase = "leading", "broadcast"
    watched.turn(name)


def on_one_disk(watched: Watched) -> None:
    deliver(watched, transaction(watched, 1))


def other_tree(watched: Watched) -> None:
    tree = watched.follower()[1].tree
    znode = tree.get("/a")
    assert znode is not None
    znode.data, tree._digest = "other", (Zxid(0, 0), "")
    watched.checker.servers._looked.clear()


def stale_ephemeral(watched: Watched) -> None:
    tree = watched.follower()[1].tree
    del tree.sessions[next(iter(tree.ephemerals))]
    watched.checker.servers._looked.clear()


@pytest.mark.parametrize(
    ("bug", "check"),
    [
        (other_transaction, TOTAL_ORDER),
        (skipped_transaction, TOTAL_ORDER),
        (wrong_version, PRIMARY_ORDER),
        (zxid_used_twice, ZXIDS),
        (older_epoch, ZXIDS),
        (two_leaders, LEADERS),
        (on_one_disk, DURABLE),
        (other_tree, EQUAL),
        (stale_ephemeral, EPHEMERALS),
    ],
)
def test_each_planted_bug_is_found(bug: Callable[[Watched], None], check: str) -> None:
    watched = Watched()
    assert watched.broken() == []
    bug(watched)
    assert check in watched.broken()


def test_an_undisturbed_keeper_passes_every_check() -> None:
    watched = Watched()
    for text in ("get /a --watch on c2", "set /a 3", "multi set /a 4; create /c; delete /c", "unlock /l on c3"):
        watched.session.do(text)
    watched.wait(SECOND)
    results = watched.checker.results(watched.world)
    assert [each.name for each in results] == list(NAMES)
    assert [each.name for each in results if each.verdict != "pass"] == []
    assert watched.checker.watches.events == 1


def test_a_lock_that_is_always_granted_has_two_holders(monkeypatch: pytest.MonkeyPatch) -> None:
    watched = Watched()
    monkeypatch.setattr(LockRecipe, "_blocks", lambda self, name: False)
    watched.session.do("lock /l on c1")
    watched.wait(SECOND // 2)
    assert watched.broken() == [LOCKS]


def test_a_former_holder_with_an_expired_session_is_counted_but_no_violation() -> None:
    watched = Watched()
    watched.session.do("lock /l on c1")
    watched.wait(SECOND // 5)
    watched.session.do("pause c3")
    watched.wait(3 * SECOND)
    assert watched.broken() == []
    assert watched.checker.locks.two_believers == 1


def test_a_client_that_learns_late_that_it_held_the_lock_is_no_violation() -> None:
    """c1 is paused when its turn comes. Its session has expired when it resumes and believes that it holds the lock."""
    watched = Watched()
    watched.session.do("lock /l on c1")
    watched.session.do("lock /l on c2")
    watched.wait(SECOND // 5)
    watched.session.do("pause c1")
    watched.session.do("unlock /l on c3")
    watched.wait(3 * SECOND)
    watched.session.do("resume c1")
    watched.wait(SECOND // 2)
    assert watched.broken() == []


def test_a_resource_that_accepts_an_older_token_is_found() -> None:
    watched = Watched()
    for token in (7, 6):
        request = messages.WriteResource("c1.1", token, "ledger", f"v{token}", token)
        taken = messages.ResourceResponse("c1.1", token, False, f"v{token}", token)
        saved = Save("resource ledger", request)
        watched.turn("n1", saved, Send("c1", taken), event=Received("c1", request))
    assert watched.broken() == [FENCING]


def test_a_duplicate_of_an_older_write_is_no_violation() -> None:
    """The resource repeats its first answer and saves nothing."""
    watched = Watched()
    for token, effects in ((6, True), (7, True), (6, False)):
        request = messages.WriteResource("c1.1", token, "ledger", f"v{token}", token)
        taken = messages.ResourceResponse("c1.1", token, False, f"v{token}", token)
        saved = (Save("resource ledger", request),) if effects else ()
        watched.turn("n1", *saved, Send("c1", taken), event=Received("c1", request))
    assert watched.broken() == []


def test_a_snapshot_of_undelivered_transactions_is_found() -> None:
    watched = Watched()
    name, state = watched.follower()
    ahead = msgspec.structs.replace(state.zab.state.last_committed, counter=99)
    state.zab.state.log.reset(50, ahead)
    state.zab.state.last_committed = ahead
    watched.turn(name)
    assert watched.broken() == [TOTAL_ORDER]
