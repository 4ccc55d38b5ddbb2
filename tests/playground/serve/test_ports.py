"""Ports and real sockets. The tests run the world themselves, so nothing depends on how fast the machine is."""

from __future__ import annotations

import select
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, suppress

import hiredis
import pytest
from helpers.broker import kafka_talk as kafka
from helpers.dialing import cluster_of, replayed_digest, warmed_up

from algorithms.units import SECOND
from playground.checks.verdict import CheckResult, Finding
from playground.io.errors import BadInput
from playground.language import write_command
from playground.model.sockets import SocketData, as_request, data_line
from playground.model.values import Ask
from playground.serve.ports import CHUNK, Binding, Limits, Ports
from playground.serve.real_time import LONGEST_STRIDE, Lag, RealTime, marked
from playground.serve.server import Server


class Rig:
    def __init__(self, stack: ExitStack, *others: str) -> None:
        self.stack, self.run, self.notices = stack, warmed_up(cluster_of("raft", *others)), []
        self.ports = Ports(self.run.session, Binding(), Limits(), self.notices.append)
        stack.callback(self.ports.close)

    def go(self, steps: int = 1) -> None:
        for _ in range(steps):
            self.ports.exchange()
            self.run.play_to(self.run.session.world.now + 5_000)

    def until(self, condition: Callable[[], object]) -> None:
        end = time.monotonic() + 120
        while not condition():
            assert time.monotonic() < end
            self.go()

    def do(self, command: str) -> None:
        self.run.session.do(command)
        self.go()

    def connect(self, server: str = "n1") -> socket.socket:
        return self.stack.enter_context(socket.create_connection(self.ports.ports["app", "raft", server].address))

    def ask(self, client: socket.socket, request: bytes = b"PING\n") -> bytes:
        """The first bytes of the reply; none if the connection ends."""
        with suppress(ConnectionError):
            client.sendall(request)
            self.until(lambda: has_bytes(client))
            return client.recv(100)
        return b""


def has_bytes(client: socket.socket) -> bool:
    return bool(select.select([client], [], [], 0)[0])


@pytest.fixture
def rig() -> Iterator[Rig]:
    with ExitStack() as stack:
        yield Rig(stack)


@pytest.mark.parametrize("fault", ["kill n1", "stop raft on n1", "power-loss app"])
def test_the_port_of_a_dead_server_refuses_until_it_is_back(rig: Rig, fault: str) -> None:
    client = rig.connect()
    assert rig.ask(client) == b"+PONG\r\n"
    rig.do(fault)
    assert rig.ask(client) == b""
    with pytest.raises(ConnectionRefusedError):
        rig.connect()
    rig.do("calm")
    assert rig.ask(rig.connect(), b"DBSIZE\n") == b":0\r\n"
    assert replayed_digest(rig.run) == rig.run.digest


def test_a_restart_ends_the_connections_of_its_server_only(rig: Rig) -> None:
    clients = rig.connect("n1"), rig.connect("n2")
    rig.until(lambda: len(rig.ports.peers) == 2)
    rig.do("restart n1")
    assert [rig.ask(each) for each in clients] == [b"", b"+PONG\r\n"]


@pytest.mark.parametrize("fault", ["pause n1", "pause app", "cut n1 -- *", "cut n1 -> app", "partition n1 | n2 n3 app"])
def test_a_server_that_is_paused_or_cut_off_is_silent_and_answers_afterwards(rig: Rig, fault: str) -> None:
    rig.do(fault)
    client = rig.connect()
    client.sendall(b"PING\n")
    rig.go(50)
    assert not has_bytes(client)
    rig.do("calm")
    assert rig.ask(client, b"") == b"+PONG\r\n"


def test_a_client_that_has_closed_its_own_side_still_gets_its_reply(rig: Rig) -> None:
    client = rig.connect()
    client.sendall(b"SET a 1\n")
    client.shutdown(socket.SHUT_WR)
    rig.until(lambda: rig.ports.accepted and not rig.ports.peers)
    assert (client.recv(100), client.recv(100)) == (b"+OK\r\n", b"")


def test_a_server_that_is_added_gets_a_port() -> None:
    with ExitStack() as stack:
        rig = Rig(stack, "ring")
        rig.do("add node n4")
        assert rig.ask(rig.connect("n4")) == b"+PONG\r\n"
        assert rig.notices[-1] == f"ring on n4 has the port {rig.ports.of('ring')[-1]}"


def test_a_connection_beyond_the_limit_is_turned_away(rig: Rig) -> None:
    rig.ports.limits = Limits(connections=2)
    assert [rig.ask(rig.connect()) for _ in range(3)] == [b"+PONG\r\n", b"+PONG\r\n", b""]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("limits", "why"),
    [(Limits(unsent=100_000), "wait for it"), (Limits(patience=0), "read nothing"), (Limits(memory=200_000), "most")],
)
def test_a_client_that_does_not_read_is_cut_off_alone(rig: Rig, limits: Limits, why: str) -> None:
    rig.ports.limits = limits._replace(patience=limits.patience and 1e9)
    slow, other = rig.connect(), rig.connect()
    assert rig.ask(slow, hiredis.pack_command(("SET", "a", "x" * 30_000))) == b"+OK\r\n"
    slow.sendall(b"MGET a a a\n" * 1_000)
    rig.until(lambda: rig.notices)
    assert why in rig.notices[0]
    assert (rig.ask(other), len(rig.ports.peers)) == (b"+PONG\r\n", 1)


