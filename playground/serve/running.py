"""How `playground do` and `playground ask` find a served cluster and call its control API.

A program that `playground serve` has started finds it in its environment. For another terminal, each served cluster
keeps its token in a file that only its user can read, named after its port.
"""

import json
import os
import re
import socket
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from playground.io import BadInput, brief, state_folder

CONTROL = "PLAYGROUND_CONTROL"
"""The environment variable with the URL of the control API."""
TOKEN = "PLAYGROUND_TOKEN"
"""The environment variable with its token."""
WITHIN = "60s"
"""How long a wait lasts unless it says otherwise."""
HOST = "127.0.0.1"


def _folder() -> Path:
    return state_folder() / "served"


def _port(url: str) -> int:
    """The token is never sent to another computer."""
    found = re.fullmatch(r"(?:(?:http://)?(?:127\.0\.0\.1|localhost):)?([0-9]{1,5})/?", url)
    if found is None or int(found[1]) > 65_535:
        raise BadInput(f'the control API has an address such as http://{HOST}:7070, not "{brief(url)}"')
    return int(found[1])


@contextmanager
def announced(url: str, token: str) -> Iterator[None]:
    """Let other terminals find this cluster inside the block. Without a writable folder they need the variables."""
    files = []
    with suppress(OSError, BadInput):
        _folder().mkdir(parents=True, exist_ok=True)
        files.append(path := _folder() / str(_port(url)))
        path.unlink(missing_ok=True)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="ascii") as file:
            file.write(token)
    try:
        yield
    finally:
        for path in files:
            with suppress(OSError):
                path.unlink()


def _is_taken(port: int) -> bool:
    """A cluster that was killed leaves its file behind, but its port is free."""
    try:
        socket.create_server((HOST, port)).close()
    except OSError, OverflowError:
        return True
    return False


def _only_one() -> int:
    names = (each.name for each in _folder().glob("*"))
    ports = sorted(int(name) for name in names if re.fullmatch("[0-9]{1,5}", name) and _is_taken(int(name)))
    if not ports:
        raise BadInput('no cluster is being served; start one with "playground serve"')
    if len(ports) > 1:
        raise BadInput(f"several clusters are being served; choose one with --control {' or '.join(map(str, ports))}")
    return ports[0]


def _token(port: int) -> str:
    given = os.environ.get(TOKEN, "")
    url = os.environ.get(CONTROL, "")
    if not given or (url and _port(url) != port):
        with suppress(OSError, UnicodeDecodeError):
            given = (_folder() / str(port)).read_text(encoding="ascii")
    if not re.fullmatch(r"[!-~]+", given):
        raise BadInput(f"the token of the cluster at port {port} is not known; set {TOKEN}")
    return given


def call(url: str | None, path: str, body: Mapping[str, str] | None = None) -> dict[str, Any]:
    """POST the body, or GET without one. Raises TimeoutError if a wait was in vain, and BadInput for other errors."""
    url = url or os.environ.get(CONTROL)
    port = _port(url) if url else _only_one()
    headers = {"Authorization": f"Bearer {_token(port)}", "Content-Type": "application/json"}
    try:
        with closing(HTTPConnection(HOST, port)) as connection:
            connection.request(
                "GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers
            )
            response = connection.getresponse()
            reply = dict(json.loads(response.read()))
    except OSError, HTTPException, ValueError, TypeError:
        raise BadInput(f"no served cluster answers at http://{HOST}:{port}") from None
    if response.status != HTTPStatus.OK:
        raise (TimeoutError if response.status == HTTPStatus.CONFLICT else BadInput)(
            reply.get("error", response.reason)
        )
    return reply
