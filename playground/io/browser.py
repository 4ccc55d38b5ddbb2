"""What differs when the playground runs inside a web page, as in the folder from `playground web --static`."""

import json
import sys
from importlib import import_module

IN_BROWSER = sys.platform == "emscripten"


def hint(in_terminal: str, in_browser: str) -> str:
    """The words for where the playground runs. A page has no shell, so its words name no command."""
    return in_browser if IN_BROWSER else in_terminal


def tell_page(kind: str, **values: object) -> None:
    """Send a message to `tui/browser/page/page.js`, which has a handler for each `kind`. Does nothing natively."""
    if IN_BROWSER:
        import_module("page").tell(json.dumps({"kind": kind, **values}))


def download(name: str, text: str) -> str:
    """Hand a file to the browser. Returns what to say about it."""
    tell_page("download", name=name, text=text)
    return f"Downloaded {name}."