def test_a_flood_of_requests_waits_in_its_socket(rig: Rig) -> None:
    client = rig.connect()
    client.setblocking(False)
    for _ in range(40):
        with suppress(BlockingIOError):
            client.send(b"GET a\n" * 10_000)
        rig.go()
    assert sum(each.buffered for each in rig.ports.peers.values()) <= 2 * CHUNK


def test_a_client_that_floods_the_run_is_slowed_alone(rig: Rig) -> None:
    rig.ports.limits = Limits(allowance=1_000, ration=1)
    flood, other = rig.connect(), rig.connect()
    flood.sendall(b"x" * 60_000)
    rig.until(lambda: rig.notices)
    assert rig.notices == ["connection 1 to raft on n1 has sent 1,000 bytes, and is slowed to 1 bytes a second"]
    assert [rig.ask(other) for _ in range(20)] == [b"+PONG\r\n"] * 20
    assert rig.ports.peers[1].received < 40_000


def test_the_ports_close_when_the_run_takes_too_much_memory(rig: Rig) -> None:
    client, rig.ports.limits = rig.connect(), Limits(run=1_000)
    assert rig.ask(client, bytes(1_000)) == b""
    assert rig.notices[-1] == "the run has grown by 1,000 bytes of memory, so the ports close"


def test_a_port_that_is_taken_is_bad_input(rig: Rig) -> None:
    host, port = rig.ports.of("raft")[0].address
    with pytest.raises(BadInput, match=f"cannot listen at 127.0.0.1, port {port}"):
        Ports(rig.run.session.fork(), Binding(host, port), Limits(), print)


def test_only_an_address_that_others_reach_has_a_warning() -> None:
    assert ["no authentication" in Binding(each).warning for each in ("127.0.0.1", "::1", "0.0.0.0")] == [0, 0, 1]


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("raft: socket-ended 1 on c1", "c1 has no sockets"),
        ('raft: socket-opened 1 "n9" "::1" on app', "n9"),
        ('raft: socket-data 1 "?" on app', "base64"),
    ],
)
def test_a_wrong_socket_command_is_bad_input(rig: Rig, command: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        rig.do(command)


# ---------------------------------------------------------------- time


def test_time_that_is_lost_is_not_made_up_for_and_is_a_lag_beyond_a_tenth_of_the_timeout() -> None:
    clock = RealTime(0)
    assert clock.stride(3_000, 0, lambda: 4 * SECOND) == 3_000
    assert (clock.stride(503_000, 3_000, lambda: 4 * SECOND), clock.lags) == (LONGEST_STRIDE, [])
    assert clock.stride(603_000, 103_000, lambda: 4 * SECOND, speed=0) == 0
    assert (clock.lags, clock.speed) == ([Lag(103_000, 103_000, 500_000, 4 * SECOND)], 0.75)


def test_only_findings_about_timeouts_during_a_lag_are_the_fault_of_the_host() -> None:
    lags = [Lag(SECOND, 2 * SECOND, SECOND, 4 * SECOND)]
    check = CheckResult("a", "fail", "stuck", tuple(Finding("stuck", at * SECOND) for at in (0, 5, 7)), rule="s.a")
    assert [each.cause[:16] for each in marked(check, ["s.a"], lags).findings] == ["", "the host's fault", ""]
    assert marked(check, ["s.b"], lags) == check


def test_the_reply_at_which_a_server_is_killed_is_lost_however_long_the_step_is() -> None:
    brokers = kafka.Brokers()
    brokers.do("when n1 sends ProduceResponse kill it")
    with closing(Ports(brokers.session, Binding(), Limits(), print)) as ports:
        server = Server(ports, brokers.run.play_to)
        with socket.create_connection(ports.of("broker")[0].address) as client, suppress(ConnectionError):
            client.sendall(kafka.request("Produce", **kafka.producing(kafka.batch(b"a"))))
            while brokers.world.node("n1").up:
                ports.exchange()
                server.advance(brokers.world.now + SECOND)
            ports.exchange()
            assert client.recv(100) == b""


@pytest.mark.parametrize("data", [b"", bytes(range(256))])
def test_the_bytes_of_a_client_are_recorded_as_any_command_is_written(data: bytes) -> None:
    event = SocketData(7, data)
    assert data_line(event, "app", "raft") == write_command(Ask(as_request(event), "app", "raft"))


def test_consumers_that_subscribe_by_pattern_cause_one_notice_that_says_what_to_do() -> None:
    notices, run = [], warmed_up(cluster_of("broker"))
    with closing(Ports(run.session, Binding(), Limits(), notices.append)) as ports:
        for _ in range(2):
            with socket.create_connection(ports.of("broker")[0].address) as client:
                client.sendall(kafka.request("ConsumerGroupHeartbeat", subscribed_topic_regex="t.*"))
                while not has_bytes(client):
                    ports.exchange()
                    run.play_to(run.session.world.now + 100)
    assert [each.partition("; ")[2] for each in notices] == ["name the topics"]
