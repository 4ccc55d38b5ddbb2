"""Chooses the driver of an application. It is apart from `driver`, which cannot be imported on Windows."""

from __future__ import annotations

import sys

from textual.driver import Driver

from playground.io import is_served


def own_driver() -> type[Driver] | None:
    """On Unix, a driver that survives what real terminals send; None where Textual's own must do."""
    if sys.platform != "win32" and not is_served():
        from tui.terminal.driver import Terminal

        return Terminal
    return None
