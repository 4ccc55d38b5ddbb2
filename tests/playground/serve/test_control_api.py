"""The control API of a served cluster, its command line, and `serving` with text."""

from __future__ import annotations

import json
import random
import socket
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection

import pytest

from algorithms.hindsight import TurnedAway
from playground.cli.main import app
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.serve.background import Served, serving
from playground.serve.cluster import served_scenario
from playground.serve.http_server import LARGEST_BODY, MOST_KNOWN, MOST_UNKNOWN
from playground.serve.remote import _ending
from playground.serve.running import announced


class Api:
    def __init__(self, served: Served) -> None:
        self.served, self.variables = served, served.environment()
        self.url, self.token = self.variables["PLAYGROUND_CONTROL"], self.variables["PLAYGROUND_TOKEN"]
        self.address = "127.0.0.1", int(self.url.rpartition(":")[2])

    def call(self, route: str, body: object = None, **headers: str) -> tuple[int, dict]:
        data = body if isinstance(body, bytes | None) else json.dumps(body)
        with closing(HTTPConnection(*self.address, timeout=120)) as connection:
            method = "GET" if body is None else "POST"
            connection.request(method, route, data, {"Authorization": f"Bearer {self.token}", **headers})
            response = connection.getresponse()
            return response.status, json.loads(response.read())

    def send(self, data: bytes) -> bytes:
        with socket.create_connection(self.address, 120) as raw, suppress(ConnectionError):
            raw.sendall(data)
            raw.shutdown(socket.SHUT_WR)
            return raw.recv(100)
        return b""


@pytest.fixture
def api() -> Iterator[Api]:
    with serving("raft") as served:
        yield Api(served)


def test_a_test_kills_the_leader_waits_for_the_next_and_gets_the_verdict(api: Api) -> None:
    leader = api.call("/ask", {"question": "leader(raft)"})[1]["value"]
    assert api.call("/do", {"command": "kill leader(raft)"})[1]["text"] == f"kill {leader}"
    status, reply = api.call("/wait", {"condition": "leader(raft)", "within": "2min"})
    assert (status, reply["value"] in {"n1", "n2", "n3"} - {leader}) == (200, True)
    assert api.call("/do", {"command": "restart it"})[1]["text"] == f"restart {leader}"
    assert api.call("/do", {"command": "put x 5"})[1]["outcome"] == "ok"
    assert api.call("/do", {"command": "get x"})[1]["value"] == 5
    assert [each["server"] for each in api.call("/ports")[1]["ports"]] == ["n1", "n2", "n3"]
    assert "liveness" not in [each["name"] for each in api.call("/verdict")[1]["checks"]]
    report = api.call("/finish", {})[1]
    assert (report["verdict"], "liveness" in [each["name"] for each in report["checks"]]) == ("pass", True)
    assert api.call("/do", {"command": "kill n1"})[0] == 410
    assert api.call("/verdict")[1] == report


def test_a_mistyped_command_fails_the_run_even_if_its_answer_is_ignored(api: Api) -> None:
    status, reply = api.call("/do", {"command": "kil n1"})
    assert (status, 'did you mean "kill"' in reply["error"]) == (400, True)
    assert [each.name for each in api.served.finish().checks if each.verdict != "pass"] == ["commands"]


@pytest.mark.slow
def test_requests_that_are_not_admitted_or_make_no_sense_change_nothing(api: Api) -> None:
    kill = {"command": "kill n1"}
    for status, route, body, headers in (
        (401, "/do", kill, {"Authorization": ""}),
        (401, "/do", kill, {"Authorization": "Bearer \xe9" + api.token}),
        (403, "/do", kill, {"Origin": "http://127.0.0.1"}),
        (403, "/do", kill, {"Sec-Fetch-Site": "same-origin"}),
        (403, "/do", kill, {"Host": "rebound.example"}),
        (404, "/kill", kill, {}),
        (405, "/do", None, {}),
        (400, "/do", {"comand": "kill n1"}, {}),
        (400, "/do", b"[" * 100_000, {}),
        (400, "/do", b"\xff", {}),
        (413, "/do", b" " * (LARGEST_BODY + 1), {}),
        (400, "/ask", {"question": "not " * 5_000 + "up(n1)"}, {}),
        (400, "/wait", {"condition": "up(n9)"}, {}),
        (400, "/wait", {"condition": "up(n1)", "within": "soon"}, {}),
        (409, "/wait", {"condition": "not up(n1)", "within": "1ms"}, {}),
    ):
        found, reply = api.call(route, body, **headers)
        assert (found, list(reply)) == (status, ["error"]), (route, headers, reply)
    assert api.served.ask("up(n1)") is True
    assert api.served.finish().verdict == "pass"


