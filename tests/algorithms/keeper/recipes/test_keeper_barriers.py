"""The double barrier, played by real clients on three real servers (ZooKeeper recipes and solutions)."""

from __future__ import annotations

from helpers.keeper.party import SECOND, Party, enter
from helpers.keeper.talk import Talk

from algorithms.keeper.client import session
from algorithms.keeper.client.machine import KeeperClient
from algorithms.keeper.client_settings import KeeperClientSettings
from algorithms.keeper.commands import (
    Acl,
    CloseSession,
    Create,
    EnterBarrier,
    GetChildren,
    GetData,
    LeaveBarrier,
    Mode,
    Multi,
    SetAcl,
    SetData,
)
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.messages import ConnectResponse, Reply
from algorithms.machine import Asked, Failed, Ok, Saved, Started, TimerFired
from nodes.faults import Kill, Restart, Slow


def test_no_client_passes_the_barrier_before_the_last_one_has_come() -> None:
    party = Party()
    entering = [party.begin(name, EnterBarrier("/b", 3)) for name in ("c1", "c2")]
    party.wait(SECOND)
    assert party.ended(*entering) == [False, False]
    assert party.ask("c3", EnterBarrier("/b", 3)) == Ok(None)
    party.wait(SECOND)
    assert party.ended(*entering) == [True, True]
    leaving = [party.begin(name, LeaveBarrier("/b")) for name in ("c1", "c2")]
    party.wait(SECOND)
    assert party.ended(*leaving) == [False, False]
    party.begin("c3", LeaveBarrier("/b"))
    party.wait(SECOND)
    assert party.ended(*leaving) == [True, True]


def test_a_barrier_can_be_used_again_while_a_slow_client_has_not_seen_that_all_have_left() -> None:
    """ZOOKEEPER-1011."""
    party = Party(2)
    assert party.ended(*enter(party, "c1", "c2")) == [True, True]
    first = party.begin("c1", LeaveBarrier("/b"))
    party.wait(100_000)
    party.world.inject(Slow(party.view("c2").server, "c2", 300_000))
    second = party.begin("c2", LeaveBarrier("/b"))
    while first not in party.world.outcomes:
        party.world.step()
    (again,) = enter(party, "c1")
    party.wait(SECOND)
    assert party.ended(second, again) == [True, False]
    (last,) = enter(party, "c2")
    party.wait(3 * SECOND)
    assert party.ended(again, last) == [True, True]


def test_a_leftover_ready_does_not_let_a_client_in_alone() -> None:
    party = Party()
    party.ask("c3", Create("/b"))
    party.ask("c3", Create("/b/ready"))
    first = enter(party, "c1")
    assert party.ended(*first) == [False]
    party.ask("c3", Create("/b/ready"))
    party.wait(100_000)
    assert party.ended(*first) == [False]
    assert party.ended(*first, *enter(party, "c2")) == [True, True]


def test_a_round_whose_members_have_died_is_cleared_away() -> None:
    party = Party()
    enter(party, "c1", "c2")
    for name in ("c1", "c2"):
        party.world.inject(Kill(name))
    party.wait(3 * SECOND)
    first = enter(party, "c3")
    assert party.ended(*first) == [False]
    party.world.inject(Restart("c1"))
    assert party.ended(*first, *enter(party, "c1")) == [True, True]


def test_a_late_client_enters_unless_others_have_begun_to_leave() -> None:
    party = Party(4)
    enter(party, "c1", "c2")
    assert party.ended(*enter(party, "c3")) == [True]
    party.begin("c1", LeaveBarrier("/b"))
    party.wait(100_000)
    late = enter(party, "c4")
    assert party.ended(*late) == [False]
    for name in ("c2", "c3"):
        party.begin(name, LeaveBarrier("/b"))
    party.wait(100_000)
    assert party.ended(*late, *enter(party, "c1")) == [True, True]


