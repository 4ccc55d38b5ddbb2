"""The base of the playground's applications. It is apart from `driver`, which cannot be imported on Windows."""

import os
import sys

from textual.app import App
from textual.driver import Driver

from playground.io import is_served


class TerminalApp[Result](App[Result]):
    """An application with the playground's own driver, which follows the convention of NO_COLOR."""

    def __init__(self) -> None:
        if os.environ.get("NO_COLOR") == "":  # By convention that means unset, but Textual would drop all colours.
            del os.environ["NO_COLOR"]
        super().__init__()

    def get_driver_class(self) -> type[Driver]:
        """Return a driver that survives what real terminals send on Unix, and Textual's own elsewhere."""
        if sys.platform != "win32" and not is_served():
            from tui.terminal.driver import Terminal

            return Terminal
        return super().get_driver_class()
