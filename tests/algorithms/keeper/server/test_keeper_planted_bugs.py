"""The laws of these worlds prove something only because they catch the bugs that are planted here."""

from __future__ import annotations

import pytest
from helpers.keeper.world import Keepers
from helpers.schedules import Broken
from helpers.tiers import cases

from algorithms.keeper import delivery, leader, requests
from algorithms.keeper.messages import ClientRequest, WatchEvent
from algorithms.keeper.request_processor import Expected, RequestProcessor
from algorithms.keeper.state import Connection, State
from algorithms.keeper.tree.data_tree import Change
from algorithms.keeper.txns import CloseSessionTxn, Txn
from algorithms.keeper.zxid import Zxid
from nodes.world import MachineFailed


def complaint(seeds: int = 6) -> str:
    """What the first law says that one of the first seeds breaks; empty if all hold. Any other exception is raised."""
    for seed in range(seeds):
        found = Keepers(seed, 3, 3)
        try:
            found.prepare()
            found.work(8, pause=10_000)
            found.calm_down()
        except Broken as broken:
            return str(broken)
        except MachineFailed as failure:
            if not isinstance(failure.__cause__, Broken):
                raise
            return str(failure.__cause__)
    return ""


@pytest.mark.slow
def test_conditions_decided_against_the_tree_alone_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def expected(self: RequestProcessor, path: str) -> Expected:
        znode = self._tree.get(path)
        if znode is None:
            return Expected(False)
        count = len(znode.children)
        return Expected(True, znode.version, znode.aversion, znode.created, count, znode.ephemeral_owner, znode.acl)

    monkeypatch.setattr(RequestProcessor, "expected", expected)
    assert "was used twice" in complaint()


def test_ephemerals_that_were_still_being_created_when_their_session_ended_are_caught(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def close_session(self: RequestProcessor, session_id: int, expired: bool) -> CloseSessionTxn:
        self.closing[session_id] = None
        return CloseSessionTxn(self._tree.paths_of(session_id), expired)

    monkeypatch.setattr(RequestProcessor, "close_session", close_session)
    assert "has ephemerals of" in complaint()


def test_ephemerals_created_after_the_end_of_their_session_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    real = RequestProcessor.close_session

    def close_session(self: RequestProcessor, session_id: int, expired: bool) -> CloseSessionTxn:
        body = real(self, session_id, expired)
        del self.closing[session_id]
        return body

    monkeypatch.setattr(RequestProcessor, "close_session", close_session)
    assert "has ephemerals of" in complaint()


@pytest.mark.slow
def test_watches_that_fire_after_the_replies_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    real = delivery.deliver

    def deliver(state: State, zxid: Zxid, txn: Txn) -> None:
        fire, late = state.watches.fire, list[Change]()
        state.watches.fire = lambda change: late.append(change) or []  # type: ignore[func-returns-value, method-assign]
        real(state, zxid, txn)
        state.watches.fire = fire  # type: ignore[method-assign]
        for change in late:
            for session_id, event, path, mode in fire(change):
                connection = state.by_session.get(session_id)
                if connection is not None:
                    state.send(connection, WatchEvent(event, path, zxid, mode))

    monkeypatch.setattr(delivery, "deliver", deliver)
    assert "without an event for the change" in complaint()


def test_watches_that_forget_what_was_missed_while_the_client_moved_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(requests, "_missed", lambda *_: None)
    assert "without an event for the change" in complaint()


def test_reads_that_overtake_writes_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    real = requests._request

    def request(state: State, connection: Connection, message: ClientRequest) -> None:
        if type(message.operation) in requests.FORWARDED:
            real(state, connection, message)
        else:
            requests._answer_here(state, connection, message)

    monkeypatch.setattr(requests, "_request", request)
    assert "before the reply to" in complaint()


@pytest.mark.slow
def test_sessions_that_never_expire_are_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(leader, "expire_sessions", lambda _: None)
    assert "sessions without a client" in complaint()


@pytest.mark.parametrize("seeds", cases(slow=[1], long=[6]))
def test_without_a_planted_bug_nothing_is_caught(seeds: int) -> None:
    assert complaint(seeds) == ""