def test_a_client_that_is_too_late_for_a_round_waits_without_trying_again() -> None:
    party = Party()
    enter(party, "c1", "c2")
    party.begin("c1", LeaveBarrier("/b"))
    party.wait(100_000)
    enter(party, "c3")
    server = party.world.machine("n1", "keeper")
    assert isinstance(server, KeeperMachine)
    before = server.state.tree.last_zxid
    party.wait(100_000)
    assert server.state.tree.last_zxid == before


def test_a_late_client_stays_out_if_the_others_have_died_in_the_meantime() -> None:
    party = Party()
    enter(party, "c1", "c2")
    party.ask("c2", CloseSession())
    client = party.world.machine("c3", "keeper")
    assert isinstance(client, KeeperClient)
    party.world.inject(Slow("c3", party.view("c3").server, 200_000))
    late = party.begin("c3", EnterBarrier("/b", 2))
    while not any(isinstance(each.operation, Multi) for each in client.state.requests.sent):
        party.world.step()
    party.ask("c1", CloseSession())
    party.wait(3 * SECOND)
    assert party.ended(late) == [False]
    (again,) = enter(party, "c1")
    party.wait(3 * SECOND)
    assert party.ended(late, again) == [True, True]


def test_a_persistent_znode_does_not_count_at_a_barrier() -> None:
    party = Party(2)
    party.ask("c1", Create("/b"))
    party.ask("c1", Create("/b/content"))
    first = enter(party, "c1")
    assert party.ended(*first) == [False]
    assert party.ended(*first, *enter(party, "c2")) == [True, True]
    leaving = [party.begin(name, LeaveBarrier("/b")) for name in ("c1", "c2")]
    party.wait(SECOND)
    assert party.ended(*leaving) == [True, True]


def test_a_client_that_has_waited_too_long_at_a_barrier_no_longer_counts() -> None:
    party = Party(lock_wait=SECOND)
    enter(party, "c1")
    party.wait(SECOND)
    assert party.ended(*enter(party, "c2")) == [False]
    assert party.ask("c3", GetChildren("/b")) == Ok("c2")


def test_a_client_that_may_not_delete_its_znode_stays_inside_and_gets_the_error() -> None:
    party = Party()
    party.ask("c1", Create("/b", acl=(Acl("world", "anyone", "crwa"),)))
    assert party.ended(*enter(party, "c1", "c2")) == [True, True]
    refused = party.ask("c1", LeaveBarrier("/b"))
    assert isinstance(refused, Failed)
    assert refused.reason.startswith("NOAUTH")
    party.ask("c1", SetAcl("/b", (Acl("world", "anyone", "cdrwa"),)))
    leaving = [party.begin(name, LeaveBarrier("/b")) for name in ("c1", "c2")]
    party.wait(SECOND)
    assert [party.outcome(each) for each in leaving] == [Ok(None), Ok(None)]


def test_a_barrier_does_not_open_for_clients_that_have_gone_since_they_were_counted() -> None:
    party = Party(4, session_timeout=4 * SECOND)
    enter(party, "c1", "c2", size=3)
    for name in ("c1", "c2"):
        party.world.inject(Slow(party.view(name).server, name, 500_000))  # They will not see c3 in time.
    client = party.world.machine("c3", "keeper")
    assert isinstance(client, KeeperClient)
    opener = party.begin("c3", EnterBarrier("/b", 3))
    while not any(each.operation == GetData("/b/c3") for each in client.state.requests.sent):
        party.world.step()
    party.world.inject(Slow(party.view("c3").server, "c3", 300_000))
    for name in ("c1", "c2"):
        party.begin(name, CloseSession())
    party.wait(100_000)
    newcomer = enter(party, "c4", size=3)
    party.wait(3 * SECOND)
    assert party.ended(opener, *newcomer) == [False, False]
    last = enter(party, "c1", size=3)
    party.wait(5 * SECOND)
    assert party.ended(opener, *newcomer, *last) == [True, True, True]


