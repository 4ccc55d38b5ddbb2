"""The port of the control API, with the thread that serves it."""

import secrets
import selectors
import socket
import threading

from playground.io import BadInput
from playground.serve.remote import Remote
from playground.serve.running import CONTROL, HOST, TOKEN


class ControlPort:
    """Serves from its creation until `close`. Raises BadInput if the port is taken.

    If it `is_strict`, a command that cannot be carried out also fails the run.
    """

    def __init__(self, remote: Remote, port: int = 0, is_strict: bool = False) -> None:
        try:
            self._socket = socket.create_server((HOST, port))
        except OSError as error:
            raise BadInput(f"the control API cannot listen at port {port}: {error.strerror or error}") from None
        self.url = f"http://{HOST}:{self._socket.getsockname()[1]}"
        self.token = secrets.token_hex(16)
        self._remote = remote
        self._is_strict = is_strict
        self._closer, self._closed = socket.socketpair()
        """Closing the first makes the second readable, which wakes the thread."""
        self._thread = threading.Thread(target=self._serve, name="control API", daemon=True)
        self._thread.start()

    @property
    def variables(self) -> dict[str, str]:
        """The environment variables by which a program finds it."""
        return {CONTROL: self.url, TOKEN: self.token}

    def close(self) -> None:
        """Send the replies that are ready, and stop. Closing twice is fine."""
        self._closer.close()
        self._thread.join()

    def _serve(self) -> None:
        """Trio takes long to import, and most runs never use the API. So it starts with the first connection."""
        with self._socket, self._closed:
            with selectors.DefaultSelector() as selector:
                selector.register(self._socket, selectors.EVENT_READ)
                selector.register(self._closed, selectors.EVENT_READ)
                if any(key.fileobj is self._closed for key, _ in selector.select()):
                    return
            from playground.serve.control import Control
            from playground.serve.http_server import HttpServer

            HttpServer(Control(self._remote, self._is_strict).handle, self.token).run(self._socket, self._closed)
