"""Runs in a browser: a page that plays a run by itself, and a server for the live screen.

Start with `film`, which replays a run and keeps what the page shows; `page` wraps that in HTML. `server` is separate
from both. The film borrows its pictures from `tui.filming`, which is the only import of the screen below the command
line.
"""
