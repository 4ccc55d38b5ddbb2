"""Under random faults a keeper passes without planted bugs, and fails with those that are planted."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest
from helpers.catching import first_finding
from helpers.tiers import cases

from algorithms.keeper.client.watches import ClientWatches
from algorithms.keeper.messages import SetWatch
from algorithms.keeper.request_processor import RequestProcessor
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.txns import CloseSessionTxn
from algorithms.keeper.zab import machine
from algorithms.keeper.zab.broadcast import _announce
from algorithms.keeper.zab.history import deliver_up_to
from algorithms.keeper.zab.state import LeaderState, State
from algorithms.keeper.zxid import ZERO
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, load
from playground.systems.keeper.checks.names import DURABLE, EPHEMERALS, PRIMARY_ORDER, TOTAL_ORDER, WATCHES

SECOND = 1_000_000
WHOLE = load("keeper-random-chaos")


def schedule(settings: KeeperSettings | None = None, seconds: int = 10) -> Scenario:
    """The scenario of random chaos, made shorter, with these settings for the servers."""
    assert WHOLE.chaos is not None
    (service,) = WHOLE.spec.services
    changed = msgspec.structs.replace(service, settings=settings or service.settings)
    chaos = msgspec.structs.replace(WHOLE.chaos, duration=seconds * SECOND)
    spec = msgspec.structs.replace(WHOLE.spec, services=(changed,))
    return msgspec.structs.replace(WHOLE, spec=spec, chaos=chaos)


def broken(scenario: Scenario, seed: int) -> list[str]:
    """The checks that do not pass."""
    run = Run(scenario, seed)
    for _ in run.go_on():
        pass
    return [each.name for each in run.result().checks if each.verdict != "pass"]


@pytest.mark.parametrize("seed", cases(slow=[1], long=[2]))
def test_a_fault_schedule_without_planted_bugs_passes(seed: int) -> None:
    assert broken(schedule(), seed) == []


# ---------------------------------------------------------------- planted bugs


def a_minority_is_enough(patch: pytest.MonkeyPatch) -> None:
    """A proposal is committed with one server less than a majority."""

    def commit(state: State, leading: LeaderState) -> None:
        acked = leading.voters_acked(state.name, state.voters)
        reached = sorted([acked.get(name, ZERO) for name in state.voters])[(len(state.voters) - 1) // 2 + 1]
        if state.phase == "broadcast" and reached > state.last_committed:
            for transaction in state.log.between(state.last_committed, reached):
                _announce(leading, state, transaction)
                deliver_up_to(state, transaction.zxid)

    patch.setattr("algorithms.keeper.zab.broadcast.commit", commit)
    patch.setattr(machine, "commit", commit)


def outstanding_changes_do_not_count(patch: pytest.MonkeyPatch) -> None:
    """Conditions are checked against the present tree instead of the one to which the transaction will be applied."""
    expected = RequestProcessor.expected

    def without_outstanding(self: RequestProcessor, path: str) -> object:
        kept, self._expected = self._expected, {}
        try:
            return expected(self, path)
        finally:
            self._expected = kept

    patch.setattr(RequestProcessor, "expected", without_outstanding)


def an_ephemeral_is_left(patch: pytest.MonkeyPatch) -> None:
    """One znode of an ended session is not deleted (ZOOKEEPER-5010 has another cause but the same effect)."""
    close = RequestProcessor.close_session

    def forgetful(self: RequestProcessor, session_id: int, expired: bool) -> CloseSessionTxn:
        txn = close(self, session_id, expired)
        return msgspec.structs.replace(txn, paths=txn.paths[:-1])

    patch.setattr(RequestProcessor, "close_session", forgetful)


def watches_do_not_move(patch: pytest.MonkeyPatch) -> None:
    """A client that moves to another server does not set its watches again."""

    def nothing(self: ClientWatches) -> tuple[SetWatch, ...]:
        return ()

    patch.setattr(ClientWatches, "to_set", nothing)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("plant", "check"),
    [
        (a_minority_is_enough, DURABLE),
        (outstanding_changes_do_not_count, PRIMARY_ORDER),
        (an_ephemeral_is_left, EPHEMERALS),
        (watches_do_not_move, WATCHES),
    ],
)
def test_a_fault_schedule_finds_each_planted_bug(
    plant: Callable[[pytest.MonkeyPatch], None], check: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    plant(monkeypatch)
    assert first_finding(check, schedule(), range(1, 5))


@pytest.mark.slow
def test_a_fault_schedule_finds_a_server_that_keeps_uncommitted_transactions() -> None:
    """ZOOKEEPER-1154: the leader sends DIFF instead of TRUNC."""
    settings = WHOLE.spec.services[0].settings
    assert isinstance(settings, KeeperSettings)
    careless = msgspec.structs.replace(settings, truncate_on_sync=False)
    assert first_finding(TOTAL_ORDER, schedule(careless), range(1, 5))
