"""The checker finds every planted bug in a recipe and names the clients involved; correct recipes pass."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from algorithms.keeper.client.state import ReplyHandler
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.commands import Delete
from algorithms.keeper.messages import DataIs, Reply
from algorithms.keeper.recipes.barrier import BarrierRecipe
from algorithms.keeper.recipes.lock import LockRecipe
from algorithms.keeper.recipes.queue import DequeueRecipe
from algorithms.keeper.zab import history
from algorithms.machine import Append, Failed, Ok, Record, TimerFired
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.model.spec import Spec, service_of
from playground.systems.keeper.checks.checker import KeeperChecker
from playground.systems.keeper.checks.names import BARRIERS, ELECTIONS, FAILURES, KEPT, MOVES_ON, QUEUES
from playground.systems.keeper.lookup import client_of, servers

SECOND = 1_000_000


class Checked:
    """Three servers and three clients. Commands are a fifth of a second apart."""

    def __init__(self, session_timeout: int = KeeperClientSettings().session_timeout) -> None:
        service = replace(service_of("keeper"), client=KeeperClientSettings(session_timeout=session_timeout))
        spec = Spec(nodes=("n1", "n2", "n3"), clients=("c1", "c2", "c3"), services=(service,))
        self.session = Session(spec, 1)
        self.world = self.session.world
        self.checker = KeeperChecker(self.world, "keeper", ("c1", "c2", "c3"))
        self.world.add_observer(self.checker.observe)
        self.wait(SECOND // 2)

    def wait(self, time: int) -> None:
        """Run for this long (us) while the checker looks."""
        end = self.world.now + time
        while self.world.now < end:
            self.session.run_until(min(end, self.world.now + SECOND // 10))
            self.checker.look(self.world)

    def do(self, *lines: str) -> None:
        """Run commands one after another."""
        for line in lines:
            self.session.do(line)
            self.wait(SECOND // 5)

    def broken(self) -> dict[str, str]:
        """The failed checks with their details, a second and a half later."""
        self.wait(3 * SECOND // 2)
        return {each.name: each.detail for each in self.checker.results(self.world) if each.verdict == "fail"}


# ---------------------------------------------------------------- refused commands


@pytest.mark.parametrize(
    ("lines", "is_blamed"),
    [
        (("lock /l on c2", "lock /l --shared on c1", "lock /l on c1", "unlock /l on c2"), False),
        (("lock /l on c2", "lock /l --shared on c1", "unlock /l on c2", "lock /l on c1"), True),
    ],
    ids=["refused while the client waits", "refused while the client holds the lock"],
)
def test_a_refused_command_is_blamed_only_for_a_znode_that_the_client_had_then(
    lines: tuple[str, ...], is_blamed: bool
) -> None:
    checked = Checked()
    checked.do(*lines)
    client = client_of(checked.world, "c1", "keeper").state
    client.requests.add(Delete(client.recipes["lock", "/l"].znode), ReplyHandler())  # As a faulty recipe would.
    assert (FAILURES in checked.broken()) == is_blamed


# ---------------------------------------------------------------- bugs in recipes


def unlocks_and_leaves_its_znode(patch: pytest.MonkeyPatch) -> None:
    def unlock(self: LockRecipe, request_id: int) -> None:
        self.znode, self.request_id = "", request_id
        self.end(Ok(None))

    patch.setattr(LockRecipe, "_unlock", unlock)


def misses_its_turn(patch: pytest.MonkeyPatch) -> None:
    for recipe in (LockRecipe, BarrierRecipe):
        patch.setattr(recipe, "resume", lambda self: None)


def grants_every_request(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(LockRecipe, "_blocks", lambda self, other: False)


def opens_for_one(patch: pytest.MonkeyPatch) -> None:
    whole = BarrierRecipe._wait_for_round

    def one_is_enough(self: BarrierRecipe, there: list[str], is_open: bool) -> None:
        self.size = 1
        whole(self, there, is_open)

    patch.setattr(BarrierRecipe, "_wait_for_round", one_is_enough)


def leaves_without_waiting(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(BarrierRecipe, "_wait_for_all", lambda self, there, is_open: self.end(Ok(None)))


def returns_an_item_without_removing_it(patch: pytest.MonkeyPatch) -> None:
    whole = DequeueRecipe.replied

    def replied(self: DequeueRecipe, operation: Record, reply: Reply) -> None:
        if isinstance(reply.result, DataIs):
            self.end(Ok(reply.result.data))
        else:
            whole(self, operation, reply)  # type: ignore[arg-type]

    patch.setattr(DequeueRecipe, "replied", replied)


def removes_an_item_without_returning_it(patch: pytest.MonkeyPatch) -> None:
    whole = DequeueRecipe.replied

    def replied(self: DequeueRecipe, operation: Record, reply: Reply) -> None:
        if isinstance(operation, Delete):
            self.end(Failed("the queue is empty"))
        else:
            whole(self, operation, reply)  # type: ignore[arg-type]

    patch.setattr(DequeueRecipe, "replied", replied)


ENTER = ("barrier enter /b 2 on c1", "barrier enter /b 2 on c2")
LEAVE = ("barrier leave /b on c1", "barrier leave /b on c2")
QUEUE = ("enqueue /q a on c1", "dequeue /q on c2", "dequeue /q on c3")
LOCK = ("lock /l on c1", "lock /l on c2", "unlock /l on c1")
ELECT = ("elect /e on c1", "elect /e on c2", "resign /e on c1")
APART = ("reconnect n1 on c1", "reconnect n2 on c2")


@pytest.mark.parametrize(
    ("bug", "lines", "check", "sentence"),
    [
        (unlocks_and_leaves_its_znode, LOCK, MOVES_ON, "but neither holds the lock nor waits for it"),
        (misses_its_turn, LOCK, MOVES_ON, "c2 waits with /l/c2."),
        (misses_its_turn, ELECT, MOVES_ON, "c2 waits with /e/c2."),
        (grants_every_request, ELECT, ELECTIONS, "c2, c1: c2 holds /e"),
        (opens_for_one, ENTER, BARRIERS, "c1 entered /b, a barrier for 2, when at most 1 had arrived"),
        (leaves_without_waiting, (*ENTER, *LEAVE), BARRIERS, "c1 finished leaving /b, but c2 had not left"),
        (misses_its_turn, (*ENTER, *LEAVE), BARRIERS, "c2 cannot leave /b, though no client is inside"),
        (returns_an_item_without_removing_it, QUEUE, QUEUES, 'got "a" from the queue /q, but had not removed it'),
        (removes_an_item_without_returning_it, QUEUE, QUEUES, 'but had removed "a"; cause: the queue is empty'),
    ],
)
def test_a_bug_in_a_recipe_is_found(
    bug: Callable[[pytest.MonkeyPatch], None],
    lines: tuple[str, ...],
    check: str,
    sentence: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    checked = Checked()
    bug(monkeypatch)
    checked.do(*lines)
    assert sentence in checked.broken()[check]


def test_correct_recipes_pass_every_check() -> None:
    checked = Checked()
    checked.do(*LOCK, *ELECT, *ENTER, *LEAVE, *QUEUE, "enqueue /q b on c1", "create /l/lock-0000000000 on c3")
    assert checked.broken() == {}
    assert (checked.checker.locks.granted, checked.checker.locks.elected) == (2, 2)


@pytest.mark.parametrize("fault", ["kill n2", "cut c2 -- n2", "pause c2", "pause n2"])
@pytest.mark.parametrize("lines", [LOCK, ELECT, (*ENTER, *reversed(LEAVE))])
def test_a_client_that_its_server_cannot_tell_of_its_turn_is_not_stuck(lines: tuple[str, ...], fault: str) -> None:
    """With this timeout, c2 believes for more than two seconds that it is connected."""
    checked = Checked(session_timeout=4 * SECOND)
    checked.do(*APART, *lines[:-1], fault, lines[-1])
    assert checked.broken() == {}


def test_a_client_whose_server_dies_before_it_names_the_new_znode_has_not_abandoned_it() -> None:
    checked = Checked(session_timeout=4 * SECOND)
    checked.do(*APART, "create /l on c1", "cut n2 -> c2", "lock /l on c2", "kill n2")
    assert checked.broken() == {}


def test_a_client_that_has_missed_its_turn_is_found_though_its_link_fails_later(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    checked = Checked(session_timeout=4 * SECOND)
    misses_its_turn(monkeypatch)
    checked.do(*APART, *LOCK)
    checked.wait(3 * SECOND // 2)
    checked.do("kill n2")
    assert "c2 waits with /l/c2." in checked.broken()[MOVES_ON]


# ---------------------------------------------------------------- logs


def committed(checked: Checked, node: str) -> int:
    """The index of the last transaction in a server's log, which is committed."""
    checked.do("create /a on c1", "set /a 1 on c1")
    return servers(checked.world, "keeper")[node].zab.state.log.next_index - 1


def test_a_log_that_drops_a_committed_transaction_is_found() -> None:
    checked = Checked()
    last = committed(checked, "n1")
    checked.checker.observe(
        Turn(checked.world.now, "n1", "keeper", TimerFired("nothing"), (Append("zab log", last, ()),))
    )
    found = checked.broken()[KEPT]
    assert "n1: n1 dropped the committed transaction 0x1_" in found
    assert " in its log; cause: TimerFired" in found


def test_a_server_that_restarts_without_an_acknowledged_transaction_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    checked = Checked()
    committed(checked, "n1")
    whole = history._whole_records
    monkeypatch.setattr(history, "_whole_records", lambda state, journal: whole(state, journal)[:-1])
    checked.do("kill n1", "restart n1")
    assert "n1 restarted without 0x1_" in checked.broken()[KEPT]
