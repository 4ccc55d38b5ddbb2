"""`playground web` gives a console only to those who know the address that it printed."""

from __future__ import annotations

import re
import subprocess
import sys
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import urlsplit

import pytest

pytest.importorskip("textual_serve")

UPGRADE = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
}


@pytest.fixture
def address():
    command = [sys.executable, "-m", "playground", "web", "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield urlsplit(re.search(r"http://\S+", server.stdout.readline())[0])
        finally:
            server.terminate()


@pytest.mark.slow
def test_the_page_and_its_socket_require_the_token_and_forbid_framing(address):
    def get(path, headers=None):
        with closing(HTTPConnection(address.netloc, timeout=60)) as connection:
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            return response, response.read().decode()

    own_page = UPGRADE | {"Origin": f"http://{address.netloc}"}
    token = address.query.removeprefix("token=")
    for path in ("/", "/ws", "/ws/wrong", "/?token=", "/?token=%C3%A9", f"/ws?token={token[:-1]}"):
        response, body = get(path, own_page)
        assert (response.status, token in body) == (403, False), path

    response, page = get(f"/?{address.query}")
    assert (response.status, response.headers["Content-Security-Policy"]) == (200, "frame-ancestors 'none'")
    socket = urlsplit(re.search(r'"(ws://[^"]+)"', page)[1]).path
    assert get(socket, UPGRADE | {"Origin": "http://example.org"})[0].status == 403
    assert get(socket, own_page)[0].status == 101