@pytest.mark.slow
def test_damaged_requests_and_idle_connections_harm_no_other_client(api: Api, capfd) -> None:
    head = f"POST /ask HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {api.token}\r\n".encode()
    whole, chosen = head + b'Content-Length: 21\r\n\r\n{"question":"up(n1)"}', random.Random(1)
    assert api.send(whole).startswith(b"HTTP/1.1 200")
    with ExitStack() as idle:
        for _ in range(MOST_UNKNOWN + 5):
            idle.enter_context(socket.create_connection(api.address, 120))
        for place in range(0, len(whole), 2):
            api.send(whole[:place])
            api.send(whole[:place] + chosen.randbytes(1) + whole[place + 1 :])
        for rest in (b"Content-Length: " + b"9" * 5_000, b"Transfer-Encoding: chunked\r\n\r\nzz", b"X: " * 50_000):
            assert api.send(head + rest + b"\r\n\r\n")[9:10] == b"4"
        assert api.call("/ask", {"question": "up(n1)"}) == (200, {"value": True, "text": "true"})
    assert api.served.finish().verdict == "pass"
    assert capfd.readouterr().err == ""


def test_do_and_ask_find_the_only_cluster_and_exit_by_the_answer(api: Api, monkeypatch, capsys, tmp_path) -> None:
    def playground(*words: str) -> tuple[int, str]:
        return app.main(list(words), standalone_mode=False), capsys.readouterr().out.strip()

    monkeypatch.setattr("playground.serve.running.state_folder", lambda: tmp_path)
    for name in api.variables:
        monkeypatch.delenv(name, raising=False)
    with pytest.raises(BadInput, match="no cluster is being served"):
        playground("do", "kill n1")
    with announced(api.url, api.token):
        assert playground("do", "kill n1", "pause n2") == (0, "kill n1\npause n2")
        assert playground("ask", "up(n1)") == (1, "false")
        assert playground("ask", "paused(n2)", "--within", "1s") == (0, "true")
        assert playground("ask", "up(n1)", "--within", "1ms") == (1, "")
        assert playground("ask", "--verdict") == (0, "pass")
        with pytest.raises(BadInput, match="has an address such as"):
            playground("do", "heal", "--control", "http://elsewhere.example:80")
    assert not list(tmp_path.rglob("[0-9]*"))


def test_the_leader_of_the_brokers_is_their_controller() -> None:
    with serving("broker") as served:
        first = served.until("leader(broker)")
        assert first == served.ask("controller(broker)")
        assert served.do("kill leader(broker)").text == f"kill {first}"
        assert served.until("leader(broker)") != first


@pytest.mark.parametrize("cluster", ["broker", Spec(("n1", "n2", "n3"), services=(service_of("broker"),))])
def test_serving_builds_the_cluster_of_the_command(cluster) -> None:
    with serving(cluster) as served:
        assert served.look(lambda session: session.spec) == served_scenario(["broker"], None, (), print).spec


def _waiting(api: Api, condition: str) -> socket.socket:
    body = json.dumps({"condition": condition, "within": "1h"})
    head = f"Host: localhost\r\nAuthorization: Bearer {api.token}\r\nContent-Length: {len(body)}"
    raw = socket.create_connection(api.address, 120)
    raw.sendall(f"POST /wait HTTP/1.1\r\n{head}\r\n\r\n{body}".encode())
    return raw


@pytest.mark.slow
def test_abandoned_waits_free_their_places(api: Api) -> None:
    with ExitStack() as stack:
        for _ in range(MOST_KNOWN):
            stack.enter_context(_waiting(api, "not up(n1)"))
        api.served.until(lambda _: len(api.served._remote._due) + len(api.served._remote._waiting) > MOST_KNOWN)
        assert api.call("/ports")[0] == 503
    api.served.until(lambda _: len(api.served._remote._due) + len(api.served._remote._waiting) == 1)
    assert api.call("/ports")[0] == 200


def test_a_client_that_has_only_stopped_sending_gets_its_reply(api: Api) -> None:
    with _waiting(api, "not up(n1)") as raw, raw.makefile("rb") as reply:
        raw.shutdown(socket.SHUT_WR)
        assert reply.readline().startswith(b"HTTP/1.1 100")
        api.served.do("kill n1")
        assert b"HTTP/1.1 200" in reply.read()


def test_a_write_that_was_turned_away_is_reported_as_failed():
    assert _ending(None, None, TurnedAway("UnavailableException")) == ("failed", "UnavailableException")
