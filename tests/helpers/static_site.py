"""The static folder on a server on loopback, and its screen in Chromium."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from helpers.browser import Browser

SCREEN = """import("./page.js").then(({terminal}) => Array.from({length: terminal.rows},
    (_, y) => terminal.buffer.active.getLine(y)?.translateToString(true)).join("\\n"))"""
CODES = {"Enter": 13, "Escape": 27}


class _Quiet(SimpleHTTPRequestHandler):
    def guess_type(self, path: str) -> str:
        """Only what static hosts commonly know. nginx, for example, has no type for .mjs."""
        is_known = path.endswith((".html", ".css", ".js", ".svg", ".txt", ".wasm"))
        return super().guess_type(path) if is_known else "application/octet-stream"

    def log_message(self, *_: object) -> None:
        self.server.on_request(self.path)


@contextmanager
def served(site: Path, on_request: Callable[[str], object] = str) -> Iterator[str]:
    """The address of the folder, which is a sub-path of its server."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_Quiet, directory=site.parent)) as server:
        server.on_request = on_request
        Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/{site.name}/"
        finally:
            server.shutdown()


class Page:
    """The playground in a tab."""

    def __init__(self, browser: Browser, address: str, downloads: Path) -> None:
        self.browser, self.address, self.downloads = browser, address, downloads
        browser.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))

    def open(self, fragment: str = "", width: int = 1366, height: int = 768) -> None:
        """Load the page anew, and wait for the screen or a refusal."""
        self.browser.open("about:blank")
        self.browser.open(f"{self.address}#{fragment}", width, height)
        self._until_settled()

    def reload(self, fragment: str | None = None) -> None:
        """As the browser's own button, or as another link entered into the same tab."""
        self.browser.events.clear()
        if fragment is None:
            self.browser.call("Page.reload")
        else:
            self.browser.call("Page.navigate", url=f"{self.address}#{fragment}")
        while not self.browser.reported("Page.frameNavigated"):
            self.browser.receive()
        self._until_settled()

    def _until_settled(self) -> None:
        settled = "document.querySelector('#cover')?.hidden || document.querySelector('progress')?.hidden"
        self.browser.until(lambda: self.browser.value(settled))

    @property
    def text(self) -> str:
        """What the screen shows."""
        return self.browser.value(SCREEN)

    @property
    def size(self) -> list[int]:
        """The columns and rows of the screen."""
        return self.browser.value('import("./page.js").then(({terminal}) => [terminal.cols, terminal.rows])')

    @property
    def refusal(self) -> str:
        """Why there is no screen; empty if there is one."""
        return "".join(self.browser.texts("#cover:not([hidden]) #state"))

    def until(self, pattern: str) -> re.Match[str]:
        """Wait until the screen shows this."""
        found = []

        def is_shown() -> bool:
            assert not self.refusal, self.refusal
            found.append(re.search(pattern, self.text))
            return bool(found[-1])

        try:
            self.browser.until(is_shown)
        except AssertionError as error:
            error.add_note(f"It waited for {pattern!r}, and the screen shows:\n{self.text}")
            raise
        return found[-1]

    def press(self, *keys: str) -> None:
        """Press characters, Enter or Escape. xterm.js reads the key codes of the last two."""
        for key in keys:
            details = {"windowsVirtualKeyCode": CODES[key]} if key in CODES else {"text": key}
            self.browser.call("Input.dispatchKeyEvent", type="keyDown", key=key, **details)
            self.browser.call("Input.dispatchKeyEvent", type="keyUp", key=key)

    def click(self, button: str) -> None:
        """Click a button of the page, by its id."""
        self.browser.value(f"document.getElementById({button!r}).click()")

    def click_on(self, word: str, with_finger: bool = False) -> None:
        """Click the last place where the screen shows this word."""
        self.until(re.escape(word))
        rows = self.text.split("\n")
        y = max(y for y, row in enumerate(rows) if word in row)
        box = self.browser.value("document.querySelector('.xterm-screen').getBoundingClientRect().toJSON()")
        width, height = box["width"] / self.size[0], box["height"] / len(rows)
        point = {"x": box["x"] + (rows[y].rindex(word) + 0.5) * width, "y": box["y"] + (y + 0.5) * height}
        if with_finger:
            self.browser.call("Input.dispatchTouchEvent", type="touchStart", touchPoints=[point])
            self.browser.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])
            return
        for kind in ("mousePressed", "mouseReleased"):
            self.browser.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **point)

    def drop(self, file: Path) -> None:
        """Drag a file onto the page."""
        data = {"items": [], "files": [str(file)], "dragOperationsMask": 1}
        for kind in ("dragEnter", "dragOver", "drop"):
            self.browser.call("Input.dispatchDragEvent", type=kind, x=100, y=100, data=data)

    def downloaded(self, pattern: str) -> Path:
        """Wait for a download, which gets its name when it is complete."""
        self.browser.until(lambda: any(each.stat().st_size for each in self.downloads.glob(pattern)))
        return next(self.downloads.glob(pattern))
