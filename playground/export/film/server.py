"""Serves the live screen to browsers on this computer, through textual-serve. Each tab gets a process of its own."""

import asyncio
import secrets
import shlex
import socket
import subprocess
import sys
from collections.abc import Callable

from aiohttp import web
from aiohttp.typedefs import Handler
from textual_serve.server import Server

from playground.io import BadInput
from playground.text import render

LOOPBACK = "127.0.0.1"
FOCUS = """new MutationObserver(() => document.querySelector("textarea")?.focus())
  .observe(document.body, { attributes: true });"""
"""A script that lets keys work without a click."""
NO_LINKS = """if (location.hash.startsWith("#script=")) addEventListener("DOMContentLoaded", () => {
  document.body.textContent = 'This server shows only the dashboard. Open the link with: playground learn "LINK", ' +
    'or serve the site from: playground web --static site';
});"""
"""A script for a walkthrough's link, whose default address is also that of this server."""
SECURITY_HEADERS = {
    "Content-Security-Policy": "frame-ancestors 'none'",
    "X-Frame-Options": "DENY",
    "Referrer-Policy": "no-referrer",
}
"""They keep other sites from framing the page, and from learning its address through a link."""


async def _add_security_headers(request: web.Request, response: web.StreamResponse) -> None:
    response.headers.update(SECURITY_HEADERS)


class ScreenServer(Server):
    """Runs `playground ARGUMENTS` for each tab, and calls `announce` with its address once it accepts connections.

    The address contains a random token. Every user of this computer can connect to the port, and the console reads and
    writes files. A cookie would not do, because a browser sends it to every other port of 127.0.0.1 too.

    Port 0 is any free one. Raises BadInput if the port cannot be used.
    """

    def __init__(self, arguments: list[str], port: int, announce: Callable[[str], object]) -> None:
        try:
            self._socket = socket.create_server((LOOPBACK, port))
        except OSError as error:
            reason = str(error.strerror).partition(" (while attempting")[0]
            raise BadInput(f"port {port} cannot be used: {reason}; --port 0 takes a free one") from None
        words = [sys.executable, "-P", "-m", "playground", *arguments]
        command = subprocess.list2cmdline(words) if sys.platform == "win32" else shlex.join(words)
        super().__init__(command, LOOPBACK, self._socket.getsockname()[1], "Cluster playground")
        self._announce = announce
        self._token = secrets.token_hex(16)
        self._tabs: list[asyncio.BaseTransport] = []

    def serve(self, debug: bool = False) -> None:
        """Serve until Ctrl-C or SIGTERM, on the socket that is already open and without a line for each request."""
        web.run_app(self._make_app(), sock=self._socket, print=None, shutdown_timeout=5)

    async def _make_app(self) -> web.Application:
        app = await super()._make_app()
        app.router.add_get("/ws/{token}", self.handle_websocket)
        app.middlewares.append(self._check_token)
        app.on_response_prepare.append(_add_security_headers)
        return app

    @web.middleware
    async def _check_token(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Reject a request without the token, unless it is for a static file or for a download, whose key is random."""
        is_open = request.match_info.route.name in ("static", "download")
        given = request.match_info.get("token") or request.query.get("token", "")
        if is_open or secrets.compare_digest(given.encode(errors="replace"), self._token.encode()):
            return await handler(request)
        page = render("export/film/no_token.html", title=self.title, scripts=[NO_LINKS])
        raise web.HTTPForbidden(text=page, content_type="text/html")

    async def on_startup(self, app: web.Application) -> None:
        """Announce the address."""
        self._announce(f"{self.public_url}/?token={self._token}")

    async def on_shutdown(self, app: web.Application) -> None:
        """Hang up on the open tabs, which ends their processes."""
        for tab in self._tabs:
            tab.close()

    async def handle_index(self, request: web.Request) -> web.Response:
        """The page with the terminal."""
        server = f"{self.public_url.replace('http', 'ws', 1)}/ws/{self._token}"  # The page's script appends a query.
        size = request.query.get("fontsize")
        scripts = [FOCUS, NO_LINKS]
        page = render("export/film/app_index.html", title=self.title, scripts=scripts, server=server, font_size=size)
        return web.Response(text=page, content_type="text/html")

    async def handle_websocket(self, request: web.Request) -> web.WebSocketResponse:
        """Refuse the pages of other sites: a browser lets them connect, and the console reads and writes files."""
        own = self.public_url, self.public_url.replace(LOOPBACK, "localhost")
        if request.headers.get("Origin") not in own or (tab := request.transport) is None:
            raise web.HTTPForbidden
        self._tabs.append(tab)
        try:
            return await super().handle_websocket(request)
        finally:
            self._tabs.remove(tab)