class Stepped:
    """The client c1, whose requests reach a real server only when the test says so."""

    def __init__(self, talk: Talk) -> None:
        self.wire = talk.connected("c1")
        self.machine = KeeperClient("c1", ("n1",), KeeperClientSettings())
        self.machine.handle(Started(Saved()), 0)
        self.reconnect()

    def reconnect(self) -> None:
        """Lose the requests under way, and continue the session."""
        session.leave(self.machine.state, "the connection is broken")
        session.connect(self.machine.state)
        self.machine.from_server(self.wire.all_of(ConnectResponse)[0])
        session.flush(self.machine.state)

    def serve(self, most: int = 100) -> None:
        """Have the oldest requests answered."""
        sent = self.machine.state.requests.sent
        for _ in range(most):
            if sent:
                reply = self.wire.done(sent[0].operation)
                self.machine.from_server(Reply(sent[0].xid, reply.zxid, reply.error, reply.result, reply.is_missing))
                session.flush(self.machine.state)


def test_a_client_does_not_enter_with_a_znode_that_it_is_about_to_delete() -> None:
    talk = Talk()
    client, other = Stepped(talk), talk.connected("c2")
    client.machine.handle(Asked(1, EnterBarrier("/b", 2)), 0)
    client.serve()
    client.machine.handle(TimerFired("wait 1"), 0)
    client.serve(2)  # The clean-up finds the znode, and sends its deletion.
    other.done(Multi((Create("/b/c2", "c2", Mode.EPHEMERAL), SetData("/b", "round 1"), Create("/b/ready"))))
    client.machine.handle(Asked(2, EnterBarrier("/b", 2)), 0)
    client.reconnect()
    client.serve(1)  # The listing has overtaken the deletion.
    client.reconnect()
    client.serve()  # So has the read of the znode.
    assert [each.state for each in client.machine.view().recipes] == ["inside"]
    assert talk.state.tree.get("/b/c1") is not None


def test_a_late_client_withdraws_if_the_round_has_become_too_small_while_it_joined() -> None:
    talk = Talk()
    client, others = Stepped(talk), [talk.connected(name) for name in ("c2", "c3")]
    others[0].done(Multi((Create("/b"), SetData("/b", "round 1"), Create("/b/ready"))))
    for each in others:
        each.done(Create(f"/b/{each.name}", each.name, Mode.EPHEMERAL))
    client.machine.handle(Asked(1, EnterBarrier("/b", 3)), 0)
    client.serve(3)  # It has counted the others, and asks to join their round.
    others[1].ask(CloseSession())
    client.serve(1)
    assert talk.state.tree.get("/b/c1") is not None
    client.serve()
    assert [each.state for each in client.machine.view().recipes] == ["waiting"]
    assert talk.state.tree.get("/b/c1") is None


def test_a_znode_of_an_earlier_command_does_not_let_a_client_into_an_incomplete_round() -> None:
    talk = Talk()
    client, others = Stepped(talk), [talk.connected(name) for name in ("c2", "c3")]
    others[0].done(Multi((Create("/b"), SetData("/b", "round 1"), Create("/b/ready"))))
    for each in others:
        each.done(Create(f"/b/{each.name}", each.name, Mode.EPHEMERAL))
    client.machine.handle(Asked(1, EnterBarrier("/b", 3)), 0)
    client.serve(3)  # It has counted the others, and asks to join their round.
    others[1].ask(CloseSession())
    client.machine.handle(TimerFired("wait 1"), 0)
    client.machine.handle(Asked(2, EnterBarrier("/b", 3)), 0)
    client.serve(1)
    assert talk.state.tree.get("/b/c1") is not None
    client.serve()
    assert [each.state for each in client.machine.view().recipes] == ["waiting"]
    assert talk.state.tree.get("/b/c1") is None
