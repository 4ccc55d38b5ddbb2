"""How files and copied text reach the user, in a terminal and in a web page. Each function returns what to say."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from textual.app import App

from playground.io.browser import IN_BROWSER, download, hint, tell_page


def saved(path: Path | str, words: str) -> str:
    """A text file has been written. A terminal shows `words`, and a page downloads the file."""
    return download(Path(path).name, Path(path).read_text(encoding="utf-8")) if IN_BROWSER else words


def copied(app: App[Any], text: str) -> str:
    """Put text on the clipboard."""
    app.copy_to_clipboard(text)
    return hint("sent to the terminal's clipboard", "Copied.")


def shared(app: App[Any], line: str) -> str:
    """Copy the command or the link that opens the run in this share line."""
    if IN_BROWSER:
        tell_page("share", line=line)
        return "The link opens this run at this moment."
    return f"{copied(app, f'playground open {line}')}; if it has none, save the run and use playground share FILE"
